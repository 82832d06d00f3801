//! The engine's interface to a node with a machine of its own, whose files, connections and threads it cannot see.
//!
//! Such a node applies some faults itself, and reports what they have done.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::faults::{Crash, Fault};
use crate::nodes::tasks::{Command, TaskEvent, TaskName};
use crate::nodes::{Context, Effect};
use crate::policy::custom::decider::Decider;
use crate::records::escape::Escape;
use crate::records::shared_list::SharedList;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// An injection that its target applies. The flags are atomic because handlers have a shared reference.
#[derive(Debug)]
pub struct DelegatedFault {
    /// Id of the injection.
    pub id: u32,
    pub fault: Fault,
    /// Selects the bits, the thread or whatever else the fault leaves open.
    pub seed: u64,
    is_taken: AtomicBool,
    has_effect: AtomicBool,
}

/// A fact that only a node's own machine knows.
#[derive(Clone, Debug)]
pub enum MachineEvent {
    /// The next successful reply passes on the answer of this node.
    Answered(Peer),
    /// The last power loss has taken back a change.
    Lost(LostChange),
    Task(TaskName, TaskEvent),
    /// The node's code has left the simulation. With `true`, the run stops without a verdict.
    Escaped(Escape, bool),
    /// A test acts on this node, right after the present handler.
    Command(Peer, Command),
    /// A custom policy has this error, so the run stops without a verdict.
    PolicyFailed(String),
    /// The next reply has the stand-in of this list.
    Shared(SharedList),
}

/// A change to a file or a folder that a power loss has taken back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostChange {
    /// Time of its latest part, on the node's monotonic clock.
    pub written_at: Time,
    /// The change and the sync that it lacked, in the model's words.
    pub description: String,
}

impl fmt::Display for MachineEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MachineEvent::Answered(_) => f.write_str("squall: the answer is from this peer"),
            MachineEvent::Lost(change) => write!(f, "the power loss took {}", change.description),
            MachineEvent::Task(task, event) => write!(f, "squall: {task} {event}"),
            MachineEvent::PolicyFailed(error) => write!(f, "squall: {error}"),
            MachineEvent::Shared(list) => write!(f, "squall: shares {list:?}"),
            MachineEvent::Escaped(escape, _) => write!(f, "squall: {escape}"),
            MachineEvent::Command(_, Command::Crash(Crash::KeepAll)) => f.write_str("is killed by the test"),
            MachineEvent::Command(_, Command::Crash(_)) => f.write_str("is powered off by the test"),
            MachineEvent::Command(_, Command::Boot) => f.write_str("is started by the test"),
            MachineEvent::Command(_, Command::Wake) => f.write_str("is woken"),
        }
    }
}

impl MachineEvent {
    /// Returns the other node that the event is about.
    pub(crate) fn peer(&self) -> Option<Peer> {
        if let MachineEvent::Answered(peer) | MachineEvent::Command(peer, _) = self {
            Some(*peer)
        } else {
            None
        }
    }
}

impl DelegatedFault {
    pub(crate) fn new(id: u32, fault: Fault, seed: u64) -> DelegatedFault {
        DelegatedFault {
            id,
            fault,
            seed,
            is_taken: AtomicBool::new(false),
            has_effect: AtomicBool::new(false),
        }
    }

    /// Returns whether this fault resets the connection on which data has just arrived. It does so once.
    pub fn resets(&self, is_sender: impl FnOnce(&str) -> bool) -> bool {
        let Fault::Reset { from } = &self.fault else { return false };
        from.as_deref().is_none_or(is_sender) && !self.has_effect.swap(true, Ordering::Relaxed)
    }

    /// Returns true only at the first call, even if the node restarts.
    pub fn take(&self) -> bool {
        !self.is_taken.swap(true, Ordering::Relaxed)
    }

    /// Records that the fault has changed the run.
    pub fn note_effect(&self) {
        self.has_effect.store(true, Ordering::Relaxed);
    }

    pub(crate) fn has_effect(&self) -> bool {
        self.has_effect.load(Ordering::Relaxed)
    }
}

impl<'a, M, T> Context<'a, M, T> {
    /// Returns the active faults that the node must apply, and all momentary ones so far. `Stale` stays, and
    /// appears a second time when it ends.
    #[doc(hidden)]
    #[must_use]
    pub fn delegated_faults(&self) -> &'a [DelegatedFault] {
        self.conditions.map_or(&[], |conditions| &conditions.chances.delegated)
    }

    /// Ends the run if a custom policy has an error.
    #[doc(hidden)]
    pub fn check_policy(&mut self, decider: &Decider) {
        if let Some(error) = decider.error() {
            self.report(MachineEvent::PolicyFailed(error));
        }
    }

    /// Reports an event of the node's own machine.
    #[doc(hidden)]
    pub fn report(&mut self, event: MachineEvent) {
        self.emit(Effect::Machine(Box::new(event)));
    }
}
