//! The checks `Sequential`, `Causal` and `CausalMemory`, and the histories that they cannot judge.

use checks::consistency::anomalies::describe_anomaly;
use checks::consistency::linearizability::{Model, Options, decide};
use checks::consistency::vacuity;
use checks::consistency::weak::sequential;
use checks::histories::key_names::NamedHistory;
use checks::verdict::{DetailedVerdict, Verdict, told, unknown};
use sim_core::clients::ClientConfig;
use sim_core::{Answer, Call, Entry, History, Outcome, Value};

use crate::format::object_model::object_model;

/// Limit of the search for a sequential order. Its states hold all clients and keys, so they are large.
const CONFIGURATIONS_MAX: u64 = 200_000;

/// The checker's headline for this anomaly speaks of versions, which single operations do not have.
const NOT_SEQUENTIAL: &str = "sequential consistency violation";

pub(super) fn check_sequential(
    clients: &[ClientConfig],
    history: &History,
    options: Options,
) -> DetailedVerdict {
    let mut verdict = match object(clients, history) {
        Ok(object) if decide(history, object, &options).word() == "pass" => Verdict::Pass,
        Ok(object) => sequential::check_model(
            history,
            object,
            &Options { configurations_max: CONFIGURATIONS_MAX, ..options },
        ),
        Err(reason) => return unknown(reason),
    };
    if let Verdict::Fail(witness) = &mut verdict
        && witness.anomaly == NOT_SEQUENTIAL
        && let Some(headline) = describe_anomaly(NOT_SEQUENTIAL)
    {
        witness.headline = headline;
    }
    detailed(
        verdict,
        history,
        "one order of all operations keeps each client's order and explains every result",
    )
}

pub(super) fn check_causal(
    clients: &[ClientConfig],
    history: &History,
    options: &Options,
) -> DetailedVerdict {
    let passed =
        "no read missed a write that happened before it, and all agree on the winners (causal convergence)";
    check_registers(clients, history, passed, &|object| sequential::check_causal(history, object, options))
}

pub(super) fn check_causal_memory(
    clients: &[ClientConfig],
    history: &History,
    options: &Options,
) -> DetailedVerdict {
    let passed = "each client's reads fit an order of the writes that respects happened-before";
    check_registers(clients, history, passed, &|object| {
        sequential::check_causal_memory(history, object, options)
    })
}

/// Runs a checker that supports only reads and writes of whole values.
fn check_registers(
    clients: &[ClientConfig],
    history: &History,
    passed: &str,
    check: &dyn Fn(Model) -> Verdict,
) -> DetailedVerdict {
    match object(clients, history) {
        // The checker skips failed appends, and would take the empty list for a value that nobody wrote.
        Ok(_) if has_appends(history) => {
            unknown("this check requires writes of whole values, but the clients append")
        }
        Ok(object @ (Model::KeyValue | Model::MultiRegister)) => detailed(check(object), history, passed),
        Ok(other) => {
            unknown(format!("this check requires reads and writes of keys, but the clients use a {other}"))
        }
        Err(reason) => unknown(reason),
    }
}

fn object(clients: &[ClientConfig], history: &History) -> Result<Model, &'static str> {
    let object = object_model(clients)
        .map_err(|_| "the clients mix operations of several kinds of objects, or append in transactions")?;
    let returns_list = |entry: &Entry| matches!(entry.outcome, Outcome::Ok(Answer::Value(Value::List(_))));
    if object == Model::KeyValue && history.entries.iter().any(returns_list) && !has_appends(history) {
        return Err("a read returned siblings; this check requires one value for each read");
    }
    Ok(object)
}

fn has_appends(history: &History) -> bool {
    history.entries.iter().any(|entry| matches!(entry.operation.call, Call::Append(_)))
}

fn detailed(mut verdict: Verdict, history: &History, passed: &str) -> DetailedVerdict {
    if let Verdict::Fail(witness) = &mut verdict {
        // Reports date a violation by its last operation, but a cycle may begin anywhere.
        let end = |entry: &Entry| entry.is_ok().then_some(entry.completed_index);
        witness.entries.sort_by_key(|index| end(&history.entries[*index]));
    }
    let missing = || NamedHistory::from(history).order_vacuity();
    told(vacuity::unless_vacuous(verdict, missing), passed)
}
