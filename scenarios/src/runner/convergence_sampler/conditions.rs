//! Follows the faults of a run in progress, to tell which nodes are up and connected, and whether they owe progress.

use models::interface::progress::Promise;
use sim_core::faults::{Fault, FaultKind};
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Ratio, Time};

const DISTURBED: &str = "a fault is in force that may hold it up; end it earlier, or raise `run.recovery`";
const MOSTLY_DOWN: &str = "most members are down; end the fault earlier, or raise `run.recovery`";
const DAMAGED: &str =
    "a fault has destroyed synced data or forged messages, which the protocol need not survive";

/// The faults and processes of a run, as of the last [`Conditions::update`].
#[derive(Default)]
pub(super) struct Conditions {
    /// Time at which a fault last began or ended, or a process last started or stopped.
    pub(super) since: Time,
    /// For each node, whether it is in the largest group of nodes that are up and reach each other.
    pub(super) connected: Vec<bool>,
    /// The reason why those nodes owe no progress.
    pub(super) excuse: Option<&'static str>,
    is_up: Vec<bool>,
    /// Indexes of the injections that are in force.
    active: Vec<usize>,
    is_damaged: bool,
    faults_read: usize,
    lives_read: usize,
}

impl Conditions {
    /// Reads the record's new faults and changes of processes.
    pub(super) fn update(&mut self, record: &Record, promise: Promise) {
        let before = (self.since, self.lives_read);
        self.is_up.resize(record.node_count as usize, true);
        for change in &record.lives[self.lives_read..] {
            self.since = self.since.max(change.at);
            self.is_up[change.node.index()] =
                !matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted);
        }
        self.lives_read = record.lives.len();
        self.active.extend(self.faults_read..record.faults.len());
        self.faults_read = record.faults.len();
        self.active.retain(|index| {
            let injection = &record.faults[*index];
            self.since = self.since.max(injection.until.unwrap_or(injection.at));
            self.is_damaged |= injection.planned().is_some_and(does_lasting_damage);
            injection.until.is_none()
        });
        if self.connected.is_empty() || before != (self.since, self.lives_read) {
            self.connected.clone_from(&self.is_up);
            self.excuse = match promise {
                Promise::Log => self.keep_largest_side(record),
                Promise::News => self.excuse_of_members(record),
            };
        }
    }

    /// Returns the injections in force, other than those that only keep processes down or set wall clocks.
    fn disturbances<'a>(&'a self, record: &'a Record) -> impl Iterator<Item = usize> + 'a {
        let is_harmless = |index: &usize| {
            matches!(
                record.faults[*index].fault,
                FaultKind::Crash | FaultKind::ClockForward | FaultKind::ClockBack
            )
        };
        self.active.iter().copied().filter(move |index| !is_harmless(index))
    }

    /// Gossip picks its partners among all members, so it is slow if it can reach only a few.
    fn excuse_of_members(&self, record: &Record) -> Option<&'static str> {
        if self.disturbances(record).next().is_some() {
            return Some(DISTURBED);
        }
        (2 * self.is_up.iter().filter(|is_up| **is_up).count() <= self.is_up.len()).then_some(MOSTLY_DOWN)
    }

    /// Removes from `connected` the nodes that clean partitions cut off. Returns the excuse of the others.
    fn keep_largest_side(&mut self, record: &Record) -> Option<&'static str> {
        let mut excuse = self.is_damaged.then_some(DAMAGED);
        let mut sides = vec![(0..self.is_up.len()).filter(|node| self.is_up[*node]).collect::<Vec<_>>()];
        for index in self.disturbances(record) {
            let Some((group_of, groups)) = self.clean_partition(record, index) else {
                excuse = excuse.or(Some(DISTURBED));
                continue;
            };
            let mut parts = Vec::new();
            for side in &sides {
                let part =
                    |group| side.iter().copied().filter(|node| group_of[*node] == Some(group)).collect();
                parts.extend((0..groups).map(part).filter(|part: &Vec<usize>| !part.is_empty()));
            }
            sides = parts;
        }
        self.connected.fill(false);
        for node in sides.into_iter().max_by_key(Vec::len).unwrap_or_default() {
            self.connected[node] = true;
        }
        excuse
    }

    /// Returns each node's group and the number of groups, if the injection stops all messages between groups and no
    /// live node bridges them.
    fn clean_partition(&self, record: &Record, index: usize) -> Option<(Vec<Option<usize>>, usize)> {
        let Fault::Partition { share, message_kind: None, .. } = record.faults[index].planned()? else {
            return None;
        };
        let groups = &record.parted.iter().rfind(|parted| parted.fault == index)?.groups;
        let mut group_of = vec![None; self.is_up.len()];
        for (group, peers) in groups.iter().enumerate() {
            for node in peers.iter().filter(|peer| !peer.is_client()) {
                group_of[node.index()] = Some(group);
            }
        }
        let has_bridge = group_of.iter().zip(&self.is_up).any(|(group, is_up)| *is_up && group.is_none());
        (*share == Ratio::ONE && !has_bridge).then_some((group_of, groups.len()))
    }
}

fn does_lasting_damage(fault: &Fault) -> bool {
    fault.destroys_data() || matches!(fault, Fault::SyncLies(_) | Fault::Lie { .. })
}
