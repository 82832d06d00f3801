//! The producer with which a consumer copies each processed record to an output topic.
//!
//! It writes all records of a poll together, and the consumer polls again once they are acknowledged. With
//! transactions, the records become visible atomically with the poll's offsets.

use std::mem;
use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;
use sim_core::time::Span;

use super::super::Shared;
use super::super::application::Ctx;
use super::super::batch::{Batch, Kind, Record, Stamp};
use super::super::groups::fetcher::Fetcher;
use super::super::message::{Message, Outcome, Timer};
use super::coordinator::number_of;
use super::message::{Ending, TransactionMessage};

/// A consumer's producer for its output topic.
#[derive(Debug)]
pub(in crate::log) struct Output {
    shared: Arc<Shared>,
    topic: u32,
    is_transactional: bool,
    /// The producer ID.
    producer: u64,
    epoch: u64,
    /// Number of records written to each partition in this epoch.
    sequences: SortedMap<u32, u64>,
    /// Output records buffered until the poll is fully processed, by partition.
    gathered: SortedMap<u32, Vec<Record>>,
    /// Whether all records of the poll have been processed.
    is_complete: bool,
    /// Unacknowledged batches, by partition.
    sending: SortedMap<u32, Arc<Batch>>,
    /// ID of the current round of produce requests, unique across restarts.
    requests: u64,
    step: Step,
}

/// The producer's state, named after the request in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// Waiting for output records.
    Idle,
    /// Waiting for the epoch of the next transaction.
    Begin,
    /// Waiting for the coordinator to add the partitions to the transaction.
    Add,
    /// Waiting for the leaders to acknowledge the batches.
    Write,
    /// Waiting for the coordinator's decision.
    End,
}

/// The consumer's group membership, which the coordinator checks before it commits offsets.
#[derive(Clone, Copy, Debug)]
pub(in crate::log) struct Claim {
    pub(in crate::log) generation: u64,
    /// The boot count in the consumer's group member ID.
    pub(in crate::log) member: u32,
}

impl Output {
    pub(in crate::log) fn new(
        shared: Arc<Shared>,
        topic: u32,
        is_transactional: bool,
        ctx: &mut Ctx<'_>,
    ) -> Output {
        let life = if is_transactional { 0 } else { ctx.life() };
        Output {
            shared,
            topic,
            is_transactional,
            producer: number_of(ctx.me()) | u64::from(life),
            epoch: 0,
            sequences: SortedMap::new(),
            gathered: SortedMap::new(),
            is_complete: false,
            sending: SortedMap::new(),
            requests: u64::from(ctx.life() - 1) << 32,
            step: if is_transactional { Step::Begin } else { Step::Idle },
        }
    }

    /// Buffers the output for a processed record from input partition `partition`.
    pub(in crate::log) fn add(&mut self, partition: u32, record: Record) {
        let partitions = self.shared.settings.partitions;
        let place = record.key.map_or(partition % partitions, |key| (key.0 % u64::from(partitions)) as u32);
        self.gathered.entry(self.topic * partitions + place).or_default().push(record);
    }

    /// Marks the poll's output as complete, so that it can be sent.
    pub(in crate::log) fn flush(&mut self) {
        self.is_complete = true;
        if !self.is_transactional {
            self.stamp();
        } else if self.step == Step::Idle {
            self.step = Step::Add;
        }
    }

    /// Seals the buffered records into batches with sequence numbers.
    fn stamp(&mut self) {
        let kind = if self.is_transactional { Kind::Transactional } else { Kind::Plain };
        self.requests += 1;
        (self.step, self.is_complete) = (Step::Write, false);
        for (partition, records) in mem::take(&mut self.gathered) {
            let sequence = self.sequences.entry(partition).or_default();
            let stamp = Stamp { producer: self.producer, epoch: self.epoch, sequence: *sequence };
            *sequence += records.len() as u64;
            self.sending.insert(partition, Arc::new(Batch { stamp: Some(stamp), kind, records }));
        }
    }

    /// Sends or resends the requests of the current step, and arms the retry timer.
    pub(in crate::log) fn proceed(&self, claim: Claim, fetcher: &mut Fetcher, ctx: &mut Ctx<'_>) {
        let (life, epoch) = (ctx.life(), self.epoch);
        let mut wait = self.shared.settings.request_timeout;
        let message = match self.step {
            Step::Idle => return,
            Step::Begin => TransactionMessage::Begin { life },
            Step::Add => TransactionMessage::Add {
                life,
                epoch,
                partitions: self.gathered.keys().copied().collect_vec(),
            },
            Step::End => {
                let (Claim { generation, member }, offsets) = (claim, fetcher.positions().collect_vec());
                TransactionMessage::End { life, epoch, generation, member, offsets }
            }
            Step::Write => {
                for (partition, batch) in &self.sending {
                    let (partition, number, batch) = (*partition, self.requests, batch.clone());
                    match fetcher.leader(partition) {
                        Some(leader) => ctx.send(leader, Message::Produce { partition, number, batch }),
                        None => wait = self.shared.settings.retry_backoff,
                    }
                }
                if wait < self.shared.settings.request_timeout {
                    fetcher.refresh(ctx);
                }
                return ctx.arm(Timer::Write, wait);
            }
        };
        ctx.send(self.shared.controller(), Message::Transaction(message));
        ctx.arm(Timer::Write, wait);
    }

    /// Handles a reply from the transaction coordinator, and returns what the consumer should do next.
    pub(in crate::log) fn on_transaction(
        &mut self,
        message: &TransactionMessage,
        ctx: &mut Ctx<'_>,
    ) -> Progress {
        match (message, self.step) {
            (TransactionMessage::Begun { epoch }, Step::Begin) => {
                self.begin_epoch(*epoch);
                self.step = if self.is_complete { Step::Add } else { Step::Idle };
                Progress::More
            }
            (TransactionMessage::Added { epoch }, Step::Add) if *epoch == self.epoch => {
                self.stamp();
                Progress::More
            }
            (TransactionMessage::Fenced { epoch }, Step::Add | Step::End) if *epoch == self.epoch => {
                self.give_up()
            }
            (TransactionMessage::Ended { epoch, result }, Step::End) if *epoch == self.epoch => {
                if *result == Ending::Open {
                    self.wait(self.shared.settings.retry_backoff, ctx);
                    return Progress::None;
                }
                self.begin_epoch(epoch + 1);
                self.step = Step::Idle;
                Progress::Done(*result == Ending::Committed)
            }
            _ => Progress::None,
        }
    }

    /// Handles a leader's reply to a produce request, and returns what the consumer should do next.
    pub(in crate::log) fn on_produced(
        &mut self,
        at: (u32, u64),
        outcome: Outcome,
        fetcher: &mut Fetcher,
        ctx: &mut Ctx<'_>,
    ) -> Progress {
        let (partition, number) = at;
        if number != self.requests || self.step != Step::Write || !self.sending.contains_key(&partition) {
            return Progress::None;
        }
        match outcome {
            Outcome::Stored(_) => {
                self.sending.remove(&partition);
                match (self.sending.is_empty(), self.is_transactional) {
                    (false, _) => Progress::None,
                    (true, false) => {
                        self.step = Step::Idle;
                        Progress::Done(true)
                    }
                    (true, true) => {
                        self.step = Step::End;
                        Progress::More
                    }
                }
            }
            Outcome::Fenced | Outcome::OutOfOrder if self.is_transactional => self.give_up(),
            Outcome::OutOfOrder | Outcome::Fenced => {
                // The log has lost acknowledged records, so resend in a new epoch.
                ctx.mark("producer epoch raised");
                self.begin_epoch(self.epoch + 1);
                if let Some(batch) = self.sending.remove(&partition) {
                    self.gathered.insert(partition, batch.records.clone());
                }
                self.stamp();
                Progress::More
            }
            _ => {
                fetcher.refresh(ctx);
                self.wait(self.shared.settings.retry_backoff, ctx);
                Progress::None
            }
        }
    }

    fn wait(&self, wait: Span, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Write, wait);
    }

    fn begin_epoch(&mut self, epoch: u64) {
        self.epoch = epoch;
        self.sequences.clear();
    }

    /// Abandons a transaction that cannot commit. The coordinator aborts it at the next `Begin`.
    pub(in crate::log) fn give_up(&mut self) -> Progress {
        self.gathered.clear();
        self.sending.clear();
        (self.step, self.is_complete) = (Step::Begin, false);
        Progress::Done(false)
    }
}

/// The producer's state after handling a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::log) enum Progress {
    /// Still waiting.
    None,
    /// There are more requests to send.
    More,
    /// Finished: `true` if everything was written, `false` if the transaction failed.
    Done(bool),
}
