//! Failover: when the lock is free, each database polls the others for their log positions, and the most up-to-date
//! database requests the lock.
//!
//! A fenced primary serves no client after its lease expires. So positions polled after the expiry cover every
//! acknowledged write that was replicated.

use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::config::{Fencing, Replication};
use super::database::{Ctx, Database, Shared, patience};
use super::message::{Message, Timer};
use crate::kit::replicated_log::Position;
use crate::lease::{Lock, Token};

/// A candidate's state during a failover: the log positions reported so far.
#[derive(Debug)]
pub(super) struct Race {
    /// Token of the expired lease.
    token: Token,
    positions: SortedMap<Peer, Position>,
}

/// Returns whether a database may request the lock. It must have enough positions, be the most up to date, and lag the
/// old primary's `report` by at most `maximum_lag_on_failover`.
fn may_lead(
    settings: &Replication,
    databases: u32,
    own: Position,
    others: &SortedMap<Peer, Position>,
    report: u64,
) -> bool {
    let is_known = others.len() as u32 + 1 >= settings.commit.electors(databases);
    let is_furthest = others.values().all(|other| *other <= own);
    is_known && is_furthest && report.saturating_sub(own.index) <= settings.maximum_lag_on_failover
}

impl Database {
    /// Handles the sentinels' announcement of the primary: promotes, demotes or reconnects this database.
    pub(super) fn on_appointment(&mut self, lock: Lock, ctx: &mut Ctx<'_>) {
        if lock.token < self.claim.token() {
            return;
        }
        self.claim.adopt(lock);
        match (lock.holder == Some(self.me), self.leading.is_some()) {
            (true, false) if lock.token > self.epoch => self.promote(ctx),
            (false, true) => self.demote(ctx),
            _ => self.connect(ctx),
        }
    }

    /// Returns whether the sentinels consider this database the primary although it is not acting as primary.
    pub(super) fn is_suspended(&self) -> bool {
        let is_appointed = self.claim.lock().holder == Some(self.me);
        self.shared.settings.sentinels > 0 && is_appointed && self.leading.is_none()
    }

    /// Runs the control loop: the primary refreshes its lease, and replicas poll the lock.
    pub(super) fn tick(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.settings.sentinels > 0 {
            // Sentinels push their announcements, so there is nothing to poll.
            return;
        }
        if self.leading.is_none() {
            return self.claim.watch(ctx);
        }
        let Replication { fencing, retry_timeout, .. } = self.shared.settings;
        if fencing != Fencing::None && self.claim.silence(ctx.now()) >= retry_timeout {
            return self.demote(ctx);
        }
        self.claim.refresh(self.log.end(), ctx);
    }

    /// Starts a failover election by polling the other databases for their log positions.
    pub(super) fn run(&mut self, ctx: &mut Ctx<'_>) {
        if self.race.is_some() || self.leading.is_some() {
            return;
        }
        let token = self.claim.token();
        self.race = Some(Race { token, positions: SortedMap::new() });
        self.others().for_each(|peer| ctx.send(peer, Message::Poll { token }));
        ctx.arm(Timer::Polled, patience(&self.shared.settings));
        if self.shared.databases == 1 {
            self.decide(ctx);
        }
    }

    /// Records another database's log position, and decides the election once all have replied.
    pub(super) fn on_polled(&mut self, from: Peer, token: Token, last: Position, ctx: &mut Ctx<'_>) {
        let Some(race) = self.race.as_mut().filter(|race| race.token == token) else { return };
        race.positions.insert(from, last);
        if race.positions.len() as u32 + 1 == self.shared.databases {
            self.decide(ctx);
        }
    }

    /// Ends the poll, and requests the lock if this database qualifies as primary.
    pub(super) fn decide(&mut self, ctx: &mut Ctx<'_>) {
        let Some(race) = self.race.take() else { return };
        ctx.disarm(Timer::Polled);
        let lock = self.claim.lock();
        if race.token != lock.token || !lock.is_free_for(self.me) {
            return;
        }
        let own = self.log.last();
        if self.handed_over == Some(lock.token) && race.positions.values().any(|other| *other == own) {
            // After a switchover, leave the lock to an equally up-to-date replica and check again later.
            return;
        }
        let Shared { settings, databases } = &*self.shared;
        if may_lead(settings, *databases, own, &race.positions, lock.report) {
            self.claim.acquire(ctx);
        } else if lock.holder == Some(self.me) {
            // This database was the primary, but lost writes in a restart.
            self.claim.release(ctx);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::sorted::SortedMap;

    use super::may_lead;
    use crate::kit::replicated_log::Position;
    use crate::replication::config::{Commit, Replication};
    use sim_core::peer::Peer;

    #[test]
    fn only_the_furthest_leads_and_only_if_it_knows_enough() {
        let check = |commit, others: &[(u64, u64)], report, expected| {
            let settings = Replication { commit, maximum_lag_on_failover: 10, ..Replication::default() };
            let position = |(epoch, index): &(u64, u64)| Position { epoch: *epoch, index: *index };
            let others: SortedMap<Peer, Position> =
                (1..).map(Peer::node).zip(others.iter().map(position)).collect();
            let found = may_lead(&settings, 5, Position { epoch: 2, index: 50 }, &others, report);
            assert_eq!(found, expected, "{commit:?} {others:?} {report}");
        };
        let synchronous = |replicas| Commit::Synchronous { replicas };
        check(Commit::Asynchronous, &[], 60, true);
        check(Commit::Asynchronous, &[], 61, false);
        check(Commit::Asynchronous, &[(1, 90)], 0, true);
        check(Commit::Asynchronous, &[(2, 51)], 0, false);
        check(Commit::Asynchronous, &[(3, 1)], 0, false);
        // Each write reaches three of the five databases.
        check(synchronous(2), &[(2, 50)], 50, false);
        check(synchronous(2), &[(2, 50), (2, 49)], 50, true);
        check(synchronous(4), &[], 50, true);
    }
}
