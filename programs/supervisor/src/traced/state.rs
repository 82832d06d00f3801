//! The state of a program's threads and processes.

use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use rustix::event::PollFlags;

use super::arch::Registers;
use super::arguments::{Address, Fd};
use super::calls::InterpreterLock;
use super::clock::Deadline;
use super::descriptor::Descriptor;
use super::machine::disk::Ticket;
use super::tracee::Tracee;

/// The id of a thread or process as the program sees it. Real ids differ between runs, so it never sees those.
pub(super) type Id = i32;

pub(super) struct Thread {
    pub(super) tracee: Tracee,
    pub(super) process: Id,
    pub(super) state: State,
    /// The last call that the filter stopped.
    pub(super) call: Call,
    /// The futex that the kernel clears when the thread exits, or null.
    pub(super) exit_futex: Address,
    /// The number of consecutive calls that found nothing to do, and the time of the first.
    pub(super) spin: Option<(u32, u64)>,
    /// The number of system calls in a row with which it has read a clock.
    pub(super) readings: usize,
    /// Whether it is the monitor thread of Go's runtime.
    pub(super) is_monitor: bool,
    /// Whether its `cpuid` no longer traps.
    pub(super) has_real_cpuid: bool,
    /// The number of instructions of the last loop in which it was preempted, or 0.
    pub(super) lap: usize,
    /// The real CPU to which the thread is bound.
    pub(super) cpu: Option<usize>,
}

pub(super) enum State {
    Ready(Next),
    Blocked(Wait),
    /// Ready, but a stall keeps it from running.
    Stalled(Next),
    /// In a loop that only another thread or a signal can end.
    Spinning,
    /// Suspended until this child executes a program or ends.
    InVfork(Id),
    /// A first thread that called `exit` before the others. It stays, because its process's descriptors are only
    /// accessible through it.
    Retired,
}

/// The first thing that a ready thread does when it is chosen.
#[derive(Clone, Copy)]
pub(super) enum Next {
    Continue,
    /// Its call has not happened yet, and may block.
    Attempt,
    Return(i64),
    /// It runs one lap of its loop, to see whether that has ended.
    Lap,
    /// Its `clone` has created this child, and has yet to return.
    FinishClone(Id),
}

/// The event that a blocked thread waits for, besides its call's deadline and signals.
pub(super) enum Wait {
    Time,
    Futex {
        address: Address,
        bits: u32,
        is_shared: bool,
    },
    /// Copies of the program's descriptors.
    Descriptors(Vec<(Descriptor, PollFlags)>),
    Child,
    /// One of a set of signals, which the call accepts without a handler.
    Signal(u64),
    /// A sync, after which the call returns `result`. No signal interrupts it.
    Disk {
        ticket: Ticket,
        result: i64,
    },
}

/// An instruction that raises SIGSEGV so that the supervisor can perform it.
pub(super) enum Trapped {
    Counter,
    /// It asks for a property of the CPU.
    Constant,
}

/// A call in progress. It survives from one attempt to the next.
#[derive(Default)]
pub(super) struct Call {
    pub(super) registers: Registers,
    /// Whether other threads have had their chance to run first.
    pub(super) is_scheduled: bool,
    pub(super) is_print: bool,
    /// Its futex, in a process with an [`InterpreterLock`].
    pub(super) futex: Option<Address>,
    /// Whether the kernel has already run the call.
    pub(super) is_executed: bool,
    /// Whether an attempt has determined `deadline`.
    pub(super) is_timed: bool,
    pub(super) deadline: Option<Deadline>,
    /// The deadline that a monitor thread has asked for, while it oversleeps.
    pub(super) nap_end: Option<Deadline>,
    /// Whether the program did not ask to wait, and waits only because it spins.
    pub(super) is_backoff: bool,
    /// Whether a signal is waiting for this thread.
    pub(super) is_interrupted: bool,
    /// The signals that are blocked during the call, if it has its own mask.
    pub(super) mask: Option<u64>,
    /// The bytes that earlier attempts have transferred.
    pub(super) written: u64,
}

/// A process of the program.
pub(super) struct Member {
    pub(super) leader: Tracee,
    /// See [`Step::image`](crate::Step::image).
    pub(super) image: u32,
    pub(super) interpreter_lock: InterpreterLock,
    pub(super) pidfd: Arc<OwnedFd>,
    pub(super) copies: BTreeMap<Fd, Descriptor>,
    /// Whether it will not ask `cpuid` for random instructions any more. `None` until that is examined.
    pub(super) is_past_cpuid: Option<bool>,
    pub(super) filters: Filters,
    pub(super) parent: Id,
    pub(super) group: Id,
    /// The monotonic and wall time last written to its clock page.
    pub(super) page: Option<(u64, u64)>,
    /// Whether the kernel may hold a signal for it.
    pub(super) is_signalled: bool,
    /// The origins of its pending signals, by signal.
    pub(super) origins: BTreeMap<i32, Origin>,
}

/// The fields of a `siginfo_t` that the kernel fills with real ids.
#[derive(Clone, Copy)]
pub(super) enum Origin {
    Process(Id),
    Child(Id),
    Timer { id: i32, value: u64 },
}

/// A process that has ended, and that its parent has not waited for.
#[derive(Clone, Copy)]
pub(super) struct Zombie {
    pub(super) id: Id,
    pub(super) real: Tracee,
    pub(super) parent: Id,
    pub(super) group: Id,
}

impl Thread {
    pub(super) fn is_spinning(&self) -> bool {
        matches!(self.state, State::Spinning | State::Ready(Next::Lap))
    }

    pub(super) fn new(tracee: Tracee, process: Id) -> Thread {
        let state = State::Ready(Next::Continue);
        Thread {
            tracee,
            process,
            state,
            call: Call::default(),
            exit_futex: Address::NULL,
            spin: None,
            cpu: None,
            readings: 0,
            is_monitor: false,
            has_real_cpuid: false,
            lap: 0,
        }
    }
}

/// The further filters of a process. Its children inherit them.
#[derive(Clone, Copy, Default)]
pub(super) struct Filters {
    /// Writes to descriptor 2 stop too.
    pub(super) stop_all_writes: bool,
    /// Each `mprotect` that allows writes stops.
    pub(super) stop_protections: bool,
}
