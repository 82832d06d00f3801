//! Exhaustive search for register transactions in which inference found no anomaly.
//!
//! Their version order is only partly known. For a small history, this module searches for a valid order of all
//! transactions. For a large one, the result says what was left undecided.
//!
//! The search algorithm is in [`crate::transactions::unordered`]. List-append histories need no search, because reads
//! reveal the version order.

use sim_core::history::{Answer as Told, Entry, Outcome};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::value::{Micro, Value};

use super::Answer;
use crate::naming::Named;
use crate::transactions::unordered::{self, Isolation, Respect};
use crate::transactions::{Model, ModelSet, Options, Workload};
use crate::verdict::Verdict;

/// The consistency models that the search supports, strongest first.
const SOUGHT: [(&str, Isolation, Respect); 6] = [
    ("strict-serializable", Isolation::Serializable, Respect::RealTime),
    ("strong-session-serializable", Isolation::Serializable, Respect::Sessions),
    ("serializable", Isolation::Serializable, Respect::Nothing),
    ("strong-snapshot-isolation", Isolation::Snapshot, Respect::RealTime),
    ("strong-session-snapshot-isolation", Isolation::Snapshot, Respect::Sessions),
    ("snapshot-isolation", Isolation::Snapshot, Respect::Nothing),
];

/// Refines a passing result by searching for a valid order under each expected model. Without `seek`, only notes that
/// the model is undecided.
pub(super) fn settle(mut answer: Answer, named: Named<'_>, options: &Options, seek: bool) -> Answer {
    if options.workload != Workload::RwRegister || answer.verdict != Verdict::Pass {
        return answer;
    }
    let mut undecided = None;
    for (name, isolation, respect) in SOUGHT {
        let Ok(model) = Model::parse(name) else { continue };
        if !options.models.contains(&model) {
            continue;
        }
        if !seek {
            answer.notes.push(open(model, &format!("--consistency {name} seeks one")));
            continue;
        }
        match unordered::check(named, isolation, respect, &Value::Nil) {
            Verdict::Pass => {
                answer.notes.push(format!("an order of all transactions shows that {model} holds"))
            }
            Verdict::Unknown(reason) => undecided = undecided.or(Some(open(model, &reason))),
            // Elle assumes that a value without a writer came from an unrecorded write, so this is not a failure.
            Verdict::Fail(witness) if witness.anomaly == "thin-air read" => {
                answer.notes.push(open(model, &witness.headline));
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
pub(super) fn by_values(named: Named<'_>, initial: &Value) -> Option<Verdict> {
    // A read recorded as nil may have returned any value.
    let is_open = |entry: &Entry| match &entry.outcome {
        Outcome::Ok(Told::Txn(steps)) => steps.iter().any(|step| matches!(step, Micro::Read(_, None))),
        _ => false,
    };
    match unordered::check(named, Isolation::Serializable, Respect::RealTime, initial) {
        Verdict::Pass => Some(Verdict::Pass),
        Verdict::Fail(witness) if !named.history.entries.iter().any(is_open) => Some(Verdict::Fail(witness)),
        _ => None,
    }
}

/// Returns the note that says that `model` was left undecided.
fn open(model: Model, reason: &str) -> String {
    format!(
        "nothing that could be inferred forbids {model}; whether some order of the versions allows it was not decided: {reason}"
    )
}

/// Adds `model` and all stronger models to those that the result rules out.
fn rule_out(answer: &mut Answer, model: Model) {
    let known = answer.not.iter().chain(&answer.also_not).filter_map(|name| Model::parse(name).ok());
    let all = known.chain([model]).collect::<ModelSet>().with_stronger();
    let weakest = all.weakest();
    let names = |models: ModelSet| {
        let mut names: Vec<String> = models.iter().map(|model| model.name().to_owned()).collect_vec();
        names.order();
        names
    };
    answer.not = names(weakest);
    answer.also_not = names(all.iter().filter(|model| !weakest.contains(*model)).collect());
    let strongest: Vec<Model> =
        answer.strongest.iter().filter_map(|name| Model::parse(name).ok()).collect_vec();
    let still = strongest.into_iter().collect::<ModelSet>().with_weaker();
    answer.strongest =
        names(still.iter().filter(|model| !all.contains(*model)).collect::<ModelSet>().strongest());
}
