//! The transaction coordinator, which assigns each transaction an epoch, decides its outcome, and writes the markers.
//!
//! Like the group coordinator, it runs inside the controller, so a decision and the offsets that it commits are one
//! disk record. In Kafka, the offsets first go to the group coordinator and wait there for the marker.

use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;
use sim_core::time::{Span, Time};

use super::super::batch::{Batch, Kind, Record, Stamp};
use super::super::controller::{Controller, Ctx};
use super::super::groups::message::Standing;
use super::super::message::{Message, Outcome, Timer};
use super::message::{Ending, TransactionMessage};
use super::storage::{Decision, Step};

/// The coordinator's state for one transactional producer.
#[derive(Debug, Default)]
pub(in crate::log) struct Transaction {
    /// The producer's latest boot count.
    life: u32,
    /// Epoch of the current transaction, or of the next transaction while markers are being written.
    epoch: u64,
    /// Partitions of the transaction that have no marker yet.
    partitions: SortedSet<u32>,
    /// Time at which the first partition was added. The transaction timeout counts from here.
    since: Time,
    /// Whether the latest transaction was committed, once it has ended.
    is_committed: bool,
    /// Whether the transaction is decided and its markers are being written.
    is_ending: bool,
    /// A request from the producer that is deferred until all markers are written.
    waiting: Option<TransactionMessage>,
}

/// Returns a transactional producer's ID. Its low 32 bits are 0, whereas other producers put their boot count there.
pub(super) fn number_of(producer: Peer) -> u64 {
    (producer.index() as u64) << 32
}

impl Transaction {
    /// Replays one record from the disk.
    pub(in crate::log) fn restore(&mut self, step: &Step, now: Time) {
        (self.life, self.epoch, self.since) = (step.life, step.epoch, now);
        self.partitions = step.partitions.iter().copied().collect();
        self.is_ending = step.decision.is_some() && !self.partitions.is_empty();
        self.is_committed = step.decision.as_ref().is_some_and(|decision| decision.is_committed);
    }
}

impl Controller {
    /// Handles a message from a transactional producer.
    pub(in crate::log) fn on_transaction(
        &mut self,
        from: Peer,
        message: TransactionMessage,
        ctx: &mut Ctx<'_>,
    ) {
        let own = self.transactions.entry(from).or_default();
        match message {
            TransactionMessage::Begin { life } if life >= own.life => {
                own.life = life;
                if !own.is_ending && !own.partitions.is_empty() {
                    self.end(from, Decision { is_committed: false, offsets: Vec::new() }, ctx);
                }
                self.begin(from, message, ctx);
            }
            TransactionMessage::Add { life, epoch, ref partitions } => {
                if (life, epoch) != (own.life, own.epoch) {
                    return tell(from, TransactionMessage::Fenced { epoch }, ctx);
                }
                if own.is_ending {
                    own.waiting = Some(message);
                    return;
                }
                if own.partitions.is_empty() {
                    own.since = ctx.now();
                }
                own.partitions.extend(partitions);
                self.note(from, None, ctx);
                self.answer_later(from, TransactionMessage::Added { epoch }, ctx);
                self.watch_transaction(from, ctx);
            }
            TransactionMessage::End { life, epoch, generation, member, offsets } => {
                if life != own.life || !(own.epoch..=own.epoch + 1).contains(&(epoch + 1)) {
                    return tell(from, TransactionMessage::Fenced { epoch }, ctx);
                }
                if own.is_ending && epoch == own.epoch {
                    own.waiting = Some(TransactionMessage::End { life, epoch, generation, member, offsets });
                    return;
                }
                if epoch == own.epoch {
                    match self.standing((from, member), generation, ctx.now()) {
                        Standing::Rebalancing => {
                            let result = Ending::Open;
                            return tell(from, TransactionMessage::Ended { epoch, result }, ctx);
                        }
                        Standing::Member => self.end(from, Decision { is_committed: true, offsets }, ctx),
                        Standing::Unknown => {
                            ctx.mark("commit refused");
                            self.end(from, Decision { is_committed: false, offsets: Vec::new() }, ctx);
                        }
                    }
                }
                let is_committed = self.transactions.get(&from).is_some_and(|own| own.is_committed);
                let result = if is_committed { Ending::Committed } else { Ending::Aborted };
                self.answer_later(from, TransactionMessage::Ended { epoch, result }, ctx);
            }
            _ => {}
        }
    }

    /// Sends a producer the epoch of its next transaction, once the previous transaction's markers are written.
    fn begin(&mut self, producer: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
        let Some(own) = self.transactions.get_mut(&producer) else { return };
        if own.is_ending {
            own.waiting = Some(message);
            return;
        }
        own.epoch += 1;
        let epoch = own.epoch;
        self.note(producer, None, ctx);
        self.answer_later(producer, TransactionMessage::Begun { epoch }, ctx);
    }

    /// Appends the state of a producer's transaction to the on-disk log.
    fn note(&mut self, producer: Peer, decision: Option<Decision>, ctx: &mut Ctx<'_>) {
        let Some(own) = self.transactions.get(&producer) else { return };
        let partitions = own.partitions.iter().copied().collect_vec();
        let step = Step { producer, life: own.life, epoch: own.epoch, partitions, decision };
        self.journal.append(ctx, |out| step.write(out));
    }

    /// Sends a reply once all log writes so far are durable.
    fn answer_later(&mut self, to: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
        self.journal.wait((to, Message::Transaction(message)), ctx);
        self.answer(ctx);
    }

    /// Commits or aborts a transaction: logs the decision and starts writing the markers.
    fn end(&mut self, producer: Peer, decision: Decision, ctx: &mut Ctx<'_>) {
        let Some(own) = self.transactions.get_mut(&producer) else { return };
        own.epoch += 1;
        (own.is_committed, own.is_ending) = (decision.is_committed, !own.partitions.is_empty());
        ctx.mark(if decision.is_committed { "transaction committed" } else { "transaction aborted" });
        if let Some(group) = self.shared.group_of(producer) {
            self.groups[group].offsets.extend(decision.offsets.iter().copied());
        }
        self.note(producer, Some(decision), ctx);
        self.write_markers(producer, ctx);
    }

    /// Sends the missing markers to their partition leaders, once the decision is durable.
    fn write_markers(&mut self, producer: Peer, ctx: &mut Ctx<'_>) {
        let Some(own) = self.transactions.get(&producer).filter(|own| own.is_ending) else { return };
        let kind = if own.is_committed { Kind::Commit } else { Kind::Abort };
        let stamp = Stamp { producer: number_of(producer), epoch: own.epoch, sequence: 0 };
        let batch = Arc::new(Batch { stamp: Some(stamp), kind, records: vec![Record::default()] });
        let number = request(producer, own.epoch);
        for partition in &own.partitions {
            if let Some(leader) = self.metadata().leader(*partition) {
                let message = Message::Produce { partition: *partition, number, batch: batch.clone() };
                self.journal.wait((leader, message), ctx);
            }
        }
        self.answer(ctx);
        self.watch_transaction(producer, ctx);
    }

    /// Handles a leader's reply to a marker write.
    pub(in crate::log) fn on_marked(
        &mut self,
        partition: u32,
        number: u64,
        outcome: Outcome,
        ctx: &mut Ctx<'_>,
    ) {
        let producer = Peer::node((number >> 32) as u32);
        let Some(own) = self.transactions.get_mut(&producer).filter(|own| own.is_ending) else { return };
        if number != request(producer, own.epoch) || !matches!(outcome, Outcome::Stored(_)) {
            return;
        }
        own.partitions.remove(&partition);
        if own.partitions.is_empty() {
            own.is_ending = false;
            if let Some(waiting) = own.waiting.take() {
                self.on_transaction(producer, waiting, ctx);
            }
        }
    }

    /// Resends missing markers, or aborts a transaction that has timed out.
    pub(in crate::log) fn review_transaction(&mut self, producer: Peer, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let timeout = self.transaction_timeout(producer);
        let Some(own) = self.transactions.get(&producer).filter(|own| !own.partitions.is_empty()) else {
            return;
        };
        if own.is_ending {
            self.write_markers(producer, ctx);
        } else if own.since + timeout <= now {
            self.end(producer, Decision { is_committed: false, offsets: Vec::new() }, ctx);
        } else {
            self.watch_transaction(producer, ctx);
        }
    }

    fn transaction_timeout(&self, producer: Peer) -> Span {
        let group = self.shared.group_of(producer).and_then(|group| self.shared.settings.groups.get(group));
        group.map_or(Span::FOREVER, |group| group.transaction_timeout)
    }

    /// Arms the timer that calls [`Controller::review_transaction`].
    pub(in crate::log) fn watch_transaction(&self, producer: Peer, ctx: &mut Ctx<'_>) {
        let Some(own) = self.transactions.get(&producer).filter(|own| !own.partitions.is_empty()) else {
            return;
        };
        let ends = own.since + self.transaction_timeout(producer);
        let retry = self.shared.settings.retry_backoff;
        let wait = if own.is_ending { retry } else { ends.since(ctx.now()).max(Span::ms(1)) };
        ctx.arm(Timer::Transaction(producer.index() as u32), wait);
    }
}

/// Returns the request ID for writing the markers of `epoch`.
fn request(producer: Peer, epoch: u64) -> u64 {
    number_of(producer) | (epoch & u64::from(u32::MAX))
}

fn tell(producer: Peer, message: TransactionMessage, ctx: &mut Ctx<'_>) {
    ctx.send(producer, Message::Transaction(message));
}
