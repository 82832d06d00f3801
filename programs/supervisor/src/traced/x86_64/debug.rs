//! Breakpoints, and the registers as gdb and core files have them.

use gdbstub_arch::x86::reg::{X86_64CoreRegs, X86SegmentRegs};
use nix::sys::ptrace;
use object::elf;

use super::Registers;
use crate::traced::tracee::{Result, Tracee, gone};

pub(in crate::traced) type Architecture = gdbstub_arch::x86::X86_64_SSE;

pub(in crate::traced) const MACHINE: elf::Machine = elf::EM_X86_64;
/// `int3`
pub(in crate::traced) const BREAKPOINT: &[u8] = &[0xcc];

/// Returns the registers that a thread had before it ran into a breakpoint.
pub(in crate::traced) fn before_breakpoint(now: Registers) -> Registers {
    now.at(now.next_instruction().wrapping_sub(BREAKPOINT.len() as u64))
}

pub(in crate::traced) fn gdb_registers(tracee: Tracee) -> Result<X86_64CoreRegs> {
    let r = ptrace::getregs(tracee.0).map_err(gone)?;
    let float = ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tracee.0).map_err(gone)?;
    let wide = |words: &[u32], index: usize| {
        words[4 * index..][..4].iter().rfold(0, |sum, word| sum << 32 | u128::from(*word))
    };
    Ok(X86_64CoreRegs {
        regs: [
            r.rax, r.rbx, r.rcx, r.rdx, r.rsi, r.rdi, r.rbp, r.rsp, r.r8, r.r9, r.r10, r.r11, r.r12, r.r13,
            r.r14, r.r15,
        ],
        eflags: r.eflags as u32,
        rip: r.rip,
        segments: X86SegmentRegs { cs: r.cs as u32, ss: r.ss as u32, ..X86SegmentRegs::default() },
        st: std::array::from_fn(|index| wide(&float.st_space, index).to_le_bytes().as_chunks().0[0]),
        xmm: std::array::from_fn(|index| wide(&float.xmm_space, index)),
        mxcsr: float.mxcsr,
        ..X86_64CoreRegs::default()
    })
}

/// Returns the words of `struct user_regs_struct`.
pub(in crate::traced) fn core_registers(tracee: Tracee) -> Result<Vec<u64>> {
    let r = ptrace::getregs(tracee.0).map_err(gone)?;
    Ok(vec![
        r.r15, r.r14, r.r13, r.r12, r.rbp, r.rbx, r.r11, r.r10, r.r9, r.r8, r.rax, r.rcx, r.rdx, r.rsi,
        r.rdi, r.orig_rax, r.rip, r.cs, r.eflags, r.rsp, r.ss, r.fs_base, r.gs_base, r.ds, r.es, r.fs, r.gs,
    ])
}
