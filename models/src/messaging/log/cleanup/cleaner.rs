//! The broker's log cleaner, which applies retention and compaction.
//!
//! Each broker cleans its own replicas. As in Kafka, a follower that needs records which the leader has removed
//! restarts from the leader's first remaining offset.

use super::segments::{compact, compaction_end, retention_start};
use crate::messaging::log::broker::{Broker, Ctx};
use crate::messaging::log::message::Timer;
use crate::messaging::log::storage::Change;

impl Broker {
    /// Applies retention and compaction to the replicas of topic 0, and schedules the next pass.
    pub(in crate::messaging::log) fn clean(&mut self, ctx: &mut Ctx<'_>) {
        let shared = self.shared.clone();
        let Some(config) = &shared.settings.cleanup else { return };
        ctx.arm(Timer::Clean, config.interval);
        let now = ctx.wall();
        for number in 0..shared.settings.partitions {
            let Some(replica) = self.replicas.get(&number) else { continue };
            if let Some(start) = retention_start(&replica.log, config, replica.high_watermark, now) {
                self.advance_log_start(number, start, ctx);
            }
            let Some(replica) = self.replicas.get_mut(&number) else { continue };
            let until = compaction_end(&replica.log, config, replica.high_watermark, now);
            if let (Some(until), Some(compaction)) = (until, &config.compaction) {
                let horizon = now + compaction.delete_retention;
                let removed = compact(&mut replica.log, until, now, horizon);
                ctx.mark("log compacted");
                ctx.measure("records compacted", i64::try_from(removed).unwrap_or(i64::MAX));
                self.journal.append(ctx, |out| Change::Compact { until, now, horizon }.write(number, out));
            }
        }
    }

    /// Advances a replica's log start offset to `start`, and removes all earlier records.
    fn advance_log_start(&mut self, number: u32, start: u64, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let removed = replica.log.begin_at(start);
        ctx.mark("records expired");
        ctx.measure("records expired", i64::try_from(removed).unwrap_or(i64::MAX));
        replica.written = replica.written.max(start);
        replica.high_watermark = replica.high_watermark.max(start);
        self.journal.append(ctx, |out| Change::Start(start).write(number, out));
    }

    /// Handles the leader's reply that it has removed the records this follower needs: skips ahead to `start`.
    pub(in crate::messaging::log) fn on_expired(&mut self, at: (u32, u64), start: u64, ctx: &mut Ctx<'_>) {
        let (number, epoch) = at;
        let Some(replica) = self.replicas.get(&number) else { return };
        if replica.epoch == epoch && replica.leading.is_none() && replica.log.end() < start {
            self.advance_log_start(number, start, ctx);
            self.fetch(number, false, ctx);
        }
    }
}
