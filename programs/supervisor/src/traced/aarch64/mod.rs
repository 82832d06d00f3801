//! Everything specific to ARM64. It has the same items as `x86_64`.

pub(super) mod calls;
pub(super) mod code;
pub(super) mod debug;
mod features;
mod registers;
mod requests;

pub(super) use features::hide_randomness;
pub(super) use registers::{Position, Registers, can_step, emulate_instruction, vector_registers};

use super::Program;
use super::tracee::Result;

impl Program {
    /// Returns a file of `/proc` that only programs for ARM64 need. Redis exits unless a forked page is shared and dirty; see
    /// `checkLinuxMadvFreeForkBug` in its syscheck.c.
    pub(super) fn file_of_architecture(&self, path: &str) -> Option<String> {
        let mappings = (path == "/proc/self/smaps" && self.seat.is_some()).then(|| self.mappings())??;
        Some(mappings.replace('\n', "\nShared_Dirty: 4 kB\n"))
    }
}

/// ARM64 has neither `cpuid` nor `poll`.
impl Program {
    pub(super) fn adjust_cpuid_trap(&mut self) -> Result<()> {
        Ok(())
    }

    pub(super) fn note_library(&mut self, _: &std::path::Path) {}

    pub(super) fn divert_log_polls(&mut self) -> Result<()> {
        Ok(())
    }
}
