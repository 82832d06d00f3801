//! The engine's state of each node, and the interface through which code that is compiled once reaches it.

use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::nodes::inbox::Inbox;
use crate::engine::timers::{Timers, next_arming};
use crate::env::clock::Clock;
use crate::env::cpu::Processor;
use crate::env::disk::Disk;
use crate::env::random::Rng;
use crate::nodes::context::ChanceFaults;
use crate::nodes::hooks::LastSamples;
use crate::records::debug_format::humanize;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// Per-node state that every event accesses, aligned to cache lines. Keep it small: a cluster may have ten million
/// nodes.
#[repr(align(64))]
pub(super) struct Slot<N: EngineNode> {
    /// The node's protocol state; `None` while its process is down.
    pub(super) state: Option<N>,
    pub(super) rng: Rng,
    pub(super) timers: Timers<N::Timer>,
    /// Present only for nodes with an imperfect clock or a simulated CPU cost.
    pub(super) machine: Option<Box<Machine<N>>>,
    pub(super) seq: Seq,
    pub(super) armings: u32,
}

/// Per-node state that few events access. See `Slot` for the frequently used state.
#[derive(Default)]
pub(super) struct ColdSlot {
    pub(super) disk: Option<Box<Disk>>,
    pub(super) role: &'static str,
    pub(super) epoch: u64,
    pub(super) boot: u32,
    pub(super) syncs_ever: u32,
    pub(super) group: u16,
    /// Number of active faults that keep the node down.
    pub(super) down: u16,
    /// Whether the node has not booted since a power loss.
    pub(super) is_powerless: bool,
}

/// The sequence number of the last event that a node scheduled.
#[derive(Clone, Copy)]
pub(super) struct Seq(pub(super) u32);

/// A node's hardware, and the tasks that wait for its CPU.
pub(super) struct Machine<N: EngineNode> {
    pub(super) hardware: Hardware,
    pub(super) inbox: Inbox<N>,
}

/// A node's simulated clock and CPU. Nodes with a perfect clock and no CPU cost do not need one.
pub(super) struct Hardware {
    pub(super) clock: Clock,
    pub(super) processor: Processor,
    pub(super) chances: ChanceFaults,
}

/// The slots of all nodes, whatever their type.
pub(super) trait AnySlots {
    /// Returns whether the node's process is up. It may be paused.
    fn is_up(&self, node: Peer) -> bool;
    /// Returns [`Node::progress`](crate::Node::progress), or 0 for a node that is down.
    fn progress(&self, node: Peer) -> u64;
    /// Calls the hook `last_samples` of a node that is up.
    fn take_last_samples(&mut self, node: Peer, now: Time, is_run_end: bool) -> Option<LastSamples>;
    /// Drops the node's state, timers and tasks. Returns false if the node was down.
    fn kill(&mut self, node: Peer) -> bool;
    fn hardware(&self, node: Peer) -> Option<&Hardware>;
    fn hardware_mut(&mut self, node: Peer) -> Option<&mut Hardware>;
    /// Returns the node's hardware, and calls `new` first if the node has none.
    fn hardware_or(&mut self, node: Peer, new: &dyn Fn() -> Hardware) -> &mut Hardware;
    fn seq(&mut self, node: Peer) -> &mut Seq;
    fn set_rng(&mut self, node: Peer, rng: Rng);
    fn timer_count(&self, node: Peer) -> usize;
    /// Gives a timer a new arming number. Returns that number and the timer's deadline.
    fn rearm(&mut self, node: Peer, index: usize) -> (u32, Time);
    /// Moves the deadline of the node's next timer to `due`. Returns the new arming number and the timer's name.
    /// A node that is down has no timers.
    fn advance_timer(&mut self, node: Peer, due: Time) -> Option<(u32, String)>;
}

impl<N: EngineNode> Slot<N> {
    pub(super) fn new(rng: Rng, hardware: Option<Hardware>) -> Slot<N> {
        let machine = hardware.map(Machine::new);
        Slot { state: None, rng, timers: Timers::One(None), machine, seq: Seq(0), armings: 0 }
    }

    #[inline(always)]
    pub(super) fn hardware(&self) -> Option<&Hardware> {
        self.machine.as_ref().map(|machine| &machine.hardware)
    }
}

impl Seq {
    /// Allocates the number of the next event.
    #[inline(always)]
    pub(super) fn advance(&mut self) -> u32 {
        self.0 = self.0.wrapping_add(1);
        self.0
    }
}

impl<N: EngineNode> Machine<N> {
    fn new(hardware: Hardware) -> Box<Machine<N>> {
        Box::new(Machine { hardware, inbox: Inbox::default() })
    }

    /// Returns true if the CPU model was created only to apply a fault, and is now idle. The engine then bypasses it:
    /// work runs at once and without deadline checks, as before the fault.
    #[inline]
    pub(super) fn is_bypassed(&self) -> bool {
        self.hardware.processor.is_for_faults && self.is_idle()
    }

    /// Returns whether the CPU has neither work nor a fault.
    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        let Processor { paused, busy, slow, .. } = &self.hardware.processor;
        *paused == 0 && *busy == 0 && slow.is_empty() && self.inbox.queued.is_empty()
    }
}

impl<N: EngineNode> AnySlots for Vec<Slot<N>> {
    fn is_up(&self, node: Peer) -> bool {
        self[node.index()].state.is_some()
    }

    fn progress(&self, node: Peer) -> u64 {
        self[node.index()].state.as_ref().map_or(0, EngineNode::progress)
    }

    fn take_last_samples(&mut self, node: Peer, now: Time, is_run_end: bool) -> Option<LastSamples> {
        let slot = &mut self[node.index()];
        let now = slot.hardware().map_or(now, |hardware| hardware.clock.monotonic(now));
        slot.state.as_mut()?.take_last_samples(now, is_run_end)
    }

    fn kill(&mut self, node: Peer) -> bool {
        let slot = &mut self[node.index()];
        if slot.state.take().is_none() {
            return false;
        }
        slot.timers.clear();
        if let Some(machine) = &mut slot.machine {
            machine.hardware.processor.clear();
            machine.inbox = Inbox::default();
        }
        true
    }

    fn hardware(&self, node: Peer) -> Option<&Hardware> {
        self[node.index()].hardware()
    }

    fn hardware_mut(&mut self, node: Peer) -> Option<&mut Hardware> {
        self[node.index()].machine.as_mut().map(|machine| &mut machine.hardware)
    }

    fn hardware_or(&mut self, node: Peer, new: &dyn Fn() -> Hardware) -> &mut Hardware {
        &mut self[node.index()].machine.get_or_insert_with(|| Machine::new(new())).hardware
    }

    fn seq(&mut self, node: Peer) -> &mut Seq {
        &mut self[node.index()].seq
    }

    fn set_rng(&mut self, node: Peer, rng: Rng) {
        self[node.index()].rng = rng;
    }

    fn timer_count(&self, node: Peer) -> usize {
        self[node.index()].timers.len()
    }

    fn rearm(&mut self, node: Peer, index: usize) -> (u32, Time) {
        let slot = &mut self[node.index()];
        slot.armings = next_arming(slot.armings);
        (slot.armings, slot.timers.rearm(index, slot.armings))
    }

    fn advance_timer(&mut self, node: Peer, due: Time) -> Option<(u32, String)> {
        let slot = &mut self[node.index()];
        let mut armed = slot.timers.next()?;
        slot.armings = next_arming(slot.armings);
        (armed.arming, armed.due) = (slot.armings, due);
        let name = humanize(&armed.timer);
        slot.timers.move_up(armed);
        Some((slot.armings, name))
    }
}
