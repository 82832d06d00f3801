//! The calls that let a program change a file on the disk through memory: mmap(2) and mprotect(2).

use std::os::unix::fs::MetadataExt;

use nix::libc;

use super::own_name;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::calls::Outcome;
use crate::traced::machine::Place;
use crate::traced::machine::disk::Target;
use crate::traced::memory;
use crate::traced::tables::protection_filter;
use crate::traced::tracee::{CallError, Result};

impl Program {
    /// Handles an `mmap` that is shared.
    pub(in crate::traced) fn map_file(&mut self, protection: i32, flags: i32, number: Fd) -> Result<Outcome> {
        if flags & libc::MAP_ANONYMOUS != 0 {
            return Ok(Outcome::Pass);
        }
        let copy = self.descriptor(number)?;
        let place = self.machine().layout.place(&std::fs::read_link(own_name(&copy))?);
        let Some(file) = self.writable(copy)?.filter(|_| place == Place::Disk) else {
            return Ok(Outcome::Pass);
        };
        if protection & libc::PROT_WRITE != 0 {
            let handle = self.handle(None);
            self.change_file(&file, |disk, target| disk.map(target, handle))?;
            return Ok(Outcome::Pass);
        }
        // Runtimes call `mprotect` very often, so it stops only in a process that could make a file writable with it.
        if std::mem::replace(&mut self.member().filters.stop_protections, true) {
            return Ok(Outcome::Pass);
        }
        let args = self.call().registers.args();
        let result = self.execute(args)?;
        if self.add_filter(&protection_filter())? {
            Ok(Outcome::Return(result))
        } else {
            Err(CallError::Unsupported("a read-only mapping of a writable file".into()))
        }
    }

    /// Handles an `mprotect` that allows writes.
    pub(in crate::traced) fn unprotect(&mut self, start: Address, length: u64) -> Result<Outcome> {
        let handle = self.handle(None);
        let shared = memory::shared(self.tracee(), start.0..start.0.saturating_add(length))?;
        for path in shared.into_iter().filter_map(|mapping| mapping.file) {
            // A deleted file has nothing to lose.
            let Ok(file) = path.metadata() else { continue };
            if self.machine().layout.place(&path) == Place::Disk {
                let target = Target { path: &path, inode: file.ino(), size: file.len() };
                self.machine().lock().disk.map(&target, handle)?;
            }
        }
        Ok(Outcome::Pass)
    }
}
