//! The nodes and log entries that the violation of a model's invariant is about.

use sim_core::observer::Involved;

use crate::drive::drive_until_panic;
use crate::load::Loaded;
use crate::run::Outcome;
use crate::schema::CheckSpec;

/// Repeats a run until its violation and asks the invariants. The result is empty if no invariant failed.
pub(crate) fn involved(loaded: &Loaded, outcome: &Outcome) -> Involved {
    let (scenario, record) = (&loaded.scenario, &outcome.record);
    let name = CheckSpec::Invariants.name();
    let has_failed = outcome.checks.iter().any(|check| check.name == name && check.verdict.is_fail());
    let Some(violation) = record.violation.as_ref().filter(|_| has_failed) else {
        return Involved::default();
    };
    let model = scenario.model.get();
    let mut invariants = model.invariants(&scenario.cluster.machines());
    drive_until_panic(scenario, model, record.seed, violation.at, Some(&mut *invariants));
    invariants.see_involved().unwrap_or_else(|| Involved::named_in(record))
}
