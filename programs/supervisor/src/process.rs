//! A running program, in virtual time or on the wall clock.

use std::path::Path;
use std::time::Duration;

use crate::availability::virtual_time;
use crate::command::Command;
use crate::executable::{self, SpawnError};
use crate::inspection::Inspection;
use crate::step::{Clocks, Step};
use crate::{traced, wall_clock};

/// A running program with all its threads and children. Dropping it kills and reaps them.
///
/// The thread that spawns a process must also step it, because Linux binds a traced process to one thread.
pub struct Process(Mode);

enum Mode {
    Traced(Box<traced::Program>),
    WallClock(Box<wall_clock::Program>),
}

impl Process {
    /// Starts a program. In virtual time it runs no instruction before the first step.
    ///
    /// # Errors
    /// If the program is missing or cannot run on this machine.
    pub fn spawn(command: &Command, now: Clocks) -> Result<Process, SpawnError> {
        let command = &executable::runnable(command, &Path::to_owned)?;
        let failed = |cause| executable::explain(command, cause);
        if virtual_time().is_ok() {
            return Ok(Process(Mode::Traced(Box::new(
                traced::Program::spawn(command, now, None).map_err(failed)?,
            ))));
        }
        Ok(Process(Mode::WallClock(Box::new(wall_clock::Program::spawn(command, now).map_err(failed)?))))
    }

    /// Appends `input` to the program's standard input, and runs the program until every thread waits.
    ///
    /// On the wall clock, this sleeps until `now`, returns the output so far, and asks for a step 1 ms later.
    ///
    /// # Panics
    /// In virtual time, on a thread other than the one that spawned the process.
    pub fn step(&mut self, now: Clocks, input: &[u8]) -> Step {
        match &mut self.0 {
            Mode::Traced(program) => program.step(now, input),
            Mode::WallClock(program) => program.step(now, input),
        }
    }

    /// Looks into the program. This has no effect on the wall clock.
    pub fn inspect(&mut self, inspection: Inspection) {
        if let Mode::Traced(program) = &mut self.0 {
            program.inspect(inspection);
        }
    }

    /// Returns the real CPU time of the program's processes. It differs between runs, so use it for benchmarks only.
    pub fn cpu_time(&self) -> Duration {
        match &self.0 {
            Mode::Traced(program) => program.cpu_time(),
            Mode::WallClock(program) => program.cpu_time(),
        }
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]
impl Process {
    /// Starts a program in virtual time that uses the network and the disk of `machine`. With `may_detach`, it goes
    /// on in a child when its first process exits with status 0, as a daemon does.
    ///
    /// # Errors
    /// If the program is missing or cannot run on this machine.
    pub fn spawn_on(
        machine: &traced::Machine,
        command: &Command,
        now: Clocks,
        may_detach: bool,
    ) -> Result<Process, SpawnError> {
        let command = &Command { folder: machine.folder(), ..command.clone() };
        let real =
            |path: &Path| machine.real_path(path).filter(|real| real.exists()).unwrap_or_else(|| path.into());
        let command = &executable::runnable(command, &real)?;
        let program = traced::Program::spawn(command, now, Some(machine.seat(may_detach)));
        Ok(Process(Mode::Traced(Box::new(program.map_err(|cause| executable::explain(command, cause))?))))
    }

    /// Returns whether something has happened on its machine for which the program needs a step.
    pub fn is_woken(&self) -> bool {
        matches!(&self.0, Mode::Traced(program) if program.is_woken())
    }

    /// Begins a stall with the number `id`, or ends it. Only a later step lets the threads run again.
    pub fn set_stall(&mut self, id: u32, stall: Option<(traced::Stalled, u64)>) {
        match (&mut self.0, stall) {
            (Mode::Traced(program), Some((part, seed))) => program.stall(id, part, seed),
            (Mode::Traced(program), None) => program.release(id),
            (Mode::WallClock(_), _) => {}
        }
    }

    /// Returns whether the stall `id` has kept a thread from running.
    pub fn has_delayed(&self, id: u32) -> bool {
        matches!(&self.0, Mode::Traced(program) if program.has_delayed(id))
    }

    /// Returns the address from which the program has last read data.
    pub fn last_peer(&self) -> Option<std::net::Ipv4Addr> {
        if let Mode::Traced(program) = &self.0 { program.last_peer } else { None }
    }

    /// Sends SIGTERM to the first process, which takes it in the next step.
    pub fn terminate(&mut self) {
        if let Mode::Traced(program) = &mut self.0 {
            program.terminate();
        }
    }
}
