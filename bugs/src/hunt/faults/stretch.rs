//! Lengthens the fault phase of a run, so that a fault can outlast the system's timeouts.

use scenarios::format::schema::Scenario;
use sim_core::SimDuration;

use crate::hunt::settings::Fixed;

/// The most that a hunt adds to `run.duration`.
pub const STRETCH_MAX: SimDuration = SimDuration::secs(150);

/// Inserts up to `extra` at the time `at`. The run stays the same until then.
pub(in crate::hunt) fn stretch(scenario: &mut Scenario, fixed: &Fixed, at: SimDuration, extra: SimDuration) {
    let run = &mut scenario.run;
    let extra = SimDuration(extra.0.min(fixed.longest.0.saturating_sub(run.duration.0)));
    let factor = 1.0 + extra.0 as f64 / run.duration.0.max(1) as f64;
    run.duration = run.duration + extra;
    if !fixed.has_event_limit {
        run.limits.events = run.limits.events.map(|events| (events as f64 * factor) as u64);
    }
    let moved = |time: SimDuration| if time > at { time.saturating_add(extra) } else { time };
    for group in &mut scenario.clients {
        (group.start, group.stop) = (moved(group.start), group.stop.map(moved));
    }
}
