//! Reads the JSON that the SDKs write, one message in each line.

use programs::secrets;
use serde::Deserialize;
use serde_json::{Map, Value as Json};

use super::Kind;

/// Maximum number of characters of a message in a property's name, which also names a capsule's file.
const MESSAGE_CHARS_MAX: usize = 160;
const QUOTE_CHARS_MAX: usize = 200;

#[derive(Debug, PartialEq)]
pub(crate) enum Message {
    Assertion(Assertion),
    SetupComplete,
    /// An event of the program's own.
    Event(String),
    /// The SDK's version, or guidance for Antithesis' search.
    Ignored,
    /// The reason, and the beginning of the line.
    Malformed(String),
}

#[derive(Debug, PartialEq, Deserialize)]
pub(crate) struct Assertion {
    assert_type: AssertType,
    /// False if the line only declares the assertion.
    pub(crate) hit: bool,
    must_hit: bool,
    condition: bool,
    message: String,
    #[serde(default)]
    location: Json,
    #[serde(default)]
    pub(crate) details: Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum AssertType {
    Always,
    Sometimes,
    Reachability,
}

impl Assertion {
    pub(crate) fn kind(&self) -> Kind {
        match (self.assert_type, self.must_hit) {
            (AssertType::Always, true) => Kind::Always,
            (AssertType::Always, false) => Kind::AlwaysOrUnreachable,
            (AssertType::Sometimes, _) => Kind::Sometimes,
            (AssertType::Reachability, true) => Kind::Reachable,
            (AssertType::Reachability, false) => Kind::Unreachable,
        }
    }

    pub(crate) fn message(&self) -> String {
        files::shortened(&secrets::masked(&self.message.replace(char::is_control, " ")), MESSAGE_CHARS_MAX)
    }

    pub(crate) fn is_violated(&self) -> bool {
        self.hit
            && match self.kind() {
                Kind::Always | Kind::AlwaysOrUnreachable => !self.condition,
                kind => kind == Kind::Unreachable,
            }
    }

    /// Returns whether this evaluation is the one that a campaign waits for.
    pub(crate) fn is_satisfied(&self) -> bool {
        self.hit && self.kind().is_required() && (self.condition || self.kind() == Kind::Reachable)
    }

    pub(crate) fn location(&self) -> Option<String> {
        let text = |key: &str| self.location[key].as_str().filter(|text| !text.is_empty());
        let line = self.location["begin_line"].as_u64().map(|line| format!(":{line}"));
        let function = text("function").map(|function| format!(", in {function}"));
        Some(format!("{}{}{}", text("file")?, line.unwrap_or_default(), function.unwrap_or_default()))
    }
}

/// Removes the whole messages from `buffer`. Some SDKs write a message and its line break in two calls, so a line can
/// have several, and the last message need not wait for its line break.
pub(crate) fn take(buffer: &mut Vec<u8>) -> Vec<Message> {
    let (mut messages, mut rest) = (Vec::new(), Vec::new());
    for line in buffer.split_inclusive(|byte| *byte == b'\n') {
        let text = String::from_utf8_lossy(line);
        let finite = with_quoted_non_numbers(&text);
        let (mut values, mut error) = (Vec::new(), None);
        for value in serde_json::Deserializer::from_str(&finite).into_iter::<Map<String, Json>>() {
            match value {
                Ok(value) => values.push(value),
                Err(cause) => error = Some(cause),
            }
        }
        if error.is_some() && !line.ends_with(b"\n") {
            rest = line.to_vec();
            break;
        }
        let read = values.into_iter().map(message).chain(error.map(Err));
        messages.extend(read.map(|result| result.unwrap_or_else(|error| malformed(&error, &text))));
    }
    *buffer = rest;
    messages
}

fn message(mut fields: Map<String, Json>) -> serde_json::Result<Message> {
    if let Some(assertion) = fields.remove("antithesis_assert") {
        return serde_json::from_value(assertion).map(Message::Assertion);
    }
    Ok(match fields.get("antithesis_setup") {
        Some(setup) if setup["status"] == "complete" => Message::SetupComplete,
        Some(_) => return Err(serde::de::Error::custom("the `status` is not \"complete\"")),
        None if fields.contains_key("antithesis_sdk") || fields.contains_key("antithesis_guidance") => {
            Message::Ignored
        }
        None => Message::Event(Json::Object(fields).to_string()),
    })
}

fn malformed(error: &serde_json::Error, line: &str) -> Message {
    let line =
        files::shortened(&secrets::masked(&line.trim().replace(char::is_control, " ")), QUOTE_CHARS_MAX);
    Message::Malformed(format!("{}, in `{line}`", secrets::masked(&error.to_string())))
}

/// Python writes `NaN` and `Infinity`, which JSON lacks. They must not hide the failure whose details they are.
fn with_quoted_non_numbers(line: &str) -> String {
    let (mut text, mut rest) = (String::with_capacity(line.len()), line);
    let (mut is_quoted, mut is_escaped) = (false, false);
    while let Some(character) = rest.chars().next() {
        let word =
            ["NaN", "Infinity", "-Infinity"].into_iter().find(|word| !is_quoted && rest.starts_with(word));
        match word {
            Some(word) => text.extend(["\"", word, "\""]),
            None => text.push(character),
        }
        rest = &rest[word.map_or(character.len_utf8(), str::len)..];
        is_quoted ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
    }
    text
}

#[cfg(test)]
mod tests {
    use super::{Message, take};

    fn line(kind: &str, [must_hit, hit, condition]: [bool; 3]) -> String {
        format!(
            r#"{{"antithesis_assert":{{"assert_type":"{kind}","must_hit":{must_hit},"hit":{hit},"condition":{condition},"message":"é \"NaN","details":[NaN]}}}}"#
        )
    }

    #[test]
    fn each_kind_is_violated_or_satisfied_by_its_own_rule() {
        for (kind, flags, expected) in [
            ("always", [true, true, false], "Always violated"),
            ("always", [true, true, true], "Always satisfied"),
            ("always", [true, false, false], "Always"),
            ("always", [false, true, false], "AlwaysOrUnreachable violated"),
            ("always", [false, true, true], "AlwaysOrUnreachable"),
            ("sometimes", [true, true, false], "Sometimes"),
            ("sometimes", [true, true, true], "Sometimes satisfied"),
            ("sometimes", [true, false, true], "Sometimes"),
            ("reachability", [true, true, true], "Reachable satisfied"),
            ("reachability", [true, false, true], "Reachable"),
            ("reachability", [false, true, true], "Unreachable violated"),
            ("reachability", [false, false, false], "Unreachable"),
        ] {
            let messages = take(&mut line(kind, flags).into_bytes());
            let [Message::Assertion(assertion)] = &messages[..] else { panic!("{messages:?}") };
            let result = match (assertion.is_violated(), assertion.is_satisfied()) {
                (true, _) => " violated",
                (_, true) => " satisfied",
                _ => "",
            };
            assert_eq!(format!("{:?}{result}", assertion.kind()), expected);
            assert!(!(assertion.is_violated() && assertion.is_satisfied()));
            assert_eq!(assertion.message(), "é \"NaN");
        }
    }

    #[test]
    fn the_messages_do_not_depend_on_where_a_write_ends() {
        let always = line("always", [true; 3]);
        let text = format!("{always}\n\nnonsense\n{}\n{always}{always}\n", line("alwys", [true; 3]));
        let whole = take(&mut text.clone().into_bytes());
        let kinds: Vec<bool> = whole.iter().map(|message| matches!(message, Message::Malformed(_))).collect();
        assert_eq!(kinds, [false, true, true, false, false]);
        for cut in 0..text.len() {
            let mut buffer = text.as_bytes()[..cut].to_vec();
            let mut messages = take(&mut buffer);
            buffer.extend(&text.as_bytes()[cut..]);
            messages.extend(take(&mut buffer));
            assert_eq!((&messages, buffer.len()), (&whole, 0), "{cut}");
        }
    }
}
