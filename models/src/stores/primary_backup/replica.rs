//! The replica role: copies the primary's log, confirms the entries, and replays them.

use std::sync::Arc;

use sim_core::{Peer, SimDuration};

use super::config::Confirm;
use super::database::{Ctx, Database};
use super::message::{Message, Timer};
use crate::kit::KvStore;
use crate::kit::replicated_log::{Entry, Position};

impl Database {
    /// Requests the log from the lock holder, unless replication has already started.
    pub(super) fn connect(&mut self, ctx: &mut Ctx<'_>) {
        let lock = self.claim.lock();
        if let Some(primary) = lock.holder.filter(|holder| *holder != self.me)
            && self.matched.is_none()
        {
            ctx.send(primary, Message::Missing { epoch: lock.token, history: self.log.history() });
        }
    }

    /// Handles log entries from a primary.
    pub(super) fn on_append(
        &mut self,
        from: Peer,
        epoch: u64,
        after: Position,
        entries: Vec<Arc<Entry>>,
        ctx: &mut Ctx<'_>,
    ) {
        if epoch < self.epoch {
            return;
        }
        if self.primary != Some(from) || epoch > self.epoch {
            self.follow(from, epoch, ctx);
        }
        if self.log.position(after.index) == Some(after) {
            let end = self.log.end();
            self.append_from_primary(after.index, entries, ctx);
            while let Some(next) =
                self.out_of_order.first_entry().filter(|next| Some(*next.key()) <= self.matched)
            {
                let (after, entries) = next.remove_entry();
                self.append_from_primary(after, entries, ctx);
            }
            if self.log.end() == end || self.shared.settings.ack_at == Confirm::Received {
                // Resend the confirmation, in case the previous one was lost.
                self.confirmed = 0;
                self.on_progress(ctx);
            }
        } else if self.matched.is_some() {
            self.out_of_order.insert(after.index, entries);
        } else {
            ctx.send(from, Message::Missing { epoch, history: self.log.history() });
        }
    }

    /// Starts following a new primary, stepping down first if necessary.
    fn follow(&mut self, primary: Peer, epoch: u64, ctx: &mut Ctx<'_>) {
        assert!(epoch >= self.epoch);
        self.demote(ctx);
        (self.primary, self.epoch) = (Some(primary), epoch);
        (self.matched, self.confirmed) = (None, 0);
        self.out_of_order.clear();
        ctx.status("replica", epoch);
    }

    /// Appends the entries that follow index `after`, rewinding any conflicting local entries.
    fn append_from_primary(&mut self, after: u64, entries: Vec<Arc<Entry>>, ctx: &mut Ctx<'_>) {
        let end = after + entries.len() as u64;
        let mut is_new = false;
        for (entry, index) in entries.into_iter().zip(after + 1..) {
            match self.log.position(index) {
                Some(local) if local.epoch == entry.epoch => continue,
                Some(_) => self.rewind(index - 1, ctx),
                None => {}
            }
            self.append(entry, ctx);
            is_new = true;
        }
        if is_new {
            self.journal.wait(self.log.end(), ctx);
        }
        self.matched = self.matched.max(Some(end));
    }

    /// Removes all entries after index `to`, as `pg_rewind` does on a former primary. The model charges no time for
    /// this.
    fn rewind(&mut self, to: u64, ctx: &mut Ctx<'_>) {
        assert!(to < self.log.end());
        let writes = self.log.truncate(to);
        ctx.mark("log rewound");
        ctx.measure("writes rewound", i64::try_from(writes).unwrap_or(i64::MAX));
        self.durable = self.durable.min(to);
        self.journal.waiting().for_each(|end| *end = to.min(*end));
        if self.applied > to {
            (self.machine, self.applied) = (KvStore::new(true), 0);
            self.apply(to);
        }
    }

    /// Sends the primary a confirmation if more entries have reached the stage that `ack_at` requires.
    pub(super) fn confirm(&mut self, ctx: &mut Ctx<'_>) {
        let (Some(matched), Some(primary)) = (self.matched, self.primary) else { return };
        let index = match self.shared.settings.ack_at {
            Confirm::Received => matched,
            Confirm::Stored => matched.min(self.durable),
            Confirm::Applied => matched.min(self.applied),
        };
        if index > self.confirmed {
            self.confirmed = index;
            ctx.send(primary, Message::Confirm { epoch: self.epoch, index });
        }
    }

    /// Replays durable entries: immediately if replay takes no time, otherwise one entry per timer.
    pub(super) fn replay(&mut self, ctx: &mut Ctx<'_>) {
        let cost = self.shared.settings.replay_time;
        if cost == SimDuration::ZERO {
            self.apply(self.durable);
            self.on_progress(ctx);
        } else if self.applied < self.durable && !self.is_replaying {
            self.is_replaying = true;
            let takes = ctx.slowed(cost);
            ctx.arm(Timer::Replay, takes);
        }
    }

    /// Applies the entry whose replay time has elapsed, and starts replaying the next.
    pub(super) fn on_replayed(&mut self, ctx: &mut Ctx<'_>) {
        self.is_replaying = false;
        if self.leading.is_none() && self.applied < self.durable {
            self.apply(self.applied + 1);
            self.on_progress(ctx);
            self.replay(ctx);
        }
    }

    /// Serves waiting reads and confirms progress to the primary.
    fn on_progress(&mut self, ctx: &mut Ctx<'_>) {
        self.serve_reads(ctx);
        self.confirm(ctx);
    }
}
