//! A single event of a history file (an invocation or a completion) and the parsing of its fields.

use sim_core::{Key, Peer, Reason};

use super::calls::{Function, Payload};
use super::keys::KeyTable;
use super::syntax::value::Datum;

/// The name of the field that identifies an event's client if no other field does.
pub(crate) const NODE: &str = "node";

/// The `:type` field of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// The process that issued an event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Process {
    /// The event names no process.
    #[default]
    Unstated,
    Client(u32),
    /// A client that has a name instead of a number.
    Named(Box<str>),
    /// Jepsen's nemesis, which is not a client. Its events are ignored.
    Nemesis,
}

/// The `:key` field of an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum KeyField {
    /// The event has no key.
    #[default]
    No,
    By(Key),
    /// The field holds a value that cannot be a key.
    Invalid,
}

/// The meaning of a completion's `:error` field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ErrorCause {
    Because(Reason),
    /// A compare-and-set found a value other than the expected one.
    Mismatch,
}

/// A parsed event, before invocations and completions are paired.
#[derive(Clone, Debug, Default)]
pub(crate) struct Event {
    /// Byte offset of the event in the file.
    pub(crate) at: usize,
    pub(crate) kind: Option<Kind>,
    pub(crate) process: Process,
    /// The value and the name of a field such as `client`, which identifies the client if the event has no `process`.
    pub(crate) client: (Process, &'static str),
    pub(crate) function: Option<Function>,
    pub(crate) payload: Payload,
    pub(crate) key: KeyField,
    /// The field that the key comes from, if it is not `key`.
    pub(crate) key_from: Option<&'static str>,
    pub(crate) time: Option<u64>,
    /// A fractional timestamp, in seconds.
    pub(crate) seconds: Option<f64>,
    /// Whether the time was a date.
    pub(crate) is_date: bool,
    /// Whether the event has a timestamp that is neither a number nor a date.
    pub(crate) has_invalid_time: bool,
    pub(crate) index: Option<u64>,
    pub(crate) error: Option<ErrorCause>,
    /// The `:answer` field: the operation's exact result, for cases where `:value` is ambiguous. Only files written by
    /// Squall have it.
    pub(crate) answer: Option<Datum>,
    pub(crate) attempts: u32,
    pub(crate) node: Option<Peer>,
    /// Whether the event has `:final? true`, which marks a read that Maelstrom issued after the system had time to
    /// converge.
    pub(crate) is_final: bool,
    /// Whether the event has `:seek-to-beginning? true`.
    pub(crate) rewinds: bool,
    pub(crate) rebalance_log: Option<Box<Datum>>,
}

/// The event fields that the parsers recognize. Other fields are ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Field {
    Process,
    /// An alternative to `process`, such as `client` or `thread`, with its name.
    Client(&'static str),
    Type,
    Function,
    /// `op`, `operation` or `function`, used when there is no `f`.
    FunctionAlias,
    Value,
    Key,
    /// An alternative to `key` (such as `k` or `object`), with its name.
    KeyAlias(&'static str),
    Time,
    /// `timestamp`, used when there is no `time`.
    Timestamp,
    Index,
    Error,
    Answer,
    Attempts,
    Node,
    Final,
    Seek,
    RebalanceLog,
}

impl Field {
    #[inline]
    pub(crate) fn named(name: &[u8]) -> Option<Field> {
        Some(match name {
            b"process" => Field::Process,
            b"type" => Field::Type,
            b"f" => Field::Function,
            b"value" => Field::Value,
            b"key" => Field::Key,
            b"time" => Field::Time,
            b"index" => Field::Index,
            b"error" => Field::Error,
            b"answer" => Field::Answer,
            b"attempts" => Field::Attempts,
            b"node" => Field::Node,
            b"timestamp" => Field::Timestamp,
            _ => return Field::from_alias(name),
        })
    }

    /// Looks up a field name case-insensitively, including aliases.
    #[cold]
    fn from_alias(name: &[u8]) -> Option<Field> {
        const CLIENTS: [&str; 7] = ["client", "client_id", "clientId", "thread", "worker", "session", "pid"];
        const OBJECTS: [&str; 10] =
            ["k", "object", "obj", "register", "reg", "variable", "var", "key_id", "keyId", "key_name"];
        let among = |names: &[&'static str]| {
            names.iter().copied().find(|alias| alias.as_bytes().eq_ignore_ascii_case(name))
        };
        if let Some(client) = among(&CLIENTS) {
            return Some(Field::Client(client));
        }
        if let Some(object) = among(&OBJECTS) {
            return Some(Field::KeyAlias(object));
        }
        if among(&["op", "operation", "function"]).is_some() {
            return Some(Field::FunctionAlias);
        }
        match name.to_ascii_lowercase().as_slice() {
            b"final?" | b"final" => Some(Field::Final),
            b"seek-to-beginning?" => Some(Field::Seek),
            b"rebalance-log" => Some(Field::RebalanceLog),
            lower if lower == name => None,
            lower => Field::named(lower),
        }
    }
}

impl Event {
    /// Creates an empty event that starts at byte offset `at`.
    pub(crate) fn at(at: usize) -> Event {
        Event { at, ..Event::default() }
    }

    /// Stores a parsed field in the event.
    pub(crate) fn set(&mut self, field: Field, datum: Datum, keys: &mut KeyTable) -> Result<(), String> {
        match field {
            Field::Process => self.process = process(&datum)?,
            Field::Client(name) => self.client = (process(&datum).unwrap_or_default(), name),
            Field::Type => self.kind = Some(kind(&datum)?),
            Field::Function => self.function = datum.text().map(Function::named),
            Field::FunctionAlias if self.function.is_some() => {}
            Field::FunctionAlias => self.function = datum.text().map(Function::named),
            Field::Value => self.payload = Payload::Plain(datum),
            Field::KeyAlias(_) if datum == Datum::Nil || self.key != KeyField::No => {}
            Field::KeyAlias(name) => {
                self.key = datum.key(keys).map_or(KeyField::No, KeyField::By);
                self.key_from = (self.key != KeyField::No).then_some(name);
            }
            Field::Key if datum == Datum::Nil => {}
            Field::Key => {
                self.key = datum.key(keys).map_or(KeyField::Invalid, KeyField::By);
                self.key_from = None;
            }
            Field::Timestamp if self.time.is_some() || self.seconds.is_some() => {}
            Field::Time | Field::Timestamp => {
                self.time = count(&datum).or_else(|| date(&datum));
                self.is_date = self.time.is_some() && count(&datum).is_none();
                let fraction = datum.text().and_then(|text| text.parse::<f64>().ok());
                self.seconds = fraction.filter(|seconds| self.time.is_none() && seconds.is_finite());
                self.has_invalid_time = datum != Datum::Nil && self.time.is_none() && self.seconds.is_none();
            }
            Field::Index => self.index = count(&datum),
            Field::Error => self.error = error(&datum),
            Field::Answer => self.answer = Some(datum),
            Field::Attempts => self.attempts = count(&datum).and_then(|n| u32::try_from(n).ok()).unwrap_or(0),
            Field::Final => self.is_final = datum == Datum::Bool(true),
            Field::Seek => self.rewinds = datum == Datum::Bool(true),
            Field::RebalanceLog => self.rebalance_log = Some(Box::new(datum)),
            Field::Node => {
                self.node = node(&datum);
                if self.process == Process::Unstated && self.client.0 == Process::Unstated {
                    self.client = (process(&datum).unwrap_or_default(), NODE);
                }
            }
        }
        Ok(())
    }

    /// Returns the failure reason that the event's `:error` gives.
    pub(crate) fn reason(&self) -> Reason {
        match self.error {
            Some(ErrorCause::Because(reason)) => reason,
            Some(ErrorCause::Mismatch) | None => Reason::Unstated,
        }
    }
}

impl ErrorCause {
    /// Parses an error keyword.
    pub(crate) fn named(word: &str) -> ErrorCause {
        ErrorCause::Because(match word {
            "timeout" | "timed-out" => Reason::Timeout,
            "end-of-run" => Reason::EndOfRun,
            "rejected" => Reason::Rejected,
            "unreachable" | "connection-refused" | "conn-refused" => Reason::Unreachable,
            "aborted" => Reason::Aborted,
            "mismatch" => return ErrorCause::Mismatch,
            _ => Reason::Unstated,
        })
    }
}

/// Returns the error keyword for a reason. The inverse of [`ErrorCause::named`].
pub(crate) fn reason_word(reason: Reason) -> &'static str {
    match reason {
        Reason::Timeout => "timeout",
        Reason::EndOfRun => "end-of-run",
        Reason::Rejected => "rejected",
        Reason::Unreachable => "unreachable",
        Reason::Aborted => "aborted",
        Reason::Unstated => "unstated",
    }
}

impl Process {
    /// Returns the client process with number `n`, or an error if `n` is out of range.
    #[inline]
    pub(crate) fn numbered(n: i64) -> Result<Process, String> {
        let known = u32::try_from(n).map(Process::Client);
        known.map_err(|_| format!("expected a process from 0 to {}, found {n}", u32::MAX))
    }
}

fn process(datum: &Datum) -> Result<Process, String> {
    match datum {
        Datum::Int(n) => Process::numbered(*n),
        Datum::Nil => Ok(Process::Unstated),
        Datum::Text(name) | Datum::Word(name) => Ok(match (&**name, name.parse()) {
            ("nemesis", _) => Process::Nemesis,
            (_, Ok(number)) => Process::Client(number),
            _ => Process::Named(name.clone()),
        }),
        _ => Err("expected a process: a number, or a name such as :nemesis".to_owned()),
    }
}

impl Kind {
    #[inline]
    pub(crate) fn named(word: &[u8]) -> Option<Kind> {
        Some(match word {
            b"invoke" => Kind::Invoke,
            b"ok" => Kind::Ok,
            b"fail" => Kind::Fail,
            b"info" => Kind::Info,
            _ => return Kind::cased(word),
        })
    }

    /// Parses an event type that contains uppercase letters.
    #[cold]
    fn cased(word: &[u8]) -> Option<Kind> {
        let lower = word.to_ascii_lowercase();
        if lower == word { None } else { Kind::named(&lower) }
    }
}

fn kind(datum: &Datum) -> Result<Kind, String> {
    let Some(word) = datum.text() else {
        return Err("expected a type :invoke, :ok, :fail or :info".to_owned());
    };
    Kind::named(word.to_ascii_lowercase().as_bytes())
        .ok_or_else(|| format!("expected a type :invoke, :ok, :fail or :info, found :{word}"))
}

fn count(datum: &Datum) -> Option<u64> {
    match datum {
        Datum::Int(n) => Some(u64::try_from(*n).unwrap_or(0)),
        Datum::Text(text) | Datum::Word(text) => text.parse().ok(),
        _ => None,
    }
}

/// Parses a date and time into nanoseconds since 1970.
fn date(datum: &Datum) -> Option<u64> {
    u64::try_from(files::parse_timestamp(datum.text()?)?.ns).ok()
}

/// Parses an `:error` value. Jepsen's errors are keywords, or vectors that start with a keyword.
fn error(datum: &Datum) -> Option<ErrorCause> {
    match datum {
        Datum::Text(text) | Datum::Word(text) => Some(ErrorCause::named(text)),
        Datum::List(items) => items.first().and_then(error),
        _ => None,
    }
}

/// Parses a node or client name as [`Peer`] prints it, such as `n0` or `c1`.
fn node(datum: &Datum) -> Option<Peer> {
    let text = datum.text()?;
    let index: u32 = text.get(1..)?.parse().ok()?;
    match text.as_bytes()[0] {
        b'n' if index < 1 << 31 => Some(Peer::node(index)),
        b'c' if index < (1 << 31) - 1 => Some(Peer::client(index)),
        _ => None,
    }
}
