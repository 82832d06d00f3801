//! An application's producer, which batches records, sends the batches to the leaders, and retries them.
//!
//! The rules follow Kafka's producer. Up to `max_in_flight` batches per partition are in flight. A rejected batch waits
//! for `retry_backoff` and blocks the unsent batches. Without idempotence, other in-flight batches can overtake it.
//!
//! Kafka's replies arrive in order over one connection, but here they may be reordered. A batch therefore counts as in
//! flight until all earlier batches are acknowledged. This keeps every batch that may be retried among the few recent
//! ones that the leader remembers for deduplication.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::{Reply, RequestId, Time, Value};

use super::application::{Application, Ctx};
use super::batch::{Batch, Kind, ProducerSequence, Record};
use super::config::{Acks, PartitionedLog};
use super::message::{Message, Outcome, Timer};

/// A producer's queue of batches for one partition.
#[derive(Debug, Default)]
pub(super) struct PartitionQueue {
    batches: VecDeque<PendingBatch>,
    /// The producer's epoch in this partition.
    epoch: u64,
    sequence: u64,
}

/// A batch that the producer is still filling, or has sent and not yet completed.
#[derive(Debug)]
struct PendingBatch {
    /// Time at which the first record was added.
    since: Time,
    /// The waiting client requests, each with the index of its record in the batch.
    requests: Vec<(u64, RequestId)>,
    /// The records collected so far. Empty once the batch has been sent.
    records: Vec<Record>,
    /// The batch as it was sent; `None` until it is first sent.
    batch: Option<Arc<Batch>>,
    state: State,
    /// Whether an earlier attempt may have reached the log.
    maybe_stored: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Waiting to be sent at this time or later.
    Due(Time),
    /// In flight.
    Sent {
        /// Request ID.
        number: u64,
        /// Send time.
        at: Time,
        /// Whether all earlier batches were acknowledged when this batch was sent.
        is_first: bool,
    },
    /// Acknowledged, but an earlier batch is still in flight.
    Stored,
}

impl PendingBatch {
    /// Returns the next time at which this batch must be sent, retried or expired.
    fn due(&self, settings: &PartitionedLog) -> Time {
        let next = match self.state {
            State::Due(at) => at,
            State::Sent { at, .. } => at + settings.request_timeout,
            State::Stored => Time::NEVER,
        };
        next.min(self.since + settings.delivery_timeout)
    }
}

impl PartitionQueue {
    /// Returns the number of client records that await an acknowledgement.
    pub(super) fn len(&self) -> usize {
        self.batches.iter().map(|batch| batch.requests.len()).sum()
    }
}

impl Application {
    /// Adds a client's record to the partition's open batch or to a new one, and sends the batches that are due.
    pub(super) fn produce(&mut self, partition: u32, id: RequestId, record: Record, ctx: &mut Ctx<'_>) {
        let (now, settings) = (ctx.now(), &self.shared.settings);
        let Some(lane) = self.lanes.get_mut(partition as usize) else { return };
        let is_open = |last: &&mut PendingBatch| {
            last.batch.is_none() && last.records.len() < settings.batch_size as usize
        };
        match lane.batches.back_mut().filter(is_open) {
            Some(last) => {
                last.requests.push((last.records.len() as u64, id));
                last.records.push(record);
                if last.records.len() == settings.batch_size as usize {
                    last.state = State::Due(now);
                }
            }
            None => lane.batches.push_back(PendingBatch {
                since: now,
                requests: vec![(0, id)],
                records: vec![record],
                batch: None,
                state: State::Due(if settings.batch_size == 1 { now } else { now + settings.linger }),
                maybe_stored: false,
            }),
        }
        self.send(partition, ctx);
    }

    /// Batches and sends background records, for which no client waits.
    pub(super) fn produce_many(&mut self, partition: u32, mut records: Vec<Record>, ctx: &mut Ctx<'_>) {
        let (now, batch_size) = (ctx.now(), self.shared.settings.batch_size as usize);
        let Some(lane) = self.lanes.get_mut(partition as usize).filter(|_| !records.is_empty()) else {
            return;
        };
        while !records.is_empty() {
            let rest = records.split_off(records.len().min(batch_size));
            lane.batches.push_back(PendingBatch {
                since: now,
                requests: Vec::new(),
                records: std::mem::replace(&mut records, rest),
                batch: None,
                state: State::Due(now),
                maybe_stored: false,
            });
        }
        self.send(partition, ctx);
    }

    /// Sends a partition's due batches, and fails those that exceeded `delivery_timeout`.
    pub(super) fn send(&mut self, partition: u32, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        self.expire(partition, ctx);
        let settings = &self.shared.settings;
        let (leader, is_idempotent) = (self.metadata.leader(partition), settings.is_idempotent());
        let Some(lane) = self.lanes.get_mut(partition as usize) else { return };
        let mut is_stale = false;
        for (index, sending) in lane.batches.iter_mut().take(settings.max_in_flight as usize).enumerate() {
            if let State::Sent { at, .. } = sending.state
                && at + settings.request_timeout <= now
            {
                (sending.state, sending.maybe_stored, is_stale) = (State::Due(now), true, true);
            }
            match (sending.state, leader) {
                (State::Sent { .. } | State::Stored, _) => {}
                (State::Due(at), _) if at > now => break,
                (State::Due(_), None) => {
                    (sending.state, is_stale) = (State::Due(now + settings.retry_backoff), true);
                    break;
                }
                (State::Due(_), Some(leader)) => {
                    let batch = sending.batch.get_or_insert_with(|| {
                        let stamp = ProducerSequence {
                            producer: self.producer,
                            epoch: lane.epoch,
                            sequence: lane.sequence,
                        };
                        lane.sequence += sending.records.len() as u64;
                        let records = std::mem::take(&mut sending.records);
                        Arc::new(Batch { stamp: is_idempotent.then_some(stamp), kind: Kind::Plain, records })
                    });
                    self.requests += 1;
                    ctx.send(
                        leader,
                        Message::Produce { partition, number: self.requests, batch: batch.clone() },
                    );
                    sending.state = State::Sent { number: self.requests, at: now, is_first: index == 0 };
                }
            }
        }
        if settings.acks == Acks::Zero {
            let is_sent = |first: &mut PendingBatch| matches!(first.state, State::Sent { .. });
            while let Some(sent) = lane.batches.pop_front_if(is_sent) {
                // With `acks=0`, Kafka reports the offset as -1.
                let requests = sent.requests.into_iter();
                requests.for_each(|(_, id)| ctx.reply(id, Reply::value(Value::Int(-1))));
            }
        }
        let next = lane
            .batches
            .iter()
            .take(settings.max_in_flight as usize + 1)
            .map(|pending| pending.due(settings));
        if let Some(next) = next.filter(|next| *next > now).min() {
            ctx.arm(Timer::Send(partition), next.since(now));
        }
        if is_stale {
            self.refresh_metadata(ctx);
        }
    }

    /// Handles a broker's reply to a produce request.
    pub(super) fn on_produced(&mut self, partition: u32, number: u64, outcome: Outcome, ctx: &mut Ctx<'_>) {
        let retry = ctx.now() + self.shared.settings.retry_backoff;
        let Some(lane) = self.lanes.get_mut(partition as usize) else { return };
        let is_own = |pending: &PendingBatch| matches!(pending.state, State::Sent { number: latest, .. } if latest == number);
        let Some(index) = lane.batches.iter().position(is_own) else { return };
        match outcome {
            Outcome::Stored(offset) => {
                let stored = &mut lane.batches[index];
                stored.state = State::Stored;
                for (index, id) in stored.requests.drain(..) {
                    ctx.reply(id, self.shared.append_reply(offset + index));
                }
                while lane.batches.pop_front_if(|first| first.state == State::Stored).is_some() {}
            }
            Outcome::OutOfOrder
                if matches!(lane.batches[index].state, State::Sent { is_first: true, .. }) =>
            {
                // All earlier batches were acknowledged, so the gap means that the log has lost records.
                lane.batches[index].state = State::Due(retry);
                self.bump_epoch(partition, ctx);
            }
            refused => {
                lane.batches[index].maybe_stored |= refused == Outcome::Lost;
                lane.batches[index].state = State::Due(retry);
                if refused != Outcome::OutOfOrder {
                    self.refresh_metadata(ctx);
                }
            }
        }
        self.send(partition, ctx);
    }

    /// Fails the batches that exceeded `delivery_timeout`.
    fn expire(&mut self, partition: u32, ctx: &mut Ctx<'_>) {
        let (now, timeout) = (ctx.now(), self.shared.settings.delivery_timeout);
        let is_idempotent = self.shared.settings.is_idempotent();
        while let Some(lane) = self.lanes.get_mut(partition as usize)
            && let Some(first) = lane.batches.front()
            && first.since + timeout <= now
        {
            if is_idempotent && first.batch.is_some() {
                self.bump_epoch(partition, ctx);
            } else {
                lane.batches.pop_front().into_iter().for_each(|pending| fail_batch(pending, ctx));
            }
        }
    }

    /// Fails all sent batches and starts a new producer epoch, because the leader would reject later batches after a
    /// sequence gap. Unlike Kafka's producer, this does not first wait for the other in-flight batches.
    fn bump_epoch(&mut self, partition: u32, ctx: &mut Ctx<'_>) {
        let Some(lane) = self.lanes.get_mut(partition as usize) else { return };
        ctx.mark("producer epoch raised");
        while let Some(sent) = lane.batches.pop_front_if(|first| first.batch.is_some()) {
            fail_batch(sent, ctx);
        }
        (lane.epoch, lane.sequence) = (lane.epoch + 1, 0);
    }
}

/// Fails a batch's client requests: as rejected if the batch is certainly not stored, and with an unknown outcome
/// otherwise.
fn fail_batch(sending: PendingBatch, ctx: &mut Ctx<'_>) {
    if sending.state == State::Stored {
        return;
    }
    let may_be_stored = sending.maybe_stored || matches!(sending.state, State::Sent { .. });
    ctx.mark("batch given up");
    for (_, id) in sending.requests {
        ctx.reply(id, if may_be_stored { Reply::Reset } else { Reply::Rejected });
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{PendingBatch, State};
    use crate::messaging::log::PartitionedLog;

    #[test]
    fn a_batch_is_due_when_its_reply_is_late_or_its_time_is_over() {
        let settings = PartitionedLog {
            request_timeout: SimDuration(20),
            delivery_timeout: SimDuration(50),
            ..PartitionedLog::default()
        };
        let sent = |at| State::Sent { number: 1, at: Time(at), is_first: true };
        for (state, expected) in
            [(State::Due(Time(7)), 7), (sent(10), 30), (sent(40), 55), (State::Stored, 55)]
        {
            let sending = PendingBatch {
                since: Time(5),
                requests: Vec::new(),
                records: Vec::new(),
                batch: None,
                state,
                maybe_stored: false,
            };
            assert_eq!(sending.due(&settings), Time(expected));
        }
    }
}
