//! Switches the threads of CPython so that none waits for its global interpreter lock (GIL) while another runs Python.
//!
//! A print releases the GIL, and would hand it to a waiting thread. So the calls that a thread makes with the GIL, `clone`
//! and the wake of a futex, are no ordinary scheduling points. Instead, a woken thread may ask for the GIL, and its
//! holder then gives way between two bytecodes. See `take_gil` and `drop_gil` in CPython's Python/ceval_gil.c.

use std::ops::RangeInclusive;

use nix::errno::Errno;
use nix::libc;

use super::Outcome;
use crate::traced::Program;
use crate::traced::arguments::Address;
use crate::traced::state::{Id, Next, State, Thread, Wait};
use crate::traced::tracee::{Result, Tracee};

/// A thread waits 5 ms for the GIL before it asks for it; see `sys.getswitchinterval`.
const SWITCH_INTERVAL_NS: RangeInclusive<u64> = 4_990_000..=5_010_000;
/// All futexes of the GIL are this close to each other.
const LOCK_BYTES: u64 = 256;

#[derive(Clone, Copy, PartialEq)]
pub(in crate::traced) enum InterpreterLock {
    Absent,
    /// No thread has waited for it yet.
    Unlocated,
    Near(Address),
}

/// The threads that run next, without a draw: `waiter` until it has asked for the GIL, and then `holder`.
#[derive(Clone, Copy)]
pub(in crate::traced) struct Handover {
    holder: Id,
    waiter: Option<Id>,
    has_asked: bool,
}

impl InterpreterLock {
    pub(in crate::traced) fn of(process: Tracee) -> InterpreterLock {
        let executable = std::fs::read_link(process.proc("exe")).unwrap_or_default();
        let is_python =
            executable.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"python"));
        if is_python { InterpreterLock::Unlocated } else { InterpreterLock::Absent }
    }

    fn has(self, futex: Address) -> bool {
        matches!(self, InterpreterLock::Near(own) if own.0.abs_diff(futex.0) < LOCK_BYTES)
    }
}

impl Program {
    pub(in crate::traced) fn has_interpreter_lock(&mut self) -> bool {
        self.member().interpreter_lock != InterpreterLock::Absent
    }

    /// Handles `futex` in a process with a GIL.
    pub(in crate::traced) fn futex_of_interpreter(&mut self, args: [u64; 6]) -> Result<Outcome> {
        self.call().futex = Some(Address(args[0]));
        if args[1] as i32 & libc::FUTEX_CMD_MASK != libc::FUTEX_WAKE {
            return self.scheduled(|program| program.futex(args));
        }
        let waiters = self.waiters(Address(args[0]), u32::MAX, false);
        let outcome = self.futex(args)?;
        let waiter = waiters.into_iter().find(|id| matches!(self.threads[id].state, State::Ready(_)));
        if waiter.is_some() && !self.is_lock_changing_hands() && self.order.below(2) == 0 {
            self.handover = Some(Handover { holder: self.current, waiter, has_asked: false });
            self.call().is_scheduled = true;
        }
        Ok(outcome)
    }

    /// Lets the current thread go on after its call, although that is a scheduling point.
    pub(in crate::traced) fn keep_running(&mut self) {
        self.handover = Some(Handover { holder: self.current, waiter: None, has_asked: false });
    }

    /// Returns the next thread of a handover.
    pub(in crate::traced) fn handover_thread(&mut self) -> Option<Id> {
        let handover = self.handover.take()?;
        if let Some(id) = handover.waiter
            && let Some(waiter) = self.threads.get_mut(&id)
        {
            let left = waiter.call.deadline.map_or(0, |deadline| self.clock.until(deadline));
            let lock = &mut self.members.get_mut(&waiter.process)?.interpreter_lock;
            match waiter.state {
                State::Ready(_) if waiter.call.futex.is_some() => {
                    self.handover = Some(handover);
                    return Some(id);
                }
                State::Blocked(Wait::Futex { address, .. })
                    if !handover.has_asked
                        && SWITCH_INTERVAL_NS.contains(&left)
                        && (*lock == InterpreterLock::Unlocated || lock.has(address)) =>
                {
                    *lock = InterpreterLock::Near(address);
                    waiter.state = State::Ready(Next::Return(-(Errno::ETIMEDOUT as i64)));
                    self.handover = Some(Handover { has_asked: true, ..handover });
                    return Some(id);
                }
                _ => {}
            }
        }
        matches!(self.threads.get(&handover.holder)?.state, State::Ready(_)).then_some(handover.holder)
    }

    /// Returns whether a thread is within the code of the GIL. Another handover could then make it wait.
    fn is_lock_changing_hands(&mut self) -> bool {
        let (lock, process) = (self.member().interpreter_lock, self.process_id());
        let is_within =
            |thread: &Thread| thread.process == process && thread.call.futex.is_some_and(|own| lock.has(own));
        self.handover.is_some() || self.threads.values().any(is_within)
    }
}
