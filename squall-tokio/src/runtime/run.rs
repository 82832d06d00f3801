//! The state of one run, which all its nodes and threads share.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};

use models::interface::runtime::{FaultReach, Hosting, RuntimeSpec};
use sim_core::Peer;
use sim_core::nodes::Effect;
use sim_core::nodes::machine::MachineEvent;

use super::escapes::Kind;
use super::panics::Panic;
use super::statics::{Signature, Statics};
use super::watchdog::Pulse;
use crate::kernel::Machine;
use crate::net::directory::Directory;
use crate::net::links::Links;
use crate::shared::Shared;

#[derive(Default)]
pub(crate) struct Run {
    pub(crate) settings: RuntimeSpec,
    pub(crate) is_observed: bool,
    pub(super) seed: u64,
    pub(super) faults: Shared<FaultReach>,
    pub(super) statics: Statics,
    pub(super) has_blocking_tasks: AtomicBool,
    pub(super) pulse: Pulse,
    /// The lines of the trace and the requests to the engine, until a node's handler emits them.
    pub(crate) notes: Shared<Vec<Effect<(), ()>>>,
    /// The first node that boots sets this.
    pub(crate) directory: OnceLock<Arc<Directory>>,
    /// The machines whose nodes are down.
    pub(crate) machines: Shared<BTreeMap<Peer, Machine>>,
    pub(crate) links: Shared<Links>,
    pub(crate) panic: Shared<Option<Panic>>,
    pub(super) escapes: Shared<BTreeSet<(Peer, Kind)>>,
    pub(super) signatures: Shared<BTreeSet<Signature>>,
    has_ended: AtomicBool,
}

thread_local! {
    /// The run whose engine has this thread.
    pub(super) static CURRENT: RefCell<Option<Arc<Run>>> = const { RefCell::new(None) };
}

impl Run {
    pub(super) fn new(hosting: &Hosting<'_>, statics: Statics) -> Run {
        let &Hosting { settings, seed, is_observed, faults } = hosting;
        Run {
            settings: settings.clone(),
            seed,
            is_observed,
            faults: Shared::new(faults),
            statics,
            ..Run::default()
        }
    }

    pub(crate) fn current() -> Option<Arc<Run>> {
        CURRENT.with_borrow(Clone::clone)
    }

    pub(crate) fn report(&self, event: MachineEvent) {
        self.notes.lock().push(Effect::Machine(Box::new(event)));
    }

    /// Returns whether a panic, an escape or the engine has ended the run. No further step begins then.
    #[inline]
    pub(crate) fn has_ended(&self) -> bool {
        self.has_ended.load(Relaxed)
    }

    /// Returns false if the run had ended before.
    pub(super) fn end(&self) -> bool {
        !self.has_ended.swap(true, Relaxed)
    }
}
