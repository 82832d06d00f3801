//! A paused process as gdb sees it. It can be read, and refuses every change.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;

use gdbstub::arch::Arch;
use gdbstub::common::{Pid, Signal, Tid};
use gdbstub::target::ext::auxv::{Auxv, AuxvOps};
use gdbstub::target::ext::base::BaseOps;
use gdbstub::target::ext::base::multithread::{
    MultiThreadBase, MultiThreadResume, MultiThreadResumeOps, MultiThreadSchedulerLocking,
    MultiThreadSchedulerLockingOps, MultiThreadSingleStep, MultiThreadSingleStepOps,
};
use gdbstub::target::ext::breakpoints::{Breakpoints, BreakpointsOps, SwBreakpoint, SwBreakpointOps};
use gdbstub::target::ext::exec_file::{ExecFile, ExecFileOps};
use gdbstub::target::ext::monitor_cmd::{ConsoleOutput, MonitorCmd, MonitorCmdOps, outputln};
use gdbstub::target::ext::thread_extra_info::{ThreadExtraInfo, ThreadExtraInfoOps};
use gdbstub::target::{TargetError, TargetResult};
use nix::libc;

use crate::traced::arch::debug::{Architecture, gdb_registers};
use crate::traced::clock::SECOND_NS;
use crate::traced::state::Id;
use crate::traced::tracee::Tracee;

type Registers = <Architecture as Arch>::Registers;

const READ_ONLY: TargetError<Infallible> = TargetError::Errno(libc::EROFS as u8);

#[derive(Default)]
pub(super) struct Target {
    /// The first has caused the pause.
    pub(super) threads: Vec<(Id, Tracee)>,
    pub(super) now: u64,
    /// The thread that pauses after its next instruction.
    pub(super) stepping: Option<Id>,
    breakpoints: BTreeSet<u64>,
    /// The threads that gdb has resumed by name. If `is_locked`, the others run too, but gdb expects no stop of theirs.
    resumed: Vec<Id>,
    is_locked: bool,
}

pub(super) fn thread_id(id: Id) -> Tid {
    Tid::new(id as usize).expect("the id of a thread is positive")
}

impl Target {
    pub(super) fn breakpoints_of(&self, thread: Id) -> BTreeSet<u64> {
        if self.is_locked && !self.resumed.contains(&thread) {
            BTreeSet::new()
        } else {
            self.breakpoints.clone()
        }
    }

    fn thread(&self, tid: Tid) -> Option<Tracee> {
        self.threads.iter().find(|(id, _)| thread_id(*id) == tid).map(|(_, tracee)| *tracee)
    }

    fn process(&self) -> Tracee {
        self.threads[0].1
    }
}

/// Copies a part of `whole` as far as it fits, and returns its length.
fn copy_part(whole: &[u8], offset: u64, length: usize, buffer: &mut [u8]) -> usize {
    let rest = whole.get(offset as usize..).unwrap_or_default();
    let length = length.min(rest.len()).min(buffer.len());
    buffer[..length].copy_from_slice(&rest[..length]);
    length
}

impl gdbstub::target::Target for Target {
    type Arch = Architecture;
    type Error = Infallible;

    fn base_ops(&mut self) -> BaseOps<'_, Architecture, Infallible> {
        BaseOps::MultiThread(self)
    }

    fn support_breakpoints(&mut self) -> Option<BreakpointsOps<'_, Self>> {
        Some(self)
    }

    fn support_auxv(&mut self) -> Option<AuxvOps<'_, Self>> {
        Some(self)
    }

    fn support_exec_file(&mut self) -> Option<ExecFileOps<'_, Self>> {
        Some(self)
    }

    fn support_monitor_cmd(&mut self) -> Option<MonitorCmdOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadBase for Target {
    fn read_registers(&mut self, registers: &mut Registers, tid: Tid) -> TargetResult<(), Self> {
        *registers = gdb_registers(self.thread(tid).ok_or(())?).map_err(io::Error::from)?;
        Ok(())
    }

    fn write_registers(&mut self, _: &Registers, _: Tid) -> TargetResult<(), Self> {
        Err(READ_ONLY)
    }

    fn read_addrs(&mut self, address: u64, buffer: &mut [u8], _: Tid) -> TargetResult<usize, Self> {
        Ok(File::open(self.process().proc("mem"))?.read_at(buffer, address)?)
    }

    fn write_addrs(&mut self, _: u64, _: &[u8], _: Tid) -> TargetResult<(), Self> {
        Err(READ_ONLY)
    }

    fn list_active_threads(&mut self, emit: &mut dyn FnMut(Tid)) -> Result<(), Infallible> {
        self.threads.iter().for_each(|(id, _)| emit(thread_id(*id)));
        Ok(())
    }

    fn support_resume(&mut self) -> Option<MultiThreadResumeOps<'_, Self>> {
        Some(self)
    }

    fn support_thread_extra_info(&mut self) -> Option<ThreadExtraInfoOps<'_, Self>> {
        Some(self)
    }
}

/// A thread gets the signals of its run, whichever gdb passes.
impl MultiThreadResume for Target {
    fn resume(&mut self) -> Result<(), Infallible> {
        Ok(())
    }

    fn clear_resume_actions(&mut self) -> Result<(), Infallible> {
        self.stepping = None;
        self.is_locked = false;
        self.resumed.clear();
        Ok(())
    }

    fn set_resume_action_continue(&mut self, tid: Tid, _: Option<Signal>) -> Result<(), Infallible> {
        self.resumed.push(tid.get() as Id);
        Ok(())
    }

    fn support_single_step(&mut self) -> Option<MultiThreadSingleStepOps<'_, Self>> {
        Some(self)
    }

    fn support_scheduler_locking(&mut self) -> Option<MultiThreadSchedulerLockingOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadSingleStep for Target {
    fn set_resume_action_step(&mut self, tid: Tid, _: Option<Signal>) -> Result<(), Infallible> {
        self.stepping = Some(tid.get() as Id);
        Ok(())
    }
}

impl MultiThreadSchedulerLocking for Target {
    fn set_resume_action_scheduler_lock(&mut self) -> Result<(), Infallible> {
        self.is_locked = true;
        Ok(())
    }
}

impl Breakpoints for Target {
    fn support_sw_breakpoint(&mut self) -> Option<SwBreakpointOps<'_, Self>> {
        Some(self)
    }
}

impl SwBreakpoint for Target {
    fn add_sw_breakpoint(&mut self, address: u64, _: usize) -> TargetResult<bool, Self> {
        self.process().read_code(address).map_err(io::Error::from)?;
        self.breakpoints.insert(address);
        Ok(true)
    }

    fn remove_sw_breakpoint(&mut self, address: u64, _: usize) -> TargetResult<bool, Self> {
        Ok(self.breakpoints.remove(&address))
    }
}

/// gdb finds the binary's address and its shared libraries through this.
impl Auxv for Target {
    fn get_auxv(&self, offset: u64, length: usize, buffer: &mut [u8]) -> TargetResult<usize, Self> {
        Ok(copy_part(&fs::read(self.process().proc("auxv"))?, offset, length, buffer))
    }
}

impl ExecFile for Target {
    fn get_exec_file(
        &self,
        _: Option<Pid>,
        offset: u64,
        length: usize,
        buffer: &mut [u8],
    ) -> TargetResult<usize, Self> {
        let path = fs::read_link(self.process().proc("exe"))?;
        Ok(copy_part(path.as_os_str().as_encoded_bytes(), offset, length, buffer))
    }
}

impl ThreadExtraInfo for Target {
    fn thread_extra_info(&self, tid: Tid, buffer: &mut [u8]) -> Result<usize, Infallible> {
        let name = self.thread(tid).and_then(|thread| fs::read(thread.proc("comm")).ok()).unwrap_or_default();
        Ok(copy_part(name.trim_ascii(), 0, name.len(), buffer))
    }
}

impl MonitorCmd for Target {
    fn handle_monitor_cmd(&mut self, command: &[u8], mut out: ConsoleOutput<'_>) -> Result<(), Infallible> {
        if command == b"time" {
            outputln!(out, "{:.6} s on this node's monotonic clock", self.now as f64 / SECOND_NS as f64);
        } else {
            outputln!(out, "The only command is `monitor time`.");
        }
        Ok(())
    }
}
