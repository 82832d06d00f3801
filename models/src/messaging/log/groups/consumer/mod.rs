//! A consumer group member: it polls, processes records, commits offsets, and takes part in rebalances.
//!
//! As in Kafka's consumer, one thread alternates between polling and processing, and another sends heartbeats. A
//! heartbeat reply tells a consumer that a rebalance has begun or that the consumer was removed, but the consumer
//! reacts only at its next poll. Until then it processes records that another member may also be processing.

mod coordination;
mod processing;

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::nodes::{Connections, ScheduledWork};
use sim_core::{Node, Peer, Reply, Request, SimDuration, Time};

use super::config::{Assignor, Commit, ConsumerGroup};
use super::fetcher::{Fetcher, PolledRecords};
use super::message::{GroupMessage, MemberStatus};
use crate::messaging::log::NodeConfig;
use crate::messaging::log::application::Ctx;
use crate::messaging::log::message::{Message, Timer};
use crate::messaging::log::transactions::transactional_producer::{
    GroupMembership, OutputProducer, Progress,
};

/// Time for which a closing consumer waits for its last commit (the default of `KafkaConsumer.close`).
const CLOSE_TIMEOUT: SimDuration = SimDuration::secs(30);

/// A member of a consumer group.
#[derive(Debug)]
pub struct Consumer {
    shared: Arc<NodeConfig>,
    /// Index of this consumer's group.
    pub(super) group: usize,
    pub(in crate::messaging::log) fetcher: Fetcher,
    stage: Stage,
    /// Records of the latest poll that are not processed yet.
    polled: VecDeque<PolledRecords>,
    /// The group generation that this consumer belongs to; 0 if it is not a member.
    pub(in crate::messaging::log) generation: u64,
    /// Whether this consumer has joined a rebalance and awaits its assignment.
    is_joining: bool,
    /// An assignment received since the latest poll, as (partition, committed offset).
    assigned: Option<Vec<(u32, Option<u64>)>>,
    /// Whether the next poll must join a rebalance.
    must_join: bool,
    /// Whether this consumer has lost its membership, so that the next poll must rejoin from scratch.
    lost_membership: bool,
    /// The producer for the output topic, if the group has one.
    output: Option<OutputProducer>,
    /// ID of the latest commit request, unique across restarts.
    commits: u64,
    /// Time of the latest commit.
    last_commit_at: Time,
    /// Whether a planned stop has begun, so that the next poll closes the consumer.
    is_closing: bool,
    /// Whether the steps of a service process the records, in place of the group's `work`.
    pub(in crate::messaging::log) is_hosted: bool,
}

/// State of the polling thread.
#[derive(Debug)]
enum Stage {
    /// Waiting for records or for an assignment.
    Idle,
    /// Processing records. `Some` holds the value of the single record in progress; `None` stands for several records
    /// that have no observable effects.
    Working(Option<i64>, ScheduledWork),
    /// Waiting for a service to process a record. `Some` holds the record's value until the service has taken it.
    Handling(Option<i64>),
    /// Waiting for the coordinator to confirm an offset commit.
    Committing(AfterCommit),
    /// Waiting for its output records to be written.
    Writing,
}

/// The action to take after an offset commit completes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AfterCommit {
    Work,
    Poll,
    /// Join the rebalance.
    Join,
    /// Revoke the partitions that were reassigned to other members.
    Revoke,
    /// Leave the group and exit.
    Close,
}

impl Node for Consumer {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const OWN_WORK: bool = true;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Consumer {
        let group = shared.group_of(ctx.me()).expect("a member of a group");
        let config = &shared.settings.groups[group];
        let is_transactional = config.commit == Commit::Transaction;
        let output =
            config.output.map(|topic| OutputProducer::new(shared.clone(), topic, is_transactional, ctx));
        let mut consumer = Consumer {
            group,
            fetcher: Fetcher::new(shared.clone(), config.offset_reset, ctx.me()),
            stage: Stage::Idle,
            polled: VecDeque::new(),
            generation: 0,
            is_joining: false,
            assigned: None,
            must_join: false,
            lost_membership: false,
            output,
            commits: u64::from(ctx.life() - 1) << 32,
            last_commit_at: ctx.now(),
            is_closing: false,
            is_hosted: false,
            shared: shared.clone(),
        };
        ctx.arm(Timer::Beat, config.heartbeat_interval);
        consumer.fetcher.refresh_metadata(ctx);
        consumer.join(ctx);
        consumer.send_output(ctx);
        consumer
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Metadata(metadata) => self.fetcher.on_metadata(metadata, ctx),
            Message::Group(GroupMessage::Pulled { partition, offset, found }) => {
                self.fetcher.on_pulled(partition, offset, found, ctx);
                self.wake(ctx);
            }
            Message::Group(GroupMessage::Joined { generation, partitions, metadata })
                if self.is_joining && generation > self.generation =>
            {
                self.fetcher.on_metadata(metadata, ctx);
                (self.generation, self.is_joining) = (generation, false);
                self.assigned = Some(partitions);
                self.wake(ctx);
            }
            Message::Group(GroupMessage::Beaten { generation, standing })
                if generation == self.generation =>
            {
                self.lost_membership |= standing == MemberStatus::Unknown;
                self.must_join |= standing == MemberStatus::Rebalancing;
                self.wake(ctx);
            }
            Message::Group(GroupMessage::Committed { number, standing }) if number == self.commits => {
                self.on_committed(standing, ctx);
            }
            Message::Produced { partition, number, outcome } => {
                let Some(output) = &mut self.output else { return };
                let progress = output.on_produced((partition, number), outcome, &mut self.fetcher, ctx);
                self.on_progress(progress, ctx);
            }
            Message::Transaction(message) => {
                let Some(output) = &mut self.output else { return };
                let progress = output.on_transaction(&message, ctx);
                self.on_progress(progress, ctx);
            }
            Message::Group(GroupMessage::Unreachable) => self.on_disconnect(from, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Pull(partition) => self.fetcher.pull(partition, ctx),
            Timer::Work => self.on_processed(ctx),
            Timer::Beat => {
                ctx.arm(Timer::Beat, self.config().heartbeat_interval);
                self.send_heartbeat(ctx);
            }
            Timer::Retry => self.retry(ctx),
            Timer::Write => match &mut self.output {
                Some(output) if output.awaits_leaders() => output.back_off(&mut self.fetcher, ctx),
                _ => self.send_output(ctx),
            },
            Timer::Poll if self.is_closing => self.leave_and_exit(ctx),
            Timer::Poll => self.on_poll_missed(ctx),
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(self.shared.application_of(request.id.client))));
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        if peer == self.shared.controller() {
            ctx.arm(Timer::Retry, self.shared.settings.retry_backoff);
        }
        self.fetcher.on_disconnect(peer, ctx);
        if let Some(output) = &mut self.output {
            output.on_disconnect(peer, &mut self.fetcher, ctx);
        }
    }

    /// Closes the consumer after the records of its current poll.
    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        self.is_closing = true;
        self.wake(ctx);
        Some(self.config().max_poll_interval.saturating_add(CLOSE_TIMEOUT))
    }

    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        if let Stage::Working(_, work) = &mut self.stage
            && ctx.speed_up_work(work)
        {
            ctx.arm(Timer::Work, work.done().since(ctx.now()));
        }
    }

    fn on_slower(&mut self, paused_for: SimDuration, ctx: &mut Ctx<'_>) {
        if let Stage::Working(_, work) = &mut self.stage {
            ctx.delay_work(work, paused_for);
            ctx.arm(Timer::Work, work.done().since(ctx.now()));
        }
    }
}

impl Consumer {
    pub(in crate::messaging::log) fn config(&self) -> &ConsumerGroup {
        &self.shared.settings.groups[self.group]
    }

    /// Iterates over the values of the records that are fetched but not processed yet.
    pub(super) fn fetched(&self) -> impl Iterator<Item = i64> {
        let current = if let Stage::Working(value, _) = self.stage { value } else { None };
        current
            .into_iter()
            .chain(self.polled.iter().flat_map(PolledRecords::values))
            .chain(self.fetcher.buffered())
    }

    /// Polls if the consumer is idle.
    fn wake(&mut self, ctx: &mut Ctx<'_>) {
        if matches!(self.stage, Stage::Idle) {
            self.poll(ctx);
        }
    }

    /// Runs Kafka's `poll`: handles rebalances, auto-commits if due, and takes the next records.
    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = Stage::Idle;
        ctx.disarm(Timer::Poll);
        let (commit, is_eager) = (self.config().commit, self.config().assignor == Assignor::Range);
        if self.is_closing && commit == Commit::Auto && !self.lost_membership && !self.is_joining {
            ctx.arm(Timer::Poll, CLOSE_TIMEOUT);
            return self.commit(AfterCommit::Close, ctx);
        } else if self.is_closing {
            return self.leave_and_exit(ctx);
        }
        if self.lost_membership {
            self.rejoin_as_new(ctx);
        }
        if self.must_revoke() && commit == Commit::Auto {
            return self.commit(AfterCommit::Revoke, ctx);
        }
        self.apply_assignment(ctx);
        if self.must_join && !self.is_joining {
            if is_eager && commit == Commit::Auto && self.fetcher.positions().next().is_some() {
                return self.commit(AfterCommit::Join, ctx);
            }
            self.join(ctx);
        }
        let is_member = self.generation > 0 && !self.is_joining;
        if is_member
            && commit == Commit::Auto
            && self.last_commit_at + self.config().auto_commit_interval <= ctx.now()
        {
            self.send_commit(ctx);
        }
        self.polled = self.fetcher.take(self.config().max_poll_records, ctx);
        if self.polled.is_empty() {
            return;
        }
        ctx.arm(Timer::Poll, self.config().max_poll_interval);
        if commit == Commit::BeforeWork {
            self.commit(AfterCommit::Work, ctx)
        } else {
            self.process_next(ctx)
        }
    }

    /// Drops all partitions and joins the group as a new member.
    fn rejoin_as_new(&mut self, ctx: &mut Ctx<'_>) {
        (self.generation, self.lost_membership, self.is_joining, self.assigned) = (0, false, false, None);
        self.fetcher.retain(|_| false);
        self.join(ctx);
    }

    /// Joins a rebalance. Unless the assignor is cooperative, revokes all partitions first.
    fn join(&mut self, ctx: &mut Ctx<'_>) {
        if self.config().assignor == Assignor::Range {
            self.fetcher.retain(|_| false);
            ctx.status("rebalancing", self.generation);
        }
        (self.is_joining, self.must_join) = (true, false);
        self.send_join(ctx);
    }

    fn send_join(&self, ctx: &mut Ctx<'_>) {
        let (life, generation) = (ctx.life(), self.generation);
        let owned = self.fetcher.partitions();
        self.send_to_coordinator(GroupMessage::Join { life, generation, owned }, ctx);
    }

    fn send_to_coordinator(&self, message: GroupMessage, ctx: &mut Ctx<'_>) {
        ctx.send(self.shared.controller(), Message::Group(message));
    }

    /// Returns whether the pending assignment omits a partition that this consumer owns.
    fn must_revoke(&self) -> bool {
        let Some(assigned) = &self.assigned else { return false };
        let is_lost = |partition: u32| assigned.iter().all(|(other, _)| *other != partition);
        self.fetcher.partitions().into_iter().any(is_lost)
    }

    /// Applies the pending assignment.
    fn apply_assignment(&mut self, ctx: &mut Ctx<'_>) {
        // After revoking partitions, rejoin so that a second rebalance can assign them.
        self.must_join |= self.must_revoke();
        let Some(assigned) = self.assigned.take() else { return };
        self.fetcher.retain(|partition| assigned.iter().any(|(other, _)| *other == partition));
        let start = self.is_hosted.then_some(0);
        assigned
            .into_iter()
            .for_each(|(partition, offset)| self.fetcher.add(partition, offset.or(start), ctx));
        ctx.status("consumer", self.generation);
    }

    /// Completes a poll whose records are processed and written: commits if `commit` is `AfterWork`, then polls again.
    fn finish_poll(&mut self, ctx: &mut Ctx<'_>) {
        if self.config().commit == Commit::AfterWork {
            self.commit(AfterCommit::Poll, ctx)
        } else {
            self.poll(ctx)
        }
    }

    /// Sends the output producer's pending requests.
    fn send_output(&mut self, ctx: &mut Ctx<'_>) {
        let claim = GroupMembership { generation: self.generation, member: ctx.life() };
        if let Some(output) = &mut self.output {
            output.send_requests(claim, &mut self.fetcher, ctx);
        }
    }

    fn on_progress(&mut self, progress: Progress, ctx: &mut Ctx<'_>) {
        match progress {
            Progress::None => {}
            Progress::More => self.send_output(ctx),
            Progress::Done(true) => self.finish_poll(ctx),
            Progress::Done(false) => {
                // The write failed, so this poll's records must be processed again, perhaps by another member.
                self.send_output(ctx);
                self.lost_membership = true;
                self.poll(ctx);
            }
        }
    }
}
