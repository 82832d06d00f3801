//! Parses the line in which a node reports its state.

use serde_json::{Map, Value as Json};
use sim_core::types::nearest::nearest;

/// Precedes the JSON object. A logger may put its own text before it.
pub(crate) const MARKER: &str = "@squall";

const FIELDS: [&str; 11] =
    ["role", "term", "vote", "log", "from", "snapshot", "commit", "values", "assert", "agree", "check"];
/// Every language's JSON has the whole numbers up to this one.
const NUMBER_MAX: u64 = 1 << 53;
/// Maximum number of characters of a role, and of the name of a value.
const NAME_MAX: usize = 40;

/// The fields of one line. Whatever it omits stays as it was.
#[derive(Default)]
pub(super) struct Line {
    pub(super) role: Option<String>,
    pub(super) term: Option<u64>,
    /// `Some(None)` says that the node has not voted in its term.
    pub(super) vote: Option<Option<String>>,
    /// The entries from the index `from` to the end of the log.
    pub(super) log: Option<Vec<Entry>>,
    pub(super) from: Option<u64>,
    pub(super) snapshot: Option<u64>,
    pub(super) commit: Option<u64>,
    pub(super) values: Map<String, Json>,
    pub(super) assertions: Vec<(String, bool)>,
    pub(super) agreements: Map<String, Json>,
    pub(super) check: Checked,
}

/// The invariants that a process asks for. Each includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Checked {
    #[default]
    Nothing,
    Raft,
    RaftRules,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry {
    pub(super) term: u64,
    pub(super) command: Json,
}

impl Line {
    /// Returns the state lines within a line of the log. It has several if threads have printed at once. An error
    /// completes "a state line that …".
    pub(super) fn all_in(text: &str) -> Result<Vec<Line>, String> {
        let mut lines = Vec::new();
        let mut end = 0;
        for (start, _) in text.match_indices(MARKER) {
            let after = &text[start + MARKER.len()..];
            let rest = after.trim_start_matches([':', '=', ' ', '\t']);
            if start < end
                || !after.starts_with([':', '=', ' ', '\t', '{'])
                || !is_state(&text[..start], rest)
            {
                continue;
            }
            let mut values = serde_json::Deserializer::from_str(rest).into_iter();
            end = text.len() - rest.len();
            match values.next().map(|value| value.map(normalised)) {
                Some(Ok(Json::Object(fields))) => lines.push(Line::of(fields)?),
                Some(Err(error)) => {
                    let before = &text[..text.floor_char_boundary(end + error.column())];
                    return Err(format!("is not JSON (column {})", before.chars().count()));
                }
                _ => return Err("is not a JSON object".into()),
            }
            end += values.byte_offset();
        }
        Ok(lines)
    }

    fn of(fields: Map<String, Json>) -> Result<Line, String> {
        let mut line = Line::default();
        for (field, value) in fields {
            let wrong = |expected: &str| format!("has \"{field}\": {}; expected {expected}", quoted(&value));
            let number = |min: u64| {
                let valid = whole_number(&value).filter(|number| *number >= min);
                valid.map(Some).ok_or_else(|| wrong(&format!("a whole number from {min}")))
            };
            let object = |example: &str| {
                value.as_object().ok_or_else(|| wrong(&format!("an object, such as {example}")))
            };
            match field.as_str() {
                "role" => {
                    let role = value.as_str().filter(|role| is_name(role));
                    line.role =
                        Some(role.ok_or_else(|| wrong("a short name, such as \"leader\""))?.to_lowercase());
                }
                "term" => line.term = number(0)?,
                // Go's strings have no null.
                "vote" if value.is_null() || value == "" => line.vote = Some(None),
                "vote" => {
                    let name = value.as_str().filter(|name| is_name(name));
                    line.vote = Some(Some(name.ok_or_else(|| wrong("a node's name, or null"))?.into()));
                }
                "from" => line.from = number(1)?,
                "snapshot" => line.snapshot = number(0)?,
                "commit" => line.commit = number(0)?,
                // Go writes an empty slice as null.
                "log" if value.is_null() => line.log = Some(Vec::new()),
                "log" => {
                    let entries = value.as_array().ok_or_else(|| wrong("a list of entries"))?;
                    line.log = Some(entries.iter().map(Entry::of).collect::<Result<_, _>>()?);
                }
                "values" => line.values = object(r#"{"queue": 3}"#)?.clone(),
                "agree" => line.agreements = object(r#"{"slot 7": "x=1"}"#)?.clone(),
                "assert" => {
                    for (name, holds) in object(r#"{"the queue is short": true}"#)? {
                        let holds = holds.as_bool().ok_or_else(|| wrong("true or false for each name"))?;
                        line.assertions.push((name.clone(), holds));
                    }
                }
                "check" => {
                    line.check = Checked::of(&value).ok_or_else(|| wrong("\"raft\" or \"raft-rules\""))?
                }
                _ => return Err(unknown(&field)),
            }
        }
        if line.from.is_some() && line.log.is_none() {
            return Err("has \"from\" without \"log\"".into());
        }
        match line.values.keys().find(|name| {
            !is_name(name)
                || ["role", "term", "log", "commit", "committed", "stderr"].contains(&name.as_str())
        }) {
            Some(name) if is_name(name) => {
                Err(format!("has \"{name}\" within \"values\"; move it out, or rename it"))
            }
            Some(_) => Err(format!("has a bad name in \"values\"; use 1 to {NAME_MAX} printable characters")),
            None => Ok(line),
        }
    }
}

impl Checked {
    fn of(json: &Json) -> Option<Checked> {
        match json.as_str()?.to_lowercase().as_str() {
            "raft" => Some(Checked::Raft),
            "raft-rules" => Some(Checked::RaftRules),
            _ => None,
        }
    }
}

impl Entry {
    fn of(json: &Json) -> Result<Entry, String> {
        let (term, command) = match json.clone() {
            Json::Array(mut items) if items.len() == 2 => (Some(items.remove(0)), items.remove(0)),
            Json::Object(mut fields) => {
                (fields.remove("term").or_else(|| fields.remove("Term")), fields.into())
            }
            _ => (None, Json::Null),
        };
        let term = term.as_ref().and_then(whole_number).ok_or_else(|| {
            format!("has the entry {}; expected [term, command], or an object with \"term\"", quoted(json))
        })?;
        Ok(Entry { term, command })
    }
}

/// Returns whether a text is a state line that lacks only its newline.
pub(crate) fn is_whole(text: &str) -> bool {
    Line::all_in(text).is_ok_and(|lines| !lines.is_empty())
}

/// Returns whether the marker between two texts is meant to begin a state.
fn is_state(before: &str, rest: &str) -> bool {
    let is_within_quotes = ['"', '\'', '`'].iter().any(|quote| before.matches(*quote).count() % 2 == 1);
    match before.chars().next_back() {
        // A traceback may show the code that prints the line. A logger that quotes it must not go unnoticed.
        Some('"' | '\'' | '`') => rest.starts_with("{\\\""),
        Some(last) if last.is_alphanumeric() => rest.starts_with("{\""),
        Some(_) if is_within_quotes => {
            rest.strip_prefix('{').is_some_and(|fields| fields.trim_start().starts_with(['"', '\\']))
        }
        Some(_) => rest.contains(['{', '[', '=']),
        None => true,
    }
}

/// Makes `1.0` equal to `1`.
fn normalised(value: Json) -> Json {
    let whole = value.as_f64().filter(|number| number.fract() == 0.0 && number.abs() < NUMBER_MAX as f64);
    match value {
        Json::Array(items) => items.into_iter().map(normalised).collect(),
        Json::Object(fields) => fields.into_iter().map(|(name, field)| (name, normalised(field))).collect(),
        other => whole.map_or(other, |number| (number as i64).into()),
    }
}

/// Formats a value for a message.
pub(super) fn quoted(value: &Json) -> String {
    files::shortened(&crate::secrets::masked(&value.to_string()), 160)
}

fn whole_number(value: &Json) -> Option<u64> {
    value.as_u64().filter(|number| *number <= NUMBER_MAX)
}

fn is_name(text: &str) -> bool {
    (1..=NAME_MAX).contains(&text.chars().count()) && !text.contains(char::is_control)
}

fn unknown(field: &str) -> String {
    let advice = match nearest(field, FIELDS.into_iter()) {
        Some(meant) => format!("did you mean \"{meant}\"?"),
        None => format!("put it into \"values\", or use {}", FIELDS.join(", ")),
    };
    format!("has the unknown field {}; {advice}", quoted(&field.into()))
}
