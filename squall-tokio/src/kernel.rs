//! The state that a node's tasks share with its host: sockets, files, signals, and reports for the engine.

use std::collections::BTreeMap;
use std::task::Waker;
use std::time::Duration;

use sim_core::nodes::Effect;
use sim_core::{Peer, Rng};
use transport::{Packet, Stack};

use crate::fs::store::Store;
use crate::net::directory::Directory;
use crate::net::sockets::Sockets;
use crate::shared::Shared;
use crate::signal::Stop;

pub(crate) struct Kernel {
    pub(crate) sockets: Sockets,
    /// `None` until the node uses a file.
    pub(crate) store: Option<Box<Store>>,
    pub(crate) stop: Stop,
    pub(crate) rng: Rng,
    /// Replies to clients, roles, marks and measurements.
    pub(crate) reports: Vec<Effect<(), ()>>,
    /// The last role and epoch.
    pub(crate) status: Option<(&'static str, u64)>,
    pub(crate) shown: BTreeMap<&'static str, String>,
}

/// The parts of a node that outlive its process.
#[derive(Default)]
pub(crate) struct Machine {
    /// Whether its operating system runs. It does after a kill, but not after a power loss.
    pub(crate) is_powered: bool,
    pub(crate) store: Option<Box<Store>>,
    /// The connections that a clean exit has closed.
    pub(crate) closing: Option<Stack>,
}

/// The kernel's part of a node's effects, which the host has yet to emit.
#[derive(Default)]
pub(crate) struct Output {
    pub(crate) woken: Vec<Waker>,
    pub(crate) packets: Vec<Packet>,
    pub(crate) reports: Vec<Effect<(), ()>>,
    pub(crate) needs_disk: bool,
    /// The time of the next timer of the sockets or the disk.
    pub(crate) deadline: u64,
}

impl Kernel {
    pub(crate) fn has_disk_error(&self) -> bool {
        self.store.as_ref().is_some_and(|store| store.has_failed)
    }

    pub(crate) fn new((me, life): (Peer, u32), directory: &Directory, machine: Machine, seed: u64) -> Kernel {
        let hosts = || directory.addresses.clone();
        let stack = machine.closing.unwrap_or_else(|| Stack::new(directory.address(me), hosts(), life));
        let (stop, reports, status, shown) = Default::default();
        Kernel {
            sockets: Sockets::new(stack),
            store: machine.store,
            stop,
            rng: Rng::from_key(seed),
            reports,
            status,
            shown,
        }
    }
}

impl Output {
    /// Handles the kernel's due timers, and takes what the tasks have written.
    #[inline]
    pub(crate) fn collect(&mut self, kernel: &Shared<Kernel>, now: u64) {
        if let Some(mut kernel) =
            kernel.lock_if_changed().or_else(|| (self.deadline <= now).then(|| kernel.lock()))
        {
            self.take_from(&mut kernel, now);
        }
    }

    fn take_from(&mut self, kernel: &mut Kernel, now: u64) {
        self.deadline = kernel.sockets.pump(now, &mut self.packets, &mut self.woken);
        if !kernel.reports.is_empty() {
            self.reports.append(&mut kernel.reports);
        }
        if let Some(store) = &mut kernel.store {
            self.deadline = self.deadline.min(store.advance(now));
            self.needs_disk = store.needs_disk();
        }
    }
}

#[inline]
pub(crate) fn nanoseconds(time: Duration) -> u64 {
    time.as_secs().saturating_mul(1_000_000_000).saturating_add(time.subsec_nanos().into())
}
