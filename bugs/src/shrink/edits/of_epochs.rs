//! Edits of a run that goes through many epochs (terms, views or ballots).
//!
//! One lasting fault, such as early timeouts or a lossy link, can change the leader again and again until the right
//! changes happen by chance. That run has few entries, and removing any of them ends the failure. These edits cut out
//! epochs, or replace the faults with a few steps that each cause one change.

use std::collections::{BTreeMap, BTreeSet};

use scenarios::format::schema::Scenario;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{PartitionShape, Rng, SimDuration, Target};

use super::of_timeline::remove_node;
use super::{few, index, new_seed, scaled};
use crate::shrink::found::Found;
use crate::shrink::materialize::with_steady_timing;
use crate::shrink::timeline::Timeline;

/// Number of entries above which a run gets none of these edits. They remove few entries, and its runs are slow.
const ENTRIES_MAX: u64 = 200;
/// Maximum number of steps that replace the faults of a run.
const STEPS_MAX: u64 = 4;

/// Generates variants of one failing run that may have fewer epochs.
pub(super) struct EpochEditor {
    /// The time at which each epoch begins, in order.
    beginnings: Vec<SimDuration>,
    /// The roles that nodes take, the rarest first. Never empty.
    roles: Vec<Role>,
}

/// A role that nodes take in a run.
struct Role {
    name: String,
    /// Number of times that a node takes it.
    count: usize,
    /// The latest time at which a node takes it.
    latest: SimDuration,
    /// The longest time in which no node takes it.
    gap_max: SimDuration,
}

impl EpochEditor {
    /// Returns `None` if the run has no excess epochs, or too many entries.
    pub(super) fn of(found: &Found) -> Option<EpochEditor> {
        if found.excess_epochs == 0 || found.entries() > ENTRIES_MAX {
            return None;
        }
        let mut epochs = BTreeSet::new();
        let mut beginnings = Vec::new();
        let mut role_of_node = BTreeMap::new();
        let mut roles: BTreeMap<&str, Role> = BTreeMap::new();
        for status in &found.outcome.record.statuses {
            let at = SimDuration(status.at.0);
            if epochs.insert(status.epoch) {
                beginnings.push(at);
            }
            if role_of_node.insert(status.node, &status.role) != Some(&status.role) {
                roles.entry(&status.role).or_insert_with(|| Role::new(&status.role)).add(at);
            }
        }
        let mut roles: Vec<Role> = roles.into_values().collect();
        roles.sort_by_key(|role| role.count);
        Some(EpochEditor { beginnings, roles })
    }

    /// Returns a variant of the run that has this timeline and seed.
    pub(super) fn edit(&self, timeline: Timeline, seed: u64, rng: &mut Rng) -> (Scenario, u64) {
        if rng.chance(0.25) {
            return (self.without_epochs(timeline, rng), seed);
        }
        let role = &self.roles[few(self.roles.len(), rng) - 1];
        (with_steps(timeline, role, rng), new_seed(rng))
    }

    /// Cuts out consecutive epochs. The later draws no longer fit the later events, so it replaces them.
    fn without_epochs(&self, mut timeline: Timeline, rng: &mut Rng) -> Scenario {
        let Some(first) = index(self.beginnings.len() - 1, rng) else { return timeline.into_scenario() };
        let last = first + few(self.beginnings.len() - 1 - first, rng);
        let from = self.beginnings[first];
        timeline.cut_out(from, self.beginnings[last]);
        timeline.into_reseeded_scenario(from, new_seed(rng))
    }
}

impl Role {
    fn new(name: &str) -> Role {
        Role { name: name.into(), count: 0, latest: SimDuration::ZERO, gap_max: SimDuration::ZERO }
    }

    fn add(&mut self, at: SimDuration) {
        self.count += 1;
        self.gap_max = self.gap_max.max(SimDuration(at.0 - self.latest.0));
        self.latest = at;
    }
}

/// Replaces most faults with a few steps. Each isolates the next node that takes `role`, until a node takes it again.
fn with_steps(mut timeline: Timeline, role: &Role, rng: &mut Rng) -> Scenario {
    let steps = 1 + rng.below(STEPS_MAX).max(rng.below(STEPS_MAX));
    let step_length = scaled(role.gap_max, rng);
    // The failure may need one of the faults, such as a slow disk.
    let kept = index(timeline.faults.len(), rng).filter(|_| rng.chance(0.3));
    timeline.faults = kept.map(|index| timeline.faults.swap_remove(index)).into_iter().collect();
    timeline.changes.clear();
    // In a smaller cluster, fewer nodes can take the role next.
    if rng.chance(0.8) {
        remove_node(&mut timeline, rng);
    }
    if rng.chance(0.7) {
        timeline.settings = with_steady_timing(&timeline.settings);
    }
    // The steps take another time than the original run, so the operations move too.
    for (_, operation) in timeline.operations.iter_mut().flatten() {
        operation.at = step_length.times(steps as f64 * rng.unit());
    }
    timeline.end = step_length.times(1.5 * (steps + 1) as f64);
    let latency = timeline.settings.network.link.latency.mean().unwrap_or_default().max(SimDuration::us(10));
    let mut scenario = timeline.into_scenario();
    let first_id = scenario.fault_ids().into_iter().max().map_or(0, |id| id + 1);
    let event = TriggerCondition::Becomes(role.name.clone());
    for skip in 0..steps as u32 {
        // A step begins at once, or after some messages.
        let latencies = few((step_length.0 / latency.0) as usize, rng) as f64 + rng.unit();
        let after = if rng.chance(0.5) { SimDuration::ZERO } else { latency.times(latencies) };
        let when = Trigger::On { event: event.clone(), after, skip, times: 1, from: SimDuration::ZERO };
        let line = PlannedFault::new(when, Target::Cause, Fault::partition(PartitionShape::Isolate));
        scenario.faults.push(PlannedFault { until: Some(event.clone()), id: Some(first_id + skip), ..line });
    }
    scenario
}
