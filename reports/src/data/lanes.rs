//! Converts a record's role changes and process events into a gapless sequence of segments (a lane) for each node.

use sim_core::records::terminology::Roles;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Entry, History, Outcome, Reason, Time};

use crate::data::infection_state::statuses;
use crate::draw::style::OutcomeKind;

/// State of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProcessState {
    /// Not yet booted, crashed, or stopped externally.
    Down,
    /// Stopped by the node itself.
    Halted,
    Paused,
    Up,
}

/// A time interval in which a node's process state, role and epoch did not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    /// Start time in nanoseconds.
    pub from: u64,
    /// End time in nanoseconds; at least `from`.
    pub to: u64,
    pub running: ProcessState,
    /// Index into [`Lanes::roles`].
    pub role: usize,
    /// The node's term, view or epoch number.
    pub epoch: u64,
}

/// One node's row in the timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lane {
    /// Node name.
    pub name: String,
    /// The node's zone; may be empty.
    pub place: String,
    /// Segments in time order, covering the whole run.
    pub segments: Vec<Segment>,
}

/// The timeline rows of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lanes {
    /// The run's length in nanoseconds; at least 1.
    pub end_ns: u64,
    /// Role names in order of first appearance. Index 0 is the empty role.
    pub roles: Vec<String>,
    /// One lane per node, by node index.
    pub lanes: Vec<Lane>,
}

/// A node's current state while its lane is being built.
struct Cursor {
    since: u64,
    running: ProcessState,
    role: usize,
    epoch: u64,
}

impl Lanes {
    /// Builds the lanes from a record. Nodes that the record leaves unnamed (in very large clusters) are called `n0`,
    /// `n1`, ….
    #[must_use]
    pub fn new(record: &Record) -> Lanes {
        let mut end_ns = end_ns(record);
        // If the run ends on a role change, such as an election, extend the axis so that the final role is visible.
        if record.statuses.last().is_some_and(|status| status.at.0 == end_ns) {
            end_ns = end_ns.saturating_add(end_ns / 30);
        }
        let lives = record.lives.iter().map(|life| life.node);
        let statuses = statuses(record);
        let named = lives.chain(statuses.iter().map(|status| status.node));
        let seen = named.filter(|node| !node.is_client()).map(|node| node.index() + 1).max().unwrap_or(0);
        let count = record.nodes.len().max(seen);
        let mut lanes: Vec<Lane> = (0..count)
            .map(|i| {
                let info = record.nodes.get(i).cloned().unwrap_or_default();
                let name = if info.name.is_empty() { format!("n{i}") } else { info.name };
                Lane { name, place: info.place, segments: Vec::new() }
            })
            .collect();
        let mut cursors: Vec<Cursor> =
            (0..count).map(|_| Cursor { since: 0, running: ProcessState::Up, role: 0, epoch: 0 }).collect();
        mark_late_starters(record, &mut cursors);
        let mut roles = vec![String::new()];
        let (mut life, mut status) = (record.lives.iter().peekable(), statuses.iter().peekable());
        loop {
            // At equal times, process events go first: a node boots, then sets its role.
            let next_life = life.peek().map(|change| change.at);
            let next_status = status.peek().map(|change| change.at);
            let Some(at) = next_life.into_iter().chain(next_status).min() else { break };
            if next_life == Some(at) {
                let Some(change) = life.next() else { break };
                if change.node.is_client() {
                    continue;
                }
                let i = change.node.index();
                cursors[i].close(&mut lanes[i], at, end_ns);
                cursors[i].apply(change.life);
            } else {
                let Some(change) = status.next() else { break };
                if change.node.is_client() {
                    continue;
                }
                let i = change.node.index();
                let role = roles.iter().position(|role| *role == change.role).unwrap_or_else(|| {
                    roles.push(change.role.clone());
                    roles.len() - 1
                });
                cursors[i].close(&mut lanes[i], at, end_ns);
                (cursors[i].role, cursors[i].epoch) = (role, change.epoch);
            }
        }
        for (lane, cursor) in lanes.iter_mut().zip(&mut cursors) {
            cursor.close(lane, Time(end_ns), end_ns);
        }
        Lanes { end_ns, roles, lanes }
    }

    /// Returns the name of the segment's role.
    #[must_use]
    pub fn role(&self, segment: &Segment) -> &str {
        &self.roles[segment.role]
    }

    /// Returns the lane index and segment for each time a node became leader, in time order.
    pub(crate) fn elections_won(&self, roles: &Roles) -> Vec<(usize, Segment)> {
        let mut won: Vec<(usize, Segment)> = Vec::new();
        for (i, lane) in self.lanes.iter().enumerate() {
            let mut before: Option<&Segment> = None;
            for segment in &lane.segments {
                let leads =
                    |s: &Segment| roles.class_of(self.role(s)).leads() && s.running != ProcessState::Down;
                let goes_on = before.is_some_and(|b| leads(b) && b.epoch == segment.epoch);
                if leads(segment) && !goes_on {
                    won.push((i, *segment));
                }
                before = Some(segment);
            }
        }
        won.sort_by_key(|(i, segment)| (segment.from, *i));
        won
    }
}

/// Marks nodes that boot late as initially down. Boots at time 0 are not recorded, so a node whose first event is a
/// boot started late.
fn mark_late_starters(record: &Record, cursors: &mut [Cursor]) {
    let mut heard = vec![false; cursors.len()];
    for change in record.lives.iter().filter(|change| !change.node.is_client()) {
        let i = change.node.index();
        if !heard[i] && change.life == ProcessEvent::Up {
            cursors[i].running = ProcessState::Down;
        }
        heard[i] = true;
    }
}

impl Cursor {
    /// Ends the current segment at `at` and starts the next.
    fn close(&mut self, lane: &mut Lane, at: Time, end_ns: u64) {
        let to = at.0.min(end_ns);
        if to <= self.since {
            return;
        }
        let segment =
            Segment { from: self.since, to, running: self.running, role: self.role, epoch: self.epoch };
        self.since = to;
        // A down node's role can still change, to show how its peers see it, for example as suspected. Such a change
        // must not split the downtime into several segments.
        let down = matches!(segment.running, ProcessState::Down | ProcessState::Halted);
        let same = |last: &Segment| {
            last.running == segment.running
                && (down || (last.role, last.epoch) == (segment.role, segment.epoch))
        };
        match lane.segments.last_mut() {
            Some(last) if same(last) => last.to = to,
            _ => lane.segments.push(segment),
        }
    }

    fn apply(&mut self, life: ProcessEvent) {
        match life {
            ProcessEvent::Up => {
                (self.role, self.epoch) = (0, 0);
                self.running = ProcessState::Up;
            }
            ProcessEvent::Resumed => self.running = ProcessState::Up,
            ProcessEvent::Crashed => self.running = ProcessState::Down,
            ProcessEvent::Halted => self.running = ProcessState::Halted,
            ProcessEvent::Paused => self.running = ProcessState::Paused,
        }
    }
}

/// Returns the run's length in nanoseconds, at least 1. Falls back to the last recorded event if the record has no end
/// time.
#[must_use]
pub fn end_ns(record: &Record) -> u64 {
    if record.ended > Time::ZERO {
        return record.ended.0;
    }
    let last = Some(end_of_history(&record.history));
    let lived = record.lives.iter().map(|life| life.at.0).max();
    let turned = record.statuses.iter().map(|status| status.at.0).max();
    last.into_iter().chain(lived).chain(turned).max().unwrap_or(0).max(1)
}

/// Returns the last timestamp in a history, in nanoseconds; at least 1.
#[must_use]
pub fn end_of_history(history: &History) -> u64 {
    history.entries.iter().map(|entry| entry.invoked.max(completion_time(entry)).0).max().unwrap_or(0).max(1)
}

/// Returns the time at which to plot an operation's completion. Operations that never completed, or were cut off by the
/// end of the run, use their invocation time. Otherwise they would all pile up at the end.
#[must_use]
pub fn completion_time(entry: &Entry) -> Time {
    let cut_off = entry.outcome == Outcome::Failed(Reason::EndOfRun);
    if entry.completed == Time::NEVER || cut_off { entry.invoked } else { entry.completed }
}

/// Classifies an operation's outcome as ok, failed or unknown.
#[must_use]
pub fn outcome_kind(entry: &Entry) -> OutcomeKind {
    match entry.outcome {
        Outcome::Ok(_) => OutcomeKind::Ok,
        Outcome::Failed(_) => OutcomeKind::Failed,
        Outcome::Unknown(_) => OutcomeKind::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::{ProcessChange, ProcessEvent, Record};
    use sim_core::{Peer, StatusChange, Time};

    use super::{Lanes, ProcessState};

    fn record() -> Record {
        let node = Peer::node(0);
        let life = |at, life| ProcessChange { at: Time(at), node, life };
        let status = |at, role: &str, epoch| StatusChange { at: Time(at), node, role: role.into(), epoch };
        let mut record = Record::default();
        record.ended = Time(100);
        record.lives =
            vec![life(40, ProcessEvent::Crashed), life(40, ProcessEvent::Up), life(90, ProcessEvent::Paused)];
        record.statuses = vec![status(0, "follower", 1), status(20, "leader", 2), status(40, "follower", 2)];
        record
    }

    #[test]
    fn a_node_that_restarts_in_an_instant_has_no_hole() {
        let lanes = Lanes::new(&record());
        let actual: Vec<String> = lanes.lanes[0]
            .segments
            .iter()
            .map(|s| format!("{}-{} {:?} {} {}", s.from, s.to, s.running, lanes.role(s), s.epoch))
            .collect();
        assert_eq!(
            actual,
            ["0-20 Up follower 1", "20-40 Up leader 2", "40-90 Up follower 2", "90-100 Paused follower 2"]
        );
        assert_eq!(lanes.elections_won(&super::Roles::default()).len(), 1);
    }

    #[test]
    fn the_event_that_ends_a_run_is_seen() {
        let mut ended = record();
        ended.ended = Time(60);
        ended.lives.clear();
        let status =
            |at, role: &str| StatusChange { at: Time(at), node: Peer::node(0), role: role.into(), epoch: 3 };
        ended.statuses = vec![status(0, "follower"), status(60, "leader")];
        let lanes = Lanes::new(&ended);
        assert_eq!(lanes.elections_won(&super::Roles::default()).len(), 1);
        assert_eq!(lanes.lanes[0].segments.last().map(|s| (s.from, s.to)), Some((60, 62)));
    }

    #[test]
    fn what_lies_beyond_the_end_is_left_out() {
        let mut early = record();
        early.ended = Time(30);
        let lanes = Lanes::new(&early);
        assert_eq!(lanes.lanes[0].segments.last().map(|s| (s.to, s.running)), Some((30, ProcessState::Up)));
    }

    #[test]
    fn a_downtime_is_one_whatever_others_hold_of_the_node() {
        let mut watched = record();
        let life = |at, life| ProcessChange { at: Time(at), node: Peer::node(0), life };
        watched.lives = vec![life(40, ProcessEvent::Crashed), life(90, ProcessEvent::Up)];
        watched.statuses.retain(|status| status.at.0 < 40);
        let role = "suspected by someone".to_string();
        watched.statuses.push(StatusChange { at: Time(60), node: Peer::node(0), role, epoch: 0 });
        let lanes = Lanes::new(&watched);
        let down: Vec<(u64, u64)> = lanes.lanes[0]
            .segments
            .iter()
            .filter(|s| s.running == ProcessState::Down)
            .map(|s| (s.from, s.to))
            .collect();
        assert_eq!(down, [(40, 90)]);
    }
}
