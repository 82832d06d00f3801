//! The transaction coordinator, which assigns each transaction an epoch, decides its outcome, and writes a commit or
//! abort marker to each of the transaction's partitions.
//!
//! Like the group coordinator, it runs inside the controller, so a decision and the offsets that it commits are one
//! disk record. In Kafka, the offsets first go to the group coordinator and wait there for the marker.

use std::collections::BTreeSet;
use std::sync::Arc;

use sim_core::{Peer, SimDuration, Time};

use super::message::{TransactionMessage, TransactionResult};
use super::storage::{Decision, Step};
use crate::messaging::log::batch::{Batch, Kind, ProducerSequence, Record};
use crate::messaging::log::controller::{Controller, Ctx};
use crate::messaging::log::groups::message::MemberStatus;
use crate::messaging::log::message::{Message, Outcome, Timer};

/// The coordinator's state for one transactional producer.
#[derive(Debug, Default)]
pub(in crate::messaging::log) struct Transaction {
    /// The producer's latest boot count.
    incarnation: u32,
    /// Epoch of the current transaction, or of the next transaction while markers are being written.
    epoch: u64,
    /// Partitions of the transaction that have no marker yet.
    partitions: BTreeSet<u32>,
    /// Time at which the first partition was added. The transaction timeout counts from here.
    since: Time,
    /// Whether the transaction that ended last was committed.
    is_committed: bool,
    /// Whether the transaction is decided and its markers are being written.
    is_ending: bool,
    /// A request from the producer that is deferred until all markers are written.
    waiting: Option<TransactionMessage>,
}

/// Returns a transactional producer's ID. The low 32 bits are 0, so the ID survives restarts; other producers put their
/// boot count there.
pub(super) fn producer_id(producer: Peer) -> u64 {
    (producer.index() as u64) << 32
}

impl Transaction {
    /// Replays one record from the disk.
    pub(in crate::messaging::log) fn restore(&mut self, step: &Step, now: Time) {
        (self.incarnation, self.epoch, self.since) = (step.life, step.epoch, now);
        self.partitions = step.partitions.iter().copied().collect();
        self.is_ending = step.decision.is_some() && !self.partitions.is_empty();
        self.is_committed = step.decision.as_ref().is_some_and(|decision| decision.is_committed);
    }
}

impl Controller {
    /// Handles a message from a transactional producer.
    pub(in crate::messaging::log) fn on_transaction(
        &mut self,
        from: Peer,
        message: TransactionMessage,
        ctx: &mut Ctx<'_>,
    ) {
        let txn = self.transactions.entry(from).or_default();
        match message {
            TransactionMessage::Begin { life } if life >= txn.incarnation => {
                txn.incarnation = life;
                if !txn.is_ending && !txn.partitions.is_empty() {
                    self.end_transaction(from, Decision { is_committed: false, offsets: Vec::new() }, ctx);
                }
                self.init_producer(from, message, ctx);
            }
            TransactionMessage::Add { life, epoch, ref partitions } => {
                if (life, epoch) != (txn.incarnation, txn.epoch) {
                    return reply_now(from, TransactionMessage::Fenced { epoch }, ctx);
                }
                if txn.is_ending {
                    txn.waiting = Some(message);
                    return;
                }
                if txn.partitions.is_empty() {
                    txn.since = ctx.now();
                }
                txn.partitions.extend(partitions);
                self.log_transaction(from, None, ctx);
                self.reply_when_durable(from, TransactionMessage::Added { epoch }, ctx);
                self.arm_transaction_timer(from, ctx);
            }
            TransactionMessage::End { life, epoch, generation, member, offsets } => {
                if life != txn.incarnation || !(txn.epoch..=txn.epoch + 1).contains(&(epoch + 1)) {
                    return reply_now(from, TransactionMessage::Fenced { epoch }, ctx);
                }
                if txn.is_ending && epoch == txn.epoch {
                    txn.waiting = Some(TransactionMessage::End { life, epoch, generation, member, offsets });
                    return;
                }
                if epoch == txn.epoch {
                    match self.member_status((from, member), generation, ctx.now()) {
                        MemberStatus::Rebalancing => {
                            let result = TransactionResult::Open;
                            return reply_now(from, TransactionMessage::Ended { epoch, result }, ctx);
                        }
                        MemberStatus::Member => {
                            self.end_transaction(from, Decision { is_committed: true, offsets }, ctx)
                        }
                        MemberStatus::Unknown => {
                            ctx.mark("commit refused");
                            self.end_transaction(
                                from,
                                Decision { is_committed: false, offsets: Vec::new() },
                                ctx,
                            );
                        }
                    }
                }
                let is_committed = self.transactions.get(&from).is_some_and(|txn| txn.is_committed);
                let result =
                    if is_committed { TransactionResult::Committed } else { TransactionResult::Aborted };
                self.reply_when_durable(from, TransactionMessage::Ended { epoch, result }, ctx);
            }
            _ => {}
        }
    }

    /// Sends a producer the epoch of its next transaction, once the previous transaction's markers are written.
    fn init_producer(&mut self, producer: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
        let Some(txn) = self.transactions.get_mut(&producer) else { return };
        if txn.is_ending {
            txn.waiting = Some(message);
            return;
        }
        txn.epoch += 1;
        let epoch = txn.epoch;
        self.log_transaction(producer, None, ctx);
        self.reply_when_durable(producer, TransactionMessage::Begun { epoch }, ctx);
    }

    /// Appends the state of a producer's transaction to the on-disk log.
    fn log_transaction(&mut self, producer: Peer, decision: Option<Decision>, ctx: &mut Ctx<'_>) {
        let Some(txn) = self.transactions.get(&producer) else { return };
        let partitions: Vec<_> = txn.partitions.iter().copied().collect();
        let step = Step { producer, life: txn.incarnation, epoch: txn.epoch, partitions, decision };
        self.journal.append(ctx, |out| step.write(out));
    }

    /// Sends a reply once all log writes so far are durable.
    fn reply_when_durable(&mut self, to: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
        self.journal.wait((to, Message::Transaction(message)), ctx);
        self.send_released(ctx);
    }

    /// Commits or aborts a transaction: logs the decision and starts writing the markers.
    fn end_transaction(&mut self, producer: Peer, decision: Decision, ctx: &mut Ctx<'_>) {
        let Some(txn) = self.transactions.get_mut(&producer) else { return };
        txn.epoch += 1;
        (txn.is_committed, txn.is_ending) = (decision.is_committed, !txn.partitions.is_empty());
        ctx.mark(if decision.is_committed { "transaction committed" } else { "transaction aborted" });
        if let Some(group) = self.shared.group_of(producer) {
            self.groups[group].offsets.extend(decision.offsets.iter().copied());
        }
        self.log_transaction(producer, Some(decision), ctx);
        self.write_markers(producer, ctx);
    }

    /// Sends the missing markers to their partition leaders, once the decision is durable.
    fn write_markers(&mut self, producer: Peer, ctx: &mut Ctx<'_>) {
        let Some(txn) = self.transactions.get(&producer).filter(|txn| txn.is_ending) else { return };
        let kind = if txn.is_committed { Kind::Commit } else { Kind::Abort };
        let stamp = ProducerSequence { producer: producer_id(producer), epoch: txn.epoch, sequence: 0 };
        let batch = Arc::new(Batch { stamp: Some(stamp), kind, records: vec![Record::default()] });
        let number = marker_request_id(producer, txn.epoch);
        for partition in &txn.partitions {
            if let Some(leader) = self.metadata().leader(*partition) {
                let message = Message::Produce { partition: *partition, number, batch: batch.clone() };
                self.journal.wait((leader, message), ctx);
            }
        }
        self.send_released(ctx);
        self.arm_transaction_timer(producer, ctx);
    }

    /// Handles a leader's reply to a marker write.
    pub(in crate::messaging::log) fn on_marker_reply(
        &mut self,
        partition: u32,
        number: u64,
        outcome: Outcome,
        ctx: &mut Ctx<'_>,
    ) {
        let producer = Peer::node((number >> 32) as u32);
        let Some(txn) = self.transactions.get_mut(&producer).filter(|txn| txn.is_ending) else { return };
        if number != marker_request_id(producer, txn.epoch) || !matches!(outcome, Outcome::Stored(_)) {
            return;
        }
        txn.partitions.remove(&partition);
        if txn.partitions.is_empty() {
            txn.is_ending = false;
            if let Some(waiting) = txn.waiting.take() {
                self.on_transaction(producer, waiting, ctx);
            }
        }
    }

    /// Resends missing markers, or aborts a transaction that has timed out.
    pub(in crate::messaging::log) fn on_transaction_timer(&mut self, producer: Peer, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let timeout = self.transaction_timeout(producer);
        let Some(txn) = self.transactions.get(&producer).filter(|txn| !txn.partitions.is_empty()) else {
            return;
        };
        if txn.is_ending {
            self.write_markers(producer, ctx);
        } else if txn.since + timeout <= now {
            self.end_transaction(producer, Decision { is_committed: false, offsets: Vec::new() }, ctx);
        } else {
            self.arm_transaction_timer(producer, ctx);
        }
    }

    fn transaction_timeout(&self, producer: Peer) -> SimDuration {
        let group = self.shared.group_of(producer).and_then(|group| self.shared.settings.groups.get(group));
        group.map_or(SimDuration::FOREVER, |group| group.transaction_timeout)
    }

    /// Arms the timer that calls [`Controller::on_transaction_timer`].
    pub(in crate::messaging::log) fn arm_transaction_timer(&self, producer: Peer, ctx: &mut Ctx<'_>) {
        let Some(txn) = self.transactions.get(&producer).filter(|txn| !txn.partitions.is_empty()) else {
            return;
        };
        let ends = txn.since + self.transaction_timeout(producer);
        let retry = self.shared.settings.retry_backoff;
        let wait = if txn.is_ending { retry } else { ends.since(ctx.now()).max(SimDuration::ms(1)) };
        ctx.arm(Timer::Transaction(producer.index() as u32), wait);
    }
}

/// Returns the request ID for writing the markers of `epoch`.
fn marker_request_id(producer: Peer, epoch: u64) -> u64 {
    producer_id(producer) | (epoch & u64::from(u32::MAX))
}

fn reply_now(producer: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
    ctx.send(producer, Message::Transaction(message));
}
