//! Operations as templates and client programs see them, and results as the history needs them. `built_in` has the
//! requests for Redis, PostgreSQL and MySQL.

mod built_in;

use serde_json::{Value as Json, json};
use sim_core::{Answer, Call, ConfigError, MicroOp, Operation, Value};

use crate::bank::{ACCOUNTS, BALANCE};
use crate::config::{Exchange, Exchanges, ServerClient, ServerWorkload, invalid};
use crate::template::{self, Variables};

/// The name of an operation: Jepsen's `:f`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Function {
    Init,
    Read,
    Write,
    Cas,
    Add,
    Txn,
    Transfer,
}

/// Each function with its name, its variables, and whether it has a result.
const FUNCTIONS: [(Function, &str, &[&str], bool); 7] = [
    (Function::Init, "init", &["accounts", "balance"], false),
    (Function::Read, "read", &["key", "accounts"], true),
    (Function::Write, "write", &["key", "value"], false),
    (Function::Cas, "cas", &["key", "old", "value"], true),
    (Function::Add, "add", &["value"], false),
    (Function::Txn, "txn", &["steps"], true),
    (Function::Transfer, "transfer", &["source", "target", "amount"], false),
];

impl Function {
    /// Returns the function of a call, if the workload has one for it.
    pub(crate) fn of(call: &Call, workload: ServerWorkload) -> Option<Function> {
        use ServerWorkload::{Bank, ListAppend, Register, Set};
        let is_of_lists = |step: &MicroOp| !matches!(step, MicroOp::Write(..));
        Some(match (workload, call) {
            (Register | Set | Bank, Call::Read) => Function::Read,
            (Register, Call::Write(_)) => Function::Write,
            (Register, Call::Cas { .. }) => Function::Cas,
            (Set, Call::Insert(_)) => Function::Add,
            (ListAppend, Call::Txn(steps)) if steps.iter().all(is_of_lists) => Function::Txn,
            (Bank, Call::Invoke { method: 0, .. }) => Function::Transfer,
            _ => return None,
        })
    }

    pub(crate) fn name(self) -> &'static str {
        FUNCTIONS[self as usize].1
    }

    /// Returns the variables that describe an operation of this function. `init` has no operation.
    pub(crate) fn arguments(self, operation: Option<&Operation>, workload: ServerWorkload) -> Variables {
        let step = |step: &MicroOp| match step {
            MicroOp::Read(key, _) => json!({ "f": "r", "key": key, "value": null }),
            MicroOp::Append(key, value) | MicroOp::Write(key, value) => {
                json!({ "f": "append", "key": key, "value": to_json(value) })
            }
        };
        let accounts: Vec<i64> = (0..ACCOUNTS).collect();
        let key = operation.and_then(|operation| operation.key).unwrap_or_default();
        template::variables(match (operation.map(|operation| &operation.call), workload) {
            (None, ServerWorkload::Bank) => json!({ "accounts": accounts, "balance": BALANCE }),
            (Some(Call::Read), ServerWorkload::Bank) => json!({ "accounts": accounts }),
            (Some(Call::Read), ServerWorkload::Register) => json!({ "key": key }),
            (Some(Call::Write(value)), _) => json!({ "key": key, "value": to_json(value) }),
            (Some(Call::Cas { from, to }), _) => {
                json!({ "key": key, "old": to_json(from), "value": to_json(to) })
            }
            (Some(Call::Insert(value)), _) => json!({ "value": to_json(value) }),
            (Some(Call::Txn(steps)), _) => json!({ "steps": steps.iter().map(step).collect::<Json>() }),
            (Some(Call::Invoke { payload, .. }), _) => {
                let parts = to_json(payload);
                json!({ "source": parts[0], "target": parts[1], "amount": parts[2] })
            }
            _ => json!({}),
        })
    }
}

/// Returns the answer to a call that succeeded with `result`, or what the result should have been.
pub(crate) fn answer(call: &Call, workload: ServerWorkload, result: &Json) -> Result<Answer, String> {
    let wrong = |wanted: &str| {
        format!("the result must be {wanted}, but is {}", files::shortened(&result.to_string(), 100))
    };
    let list = |json: &Json| match json {
        Json::Null => Some(Value::List(Vec::new())),
        Json::Array(items) => items.iter().map(scalar).collect::<Option<_>>().map(Value::List),
        _ => None,
    };
    Ok(Answer::Value(match call {
        Call::Read if workload == ServerWorkload::Register => {
            scalar(result).ok_or_else(|| wrong("a number or null"))?
        }
        Call::Read => list(result).ok_or_else(|| wrong("a list of numbers"))?,
        Call::Cas { .. } => Value::Bool(result.as_bool().ok_or_else(|| wrong("true or false"))?),
        Call::Txn(steps) => {
            let items = result.as_array().filter(|items| items.len() == steps.len());
            let step = |(step, item): (&MicroOp, &Json)| match step {
                MicroOp::Read(key, _) => Some(MicroOp::Read(*key, Some(list(item)?))),
                other => Some(other.clone()),
            };
            let steps = items.and_then(|items| steps.iter().zip(items).map(step).collect());
            return steps
                .map(Answer::Txn)
                .ok_or_else(|| wrong("a list with one item for each step, and a list for each read"));
        }
        _ => Value::Nil,
    }))
}

/// Most servers store numbers as text.
fn scalar(json: &Json) -> Option<Value> {
    match json {
        Json::Null => Some(Value::Nil),
        Json::Number(number) => number.as_i64().map(Value::Int),
        Json::String(text) => Some(
            text.trim()
                .parse()
                .map_or_else(|_| programs::secrets::masked_result(text).as_str().into(), Value::Int),
        ),
        _ => None,
    }
}

fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(value) => json!(value),
        Value::Int(number) => json!(number),
        Value::Text(text) => json!(text),
        Value::List(items) => items.iter().map(to_json).collect(),
    }
}

impl ServerClient {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            ServerClient::Http { .. } => "Http",
            ServerClient::Redis { .. } => "Redis",
            ServerClient::Postgres { .. } => "Postgres",
            ServerClient::Mysql { .. } => "Mysql",
            ServerClient::Program(_) => "Program",
            ServerClient::Absent => "Absent",
        }
    }

    /// Returns the request for a function: the scenario's, or else a built-in one.
    pub(crate) fn exchange(&self, function: Function, workload: ServerWorkload) -> Option<Exchange> {
        let (own, _) = self.requests()?;
        own.get(function).cloned().or_else(|| match self {
            ServerClient::Redis { .. } => built_in::redis(function, workload),
            ServerClient::Postgres { .. } => built_in::postgres(function, workload),
            ServerClient::Mysql { .. } => built_in::mysql(function, workload),
            ServerClient::Http { .. } | ServerClient::Program(_) | ServerClient::Absent => None,
        })
    }

    /// Checks the scenario's own requests. `of_node` has the variables that every template has.
    pub(crate) fn check(&self, of_node: &Variables) -> Result<(), ConfigError> {
        let Some((requests, of_reply)) = self.requests() else { return Ok(()) };
        for (function, name, own, has_result) in FUNCTIONS {
            let Some(Exchange { before, send, result, ok, failed }) = requests.get(function) else {
                continue;
            };
            let at = |field| format!("client.{}.requests.{name}{field}", self.name());
            let mut known: Vec<&str> =
                own.iter().copied().chain(of_node.keys().map(String::as_str)).collect();
            if let Some(before) = before {
                template::check_template(before, &known)
                    .map_err(|message| invalid(at(".before"), message))?;
                known.push("before");
            }
            template::check_template(send, &known).map_err(|message| invalid(at(".send"), message))?;
            known.extend(of_reply);
            for (field, source) in [(".result", result), (".ok", ok), (".failed", failed)] {
                let checked =
                    source.as_ref().map_or(Ok(()), |source| template::check_expression(source, &known));
                checked.map_err(|message| invalid(at(field), message))?;
            }
            if has_result && result.is_none() {
                return Err(invalid(
                    at(""),
                    format!("add `result`, an expression with {}", of_reply.join(", ")),
                ));
            }
        }
        Ok(())
    }

    /// Returns the scenario's requests, and the variables of a reply.
    fn requests(&self) -> Option<(&Exchanges, &'static [&'static str])> {
        match self {
            ServerClient::Http { requests, .. } => Some((requests, &["status", "headers", "body"])),
            ServerClient::Redis { requests, .. } => Some((requests, &["replies", "reply", "error"])),
            ServerClient::Postgres { requests, .. } | ServerClient::Mysql { requests, .. } => {
                Some((requests, &["results", "rows", "error"]))
            }
            ServerClient::Program(_) | ServerClient::Absent => None,
        }
    }
}

impl Exchanges {
    fn get(&self, function: Function) -> Option<&Exchange> {
        let Exchanges { init, read, write, cas, add, txn, transfer } = self;
        [init, read, write, cas, add, txn, transfer][function as usize].as_ref()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sim_core::{Answer, Call, Key, MicroOp, Value};

    use super::answer;
    use crate::config::ServerWorkload::{ListAppend, Register, Set};

    #[test]
    fn results_become_answers_or_say_what_they_lack() {
        assert_eq!(answer(&Call::Read, Register, &json!("42")), Ok(Answer::Value(Value::Int(42))));
        assert_eq!(answer(&Call::Read, Set, &json!(null)), Ok(Answer::Value(Value::List(Vec::new()))));
        assert_eq!(
            answer(&Call::Read, Set, &json!(3)).unwrap_err(),
            "the result must be a list of numbers, but is 3"
        );
        let append = MicroOp::Append(Key(1), Value::Int(7));
        let txn = Call::Txn(vec![append.clone(), MicroOp::Read(Key(1), None)]);
        let read = MicroOp::Read(Key(1), Some(Value::List(vec![Value::Int(7)])));
        assert_eq!(answer(&txn, ListAppend, &json!([1, ["7"]])), Ok(Answer::Txn(vec![append, read])));
        assert!(answer(&txn, ListAppend, &json!([["7"]])).is_err());
    }
}
