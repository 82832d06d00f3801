//! Exhaustive search for histories of register transactions in which the dependency analysis found no anomaly.
//!
//! Reads reveal the order of a register's versions only in part, so that analysis can miss a violation. For a small
//! history, this module searches for a valid order of all transactions. For a large one, the result says what was left
//! undecided.
//!
//! The search algorithm is in [`crate::consistency::transactions::version_search`]. List-append histories need no
//! search, because reads reveal the version order.

use sim_core::{Answer as Told, Entry, MicroOp, Outcome, Value};

use super::QueryResult;
use crate::consistency::transactions::version_search::{self, Isolation, OrderConstraint};
use crate::consistency::transactions::{Model, ModelSet, Options, Workload};
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// The consistency models that the search supports, strongest first.
const SEARCHABLE_MODELS: [(&str, Isolation, OrderConstraint); 6] = [
    ("strict-serializable", Isolation::Serializable, OrderConstraint::RealTime),
    ("strong-session-serializable", Isolation::Serializable, OrderConstraint::Sessions),
    ("serializable", Isolation::Serializable, OrderConstraint::Nothing),
    ("strong-snapshot-isolation", Isolation::Snapshot, OrderConstraint::RealTime),
    ("strong-session-snapshot-isolation", Isolation::Snapshot, OrderConstraint::Sessions),
    ("snapshot-isolation", Isolation::Snapshot, OrderConstraint::Nothing),
];

/// Refines a passing result by searching for a valid transaction order under each expected model. If `seek` is false,
/// skips the search and adds a note that each model is undecided.
pub(super) fn refine_by_search(
    mut answer: QueryResult,
    named: NamedHistory<'_>,
    options: &Options,
    seek: bool,
) -> QueryResult {
    if options.workload != Workload::RwRegister || answer.verdict != Verdict::Pass {
        return answer;
    }
    let mut undecided = None;
    for (name, isolation, respect) in SEARCHABLE_MODELS {
        let Ok(model) = Model::parse(name) else { continue };
        if !options.models.contains(&model) {
            continue;
        }
        if !seek {
            answer.notes.push(undecided_note(model, &format!("--consistency {name} seeks one")));
            continue;
        }
        match version_search::check(named, isolation, respect, &Value::Nil) {
            Verdict::Pass => {
                answer.notes.push(format!("an order of all transactions shows that {model} holds"))
            }
            Verdict::Unknown(reason) => undecided = undecided.or(Some(undecided_note(model, &reason))),
            // Elle assumes that a value without a writer came from an unrecorded write, so this is not a failure.
            Verdict::Fail(witness) if witness.anomaly == "thin-air read" => {
                answer.notes.push(undecided_note(model, &witness.headline));
            }
            Verdict::Fail(witness) => {
                rule_out(&mut answer, model);
                answer.verdict = Verdict::Fail(witness);
                return answer;
            }
        }
    }
    if let Some(reason) = undecided {
        answer.verdict = Verdict::Unknown(reason);
    }
    answer
}

/// Decides multi-register linearizability from the values written and read, which is much faster than a general search.
/// Returns `None` if that is inconclusive.
pub(super) fn by_values(named: NamedHistory<'_>, initial: &Value) -> Option<Verdict> {
    // A read recorded as nil may have returned any value.
    let is_open = |entry: &Entry| match &entry.outcome {
        Outcome::Ok(Told::Txn(steps)) => steps.iter().any(|step| matches!(step, MicroOp::Read(_, None))),
        _ => false,
    };
    match version_search::check(named, Isolation::Serializable, OrderConstraint::RealTime, initial) {
        Verdict::Pass => Some(Verdict::Pass),
        Verdict::Fail(witness) if !named.history.entries.iter().any(is_open) => Some(Verdict::Fail(witness)),
        _ => None,
    }
}

/// Returns the note that says that `model` was left undecided.
fn undecided_note(model: Model, reason: &str) -> String {
    format!(
        "nothing that could be inferred forbids {model}; whether some order of the versions allows it was not decided: {reason}"
    )
}

/// Adds `model` and all stronger models to those that the result rules out.
fn rule_out(answer: &mut QueryResult, model: Model) {
    let known = answer.not.iter().chain(&answer.also_not).filter_map(|name| Model::parse(name).ok());
    let all = known.chain([model]).collect::<ModelSet>().with_stronger();
    let weakest = all.weakest();
    let names = |models: ModelSet| {
        let mut names: Vec<String> = models.iter().map(|model| model.name().to_owned()).collect();
        names.sort();
        names
    };
    answer.not = names(weakest);
    answer.also_not = names(all.iter().filter(|model| !weakest.contains(*model)).collect());
    let strongest: Vec<Model> = answer.strongest.iter().filter_map(|name| Model::parse(name).ok()).collect();
    let still = strongest.into_iter().collect::<ModelSet>().with_weaker();
    answer.strongest =
        names(still.iter().filter(|model| !all.contains(*model)).collect::<ModelSet>().strongest());
}
