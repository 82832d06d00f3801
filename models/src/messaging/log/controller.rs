//! The controller, which tracks broker sessions, elects partition leaders, and maintains the in-sync replica sets.
//!
//! One node stands in for a consensus group (KRaft). The controller makes each change durable before announcing it.
//! While the controller is down, no partition changes its leader.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Context, Node, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time};

use super::NodeConfig;
use super::groups::coordinator::Group;
use super::groups::storage::Change;
use super::message::{Message, Timer, WANTS_SHUTDOWN};
use super::metadata::{Metadata, Partition};
use super::options::Options;
use super::transactions::coordinator::Transaction;
use super::transactions::storage::Step;
use crate::kit::wal::Journal;

/// The node that manages cluster metadata and coordinates consumer groups and transactions.
#[derive(Debug)]
pub struct Controller {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) metadata: Arc<Metadata>,
    /// The on-disk log, with the messages that wait for it to be durable.
    pub(super) journal: Journal<(Peer, Message)>,
    /// For each broker, the arrival time and boot count of its latest heartbeat.
    pub(super) last_heartbeats: Vec<(Time, u32)>,
    /// Coordinator state for each consumer group.
    pub(super) groups: Vec<Group>,
    /// Transaction state for each transactional producer.
    pub(super) transactions: BTreeMap<Peer, Transaction>,
    /// Interval of the return to preferred leaders, if there is one.
    leader_rebalance: Option<SimDuration>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Controller {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Controller {
        let mut metadata = Metadata::initial(shared);
        let mut groups: Vec<Group> = shared.settings.groups.iter().map(|_| Group::default()).collect();
        let mut transactions = BTreeMap::<Peer, Transaction>::new();
        let now = ctx.now();
        let journal = Journal::open(ctx, |record| {
            if let Some(latest) = Metadata::read(record) {
                metadata = latest;
            } else if let Some((number, change)) = Change::read(record)
                && let Some(group) = groups.get_mut(number)
            {
                group.restore(change, now);
            } else if let Some(step) = Step::read(record) {
                if let Some(group) = shared.group_of(step.producer()) {
                    groups[group].offsets.extend(step.offsets());
                }
                transactions.entry(step.producer()).or_default().restore(&step, now);
            }
        });
        ctx.status("controller", 0);
        ctx.arm(Timer::Session, shared.settings.session_timeout);
        let seen: Vec<_> = metadata.lives.iter().map(|life| (ctx.now(), *life)).collect();
        let (shared, metadata) = (shared.clone(), Arc::new(metadata));
        let controller = Controller {
            shared,
            metadata,
            journal,
            last_heartbeats: seen,
            groups,
            transactions,
            leader_rebalance: None,
        };
        (0..controller.groups.len()).for_each(|number| controller.arm_group_timer(number, ctx));
        controller.transactions.keys().for_each(|producer| controller.arm_transaction_timer(*producer, ctx));
        controller
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Heartbeat { life } if life & WANTS_SHUTDOWN != 0 => {
                self.on_shutdown_request(from, life & !WANTS_SHUTDOWN, ctx);
            }
            Message::Heartbeat { life } => self.on_heartbeat(from, life, ctx),
            Message::AlterIsr { partition, epoch, version, isr } => {
                self.on_alter_isr(from, (partition, epoch, version), &isr, ctx);
            }
            Message::Group(message) => self.on_group(from, message, ctx),
            Message::Transaction(message) => self.on_transaction(from, message, ctx),
            Message::Produced { partition, number, outcome } => {
                self.on_marker_reply(partition, number, outcome, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Group(number) => return self.on_group_timer(number as usize, ctx),
            Timer::Transaction(producer) => return self.on_transaction_timer(Peer::node(producer), ctx),
            Timer::Checkpoint => {
                self.arm_leader_rebalance(ctx);
                return self.elect_preferred_leaders(ctx);
            }
            _ => {}
        }
        let (now, timeout) = (ctx.now(), self.shared.settings.session_timeout);
        let ends = |metadata: &Metadata, seen: &[(Time, u32)]| -> Vec<(usize, Time)> {
            let sessions = metadata.lives.iter().enumerate().filter(|(_, life)| **life > 0);
            sessions.map(|(broker, _)| (broker, seen[broker].0 + timeout)).collect::<Vec<_>>()
        };
        let expired: Vec<usize> = ends(&self.metadata, &self.last_heartbeats)
            .into_iter()
            .filter(|(_, end)| *end <= now)
            .map(|(broker, _)| broker)
            .collect();
        if !expired.is_empty() {
            self.fence(&expired, ctx);
        }
        let next = ends(&self.metadata, &self.last_heartbeats).into_iter().map(|(_, end)| end).min();
        ctx.arm(Timer::Session, next.map_or(timeout, |next| next.since(now)).max(SimDuration::ms(1)));
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(self.shared.application_of(request.id.client))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.send_released(ctx);
        }
    }
}

impl Controller {
    /// Returns the current metadata on brokers and partitions.
    #[must_use]
    pub fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    /// Replaces the default options. Call it at boot.
    pub(super) fn set_options(&mut self, options: Options, ctx: &mut Ctx<'_>) {
        self.leader_rebalance = options.leader_rebalance;
        self.arm_leader_rebalance(ctx);
    }

    fn arm_leader_rebalance(&self, ctx: &mut Ctx<'_>) {
        if let Some(interval) = self.leader_rebalance {
            ctx.arm(Timer::Checkpoint, interval);
        }
    }

    fn on_heartbeat(&mut self, from: Peer, life: u32, ctx: &mut Ctx<'_>) {
        let broker = from.index();
        let (Some(session), Some((_, latest))) =
            (self.metadata.lives.get(broker), self.last_heartbeats.get(broker))
        else {
            return;
        };
        // A restarted broker must wait for its old session to expire. The broker may have lost records, and the expiry
        // removes it from the in-sync replicas.
        if life < *latest || (*session > 0 && *session != life) {
            return;
        }
        let is_new = *session == 0;
        self.last_heartbeats[broker] = (ctx.now(), life);
        if is_new {
            let mut metadata = (*self.metadata).clone();
            metadata.lives[broker] = life;
            self.elect(&mut metadata, ctx);
            self.commit(metadata, ctx);
        } else {
            self.send_metadata(from, ctx);
        }
    }

    /// Ends the sessions of brokers: removes them from the in-sync replicas and elects new leaders.
    pub(super) fn fence(&mut self, brokers: &[usize], ctx: &mut Ctx<'_>) {
        let mut metadata = (*self.metadata).clone();
        for broker in brokers {
            assert!(metadata.lives[*broker] > 0, "only a broker with a session is fenced");
            ctx.mark("broker fenced");
            metadata.lives[*broker] = 0;
            for partition in &mut metadata.partitions {
                let is_other = |replica: &Peer| replica.index() != *broker;
                // Never remove the last in-sync replica: no other replica is sure to have all committed records.
                if !partition.isr.iter().all(is_other) && partition.isr.iter().any(is_other) {
                    partition.isr.retain(is_other);
                    partition.version += 1;
                }
            }
        }
        self.elect(&mut metadata, ctx);
        self.commit(metadata, ctx);
    }

    /// Elects a leader for each partition whose leader has no session.
    fn elect(&self, metadata: &mut Metadata, ctx: &mut Ctx<'_>) {
        let Metadata { lives, partitions, .. } = metadata;
        let is_up = |replica: &Peer| lives[replica.index()] > 0;
        for (partition, number) in partitions.iter_mut().zip(0..) {
            if partition.leader.as_ref().is_some_and(is_up) {
                continue;
            }
            let Partition { isr, leader, .. } = partition;
            let clean =
                self.shared.replicas(number).find(|candidate| is_up(candidate) && isr.contains(candidate));
            let may_be_unclean = self.shared.settings.unclean_leader_election;
            let next = clean.or_else(|| self.shared.replicas(number).find(is_up).filter(|_| may_be_unclean));
            if next == *leader {
                continue;
            }
            *leader = next;
            if let Some(next) = next {
                ctx.mark("leader elected");
                if clean.is_none() {
                    ctx.mark("unclean election");
                    *isr = vec![next];
                }
            }
            partition.epoch += 1;
            partition.version += 1;
        }
    }

    /// Handles a leader's request to change a partition's in-sync replicas.
    fn on_alter_isr(&mut self, from: Peer, known: (u32, u64, u64), isr: &[(Peer, u32)], ctx: &mut Ctx<'_>) {
        let (number, epoch, version) = known;
        let mut metadata = (*self.metadata).clone();
        let Some(partition) = metadata.partitions.get_mut(number as usize) else { return };
        if (partition.leader, partition.epoch, partition.version) != (Some(from), epoch, version) {
            return;
        }
        partition.version += 1;
        if isr.iter().all(|(replica, life)| self.metadata.is_up(*replica, *life)) {
            if isr.len() > partition.isr.len() {
                ctx.mark("replica in sync");
            } else {
                ctx.mark("replica out of sync");
            }
            partition.isr = isr.iter().map(|(replica, _)| *replica).collect();
        }
        self.commit(metadata, ctx);
    }

    /// Persists new metadata and sends it to all brokers that have a session.
    pub(super) fn commit(&mut self, mut metadata: Metadata, ctx: &mut Ctx<'_>) {
        assert_eq!(metadata.version, self.metadata.version, "a change starts from the latest metadata");
        metadata.version += 1;
        self.journal.append(ctx, |out| metadata.write(out));
        self.metadata = Arc::new(metadata);
        (0..self.shared.brokers).for_each(|broker| self.send_metadata(Peer::node(broker), ctx));
    }

    /// Sends the metadata to a broker that has a session, as soon as the metadata is durable.
    fn send_metadata(&mut self, broker: Peer, ctx: &mut Ctx<'_>) {
        if self.metadata.lives[broker.index()] > 0 {
            self.journal.wait((broker, Message::Metadata(self.metadata.clone())), ctx);
            self.send_released(ctx);
        }
    }

    pub(super) fn send_released(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, message)) = self.journal.released() {
            ctx.send(to, message);
        }
    }
}
