//! Makes an interrupted run reproducible by giving its scenario an event limit that stops at the same point.

use sim_core::records::{Limit, Record};

use super::caveats::Caveat;
use super::{Outcome, RunOptions, with_scenario_id};
use crate::format::limits::{self, ProgressHandle};
use crate::format::validated::ValidScenario;

/// Path of the event limit setting.
const EVENTS_PATH: &str = "run.limits.events";

/// The completed portion of a run that was interrupted through its progress handle.
#[derive(Clone, Debug)]
pub struct PartialRun {
    /// The scenario with an event limit that stops at the same event on any machine.
    pub loaded: ValidScenario,
    /// Outcome of the run up to the interruption.
    pub outcome: Outcome,
}

/// Returns the outcome of a run, and its completed portion if it was interrupted.
pub(super) fn judge(
    loaded: &ValidScenario,
    record: Record,
    pulse: &ProgressHandle,
) -> (Outcome, Option<PartialRun>) {
    let options = &RunOptions::default();
    let (events, ..) = pulse.read();
    let Some(part) = truncated(loaded, &record, events) else {
        return (Outcome::of(loaded, record, options), None);
    };
    let mut bare = limits::header_only(&record);
    (bare.violation, bare.abort) = (record.violation.clone(), record.abort.clone());
    let outcome = Outcome::of(loaded, bare, options);
    let reason = limits::interruption_note(&part.scenario, &record, events);
    let mut ended = Outcome::of(&part, with_scenario_id(&part, limits::as_event_limit(record)), options);
    for check in ended.checks.iter_mut().filter(|check| check.name == limits::CHECK) {
        check.withdraw(reason.clone());
    }
    ended.caveats = vec![Caveat::Limit { reason }];
    (outcome, Some(PartialRun { loaded: part, outcome: ended }))
}

/// Returns the scenario with an event limit that stops the run where it was interrupted, or `None` if it was not
/// interrupted. `events` is the count from the run's progress handle.
fn truncated(loaded: &ValidScenario, record: &Record, events: u64) -> Option<ValidScenario> {
    let reason = record.limit();
    if !matches!(reason, Some(Limit::Stopped | Limit::Machine)) {
        return None;
    }
    let mut part = loaded.clone();
    part.scenario.run.limits.events = Some(events);
    part.hash = part.scenario.hash();
    part.overrides.retain(|line| !line.starts_with(EVENTS_PATH));
    part.overrides.push(format!("{EVENTS_PATH}={events}"));
    Some(part)
}
