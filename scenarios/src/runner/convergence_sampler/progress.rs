//! Samples a protocol's progress for the checks `Commits`, `CatchesUp` and `Learns`. A run without them takes no sample.

use models::interface::progress::{Observed, Promise, Scope};
use models::interface::runnable::Simulation;
use sim_core::collections::FxIndexMap;
use sim_core::records::Record;
use sim_core::records::progress::{Gap, NewsProgress, Progress, ProgressSample};
use sim_core::{LinkConfig, SimDuration, Time};

use super::conditions::Conditions;
use crate::format::schema::{CheckSpec, NetworkSpec, Scenario};

/// Number of samples within the shortest deadline.
const SAMPLES_PER_DEADLINE: u64 = 8;
/// Maximum number of periodic samples per run. Long runs use a longer interval.
const SAMPLES_MAX: u64 = 20_000;
/// Highest share of lost messages under which deadlines apply.
const LOSS_MAX: f64 = 0.1;
const LOSSY: &str = "the network loses over 10% of its messages; lower the loss of its links";

/// The samples of a run so far.
pub(super) struct ProgressWatch {
    promise: Promise,
    within: SimDuration,
    interval: SimDuration,
    heal_at: Time,
    /// Whether the run ends at the instant at which its faults heal.
    ends_at_heal: bool,
    is_lossy: bool,
    conditions: Conditions,
    /// The gaps of the latest sample, each with the time of the first sample that had it.
    open: FxIndexMap<Gap, Time>,
    samples: Vec<ProgressSample>,
}

impl ProgressWatch {
    /// Returns `None` if no check needs samples.
    pub(super) fn of(scenario: &Scenario) -> Option<ProgressWatch> {
        let promises = scenario.all_checks().filter_map(CheckSpec::promise);
        let (promise, within) = promises.min_by_key(|(_, within)| *within)?;
        let schedule = scenario.run.schedule();
        let interval = (within.0 / SAMPLES_PER_DEADLINE).max(schedule.end_at.0 / SAMPLES_MAX).max(1);
        Some(ProgressWatch {
            promise,
            within,
            interval: SimDuration(interval),
            heal_at: Time::ZERO + schedule.heal_at,
            ends_at_heal: schedule.heal_at == schedule.end_at,
            is_lossy: highest_loss(&scenario.network) > LOSS_MAX,
            conditions: Conditions::default(),
            open: FxIndexMap::default(),
            samples: Vec::new(),
        })
    }

    /// Returns the time of the next sample. The first is at the start, and two more are just before and after faults heal.
    pub(super) fn next(&self) -> Time {
        let Some(last) = self.samples.last().map(|sample| sample.at) else { return Time::ZERO };
        let before_heal = Time(self.heal_at.0.saturating_sub(1));
        let fixed = [before_heal, self.heal_at].into_iter().find(|at| *at > last);
        Time(last.0.saturating_add(self.interval.0)).min(fixed.unwrap_or(Time::NEVER))
    }

    /// Takes a sample. Nodes that boot in the last instant of a run have no time to learn anything, so it has none.
    pub(super) fn sample(&mut self, world: &dyn Simulation) {
        let at = world.now();
        if self.ends_at_heal && at == self.heal_at {
            return;
        }
        let conditions = &mut self.conditions;
        conditions.update(world.record(), self.promise);
        let (since, excuse) = (conditions.since, conditions.excuse.or(self.is_lossy.then_some(LOSSY)));
        if self.samples.last().is_some_and(|last| last.unchanged_since != since) {
            self.open.clear();
        }
        let earlier = std::mem::take(&mut self.open);
        let scope = Scope { at, since, within: self.within, connected: &conditions.connected };
        let progress = match world.progress(&scope) {
            None => Progress::NothingDue("this model declares no progress"),
            Some(Observed::NothingDue(reason)) => Progress::NothingDue(reason),
            Some(Observed::Log(log)) => Progress::Log(log),
            Some(Observed::News { gaps, exception }) => {
                self.open = gaps.iter().map(|gap| (*gap, earlier.get(gap).copied().unwrap_or(at))).collect();
                Progress::News(NewsProgress {
                    uninformed: gaps.chunk_by(|a, b| a.node == b.node).count() as u32,
                    oldest: self.open.iter().map(|(gap, from)| (*gap, *from)).min_by_key(|(_, from)| *from),
                    exception,
                })
            }
        };
        self.samples.push(ProgressSample { at, unchanged_since: since, excuse, progress });
    }

    pub(super) fn write_to(self, record: &mut Record) {
        record.progress = self.samples;
    }
}

/// Returns the long-run share of messages that the worst link loses without any fault.
fn highest_loss(network: &NetworkSpec) -> f64 {
    let Some(topology) = &network.topology else { return loss(&network.link) };
    let links = [&topology.within_zone, &topology.between_regions].into_iter().chain(&topology.within_region);
    links.map(loss).fold(0.0, f64::max)
}

fn loss(link: &LinkConfig) -> f64 {
    let in_bursts = link.burst.as_ref().map_or(0.0, |burst| {
        let (to_bad, to_good) = (burst.to_bad.get(), burst.to_good.get());
        let bad = if to_bad > 0.0 { to_bad / (to_bad + to_good) } else { 0.0 };
        bad * burst.loss_bad.get() + (1.0 - bad) * burst.loss_good.get()
    });
    link.loss.get() + link.corrupt.get() + in_bursts
}
