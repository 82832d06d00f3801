//! The messages of Maelstrom's protocol: one JSON object on a line, with `src`, `dest` and `body`.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use serde_json::{Map, Value as Json, json};
use sim_core::Value;

use crate::secrets;
use crate::services::Service;

/// The fields of a message's body.
pub(crate) type Body = Map<String, Json>;

/// The fields that route a body. The others are its payload.
const HEADER: [&str; 3] = ["type", "msg_id", "in_reply_to"];
/// The kind of a message whose `type` is missing or is no short name.
pub(crate) const UNNAMED: &str = "message";

/// A parsed line.
#[derive(Debug)]
pub(crate) struct Envelope {
    pub(crate) src: String,
    pub(crate) dest: String,
    pub(crate) body: Body,
    has_id: bool,
}

/// A message between nodes. The line is passed on as the program wrote it, so no number loses a digit.
#[derive(Clone, Hash)]
pub struct Message {
    /// Number of the message in its run. Copies that the network makes have the same.
    pub(crate) id: u64,
    pub(crate) kind: &'static str,
    pub(crate) line: Arc<str>,
}

impl Envelope {
    /// Parses a line. The error completes "the line …".
    pub(crate) fn parse(line: &str) -> Result<Envelope, String> {
        if line.trim().is_empty() {
            return Err("is empty".into());
        }
        let parsed =
            serde_json::from_str(line).map_err(|error| format!("is not JSON (column {})", error.column()))?;
        let Json::Object(mut fields) = parsed else { return Err("is not a JSON object".into()) };
        let mut name = |field: &str| match fields.remove(field) {
            Some(Json::String(name)) => Ok(name),
            Some(_) => Err(format!("has a \"{field}\" that is not a string")),
            None => Err(format!("has no \"{field}\"")),
        };
        let (src, dest) = (name("src")?, name("dest")?);
        match fields.remove("body") {
            Some(Json::Object(body)) => Ok(Envelope { src, dest, body, has_id: fields.contains_key("id") }),
            Some(_) => Err("has a \"body\" that is not an object".into()),
            None => Err("has no \"body\"".into()),
        }
    }

    /// Returns `line`, from which this was parsed, with the field `id` that Maelstrom's network adds.
    pub(crate) fn numbered(&self, line: &str, id: u64) -> String {
        match line.trim().strip_prefix('{') {
            Some(fields) if !self.has_id => format!("{{\"id\":{id},{fields}"),
            _ => line.trim().into(),
        }
    }
}

/// Formats a message from a client or a service.
pub(crate) fn line(id: u64, src: &str, dest: &str, body: &Json) -> String {
    format!("{{\"id\":{id},\"src\":{},\"dest\":{},\"body\":{body}}}", json!(src), json!(dest))
}

/// Returns a body's `type`, or an empty string.
pub(crate) fn type_of(body: &Body) -> &str {
    body.get("type").and_then(Json::as_str).unwrap_or_default()
}

/// Returns the fields of a body that are not about routing.
pub(crate) fn payload(body: &Body) -> impl Iterator<Item = (&String, &Json)> {
    body.iter().filter(|(name, _)| !HEADER.contains(&name.as_str()))
}

/// Returns a copy of `name` that lives as long as the process. Equal names share one copy.
#[must_use]
pub fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    names.get(name).copied().unwrap_or_else(|| {
        let name: &'static str = String::leak(name.into());
        names.insert(name);
        name
    })
}

/// Converts JSON to a history's value. An object becomes a list of pairs, and a number that is no `i64` becomes text.
pub(crate) fn to_value(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(bool) => Value::Bool(*bool),
        Json::Number(number) if secrets::are_in_use() && secrets::is_secret_number(&number.to_string()) => {
            secrets::masked(&number.to_string()).as_str().into()
        }
        Json::Number(number) => {
            number.as_i64().map_or_else(|| Value::Text(number.to_string().into()), Value::Int)
        }
        Json::String(text) => secrets::masked_result(text).as_str().into(),
        Json::Array(items) => Value::List(items.iter().map(to_value).collect()),
        Json::Object(fields) => {
            let pair = |(name, value): (&String, &Json)| {
                Value::List(vec![secrets::masked_result(name).as_str().into(), to_value(value)])
            };
            Value::List(fields.iter().map(pair).collect())
        }
    }
}

pub(crate) fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(bool) => json!(bool),
        Value::Int(number) => json!(number),
        Value::Text(text) => json!(text),
        Value::List(items) => items.iter().map(to_json).collect(),
    }
}

impl Message {
    /// Calls `visit` with each whole number in the payload. Those may be values that clients wrote.
    pub(crate) fn for_each_number(&self, visit: &mut dyn FnMut(i64)) {
        let Ok(envelope) = Envelope::parse(&self.line) else { return };
        let mut left: Vec<&Json> = payload(&envelope.body).map(|(_, value)| value).collect();
        while let Some(json) = left.pop() {
            match json {
                Json::Array(items) => left.extend(items),
                Json::Object(fields) => {
                    // A set is often a map whose keys are its elements.
                    fields.keys().filter_map(|key| key.parse().ok()).for_each(&mut *visit);
                    left.extend(fields.values());
                }
                Json::String(text) => text.parse().into_iter().for_each(&mut *visit),
                other => other.as_i64().into_iter().for_each(&mut *visit),
            }
        }
    }
}

/// Prints the type and the payload, as in `gossip values=[1,2]` or `seq-kv: read key="sum"`.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Ok(Envelope { src, dest, body, .. }) = Envelope::parse(&self.line) else {
            return f.write_str(&secrets::masked(&self.line));
        };
        for service in [src, dest].iter().filter(|name| Service::named(name).is_some()) {
            write!(f, "{service}: ")?;
        }
        let kind = Some(type_of(&body)).filter(|name| !name.is_empty()).unwrap_or(UNNAMED);
        let fields: String = payload(&body).map(|(name, value)| format!(" {name}={value}")).collect();
        write!(f, "{}{}", secrets::masked_result(kind), secrets::masked(&fields))
    }
}

#[cfg(test)]
mod tests {
    use super::{Envelope, Message};

    #[test]
    fn a_line_that_is_no_message_is_refused_with_the_reason() {
        for (line, reason) in [
            ("", "is empty"),
            ("starting", "is not JSON (column 1)"),
            ("[1]", "is not a JSON object"),
            (r#"{"src":"n0","body":{}}"#, "has no \"dest\""),
            (r#"{"src":0,"dest":"n1","body":{}}"#, "has a \"src\" that is not a string"),
            (r#"{"src":"n0","dest":"n1","body":"x"}"#, "has a \"body\" that is not an object"),
        ] {
            assert_eq!(Envelope::parse(line).unwrap_err(), reason);
        }
    }

    #[test]
    fn a_message_keeps_its_digits_and_prints_its_payload() {
        let line = r#" {"src":"n0","dest":"lin-kv","body":{"type":"read","msg_id":1,"key":7}}"#;
        let numbered = Envelope::parse(line).unwrap().numbered(line, 3);
        assert_eq!(numbered, line.replace(" {", "{\"id\":3,"));
        assert_eq!(Envelope::parse(&numbered).unwrap().numbered(&numbered, 4), numbered);
        let message = Message { id: 3, kind: "read", line: numbered.into() };
        assert_eq!(format!("{message:?}"), "lin-kv: read key=7");
    }
}
