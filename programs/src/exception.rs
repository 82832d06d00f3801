//! Finds the message of an uncaught exception among the lines that a runtime prints about it.

/// Reads the lines of one burst of output.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExceptionReader {
    place: Place,
    has_message: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Place {
    #[default]
    Outside,
    /// Python prints the message after the frames, which are indented.
    PythonFrames,
    /// Rust prints the message on the line after the panic's position.
    RustPanic,
}

impl ExceptionReader {
    /// Returns the message on this line, if it is better than any before. Of Python's chained exceptions, the last counts.
    pub fn read<'l>(&mut self, line: &'l str) -> Option<&'l str> {
        let place = std::mem::take(&mut self.place);
        let is_indented = line.starts_with(char::is_whitespace);
        if line.starts_with("  File \"") || place == Place::PythonFrames && is_indented {
            self.place = Place::PythonFrames;
            return None;
        }
        if line.starts_with("thread '") && line.contains(" panicked at ") && line.ends_with(':') {
            self.place = Place::RustPanic;
            return None;
        }
        let message = match place {
            Place::PythonFrames => Some(line),
            _ if self.has_message => None,
            Place::RustPanic => Some(line),
            // pytest marks the lines of the exception among those of the source.
            Place::Outside => line.strip_prefix("E   ").or(is_error(line).then_some(line)),
        };
        self.has_message |= message.is_some();
        message.map(str::trim)
    }
}

/// Recognises `TypeError: x is null` and `AssertionError [ERR_ASSERTION]: no` of JavaScript, and the first line of Go and Java.
fn is_error(line: &str) -> bool {
    let Some((kind, _)) = line.split_once(": ") else { return false };
    let class = kind.split_once(" [").map_or(kind, |(class, _)| class);
    class.ends_with("Error") && class.chars().all(char::is_alphanumeric)
        || kind == "panic"
        || line.starts_with("Exception in thread \"")
}

#[cfg(test)]
mod tests {
    use super::ExceptionReader;

    fn message_in<'l>(lines: impl Iterator<Item = &'l str>) -> Option<&'l str> {
        let mut reader = ExceptionReader::default();
        lines.filter_map(|line| reader.read(line)).last()
    }

    #[test]
    fn the_message_is_found_and_no_line_of_source() {
        let frame = "Traceback (most recent call last):\n  File \"a.py\", line 3, in <module>\n    assert not twice\n";
        let chained = format!(
            "{frame}KeyError: 1\nDuring handling of the above exception, another exception occurred:\n{frame}shop.Twice: [42]"
        );
        for (output, message) in [
            (format!("{frame}AssertionError: charged twice").as_str(), Some("AssertionError: charged twice")),
            (&chained, Some("shop.Twice: [42]")),
            (
                "    def test():\n>       assert not twice\nE       AssertionError: [42]\nE       assert not [42]",
                Some("AssertionError: [42]"),
            ),
            (
                "a.js:3\nassert(ok, 'no');\n^\nAssertionError [ERR_ASSERTION]: no\n    at main (a.js:3:1)",
                Some("AssertionError [ERR_ASSERTION]: no"),
            ),
            (
                "thread 'main' (7) panicked at src/main.rs:3:9:\nno order 7\nnote: run with `RUST_BACKTRACE=1`",
                Some("no order 7"),
            ),
            ("panic: no order 7\ngoroutine 1 [running]:", Some("panic: no order 7")),
            ("12:00 worker ConnectionError: retrying\n  indented\nready", None),
        ] {
            assert_eq!(message_in(output.lines()), message, "{output}");
        }
    }
}
