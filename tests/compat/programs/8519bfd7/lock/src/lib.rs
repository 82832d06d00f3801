//! A lock with a lease. To increment a counter, a worker takes the lock, reads the counter, works and writes it back.
//! The lease may expire meanwhile, so each lease has a fencing token. The storage node rejects tokens older than the
//! latest it has seen.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A lock service, a storage node, and workers on all other nodes.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Lock {
    /// Time after which the lock service takes the lock back.
    pub lease: SimDuration,
    /// Time that a worker needs between its read and its write.
    pub work: SimDuration,
    /// Deliberate bug: the storage ignores fencing tokens. Default: false.
    #[serde(default)]
    pub unfenced: bool,
}

const LOCKS: Peer = Peer::node(0);
const STORAGE: Peer = Peer::node(1);

#[derive(Clone, Debug, Hash)]
pub enum Message {
    Acquire,
    Granted { token: u64 },
    Release { token: u64 },
    Read { token: u64 },
    Value(i64),
    Write { token: u64, value: i64 },
    Written,
    Refused,
}

type Ctx<'a> = Context<'a, Message, u64>;

/// Grants the lock to one worker after another.
pub struct LockService {
    lease: SimDuration,
    token: u64,
    is_held: bool,
    queue: VecDeque<Peer>,
}

impl Node for LockService {
    type Config = SimDuration;
    type Message = Message;
    type Timer = u64;

    fn boot(lease: &SimDuration, _: &mut Ctx<'_>) -> LockService {
        LockService { lease: *lease, token: 0, is_held: false, queue: VecDeque::new() }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Acquire => self.queue.push_back(from),
            Message::Release { token } if token == self.token => self.is_held = false,
            _ => {}
        }
        self.grant(ctx);
    }

    fn on_timer(&mut self, token: u64, ctx: &mut Ctx<'_>) {
        if self.is_held && token == self.token {
            ctx.mark("lease expired");
            self.is_held = false;
            self.grant(ctx);
        }
    }
}

impl LockService {
    fn grant(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_held
            && let Some(worker) = self.queue.pop_front()
        {
            (self.is_held, self.token) = (true, self.token + 1);
            ctx.arm(self.token, self.lease);
            ctx.send(worker, Message::Granted { token: self.token });
        }
    }
}

/// The node that stores the counter.
pub struct Storage {
    unfenced: bool,
    token: u64,
    value: i64,
}

impl Node for Storage {
    type Config = bool;
    type Message = Message;
    type Timer = u64;

    fn boot(unfenced: &bool, _: &mut Ctx<'_>) -> Storage {
        Storage { unfenced: *unfenced, token: 0, value: 0 }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let (Message::Read { token } | Message::Write { token, .. }) = message else { return };
        if token < self.token && !self.unfenced {
            ctx.mark("fenced off");
            return ctx.send(from, Message::Refused);
        }
        self.token = token;
        if let Message::Write { value, .. } = message {
            self.value = value;
            ctx.send(from, Message::Written);
        } else {
            ctx.send(from, Message::Value(self.value));
        }
    }

    fn on_timer(&mut self, _: u64, _: &mut Ctx<'_>) {}
}

/// A node that increments the counter for a client while holding the lock.
pub struct Worker {
    work: SimDuration,
    request: Option<RequestId>,
    token: u64,
    value: i64,
}

impl Node for Worker {
    type Config = SimDuration;
    type Message = Message;
    type Timer = u64;

    fn boot(work: &SimDuration, _: &mut Ctx<'_>) -> Worker {
        Worker { work: *work, request: None, token: 0, value: 0 }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.request.is_some() {
            return ctx.reply(request.id, Reply::Rejected);
        }
        self.request = Some(request.id);
        ctx.send(LOCKS, Message::Acquire);
    }

    fn on_message(&mut self, _: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let reply = match message {
            Message::Granted { token } => {
                self.token = token;
                return ctx.send(STORAGE, Message::Read { token });
            }
            Message::Value(value) => {
                self.value = value + 1;
                return ctx.arm(self.token, self.work);
            }
            Message::Written => Reply::value(Value::Int(self.value)),
            _ => Reply::Rejected,
        };
        ctx.send(LOCKS, Message::Release { token: self.token });
        self.request.take().into_iter().for_each(|id| ctx.reply(id, reply.clone()));
    }

    fn on_timer(&mut self, token: u64, ctx: &mut Ctx<'_>) {
        ctx.send(STORAGE, Message::Write { token, value: self.value });
    }
}

squall::sim_core::node_kinds! {
    /// A node of any kind.
    pub enum Machine { LockService(LockService), Storage(Storage), Worker(Worker) }
    /// The configuration of any kind of node.
    pub enum MachineConfig;
    messages Message, timers u64;
}

impl Model for Lock {
    type Node = Machine;
    type Invariants = ();

    const NAME: &'static str = "Lock";
    const SUMMARY: &'static str = "a lock with a lease and fencing tokens, and workers that add to a counter";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MachineConfig>> {
        vec![
            cluster.group("locks", 1, MachineConfig::LockService(self.lease)),
            cluster.group("storage", 1, MachineConfig::Storage(self.unfenced)),
            cluster.group("worker", cluster.nodes.saturating_sub(2), MachineConfig::Worker(self.work)),
        ]
    }
}
