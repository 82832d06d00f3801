//! The follower side of replication: fetching the leader's log.
//!
//! The fetch offset shows the leader how much the follower has. The follower learns the high watermark from fetch
//! replies, so its high watermark lags the leader's by one reply.

use super::batch::Entry;
use super::broker::{Broker, Ctx};
use super::config::Truncation;
use super::message::{Fetch, Message, Timer};

impl Broker {
    /// Becomes a follower of a partition, and starts fetching if the partition has a leader.
    pub(super) fn become_follower(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        if self.shared.settings.truncation == Truncation::HighWatermark {
            let end = self.replicas.get(&number).map_or(0, |replica| replica.high_watermark);
            self.truncate(number, end, ctx);
        }
        self.fetch(number, false, ctx);
    }

    /// Sends a fetch to the leader. `is_late` means that `fetch_wait` has elapsed, so the leader should reply even
    /// without new records.
    pub(super) fn fetch(&mut self, number: u32, is_late: bool, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get(&number).filter(|local| local.leading.is_none()) else {
            return;
        };
        let Some(leader) = replica.leader else { return };
        ctx.arm(Timer::Fetch(number), self.shared.settings.fetch_wait);
        let offset = replica.log.end();
        // A fetch acknowledges everything below its offset, so wait until the log is written.
        if replica.written == offset {
            let (epoch, last_epoch) = (replica.epoch, replica.log.last_epoch());
            let fetch = Fetch { partition: number, epoch, life: ctx.life(), offset, last_epoch, is_late };
            ctx.send(leader, Message::Fetch(fetch));
        }
    }

    /// Handles a fetch reply: updates the high watermark and appends the leader's records.
    pub(super) fn on_fetched(
        &mut self,
        at: (u32, u64),
        offset: u64,
        entries: Vec<Entry>,
        high_watermark: u64,
        ctx: &mut Ctx<'_>,
    ) {
        let (number, epoch) = at;
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        if replica.epoch != epoch || replica.leading.is_some() || replica.log.end() != offset {
            return;
        }
        let end = entries.last().map_or(offset, Entry::end);
        replica.high_watermark = replica.high_watermark.max(high_watermark.min(end));
        if entries.is_empty() {
            self.fetch(number, false, ctx);
        } else {
            let batches: Vec<_> =
                entries.into_iter().map(|entry| (entry.epoch, entry.at, entry.batch)).collect();
            self.append(number, batches, ctx);
        }
    }

    /// Truncates a log that has diverged from the leader's. `common` is the latest epoch that both logs may share, and
    /// `end` is that epoch's end offset at the leader.
    pub(super) fn on_diverged(&mut self, fetch: &Fetch, common: u64, end: u64, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get(&fetch.partition) else { return };
        let is_unchanged = (replica.log.end(), replica.log.last_epoch()) == (fetch.offset, fetch.last_epoch);
        // Ignore a stale reply, which would discard records that the leader has sent since.
        if replica.epoch == fetch.epoch && replica.leading.is_none() && is_unchanged {
            let (_, local) = replica.log.end_of(common);
            self.truncate(fetch.partition, local.min(end), ctx);
            self.fetch(fetch.partition, false, ctx);
        }
    }
}
