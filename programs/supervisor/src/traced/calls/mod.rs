//! The handlers of system calls, and the tools that they share.
//!
//! A handler attempts the current thread's call. If the call blocks, the scheduler runs the same handler again later,
//! so a handler that blocks keeps its progress in the thread's `Call`.

mod commands;
mod descriptors;
mod disk;
mod files;
mod futex;
mod interpreter_lock;
mod ipc;
mod log;
mod network;
mod paths;
mod poll;
mod processes;
mod signals;
mod sockets;
mod streams;
mod synthetic;
mod system;
mod time;
mod timers;
mod transfer;
mod view;

use nix::errno::Errno;
use syscalls::Sysno;

use super::arch::Registers;
use super::events::Event;
use super::state::{Call, Wait};
use super::tracee::Result;
use super::{Program, tables, vdso};
use crate::traced::arguments::Address;
pub(super) use commands::find_command;
pub(super) use files::Files;
pub(super) use interpreter_lock::{Handover, InterpreterLock};
pub(super) use ipc::Ipc;
pub(super) use paths::{FOLDER, variables};
pub(super) use poll::{Timeout, any_ready};
pub(super) use signals::signal_set;
pub(super) use streams::{Pipes, Streams};
pub(super) use timers::Timers;
pub(super) use transfer::Buffers;
pub(super) use view::{Execution, TimeFormat};

pub(super) enum Outcome {
    /// The kernel runs the call as it is. It must not block.
    Pass,
    Return(i64),
    Block(Wait),
    /// The call is a scheduling point: other threads may run before the next attempt.
    Schedule,
    /// The handler has changed the thread's state or removed the thread.
    Switch,
}

impl Program {
    pub(super) fn handle_call(&mut self) -> Result<Outcome> {
        let registers = &self.call().registers;
        let (number, args) = (registers.number(), registers.args());
        tables::handle(self, number, args)
    }

    /// Makes a call a scheduling point, before its effect and after it, unless it is a print.
    pub(super) fn scheduled(
        &mut self,
        handler: impl FnOnce(&mut Program) -> Result<Outcome>,
    ) -> Result<Outcome> {
        if self.call().is_scheduled || self.call().is_print { handler(self) } else { Ok(Outcome::Schedule) }
    }

    /// Fails a call that Linux would perform, and reports it, since the program may not do without.
    pub(super) fn refuse(&mut self, call: &str, errno: Errno) -> Result<Outcome> {
        if !self.refused.iter().any(|known| known == call) {
            self.refused.push(call.into());
        }
        Err(errno.into())
    }

    /// Has the current thread make a call that its program does not notice. It must not stand before a call of its own.
    pub(super) fn call_aside(&mut self, number: Sysno, args: &[u64]) -> Result<i64> {
        let (tracee, registers) = (self.tracee(), Registers::of(self.tracee())?);
        let result = self.events.inject(tracee, vdso::SPARE_CALL, number, args)?;
        registers.store(tracee).map(|()| result)
    }

    /// Fills memory with zeros, unless `address` is null.
    pub(super) fn zero(&mut self, address: Address, length: usize) -> Result<Outcome> {
        if !address.is_null() {
            self.tracee().write(address, &vec![0; length])?;
        }
        Ok(Outcome::Return(0))
    }

    fn call(&mut self) -> &mut Call {
        &mut self.thread().call
    }

    /// Has the kernel run the current call with other arguments, and returns its result. The handler must then return
    /// a result, which also restores the arguments.
    fn execute(&mut self, args: [u64; 6]) -> Result<i64> {
        let number = self.call().registers.number();
        self.execute_as(number, args)
    }

    pub(super) fn execute_as(&mut self, number: u64, args: [u64; 6]) -> Result<i64> {
        self.begin(number, args)?;
        Ok(Registers::of(self.tracee())?.result())
    }

    /// Has the kernel run a call until its first event. That is its return, except in `clone` and `execve`.
    fn begin(&mut self, number: u64, args: [u64; 6]) -> Result<Event> {
        let tracee = self.tracee();
        let call = self.call();
        call.is_executed = true;
        if (number, args) != (call.registers.number(), call.registers.args()) {
            call.registers.calling(number, args).store(tracee)?;
        }
        self.events.advance(tracee)
    }
}
