//! Reduces a line of a log to its template: the line with `*` for its times, ids, addresses and other numbers.
//!
//! A template stands for a place in the program's code. It is also a pattern for the trigger `Logs`.

/// Maximum number of bytes of a line that its template covers.
const BYTES_MAX: usize = 240;
/// A word of this length with capitals inside is a random name.
const RANDOM_LENGTH_MIN: usize = 16;

pub(super) fn template(line: &str) -> String {
    let mut rest = &line[..line.floor_char_boundary(BYTES_MAX)];
    if rest.len() < line.len() {
        rest = rest.trim_end_matches(char::is_alphanumeric);
    }
    // Neighbouring variables, as in a date or a list, share one `*`.
    let (mut template, mut is_open) = (String::new(), true);
    while let Some(start) = rest.find(char::is_alphanumeric) {
        let length =
            rest[start..].find(|letter: char| !letter.is_alphanumeric()).unwrap_or(rest.len() - start);
        let (gap, word) = (&rest[..start], &rest[start..start + length]);
        rest = &rest[start + length..];
        match (is_variable(word), is_open) {
            (true, true) => {}
            (true, false) => template.extend([gap, "*"]),
            (false, _) => template.extend([gap, word]),
        }
        is_open = is_variable(word);
    }
    template.trim_matches(|letter: char| letter == '*' || letter.is_whitespace()).into()
}

/// Returns whether a line is indented, like a frame of a traceback. The name of its program may come first.
pub(super) fn is_continuation(line: &str) -> bool {
    let own =
        line.split_once(": ").filter(|(program, _)| !program.contains(' ')).map_or(line, |(_, rest)| rest);
    [line, own].iter().any(|text| text.starts_with("  ") || text.starts_with('\t'))
}

fn is_variable(word: &str) -> bool {
    let capitals = word.chars().filter(char::is_ascii_uppercase).count();
    word.contains(|letter: char| letter.is_ascii_digit())
        || word.len() >= RANDOM_LENGTH_MIN && (word.len() / 3..word.len()).contains(&capitals)
}

#[cfg(test)]
mod tests {
    use super::template;

    #[test]
    fn lines_from_one_place_have_one_template() {
        for (lines, expected) in [
            (
                [
                    "2024-01-01 00:00:03.1 UTC [412] LOG:  redo done at 0/15A2B",
                    "2024-01-01 00:01:00.0 UTC [7] LOG:  redo done at 1/F0",
                ],
                "UTC [*] LOG:  redo done at",
            ),
            (
                ["8e9e05c5 became leader at term 2", "91bc3c39 became leader at term 17"],
                "became leader at term",
            ),
            (
                ["peers [n0, n1] of NDJWXqzTRKabLMPQZZ are up", "peers [n2] of AAKWXqzTRKabLMPyyy are up"],
                "peers [*] of * are up",
            ),
            (["", "12:30"], ""),
        ] {
            assert_eq!(lines.map(template), [expected; 2]);
        }
        assert_eq!(template(&"é".repeat(500)), "");
    }
}
