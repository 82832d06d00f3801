//! Finds the nodes and log entries involved in a violation of a model's invariant.

use sim_core::{Involved, Violation};

use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;
use crate::runner::{Outcome, Panics, RunRequest};

/// Repeats a run up to its violation, and returns the nodes and log entries that the invariants report. The result is
/// empty if no invariant failed.
pub fn involved(loaded: &ValidScenario, outcome: &Outcome) -> Involved {
    let (scenario, record) = (&loaded.scenario, &outcome.record);
    let name = CheckSpec::Invariants.name();
    let has_failed = outcome.checks.iter().any(|check| check.name == name && check.verdict.is_fail());
    let is_described = |violation: &&Violation| {
        scenario.model.external().map_or(has_failed, |model| model.is_of_logs(violation))
    };
    let Some(violation) = record.violation.as_ref().filter(is_described) else {
        return Involved::default();
    };
    let model = scenario.model.get();
    let mut invariants = model.runnable().erased_invariants(&scenario.cluster.machines());
    let request = RunRequest::new(loaded, record.seed).until(violation.at).panics(Panics::Record);
    request.observer(&mut *invariants).record();
    invariants.see_involved().unwrap_or_else(|| Involved::from_violation_text(record))
}
