//! Makes an interrupted run reproducible by giving its scenario an event limit that stops at the same point.

use sim_core::records::{Limit, Record};

use crate::format::validated::ValidScenario;

/// Path of the event limit setting.
const EVENTS_PATH: &str = "run.limits.events";

/// Returns the scenario with an event limit that stops the run where it was interrupted, or `None` if it was not
/// interrupted. `events` is the count from the run's progress handle.
pub(crate) fn truncated(loaded: &ValidScenario, record: &Record, events: u64) -> Option<ValidScenario> {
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
