//! Reads the overrides that `--set @FILE` names: `PATH=VALUE` on each line. An indented line continues the previous one,
//! and a line that begins with `#` is a comment.

use std::path::Path;

use scenarios::catalog::typed_overrides::first_reinterpreted;
use scenarios::resolve::load;

use super::file_error::FileError;

/// Replaces each `@FILE` by its overrides, which are for `scenarios`.
pub fn expand(overrides: &mut Vec<String>, scenarios: &[String]) -> Result<(), FileError> {
    for item in std::mem::take(overrides) {
        let Some(name) = item.strip_prefix('@') else {
            overrides.push(item);
            continue;
        };
        let text =
            scenarios::format::input::read(name).map_err(|reason| FileError::new(Path::new(name), reason))?;
        let at = |(line, reason): (usize, &str)| FileError {
            file: name.into(),
            line: Some(line),
            reason: reason.into(),
        };
        let lines = parse(&text).map_err(at)?;
        let mut loaded = scenarios.iter().filter_map(|scenario| load(scenario, overrides).ok());
        if let Some((word, reason)) = loaded.find_map(|loaded| first_reinterpreted(&loaded, &lines)) {
            let line = text.lines().position(|line| line.trim_start().starts_with(&word)).unwrap_or(0) + 1;
            return Err(at((line, &reason)));
        }
        overrides.extend(lines);
    }
    Ok(())
}

/// An error has its line, counted from 1.
fn parse(text: &str) -> Result<Vec<String>, (usize, &'static str)> {
    let mut overrides: Vec<String> = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let (own, is_continued) = (line.trim(), line.starts_with([' ', '\t', ']', ')', '}']));
        // No value has `=` outside of a string.
        let is_override = own.split_once('=').is_some_and(|(path, _)| path.matches('"').count() % 2 == 0);
        match overrides.last_mut() {
            _ if own.is_empty() || own.starts_with('#') => {}
            _ if is_override => overrides.push(own.into()),
            Some(last) if is_continued => *last = format!("{last} {own}"),
            _ => {
                return Err((
                    index + 1,
                    "expected PATH=VALUE, as in shop->stock=[Timeout(2s)]; indent a line that continues one",
                ));
            }
        }
    }
    Ok(overrides)
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn a_file_has_overrides_comments_and_continued_lines() {
        let text = "# Ours\r\na->b = [\n  Timeout(1s),\n  # not yet\n]\n\n  seed=3\n";
        assert_eq!(parse(text), Ok(vec!["a->b = [ Timeout(1s), ]".into(), "seed=3".into()]));
        assert_eq!(parse("seed=3\nseed: 4").map_err(|(line, _)| line), Err(2));
    }
}
