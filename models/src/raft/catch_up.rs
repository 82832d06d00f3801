//! Catch-up of new servers before they become voters (dissertation §4.2.1).
//!
//! Catch-up proceeds in rounds. A round ends when the server has every entry that the leader had at the round's start.
//! After a round shorter than an election timeout, the server is close enough not to delay commits.
//!
//! The dissertation uses a fixed number of rounds, such as 10, of which the last must be short. Here the first short
//! round suffices, provided the current round is still short at promotion. The change is aborted after 10 consecutive
//! long rounds.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::time::{Span, Time};

use super::admin::Action;
use super::entry::Index;
use super::membership::Membership;
use super::node::RaftNode;

/// Number of consecutive long catch-up rounds after which a membership change is aborted.
const ROUNDS_MAX: u32 = 10;

/// Number of election timeouts without a reply from a new server after which a membership change is aborted.
const UNHEARD_TIMEOUTS: f64 = 10.0;

/// A learner's progress in catching up with the leader's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chase {
    /// Log index that ends the current round.
    goal: Index,
    /// Start time of the current round.
    since: Time,
    /// Whether the previous round finished within an election timeout.
    short: bool,
    /// Number of consecutive long rounds since an admin command began waiting for this learner.
    rounds: u32,
}

/// An admin command's wait for learners to catch up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Trial {
    /// Number of admin commands completed when the wait began; identifies the waiting command.
    lines_done: u32,
    since: Time,
}

/// Catch-up status of the learners that are to become voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trials {
    /// All learners have caught up.
    Passed,
    /// Some learners are still catching up.
    UnderWay,
    /// A learner is too slow or unreachable.
    Hopeless,
}

impl Chase {
    /// Starts the first round, which ends at index `goal`.
    pub(super) fn new(goal: Index, since: Time) -> Chase {
        Chase { goal, since, short: false, rounds: 0 }
    }

    /// Records that the learner matches up to `matched`. If that ends the round, starts a new round ending at `last`.
    pub(super) fn reached(&mut self, matched: Index, last: Index, now: Time, timeout: Span) {
        if matched < self.goal {
            return;
        }
        self.short = now.since(self.since) <= timeout;
        (self.goal, self.since) = (last, now);
        self.rounds = if self.short { 0 } else { self.rounds.saturating_add(1) };
    }

    /// Returns whether the previous round was short and the current round is still within `timeout`.
    fn has_caught_up(&self, now: Time, timeout: Span) -> bool {
        self.short && now.since(self.since) <= timeout
    }
}

impl RaftNode {
    /// Returns the catch-up status of `learners`, on which admin command number `lines_done` is waiting.
    pub(super) fn try_learners(&mut self, learners: &[Peer], lines_done: u32, now: Time) -> Trials {
        let timeout = self.usual_timeout();
        let Some(leading) = self.leading.as_mut() else { return Trials::UnderWay };
        let known = leading.trial.filter(|trial| trial.lines_done == lines_done);
        let trial = *leading.trial.insert(known.unwrap_or(Trial { lines_done, since: now }));
        let mut all = Trials::Passed;
        for peer in learners {
            let Some((_, progress)) = leading.of_mut(*peer) else { return Trials::UnderWay };
            let Some(chase) = &mut progress.chase else { continue };
            if known.is_none() {
                chase.rounds = 0;
            }
            if chase.has_caught_up(now, timeout) {
                continue;
            }
            let is_slow = chase.rounds >= ROUNDS_MAX && !chase.short;
            let heard = progress.heard.max(trial.since);
            if is_slow || now.since(heard) >= timeout.times(UNHEARD_TIMEOUTS) {
                return Trials::Hopeless;
            }
            all = Trials::UnderWay;
        }
        all
    }

    /// Returns the membership without `learners`, except those that an earlier `AddLearner` command added.
    pub(super) fn dismiss(&self, learners: &[Peer], now: &Membership) -> Membership {
        let done = self.shared.raft.admin.iter().take(now.lines_done as usize);
        let asked: Vec<Peer> = done
            .filter_map(|line| match line.action {
                Action::AddLearner(node) => Some(self.shared.members[node as usize]),
                _ => None,
            })
            .collect_vec();
        let mut left = now.clone();
        left.learners.retain(|peer| !learners.contains(peer) || asked.contains(peer));
        left
    }
}

#[cfg(test)]
mod tests {
    use super::Chase;
    use sim_core::time::{Span, Time};

    #[test]
    fn a_round_is_short_or_long_and_stays_so_for_a_time_out() {
        let (timeout, at) = (Span::ms(225), |ms: u64| Time::ZERO + Span::ms(ms));
        let mut chase = Chase::new(7, at(0));
        chase.reached(6, 9, at(10), timeout);
        assert_eq!((chase.rounds, chase.has_caught_up(at(10), timeout)), (0, false));
        chase.reached(7, 9, at(300), timeout);
        assert_eq!((chase.rounds, chase.has_caught_up(at(300), timeout)), (1, false));
        chase.reached(9, 12, at(500), timeout);
        assert_eq!((chase.rounds, chase.has_caught_up(at(725), timeout)), (0, true));
        assert!(!chase.has_caught_up(at(726), timeout));
        chase.reached(12, 12, at(9_000), timeout);
        assert!(!chase.has_caught_up(at(9_000), timeout));
    }
}
