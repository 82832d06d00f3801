//! Recognises the calls of a print, which must leave a run as it is: no scheduling point, no tick and no draw.

use nix::libc;
use syscalls::Sysno;

use super::streams::Stream;
use crate::traced::Program;
use crate::traced::arch::calls::POLL;
use crate::traced::arguments::{Address, Fd};

impl Program {
    /// Returns whether the current call writes to the log, or only asks for room in it.
    pub(in crate::traced) fn is_print(&mut self) -> bool {
        let registers = self.call().registers;
        let [first, count, ..] = registers.args();
        let descriptor = if registers.is_call(Sysno::write) || registers.is_call(Sysno::writev) {
            Some(Fd::of(first))
        } else if registers.is_call(POLL) && count == 1 {
            let entry = self.tracee().read_words(Address(first), 1).ok().map(|words| words[0]);
            entry.filter(|entry| (entry >> 32) as i16 == libc::POLLOUT).map(Fd::of)
        } else {
            None
        };
        let copy = descriptor.and_then(|number| self.descriptor(number).ok());
        !self.command.switches_at_logs
            && copy.is_some_and(|copy| self.streams.identify(copy.stat()) == Some(Stream::Stderr))
    }
}
