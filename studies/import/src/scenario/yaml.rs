//! A YAML tree with comments. `serde_saphyr`, which writes all other YAML, drops a comment beside a map or a list.

use std::fmt::Write as _;

use sim_core::types::number::trimmed;

const WIDTH: usize = 118;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Yaml {
    /// A scalar as it is written.
    Scalar(String),
    List(Vec<Item>),
    Map(Vec<Item>),
}

/// An entry of a map, or without a key an item of a list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Item {
    pub(crate) key: String,
    pub(crate) value: Yaml,
    pub(crate) comment: String,
}

pub(crate) fn item(key: &str, value: Yaml, comment: impl Into<String>) -> Item {
    Item { key: key.into(), value, comment: comment.into() }
}

/// Returns a number with `digits` significant digits.
fn significant(value: f64, digits: i32) -> String {
    let magnitude = if value > 0.0 { libm::log10(value).floor() as i32 } else { 0 };
    trimmed(value, (digits - 1 - magnitude).clamp(0, 12) as usize)
}

impl Yaml {
    /// A number, a boolean or one of Squall's own words.
    pub(crate) fn word(word: impl ToString) -> Yaml {
        Yaml::Scalar(word.to_string())
    }

    /// Text from the input.
    pub(crate) fn text(text: &str) -> Yaml {
        Yaml::Scalar(quoted(text))
    }

    pub(crate) fn number(value: f64) -> Yaml {
        Yaml::Scalar(significant(value, 3))
    }

    pub(crate) fn duration(ns: f64) -> Yaml {
        let units = [(1e9, "s"), (1e6, "ms"), (1e3, "us")];
        Yaml::Scalar(match units.iter().find(|(size, _)| ns >= *size) {
            Some((size, unit)) => significant(ns / size, if ns >= 1e9 { 4 } else { 3 }) + unit,
            None if ns < 0.5 => "0s".into(),
            None => format!("{ns:.0}ns"),
        })
    }

    pub(crate) fn share(share: f64) -> Yaml {
        Yaml::Scalar(significant(share * 100.0, if (0.99..=1.0).contains(&share) { 5 } else { 3 }) + "%")
    }

    pub(crate) fn rate(per_second: f64) -> Yaml {
        Yaml::Scalar(significant(per_second.max(1e-6), 3) + "/s")
    }

    pub(crate) fn list(values: impl IntoIterator<Item = Yaml>) -> Yaml {
        Yaml::List(values.into_iter().map(|value| item("", value, "")).collect())
    }

    pub(crate) fn map<'a>(fields: impl IntoIterator<Item = (&'a str, Yaml)>) -> Yaml {
        Yaml::Map(fields.into_iter().map(|(key, value)| item(key, value, "")).collect())
    }

    pub(crate) fn variant(name: &str, value: Yaml) -> Yaml {
        Yaml::map([(name, value)])
    }

    /// Returns the value on one line, unless it has comments.
    fn flow(&self) -> Option<String> {
        let (items, open, close) = match self {
            Yaml::Scalar(text) => return Some(text.clone()),
            Yaml::List(items) => (items, '[', ']'),
            Yaml::Map(items) => (items, '{', '}'),
        };
        let one = |item: &Item| {
            let key = if open == '{' { format!("{}: ", quoted(&item.key)) } else { String::new() };
            item.value.flow().filter(|_| item.comment.is_empty()).map(|value| key + &value)
        };
        Some(format!("{open}{}{close}", items.iter().map(one).collect::<Option<Vec<_>>>()?.join(", ")))
    }

    /// Appends a map or a list as a block.
    pub(crate) fn write(&self, indent: usize, out: &mut String) {
        let (Yaml::List(items) | Yaml::Map(items)) = self else { return };
        for Item { key, value, comment } in items {
            let (head, value, step) = match (self, value) {
                (Yaml::List(_), Yaml::Map(only)) if only.len() == 1 && only[0].comment.is_empty() => {
                    (format!("- {}:", quoted(&only[0].key)), &only[0].value, 4)
                }
                (Yaml::List(_), _) => ("-".into(), value, 2),
                _ => (format!("{}:", quoted(key)), value, 2),
            };
            let mut line = format!("{:indent$}{head}", "");
            // A list of quantiles is easier to read on one long line than on twenty.
            let is_table = |text: &String| text.starts_with("{Quantiles: ") || !text.contains(':');
            let is_scalar = matches!(value, Yaml::Scalar(_));
            let flow =
                value.flow().filter(|text| is_scalar || line.len() + text.len() < WIDTH || is_table(text));
            flow.iter().for_each(|text| _ = write!(line, " {text}"));
            let comment = printable(comment);
            if line.len() + comment.len() + 3 > WIDTH {
                write_comment(&comment, indent, out);
            } else if !comment.is_empty() {
                let _ = write!(line, " # {comment}");
            }
            let mut block = String::new();
            if flow.is_none() {
                value.write(indent + step, &mut block);
            }
            // An item that is a block begins on the line of its dash.
            let _ = match line.trim() == "-" {
                true => write!(out, "{line} {}", block.trim_start()),
                false => write!(
                    out,
                    "{line}
{block}"
                ),
            };
        }
    }
}

/// Appends text as lines of comment.
pub(crate) fn write_comment(text: &str, indent: usize, out: &mut String) {
    let text = printable(text);
    let words = Vec::from_iter(text.split(' ').filter(|word| !word.is_empty()));
    if words.is_empty() {
        return;
    }
    let margin = format!("{:indent$}# ", "");
    let options = textwrap::Options::new(WIDTH)
        .initial_indent(&margin)
        .subsequent_indent(&margin)
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let _ = writeln!(out, "{}", textwrap::fill(&words.join(" "), options));
}

/// Escapes the characters that end a line in YAML, are not allowed in it, or change the direction of text.
fn printable(text: &str) -> String {
    let is_special = |character: char| {
        character.is_control()
            || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
    };
    let one = |character: char| match is_special(character) {
        true => format!("\\u{:04x}", u32::from(character)),
        false => character.to_string(),
    };
    text.chars().map(one).collect()
}

/// Quotes text unless every YAML parser reads it as that text.
fn quoted(text: &str) -> String {
    let words = ["y", "n", "yes", "no", "on", "off", "true", "false", "null", "none", "nan", "inf"];
    let is_plain = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte))
        && !words.iter().any(|word| text.eq_ignore_ascii_case(word));
    if is_plain {
        text.into()
    } else {
        format!("\"{}\"", printable(&text.replace('\\', "\\\\").replace('"', "\\\"")))
    }
}
