//! Checks sequential consistency (Lamport, IEEE Trans. Computers 1979): there must be a total order of operations that
//! respects each session's order, in which each read sees the last write of its key.
//!
//! For registers with unique values, this is session-respecting serializability of single operations, so
//! [`crate::consistency::transactions::version_search`] decides it. Other objects and repeated values use
//! `consistency::linearizability::sequential`. The problem is NP-complete, so long histories with many writers
//! per key may end as unknown.

use sim_core::{Call, Entry, History, MicroOp, Value};

use super::isolation::{self, Level};
use super::{ambiguity, causal_memory};
use crate::consistency::anomalies::describe_anomaly;
use crate::consistency::linearizability::{self, Model};
use crate::consistency::transactions::version_search::{self, OrderConstraint};
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// Limit of the search for a sequential order that would only prove causal consistency.
const IMPLYING_CONFIGURATIONS_MAX: u64 = 200_000;

/// Checks sequential consistency for any model. Tries linearizability first, which implies it, then the checker for
/// registers with unique values, then a general search.
#[must_use]
pub fn check_model(history: &History, model: Model, options: &linearizability::Options) -> Verdict {
    decide_model(history, model, options)
        .unwrap_or_else(|| linearizability::sequential::explain(history, model, options))
}

/// Checks causal convergence. The witness of a violation says whether causal memory holds.
#[must_use]
pub fn check_causal(history: &History, model: Model, options: &linearizability::Options) -> Verdict {
    let named = NamedHistory::new(history, &options.names);
    let mut witness = match isolation::check(named, Level::Causal, &options.initial) {
        Verdict::Fail(witness) => witness,
        verdict => return or_sequential(verdict, history, model, options),
    };
    if check_causal_memory(history, model, options) == Verdict::Pass {
        witness.headline = "clients disagree on the order of concurrent writes; \
                            this breaks causal convergence, but causal memory holds"
            .to_owned();
    } else if witness.anomaly == "causal consistency violation"
        && !history.entries.iter().any(|entry| matches!(entry.operation.call, Call::Txn(_)))
    {
        // The checker's headline speaks of commits, which single operations do not have.
        witness.headline = describe_anomaly(&witness.anomaly).unwrap_or(witness.headline);
    }
    Verdict::Fail(witness)
}

/// Checks causal memory, in which each session may see concurrent writes in its own order.
#[must_use]
pub fn check_causal_memory(history: &History, model: Model, options: &linearizability::Options) -> Verdict {
    let named = NamedHistory::new(history, &options.names);
    let verdict = ambiguity::judge(named, &options.initial, &|seen| causal_memory::check(&seen));
    or_sequential(verdict, history, model, options)
}

/// Turns an unknown verdict into a pass if the history is sequentially consistent, which implies both causal models.
fn or_sequential(
    verdict: Verdict,
    history: &History,
    model: Model,
    options: &linearizability::Options,
) -> Verdict {
    let is_of_register = |entry: &Entry| {
        matches!(entry.operation.call, Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Delete)
    };
    let is_implied = || {
        let configurations_max = options.configurations_max.min(IMPLYING_CONFIGURATIONS_MAX);
        let short = linearizability::Options { configurations_max, ..options.clone() };
        history.entries.iter().all(is_of_register)
            && decide_model(history, model, &short) == Some(Verdict::Pass)
    };
    match verdict {
        Verdict::Unknown(_) if is_implied() => Verdict::Pass,
        verdict => verdict,
    }
}

/// Like `check_model`, but returns `None` for a violation whose witness needs a separate search.
pub(crate) fn decide_model(
    history: &History,
    model: Model,
    options: &linearizability::Options,
) -> Option<Verdict> {
    if linearizability::decide(history, model, options).word() == "pass" {
        return Some(Verdict::Pass);
    }
    let plain = |entry: &Entry| match &entry.operation.call {
        Call::Read | Call::Write(_) => true,
        Call::Txn(steps) => !steps.iter().any(|step| matches!(step, MicroOp::Append(..))),
        _ => false,
    };
    if matches!(model, Model::Register | Model::KeyValue | Model::MultiRegister)
        && history.entries.iter().all(plain)
    {
        let verdict = check(NamedHistory::new(history, &options.names), &options.initial);
        if !matches!(verdict, Verdict::Unknown(_)) {
            return Some(verdict);
        }
    }
    linearizability::sequential::verdict(history, model, options)
}

/// Checks sequential consistency of registers with unique values. `initial` is each register's value before the first
/// write.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, initial: &Value) -> Verdict {
    version_search::check_unique(history.into(), OrderConstraint::Sessions, initial, "sequential consistency")
}
