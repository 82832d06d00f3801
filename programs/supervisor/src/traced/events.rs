//! The stops and deaths of one program's threads, as `waitpid` reports them.
//!
//! All processes of a program stay in one real process group. Waiting for that group never takes an event of another
//! program. It also reaps dying threads in any order, which the kernel requires before it reports their leader.
//! But it scans all traced threads, so it serves only to wait for such a leader.

use std::collections::{BTreeMap, BTreeSet};

use nix::libc;
use nix::sys::ptrace;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rustix::process::{WaitOptions, WaitStatus, waitpgid, waitpid};
use syscalls::Sysno;

use super::arch::Registers;
use super::tracee::{CallError, Result, Tracee, gone};
use crate::step::End;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The seccomp filter stopped a call before the kernel ran it.
    Call,
    /// A call begins or returns. This follows only `ptrace::syscall`.
    Boundary,
    /// The thread has created a thread or a process.
    Clone,
    Exec,
    /// The thread is about to receive a signal.
    Signal(i32),
    /// The first stop of a new thread, or an interruption.
    Stop,
    Ended(End),
}

/// Dropping this kills and reaps the process group.
pub(super) struct Events {
    group: Pid,
    /// Events that arrived while waiting for another thread.
    early: BTreeMap<Tracee, Event>,
    /// Threads that have reported a stop but not their death. The group's id is ours only while there are any.
    alive: BTreeSet<Tracee>,
    /// The first threads of the processes that have others.
    leaders: BTreeSet<Tracee>,
}

impl Events {
    pub(super) fn new(leader: Tracee) -> Events {
        Events {
            group: leader.0,
            early: BTreeMap::new(),
            alive: BTreeSet::from([leader]),
            leaders: BTreeSet::new(),
        }
    }

    pub(super) fn add_leader(&mut self, leader: Tracee) {
        self.leaders.insert(leader);
    }

    pub(super) fn wait(&mut self, tracee: Tracee) -> Event {
        if let Some(event) = self.early.remove(&tracee) {
            return event;
        }
        let only = Some(tracee).filter(|tracee| !self.leaders.contains(tracee));
        while let Some((other, event)) = self.next(only) {
            if other == tracee {
                return event;
            }
            self.early.insert(other, event);
        }
        Event::Ended(End::killed_by(libc::SIGKILL))
    }

    /// Makes `event` the result of the next wait for `tracee`.
    pub(super) fn put_back(&mut self, tracee: Tracee, event: Event) {
        self.early.insert(tracee, event);
    }

    /// Waits for a thread that has been killed.
    pub(super) fn reap(&mut self, tracee: Tracee) -> End {
        loop {
            if let Event::Ended(end) = self.wait(tracee) {
                return end;
            }
        }
    }

    /// Resumes a thread until the next event within a call.
    pub(super) fn advance(&mut self, tracee: Tracee) -> Result<Event> {
        ptrace::syscall(tracee.0, None).map_err(gone)?;
        match self.wait(tracee) {
            event @ Event::Ended(_) => {
                self.put_back(tracee, event);
                Err(CallError::Gone)
            }
            event => Ok(event),
        }
    }

    /// Makes a call in a thread that has stopped at the return of another. `instruction` is the address of a system
    /// call instruction. The caller restores the registers.
    pub(super) fn inject(
        &mut self,
        tracee: Tracee,
        instruction: u64,
        number: Sysno,
        args: &[u64],
    ) -> Result<i64> {
        Registers::of(tracee)?.about_to_call(instruction, number, args).store(tracee)?;
        let (mut boundaries, mut signals) = (0, Vec::new());
        while boundaries < 2 {
            match self.advance(tracee)? {
                Event::Boundary => boundaries += 1,
                Event::Signal(signal) => signals.extend(Signal::try_from(signal)),
                _ => {}
            }
        }
        for signal in signals {
            nix::sys::signal::kill(tracee.0, signal)?;
        }
        Ok(Registers::of(tracee)?.result())
    }

    pub(super) fn kill_all(&mut self) {
        if !self.alive.is_empty() && killpg(self.group, Signal::SIGKILL).is_ok() {
            while !self.alive.is_empty() && self.next(None).is_some() {}
        }
        self.alive.clear();
    }

    fn next(&mut self, only: Option<Tracee>) -> Option<(Tracee, Event)> {
        let id = rustix::process::Pid::from_raw(only.map_or(self.group.as_raw(), Tracee::id))?;
        let options = WaitOptions::from_bits_retain(libc::__WALL.cast_unsigned());
        let wait = || if only.is_some() { waitpid(Some(id), options) } else { waitpgid(id, options) };
        let (pid, status) = rustix::io::retry_on_intr(wait).ok()??;
        let tracee = Tracee(Pid::from_raw(pid.as_raw_pid()));
        let event = decode(status);
        if matches!(event, Event::Ended(_)) {
            self.alive.remove(&tracee);
            self.leaders.remove(&tracee);
        } else {
            self.alive.insert(tracee);
        }
        Some((tracee, event))
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.kill_all();
    }
}

fn decode(status: WaitStatus) -> Event {
    let Some(signal) = status.stopping_signal() else {
        let exited = || End::Exited(status.exit_status().unwrap_or(0));
        return Event::Ended(status.terminating_signal().map_or_else(exited, End::killed_by));
    };
    match status.as_raw() >> 16 {
        libc::PTRACE_EVENT_SECCOMP => Event::Call,
        libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => Event::Clone,
        libc::PTRACE_EVENT_EXEC => Event::Exec,
        0 if signal == libc::SIGTRAP | 0x80 => Event::Boundary,
        0 => Event::Signal(signal),
        _ => Event::Stop,
    }
}
