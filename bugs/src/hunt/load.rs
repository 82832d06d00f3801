//! Makes a scenario cheaper: fewer clients, operations and keys, and a shorter run.
//!
//! Most bugs need few operations, and some need many. So the size of a run is random, and each doubling of the size
//! gets the same share of CPU time, up to the scenario's own size.

use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunRequest;
use sim_core::clients::ClientConfig;
use sim_core::faults::{PlannedFault, Trigger};
use sim_core::records::Record;
use sim_core::{Distribution, Load, Rate, Rng, Routing, SimDuration};

use super::draws::{log_uniform, rounded};
use super::settings::Fixed;
use super::states::{Event, Watcher};
use super::system::System;

/// Number of events in the smallest runs.
pub(super) const EVENTS_MIN: f64 = 1000.0;
/// The same for real servers, whose start costs as much as thousands of events.
const SERVER_EVENTS_MIN: f64 = 16_000.0;
/// Number of events up to which a run may get more load.
const LIGHT_EVENTS: f64 = 20_000.0;
/// Number of events that cost about as much as the start of a few programs.
const TINY_EVENTS: f64 = 4000.0;
/// Smallest share of the fault phase that a run keeps.
const TIME_MIN: f64 = 0.125;
/// Minimum length of the fault phase, as a multiple of the time until a run without clients has shown all its kinds of
/// events. That time covers a first election, and whatever the model's settings schedule.
const STARTUPS_MIN: f64 = 8.0;
/// Number of operations that a client group keeps, so that a few final reads do not vanish.
const OPERATIONS_MIN: f64 = 16.0;
/// Number of clients that a group keeps, so that operations still overlap and reach different nodes.
const CLIENTS_MIN: u32 = 4;

/// The cost of a scenario's runs, and the means to lower it.
#[derive(Debug)]
pub(super) struct LoadCutter {
    /// Number of events in a run of the scenario as it is.
    events: f64,
    /// Minimum length of the fault phase.
    shortest: SimDuration,
    /// The share of the operations that costs as many events as the system causes by itself.
    idle_share: f64,
    /// Mean time between two operations of a client.
    interval: SimDuration,
}

impl LoadCutter {
    /// Measures the scenario. `first` is the record of its run with `seed`.
    pub(super) fn new(scenario: &Scenario, seed: u64, first: &Record) -> LoadCutter {
        let mut idle = scenario.clone();
        idle.clients
            .iter_mut()
            .filter(|group| !is_timed(group))
            .for_each(|group| group.stop = Some(group.start));
        let mut watcher = Watcher::new(&idle, SimDuration::FOREVER, &[]);
        let has_own_load = idle.clients.is_empty() && System::of(scenario).has_sockets();
        let idle = if has_own_load {
            first.events
        } else {
            RunRequest::new(&ValidScenario::bare(idle), seed).outliner(&mut watcher).attempt().record.events
        };
        let firsts = watcher
            .events
            .iter()
            .filter(|tally| !matches!(tally.event, Event::Logs(_) | Event::Syncs))
            .map(|tally| tally.first);
        // A violation ends a run early.
        let whole = scenario.run.schedule().end_at.0 as f64 / first.ended.0.max(1) as f64;
        let events = first.events.max(1) as f64 * whole.max(1.0);
        let per_operation = first.clients.len() as f64 / first.history.entries.len().max(1) as f64;
        LoadCutter {
            events,
            shortest: firsts.max().unwrap_or_default().times(STARTUPS_MIN),
            idle_share: idle as f64 / (events - idle as f64).max(1.0),
            interval: SimDuration(first.ended.0).times(per_operation),
        }
    }

    /// Cuts the scenario to a random size. The cut falls on its time and on its rate in random parts, so some runs are
    /// short and dense, and others long and sparse. The fault phase is not cut below `at_least`.
    pub(super) fn cut(&self, scenario: &mut Scenario, at_least: SimDuration, fixed: &Fixed, rng: &mut Rng) {
        let smallest = if System::of(scenario) == System::Servers { SERVER_EVENTS_MIN } else { EVENTS_MIN };
        let size = smallest / rng.open_unit() / self.events;
        if size >= 1.0 {
            return;
        }
        let whole = scenario.run.duration;
        let shortest = self.shortest.max(at_least);
        let end = rounded(whole.times(libm::pow(size, rng.unit()).max(TIME_MIN)).max(shortest));
        let is_shorter = end < whole && move_end(scenario, fixed, SimDuration::ZERO, end);
        let time = if is_shorter { end.0 as f64 / whole.0 as f64 } else { 1.0 };
        let has_deadline = scenario.checks.iter().any(has_deadline);
        if !has_deadline && time < 1.0 {
            shorten_tail(scenario, fixed, time);
        }
        // Fewer operations save little once the system's own events dominate.
        let rate = (size / time).max(self.idle_share / 2.0).min(1.0);
        // Faults and changes can name clients.
        let may_remove = scenario.faults.is_empty() && scenario.interventions.is_empty();
        let (stop_at, contention) = (scenario.run.schedule().stop_at, log_uniform(1.0, 4.0, rng));
        for (index, group) in scenario.clients.iter_mut().enumerate().filter(|(_, group)| !is_timed(group)) {
            let is_free = |field| !fixed.has_client_field(index, field);
            let share = rate.max(OPERATIONS_MIN / self.operations(group, stop_at)).min(1.0);
            let count = group.count;
            if may_remove && !is_placed(group) && is_free("count") {
                group.count = ((f64::from(count) * share) as u32).max(CLIENTS_MIN).min(count);
            }
            let each = share * f64::from(count) / f64::from(group.count.max(1));
            if each < 0.9 && is_free("load") {
                self.scale(&mut group.load, each);
            }
            // Keep each key as busy as it was, or busier. A check with a deadline needs its keys: an overwrite would
            // hide a lost write, and a key can select what a final read returns.
            if !has_deadline && is_free("workload.keys") {
                group.workload.keys = (group.workload.keys as f64 * rate / contention).ceil() as u64;
            }
        }
    }

    pub(super) fn is_tiny(&self) -> bool {
        self.events <= TINY_EVENTS
    }

    /// Raises a light load, so that operations race with each other. Returns whether it has.
    pub(super) fn crowd(&self, scenario: &mut Scenario, fixed: &Fixed, rng: &mut Rng) -> bool {
        if self.events > LIGHT_EVENTS || minds_load(scenario) {
            return false;
        }
        let factor = log_uniform(2.0, 8.0, rng);
        // Faults and changes can name clients.
        let adds_clients = rng.chance(0.5) && scenario.faults.is_empty() && scenario.interventions.is_empty();
        let mut is_raised = false;
        for (index, group) in scenario.clients.iter_mut().enumerate() {
            // A closed loop cannot overload the system.
            if matches!(&group.load, Load::Closed { think } if think.mean() > Some(self.interval.times(0.5)))
                && !fixed.has_client_field(index, "load")
            {
                // A single client may be the only writer that the system allows.
                if adds_clients
                    && group.count > 1
                    && !is_placed(group)
                    && !fixed.has_client_field(index, "count")
                {
                    group.count = (f64::from(group.count) * factor) as u32;
                } else {
                    self.scale(&mut group.load, factor);
                }
                is_raised = true;
            }
        }
        let end = rounded(scenario.run.duration.times(1.0 / factor).max(self.shortest));
        if is_raised
            && !System::of(scenario).is_costly()
            && end < scenario.run.duration
            && move_end(scenario, fixed, SimDuration::ZERO, end)
        {
            shorten_tail(scenario, fixed, 1.0 / factor);
        }
        is_raised
    }

    /// Estimates the number of a group's operations.
    fn operations(&self, group: &ClientConfig, stop_at: SimDuration) -> f64 {
        let active = group.stop.map_or(stop_at, |stop| stop.min(stop_at)).0.saturating_sub(group.start.0);
        f64::from(group.count) * active as f64 / self.interval_of(&group.load).0.max(1) as f64
    }

    fn interval_of(&self, load: &Load) -> SimDuration {
        match load {
            Load::Open { rate, .. } => rate.interval(),
            Load::Closed { think } => think.mean().unwrap_or_default().max(self.interval),
            _ => self.interval,
        }
    }

    /// Multiplies a client's rate of operations by `share`.
    fn scale(&self, load: &mut Load, share: f64) {
        let interval = rounded(self.interval_of(load).times(1.0 / share));
        match load {
            Load::Open { rate, .. } => {
                // Round the rate as if it were the nanoseconds of a duration.
                let lower = rounded(SimDuration::from_secs_f64(rate.get() * share)).0 as f64 / 1e9;
                *rate = Rate::per_second(lower).unwrap_or(*rate);
            }
            Load::Closed { think } => *think = Distribution::Exponential { mean: interval },
            Load::Curve { points, .. } => points.iter_mut().for_each(|(_, rate)| *rate *= share),
            _ => {}
        }
    }
}

/// Moves the end of the fault phase to `end`, and the clients' starts and stops with it. The run stays the same up to
/// `from`. Returns false, and changes nothing, if the scenario depends on its times.
pub(super) fn move_end(scenario: &mut Scenario, fixed: &Fixed, from: SimDuration, end: SimDuration) -> bool {
    let old = scenario.run.duration;
    let is_later = |fault: &PlannedFault| matches!(fault.when, Trigger::At(at) if at > end);
    // Faults must not go on for longer after a group's last write: a check's deadline may count from there.
    let idles_longer = end > old && scenario.clients.iter().any(|group| group.stop.is_some());
    if fixed.has_times() || idles_longer || from >= old.min(end) || scenario.faults.iter().any(is_later) {
        return false;
    }
    let moved = |time: SimDuration| match time {
        _ if time <= from => time,
        _ if time >= old => SimDuration(time.0 - old.0).saturating_add(end),
        _ => {
            let share = (time.0 - from.0) as f64 / (old.0 - from.0) as f64;
            rounded(from + SimDuration(end.0 - from.0).times(share)).max(from)
        }
    };
    for group in &mut scenario.clients {
        (group.start, group.stop) = (moved(group.start), group.stop.map(moved));
    }
    scenario.run.duration = end;
    true
}

/// Cuts the phases after the fault phase to `share` of their length.
fn shorten_tail(scenario: &mut Scenario, fixed: &Fixed, share: f64) {
    let run = &mut scenario.run;
    // A group may start only in those phases, to read the final state.
    if scenario.clients.iter().any(|group| group.start >= run.duration) {
        return;
    }
    let phases = [
        ("run.recovery", &mut run.recovery),
        ("run.quiet_period", &mut run.quiet_period),
        ("run.drain", &mut run.drain),
    ];
    for (_, length) in phases.into_iter().filter(|(path, _)| !fixed.has(path)) {
        *length = rounded(length.times(share));
    }
}

fn is_placed(group: &ClientConfig) -> bool {
    matches!(group.routing, Routing::Local | Routing::LocalFrom(_) | Routing::StickyLocal)
}

/// Returns whether the scenario states the time of each of a group's operations.
pub(super) fn is_timed(group: &ClientConfig) -> bool {
    matches!(group.load, Load::Replay(_) | Load::ReplayCsv(_) | Load::Script(_))
}

/// Returns whether more load may keep a sound system from passing a check.
pub(super) fn minds_load(scenario: &Scenario) -> bool {
    scenario.checks.iter().any(|check| has_deadline(check) || check.is_liveness())
}

/// Returns whether a check may allow the system some time, and then expect a result in the data.
pub(super) fn has_deadline(check: &CheckSpec) -> bool {
    !matches!(
        check,
        CheckSpec::Invariants
            | CheckSpec::Recovers(_)
            | CheckSpec::Commits(_)
            | CheckSpec::CatchesUp(_)
            | CheckSpec::Linearizable
            | CheckSpec::Sequential
            | CheckSpec::Causal
            | CheckSpec::CausalMemory
            | CheckSpec::NoStaleReads
            | CheckSpec::ReadYourWrites
            | CheckSpec::MonotonicReads
            | CheckSpec::MonotonicWrites
            | CheckSpec::WritesFollowReads
    )
}
