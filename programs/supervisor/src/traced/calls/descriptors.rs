//! Access to a program's descriptors, and the calls that close them: close(2), dup(2) and close_range(2).

use std::ops::RangeInclusive;
use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc;
use rustix::process::{PidfdGetfdFlags, pidfd_getfd};
use syscalls::Sysno;

use super::Outcome;
use super::streams::Stream;
use crate::traced::Program;
use crate::traced::arguments::Fd;
use crate::traced::descriptor::Descriptor;
use crate::traced::tables::write_filter;
use crate::traced::tracee::{CallError, Result};
use crate::traced::vdso::SCRATCH;

impl Program {
    /// Returns a copy of a descriptor of the current process. That of a pipe or socket is kept until the process closes
    /// its own. That of a file is fresh, and has the file's size.
    pub(in crate::traced) fn descriptor(&mut self, number: Fd) -> Result<Descriptor> {
        crate::forks::await_forks();
        if let Some(copy) = self.member().copies.get(&number) {
            return Ok(copy.clone());
        }
        let copy = Descriptor::new(self.duplicate(number)?)?;
        if !copy.is_file() {
            self.member().copies.insert(number, copy.clone());
        }
        Ok(copy)
    }

    pub(super) fn duplicate(&mut self, number: Fd) -> Result<OwnedFd> {
        if number.0 < 0 {
            return Err(Errno::EBADF.into());
        }
        match pidfd_getfd(&self.member().pidfd, number.0, PidfdGetfdFlags::empty()) {
            Ok(copy) => Ok(copy),
            Err(rustix::io::Errno::BADF) => Err(Errno::EBADF.into()),
            Err(rustix::io::Errno::SRCH) => Err(CallError::Gone),
            Err(errno) => Err(CallError::Unsupported(format!("access to a descriptor: {errno}"))),
        }
    }

    /// Handles a call that closes or replaces these descriptors.
    pub(in crate::traced) fn close(&mut self, numbers: RangeInclusive<Fd>) -> Result<Outcome> {
        self.note_closing(&numbers);
        self.files.forget_listings(self.process_id(), &numbers);
        self.member().copies.retain(|number, _| !numbers.contains(number));
        self.has_transferred = true;
        if !self.timers.has_descriptors() && !numbers.contains(&Fd::STDERR) {
            return Ok(Outcome::Pass);
        }
        let args = self.call().registers.args();
        let result = self.execute(args)?;
        self.drop_closed_timers();
        self.guard_log()?;
        Ok(Outcome::Return(result))
    }

    /// Handles `F_SETFL` and `FIONBIO`. The log keeps blocking, because nobody reads it while the program runs.
    pub(in crate::traced) fn set_blocking(&mut self, number: Fd) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        Ok(if self.streams.identify(copy.stat()) == Some(Stream::Stderr) {
            Outcome::Return(0)
        } else {
            Outcome::Pass
        })
    }

    /// Handles sendfile(2) and copy_file_range(2). Between real files, they never block.
    pub(in crate::traced) fn copy(&mut self, call: Sysno, [one, other]: [Fd; 2]) -> Result<Outcome> {
        if self.seat.is_none() && self.descriptor(one)?.is_file() && self.descriptor(other)?.is_file() {
            return Ok(Outcome::Pass);
        }
        self.refuse(call.name(), Errno::ENOSYS)
    }

    /// The filter lets short writes to descriptor 2 pass. Once that is no longer the log, a second filter stops them.
    pub(in crate::traced) fn guard_log(&mut self) -> Result<()> {
        let stream = self.descriptor(Fd::STDERR).ok().and_then(|copy| self.streams.identify(copy.stat()));
        if stream == Some(Stream::Stderr)
            || std::mem::replace(&mut self.member().filters.stop_all_writes, true)
        {
            return Ok(());
        }
        if self.add_filter(&write_filter())? {
            Ok(())
        } else {
            Err(CallError::Unsupported("a change of standard error".into()))
        }
    }

    /// Gives the current process a further filter. Returns whether the kernel accepts it.
    pub(super) fn add_filter(&mut self, filter: &[u64]) -> Result<bool> {
        let [header, code] = SCRATCH;
        self.tracee().write_words(code, filter)?;
        self.tracee().write_words(header, &[filter.len() as u64, code.0])?;
        let args = [libc::SECCOMP_SET_MODE_FILTER.into(), libc::SECCOMP_FILTER_FLAG_TSYNC, header.0];
        Ok(self.call_aside(Sysno::seccomp, &args)? == 0)
    }
}
