//! Leadership metrics: elections, failovers and time without a leader. The start-up of a run counts neither as a
//! failover nor as leaderless time. A leader is lost when it crashes or stalls, and `stalls` finds the latter.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::records::terminology::Roles;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Peer, RoleClass, StatusChange, Time};

use super::stalls::{self, StallChange};
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::services::service_of;
use crate::metric::spans::Spans;
use crate::metric::unfinished::Measured;

const ELECTIONS: Quantity = Quantity::new(Kind::Leadership, Unit::Count);
const FIRST_TIME: Quantity = Quantity::new(Kind::FirstElection, Unit::Milliseconds(Unended::AtAge));
const FIRST_EPOCH: Quantity = Quantity::new(Kind::FirstElection, Unit::Steps(Unended::AtAge));
const GAP: Quantity = Quantity::new(Kind::Leadership, Unit::Milliseconds(Unended::AtAge));
const GAP_SHARE: Quantity = Quantity::new(Kind::Leadership, Unit::Share);
const FAILOVER: Quantity = Quantity::new(Kind::Recovery, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    ELECTIONS
        .less("elections_won", "number of times that a node became leader; the first leaders count as one"),
    ELECTIONS
        .less("leader_changes", "number of times that leadership moved to another node after the start-up"),
    FIRST_TIME.less("leader_first_ms", "time until the first leader"),
    GAP.less("leaderless_ms_longest", "longest time without a leader that can serve, after the start-up"),
    FIRST_EPOCH.less(
        "leader_first_epoch",
        "term, view or ballot of the first leader; 1 if the first election succeeded",
    ),
    FAILOVER.less(
        "failover_ms_mean",
        "mean time from a leader's crash, pause or isolation until a node leads again",
    ),
    FAILOVER.less(
        "failover_ms_max",
        "longest time from a leader's crash, pause or isolation until a node leads again",
    ),
    GAP_SHARE
        .less("leaderless_share", "share of the time without a leader that can serve, after the start-up"),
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

/// Returns the intervals without a leader that can serve, including start-up. Empty if no node ever led.
#[must_use]
pub fn leaderless(record: &Record) -> Vec<(Time, Time)> {
    let leadership = Leadership::with_stalls(record);
    let start_up = leadership.elections.first().map(|first| (Time::ZERO, first.at));
    let last = leadership.leaderless_since.map(|from| (from, record.ended));
    start_up.into_iter().chain(leadership.leaderless).chain(last).collect()
}

/// Returns whether any node became leader, or tried to.
pub(super) fn has_elections(record: &Record) -> bool {
    let roles = Roles::of(record);
    let elects = |class: RoleClass| {
        matches!(class, RoleClass::Leader | RoleClass::Coordinator) || class.is_in_election()
    };
    record.statuses.iter().any(|status| elects(roles.class_of(&status.role)))
}

/// Returns the time of each election.
pub(crate) fn elections(record: &Record) -> Vec<Time> {
    Leadership::of(record).elections.iter().map(|election| election.at).collect()
}

pub(crate) fn measure(record: &Record, measured: &mut Measured) {
    let Leadership { elections, changes, leaderless, leaderless_since, mut failovers, lost, .. } =
        Leadership::with_stalls(record);
    let Some(first) = elections.first() else { return measure_endless_election(record, measured) };
    // If the first election had to wait for a fault to end, the start-up is over when that fault begins.
    let is_over = |until: Option<Time>| until.is_some_and(|until| until <= first.at);
    let held_up =
        record.effective_faults().find(|fault| is_over(fault.until)).map(|fault| (fault.at, first.at));
    let start = held_up.map_or(first.at, |(from, _)| from);
    let ended = held_up.iter().chain(&leaderless).map(|(from, until)| until.since(*from)).collect();
    let gaps = Spans { ended, open: leaderless_since.iter().map(|from| record.ended.since(*from)).collect() };
    measured.put("elections_won", elections.len() as f64, true);
    measured.put("leader_changes", changes as f64, true);
    measured.put("leader_first_ms", first.at.since(Time::ZERO).as_ms_f64(), true);
    measured.put("leader_first_epoch", first.epoch as f64, true);
    measured.put("leaderless_ms_longest", 0.0, true);
    gaps.put_max("leaderless_ms_longest", measured);
    let without: u64 = gaps.ended.iter().chain(&gaps.open).map(|gap| gap.0).sum();
    measured.put("leaderless_share", without as f64 / record.ended.since(start).0.max(1) as f64, true);
    failovers.open.extend(lost.iter().map(|(at, _)| record.ended.since(*at)));
    failovers.put_mean("failover_ms_mean", measured);
    failovers.put_max("failover_ms_max", measured);
}

/// Records the metrics of a run without a leader, if its nodes tried to elect one.
fn measure_endless_election(record: &Record, measured: &mut Measured) {
    let roles = Roles::of(record);
    let campaigns = record.statuses.iter().filter(|status| roles.class_of(&status.role).is_in_election());
    let Some(epoch) = campaigns.map(|status| status.epoch).max() else { return };
    let age = record.ended.since(Time::ZERO).as_ms_f64();
    measured.put("leader_first_ms", age, false);
    measured.put("leader_first_epoch", epoch.max(1) as f64, false);
    measured.put("leaderless_ms_longest", age, false);
    measured.put("leaderless_share", 1.0, true);
}

/// Returns the class of the roles that count as leaders in a run.
fn leading_class(record: &Record, roles: &Roles) -> RoleClass {
    let has_leaders = record.statuses.iter().any(|status| roles.class_of(&status.role) == RoleClass::Leader);
    if has_leaders { RoleClass::Leader } else { RoleClass::Coordinator }
}

/// The history of leadership in a run. A node is a leader from when it reports a leader role until it reports another
/// role or goes down.
#[derive(Default)]
struct Leadership<'r> {
    elections: Vec<&'r StatusChange>,
    changes: u64,
    /// Intervals without a leader that have ended, after the first election.
    leaderless: Vec<(Time, Time)>,
    failovers: Spans,
    /// The current leaders, with their epochs.
    leading: BTreeMap<Peer, u64>,
    /// True if the run began with several leaders, one per shard of the data.
    is_sharded: bool,
    /// True once a leader has stepped down or any node has crashed.
    is_past_start_up: bool,
    /// Start of the current leaderless interval, if any.
    leaderless_since: Option<Time>,
    /// Leaders that crashed or stalled since the last election, and have not resumed.
    lost: Vec<(Time, Peer)>,
    stalled: BTreeSet<Peer>,
}

impl<'r> Leadership<'r> {
    /// Returns the history without stalls, which do not matter to the elections.
    fn of(record: &'r Record) -> Leadership<'r> {
        let roles = Roles::of(record);
        Leadership::replay(record, &roles, leading_class(record, &roles), &[])
    }

    fn with_stalls(record: &'r Record) -> Leadership<'r> {
        let roles = Roles::of(record);
        let leading = leading_class(record, &roles);
        Leadership::replay(record, &roles, leading, &stalls::changes(record, &roles, leading))
    }

    fn replay(
        record: &'r Record,
        roles: &Roles,
        leading: RoleClass,
        mut stalls: &[StallChange],
    ) -> Leadership<'r> {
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
                leadership.crash(crash.at, crash.node, &mut stalls);
            }
            leadership.apply_stalls(&mut stalls, status.at);
            if roles.class_of(&status.role) == leading {
                leadership.claim(record, status);
            } else {
                leadership.step_down(status.at, status.node);
            }
        }
        crashes.for_each(|crash| leadership.crash(crash.at, crash.node, &mut stalls));
        leadership.apply_stalls(&mut stalls, Time::NEVER);
        leadership
    }

    /// Applies and removes the changes before `until`. A node that resumes may step down at once, so a change comes
    /// after the other events of its instant.
    fn apply_stalls(&mut self, changes: &mut &[StallChange], until: Time) {
        let (due, later) = changes.split_at(changes.partition_point(|change| change.at < until));
        *changes = later;
        for &StallChange { at, node, is_stalled } in due {
            if is_stalled {
                self.stalled.insert(node);
                self.lose(at, node);
                continue;
            }
            self.stalled.remove(&node);
            if self.is_current(node) {
                self.regain(at, self.is_sharded.then_some(node));
            }
        }
    }

    /// A deposed leader may not know it yet, and its loss causes no failover.
    fn is_current(&self, node: Peer) -> bool {
        let is_latest = self.is_sharded || self.elections.last().is_some_and(|last| last.node == node);
        is_latest && self.leading.contains_key(&node)
    }

    fn lose(&mut self, at: Time, node: Peer) {
        let is_lost = self.lost.iter().any(|(_, lost)| *lost == node || !self.is_sharded);
        if self.is_current(node) && !is_lost {
            self.lost.push((at, node));
            self.leaderless_since.get_or_insert(at);
        }
    }

    /// Ends the failover of one lost leader, or of all.
    fn regain(&mut self, at: Time, only: Option<Peer>) {
        let ended = self.lost.extract_if(.., |(_, node)| only.is_none_or(|only| only == *node));
        self.failovers.ended.extend(ended.map(|(from, _)| at.since(from)));
        if self.lost.is_empty() {
            self.leaderless.extend(self.leaderless_since.take().map(|from| (from, at)));
        }
    }

    fn claim(&mut self, record: &Record, status: &'r StatusChange) {
        let before = self.leading.insert(status.node, status.epoch);
        // If a node that already leads reports a new epoch, that is normally a reconfiguration, not an election. With
        // sharded leadership, it means that the node took over another shard.
        if before.is_some_and(|epoch| !self.is_sharded || epoch >= status.epoch) {
            // A deposed leader that never stepped down can take the place of a lost one.
            if !self.is_current(status.node) && before < Some(status.epoch) {
                self.regain(status.at, None);
            }
            return;
        }
        if before.is_none() && self.is_start_up(record, status) {
            self.is_sharded = true;
            return;
        }
        let moved = match self.lost.as_slice() {
            _ if !self.is_sharded => self.elections.last().is_some_and(|last| last.node != status.node),
            lost => lost.iter().all(|(_, node)| *node != status.node),
        };
        self.changes += u64::from(moved);
        self.elections.push(status);
        // A node that boots at the last instant, when the faults heal, has served nobody.
        let is_too_late = record.healed == Some(status.at) && status.at == record.ended;
        if self.stalled.contains(&status.node) {
            self.lose(status.at, status.node);
        } else if !is_too_late {
            self.regain(status.at, None);
        }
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

    fn crash(&mut self, at: Time, node: Peer, stalls: &mut &[StallChange]) {
        self.apply_stalls(stalls, at);
        self.lose(at, node);
        self.is_past_start_up = true;
        self.step_down(at, node);
    }
}
