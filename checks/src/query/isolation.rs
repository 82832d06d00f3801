//! Checks transactions in two stages. Elle's method names the anomalies that it can infer. If it finds none,
//! [`crate::consistency::transactions::definition`] decides each model, so that an undecided history never passes.

use sim_core::{Answer as Told, Entry, MicroOp, Outcome, Value};

use super::QueryResult;
use crate::consistency::linearizability;
use crate::consistency::transactions::definition::{self, Claim, model};
use crate::consistency::transactions::lattice::anomaly;
use crate::consistency::transactions::values::Values;
use crate::consistency::transactions::version_search::{self, LENGTH_MAX, OrderConstraint};
use crate::consistency::transactions::{self, Log, Model, ModelSet, Options, Workload};
use crate::consistency::vacuity::unless_vacuous;
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// Checks a history of transactions. `search` has the initial value of registers.
pub(super) fn check(
    named: NamedHistory<'_>,
    options: &Options,
    search: &linearizability::Options,
) -> QueryResult {
    let mut answer = match options.workload {
        Workload::ListAppend => of_lists(named, options),
        Workload::RwRegister => of_registers(named, options, search),
    };
    answer.verdict = unless_vacuous(answer.verdict, || named.order_vacuity());
    answer
}

fn of_lists(named: NamedHistory<'_>, options: &Options) -> QueryResult {
    let mut with_garbage = options.clone();
    with_garbage.anomalies.push(anomaly("garbage-read"));
    let mut answer = QueryResult::from(transactions::check(named, &with_garbage));
    if answer.anomalies.iter().any(|(name, _)| name == "garbage-read") {
        rule_out(&mut answer, model("read-uncommitted"));
    }
    if answer.verdict == Verdict::Pass {
        decide(&mut answer, options, &|claim| definition::of_lists(named, claim));
    }
    answer
}

fn of_registers(
    named: NamedHistory<'_>,
    options: &Options,
    search: &linearizability::Options,
) -> QueryResult {
    let log = Log::new(named);
    let values = Values::new(&log, &search.initial);
    let unique = values.unique_part();
    let inferable = unique.as_ref().map_or(named, |history| NamedHistory::new(history, &search.names));
    let mut answer = QueryResult::from(transactions::check(inferable, options));
    if answer.verdict.is_fail() {
        return answer;
    }
    let mut garbage = values.garbage_reads();
    if let Some(witness) = garbage.next() {
        answer.anomalies = vec![(witness.anomaly.clone(), 1 + garbage.count())];
        answer.verdict = Verdict::Fail(Box::new(witness));
        rule_out(&mut answer, model("read-uncommitted"));
        answer.notes.push(
            "Elle accepts a value without a writer; if the registers start with it, pass it as --initial"
                .to_owned(),
        );
        return answer;
    }
    if unique.is_some() {
        // The dependencies may all be among the omitted steps.
        answer = QueryResult { strongest: answer.strongest, ..Verdict::Pass.into() };
    }
    if answer.verdict == Verdict::Pass {
        decide(&mut answer, options, &|claim| {
            let verdict = definition::of_registers(named, &search.initial, claim, unique.is_none());
            let is_explained = verdict.is_fail() && named.history.entries.len() <= LENGTH_MAX;
            match claim {
                _ if verdict == Verdict::Pass || is_explained => verdict,
                Claim::Holds(wanted) if let Some(failure) = implied_failure(inferable, wanted) => failure,
                _ if !verdict.is_fail() && unique.is_some() && is_linearizable(named, search) => {
                    Verdict::Pass
                }
                _ => verdict,
            }
        });
    }
    answer
}

/// Replaces a pass with the worst verdict of `judge` on the expected models and anomalies.
fn decide(answer: &mut QueryResult, options: &Options, judge: &dyn Fn(Claim<'_>) -> Verdict) {
    let anomalies = (!options.anomalies.is_empty()).then_some(Claim::Lacks(&options.anomalies));
    for claim in options.models.iter().copied().map(Claim::Holds).chain(anomalies) {
        let name = match claim {
            Claim::Holds(model) => model.name(),
            Claim::Lacks(_) => "--anomalies",
        };
        match judge(claim) {
            Verdict::Pass => {}
            Verdict::Unknown(reason) if answer.verdict == Verdict::Pass => {
                answer.verdict = Verdict::Unknown(format!("{name} is undecided: {reason}"));
            }
            Verdict::Unknown(_) => {}
            failure @ Verdict::Fail(_) => {
                if let Claim::Holds(model) = claim {
                    rule_out(answer, model);
                }
                answer.verdict = failure;
                answer.notes.push(format!(
                    "Elle's method infers no anomaly here; this verdict follows the definition of {name}"
                ));
                return;
            }
        }
    }
}

/// Repeats the inference with the assumptions about keys that `wanted` implies. This works at any length.
fn implied_failure(named: NamedHistory<'_>, wanted: Model) -> Option<Verdict> {
    let implied = [wanted].into_iter().collect::<ModelSet>().with_weaker();
    let options = Options {
        models: vec![wanted],
        writes_follow_reads_keys: implied.contains(model("read-committed")),
        sequential_keys: implied.contains(model("strong-session-snapshot-isolation")),
        linearizable_keys: implied.contains(model("strong-snapshot-isolation")),
        ..Options::new(Workload::RwRegister)
    };
    Some(transactions::check(named, &options).verdict).filter(Verdict::is_fail)
}

/// Returns whether the general search finds a strictly serial order, which implies every model. It needs no unique
/// values.
fn is_linearizable(named: NamedHistory<'_>, search: &linearizability::Options) -> bool {
    linearizability::decide(named.history, linearizability::Model::MultiRegister, search).word() == "pass"
}

/// Decides multi-register linearizability from the values written and read, which is much faster than a general search.
/// Returns `None` if that is inconclusive.
pub(super) fn by_values(named: NamedHistory<'_>, initial: &Value) -> Option<Verdict> {
    // A read recorded as nil may have returned any value.
    let is_open = |entry: &Entry| match &entry.outcome {
        Outcome::Ok(Told::Txn(steps)) => steps.iter().any(|step| matches!(step, MicroOp::Read(_, None))),
        _ => false,
    };
    match version_search::check_unique(named, OrderConstraint::RealTime, initial, "serializability") {
        Verdict::Pass => Some(Verdict::Pass),
        Verdict::Fail(witness) if !named.history.entries.iter().any(is_open) => Some(Verdict::Fail(witness)),
        _ => None,
    }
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
    let possible = all.complement();
    answer.strongest =
        names(still.iter().filter(|model| possible.contains(*model)).collect::<ModelSet>().strongest());
}
