//! Terminal colours. Only verdicts are coloured.

use std::io::IsTerminal;
use std::sync::LazyLock;

use anstyle::{AnsiColor, Style};
use scenarios::format::escape::visible;

const VERDICTS: [(&str, Style); 3] = [
    ("pass", AnsiColor::Green.on_default().bold()),
    ("fail", AnsiColor::Red.on_default().bold()),
    ("unknown", AnsiColor::Yellow.on_default().bold()),
];

/// Whether standard output is a terminal and `NO_COLOR` is unset or empty.
pub fn is_enabled() -> bool {
    std::io::stdout().is_terminal()
        && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
        && has_escapes()
}

/// Whether the terminal interprets escape sequences. A console of Windows does so only on request.
pub fn has_escapes() -> bool {
    static RESULT: LazyLock<bool> = LazyLock::new(|| {
        anstyle_query::windows::enable_ansi_colors().unwrap_or(true)
            || anstyle_query::term_supports_ansi_color()
    });
    *RESULT
}

/// A verdict in upper case, in its colour if `is_coloured`.
pub fn verdict_word(word: &str, is_coloured: bool) -> String {
    let verdict = VERDICTS.iter().find(|(name, _)| is_coloured && *name == word);
    let style = verdict.map_or(Style::new(), |(_, style)| *style);
    format!("{style}{}{style:#}", word.to_uppercase())
}

/// Makes control characters visible, except in the escape sequences that colour a verdict.
pub fn visible_with_verdicts(text: &str) -> String {
    VERDICTS.iter().fold(visible(text).into_owned(), |text, (word, _)| {
        let coloured = verdict_word(word, true);
        text.replace(&*visible(&coloured), &coloured)
    })
}

#[cfg(test)]
mod tests {
    use super::{verdict_word, visible_with_verdicts};

    #[test]
    fn only_verdicts_keep_their_colour() {
        assert_eq!(verdict_word("pass", false), "PASS");
        let fail = verdict_word("fail", true);
        assert_eq!(fail, "\u{1b}[1m\u{1b}[31mFAIL\u{1b}[0m");
        assert_eq!(visible_with_verdicts(&format!("{fail} \u{1b}[31mname")), format!("{fail} ␛[31mname"));
    }
}
