//! Operations of Maelstrom's and Jepsen's workloads that have no dedicated [`Call`] variant.
//!
//! A history stores each as a [`Call::Invoke`] with a reserved method number. The payload is the operation's `:value`.

use sim_core::{Call, Value};

use super::syntax::value::Datum;

/// An operation with a reserved method number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    Echo,
    /// Requests a unique ID.
    Generate,
    /// A Kafka operation with `[:send key value]` and `[:poll]` steps. The payload is the completion's step list, which
    /// has the offsets.
    Send,
    Poll,
    Txn,
    /// Sets the keys that a consumer polls.
    Assign,
    /// Like `Assign`, but with `:seek-to-beginning? true`: the consumer starts again from the first offset.
    Rewind,
    Subscribe,
    /// Crashes a Kafka client, which is then replaced.
    Crash,
    DebugTopicPartitions,
}

/// The name of an extra step that the parser adds to an operation, listing the keys in its `:rebalance-log`.
pub(crate) const REBALANCE: &str = "rebalance";

impl Method {
    const NAMES: [(&'static str, Method); 10] = [
        ("echo", Method::Echo),
        ("generate", Method::Generate),
        ("send", Method::Send),
        ("poll", Method::Poll),
        ("txn", Method::Txn),
        ("assign", Method::Assign),
        ("assign", Method::Rewind),
        ("subscribe", Method::Subscribe),
        ("crash", Method::Crash),
        ("debug-topic-partitions", Method::DebugTopicPartitions),
    ];

    /// Parses a method from its `:f` name.
    pub(crate) fn named(name: &[u8]) -> Option<Method> {
        Method::NAMES.iter().find(|(known, _)| known.as_bytes() == name).map(|(_, method)| *method)
    }

    /// Returns the method's `:f` name.
    pub(crate) fn name(self) -> &'static str {
        Method::NAMES[self as usize].0
    }

    /// Returns the method and payload of a call with a reserved method number.
    #[inline]
    pub(crate) fn of(call: &Call) -> Option<(Method, &Value)> {
        let Call::Invoke { method, payload } = call else { return None };
        Method::NAMES.get((u32::MAX - method) as usize).map(|(_, method)| (*method, payload))
    }

    /// Builds a call of this method.
    #[must_use]
    pub fn call(self, payload: Value) -> Call {
        Call::Invoke { method: u32::MAX - self as u32, payload }
    }

    /// Returns whether the method's payload is a list of sends and polls.
    pub(crate) fn has_steps(self) -> bool {
        matches!(self, Method::Send | Method::Poll | Method::Txn)
    }

    /// Returns whether the method belongs to the Kafka workload.
    pub(crate) fn is_kafka(self) -> bool {
        !matches!(self, Method::Echo | Method::Generate)
    }
}

/// Formats a call of Maelstrom's echo, unique-ids or kafka workload, such as `assign ["1"]`. Returns `None` for other
/// calls.
#[must_use]
pub fn workload_call(call: &Call) -> Option<String> {
    let (method, payload) = Method::of(call)?;
    Some(if *payload == Value::Nil {
        method.name().to_owned()
    } else {
        format!("{} {payload}", method.name())
    })
}

/// Returns whether a value is a list whose first step is a send or a poll.
pub(crate) fn is_kafka_txn(value: &Datum) -> bool {
    let Datum::List(steps) = value else { return false };
    matches!(steps.first(), Some(Datum::List(step))
        if matches!(step.first().and_then(Datum::text), Some("send" | "poll")))
}

/// Validates a list of sends and polls and converts it to a payload. Appends a [`REBALANCE`] step if there is a
/// `rebalance_log`.
pub(crate) fn steps(value: Datum, rebalance_log: Option<&Datum>) -> Result<Value, String> {
    match value {
        Datum::List(mut steps) if steps.iter().all(is_step) => {
            if let Some(Datum::List(events)) = rebalance_log {
                let keys = events.iter().flat_map(rebalanced_keys).cloned().collect();
                steps.push(Datum::List(vec![Datum::Word(REBALANCE.into()), Datum::List(keys)]));
            }
            Ok(Datum::List(steps).into_value())
        }
        _ => Err("expected steps such as [[:send key value]], [[:send key [offset value]]], [[:poll]] or \
                  [[:poll {key [[offset value] …]}]]"
            .to_owned()),
    }
}

fn is_step(step: &Datum) -> bool {
    let Datum::List(parts) = step else { return false };
    let is_record = |record: &Datum| matches!(record.pair(), Some((Datum::Int(_) | Datum::Nil, _)));
    let are_records = |records: &Datum| match records {
        Datum::List(records) => records.iter().all(is_record),
        other => *other == Datum::Nil,
    };
    match (parts.first().and_then(Datum::text), parts.get(1..).unwrap_or_default()) {
        (Some("send"), [_, sent]) => !matches!(sent, Datum::List(_)) || is_record(sent),
        (Some("poll"), [] | [Datum::Nil]) => true,
        (Some("poll"), [Datum::Map(keys)]) => keys.iter().all(|(_, records)| are_records(records)),
        _ => false,
    }
}

fn rebalanced_keys(event: &Datum) -> &[Datum] {
    let Datum::Map(fields) = event else { return &[] };
    match fields.iter().find(|(name, _)| name.text() == Some("keys")) {
        Some((_, Datum::List(keys) | Datum::Set(keys))) => keys,
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, Value};

    use super::Method;

    #[test]
    fn a_call_gives_its_method_back() {
        for (name, method) in Method::NAMES {
            assert_eq!(Method::of(&method.call(Value::Int(1))), Some((method, &Value::Int(1))));
            assert_eq!(method.name(), name);
        }
        assert_eq!(Method::of(&Call::Invoke { method: 0, payload: Value::Nil }), None);
    }
}
