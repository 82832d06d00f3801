//! The SWIM protocol: direct and indirect probes, suspicion, refutation and dissemination.
//!
//! In each period, a node pings one member. After a timeout, it asks other members to ping the target. Without an ack
//! by the end of the period, it suspects the target. A suspect refutes the suspicion by raising its incarnation number.
//! With Lifeguard, a node lengthens its period and timeout while it sees signs of its own slowness.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::observers::recording::StateSnapshot;
use sim_core::{Context, Node, Peer, SimDuration, Time};

use crate::epidemic::swim::config::{Choice, Lifeguard, Phases, Swim};
use crate::epidemic::swim::formulas;
use crate::epidemic::swim::members::{Member, Outbox, Status, Update};
use crate::interface::facts::{self, ProbeStage};
use crate::kit::incarnation::initial_id;

/// Maximum number of pending indirect pings, so that unanswered ones do not pile up.
const RELAYS_MAX: usize = 64;

/// Maximum number of members shown in a state snapshot.
const MAX_MEMBERS_SHOWN: usize = 12;

/// A SWIM message with piggybacked updates.
#[derive(Clone, Debug, Hash)]
pub struct Message {
    pub body: Body,
    /// Piggybacked membership updates.
    pub updates: Vec<Update>,
}

/// The type of a SWIM message and its arguments.
#[derive(Clone, Copy, Debug, Hash)]
pub enum Body {
    /// A direct probe, with its sequence number.
    Ping(u32),
    /// A request for an indirect probe (ping-req): sequence number and target member.
    Request(u32, u32),
    /// The reply to the ping or ping-req with this sequence number.
    Ack(u32),
    /// A reply to a ping-req whose target has not answered in time (Lifeguard).
    Nack(u32),
    /// A message that carries only updates.
    Gossip,
    /// The sender's full state, with a request for the receiver's full state in return (push-pull).
    Sync,
    /// The sender's full state, in reply to `Sync`.
    State,
}

/// The timers of a SWIM node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The next protocol period begins.
    Period,
    /// The direct probe times out.
    Direct,
    /// The ping with this sequence number, sent for another member, times out.
    Relay(u32),
    /// The suspicion of this member times out.
    Suspect(u32),
    /// The next gossip round is due.
    Gossip,
    /// The next full state exchange is due.
    Sync,
}

/// The configuration that all nodes of a run share.
#[derive(Debug)]
pub struct NodeConfig {
    settings: Swim,
    nodes: u32,
    transmissions: u32,
    /// Minimum suspicion timeout, maximum suspicion timeout, and the number of confirmations that reduce the timeout to
    /// the minimum.
    suspicion: (SimDuration, SimDuration, u32),
}

impl NodeConfig {
    /// Derives the node configuration for a cluster of `nodes` members.
    #[must_use]
    pub fn new(settings: Swim, nodes: u32) -> NodeConfig {
        let transmissions = formulas::transmissions(settings.transmissions, nodes);
        let suspicion = settings.suspicion(nodes);
        NodeConfig { settings, nodes, transmissions, suspicion }
    }
}

/// The probe of the current protocol period.
struct Probe {
    number: u32,
    target: u32,
    begun: Time,
    stage: ProbeStage,
    helper_count: u32,
    nacks: u32,
}

impl Probe {
    fn is_open(&self) -> bool {
        self.stage != ProbeStage::Acknowledged
    }
}

/// An open suspicion: its start time and the nodes that reported it.
struct Suspected {
    since: Time,
    by: Vec<u32>,
}

/// A member of a SWIM cluster.
pub struct SwimNode {
    shared: Arc<NodeConfig>,
    me: u32,
    members: Vec<Member>,
    /// Number of members that are suspected or dead.
    doubted: u32,
    outbox: Outbox,
    incarnation: u32,
    /// Lifeguard's local health score: 0 is healthy, and higher values slow probing.
    awareness: u32,
    order: Vec<u32>,
    next: usize,
    probe: Option<Probe>,
    /// Sequence number of the latest ping. Starts at a random value, so that acks from before a restart do not match.
    number: u32,
    /// Pings that this node has sent for other members: maps the ping's sequence number to (requester, requester's
    /// sequence number).
    relays: BTreeMap<u32, (Peer, u32)>,
    suspects: BTreeMap<u32, Suspected>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for SwimNode {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] =
        &["ping", "ping-req", "ack", "nack", "gossip", "sync", "state"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> SwimNode {
        let me = ctx.me().raw();
        let mut node = SwimNode {
            shared: Arc::clone(shared),
            me,
            members: vec![Member { status: Status::Alive, incarnation: 0 }; shared.nodes as usize],
            doubted: 0,
            outbox: Outbox::default(),
            incarnation: 0,
            awareness: 0,
            order: (0..me).chain(me + 1..shared.nodes).collect(),
            next: usize::MAX,
            probe: None,
            number: (initial_id(ctx.rng()) >> 31) as u32,
            relays: BTreeMap::new(),
            suspects: BTreeMap::new(),
        };
        ctx.measure("watches", -1);
        let settings = &shared.settings;
        let phase = ctx.rng().unit();
        let first = match settings.period_offset {
            Phases::Together => SimDuration(settings.period.0 - ctx.now().0 % settings.period.0),
            Phases::Random => settings.period.times(phase),
        };
        ctx.arm(Timer::Period, first);
        if let Some(gossip) = settings.gossip {
            ctx.arm(Timer::Gossip, gossip.interval.times(phase));
        }
        if let Some(sync) = settings.sync {
            ctx.arm(Timer::Sync, sync.times(phase));
        }
        for _ in 0..settings.join {
            node.push_pull(ctx);
        }
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        for update in message.updates {
            self.apply_update(update, ctx);
        }
        match message.body {
            Body::Ping(number) => self.send(from, Body::Ack(number), ctx),
            Body::Request(number, target) => {
                let relay_number = self.next_sequence();
                self.relays.insert(relay_number, (from, number));
                while self.relays.len() > RELAYS_MAX {
                    self.relays.pop_first();
                }
                self.send(Peer::node(target), Body::Ping(relay_number), ctx);
                ctx.arm(Timer::Relay(relay_number), self.shared.settings.timeout);
            }
            Body::Ack(number) => self.on_ack(number, ctx),
            Body::Nack(number) => {
                if let Some(probe) = self.probe.as_mut().filter(|probe| probe.number == number) {
                    probe.nacks += 1;
                }
            }
            Body::Gossip | Body::State => {}
            Body::Sync => {
                let updates = self.full_state(ctx);
                ctx.send(from, Message { body: Body::State, updates });
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Period => {
                self.end_probe(ctx);
                ctx.arm(Timer::Period, self.stretched(self.shared.settings.period));
                self.begin_probe(ctx);
            }
            Timer::Direct => self.probe_indirectly(ctx),
            Timer::Relay(relay_number) => {
                // Keep the relay entry, so that a late ack is still forwarded.
                if let Some((origin, number)) = self.relays.get(&relay_number).copied()
                    && self.lifeguard().is_some()
                {
                    self.send(origin, Body::Nack(number), ctx);
                }
            }
            Timer::Suspect(member) => {
                let incarnation = self.members[member as usize].incarnation;
                let from = ctx.me().raw();
                self.apply_update(Update { member, status: Status::Dead, incarnation, from }, ctx);
            }
            Timer::Gossip => self.gossip(ctx),
            Timer::Sync => {
                self.push_pull(ctx);
                if let Some(sync) = self.shared.settings.sync {
                    ctx.arm(Timer::Sync, sync);
                }
            }
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        16 + 12 * message.updates.len() as u32
    }

    fn message_kind(message: &Message) -> &'static str {
        match message.body {
            Body::Ping(_) => "ping",
            Body::Request(..) => "ping-req",
            Body::Ack(_) => "ack",
            Body::Nack(_) => "nack",
            Body::Gossip => "gossip",
            Body::Sync => "sync",
            Body::State => "state",
        }
    }
}

impl SwimNode {
    /// Adds the membership list to a state snapshot. In large clusters, lists only suspect and dead members.
    pub(super) fn glance(&self, snapshot: &mut StateSnapshot) {
        snapshot.put("incarnation", self.incarnation);
        let is_small = self.members.len() <= MAX_MEMBERS_SHOWN;
        let shown = |(_, member): &(usize, &Member)| is_small || member.status != Status::Alive;
        for (member, belief) in self.members.iter().enumerate().filter(shown).take(MAX_MEMBERS_SHOWN) {
            let word = match belief.status {
                Status::Alive => "alive",
                Status::Suspect => "suspect",
                Status::Dead => "dead",
            };
            snapshot.item("members", Peer::node(member as u32), word);
        }
    }

    pub(super) fn probe(&self) -> Option<facts::Probe> {
        self.probe.as_ref().map(|probe| facts::Probe::new(Peer::node(probe.target), probe.stage))
    }

    /// Returns this node's view of a member.
    #[must_use]
    pub fn belief(&self, member: u32) -> Member {
        self.members[member as usize]
    }

    /// Returns this node's view of all members, by index. The node's entry for itself is meaningless.
    #[must_use]
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    #[must_use]
    pub fn index(&self) -> usize {
        self.me as usize
    }

    /// Returns the number of members that this node suspects or considers dead.
    pub(super) fn doubted(&self) -> u32 {
        self.doubted
    }

    fn lifeguard(&self) -> Option<Lifeguard> {
        self.shared.settings.lifeguard
    }

    fn next_sequence(&mut self) -> u32 {
        self.number = self.number.wrapping_add(1);
        self.number
    }

    /// Multiplies a duration by `awareness + 1`, so that a node that seems slow waits longer (Lifeguard).
    fn stretched(&self, span: SimDuration) -> SimDuration {
        SimDuration(span.0 * (u64::from(self.awareness) + 1))
    }

    fn adjust_awareness(&mut self, worse: i64) {
        if let Some(Lifeguard { probe: true, awareness_max, .. }) = self.lifeguard() {
            let next = i64::from(self.awareness) + worse;
            self.awareness = next.clamp(0, i64::from(awareness_max) - 1) as u32;
        }
    }

    /// Sends a message with as many updates as fit.
    fn send(&mut self, to: Peer, body: Body, ctx: &mut Ctx<'_>) {
        let shared = &self.shared;
        let mut updates = self.outbox.take(shared.settings.piggyback as usize, shared.transmissions);
        let target = self.members[to.index()];
        let buddy = self.lifeguard().is_some_and(|lifeguard| lifeguard.buddy);
        if buddy && matches!(body, Body::Ping(_)) && target.status == Status::Suspect {
            let (member, incarnation, from) = (to.raw(), target.incarnation, ctx.me().raw());
            if !updates.iter().any(|update| update.member == member) {
                updates.push(Update { member, status: Status::Suspect, incarnation, from });
            }
        }
        ctx.send(to, Message { body, updates });
    }

    /// Returns the next member to probe, skipping dead members. Returns `None` if it finds no candidate.
    fn next_probe_target(&mut self, ctx: &mut Ctx<'_>) -> Option<u32> {
        for _ in 0..2 * self.order.len() {
            let member = match self.shared.settings.probe_order {
                Choice::Random => self.order[ctx.rng().below(self.order.len() as u64) as usize],
                Choice::RoundRobin => {
                    if self.next >= self.order.len() {
                        ctx.rng().shuffle(&mut self.order);
                        self.next = 0;
                    }
                    self.next += 1;
                    self.order[self.next - 1]
                }
            };
            if self.members[member as usize].status != Status::Dead {
                return Some(member);
            }
        }
        None
    }

    fn begin_probe(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.probe.is_none(), "one probe per period");
        let Some(target) = self.next_probe_target(ctx) else { return };
        assert_ne!(target, self.me);
        let number = self.next_sequence();
        self.probe = Some(Probe {
            number,
            target,
            begun: ctx.now(),
            stage: ProbeStage::Sent,
            helper_count: 0,
            nacks: 0,
        });
        self.send(Peer::node(target), Body::Ping(number), ctx);
        let settings = &self.shared.settings;
        let timeout = if settings.tcp_ping { settings.timeout } else { self.stretched(settings.timeout) };
        ctx.arm(Timer::Direct, timeout);
    }

    fn on_ack(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        if let Some((origin, theirs)) = self.relays.remove(&number) {
            ctx.disarm(Timer::Relay(number));
            return self.send(origin, Body::Ack(theirs), ctx);
        }
        if let Some(probe) = self.probe.as_mut().filter(|probe| probe.number == number && probe.is_open()) {
            probe.stage = ProbeStage::Acknowledged;
            ctx.disarm(Timer::Direct);
            self.adjust_awareness(-1);
        }
    }

    /// Sends indirect probe requests after the direct probe has timed out.
    fn probe_indirectly(&mut self, ctx: &mut Ctx<'_>) {
        let Some((number, target)) =
            self.probe.as_ref().filter(|probe| probe.is_open()).map(|probe| (probe.number, probe.target))
        else {
            return;
        };
        let up = |member: &u32| *member != target && self.members[*member as usize].status == Status::Alive;
        let mut helpers: Vec<u32> = self.order.iter().copied().filter(up).collect();
        let count = helpers.len().min(self.shared.settings.indirect as usize);
        for i in 0..count {
            let j = i + ctx.rng().below((helpers.len() - i) as u64) as usize;
            helpers.swap(i, j);
            self.send(Peer::node(helpers[i]), Body::Request(number, target), ctx);
        }
        if let Some(probe) = &mut self.probe {
            probe.stage = ProbeStage::Overdue;
            probe.helper_count = count as u32;
        }
        if self.shared.settings.tcp_ping {
            self.send(Peer::node(target), Body::Ping(number), ctx);
        }
    }

    /// Ends the period's probe, and suspects the target if it has not acked.
    fn end_probe(&mut self, ctx: &mut Ctx<'_>) {
        ctx.disarm(Timer::Direct);
        let Some(probe) = self.probe.take().filter(Probe::is_open) else { return };
        // A nack shows that this node can reach the member that it asked to probe. Each missing nack suggests a local
        // problem.
        let doubt =
            if probe.helper_count == 0 { 1 } else { i64::from(probe.helper_count) - i64::from(probe.nacks) };
        self.adjust_awareness(doubt.max(0));
        ctx.measure("unanswered", i64::from(probe.target));
        ctx.measure("unanswered_for_ns", ctx.now().since(probe.begun).0 as i64);
        let (member, incarnation) = (probe.target, self.members[probe.target as usize].incarnation);
        let status =
            if self.shared.suspicion.0 == SimDuration::ZERO { Status::Dead } else { Status::Suspect };
        self.apply_update(Update { member, status, incarnation, from: ctx.me().raw() }, ctx);
    }

    /// Applies a membership update, and queues it for gossip if it is new.
    fn apply_update(&mut self, update: Update, ctx: &mut Ctx<'_>) {
        if update.member == ctx.me().raw() {
            return self.refute(update, ctx);
        }
        let known = self.members[update.member as usize];
        let about = i64::from(update.member);
        if !update.beats(known.status, known.incarnation) {
            let same = (update.status, update.incarnation) == (known.status, known.incarnation);
            if same && update.status == Status::Suspect {
                self.confirm(update, ctx);
            }
            return;
        }
        self.members[update.member as usize] =
            Member { status: update.status, incarnation: update.incarnation };
        self.outbox.add(update);
        self.suspects.remove(&update.member);
        ctx.disarm(Timer::Suspect(update.member));
        match (known.status, update.status) {
            (Status::Alive, Status::Suspect | Status::Dead) => {
                self.doubted += 1;
                ctx.measure("suspected", about);
            }
            (Status::Suspect | Status::Dead, Status::Alive) => {
                self.doubted -= 1;
                ctx.measure("trusted", about);
            }
            _ => {}
        }
        match update.status {
            Status::Alive => {}
            Status::Suspect => {
                let (min, max, expected) = self.shared.suspicion;
                let suspected = Suspected { since: ctx.now(), by: vec![update.from] };
                self.suspects.insert(update.member, suspected);
                ctx.arm(Timer::Suspect(update.member), formulas::suspicion_after(min, max, 0, expected));
            }
            Status::Dead => {
                ctx.mark("declared dead");
                ctx.measure("declared_dead", about);
            }
        }
    }

    /// Records an independent confirmation of a suspicion, which shortens the timeout under Lifeguard.
    fn confirm(&mut self, update: Update, ctx: &mut Ctx<'_>) {
        assert_eq!(update.status, Status::Suspect);
        let (min, max, expected) = self.shared.suspicion;
        let Some(suspected) = self.suspects.get_mut(&update.member) else { return };
        if suspected.by.len() > expected as usize || suspected.by.contains(&update.from) {
            return;
        }
        suspected.by.push(update.from);
        let whole = formulas::suspicion_after(min, max, suspected.by.len() as u32 - 1, expected);
        let left = (suspected.since + whole).since(ctx.now());
        ctx.arm(Timer::Suspect(update.member), left);
        self.outbox.add(update);
    }

    /// Refutes an update about this node by raising the incarnation number. Ignores an update with an older
    /// incarnation, or one that calls the current incarnation alive.
    fn refute(&mut self, update: Update, ctx: &mut Ctx<'_>) {
        assert_eq!(update.member, self.me);
        let harmless = update.status == Status::Alive && update.incarnation <= self.incarnation;
        if harmless || update.incarnation < self.incarnation {
            return;
        }
        self.incarnation = update.incarnation + 1;
        let me = ctx.me().raw();
        self.members[me as usize].incarnation = self.incarnation;
        self.outbox.add(Update {
            member: me,
            status: Status::Alive,
            incarnation: self.incarnation,
            from: me,
        });
        ctx.mark("refuted");
        self.adjust_awareness(1);
    }

    fn gossip(&mut self, ctx: &mut Ctx<'_>) {
        let Some(gossip) = self.shared.settings.gossip else { return };
        ctx.arm(Timer::Gossip, gossip.interval);
        for _ in 0..gossip.fanout {
            let pick = ctx.rng().below(self.order.len() as u64) as usize;
            let member = self.order[pick];
            // Gossip to dead members too, so that a member that was wrongly declared dead can refute it.
            if !self.outbox.is_empty() {
                self.send(Peer::node(member), Body::Gossip, ctx);
            }
        }
    }

    /// Returns the full membership list as updates.
    fn full_state(&self, ctx: &Ctx<'_>) -> Vec<Update> {
        let from = ctx.me().raw();
        let update = |(member, known): (usize, &Member)| Update {
            member: member as u32,
            status: known.status,
            incarnation: known.incarnation,
            from,
        };
        self.members.iter().enumerate().map(update).collect()
    }

    fn push_pull(&mut self, ctx: &mut Ctx<'_>) {
        let pick = ctx.rng().below(self.order.len() as u64) as usize;
        let (to, updates) = (Peer::node(self.order[pick]), self.full_state(ctx));
        ctx.send(to, Message { body: Body::Sync, updates });
    }
}
