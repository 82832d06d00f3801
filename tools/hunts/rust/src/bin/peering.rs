//! A register on a pair of storage daemons that a monitor chooses, with peering in the style of Ceph.

mod journal;

use std::collections::{BTreeMap, BTreeSet};

use journal::Journal;
use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A monitor, and storage daemons on all other nodes.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Peering {
    /// Deliberate bug. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake in an implementation of peering.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// A new primary adopts the copy with the highest version, whatever its epoch.
    B1,
    /// A primary counts a late answer to a query from one of its earlier epochs.
    B2,
    /// A daemon recovers its copy, but not the epoch of the last primary that queried it.
    B3,
}

const MONITOR: Peer = Peer::node(0);
const COPIES: usize = 2;
const TICK: SimDuration = SimDuration::ms(50);
/// The number of ticks without a heartbeat after which a daemon is down.
const GRACE: u64 = 5;

// The kinds of records.
const BOOTED: u64 = 0;
const FENCED: u64 = 1;
const STORED: u64 = 2;
const MAPPED: u64 = 3;
const CLAIMED: u64 = 4;
const CLEANED: u64 = 5;

type Epoch = u64;

#[derive(Clone, Debug, Default, Hash)]
pub struct Map {
    epoch: Epoch,
    /// The daemons that store the object in this epoch. The first is the primary.
    acting: Vec<Peer>,
    /// The number of the primary's boots. A later process needs a new epoch.
    boots: u64,
    /// The epochs that may have writes, from the last clean one on, each with its daemons.
    claimed: BTreeMap<Epoch, Vec<Peer>>,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Object {
    epoch: Epoch,
    version: u64,
    value: Option<i64>,
    /// The serial of each client process's last write.
    sessions: BTreeMap<u32, u32>,
}

impl Object {
    fn encode(&self) -> Vec<u64> {
        let value = self.value.unwrap_or(0) as u64;
        let sessions = self.sessions.iter().flat_map(|(&process, &serial)| [process, serial].map(u64::from));
        [STORED, self.epoch, self.version, self.value.is_some().into(), value]
            .into_iter()
            .chain(sessions)
            .collect()
    }

    fn decode(words: &[u64]) -> Object {
        let value = (words[2] == 1).then_some(words[3] as i64);
        let sessions = words[4..].chunks(2).map(|pair| (pair[0] as u32, pair[1] as u32)).collect();
        Object { epoch: words[0], version: words[1], value, sessions }
    }
}

#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// The number of the sender's boots.
    Heartbeat(u64),
    Map(Map),
    /// The primary wants to write in this epoch.
    Claim(Epoch),
    /// All daemons of this epoch have the object, so earlier epochs no longer matter.
    Clean(Epoch),
    Query(Epoch),
    Info(Epoch, Object),
    Store(Object),
    Stored(Epoch, u64),
    /// A client's request, with `None` for a read.
    Forward(RequestId, Option<i64>),
}

type Ctx<'a> = Context<'a, Message, ()>;

fn forward(request: Request, map: &Map, ctx: &mut Ctx<'_>) {
    let written = match request.operation.call {
        Call::Read => None,
        Call::Write(Value::Int(value)) => Some(value),
        _ => return ctx.reply(request.id, Reply::Rejected),
    };
    if let Some(&primary) = map.acting.first() {
        ctx.send(primary, Message::Forward(request.id, written));
    }
}

/// Assigns the object to the first daemons that are up.
pub struct Monitor {
    journal: Journal<Message>,
    map: Map,
    ticks: u64,
    /// The boots of each daemon that is up, and the tick of its last heartbeat.
    up: BTreeMap<Peer, (u64, u64)>,
}

impl Node for Monitor {
    type Config = ();
    type Message = Message;
    type Timer = ();

    fn boot((): &(), ctx: &mut Ctx<'_>) -> Monitor {
        let (journal, records) = Journal::open(ctx);
        let mut monitor = Monitor { journal, map: Map::default(), ticks: 0, up: BTreeMap::new() };
        records.iter().for_each(|record| monitor.apply(record));
        monitor.journal.write(&[BOOTED], ctx);
        ctx.arm((), TICK);
        monitor
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        forward(request, &self.map, ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        self.ticks += 1;
        self.up.retain(|_, (_, heard)| self.ticks - *heard <= GRACE);
        let acting: Vec<Peer> = self.up.keys().copied().take(COPIES).collect();
        if self.ticks < GRACE || acting.len() < COPIES {
            return;
        }
        let (boots, _) = self.up[&acting[0]];
        if acting != self.map.acting || boots != self.map.boots {
            let mut record = vec![MAPPED, self.map.epoch + 1, boots];
            record.extend(acting.iter().map(|daemon| daemon.index() as u64));
            self.publish(&record, ctx);
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Heartbeat(boots) => {
                let known = self.up.entry(from).or_default();
                *known = (known.0.max(boots), self.ticks);
                self.journal.send(from, Message::Map(self.map.clone()), ctx);
            }
            Message::Claim(epoch) if epoch == self.map.epoch && !self.map.claimed.contains_key(&epoch) => {
                self.publish(&[CLAIMED], ctx);
            }
            Message::Clean(epoch) if self.map.claimed.contains_key(&epoch) => {
                self.publish(&[CLEANED, epoch], ctx)
            }
            _ => {}
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Monitor {
    fn apply(&mut self, record: &[u64]) {
        let map = &mut self.map;
        match *record {
            [MAPPED, epoch, boots, ref acting @ ..] => {
                (map.epoch, map.boots) = (epoch, boots);
                map.acting = acting.iter().map(|&daemon| Peer::node(daemon as u32)).collect();
            }
            [CLAIMED] => drop(map.claimed.insert(map.epoch, map.acting.clone())),
            [CLEANED, clean] => map.claimed.retain(|&epoch, _| epoch >= clean),
            _ => {}
        }
    }

    fn publish(&mut self, record: &[u64], ctx: &mut Ctx<'_>) {
        self.apply(record);
        self.journal.write(record, ctx);
        for &daemon in self.up.keys() {
            self.journal.send(daemon, Message::Map(self.map.clone()), ctx);
        }
    }
}

/// The work of a primary in one epoch.
#[derive(Default)]
struct Primary {
    infos: BTreeMap<Peer, Object>,
    /// The newest version, once peering has ended.
    head: Option<Object>,
    stored: BTreeMap<Peer, u64>,
    is_clean: bool,
    /// Each reply with the version for which it waits.
    replies: Vec<(u64, RequestId, Reply)>,
}

pub struct Daemon {
    bug: Option<Bug>,
    journal: Journal<Message>,
    boots: u64,
    map: Map,
    /// The primaries of earlier epochs are ignored.
    fence: Epoch,
    object: Object,
    primary: Option<Primary>,
}

impl Node for Daemon {
    type Config = Option<Bug>;
    type Message = Message;
    type Timer = ();

    fn boot(&bug: &Option<Bug>, ctx: &mut Ctx<'_>) -> Daemon {
        let (mut journal, records) = Journal::open(ctx);
        let (mut boots, mut fence, mut object) = (0, 0, Object::default());
        for record in records {
            match record[..] {
                [FENCED, _] if bug == Some(Bug::B3) => {}
                [FENCED, epoch] => fence = epoch,
                [STORED, ref words @ ..] => object = Object::decode(words),
                _ => boots += 1,
            }
        }
        journal.write(&[BOOTED], ctx);
        ctx.arm((), TICK);
        fence = fence.max(object.epoch);
        Daemon { bug, journal, boots, map: Map::default(), fence, object, primary: None }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        forward(request, &self.map, ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        self.journal.send(MONITOR, Message::Heartbeat(self.boots), ctx);
        self.solicit(ctx);
        self.replicate(ctx);
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Map(map) => self.on_map(map, ctx),
            Message::Query(epoch) if epoch >= self.fence => {
                if epoch > self.fence {
                    self.fence = epoch;
                    self.journal.write(&[FENCED, epoch], ctx);
                }
                self.journal.send(from, Message::Info(epoch, self.object.clone()), ctx);
            }
            Message::Info(epoch, object) if epoch == self.map.epoch || self.bug == Some(Bug::B2) => {
                let Some(primary) = &mut self.primary else { return };
                primary.infos.insert(from, object);
                self.activate(ctx);
            }
            Message::Store(object) if object.epoch >= self.fence => {
                if (object.epoch, object.version) > (self.object.epoch, self.object.version) {
                    self.journal.write(&object.encode(), ctx);
                    (self.fence, self.object) = (object.epoch, object);
                }
                self.journal.send(from, Message::Stored(self.object.epoch, self.object.version), ctx);
            }
            Message::Stored(epoch, version) if epoch == self.map.epoch => self.on_stored(from, version, ctx),
            Message::Forward(id, written) => self.execute(id, written, ctx),
            _ => {}
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Daemon {
    fn on_map(&mut self, map: Map, ctx: &mut Ctx<'_>) {
        if map.epoch > self.map.epoch {
            let leads = map.acting[0] == ctx.me() && map.boots == self.boots;
            ctx.status(if leads { "primary" } else { "backup" }, map.epoch);
            (self.map, self.primary) = (map, leads.then(Primary::default));
            self.solicit(ctx);
        } else if map.epoch == self.map.epoch && map.claimed.contains_key(&map.epoch) {
            self.map = map;
            self.activate(ctx);
        }
    }

    /// Asks for all that peering still lacks.
    fn solicit(&mut self, ctx: &mut Ctx<'_>) {
        let (Some(primary), map) = (&self.primary, &self.map) else { return };
        if !map.claimed.contains_key(&map.epoch) {
            self.journal.send(MONITOR, Message::Claim(map.epoch), ctx);
        }
        let daemons: BTreeSet<Peer> = map.claimed.values().flatten().chain(&map.acting).copied().collect();
        for daemon in daemons {
            if primary.head.is_none() && !primary.infos.contains_key(&daemon) {
                self.journal.send(daemon, Message::Query(map.epoch), ctx);
            }
        }
    }

    /// Ends peering once a daemon has answered for each epoch that may have newer writes than the best copy.
    fn activate(&mut self, ctx: &mut Ctx<'_>) {
        let Some(primary) = self.primary.as_mut().filter(|primary| primary.head.is_none()) else { return };
        let map = &self.map;
        let has_answered = |daemon| primary.infos.contains_key(daemon);
        let may_write = map.claimed.contains_key(&map.epoch);
        let rank = |copy: &&Object| (if self.bug == Some(Bug::B1) { 0 } else { copy.epoch }, copy.version);
        let Some(best) = primary.infos.values().max_by_key(rank) else { return };
        let is_complete =
            map.claimed.range(best.epoch..).all(|(_, daemons)| daemons.iter().any(has_answered));
        if may_write && is_complete && map.acting.iter().all(has_answered) {
            primary.head = Some(Object { epoch: map.epoch, version: best.version + 1, ..best.clone() });
            self.replicate(ctx);
        }
    }

    /// A read takes a version too, which proves that no later primary has fenced this one.
    fn execute(&mut self, id: RequestId, written: Option<i64>, ctx: &mut Ctx<'_>) {
        let Some(Primary { head: Some(head), replies, .. }) = &mut self.primary else { return };
        head.version += 1;
        if written.is_some() && head.sessions.get(&id.process) < Some(&id.serial) {
            head.sessions.insert(id.process, id.serial);
            head.value = written;
        }
        let reply = match written {
            Some(_) => Reply::done(),
            None => Reply::value(head.value.map_or(Value::Nil, Value::Int)),
        };
        replies.push((head.version, id, reply));
        self.replicate(ctx);
    }

    fn replicate(&mut self, ctx: &mut Ctx<'_>) {
        let Some(Primary { head: Some(head), stored, .. }) = &self.primary else { return };
        for &daemon in self.map.acting.iter().filter(|daemon| stored.get(daemon) < Some(&head.version)) {
            self.journal.send(daemon, Message::Store(head.clone()), ctx);
        }
    }

    fn on_stored(&mut self, from: Peer, version: u64, ctx: &mut Ctx<'_>) {
        let Some(primary) = &mut self.primary else { return };
        let known = primary.stored.entry(from).or_default();
        *known = version.max(*known);
        let durable = self.map.acting.iter().map(|daemon| primary.stored.get(daemon)).min().flatten();
        if durable.is_some() && !primary.is_clean {
            primary.is_clean = true;
            self.journal.send(MONITOR, Message::Clean(self.map.epoch), ctx);
        }
        for (_, id, reply) in primary.replies.extract_if(.., |(version, ..)| Some(&*version) <= durable) {
            self.journal.reply(id, reply, ctx);
        }
    }
}

squall::sim_core::node_kinds! {
    /// A node of any kind.
    pub enum Machine { Monitor(Monitor), Daemon(Daemon) }
    /// The configuration of any kind of node.
    pub enum MachineConfig;
    messages Message, timers ();
}

impl Model for Peering {
    type Node = Machine;
    type Invariants = ();

    const NAME: &'static str = "Peering";
    const SUMMARY: &'static str = "a register on a pair of storage daemons that a monitor chooses";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MachineConfig>> {
        vec![
            cluster.group("monitor", 1, MachineConfig::Monitor(())),
            cluster.group("daemon", cluster.nodes.saturating_sub(1), MachineConfig::Daemon(self.bug)),
        ]
    }
}

squall::main!(Peering);
