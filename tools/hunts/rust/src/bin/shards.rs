//! Registers in shards that move between servers while clients use them. The owner freezes a shard and sends
//! it to another server. Of the two, the first to claim it at the directory is the next owner.

mod journal;

use std::collections::BTreeMap;

use journal::Journal;
use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// Registers in shards that move between servers.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Shards {
    /// Deliberate bug. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake in moving a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// A shard moves without its record of the clients' last writes.
    B1,
    /// A server serves a frozen shard again when the directory does not answer.
    B2,
    /// Recovery takes a shard that was received for one that is owned.
    B3,
}

const DIRECTORY: Peer = Peer::node(0);
const SHARDS: usize = 2;
const TICK: SimDuration = SimDuration::ms(50);
/// The time for which a server keeps a shard.
const STAY: SimDuration = SimDuration::ms(600);
/// The time after which the sender of a shard tries to claim it back.
const MOVE_TIMEOUT: SimDuration = SimDuration::ms(200);
const CLAIM_TIMEOUT: SimDuration = SimDuration::ms(700);

// The kinds of records. All but the first continue with a shard.
const BOOTED: u64 = 0;
/// A version and its owner.
const PLACED: u64 = 1;
const FROZEN: u64 = 2;
/// A version, its owner and the data.
const RECEIVED: u64 = 3;
/// A key, its value, and the client's process and serial.
const WRITTEN: u64 = 4;

/// The version grows with every successful claim.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Placement {
    version: u64,
    owner: Peer,
}

impl Placement {
    fn first(shard: usize, nodes: u32) -> Placement {
        Placement { version: 0, owner: Peer::node(1 + shard as u32 % (nodes - 1)) }
    }

    fn record(self, kind: u64, shard: usize) -> [u64; 4] {
        [kind, shard as u64, self.version, self.owner.index() as u64]
    }

    fn decode(version: u64, owner: u64) -> Placement {
        Placement { version, owner: Peer::node(owner as u32) }
    }
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Data {
    values: BTreeMap<u64, u64>,
    /// The serial of each client process's last write.
    sessions: BTreeMap<u64, u64>,
}

impl Data {
    fn encode(&self) -> Vec<u64> {
        let pairs = self.values.iter().chain(&self.sessions).flat_map(|(key, value)| [*key, *value]);
        [self.values.len() as u64].into_iter().chain(pairs).collect()
    }

    fn decode(words: &[u64]) -> Data {
        let (values, sessions) = words[1..].split_at(2 * words[0] as usize);
        let map = |words: &[u64]| words.chunks(2).map(|pair| (pair[0], pair[1])).collect();
        Data { values: map(values), sessions: map(sessions) }
    }
}

/// Each message is about the shard with this number.
#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// The data at the end of this version.
    Handoff(usize, u64, Data),
    /// The sender has the data at the end of this version, and asks to own the next.
    Claim(usize, u64),
    Placed(usize, Placement),
}

type Ctx<'a> = Context<'a, Message, ()>;

fn key_of(request: &Request) -> u64 {
    request.operation.key.map_or(0, |key| key.0)
}

fn shard_of(request: &Request) -> usize {
    key_of(request) as usize % SHARDS
}

pub struct Directory {
    journal: Journal<Message>,
    placements: [Placement; SHARDS],
}

impl Node for Directory {
    type Config = u32;
    type Message = Message;
    type Timer = ();

    fn boot(&nodes: &u32, ctx: &mut Ctx<'_>) -> Directory {
        let (mut journal, records) = Journal::open(ctx);
        let mut placements = std::array::from_fn(|shard| Placement::first(shard, nodes));
        for record in records {
            if let [PLACED, shard, version, owner] = record[..] {
                placements[shard as usize] = Placement::decode(version, owner);
            }
        }
        // This also syncs the records that a killed process has left.
        journal.write(&[BOOTED], ctx);
        Directory { journal, placements }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(self.placements[shard_of(&request)].owner)));
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Claim(shard, version) = message else { return };
        let placement = &mut self.placements[shard];
        if version == placement.version {
            let former = placement.owner;
            *placement = Placement { version: version + 1, owner: from };
            self.journal.write(&placement.record(PLACED, shard), ctx);
            if former != from {
                self.journal.send(former, Message::Placed(shard, *placement), ctx);
            }
        }
        self.journal.send(from, Message::Placed(shard, *placement), ctx);
    }

    fn on_timer(&mut self, (): (), _: &mut Ctx<'_>) {}

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Absent,
    Serving,
    Leaving,
    Arriving,
}

/// What a server knows of one shard.
struct Slot {
    placement: Placement,
    phase: Phase,
    since: Time,
    data: Data,
    /// The requests that wait for the end of a move.
    waiting: Vec<Request>,
}

pub struct Server {
    bug: Option<Bug>,
    me: Peer,
    nodes: u32,
    journal: Journal<Message>,
    slots: [Slot; SHARDS],
}

impl Node for Server {
    type Config = (u32, Option<Bug>);
    type Message = Message;
    type Timer = ();

    fn boot(&(nodes, bug): &(u32, Option<Bug>), ctx: &mut Ctx<'_>) -> Server {
        let (journal, records) = Journal::open(ctx);
        let (me, since) = (ctx.me(), ctx.now());
        let slots = std::array::from_fn(|shard| {
            let placement = Placement::first(shard, nodes);
            let phase = if placement.owner == me { Phase::Serving } else { Phase::Absent };
            Slot { placement, phase, since, data: Data::default(), waiting: Vec::new() }
        });
        let mut server = Server { bug, me, nodes, journal, slots };
        records.iter().for_each(|record| server.apply(record, since));
        for slot in &mut server.slots {
            if slot.phase == Phase::Arriving && bug == Some(Bug::B3) {
                slot.phase = Phase::Serving;
            }
        }
        server.journal.write(&[BOOTED], ctx);
        ctx.arm((), TICK);
        server
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let slot = &mut self.slots[shard_of(&request)];
        match slot.phase {
            Phase::Serving => self.execute(&request, ctx),
            Phase::Absent => ctx.reply(request.id, Reply::Redirect(Some(slot.placement.owner))),
            Phase::Leaving | Phase::Arriving => slot.waiting.push(request),
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Handoff(shard, version, data) => {
                let slot = &self.slots[shard];
                let known = slot.placement.version;
                if version > known || (version == known && slot.phase == Phase::Absent) {
                    let head = Placement { version, owner: from }.record(RECEIVED, shard);
                    self.write(&[&head[..], &data.encode()].concat(), ctx);
                    self.claim(shard, ctx);
                }
            }
            Message::Placed(shard, placement) if placement.version > self.slots[shard].placement.version => {
                self.write(&placement.record(PLACED, shard), ctx);
                ctx.mark(if placement.owner == self.me { "took a shard" } else { "dropped a shard" });
                self.release(shard, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        for shard in 0..SHARDS {
            let slot = &mut self.slots[shard];
            let age = ctx.now().since(slot.since);
            match slot.phase {
                Phase::Serving if age >= STAY => self.hand_off(shard, ctx),
                Phase::Leaving if age >= CLAIM_TIMEOUT && self.bug == Some(Bug::B2) => {
                    (slot.phase, slot.since) = (Phase::Serving, ctx.now());
                    self.release(shard, ctx);
                }
                Phase::Leaving if age >= MOVE_TIMEOUT => self.claim(shard, ctx),
                Phase::Arriving => self.claim(shard, ctx),
                _ => {}
            }
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Server {
    fn write(&mut self, record: &[u64], ctx: &mut Ctx<'_>) {
        self.journal.write(record, ctx);
        self.apply(record, ctx.now());
    }

    fn apply(&mut self, record: &[u64], now: Time) {
        let [kind, shard, ref words @ ..] = *record else { return };
        let slot = &mut self.slots[shard as usize];
        match (kind, words) {
            (WRITTEN, &[key, value, process, serial]) => {
                slot.data.values.insert(key, value);
                slot.data.sessions.insert(process, serial);
            }
            (FROZEN, []) => (slot.phase, slot.since) = (Phase::Leaving, now),
            (RECEIVED, &[version, owner, ref data @ ..]) => {
                (slot.placement, slot.data) = (Placement::decode(version, owner), Data::decode(data));
                (slot.phase, slot.since) = (Phase::Arriving, now);
            }
            (PLACED, &[version, owner]) => {
                slot.placement = Placement::decode(version, owner);
                if slot.placement.owner == self.me {
                    (slot.phase, slot.since) = (Phase::Serving, now);
                } else {
                    (slot.phase, slot.data) = (Phase::Absent, Data::default());
                }
            }
            _ => {}
        }
    }

    fn execute(&mut self, request: &Request, ctx: &mut Ctx<'_>) {
        let (shard, key) = (shard_of(request), key_of(request));
        let (process, serial) = (request.id.process.into(), request.id.serial.into());
        let data = &self.slots[shard].data;
        let reply = match request.operation.call {
            Call::Read => {
                Reply::value(data.values.get(&key).map_or(Value::Nil, |value| Value::Int(*value as i64)))
            }
            Call::Write(Value::Int(value)) => {
                if data.sessions.get(&process) < Some(&serial) {
                    self.write(&[WRITTEN, shard as u64, key, value as u64, process, serial], ctx);
                }
                Reply::done()
            }
            _ => Reply::Rejected,
        };
        self.journal.reply(request.id, reply, ctx);
    }

    /// Freezes a shard and sends it to another server. If that message is lost, the shard stays here.
    fn hand_off(&mut self, shard: usize, ctx: &mut Ctx<'_>) {
        let others: Vec<Peer> = (1..self.nodes).map(Peer::node).filter(|peer| *peer != self.me).collect();
        if others.is_empty() {
            return;
        }
        let target = others[ctx.rng().below(others.len() as u64) as usize];
        self.write(&[FROZEN, shard as u64], ctx);
        let (version, mut data) = (self.slots[shard].placement.version, self.slots[shard].data.clone());
        if self.bug == Some(Bug::B1) {
            data.sessions.clear();
        }
        self.journal.send(target, Message::Handoff(shard, version, data), ctx);
    }

    fn claim(&mut self, shard: usize, ctx: &mut Ctx<'_>) {
        self.journal.send(DIRECTORY, Message::Claim(shard, self.slots[shard].placement.version), ctx);
    }

    fn release(&mut self, shard: usize, ctx: &mut Ctx<'_>) {
        for request in std::mem::take(&mut self.slots[shard].waiting) {
            self.on_request(request, ctx);
        }
    }
}

squall::sim_core::node_kinds! {
    /// A node of either kind.
    pub enum Machine { Directory(Directory), Server(Server) }
    /// The configuration of either kind of node.
    pub enum MachineConfig;
    messages Message, timers ();
}

impl Model for Shards {
    type Node = Machine;
    type Invariants = ();

    const NAME: &'static str = "Shards";
    const SUMMARY: &'static str = "registers in shards that move between servers";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MachineConfig>> {
        let nodes = cluster.nodes.max(2);
        vec![
            cluster.group("directory", 1, MachineConfig::Directory(nodes)),
            cluster.group("server", nodes - 1, MachineConfig::Server((nodes, self.bug))),
        ]
    }
}

squall::main!(Shards);
