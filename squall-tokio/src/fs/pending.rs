//! Writes that tokio's thread pool has been given, and has yet to make. A kill loses them, and a clean exit does not.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use disk::Handle;
use sim_core::nodes::tasks::TaskName;

use super::inode::Inode;
use crate::runtime::scheduler;

/// The author of at most one pending write: a `File` without its clones, or a call of `fs::write`.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Writer(pub(super) Handle);

pub(super) struct Write {
    pub(super) writer: Writer,
    pub(super) file: Inode,
    pub(super) handle: Handle,
    pub(super) position: Arc<AtomicU64>,
    pub(super) appends: bool,
    pub(super) bytes: Vec<u8>,
    pub(super) due: Due,
}

#[derive(Clone, Copy)]
pub(super) enum Due {
    /// The scheduler decides once something could notice. So a write that is flushed at once draws no delay.
    Undecided,
    Delayed(TaskName, u64),
    /// It waits for [`Pending::flush`].
    AtFlush,
    Now,
}

#[derive(Default)]
pub(super) struct Pending(Vec<Write>);

impl Pending {
    pub(super) fn add(&mut self, write: Write) {
        self.0.push(write);
    }

    /// Makes some writes due.
    pub(super) fn flush(&mut self, is_meant: impl Fn(&Write) -> bool) {
        for write in self.0.iter_mut().filter(|write| is_meant(write)) {
            if let Due::Delayed(task, _) = std::mem::replace(&mut write.due, Due::Now) {
                scheduler::end_delay(task);
            }
        }
    }

    pub(super) fn pop_due(&mut self, now: u64) -> Option<Write> {
        for write in self.0.iter_mut().filter(|write| matches!(write.due, Due::Undecided)) {
            write.due = scheduler::delay_write().map_or(Due::Now, |(task, until)| Due::Delayed(task, until));
        }
        let (time, index) = self.0.iter().map(Write::time).zip(0..).min()?;
        (time <= now).then(|| self.0.remove(index))
    }

    pub(super) fn deadline(&self) -> u64 {
        self.0.iter().map(Write::time).min().unwrap_or(u64::MAX)
    }
}

impl Write {
    pub(super) fn offset(&self) -> u64 {
        if self.appends { self.file.len() } else { self.position.load(Relaxed) }
    }

    fn time(&self) -> u64 {
        match self.due {
            Due::Undecided | Due::Now => 0,
            Due::Delayed(_, until) => until,
            Due::AtFlush => u64::MAX,
        }
    }
}
