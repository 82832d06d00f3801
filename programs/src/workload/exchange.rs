//! Turns a client's operation into the requests that a program gets, and their replies into the operation's result.

use serde_json::{Value as Json, json};
use sim_core::{Answer, Call, MicroOp, Operation, Reply, Value};

use super::kafka::{self, Consumer};
use super::{LEADER, MaelstromWorkload, errors};
use crate::message::{Body, payload, to_json, to_value, type_of};

/// An operation that waits for the reply to a request.
#[derive(Debug)]
pub(crate) struct Exchange {
    workload: MaelstromWorkload,
    pub(super) operation: Operation,
    /// The `type` of the request.
    pub(super) request: &'static str,
    /// The result of a poll whose offsets are being committed.
    pub(super) polled: Value,
}

/// The next step of an operation.
#[derive(Debug)]
pub(crate) enum Progress {
    Send(Json, Exchange),
    Done(Reply),
    /// The reply lacks this field and has no other, as when Go's `omitempty` drops an empty list. Maelstrom's test goes
    /// on then, without a result.
    Omitted(&'static str),
}

impl Exchange {
    pub(crate) fn begin(
        workload: MaelstromWorkload,
        operation: Operation,
        consumer: &mut Consumer,
    ) -> Progress {
        use MaelstromWorkload::{Broadcast, Echo, Election, Kafka, LinKv};
        let key = operation.key.unwrap_or_default();
        let (request, body) = match (workload, &operation.call) {
            (_, call) if !workload.offers(call) => return Progress::Done(Reply::Rejected),
            (Kafka, _) => return kafka::begin(Exchange::new(workload, operation), consumer),
            (Echo, Call::Invoke { payload, .. }) => ("echo", json!({ "echo": to_json(payload) })),
            (Election, _) => (LEADER, json!({})),
            (Broadcast, Call::Insert(value)) => ("broadcast", json!({ "message": to_json(value) })),
            (_, Call::Insert(value)) => ("add", json!({ "element": to_json(value) })),
            (_, Call::Add(delta)) => ("add", json!({ "delta": delta })),
            (LinKv, Call::Read) => ("read", json!({ "key": key })),
            (_, Call::Read) => ("read", json!({})),
            (_, Call::Write(value)) => ("write", json!({ "key": key, "value": to_json(value) })),
            (_, Call::Cas { from, to }) => {
                ("cas", json!({ "key": key, "from": to_json(from), "to": to_json(to) }))
            }
            (_, Call::Txn(steps)) => ("txn", json!({ "txn": steps.iter().map(step_json).collect::<Json>() })),
            _ => ("generate", json!({})),
        };
        Exchange::new(workload, operation).send(request, body)
    }

    fn new(workload: MaelstromWorkload, operation: Operation) -> Exchange {
        Exchange { workload, operation, request: "", polled: Value::Nil }
    }

    pub(super) fn send(self, request: &'static str, mut body: Json) -> Progress {
        body["type"] = json!(request);
        Progress::Send(body, Exchange { request, ..self })
    }

    /// Returns whether `reply` is the type with which the request succeeds.
    pub(crate) fn is_answered_by(&self, reply: &str) -> bool {
        reply.strip_suffix("_ok") == Some(self.request)
    }

    /// Handles the reply `body`, which was parsed from `line`. The error completes "the node …".
    pub(crate) fn resume(self, body: &Body, line: &str, consumer: &mut Consumer) -> Result<Progress, String> {
        let request = self.request;
        if type_of(body) == "error" {
            return Ok(Progress::Done(self.failed(body.get("code").and_then(Json::as_i64))));
        }
        if !self.is_answered_by(type_of(body)) {
            return Err(format!(
                "answered \"{request}\" with another type than \"{request}_ok\" or \"error\""
            ));
        }
        let Some((field, expected)) = self.result_field() else {
            let is_cas = matches!(self.operation.call, Call::Cas { .. });
            return Ok(Progress::Done(Reply::value(if is_cas { Value::Bool(true) } else { self.polled })));
        };
        let malformed = || format!("answered \"{request}\" without {expected} in \"{field}\"");
        match body.get(field) {
            None if payload(body).next().is_none() && !["echo", "id", "term", "txn"].contains(&field) => {
                Ok(Progress::Omitted(field))
            }
            None => Err(malformed()),
            Some(result) if self.workload == MaelstromWorkload::Kafka => {
                kafka::resume(self, result, consumer).ok_or_else(malformed)
            }
            Some(result) => Ok(Progress::Done(Reply::Done(self.answer(result, line).ok_or_else(malformed)?))),
        }
    }

    /// Returns the field of the reply that has the result, and what it holds.
    fn result_field(&self) -> Option<(&'static str, &'static str)> {
        Some(match (self.workload, self.request) {
            (_, "echo") => ("echo", "the request's payload"),
            (_, LEADER) => ("term", "a whole number"),
            (_, "generate") => ("id", "an id"),
            (MaelstromWorkload::Broadcast, "read") => ("messages", "a list"),
            (MaelstromWorkload::GSet, "read") => ("value", "a list"),
            (MaelstromWorkload::LinKv, "read") => ("value", "a value"),
            (_, "read") => ("value", "a whole number"),
            (_, "txn") => ("txn", "the request's steps and the values that they read"),
            (_, "send") => ("offset", "a whole number"),
            (_, "poll") => ("msgs", "a list of [offset, message] for each key"),
            (_, "list_committed_offsets") => ("offsets", "an offset for each key"),
            _ => return None,
        })
    }

    /// Returns the outcome of an error. A missing key and a failed comparison are results, which checks judge.
    fn failed(&self, code: Option<i64>) -> Reply {
        match (self.workload, self.request, code) {
            (MaelstromWorkload::LinKv, "read", Some(errors::KEY_DOES_NOT_EXIST)) => Reply::value(Value::Nil),
            // A missing key matches a comparison with no value, but the program need not create it.
            (_, "cas", Some(errors::KEY_DOES_NOT_EXIST))
                if matches!(self.operation.call, Call::Cas { from: Value::Nil, .. }) =>
            {
                errors::reply(code)
            }
            (_, "cas", Some(errors::KEY_DOES_NOT_EXIST | errors::PRECONDITION_FAILED)) => {
                Reply::value(Value::Bool(false))
            }
            // The poll has moved the consumer, so it has not failed.
            (_, "commit_offsets", _) => Reply::Reset,
            _ => errors::reply(code),
        }
    }

    fn answer(&self, result: &Json, line: &str) -> Option<Answer> {
        use MaelstromWorkload::{Broadcast, Election, GCounter, GSet, PnCounter, UniqueIds};
        Some(Answer::Value(match (self.workload, &self.operation.call) {
            (_, Call::Txn(steps)) => return self.completed(steps, result.as_array()?).map(Answer::Txn),
            (Broadcast | GSet, _) => list(result)?,
            (GCounter | PnCounter | Election, _) => Value::Int(result.as_i64()?),
            (UniqueIds, _) if result.is_f64() => {
                digits_of_id(line, result).map_or_else(|| to_value(result), Value::from)
            }
            _ => to_value(result),
        }))
    }

    /// Fills in the values that a transaction read. Returns `None` if the reply has other steps.
    fn completed(&self, steps: &[MicroOp], replied: &[Json]) -> Option<Vec<MicroOp>> {
        let complete = |(step, replied): (&MicroOp, &Json)| {
            let (asked, [function, key, value]) = (step_json(step), replied.as_array()?.as_slice()) else {
                return None;
            };
            match step {
                _ if *function != asked[0] || *key != asked[1] => None,
                MicroOp::Read(key, _) if self.workload == MaelstromWorkload::TxnListAppend => {
                    Some(MicroOp::Read(*key, Some(list(value)?)))
                }
                MicroOp::Read(key, _) => Some(MicroOp::Read(*key, Some(to_value(value)))),
                write => Some(write.clone()),
            }
        };
        (steps.len() == replied.len()).then(|| steps.iter().zip(replied).map(complete).collect())?
    }
}

/// Converts a list. Go writes `null` for an empty one.
fn list(json: &Json) -> Option<Value> {
    if json.is_null() { Some(Value::List(Vec::new())) } else { json.is_array().then(|| to_value(json)) }
}

fn step_json(step: &MicroOp) -> Json {
    match step {
        MicroOp::Read(key, _) => json!(["r", key, null]),
        MicroOp::Append(key, value) => json!(["append", key, to_json(value)]),
        MicroOp::Write(key, value) => json!(["w", key, to_json(value)]),
    }
}

/// Returns the number `id` as the line spells it. Parsing rounds numbers of more than 64 bits, which could make two equal.
fn digits_of_id<'l>(line: &'l str, id: &Json) -> Option<&'l str> {
    let values = line.split("\"id\"").skip(1).filter_map(|rest| rest.trim_start().strip_prefix(':'));
    let mut numbers = values.filter_map(|rest| rest.split([',', '}']).next()).map(str::trim);
    numbers.find(|number| number.parse::<Json>().is_ok_and(|number| number == *id))
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, Key, MicroOp, Operation, Value};

    use super::{Consumer, Exchange, Progress};
    use crate::workload::MaelstromWorkload::{self, Broadcast, GCounter, LinKv, TxnListAppend, UniqueIds};

    /// Returns the request for a call, and what `reply` makes of it.
    fn exchange(workload: MaelstromWorkload, call: &Call, reply: &str) -> (String, String) {
        let (operation, consumer) =
            (Operation { key: Some(Key(3)), call: call.clone() }, &mut Consumer::default());
        let Progress::Send(request, exchange) = Exchange::begin(workload, operation, consumer) else {
            panic!()
        };
        let result = exchange.resume(&serde_json::from_str(reply).unwrap(), reply, consumer);
        (request.to_string(), result.map_or_else(|reason| reason, |progress| format!("{progress:?}")))
    }

    #[test]
    fn error_codes_are_definite_as_in_maelstrom() {
        let write = Call::Write(Value::Int(1));
        let outcome =
            |call: &Call, code: i64| exchange(LinKv, call, &format!(r#"{{"type":"error","code":{code}}}"#)).1;
        for code in [1, 10, 12, 14, 20, 21, 22, 30] {
            assert_eq!(outcome(&write, code), "Done(Failed(Aborted))");
        }
        assert_eq!(outcome(&write, 11), "Done(Rejected)");
        assert_eq!([0, 13, 1000].map(|code| outcome(&write, code)), ["Done(Reset)"; 3]);
        assert_eq!(outcome(&Call::Read, 20), "Done(Done(Value(Nil)))");
        assert_eq!(
            outcome(&Call::Cas { from: Value::Int(1), to: Value::Int(2) }, 22),
            "Done(Done(Value(Bool(false))))"
        );
        let from_nothing = Call::Cas { from: Value::Nil, to: Value::Int(2) };
        assert_eq!(outcome(&from_nothing, 20), "Done(Failed(Aborted))");
    }

    #[test]
    fn replies_are_checked_for_their_shape() {
        let read = |workload, reply| exchange(workload, &Call::Read, reply).1;
        assert_eq!(read(Broadcast, r#"{"type":"read_ok","messages":null}"#), "Done(Done(Value(List([]))))");
        assert_eq!(read(Broadcast, r#"{"type":"read_ok"}"#), "Omitted(\"messages\")");
        assert_eq!(
            read(Broadcast, r#"{"type":"read_ok","value":[]}"#),
            "answered \"read\" without a list in \"messages\""
        );
        assert!(read(GCounter, r#"{"type":"read_ok","value":"3"}"#).contains("a whole number"));
        assert!(read(GCounter, r#"{"type":"read"}"#).contains("another type than \"read_ok\""));
    }

    #[test]
    fn a_transaction_gets_the_values_that_it_read() {
        let txn = Call::Txn(vec![MicroOp::Append(Key(1), Value::Int(2)), MicroOp::Read(Key(1), None)]);
        let (request, result) =
            exchange(TxnListAppend, &txn, r#"{"type":"txn_ok","txn":[["append",1,2],["r",1,[2]]]}"#);
        assert_eq!(request, r#"{"txn":[["append",1,2],["r",1,null]],"type":"txn"}"#);
        assert!(result.contains("Read(Key(1), Some(List([Int(2)])))"), "{result}");
        let (_, short) = exchange(TxnListAppend, &txn, r#"{"type":"txn_ok","txn":[["r",1,[2]]]}"#);
        assert!(short.starts_with("answered"), "{short}");
    }

    #[test]
    fn long_ids_keep_their_last_digit() {
        let generate = Call::Invoke { method: 0, payload: Value::Nil };
        let id = |digit| {
            exchange(UniqueIds, &generate, &format!(r#"{{"type":"generate_ok","id": 1{:030}}}"#, digit)).1
        };
        assert_ne!(id(1), id(2));
    }
}
