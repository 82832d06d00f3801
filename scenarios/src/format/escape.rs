//! Escapes user-supplied text for terminals and shells, so that special characters are not interpreted.

use std::any::Any;
use std::borrow::Cow;

use crate::format::input::STDIN;

/// Replaces each terminal control character with one visible character, which preserves widths. Keeps newlines and
/// tabs.
#[must_use]
pub fn visible(text: &str) -> Cow<'_, str> {
    if text.chars().all(|c| printable(c) == c) {
        Cow::Borrowed(text)
    } else {
        text.chars().map(printable).collect()
    }
}

/// Escapes terminal control characters in a JSON document without changing its meaning.
#[must_use]
pub fn escaped_json(document: &str) -> Cow<'_, str> {
    if document.chars().all(|c| printable(c) == c) {
        return Cow::Borrowed(document);
    }
    let escaped = |text: &mut String, c: char| {
        if printable(c) == c { text.push(c) } else { text.push_str(&format!("\\u{:04x}", c as u32)) }
    };
    document
        .chars()
        .fold(String::new(), |mut text, c| {
            escaped(&mut text, c);
            text
        })
        .into()
}

fn printable(c: char) -> char {
    match c {
        '\n' | '\t' => c,
        // Unicode's Control Pictures block has the same order as the control characters.
        '\0'..='\u{1f}' => char::from_u32(0x2400 + c as u32).unwrap_or('\u{fffd}'),
        '\u{7f}' => '\u{2421}',
        // Replace C1 controls, which start escape sequences on some terminals, and bidirectional formatting characters.
        '\u{80}'..='\u{9f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => '\u{fffd}',
        c => c,
    }
}

/// Quotes a word for a POSIX shell, or on Windows for PowerShell, if necessary.
#[must_use]
pub fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-=+:,%@".contains(c);
    // PowerShell reads a leading `@` as a variable.
    if !word.is_empty() && word.chars().all(plain) && !(cfg!(windows) && word.starts_with('@')) {
        return word.to_string();
    }
    if cfg!(windows) { for_powershell(word) } else { for_posix(word) }
}

fn is_literal(c: char) -> bool {
    printable(c) == c && c != '\n' && c != '\t'
}

/// Follows about_Quoting_Rules, by which typographic quotation marks also end a string.
fn for_powershell(word: &str) -> String {
    if word.chars().all(is_literal) {
        let doubled = |c: char| std::iter::repeat_n(c, if "'‘’‚‛".contains(c) { 2 } else { 1 });
        return format!("'{}'", String::from_iter(word.chars().flat_map(doubled)));
    }
    let named = |c: char| {
        if c.is_alphanumeric() {
            c.to_string()
        } else {
            format!("$([char]::ConvertFromUtf32({}))", u32::from(c))
        }
    };
    format!("\"{}\"", String::from_iter(word.chars().map(named)))
}

fn for_posix(word: &str) -> String {
    if word.chars().all(is_literal) {
        return format!("'{}'", word.replace('\'', "'\\''"));
    }
    // Escape unprintable characters with `$'…'` quoting, which bash, zsh and POSIX 2024 support.
    let named = |c: char| match c {
        '\'' | '\\' => format!("\\{c}"),
        c if is_literal(c) => c.to_string(),
        c => c.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect(),
    };
    format!("$'{}'", word.chars().map(named).collect::<String>())
}

/// Quotes a file or library name as a shell argument that cannot be mistaken for an option.
#[must_use]
pub fn file_argument(name: &str) -> String {
    // Windows takes slashes too, and they need no quotes in any of its shells.
    let name =
        &if name.starts_with(r"\\") { name.into() } else { name.replace(std::path::MAIN_SEPARATOR, "/") };
    if name.starts_with('-') && name != STDIN { quoted(&format!("./{name}")) } else { quoted(name) }
}

/// Writes overrides as the options of a command, each after a space.
#[must_use]
pub fn as_options(overrides: &[String]) -> String {
    fn fault(line: &str) -> Option<&str> {
        line.strip_prefix("faults+=").filter(|fault| fault.starts_with(char::is_lowercase))
    }
    // `--fault` applies after every `--set`, so it can stand only for the last overrides of the faults.
    let last_set = overrides.iter().rposition(|line| line.starts_with("faults") && fault(line).is_none());
    let option = |(index, line): (usize, &String)| match fault(line).filter(|_| Some(index) > last_set) {
        Some(fault) => format!(" --fault {}", quoted(fault)),
        None => format!(" --set {}", quoted(line)),
    };
    overrides.iter().enumerate().map(option).collect()
}

/// Extracts the message from a panic payload.
#[must_use]
pub fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or(panic.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message").to_string()
}

#[cfg(test)]
mod tests {
    use super::{escaped_json, file_argument, quoted, visible};

    #[test]
    fn no_character_commands_a_terminal() {
        assert_eq!(visible("a\tb\nµ"), "a\tb\nµ");
        assert_eq!(visible("\u{1b}[31mred\u{7}\u{9b}2J\r\u{202e}"), "␛[31mred␇\u{fffd}2J␍\u{fffd}");
    }

    #[test]
    fn an_escaped_document_says_the_same() {
        let document = serde_json::json!({ "name": "a\u{9b}2J\u{7f}µ" });
        let text = escaped_json(&document.to_string()).into_owned();
        assert_eq!(text, r#"{"name":"a\u009b2J\u007fµ"}"#);
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).expect("JSON"), document);
    }

    #[test]
    fn powershell_reads_back_the_word() {
        assert_eq!(super::for_powershell("it's ’$HOME"), "'it''s ’’$HOME'");
        assert_eq!(
            super::for_powershell("a\n$b"),
            "\"a$([char]::ConvertFromUtf32(10))$([char]::ConvertFromUtf32(36))b\""
        );
    }

    #[test]
    #[cfg(unix)]
    fn a_shell_reads_back_the_word() {
        for (word, shown) in [
            ("raft/healthy", "raft/healthy"),
            ("", "''"),
            ("it's $HOME", r"'it'\''s $HOME'"),
            ("a\u{1b}'b\n", r"$'a\033\'b\012'"),
        ] {
            assert_eq!(quoted(word), shown);
        }
        assert_eq!(file_argument("-x.ron"), "./-x.ron");
        assert_eq!(file_argument("-x y.ron"), "'./-x y.ron'");
    }
}
