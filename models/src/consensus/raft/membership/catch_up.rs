//! Catch-up of new servers before they become voters (dissertation §4.2.1).
//!
//! Catch-up proceeds in rounds. A round ends when the server has every entry that the leader had at the round's start.
//! A round is short if it takes less than an election timeout. After a short round, the server is close enough not to
//! delay commits.
//!
//! The dissertation uses a fixed number of rounds, such as 10, of which the last must be short. Here the server is
//! promoted after the first short round, unless the round in progress has already become long. The change is aborted
//! after 10 consecutive long rounds.

use sim_core::{Peer, SimDuration, Time};

use super::Membership;
use super::admin::Action;
use crate::consensus::raft::log::entry::Index;
use crate::consensus::raft::node::RaftNode;

/// Number of consecutive long catch-up rounds after which a membership change is aborted.
const MAX_SLOW_ROUNDS: u32 = 10;

/// Number of election timeouts without a reply from a new server after which a membership change is aborted.
const MAX_SILENT_TIMEOUTS: f64 = 10.0;

/// A learner's progress in catching up with the leader's log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CatchUp {
    /// Log index that ends the current round.
    goal: Index,
    /// Start time of the current round.
    since: Time,
    /// Whether the previous round finished within an election timeout.
    last_round_short: bool,
    /// Number of consecutive long rounds since an admin command began waiting for this learner.
    slow_rounds: u32,
}

/// An admin command's wait for learners to catch up.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CatchUpWait {
    /// Number of admin commands that were completed when the wait began. This number identifies the command that waits.
    lines_done: u32,
    since: Time,
}

/// Catch-up status of the learners that are to become voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CatchUpStatus {
    /// All learners have caught up.
    CaughtUp,
    /// Some learners are still catching up.
    InProgress,
    /// A learner is too slow or unreachable.
    Failed,
}

impl CatchUp {
    /// Starts the first round, which ends at index `goal`.
    pub(crate) fn new(goal: Index, since: Time) -> CatchUp {
        CatchUp { goal, since, last_round_short: false, slow_rounds: 0 }
    }

    /// Records that the learner's log matches the leader's up to index `matched`. If that ends the round, starts a new
    /// round whose goal is index `last`.
    pub(crate) fn on_matched(&mut self, matched: Index, last: Index, now: Time, timeout: SimDuration) {
        if matched < self.goal {
            return;
        }
        self.last_round_short = now.since(self.since) <= timeout;
        (self.goal, self.since) = (last, now);
        self.slow_rounds = if self.last_round_short { 0 } else { self.slow_rounds.saturating_add(1) };
    }

    /// Returns whether the previous round was short and the current round is still within `timeout`.
    fn has_caught_up(&self, now: Time, timeout: SimDuration) -> bool {
        self.last_round_short && now.since(self.since) <= timeout
    }
}

impl RaftNode {
    /// Returns the catch-up status of `learners`, on which admin command number `lines_done` is waiting.
    pub(crate) fn catch_up_status(&mut self, learners: &[Peer], lines_done: u32, now: Time) -> CatchUpStatus {
        let timeout = self.mean_election_timeout();
        let Some(leading) = self.leading.as_mut() else { return CatchUpStatus::InProgress };
        let known = leading.catch_up_wait.filter(|trial| trial.lines_done == lines_done);
        let trial = *leading.catch_up_wait.insert(known.unwrap_or(CatchUpWait { lines_done, since: now }));
        let mut all = CatchUpStatus::CaughtUp;
        for peer in learners {
            let Some((_, progress)) = leading.progress_of_mut(*peer) else {
                return CatchUpStatus::InProgress;
            };
            let Some(chase) = &mut progress.catch_up else { continue };
            if known.is_none() {
                chase.slow_rounds = 0;
            }
            if chase.has_caught_up(now, timeout) {
                continue;
            }
            let is_slow = chase.slow_rounds >= MAX_SLOW_ROUNDS && !chase.last_round_short;
            let heard = progress.last_heard.max(trial.since);
            if is_slow || now.since(heard) >= timeout.times(MAX_SILENT_TIMEOUTS) {
                return CatchUpStatus::Failed;
            }
            all = CatchUpStatus::InProgress;
        }
        all
    }

    /// Returns the membership `now` with `learners` removed. Keeps any of them that an earlier `AddLearner` command
    /// added.
    pub(crate) fn without_learners(&self, learners: &[Peer], now: &Membership) -> Membership {
        let done = self.shared.raft.admin.iter().take(now.lines_done as usize);
        let permanent: Vec<Peer> = done
            .filter_map(|command| match command.action {
                Action::AddLearner(node) => Some(self.shared.members[node as usize]),
                _ => None,
            })
            .collect();
        let mut left = now.clone();
        left.learners.retain(|peer| !learners.contains(peer) || permanent.contains(peer));
        left
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::CatchUp;

    #[test]
    fn a_round_is_short_or_long_and_stays_so_for_a_time_out() {
        let (timeout, at) = (SimDuration::ms(225), |ms: u64| Time::ZERO + SimDuration::ms(ms));
        let mut chase = CatchUp::new(7, at(0));
        chase.on_matched(6, 9, at(10), timeout);
        assert_eq!((chase.slow_rounds, chase.has_caught_up(at(10), timeout)), (0, false));
        chase.on_matched(7, 9, at(300), timeout);
        assert_eq!((chase.slow_rounds, chase.has_caught_up(at(300), timeout)), (1, false));
        chase.on_matched(9, 12, at(500), timeout);
        assert_eq!((chase.slow_rounds, chase.has_caught_up(at(725), timeout)), (0, true));
        assert!(!chase.has_caught_up(at(726), timeout));
        chase.on_matched(12, 12, at(9_000), timeout);
        assert!(!chase.has_caught_up(at(9_000), timeout));
    }
}
