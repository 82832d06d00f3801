//! The state that a node's tasks share with its host: sockets, files, and reports for the engine.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_core::__private::Effect;
use sim_core::{Peer, Rng};

use crate::fs::store::Store;
use crate::net::sockets::Sockets;

/// The first node's address. The others follow it.
const FIRST_ADDRESS: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();

/// The nodes of one run.
pub(crate) struct Directory {
    pub(crate) names: Vec<String>,
    /// Whether a node's operating system runs while the node is down. It does after a kill, but not after a power loss.
    pub(crate) is_powered: Vec<Arc<AtomicBool>>,
}

pub(crate) struct Kernel {
    pub(crate) directory: Arc<Directory>,
    pub(crate) sockets: Sockets,
    pub(crate) store: Store,
    pub(crate) rng: Rng,
    /// Replies to clients, roles, marks and measurements.
    pub(crate) reports: Vec<Effect<(), ()>>,
    /// The last role and epoch.
    pub(crate) status: Option<(&'static str, u64)>,
    pub(crate) shown: BTreeMap<&'static str, String>,
}

/// A value that a node's tasks and its host share. They take turns, so the lock is always free.
pub(crate) struct Shared<T>(Arc<Mutex<T>>);

thread_local! {
    static CURRENT: RefCell<Option<Shared<Kernel>>> = const { RefCell::new(None) };
}

impl Directory {
    pub(crate) fn new(groups: &[(&str, u32)]) -> Directory {
        let names =
            groups.iter().flat_map(|(name, count)| (0..*count).map(move |index| format!("{name}{index}")));
        let names: Vec<String> = names.collect();
        Directory { is_powered: names.iter().map(|_| Arc::default()).collect(), names }
    }

    pub(crate) fn address(node: usize) -> Ipv4Addr {
        Ipv4Addr::from_bits(FIRST_ADDRESS + node as u32)
    }

    pub(crate) fn node_at(address: Ipv4Addr) -> Peer {
        Peer::node(address.to_bits() - FIRST_ADDRESS)
    }
}

impl<T> Shared<T> {
    pub(crate) fn new(value: T) -> Shared<T> {
        Shared(Arc::new(Mutex::new(value)))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Shared<T> {
        Shared(self.0.clone())
    }
}

impl Shared<Kernel> {
    /// Returns the kernel of the node whose task is running.
    pub(crate) fn current() -> Shared<Kernel> {
        CURRENT
            .with_borrow(Clone::clone)
            .expect("the sockets and files of squall-tokio work only in the tasks of a node")
    }

    /// Makes this the current kernel while `work` runs.
    pub(crate) fn enter<R>(&self, work: impl FnOnce() -> R) -> R {
        let outer = CURRENT.replace(Some(self.clone()));
        let result = work();
        CURRENT.set(outer);
        result
    }
}
