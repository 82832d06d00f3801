//! The leader's handling of consumer fetches, which serves committed records.

use std::collections::BTreeMap;

use sim_core::Peer;

use super::config::Isolation;
use super::message::{FetchResult, GroupMessage};
use crate::messaging::log::batch::Entry;
use crate::messaging::log::broker::{Broker, Ctx};
use crate::messaging::log::message::Message;

/// Maximum number of batches per reply.
const MAX_BATCHES: usize = 256;

/// Consumer fetches that wait for new records: the requested offset for each consumer.
pub(in crate::messaging::log) type Pulls = BTreeMap<Peer, u64>;

impl Broker {
    /// Handles a consumer's fetch. If there are no new records, the fetch waits for some, unless `is_late` is set: then
    /// it gets an empty reply at once.
    pub(in crate::messaging::log) fn on_pull(
        &mut self,
        from: Peer,
        at: (u32, u64),
        epoch: u64,
        is_late: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let (partition, offset) = at;
        let replica = self.replicas.get_mut(&partition).filter(|replica| replica.epoch == epoch);
        let leading = replica.and_then(|replica| replica.leading.as_mut());
        let Some(leading) = leading else {
            return reply_to_pull(from, at, FetchResult::NotLeader, ctx);
        };
        leading.pulls.insert(from, offset);
        self.serve_consumers(partition, ctx);
        let Some(replica) = self.replicas.get_mut(&partition).filter(|_| is_late) else { return };
        let waiting = replica.leading.as_mut().and_then(|leading| leading.pulls.remove(&from));
        if waiting.is_some() {
            reply_to_pull(
                from,
                at,
                FetchResult::Records { entries: Vec::new(), next: offset, end: offset },
                ctx,
            );
        }
    }

    /// Replies to the waiting consumer fetches that can now be served.
    pub(in crate::messaging::log) fn serve_consumers(&mut self, partition: u32, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&partition) else { return };
        let Some(leading) = &mut replica.leading else { return };
        let (shared, log) = (&self.shared, &replica.log);
        let isolation =
            |consumer: Peer| shared.group_of(consumer).map(|group| shared.settings.groups[group].isolation);
        // A new leader does not know the partition's end until its high watermark reaches the start of its epoch.
        let knows_end = replica.high_watermark >= leading.start;
        leading.pulls.retain(|consumer, offset| {
            let is_committed = isolation(*consumer) == Some(Isolation::ReadCommitted);
            let committed = replica.high_watermark;
            let end = if is_committed { log.last_stable_offset(committed) } else { committed };
            let found = if *offset > log.end() {
                knows_end.then_some(FetchResult::OutOfRange { start: log.start(), end })
            } else if *offset < log.start() {
                Some(FetchResult::OutOfRange { start: log.start(), end })
            } else {
                let mut entries = log.between(*offset, end, MAX_BATCHES);
                let next = entries.last().map(Entry::end);
                entries.retain(|entry| log.is_visible(entry, is_committed));
                next.map(|next| FetchResult::Records { entries, next, end })
            };
            let is_parked = found.is_none();
            if let Some(found) = found {
                reply_to_pull(*consumer, (partition, *offset), found, ctx);
            }
            is_parked
        });
    }
}

/// Sends a consumer the result of its fetch. `at` is (partition, offset).
pub(in crate::messaging::log) fn reply_to_pull(
    consumer: Peer,
    at: (u32, u64),
    found: FetchResult,
    ctx: &mut Ctx<'_>,
) {
    let (partition, offset) = at;
    ctx.send(consumer, Message::Group(GroupMessage::Pulled { partition, offset, found }));
}
