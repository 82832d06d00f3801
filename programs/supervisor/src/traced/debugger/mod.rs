//! Runs one process under gdb. The scheduler still chooses every thread, so gdb only decides where the run pauses.
//!
//! Breakpoints are in memory only while a thread of that process runs. A forked child thus inherits none.

mod core_file;
mod session;
mod target;

use std::collections::BTreeSet;
use std::panic::AssertUnwindSafe;

use nix::libc;
use nix::sys::ptrace;
use nix::sys::signal::Signal;

use super::arch::Registers;
use super::arch::debug::{BREAKPOINT, before_breakpoint};
use super::events::Event;
use super::state::Id;
use super::tracee::{Result, Tracee, gone};
use super::{Program, memory};
use crate::inspection::{Inspection, Stopped, Visitor};
use crate::step::End;
use session::{Reason, Session};

/// `Process` is unwind safe, and nothing uses these after a panic.
#[derive(Default)]
pub(super) struct Debugger {
    request: AssertUnwindSafe<Option<Inspection>>,
    /// With the number of its image.
    session: AssertUnwindSafe<Option<(u32, Box<Session>)>>,
}

impl Debugger {
    pub(super) fn end_image(&mut self, image: u32, end: &End) {
        if let Some((_, session)) = self.session.take_if(|(own, _)| *own == image) {
            session.end(end);
        }
    }

    fn session(&mut self, image: u32) -> Option<&mut Session> {
        let (own, session) = self.session.0.as_mut()?;
        (*own == image && session.is_open()).then_some(session)
    }
}

impl Drop for Debugger {
    fn drop(&mut self) {
        if let Some((_, session)) = self.session.take() {
            session.end(&End::killed_by(libc::SIGKILL));
        }
    }
}

impl Program {
    pub(crate) fn inspect(&mut self, inspection: Inspection) {
        match inspection {
            Inspection::StopNow(visit) if let Some(&first) = self.threads.keys().next() => {
                if !self.threads.contains_key(&self.current) {
                    self.current = first;
                }
                self.stop(visit);
            }
            later => *self.debugger.request = Some(later),
        }
    }

    fn stop(&mut self, visit: Visitor) {
        let image = self.member().image;
        *self.debugger.session = visit(&self.stopped()).map(|connection| (image, Session::new(connection)));
        self.pause(Reason::Signal(Signal::SIGTRAP));
    }

    /// Runs the current thread until its next event. Returns nothing if it has reached a scheduling point without one.
    pub(super) fn resume(&mut self, mut signal: Option<Signal>) -> Result<Option<Event>> {
        let image = self.member().image;
        self.last_image = Some(image);
        let is_due = |request: &mut Inspection| matches!(request, Inspection::Stop(own, _) if *own == image);
        if let Some(Inspection::Stop(_, visit)) = self.debugger.request.take_if(is_due) {
            self.stop(visit);
        }
        while let Some(session) = self.debugger.session(image) {
            if session.is_interrupted() {
                self.pause(Reason::Signal(Signal::SIGINT));
            } else if session.target.stepping == Some(self.current) {
                match self.step_once(signal.take())? {
                    Event::Signal(libc::SIGTRAP) => self.pause(Reason::Signal(Signal::SIGTRAP)),
                    event => return Ok(Some(event)),
                }
            } else {
                let breakpoints = session.target.breakpoints_of(self.current);
                let event = self.run_with(&breakpoints, signal.take())?;
                if event != Some(Event::Signal(libc::SIGTRAP)) || !self.returns_to(&breakpoints)? {
                    return Ok(event);
                }
                self.pause(Reason::Breakpoint);
            }
        }
        self.run_freely(signal)
    }

    /// Precedes the delivery of a signal that shows a bug.
    pub(super) fn note_fault(&mut self, signal: Signal, is_fatal: bool) {
        self.pause(Reason::Signal(signal));
        if is_fatal {
            self.crashed_image = Some(self.member().image);
            let (stopped, threads) = (self.stopped(), self.own_threads());
            if let Some(Inspection::Crashes(visit)) = &mut *self.debugger.request {
                visit(&stopped, &|out| core_file::write(&threads, signal as i32, out));
            }
        }
    }

    /// Serves gdb until it lets the current process go on.
    fn pause(&mut self, reason: Reason) {
        let (image, threads) = (self.member().image, self.own_threads());
        if let Some(session) = self.debugger.session(image) {
            session.target.threads = threads;
            session.target.now = self.clock.now();
            session.pause(reason);
            self.renew_cpu_limit();
        }
    }

    fn step_once(&mut self, signal: Option<Signal>) -> Result<Event> {
        // The instruction may write to the log, and must not wait for room.
        self.streams.drain_log();
        let tracee = self.tracee();
        ptrace::step(tracee.0, signal).map_err(gone)?;
        Ok(self.events.wait(tracee))
    }

    fn run_with(&mut self, breakpoints: &BTreeSet<u64>, signal: Option<Signal>) -> Result<Option<Event>> {
        let tracee = self.tracee();
        // The code at a breakpoint may be gone, before the run or after it.
        let insert = |address: &u64| {
            let original = tracee.read_code(*address).ok()?;
            tracee.write_code(*address, BREAKPOINT).ok().map(|()| (*address, original))
        };
        let inserted: Vec<(u64, [u8; 8])> = breakpoints.iter().filter_map(insert).collect();
        let event = self.run_freely(signal);
        for (address, original) in inserted {
            if tracee.read_code(address).is_ok_and(|code| code.starts_with(BREAKPOINT)) {
                tracee.write_code(address, &original[..BREAKPOINT.len()])?;
            }
        }
        event
    }

    /// Moves the current thread back to the breakpoint that it has hit. Returns false if the trap is the program's own.
    fn returns_to(&mut self, breakpoints: &BTreeSet<u64>) -> Result<bool> {
        let registers = before_breakpoint(Registers::of(self.tracee())?);
        let is_hit = breakpoints.contains(&registers.next_instruction());
        if is_hit {
            registers.store(self.tracee())?;
        }
        Ok(is_hit)
    }

    /// Returns the current thread, and then the others of its process.
    fn own_threads(&self) -> Vec<(Id, Tracee)> {
        let own = self.threads.iter().filter(|(_, thread)| thread.process == self.process_id());
        let mut threads = Vec::from_iter(own.map(|(id, thread)| (*id, thread.tracee)));
        threads.sort_by_key(|(id, _)| *id != self.current);
        threads
    }

    fn stopped(&mut self) -> Stopped {
        let leader = self.member().leader;
        let code = memory::mappings(leader).into_iter().flatten().filter(|mapping| mapping.is_code);
        let folders =
            BTreeSet::from_iter(code.filter_map(|mapping| Some(mapping.file?.parent()?.to_owned())));
        Stopped {
            pid: leader.id(),
            executable: std::fs::read_link(leader.proc("exe")).unwrap_or_default(),
            library_folders: folders.into_iter().collect(),
        }
    }
}
