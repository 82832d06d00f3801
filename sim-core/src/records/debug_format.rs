//! Human-readable formatting of values, made by parsing their `Debug` output and removing the Rust syntax.
//!
//! [`humanize`] prints messages, timers and replies. With a derived `Debug`, `Tree { depth: 0, home: None }` becomes
//! "tree: depth 0". For better text, implement `Debug` by hand, as Raft's messages do. Output that starts in lower case
//! is left unchanged.

use std::fmt::{self, Debug, Write};

/// Formats a value's `Debug` output as plain text. Omits fields that are `None` or empty.
#[must_use]
pub fn humanize(value: &dyn Debug) -> String {
    humanize_debug(&format!("{value:?}"))
}

/// Like `humanize`, but truncates to a maximum number of characters plus an ellipsis. Stops formatting a very large
/// value early.
#[must_use]
pub fn humanize_truncated(value: &dyn Debug, max_chars: usize) -> String {
    let mut text = DebugText::new(max_chars);
    text.set(value);
    text.humanize()
}

/// As much of a value's `Debug` output as its description needs, and at most about [`DebugText::BYTES_MAX`] bytes.
#[derive(Hash)]
pub(crate) struct DebugText {
    text: String,
    is_complete: bool,
    /// Maximum length of the description.
    max_chars: usize,
}

impl DebugText {
    const BYTES_MAX: usize = 8_000;

    pub(crate) fn new(max_chars: usize) -> DebugText {
        DebugText { text: String::new(), is_complete: true, max_chars }
    }

    /// Returns whether the output is its own description, and too long for that already.
    fn has_enough_words(&self) -> bool {
        let DebugText { text, max_chars, .. } = self;
        text.len() > *max_chars
            && is_in_words(text)
            && text.contains(' ')
            && text.chars().count() > *max_chars
    }

    pub(crate) fn set(&mut self, value: &dyn Debug) {
        self.text.clear();
        self.is_complete = write!(self, "{value:?}").is_ok();
    }

    /// See [`humanize_truncated`].
    pub(crate) fn humanize(&self) -> String {
        let max_chars = self.max_chars;
        let text = if self.is_complete { humanize_debug(&self.text) } else { self.text.clone() };
        let excess = if text.len() > max_chars { text.char_indices().nth(max_chars) } else { None };
        match excess {
            None if self.is_complete => text,
            None => text + "…",
            Some((end, _)) => format!("{}…", &text[..end]),
        }
    }
}

impl fmt::Write for DebugText {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.text.push_str(text);
        if self.text.len() > DebugText::BYTES_MAX || self.has_enough_words() {
            Err(fmt::Error)
        } else {
            Ok(())
        }
    }
}

/// Returns whether `Debug` output is written by hand.
fn is_in_words(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_lowercase())
}

/// Converts derived `Debug` output to plain text.
fn humanize_debug(text: &str) -> String {
    if is_in_words(text) {
        return split_identifier(text);
    }
    let mut reader = DebugParser(text);
    match reader.item() {
        Some(item) if reader.0.is_empty() => item.render(),
        // The text is not derived `Debug` output, so leave it unchanged.
        _ => text.to_string(),
    }
}

/// Wrapper names that are omitted because they add no information.
const WRAPPERS: [&str; 6] = ["Some", "Value", "Int", "Bool", "Text", "Txn"];

/// A node in the parse tree of `Debug` output.
#[derive(Debug)]
enum Item<'a> {
    /// A number, a string, a unit variant, or text from a hand-written `Debug`.
    Word(&'a str),
    /// `Name(…)`, or a plain tuple with an empty name.
    Tuple(&'a str, Vec<Item<'a>>),
    /// `Name { field: … }`.
    Fields(&'a str, Vec<(&'a str, Item<'a>)>),
    /// `[…]` or `{…}`. The items of a map have keys.
    Many(char, Vec<(Option<Item<'a>>, Item<'a>)>),
}

/// A parser of `Debug` output, which wraps the remaining input.
struct DebugParser<'a>(&'a str);

impl<'a> DebugParser<'a> {
    fn eat(&mut self, start: &str) -> bool {
        let rest = self.0.strip_prefix(start);
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    fn take(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.0.split_at(bytes);
        self.0 = rest;
        taken
    }

    /// Consumes a Rust identifier. Returns an empty string if there is none.
    fn name(&mut self) -> &'a str {
        let other = |c: char| !(c.is_ascii_alphanumeric() || c == '_');
        self.take(self.0.find(other).unwrap_or(self.0.len()))
    }

    fn item(&mut self) -> Option<Item<'a>> {
        if self.0.starts_with('"') {
            return self.string();
        }
        for (open, close) in [('[', "]"), ('{', "}")] {
            if self.eat(open.encode_utf8(&mut [0; 4])) {
                return Some(Item::Many(open, self.list(close, Self::entry)?));
            }
        }
        if self.eat("(") {
            return Some(Item::Tuple("", self.list(")", Self::item)?));
        }
        if self.0.starts_with(|c: char| c.is_ascii_uppercase()) {
            let whole = self.0;
            let name = self.name();
            if self.eat("(") {
                return Some(Item::Tuple(name, self.list(")", Self::item)?));
            }
            if self.eat(" { ") {
                return Some(Item::Fields(name, self.list(" }", Self::field)?));
            }
            self.0 = whole;
        }
        self.word()
    }

    fn string(&mut self) -> Option<Item<'a>> {
        let mut escaped = true;
        let end = self.0.find(|c| {
            let ends = c == '"' && !escaped;
            escaped = c == '\\' && !escaped;
            ends
        });
        Some(Item::Word(self.take(end? + 1)))
    }

    /// Consumes arbitrary text up to the next delimiter outside brackets.
    fn word(&mut self) -> Option<Item<'a>> {
        let mut depth = 0_u32;
        for (at, c) in self.0.char_indices() {
            let ends = c == ','
                || ")]}".contains(c)
                || self.0[at..].starts_with(": ")
                || self.0[at..].starts_with(" }");
            if depth == 0 && ends {
                return (at > 0).then(|| Item::Word(self.take(at)));
            }
            depth += u32::from("([{".contains(c));
            depth -= u32::from(")]}".contains(c));
        }
        (depth == 0 && !self.0.is_empty()).then(|| Item::Word(self.take(self.0.len())))
    }

    fn field(&mut self) -> Option<(&'a str, Item<'a>)> {
        let name = self.name();
        if name.is_empty() || !self.eat(": ") { None } else { Some((name, self.item()?)) }
    }

    fn entry(&mut self) -> Option<(Option<Item<'a>>, Item<'a>)> {
        let first = self.item()?;
        if self.eat(": ") { Some((Some(first), self.item()?)) } else { Some((None, first)) }
    }

    fn list<T>(&mut self, close: &str, one: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut all = Vec::new();
        while !self.eat(close) {
            if !all.is_empty() && !self.eat(", ") {
                return None;
            }
            all.push(one(self)?);
        }
        Some(all)
    }
}

impl Item<'_> {
    /// Renders the root item.
    fn render(&self) -> String {
        match self {
            Item::Fields(name, fields) => {
                let fields = render_fields(fields);
                if fields.is_empty() {
                    split_identifier(name)
                } else {
                    format!("{}: {fields}", split_identifier(name))
                }
            }
            other => other.render_nested("").unwrap_or_default(),
        }
    }

    /// Renders a nested item that is the value of `field`. Returns `None` if the item is empty.
    fn render_nested(&self, field: &str) -> Option<String> {
        let named = |name: &str, rest: String| {
            let name = split_identifier(name);
            if name == split_identifier(field) || name.is_empty() { rest } else { format!("{name} {rest}") }
        };
        match self {
            Item::Word("None") => None,
            Item::Word(word) => Some(split_identifier(word)),
            Item::Tuple("", items) if items.is_empty() => None,
            Item::Tuple("", items) => Some(format!("({})", render_items(items))),
            // An empty list is a meaningful result, so print it as `[]`.
            Item::Tuple("List", items) => {
                Some(items.first()?.render_nested("").unwrap_or_else(|| "[]".into()))
            }
            Item::Tuple("Key", items) => Some(format!("x{}", render_items(items))),
            Item::Tuple(name, items) => match items.as_slice() {
                [only] if WRAPPERS.contains(name) => only.render_nested(field),
                [only] => Some(
                    only.render_nested("").map_or_else(|| split_identifier(name), |only| named(name, only)),
                ),
                _ => Some(named(name, render_items(items))),
            },
            Item::Fields(name, fields) => {
                let fields = render_fields(fields);
                (!fields.is_empty()).then(|| named(name, format!("({fields})")))
            }
            Item::Many(_, items) if items.is_empty() => None,
            Item::Many(open, items) => {
                let value = |item: &Item<'_>| item.render_nested("").unwrap_or_else(|| "none".into());
                let entry = |(key, item): &(Option<Item<'_>>, Item<'_>)| match key {
                    Some(key) => format!("{}: {}", value(key), value(item)),
                    // Render a list of pairs like a map, although keys may repeat.
                    None => match item {
                        Item::Tuple("", pair) if pair.len() == 2 => {
                            format!("{}: {}", value(&pair[0]), value(&pair[1]))
                        }
                        item => value(item),
                    },
                };
                let items = items.iter().map(entry).collect::<Vec<_>>().join(", ");
                Some(if *open == '[' { format!("[{items}]") } else { format!("{{{items}}}") })
            }
        }
    }
}

/// Renders positional items, separated by commas. An empty item becomes "none" so that positions are preserved.
fn render_items(items: &[Item<'_>]) -> String {
    let items = items.iter().map(|item| item.render_nested("").unwrap_or_else(|| "none".into()));
    items.collect::<Vec<_>>().join(", ")
}

fn render_fields(fields: &[(&str, Item<'_>)]) -> String {
    let rendered = fields
        .iter()
        .filter_map(|(name, item)| Some(format!("{} {}", split_identifier(name), item.render_nested(name)?)));
    rendered.collect::<Vec<_>>().join(", ")
}

/// Converts an identifier to lowercase words: `AntiEntropy` and `anti_entropy` become "anti entropy". Other text is
/// unchanged.
fn split_identifier(name: &str) -> String {
    if !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
        return name.to_string();
    }
    let mut words = String::new();
    for c in name.chars() {
        if c.is_ascii_uppercase() && words.ends_with(|last: char| last.is_ascii_lowercase()) {
            words.push(' ');
        }
        words.push(if c == '_' { ' ' } else { c.to_ascii_lowercase() });
    }
    words
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fmt;

    use super::{humanize, humanize_truncated};
    use crate::records::history::{Answer, Reason};
    use crate::types::peer::Peer;
    use crate::types::value::{Key, Value};

    #[derive(Debug)]
    #[expect(dead_code, reason = "they are printed")]
    enum Message {
        Ping(u32),
        ForwardJoin(Peer, u32),
        Leave,
        Write { object: Option<Key>, home: Option<Peer>, cell: Cell, reply_bytes: u32 },
        Hashes { hashes: BTreeMap<u32, Option<Value>>, pairs: Vec<(Option<u32>, f64)> },
    }
    #[derive(Debug)]
    #[expect(dead_code, reason = "they are printed")]
    struct Cell(Vec<Version>);
    #[derive(Debug)]
    #[expect(dead_code, reason = "they are printed")]
    struct Version {
        value: Value,
        past: Vec<u32>,
    }
    struct Own;
    impl fmt::Debug for Own {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("append t1 after 0/0, commit 0 [1/1 -] {n0 n1}")
        }
    }

    #[test]
    fn derived_text_becomes_words() {
        let check = |value: &dyn fmt::Debug, expected: &str| assert_eq!(humanize(&value), expected);
        check(&Message::Ping(3), "ping 3");
        check(&Message::ForwardJoin(Peer::node(4), 6), "forward join n4, 6");
        check(&Message::Leave, "leave");
        let cell = Cell(vec![Version { value: Value::Int(6), past: vec![] }]);
        check(
            &Message::Write { object: Some(Key(3)), home: None, cell, reply_bytes: 200 },
            "write: object x3, cell [version (value 6)], reply bytes 200",
        );
        check(
            &Message::Hashes {
                hashes: BTreeMap::from([(1, None), (2, Some(Value::Nil))]),
                pairs: vec![(None, 0.5)],
            },
            "hashes: hashes {1: none, 2: nil}, pairs [none: 0.5]",
        );
        check(&(), "");
        check(&Answer::Value(Value::Text("a \"Some(b)\", {".into())), r#""a \"Some(b)\", {""#);
        check(&Answer::Value(Value::Int(-5)), "-5");
        check(&Answer::Value(Value::List(vec![])), "[]");
        check(&Answer::Value(Value::List(vec![Value::Int(1), Value::Nil])), "[1, nil]");
        check(&Reason::EndOfRun, "end of run");
        assert_eq!(humanize_truncated(&Message::Ping(3), 5), "ping …");
        assert_eq!(humanize_truncated(&Message::Ping(3), 6), "ping 3");
        assert_eq!(humanize_truncated(&vec![7; 9_000], 8), "[7, 7, 7…");
        check(&Own, "append t1 after 0/0, commit 0 [1/1 -] {n0 n1}");
    }
}
