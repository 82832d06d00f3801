//! The start and the length of a failure in a comparison. It lasts until the system has reacted.

use scenarios::format::error::ScenarioError;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::attempt;
use sim_core::records::Record;
use sim_core::records::terminology::Roles;
use sim_core::{Load, RoleClass, SimDuration};

use super::{BadDay, Failure, Reach};

/// A failure lasts this many times as long as the reaction to it.
const BEYOND_REACTION: f64 = 1.5;
/// No reaction makes a failure last longer.
pub(crate) const LENGTH_MAX: SimDuration = SimDuration::secs(300);

/// The time that a part takes to replace its leader, or `None` if it takes longer than [`LENGTH_MAX`].
pub(crate) struct Failover {
    pub(crate) part: String,
    pub(crate) took: Option<SimDuration>,
}

impl Failover {
    /// Measures the failover of `day`, with a crash that lasts longer in each run.
    pub(crate) fn measure(
        loaded: &ValidScenario,
        day: &BadDay,
        seed: u64,
    ) -> Result<Failover, ScenarioError> {
        let mut length = quarter(&loaded.scenario).max(SimDuration::secs(1));
        loop {
            let record = attempt(&day.applied_to(loaded, length)?, seed).record;
            let took = successor(&record, loaded.scenario.faults.len(), day).filter(|took| *took < length);
            if took.is_some() || length >= LENGTH_MAX {
                return Ok(Failover { part: day.part.clone(), took });
            }
            length = length.times(4.0).min(LENGTH_MAX);
        }
    }
}

impl BadDay {
    /// Returns the length that lets a system react, which may exceed [`LENGTH_MAX`].
    pub(crate) fn required_length(&self, failovers: &[Failover]) -> SimDuration {
        let awaits = |failover: &&Failover| match self.failure {
            Failure::Zone => true,
            Failure::Failover
            | Failure::Split
            | Failure::Hang(Reach::Main)
            | Failure::Partition(Reach::Main) => failover.part == self.part,
            _ => false,
        };
        // Other seeds take longer.
        let measured = failovers.iter().filter(awaits).filter_map(|failover| Some(failover.took?.times(1.5)));
        let reaction = measured.fold(self.reaction, SimDuration::max);
        SimDuration::from_secs_f64(libm::ceil(BEYOND_REACTION * reaction.as_secs_f64()))
    }

    /// Adds the failure for a quarter of the run, or for `least`. The run goes on for at least as long again.
    pub(crate) fn applied_to(
        &self,
        loaded: &ValidScenario,
        least: SimDuration,
    ) -> Result<ValidScenario, ScenarioError> {
        let scenario = &loaded.scenario;
        let at = quarter(scenario).max(full_load(scenario));
        let length = quarter(scenario).max(least.min(LENGTH_MAX));
        let end = at + length + length;
        if end <= scenario.run.duration {
            return loaded.with(&self.overrides(scenario, at, length));
        }
        let longer = loaded.with(&[format!("run.duration={end}")])?;
        longer.with(&self.overrides(&longer.scenario, at, length))
    }
}

fn quarter(scenario: &Scenario) -> SimDuration {
    scenario.run.duration.times(0.25)
}

/// Returns the time at which the first group of clients has started, and has ended its ramp.
fn full_load(scenario: &Scenario) -> SimDuration {
    let ramp = |load: &Load| match load {
        Load::Curve { points, repeats: false, .. } if points.is_sorted_by(|a, b| a.1 < b.1) => {
            points.last().map_or(SimDuration::ZERO, |(at, _)| *at)
        }
        _ => SimDuration::ZERO,
    };
    let times = scenario.clients.iter().map(|group| group.start.saturating_add(ramp(&group.load)));
    times.filter(|at| *at < scenario.run.duration).min().unwrap_or_default()
}

/// Returns the time from the fault of `line` until another node of the day's part leads.
fn successor(record: &Record, line: usize, day: &BadDay) -> Option<SimDuration> {
    let crash = record.faults.iter().find(|fault| fault.line == line)?;
    let roles = Roles::of(record);
    let change = record.statuses.iter().find(|change| {
        change.at > crash.at
            && !crash.targets.contains(&change.node)
            && roles.class_of(&change.role) == RoleClass::Leader
            && (day.part.is_empty() || record.group_of(change.node) == day.part)
    });
    Some(change?.at.since(crash.at))
}
