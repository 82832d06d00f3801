//! A primary-backup register. A view service appoints the primary and the backup among the other nodes.

mod journal;

use std::collections::{BTreeMap, VecDeque};

use journal::Journal;
use serde::{Deserialize, Serialize};
use squall::prelude::*;

/// A register on a primary and a backup, with a view service and spare replicas.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Views {
    /// Deliberate bug. Default: none.
    #[serde(default)]
    pub bug: Option<Bug>,
}

/// A mistake in primary-backup replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Bug {
    /// A primary without pending operations answers a read without asking the backup.
    ReadsLocally,
    /// The backup gets the value, but not the table that detects retries.
    OmitsSessions,
    /// The primary confirms a view before the new backup has the state.
    ConfirmsEarly,
}

const SERVICE: Peer = Peer::node(0);
const TICK: SimDuration = SimDuration::ms(30);
/// The time without a ping after which a replica counts as dead.
const SILENCE: SimDuration = SimDuration::ms(150);

#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct View {
    number: u64,
    primary: Option<Peer>,
    backup: Option<Peer>,
}

impl View {
    fn encode(self) -> [u64; 3] {
        let index = |peer: Option<Peer>| peer.map_or(0, |peer| peer.index() as u64);
        [self.number, index(self.primary), index(self.backup)]
    }

    fn decode(words: &[u64]) -> View {
        let peer = |index: u64| (index > 0).then(|| Peer::node(index as u32));
        View { number: words[0], primary: peer(words[1]), backup: peer(words[2]) }
    }
}

/// The number of a view, and of an operation.
type Version = (u64, u64);

#[derive(Clone, Debug, Default, Hash)]
pub struct State {
    version: Version,
    value: Option<i64>,
    /// The serial of each client process's last write.
    sessions: BTreeMap<u32, u32>,
}

impl State {
    fn encode(&self) -> Vec<u64> {
        let State { version, value, sessions } = self;
        let mut words = vec![version.0, version.1, value.is_some().into(), value.unwrap_or(0) as u64];
        words.extend(sessions.iter().flat_map(|(process, serial)| [*process, *serial].map(u64::from)));
        words
    }

    fn decode(words: &[u64]) -> State {
        State {
            version: (words[0], words[1]),
            value: (words[2] == 1).then_some(words[3] as i64),
            sessions: words[4..].chunks(2).map(|pair| (pair[0] as u32, pair[1] as u32)).collect(),
        }
    }
}

#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// A heartbeat with the last view in which the sender's backup had the state.
    Ping(u64),
    View(View),
    Copy(State),
    Copied(Version),
}

type Ctx<'a> = Context<'a, Message, ()>;

pub struct ViewService {
    journal: Journal<Message>,
    view: View,
    is_confirmed: bool,
    seen: BTreeMap<Peer, Time>,
}

impl Node for ViewService {
    type Config = ();
    type Message = Message;
    type Timer = ();

    fn boot((): &(), ctx: &mut Ctx<'_>) -> ViewService {
        let (mut journal, records) = Journal::open(ctx);
        let view = records.last().map(|words| View::decode(words)).unwrap_or_default();
        journal.write(&view.encode(), ctx);
        ctx.arm((), SILENCE);
        ViewService { journal, view, is_confirmed: false, seen: BTreeMap::new() }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(self.view.primary));
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Ping(confirmed) = message else { return };
        self.seen.insert(from, ctx.now());
        self.is_confirmed |= self.view.primary == Some(from) && confirmed == self.view.number;
        self.journal.send(from, Message::View(self.view), ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        self.seen.retain(|_, at| ctx.now().since(*at) < SILENCE);
        let alive = |peer: Option<Peer>| peer.filter(|peer| self.seen.contains_key(peer));
        let primary = match (alive(self.view.primary), alive(self.view.backup)) {
            _ if self.view.number == 0 => self.seen.keys().next().copied(),
            (None, Some(backup)) if self.is_confirmed => Some(backup),
            (Some(primary), None) => Some(primary),
            _ => return,
        };
        let backup = self.seen.keys().copied().find(|peer| Some(*peer) != primary);
        if (primary, backup) != (self.view.primary, self.view.backup) {
            self.view = View { number: self.view.number + 1, primary, backup };
            self.is_confirmed = false;
            self.journal.write(&self.view.encode(), ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

pub struct Replica {
    bug: Option<Bug>,
    journal: Journal<Message>,
    view: View,
    state: State,
    /// The latest version that this node's backup has acknowledged.
    copied: Version,
    waiting: VecDeque<(Version, RequestId, Reply)>,
}

impl Node for Replica {
    type Config = Option<Bug>;
    type Message = Message;
    type Timer = ();

    fn boot(&bug: &Option<Bug>, ctx: &mut Ctx<'_>) -> Replica {
        let (journal, records) = Journal::open(ctx);
        let saved = records.last().map(|words| (View::decode(words), State::decode(&words[3..])));
        let (view, state) = saved.unwrap_or_default();
        let mut replica = Replica { bug, journal, view, state, copied: (0, 0), waiting: VecDeque::new() };
        replica.enter(view, ctx);
        ctx.arm((), TICK);
        replica
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.view.primary != Some(ctx.me()) {
            return ctx.reply(request.id, Reply::Redirect(self.view.primary));
        }
        let RequestId { process, serial, .. } = request.id;
        let current = Reply::value(self.state.value.map_or(Value::Nil, Value::Int));
        let reply = match request.operation.call {
            Call::Read if self.bug == Some(Bug::ReadsLocally) && self.copied == self.state.version => {
                return self.journal.reply(request.id, current, ctx);
            }
            Call::Read => current,
            Call::Write(Value::Int(value)) => {
                if self.state.sessions.get(&process) < Some(&serial) {
                    self.state.sessions.insert(process, serial);
                    self.state.value = Some(value);
                }
                Reply::done()
            }
            _ => return ctx.reply(request.id, Reply::Rejected),
        };
        self.state.version.1 += 1;
        self.waiting.push_back((self.state.version, request.id, reply));
        self.save(ctx);
        self.replicate(ctx);
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::View(view) if view.number > self.view.number => self.enter(view, ctx),
            Message::Copy(state) if state.version.0 == self.view.number => {
                if state.version > self.state.version {
                    self.state = state;
                    self.save(ctx);
                }
                self.journal.send(from, Message::Copied(self.state.version), ctx);
            }
            Message::Copied(version) if version.0 == self.view.number => self.acknowledge(version, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        ctx.arm((), TICK);
        let confirmed = if self.bug == Some(Bug::ConfirmsEarly) { self.view.number } else { self.copied.0 };
        self.journal.send(SERVICE, Message::Ping(confirmed), ctx);
        if self.view.primary == Some(ctx.me()) && self.copied < self.state.version {
            self.replicate(ctx);
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.journal.on_synced(sync, result, ctx);
    }
}

impl Replica {
    fn enter(&mut self, view: View, ctx: &mut Ctx<'_>) {
        self.view = view;
        self.waiting.clear();
        let me = Some(ctx.me());
        if view.primary == me {
            self.state.version.0 = view.number;
            ctx.status("primary", view.number);
        } else {
            ctx.status(if view.backup == me { "backup" } else { "spare" }, view.number);
        }
        self.save(ctx);
    }

    fn save(&mut self, ctx: &mut Ctx<'_>) {
        self.journal.write(&[&self.view.encode()[..], &self.state.encode()].concat(), ctx);
    }

    fn replicate(&mut self, ctx: &mut Ctx<'_>) {
        let Some(backup) = self.view.backup else { return self.acknowledge(self.state.version, ctx) };
        let mut state = self.state.clone();
        if self.bug == Some(Bug::OmitsSessions) {
            state.sessions.clear();
        }
        self.journal.send(backup, Message::Copy(state), ctx);
    }

    fn acknowledge(&mut self, version: Version, ctx: &mut Ctx<'_>) {
        self.copied = self.copied.max(version);
        while let Some((_, id, reply)) = self.waiting.pop_front_if(|(needed, ..)| *needed <= version) {
            self.journal.reply(id, reply, ctx);
        }
    }
}

squall::sim_core::node_kinds! {
    /// A node of either kind.
    pub enum Machine { ViewService(ViewService), Replica(Replica) }
    /// The configuration of either kind of node.
    pub enum MachineConfig;
    messages Message, timers ();
}

impl Model for Views {
    type Node = Machine;
    type Invariants = ();

    const NAME: &'static str = "Views";
    const SUMMARY: &'static str = "a primary-backup register with a view service";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MachineConfig>> {
        vec![
            cluster.group("service", 1, MachineConfig::ViewService(())),
            cluster.group("replica", cluster.nodes.saturating_sub(1), MachineConfig::Replica(self.bug)),
        ]
    }
}

squall::main!(Views);
