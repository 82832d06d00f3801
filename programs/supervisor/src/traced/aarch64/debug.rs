//! Breakpoints, and the registers as gdb and core files have them.

use gdbstub_arch::aarch64::reg::AArch64CoreRegs;
use nix::sys::ptrace;
use object::elf;

use super::Registers;
use crate::traced::tracee::{Result, Tracee, gone};

pub(in crate::traced) type Architecture = gdbstub_arch::aarch64::AArch64;

pub(in crate::traced) const MACHINE: elf::Machine = elf::EM_AARCH64;
/// `brk #0`
pub(in crate::traced) const BREAKPOINT: &[u8] = &0xd420_0000_u32.to_le_bytes();

/// A breakpoint leaves the registers as they were.
pub(in crate::traced) fn before_breakpoint(now: Registers) -> Registers {
    now
}

pub(in crate::traced) fn gdb_registers(tracee: Tracee) -> Result<AArch64CoreRegs> {
    let raw = ptrace::getregs(tracee.0).map_err(gone)?;
    let float = ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tracee.0).map_err(gone)?;
    Ok(AArch64CoreRegs {
        x: raw.regs,
        sp: raw.sp,
        pc: raw.pc,
        cpsr: raw.pstate as u32,
        v: float.vregs,
        fpcr: float.fpcr,
        fpsr: float.fpsr,
    })
}

/// Returns the words of `struct user_regs_struct`.
pub(in crate::traced) fn core_registers(tracee: Tracee) -> Result<Vec<u64>> {
    let raw = ptrace::getregs(tracee.0).map_err(gone)?;
    Ok([&raw.regs[..], &[raw.sp, raw.pc, raw.pstate]].concat())
}
