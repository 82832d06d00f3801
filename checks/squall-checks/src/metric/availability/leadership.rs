//! Leadership metrics: elections, failovers and time without a leader. The start-up of a run counts neither as a
//! failover nor as leaderless time.

use std::collections::BTreeMap;

use sim_core::__private::{ProcessEvent, Record, Roles};
use sim_core::{Peer, RoleClass, SimDuration, StatusChange, Time};

use crate::metric::services::service_of;
use crate::metric::{MetricDescriptor, Metrics};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less(
        "elections_won",
        "number of times that a node became leader; the first leaders count as one",
    ),
    MetricDescriptor::less(
        "leader_changes",
        "number of times that leadership moved to another node after the start-up",
    ),
    MetricDescriptor::less("leader_first_ms", "time until the first leader"),
    MetricDescriptor::less(
        "leaderless_ms_longest",
        "longest time without a live leader, after the first one",
    ),
    MetricDescriptor::less(
        "leader_first_epoch",
        "term, view or ballot of the first leader; 1 if the first election succeeded",
    ),
    MetricDescriptor::less("failover_ms_mean", "mean time from a leader's crash until a node leads again"),
    MetricDescriptor::less("failover_ms_max", "longest time from a leader's crash until a node leads again"),
    MetricDescriptor::less(
        "leaderless_share",
        "share of the time without a live leader, after the first one",
    )
    .share(),
];

/// Returns whether `role` is one of the conventional names for a leader. To also recognize the roles that a run's model
/// declares, use `Roles::of`.
#[must_use]
pub fn leads(role: &str) -> bool {
    Roles::default().class_of(role).leads()
}

/// Returns the number of times a node became leader. The initial leaders of a run, one per partition or database, count
/// as one election.
#[must_use]
pub fn elections_won(record: &Record) -> u64 {
    Leadership::of(record).elections.len() as u64
}

/// Returns the intervals without a live leader, including start-up. Empty if no node ever led.
#[must_use]
pub fn leaderless(record: &Record) -> Vec<(Time, Time)> {
    let leadership = Leadership::of(record);
    let start_up = leadership.elections.first().map(|first| (Time::ZERO, first.at));
    start_up.into_iter().chain(leadership.leaderless).collect()
}

/// Returns the time of each election.
pub(crate) fn elections(record: &Record) -> Vec<Time> {
    Leadership::of(record).elections.iter().map(|election| election.at).collect()
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let Leadership { elections, changes, leaderless, failovers, .. } = Leadership::of(record);
    let Some(first) = elections.first() else { return };
    let mut put = |name: &str, value: f64| _ = metrics.insert(name.to_string(), value);
    let gaps = || leaderless.iter().map(|(from, until)| until.since(*from));
    put("elections_won", elections.len() as f64);
    put("leader_changes", changes as f64);
    put("leader_first_ms", first.at.since(Time::ZERO).as_ms_f64());
    put("leader_first_epoch", first.epoch as f64);
    put("leaderless_ms_longest", gaps().max().unwrap_or_default().as_ms_f64());
    let without = gaps().fold(SimDuration::ZERO, SimDuration::saturating_add);
    put("leaderless_share", without.0 as f64 / record.ended.since(first.at).0.max(1) as f64);
    if let Some(max) = failovers.iter().max() {
        let sum: f64 = failovers.iter().map(|span| span.as_ms_f64()).sum();
        put("failover_ms_mean", sum / failovers.len() as f64);
        put("failover_ms_max", max.as_ms_f64());
    }
}

/// The history of leadership in a run. A node is a leader from when it reports a leader role until it reports another
/// role or goes down.
#[derive(Default)]
struct Leadership<'r> {
    elections: Vec<&'r StatusChange>,
    changes: u64,
    /// Intervals without a leader, after the first election.
    leaderless: Vec<(Time, Time)>,
    failovers: Vec<SimDuration>,
    /// The current leaders, with their epochs.
    leading: BTreeMap<Peer, u64>,
    /// True if the run began with several leaders, one per shard of the data.
    is_sharded: bool,
    /// True once a leader has stepped down or any node has crashed.
    is_past_start_up: bool,
    /// Start of the current leaderless interval, if any.
    leaderless_since: Option<Time>,
    /// Leaders that crashed since the last election.
    crashed: Vec<(Time, Peer)>,
}

impl<'r> Leadership<'r> {
    fn of(record: &'r Record) -> Leadership<'r> {
        let roles = Roles::of(record);
        let has_leaders =
            record.statuses.iter().any(|status| roles.class_of(&status.role) == RoleClass::Leader);
        let leading = if has_leaders { RoleClass::Leader } else { RoleClass::Coordinator };
        let crashes = record
            .lives
            .iter()
            .filter(|change| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted));
        let mut crashes = crashes.peekable();
        let mut leadership = Leadership::default();
        for status in &record.statuses {
            // Process the crashes that come before this status. At equal times, a current leader's crash comes first,
            // since the status is from its restart. Any other node's status comes first, since it may become leader and
            // then crash.
            while let Some(crash) = crashes.next_if(|crash| {
                crash.at < status.at || crash.at == status.at && leadership.leading.contains_key(&crash.node)
            }) {
                leadership.crash(crash.at, crash.node);
            }
            if roles.class_of(&status.role) == leading {
                leadership.claim(record, status);
            } else {
                leadership.step_down(status.at, status.node);
            }
        }
        crashes.for_each(|crash| leadership.crash(crash.at, crash.node));
        leadership.leaderless.extend(leadership.leaderless_since.map(|from| (from, record.ended)));
        leadership
    }

    fn claim(&mut self, record: &Record, status: &'r StatusChange) {
        let before = self.leading.insert(status.node, status.epoch);
        // If a node that already leads reports a new epoch, that is normally a reconfiguration, not an election. With
        // sharded leadership, it means that the node took over another shard.
        if before.is_some_and(|epoch| !self.is_sharded || epoch >= status.epoch) {
            return;
        }
        if before.is_none() && self.is_start_up(record, status) {
            self.is_sharded = true;
            return;
        }
        let moved = match self.crashed.as_slice() {
            _ if !self.is_sharded => self.elections.last().is_some_and(|last| last.node != status.node),
            crashed => crashed.iter().all(|(_, node)| *node != status.node),
        };
        self.changes += u64::from(moved);
        self.elections.push(status);
        self.leaderless.extend(self.leaderless_since.take().map(|from| (from, status.at)));
        self.failovers.extend(self.crashed.drain(..).map(|(at, _)| status.at.since(at)));
    }

    /// Returns true if `status` announces the initial leader of another partition or database, rather than a failover.
    fn is_start_up(&self, record: &Record, status: &StatusChange) -> bool {
        let [first] = self.elections.as_slice() else { return false };
        let is_calm =
            |since: Time| record.effective_faults().all(|fault| !(since..=status.at).contains(&fault.at));
        let is_apart = service_of(record, first.node) != service_of(record, status.node);
        !self.is_past_start_up
            && (status.epoch <= first.epoch && is_calm(first.at) || is_apart && is_calm(Time::ZERO))
    }

    fn step_down(&mut self, at: Time, node: Peer) {
        if self.leading.remove(&node).is_some() {
            self.is_past_start_up = true;
            if self.leading.is_empty() {
                self.leaderless_since.get_or_insert(at);
            }
        }
    }

    fn crash(&mut self, at: Time, node: Peer) {
        // A deposed leader may not know it yet, and its crash causes no failover.
        let is_current = self.is_sharded || self.elections.last().is_some_and(|last| last.node == node);
        if is_current && self.leading.contains_key(&node) {
            self.crashed.push((at, node));
            self.leaderless_since.get_or_insert(at);
        }
        self.is_past_start_up = true;
        self.step_down(at, node);
    }
}
