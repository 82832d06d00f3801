//! The clients of the kafka workload. Each polls the keys that it was assigned, and commits the offsets that it gets.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use sim_core::clients::workload::OperationKind;
use sim_core::{Call, Reply, Value};

use super::exchange::{Exchange, Progress};
use crate::message::{to_json, to_value};

/// An operation of the workload. Its number is the method of `Invoke`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    Send,
    Poll,
    /// Sets the keys to poll. A new key starts at its committed offset. The result has the listed offsets.
    Assign,
    /// Replaces the client with a new one, which has no keys.
    Crash,
    /// Sets the keys to poll, all from offset 0. A client's later operations of this kind are polls.
    Rewind,
}

/// The state of one client.
#[derive(Debug, Default)]
pub(crate) struct Consumer {
    /// The offset from which it polls each of its keys.
    offsets: BTreeMap<String, i64>,
}

impl Method {
    pub(crate) const NAMES: [(&str, Method); 5] = [
        ("send", Method::Send),
        ("poll", Method::Poll),
        ("assign", Method::Assign),
        ("crash", Method::Crash),
        ("rewind", Method::Rewind),
    ];

    /// Jepsen assigns in 1 of 64 operations, so most polls of a short test would have no key.
    pub(super) const WEIGHTS: [(Method, f64); 4] =
        [(Method::Send, 60.0), (Method::Poll, 59.0), (Method::Assign, 8.0), (Method::Crash, 1.0)];

    pub(crate) fn of(call: &Call) -> Option<(Method, &Value)> {
        let Call::Invoke { method, payload } = call else { return None };
        Method::NAMES.get(*method as usize).map(|(_, method)| (*method, payload))
    }

    pub(super) fn kind(self) -> OperationKind {
        OperationKind::Invoke(self as u32)
    }

    pub(super) fn call(self, payload: Value) -> Call {
        self.kind().call(payload, 0)
    }
}

/// Returns the keys of an assignment. The protocol has them as strings.
pub(crate) fn keys(payload: &Value) -> Vec<String> {
    if let Value::List(keys) = payload { keys.iter().map(Value::to_string).collect() } else { Vec::new() }
}

pub(super) fn begin(exchange: Exchange, consumer: &mut Consumer) -> Progress {
    let key = exchange.operation.key.unwrap_or_default().0.to_string();
    let (request, body) = match Method::of(&exchange.operation.call) {
        Some((Method::Send, message)) => ("send", json!({ "key": key, "msg": to_json(message) })),
        Some((Method::Poll, _)) => ("poll", json!({ "offsets": consumer.offsets })),
        Some((Method::Assign, assigned)) => ("list_committed_offsets", json!({ "keys": keys(assigned) })),
        Some((Method::Rewind, assigned)) => {
            consumer.offsets = keys(assigned).into_iter().map(|key| (key, 0)).collect();
            return Progress::Done(Reply::done());
        }
        Some((Method::Crash, _)) | None => return Progress::Done(Reply::Reset),
    };
    exchange.send(request, body)
}

/// Handles the result in a reply. Returns `None` if it has the wrong shape.
pub(super) fn resume(mut exchange: Exchange, result: &Json, consumer: &mut Consumer) -> Option<Progress> {
    let (method, payload) = Method::of(&exchange.operation.call)?;
    if method == Method::Send {
        return Some(Progress::Done(Reply::value(Value::Int(result.as_i64()?))));
    }
    // Go writes `null` for an empty map or list.
    let by_key = if result.is_null() { &serde_json::Map::new() } else { result.as_object()? };
    if method == Method::Assign {
        let start = |key: String| {
            let committed =
                by_key.get(&key).filter(|offset| !offset.is_null()).map_or(Some(0), Json::as_i64)?;
            let offset = consumer.offsets.get(&key).copied().unwrap_or(committed.max(0));
            Some((key, offset))
        };
        consumer.offsets = keys(payload).into_iter().map(start).collect::<Option<_>>()?;
        return Some(Progress::Done(Reply::value(to_value(result))));
    }
    let mut highest: BTreeMap<&String, i64> = BTreeMap::new();
    for (key, records) in by_key.iter().filter(|(_, records)| !records.is_null()) {
        for record in records.as_array()? {
            let [offset, _] = record.as_array()?.as_slice() else { return None };
            let (offset, known) = (offset.as_i64()?, highest.entry(key).or_insert(i64::MIN));
            *known = offset.max(*known);
        }
    }
    for (key, offset) in &highest {
        let next = consumer.offsets.entry((*key).clone()).or_default();
        *next = offset.saturating_add(1).max(*next);
    }
    let polled = by_key.iter().filter(|(key, _)| highest.contains_key(key));
    let polled = polled.map(|(key, records)| Value::List(vec![key.as_str().into(), to_value(records)]));
    exchange.polled = Value::List(polled.collect());
    if highest.is_empty() {
        return Some(Progress::Done(Reply::value(exchange.polled)));
    }
    Some(exchange.send("commit_offsets", json!({ "offsets": highest })))
}

#[cfg(test)]
mod tests {
    use sim_core::{Operation, Value};

    use super::{Consumer, Exchange, Method, Progress};
    use crate::workload::MaelstromWorkload::Kafka;

    /// Answers an operation's requests with `replies`, and returns the requests.
    fn requests(consumer: &mut Consumer, method: Method, payload: Value, replies: &[&str]) -> Vec<String> {
        let mut progress =
            Exchange::begin(Kafka, Operation { key: None, call: method.call(payload) }, consumer);
        let mut requests = Vec::new();
        for reply in replies {
            let Progress::Send(request, exchange) = progress else { panic!("{progress:?}") };
            requests.push(request.to_string());
            progress = exchange.resume(&serde_json::from_str(reply).unwrap(), reply, consumer).unwrap();
        }
        assert!(matches!(progress, Progress::Done(_)), "{progress:?}");
        requests
    }

    #[test]
    fn a_consumer_starts_at_the_committed_offset_and_commits_what_it_polls() {
        let consumer = &mut Consumer::default();
        let keys = Value::List(vec![Value::Int(1), Value::Int(2)]);
        let listed = r#"{"type":"list_committed_offsets_ok","offsets":{"1":5}}"#;
        requests(consumer, Method::Assign, keys, &[listed]);
        let polled = r#"{"type":"poll_ok","msgs":{"1":[[5,9],[7,3]],"2":null}}"#;
        assert_eq!(
            requests(consumer, Method::Poll, Value::Nil, &[polled, r#"{"type":"commit_offsets_ok"}"#]),
            [r#"{"offsets":{"1":5,"2":0},"type":"poll"}"#, r#"{"offsets":{"1":7},"type":"commit_offsets"}"#]
        );
        let next = requests(consumer, Method::Poll, Value::Nil, &[r#"{"type":"poll_ok","msgs":{}}"#]);
        assert_eq!(next, [r#"{"offsets":{"1":8,"2":0},"type":"poll"}"#]);
    }
}
