//! A rumor-mongering node: it hears the rumor, spreads it, and eventually stops.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use sim_core::{Context, Node, Peer, SimDuration};

use super::config::{CallSchedule, Exchange, Feedback, Rumor};
use crate::epidemic::gossip::random_peer;
use crate::interface::StateView;
use crate::interface::facts::{Knowledge, Rounds};

/// Size in bytes of a call or reply that does not carry the rumor.
pub const CALL_BYTES: u32 = 16;

/// A caller's sequence number for a call, used to detect duplicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CallNumber(pub u16);

impl Hash for CallNumber {
    /// Hashes nothing: the message's sender and time already identify the call.
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// Messages of rumor mongering.
#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// Opens a contact with another node.
    Call {
        /// Size of the rumor in bytes, or 0 if the call does not carry it.
        rumor: u32,
        /// Whether the caller wants to pull the rumor.
        asks: bool,
        /// The caller's sequence number for this call.
        number: CallNumber,
    },
    /// Reply to a call. Sent only if it carries the rumor or feedback.
    Answer {
        /// Size of the rumor in bytes, or 0 if the reply does not carry it.
        rumor: u32,
        /// Feedback on a pushed rumor: whether the called node already knew the rumor. `None` if no feedback is due.
        knew: Option<bool>,
    },
    /// The caller's feedback on a pulled rumor.
    Told {
        /// Whether the caller already knew the rumor.
        knew: bool,
    },
    /// Rejects a call because the called node has reached its connection limit for this cycle.
    Busy(CallNumber),
}

/// Boot configuration shared by all nodes.
#[derive(Debug)]
pub struct NodeConfig {
    pub(super) settings: Rumor,
    pub(super) nodes: u32,
    /// The mean time between a node's calls.
    pub(super) interval: SimDuration,
}

/// Number of recent calls that a node remembers to detect duplicates. A few suffice, because duplicates arrive close
/// together.
const DEDUP_WINDOW: usize = 4;

/// A rumor-mongering node. It fits in 64 bytes, because a cluster may have ten million nodes.
pub struct RumorNode {
    shared: Arc<NodeConfig>,
    /// The cycle in which this node heard the rumor, or [`NEVER`].
    heard: u32,
    /// The cycle to which the per-cycle fields below refer.
    cycle: u32,
    /// Number of events counted towards the stop rule.
    count: u16,
    /// Number of calls accepted in this cycle.
    accepted_calls: u16,
    /// Remaining retries in this cycle for calls that are rejected.
    hunts: u8,
    /// Number of times that this node has sent the rumor and not yet received feedback. Feedback that arrives while
    /// this is 0 is a network duplicate.
    awaited: u8,
    flags: u8,
    /// Number of calls made, modulo 2¹⁶.
    calls: u16,
    /// Number of messages that brought the rumor after the first, modulo 2¹⁶.
    duplicates: u16,
    /// Bit set of the calls not yet rejected, by call number modulo 64. Ensures that a duplicated rejection counts
    /// once.
    open: u64,
    /// The most recently received calls as (caller, call number), newest first. Unused entries hold this node's own ID.
    recent_calls: [(Peer, CallNumber); DEDUP_WINDOW],
}

const NEVER: u32 = u32::MAX;
/// Flag: the node is spreading the rumor.
const HOT: u8 = 1;
/// Flag: the node had a contact in this cycle.
const HAD_CONTACT: u8 = 2;
/// Flag: a contact in this cycle reached a node that lacked the rumor.
const USEFUL: u8 = 4;

type Ctx<'a> = Context<'a, Message, ()>;

impl Node for RumorNode {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = ();
    const MESSAGE_KINDS: &'static [&'static str] = &["call", "answer", "told", "busy"];

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> RumorNode {
        let mut node = RumorNode {
            shared: Arc::clone(shared),
            heard: NEVER,
            cycle: 0,
            count: 0,
            accepted_calls: 0,
            hunts: 0,
            awaited: 0,
            flags: 0,
            calls: (ctx.life() << 8) as u16,
            duplicates: 0,
            open: 0,
            recent_calls: [(ctx.me(), CallNumber(0)); DEDUP_WINDOW],
        };
        node.cycle = node.cycle_at(ctx);
        if node.shared.settings.exchange != Exchange::Push {
            node.arm(ctx);
        }
        if ctx.me().raw() < node.shared.settings.origins {
            node.learn(node.cycle, ctx);
        }
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let cycle = self.cycle_at(ctx);
        self.advance_cycle(cycle, ctx);
        match message {
            Message::Call { rumor, asks, number } => {
                if self.recent_calls.contains(&(from, number)) {
                    return;
                }
                self.recent_calls.rotate_right(1);
                self.recent_calls[0] = (from, number);
                self.on_call(from, (rumor, asks, number), cycle, ctx);
            }
            Message::Answer { rumor, knew } => {
                if let Some(knew) = knew {
                    self.on_feedback(knew, ctx);
                }
                if rumor > 0 {
                    let knew = self.knew(cycle);
                    self.on_rumor(cycle, ctx);
                    if self.shared.settings.feedback != Feedback::Blind {
                        ctx.send(from, Message::Told { knew });
                    }
                }
            }
            Message::Told { knew } => self.on_feedback(knew, ctx),
            Message::Busy(number) => {
                let call = bit(number);
                if self.open & call != 0 && self.hunts > 0 {
                    self.open &= !call;
                    self.hunts -= 1;
                    self.call(cycle, ctx);
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        let cycle = match self.shared.settings.schedule {
            CallSchedule::Cycles(_) => self.cycle_at(ctx),
            // In asynchronous mode, a node's cycle is the time between two of its calls.
            CallSchedule::Asynchronous(_) => self.cycle.wrapping_add(1),
        };
        self.advance_cycle(cycle, ctx);
        let settings = &self.shared.settings;
        let calls = settings.exchange != Exchange::Push || self.spreads(cycle);
        if calls {
            self.hunts = settings.hunt_limit;
            for _ in 0..settings.fanout {
                self.call(cycle, ctx);
            }
            self.arm(ctx);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        match message {
            Message::Call { rumor, .. } | Message::Answer { rumor, .. } => CALL_BYTES + rumor,
            Message::Told { .. } | Message::Busy(_) => CALL_BYTES,
        }
    }

    fn message_kind(message: &Message) -> &'static str {
        match message {
            Message::Call { .. } => "call",
            Message::Answer { .. } => "answer",
            Message::Told { .. } => "told",
            Message::Busy(_) => "busy",
        }
    }
}

impl RumorNode {
    /// Adds the node's state to the view: uninformed, informed, or spreading.
    pub(super) fn glance(&self, view: &mut StateView<'_>) {
        let rumor = match (self.heard, self.flags & HOT) {
            (NEVER, _) => "not heard",
            (_, 0) => "known",
            _ => "told on",
        };
        view.put("rumor", rumor);
        if self.has_heard() {
            view.show(&Knowledge::new(0).duplicates(self.duplicates.into()).spreading(self.is_spreading()));
        }
        if let CallSchedule::Cycles(length) = self.shared.settings.schedule {
            view.show(&Rounds::new(length));
        }
    }

    #[must_use]
    pub fn has_heard(&self) -> bool {
        self.heard != NEVER
    }

    #[must_use]
    pub fn is_spreading(&self) -> bool {
        self.flags & HOT != 0
    }

    /// Returns the current cycle. Allows 0.1% of a cycle as slack, because a drifting clock may fire a timer slightly
    /// early.
    fn cycle_at(&self, ctx: &Ctx<'_>) -> u32 {
        match self.shared.settings.schedule {
            CallSchedule::Cycles(length) => ((ctx.now().0 + length.0 / 1000) / length.0) as u32,
            CallSchedule::Asynchronous(_) => self.cycle,
        }
    }

    /// Returns whether this node counts as informed. With synchronous cycles, it must have heard the rumor before
    /// `cycle`.
    fn knew(&self, cycle: u32) -> bool {
        self.has_heard()
            && (self.heard != cycle || matches!(self.shared.settings.schedule, CallSchedule::Asynchronous(_)))
    }

    fn spreads(&self, cycle: u32) -> bool {
        self.is_spreading() && self.knew(cycle)
    }

    /// If `cycle` is a new cycle, applies the stop rule for the previous cycle and resets the per-cycle state.
    fn advance_cycle(&mut self, cycle: u32, ctx: &mut Ctx<'_>) {
        if cycle == self.cycle {
            return;
        }
        let flags = self.flags;
        let counts = match self.shared.settings.feedback {
            // Skip the cycle in which the node heard the rumor, because it did not spread the rumor then.
            Feedback::Blind => self.is_spreading() && self.heard != self.cycle,
            Feedback::Contact => false,
            Feedback::Cycle => flags & (HAD_CONTACT | USEFUL) == HAD_CONTACT,
        };
        if counts {
            self.apply_stop_rule(ctx);
        } else if flags & USEFUL != 0 {
            self.on_useful_contact();
        }
        self.flags &= HOT;
        self.accepted_calls = 0;
        self.cycle = cycle;
    }

    /// Counts one event towards the stop rule, and stops spreading the rumor if the rule fires.
    fn apply_stop_rule(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_spreading() {
            return;
        }
        if self.shared.settings.stop_rule.should_stop(&mut self.count, ctx.rng()) {
            self.flags &= !HOT;
            ctx.mark("lost interest");
        }
    }

    fn on_useful_contact(&mut self) {
        self.shared.settings.stop_rule.on_useful_contact(&mut self.count);
    }

    /// Handles feedback on a sent rumor. Ignores it as a duplicate if no feedback is outstanding.
    fn on_feedback(&mut self, knew: bool, ctx: &mut Ctx<'_>) {
        if self.awaited > 0 {
            self.awaited -= 1;
            self.record_contact(knew, ctx);
        }
    }

    /// Applies the feedback rule to one contact. `knew` is whether the peer already knew the rumor.
    fn record_contact(&mut self, knew: bool, ctx: &mut Ctx<'_>) {
        match self.shared.settings.feedback {
            Feedback::Blind => {}
            Feedback::Contact if knew => self.apply_stop_rule(ctx),
            Feedback::Contact => self.on_useful_contact(),
            Feedback::Cycle => self.flags |= if knew { HAD_CONTACT } else { HAD_CONTACT | USEFUL },
        }
    }

    fn on_call(
        &mut self,
        from: Peer,
        (rumor, asks, number): (u32, bool, CallNumber),
        cycle: u32,
        ctx: &mut Ctx<'_>,
    ) {
        if let Some(limit) = self.shared.settings.connection_limit {
            if u32::from(self.accepted_calls) >= limit {
                ctx.mark("turned away");
                return ctx.send(from, Message::Busy(number));
            }
            self.accepted_calls += 1;
        }
        let (knew, spread) = (self.knew(cycle), self.spreads(cycle));
        let gives = asks && spread && rumor == 0;
        if rumor > 0 {
            self.on_rumor(cycle, ctx);
            if asks && spread {
                // Both nodes already knew the rumor, so the contact was useless for both.
                self.record_contact(true, ctx);
            }
        }
        let feedback = self.shared.settings.feedback != Feedback::Blind;
        let knew = (rumor > 0 && feedback).then_some(knew);
        if gives || knew.is_some() {
            let rumor = if gives { self.attach_rumor(ctx) } else { 0 };
            ctx.send(from, Message::Answer { rumor, knew });
        }
    }

    /// Records that the rumor is being sent, and returns its size in bytes.
    fn attach_rumor(&mut self, ctx: &mut Ctx<'_>) -> u32 {
        self.awaited = self.awaited.saturating_add(1);
        ctx.mark("rumor sent");
        self.shared.settings.payload.0 as u32
    }

    /// Calls a random node.
    fn call(&mut self, cycle: u32, ctx: &mut Ctx<'_>) {
        let to = random_peer(self.shared.nodes, ctx);
        let exchange = self.shared.settings.exchange;
        let gives = exchange != Exchange::Pull && self.spreads(cycle);
        let rumor = if gives { self.attach_rumor(ctx) } else { 0 };
        self.calls = self.calls.wrapping_add(1);
        let number = CallNumber(self.calls);
        self.open |= bit(number);
        ctx.send(to, Message::Call { rumor, asks: exchange != Exchange::Push, number });
    }

    fn on_rumor(&mut self, cycle: u32, ctx: &mut Ctx<'_>) {
        if self.has_heard() {
            self.duplicates = self.duplicates.wrapping_add(1);
        } else {
            self.learn(cycle, ctx);
        }
    }

    fn learn(&mut self, cycle: u32, ctx: &mut Ctx<'_>) {
        self.heard = cycle;
        self.flags |= HOT;
        ctx.mark("heard");
        let round = match self.shared.settings.schedule {
            CallSchedule::Cycles(_) => u64::from(cycle),
            CallSchedule::Asynchronous(_) => ctx.now().0 / self.shared.interval.0,
        };
        ctx.measure("heard_round", round as i64);
        if self.shared.settings.exchange == Exchange::Push {
            self.arm(ctx);
        }
    }

    fn arm(&self, ctx: &mut Ctx<'_>) {
        let after = match &self.shared.settings.schedule {
            CallSchedule::Cycles(length) => {
                let next = (u64::from(self.cycle_at(ctx)) + 1) * length.0;
                SimDuration(next - ctx.now().0)
            }
            CallSchedule::Asynchronous(gap) => gap.sample(ctx.rng()),
        };
        ctx.arm((), after);
    }
}

/// Returns the bit for a call in the `open` bit set.
fn bit(number: CallNumber) -> u64 {
    1 << (number.0 % 64)
}
