//! A primary-backup store. The monitor (n0) appoints a primary and a backup among the other two nodes. The primary
//! copies each write to the backup before it replies, and serves clients only while it holds a lease from the monitor.
//!
//! Data is in memory: a replica that crashes loses it, so the scenarios pause and isolate nodes.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A store on two replicas, with a monitor that appoints the primary.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Store {
    /// Time for which a primary may serve clients after it pings the monitor.
    pub lease: SimDuration,
    /// Time without a ping after which the monitor replaces a node. Should exceed `lease`.
    pub timeout: SimDuration,
    /// Deliberate bug: the lease starts when the monitor's reply arrives, not when the ping was sent. Default: false.
    #[serde(default)]
    pub late_lease: bool,
}

const MONITOR: Peer = Peer::node(0);
const PING: SimDuration = SimDuration::ms(20);
const REPLICAS: [Peer; 2] = [Peer::node(1), Peer::node(2)];

/// The primary and backup that the monitor appointed for an epoch.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
pub struct View {
    epoch: u64,
    primary: Option<Peer>,
    backup: Option<Peer>,
}

type Values = BTreeMap<Option<Key>, Value>;
/// A version of the data: (epoch, number of writes).
type Version = (u64, u64);

#[derive(Clone, Debug, Default, Hash)]
pub struct Data {
    values: Values,
    /// The sequence number of each client process's last write, used to deduplicate retries.
    done: BTreeMap<u32, u32>,
}

#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// A heartbeat with its send time and the last epoch in which the backup was in sync.
    Ping(Time, u64),
    /// The monitor's reply: the ping's send time and the current view.
    Pong(Time, View),
    Copy(Version, Data),
    Copied(Version),
}

pub struct Replica {
    store: Store,
    view: View,
    lease_until: Time,
    version: Version,
    data: Data,
    /// Values that the backup has acknowledged. Reads are served from these.
    settled: Values,
    /// Writes that wait for the backup's acknowledgement. Each has the number of writes that the backup must confirm,
    /// the client's request, and the key and value to store (`None` for a retry).
    waiting: VecDeque<(u64, RequestId, Option<(Option<Key>, Value)>)>,
    synced: u64,
    /// When the monitor last heard from each node.
    seen: BTreeMap<Peer, Time>,
}

type Ctx<'a> = Context<'a, Message, ()>;

impl Node for Replica {
    type Config = Store;
    type Message = Message;
    type Timer = ();

    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &["primary", "backup"], marks: &["failover"], messages: &["message"] });

    fn boot(store: &Store, ctx: &mut Ctx<'_>) -> Replica {
        ctx.arm((), PING);
        let (view, lease_until, version, synced) = (View::default(), Time::ZERO, (0, 0), 0);
        let (data, settled, waiting, seen) = Default::default();
        Replica { store: store.clone(), view, lease_until, version, data, settled, waiting, synced, seen }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), PING);
        match ctx.me() {
            MONITOR => self.appoint(ctx),
            _ => ctx.send(MONITOR, Message::Ping(ctx.now(), self.synced)),
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Ping(sent, synced) => {
                self.seen.insert(from, ctx.now());
                if self.view.primary == Some(from) {
                    self.synced = synced;
                }
                ctx.send(from, Message::Pong(sent, self.view));
            }
            Message::Pong(sent, view) if view.epoch >= self.view.epoch => {
                let start = if self.store.late_lease { ctx.now() } else { sent };
                self.lease_until = start + self.store.lease;
                let is_new = std::mem::replace(&mut self.view, view) != view;
                if is_new && view.primary == Some(ctx.me()) {
                    ctx.status("primary", view.epoch);
                    self.version.0 = view.epoch;
                    self.copy(ctx);
                } else if is_new {
                    ctx.status("backup", view.epoch);
                }
            }
            Message::Copy(version, data) if version >= self.version => {
                (self.version, self.settled, self.data) = (version, data.values.clone(), data);
                // A node that receives a copy is not the primary, so it drops its pending replies.
                self.waiting.clear();
                ctx.send(from, Message::Copied(version));
            }
            Message::Copied((epoch, writes)) if epoch == self.view.epoch => {
                self.synced = epoch;
                self.acknowledge(writes, ctx);
            }
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.view.primary != Some(ctx.me()) || ctx.now() >= self.lease_until {
            return ctx
                .reply(request.id, Reply::Redirect(self.view.primary.filter(|peer| *peer != ctx.me())));
        }
        let Operation { key, call } = request.operation;
        match call {
            Call::Read => {
                let value = self.settled.get(&key).cloned().unwrap_or_default();
                ctx.reply(request.id, Reply::value(value));
            }
            Call::Write(value) => {
                let RequestId { process, serial, .. } = request.id;
                let is_new = self.data.done.get(&process).is_none_or(|last| *last < serial);
                if is_new {
                    self.data.done.insert(process, serial);
                    self.data.values.insert(key, value.clone());
                    self.version.1 += 1;
                }
                self.waiting.push_back((self.version.1, request.id, is_new.then_some((key, value))));
                self.copy(ctx);
            }
            _ => ctx.reply(request.id, Reply::Rejected),
        }
    }
}

impl Replica {
    fn appoint(&mut self, ctx: &mut Ctx<'_>) {
        let alive =
            |peer: &Peer| self.seen.get(peer).is_some_and(|at| ctx.now().since(*at) < self.store.timeout);
        let View { epoch, primary, backup } = self.view;
        let (next, other) = match (primary.filter(alive), backup.filter(alive)) {
            (None, None) if primary.is_none() => (REPLICAS.into_iter().find(alive), None),
            // Only a backup that is in sync may take over.
            (None, Some(backup)) if self.synced == epoch => (Some(backup), None),
            (Some(own), None) => (primary, REPLICAS.into_iter().find(|peer| *peer != own && alive(peer))),
            _ => return,
        };
        if (next, other) != (primary, backup) {
            self.view = View { epoch: epoch + 1, primary: next, backup: other };
        }
        if primary.is_some() && next != primary {
            ctx.mark("failover");
        }
    }

    fn copy(&mut self, ctx: &mut Ctx<'_>) {
        match self.view.backup {
            Some(backup) => ctx.send(backup, Message::Copy(self.version, self.data.clone())),
            None => self.acknowledge(self.version.1, ctx),
        }
    }

    fn acknowledge(&mut self, writes: u64, ctx: &mut Ctx<'_>) {
        let settled = self.waiting.partition_point(|(number, ..)| *number <= writes);
        for (_, id, written) in self.waiting.drain(..settled) {
            self.settled.extend(written);
            ctx.reply(id, Reply::done());
        }
    }
}

impl Model for Store {
    type Node = Replica;
    type Invariants = ();

    const NAME: &'static str = "Store";
    const SUMMARY: &'static str = "a primary-backup store with leases";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Store>> {
        cluster.alike(self.clone())
    }

    fn terminology() -> Terminology {
        Terminology::new().role("primary", RoleClass::Leader).role("backup", RoleClass::Follower)
    }
}
