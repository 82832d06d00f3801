//! The producer of a consumer that writes a record to another topic for each record that it has handled.
//!
//! It writes the records of a poll together, and the consumer polls again once all are acknowledged. With transactions,
//! the records become visible together with the offsets of the poll.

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

/// The producer.
#[derive(Debug)]
pub(in crate::log) struct Output {
    shared: Arc<Shared>,
    topic: u32,
    is_transactional: bool,
    /// Number by which the logs know it.
    producer: u64,
    epoch: u64,
    /// Number of records written to each partition in this epoch.
    sequences: SortedMap<u32, u64>,
    /// Records that wait for the end of the poll's work, by partition.
    gathered: SortedMap<u32, Vec<Record>>,
    /// The work of the poll has ended.
    is_complete: bool,
    /// Batches without an acknowledgement.
    sending: SortedMap<u32, Arc<Batch>>,
    /// Number of its latest requests, which differs from those of its earlier lives.
    requests: u64,
    step: Step,
}

/// What the producer waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// Records.
    Idle,
    /// An epoch for its next transaction.
    Begin,
    /// The coordinator, which notes the partitions of the transaction.
    Add,
    /// Acknowledgements of its batches.
    Write,
    /// The decision of the coordinator.
    End,
}

/// What the coordinator needs to know of the consumer to commit its offsets.
#[derive(Clone, Copy, Debug)]
pub(in crate::log) struct Claim {
    pub(in crate::log) generation: u64,
    /// Life by which the group knows the consumer.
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

    /// The consumer is done with a record of this partition.
    pub(in crate::log) fn add(&mut self, partition: u32, record: Record) {
        let partitions = self.shared.settings.partitions;
        let place = record.key.map_or(partition % partitions, |key| (key.0 % u64::from(partitions)) as u32);
        self.gathered.entry(self.topic * partitions + place).or_default().push(record);
    }

    /// The records of a poll are complete.
    pub(in crate::log) fn flush(&mut self) {
        self.is_complete = true;
        if !self.is_transactional {
            self.stamp();
        } else if self.step == Step::Idle {
            self.step = Step::Add;
        }
    }

    /// Makes batches of what was gathered.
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

    /// Sends what the present step needs, again if need be.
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

    /// The coordinator answers. Returns whether there is more to send, or the result.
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

    /// A leader says what became of a batch.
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
                // The log has lost records that were acknowledged.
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

    /// The transaction cannot be committed any more. The coordinator ends it when the next one begins.
    pub(in crate::log) fn give_up(&mut self) -> Progress {
        self.gathered.clear();
        self.sending.clear();
        (self.step, self.is_complete) = (Step::Begin, false);
        Progress::Done(false)
    }
}

/// What follows an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::log) enum Progress {
    /// Nothing yet.
    None,
    /// There is more to send.
    More,
    /// Everything is written, or given up.
    Done(bool),
}
