//! Withdraws the verdicts that depend on a capacity which is not known.

use checks::verdict::Verdict;
use models::interface::planning::Unknown;

use crate::format::validated::ValidScenario;
use crate::runner::caveats::Caveat;
use crate::runner::interrupt::SHARED_PULSE;
use crate::runner::{CheckResult, Outcome, RunRequest};

/// Tries the passes again at the tight end of every range, and the failures of aggregates at the loose end. Returns
/// whether it has withdrawn a verdict.
pub(crate) fn weigh(loaded: &ValidScenario, outcome: &mut Outcome) -> bool {
    let numbers = loaded.scenario.model.unknowns();
    let at_tight =
        try_end(loaded, &numbers, |number| number.tight, outcome, &|_, verdict| *verdict == Verdict::Pass);
    let is_aggregate =
        |name: &str| loaded.scenario.all_checks().any(|check| check.is_aggregate() && check.name() == name);
    let at_loose = try_end(loaded, &numbers, |number| number.loose, outcome, &|name, verdict| {
        verdict.is_fail() && is_aggregate(name)
    });
    let past_load = past_recorded_load(&numbers, outcome, &is_aggregate);
    at_tight || at_loose || past_load
}

fn try_end(
    loaded: &ValidScenario,
    numbers: &[Unknown],
    end: fn(&Unknown) -> f64,
    outcome: &mut Outcome,
    is_open: &dyn Fn(&str, &Verdict) -> bool,
) -> bool {
    let moved: Vec<&Unknown> = numbers.iter().filter(|number| end(number) != number.value).collect();
    if moved.is_empty() || !outcome.checks.iter().any(|check| is_open(&check.name, &check.verdict)) {
        return false;
    }
    let overrides: Vec<String> =
        moved.iter().map(|number| format!("{}={}", number.path, end(number))).collect();
    let there = match loaded.with_stored(&overrides) {
        Ok(mut other) => {
            other.scenario.demonstrates.clone_from(&loaded.scenario.demonstrates);
            other.needs_evidence = false;
            RunRequest::new(&other, outcome.record.seed).pulse(&SHARED_PULSE).summary_only().attempt().checks
        }
        Err(_) => super::undecided(&loaded.scenario, "the scenario is invalid"),
    };
    let values: Vec<String> = moved.iter().map(|number| format!("{}={}", number.name, end(number))).collect();
    let values = values.join(" and ");
    let mut has_withdrawn = false;
    // A failure such as a deadlock needs no listed check.
    let listed = loaded.scenario.all_checks().count();
    let is_new = |other: &&CheckResult| outcome.checks.iter().all(|check| check.name != other.name);
    let unlisted = there.iter().skip(listed).filter(is_new).find(|other| other.verdict.is_fail());
    for (check, there) in outcome.checks.iter_mut().zip(&there).take(listed) {
        let there = unlisted.filter(|_| check.verdict == Verdict::Pass).unwrap_or(there);
        if is_open(&check.name, &check.verdict) && check.verdict.word() != there.verdict.word() {
            let (here, there) = (&check.detail, &there.detail);
            check.withdraw(format!("{here}, but with {values}: {there}; measure the real value, and set it"));
            has_withdrawn = true;
        }
    }
    has_withdrawn
}

/// A service that has no range has no tight end to try.
fn past_recorded_load(
    numbers: &[Unknown],
    outcome: &mut Outcome,
    is_aggregate: &dyn Fn(&str) -> bool,
) -> bool {
    let has_range = |service: &String| {
        numbers.iter().any(|number| number.name.rsplit_once('.').is_some_and(|(own, _)| own == service))
    };
    let is_open = |caveat: &&Caveat| matches!(caveat, Caveat::PastRecordedLoad { services } if !services.iter().all(has_range));
    let Some(doubt) = outcome.caveats.iter().find(is_open) else { return false };
    let mut has_withdrawn = false;
    for check in
        outcome.checks.iter_mut().filter(|check| check.verdict == Verdict::Pass && is_aggregate(&check.name))
    {
        check.withdraw(doubt.to_string());
        has_withdrawn = true;
    }
    has_withdrawn
}
