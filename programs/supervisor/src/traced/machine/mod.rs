//! A machine: the network stack and the disk that the programs of one node share.
//!
//! The owner carries its packets, times its syncs and cuts its power. It steps a program whenever that is woken.

pub(super) mod disk;
mod image;
mod inodes;
pub(super) mod inputs;
pub(super) mod interfaces;
mod layout;
mod mounts;
pub(super) mod network;
mod pipe;
mod walk;
mod watchers;

use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use transport::{Packet, Stack};

use super::calls::FOLDER;
use crate::inputs::Input;
use disk::Disk;
pub use image::Image;
pub(super) use inodes::{Inode, Key, Time, time};
pub(super) use layout::{Layout, Place, SHADOWED, USER_ID, is_mentioned};
pub use mounts::{Mount, MountSource};
use network::Network;
pub(super) use walk::Walk;
pub(super) use watchers::Watcher;

/// One node's kernel. Clones refer to the same machine.
#[derive(Clone)]
pub struct Machine {
    pub(super) layout: Arc<Layout>,
    kernel: Arc<Mutex<Kernel>>,
}

pub(super) struct Kernel {
    pub(super) network: Network,
    pub(super) disk: Disk,
    /// In the order of their creation.
    pub(super) watchers: Vec<Watcher>,
    /// The number of renames so far.
    cookie: u32,
    /// Recorded until the first boot.
    pub(super) inputs: Option<BTreeSet<Input>>,
    /// The number of programs that have started.
    programs: u32,
    /// The programs for which something has happened since their last step.
    pub(super) woken: BTreeSet<u32>,
    /// The programs that use Unix sockets. The real kernel connects those, so each wakes the others when it runs.
    pub(super) neighbours: BTreeSet<u32>,
}

/// A program's place on a machine.
pub(crate) struct Seat {
    pub(super) machine: Machine,
    pub(super) number: u32,
    /// Whether the program goes on in a child when its first process exits with status 0.
    pub(super) may_detach: bool,
}

impl Machine {
    /// Creates host number `index` of `hosts`. Its files are in the folder `root`.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub fn new(root: &Path, hosts: Vec<(String, Ipv4Addr)>, index: usize) -> io::Result<Machine> {
        Machine::with_mounts(root, hosts, index, Vec::new())
    }

    /// Like [`Machine::new`], with further files and folders. An address may repeat in `hosts`, to give a host more
    /// names. The first is the canonical one.
    ///
    /// # Errors
    /// If the folder cannot be written, or the name of a mount is not absolute, is reserved or repeats.
    pub fn with_mounts(
        root: &Path,
        hosts: Vec<(String, Ipv4Addr)>,
        index: usize,
        mounts: Vec<Mount>,
    ) -> io::Result<Machine> {
        let layout = Layout::create(root, hosts, index, &mounts)?;
        let kernel = Kernel {
            network: Network::new(&layout, 0),
            disk: Disk::new(layout.clone())?,
            watchers: Vec::new(),
            cookie: 0,
            inputs: Some(BTreeSet::new()),
            programs: 0,
            woken: BTreeSet::new(),
            neighbours: BTreeSet::new(),
        };
        Ok(Machine { layout, kernel: Arc::new(Mutex::new(kernel)) })
    }

    /// Returns the real name of the programs' folder.
    #[must_use]
    pub fn folder(&self) -> PathBuf {
        self.layout.folder()
    }

    /// Returns a copy of the files on the disk.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn image(&self) -> io::Result<Image> {
        Image::of(&self.layout.disk())
    }

    /// Returns what the programs of a machine that has never booted have taken from the real one.
    #[must_use]
    pub fn inputs(&self) -> Vec<Input> {
        self.lock().inputs.iter().flatten().cloned().collect()
    }

    /// Copies files to the disk of a machine that has never booted.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn install(&self, image: &Image) -> io::Result<()> {
        image.write_to(&self.layout.disk())
    }

    /// Prepares the machine for its start number `boots`, after all its programs have ended. From its first start on,
    /// data is durable only after a sync.
    pub fn boot(&self, boots: u32, disk_bytes: Option<u64>) {
        let mut kernel = self.lock();
        kernel.network = Network::new(&self.layout, boots);
        kernel.disk.mount(disk_bytes);
        kernel.inputs = None;
        kernel.watchers.clear();
        kernel.woken.clear();
        kernel.neighbours.clear();
    }

    /// Sets the time, and handles the timeouts of the network stack and the disk.
    ///
    /// # Errors
    /// If the real disk fails.
    pub fn advance(&self, now: Duration) -> io::Result<()> {
        let mut kernel = self.lock();
        kernel.network.stack.advance(now);
        kernel.pump();
        kernel.disk.advance(now)
    }

    /// Lets `action` use the network stack: to hand it a packet, or for sockets of the owner's own.
    pub fn with_stack<T>(&self, action: impl FnOnce(&mut Stack) -> T) -> T {
        let mut kernel = self.lock();
        let result = action(&mut kernel.network.stack);
        kernel.pump();
        result
    }

    /// Returns whether one of the owner's own sockets has had an event since the last call.
    #[must_use]
    pub fn take_news(&self) -> bool {
        std::mem::take(&mut self.lock().network.has_news)
    }

    /// Returns the packets for other hosts, and the time of the machine's next timeout.
    #[must_use]
    pub fn take_packets(&self) -> (Vec<Packet>, Option<Duration>) {
        let mut kernel = self.lock();
        kernel.pump();
        let deadline = kernel.network.stack.deadline().into_iter().chain(kernel.disk.deadline()).min();
        (std::mem::take(&mut kernel.network.outbox), deadline)
    }

    /// Makes all programs check whether their descriptors are ready, as after the owner has emptied a named pipe.
    pub fn wake_all(&self) {
        let kernel = &mut *self.lock();
        kernel.woken.extend(1..=kernel.programs);
    }

    pub(crate) fn seat(&self, may_detach: bool) -> Seat {
        let mut kernel = self.lock();
        kernel.programs += 1;
        Seat { machine: self.clone(), number: kernel.programs, may_detach }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Kernel> {
        self.kernel.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Kernel {
    /// Returns the number that connects the two events of a rename.
    pub(super) fn next_cookie(&mut self) -> u32 {
        self.cookie = self.cookie.checked_add(1).unwrap_or(1);
        self.cookie
    }

    /// Moves packets, and shows the programs what has changed.
    pub(super) fn pump(&mut self) {
        self.network.pump(&mut self.woken);
    }

    /// Closes the sockets that no program holds any more.
    pub(super) fn sweep(&mut self) {
        if self.network.close_abandoned() {
            self.pump();
        }
    }
}

impl Seat {
    pub(super) fn is_woken(&self) -> bool {
        self.machine.lock().woken.contains(&self.number)
    }

    /// Returns whether the program was woken.
    pub(super) fn begin_step(&self) -> bool {
        self.machine.lock().woken.remove(&self.number)
    }

    /// Follows a step in which a thread has run.
    pub(super) fn end_step(&self) {
        let kernel = &mut *self.machine.lock();
        kernel.woken.remove(&self.number);
        kernel.sweep();
        if kernel.neighbours.contains(&self.number) {
            kernel.woken.extend(kernel.neighbours.iter().filter(|other| **other != self.number));
        }
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        self.end_step();
    }
}
