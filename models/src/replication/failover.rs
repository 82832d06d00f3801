//! Failover: when the lock is free, each database asks the others for their positions, and the one that is furthest asks for
//! the lock.
//!
//! The old primary answers no client after the end of its lease, if it is fenced. So a position that is asked for after
//! that covers every write that clients were told of.

use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::config::{Fencing, Replication};
use super::database::{Ctx, Database, Shared, patience};
use super::message::{Message, Timer};
use crate::kit::replicated_log::Position;
use crate::lease::{Lock, Token};

/// What a candidate knows.
#[derive(Debug)]
pub(super) struct Race {
    /// Token of the lease that has ended.
    token: Token,
    positions: SortedMap<Peer, Position>,
}

/// Whether a database may ask for the lock, given its own position, those of others, and the old primary's last report.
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
    /// Sentinels say who leads.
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

    /// Whether sentinels take it for the primary, and it does not lead.
    pub(super) fn is_suspended(&self) -> bool {
        let is_appointed = self.claim.lock().holder == Some(self.me);
        self.shared.settings.sentinels > 0 && is_appointed && self.leading.is_none()
    }

    /// The primary refreshes its lease; all others look whether there is one.
    pub(super) fn tick(&mut self, ctx: &mut Ctx<'_>) {
        if self.shared.settings.sentinels > 0 {
            // They come by themselves.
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

    /// The lock is free: asks all others for their positions.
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

    /// Another database says how far it is.
    pub(super) fn on_polled(&mut self, from: Peer, token: Token, last: Position, ctx: &mut Ctx<'_>) {
        let Some(race) = self.race.as_mut().filter(|race| race.token == token) else { return };
        race.positions.insert(from, last);
        if race.positions.len() as u32 + 1 == self.shared.databases {
            self.decide(ctx);
        }
    }

    /// All have answered, or had the time to.
    pub(super) fn decide(&mut self, ctx: &mut Ctx<'_>) {
        let Some(race) = self.race.take() else { return };
        ctx.disarm(Timer::Polled);
        let lock = self.claim.lock();
        if race.token != lock.token || !lock.is_free_for(self.me) {
            return;
        }
        let own = self.log.last();
        if self.handed_over == Some(lock.token) && race.positions.values().any(|other| *other == own) {
            // Another one is to lead, and this one looks again later.
            return;
        }
        let Shared { settings, databases } = &*self.shared;
        if may_lead(settings, *databases, own, &race.positions, lock.report) {
            self.claim.acquire(ctx);
        } else if lock.holder == Some(self.me) {
            // It was the primary before it restarted, and lost something with its disk.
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
        // Of five databases, three have each write.
        check(synchronous(2), &[(2, 50)], 50, false);
        check(synchronous(2), &[(2, 50), (2, 49)], 50, true);
        check(synchronous(4), &[], 50, true);
    }
}
