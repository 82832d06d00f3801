//! The calling convention of system calls, and the instructions that the supervisor performs for a program.

use nix::libc::user_regs_struct;
use nix::sys::ptrace;
use syscalls::Sysno;

use super::code::SYSCALL;
use super::cpuid::cpuid;
use crate::traced::arguments::Address;
use crate::traced::state::Trapped;
use crate::traced::tracee::{ERESTARTSYS, Result, Tracee, gone};

const CPUID: &[u8] = &[0x0f, 0xa2];
const RDTSC: &[u8] = &[0x0f, 0x31];
const RDTSCP: &[u8] = &[0x0f, 0x01, 0xf9];

/// The trap flag and the resume flag.
const DEBUG_FLAGS: u64 = 0x1_0100;

/// A thread's registers. The default stands for a thread that has made no call yet.
#[derive(Clone, Copy, Default)]
pub(in crate::traced) struct Registers(Option<user_regs_struct>);

/// The registers that a program can change, the instruction's address first.
pub(in crate::traced) type Position = [u64; 18];

impl Registers {
    pub(in crate::traced) fn of(tracee: Tracee) -> Result<Registers> {
        Ok(Registers(Some(ptrace::getregs(tracee.0).map_err(gone)?)))
    }

    pub(in crate::traced) fn store(&self, tracee: Tracee) -> Result<()> {
        ptrace::setregs(tracee.0, *self.raw()).map_err(gone)
    }

    pub(in crate::traced) fn number(&self) -> u64 {
        self.raw().orig_rax
    }

    pub(in crate::traced) fn is_call(&self, call: Sysno) -> bool {
        self.number() == call.id() as u64
    }

    pub(in crate::traced) fn is_in_call(&self) -> bool {
        self.number().cast_signed() >= 0
    }

    /// Returns whether a signal has interrupted `call` while it slept.
    pub(in crate::traced) fn restarts(&self, call: Sysno) -> bool {
        self.is_call(call) && self.result() == -ERESTARTSYS
    }

    /// Returns the `siginfo_t` of a handler that is about to begin.
    pub(in crate::traced) fn signal_information(&self) -> Address {
        Address(self.raw().rsi)
    }

    /// Returns the first local variable of a function in Go's assembly.
    pub(in crate::traced) fn first_local(&self) -> u64 {
        self.raw().rsp
    }

    pub(in crate::traced) fn position(&self) -> Position {
        let r = self.raw();
        let flags = r.eflags & !DEBUG_FLAGS;
        [
            r.rip, flags, r.rax, r.rbx, r.rcx, r.rdx, r.rsi, r.rdi, r.rbp, r.rsp, r.r8, r.r9, r.r10, r.r11,
            r.r12, r.r13, r.r14, r.r15,
        ]
    }

    /// Takes back a call that the kernel has not run yet, so that the thread makes it again.
    pub(in crate::traced) fn before_call(&self) -> Registers {
        self.skipping(self.number().cast_signed()).at(self.call_instruction())
    }

    pub(super) fn at(&self, rip: u64) -> Registers {
        Registers(Some(user_regs_struct { rip, ..*self.raw() }))
    }

    pub(in crate::traced) fn args(&self) -> [u64; 6] {
        let raw = self.raw();
        [raw.rdi, raw.rsi, raw.rdx, raw.r10, raw.r8, raw.r9]
    }

    pub(in crate::traced) fn result(&self) -> i64 {
        self.raw().rax.cast_signed()
    }

    pub(in crate::traced) fn next_instruction(&self) -> u64 {
        self.raw().rip
    }

    /// Returns the address of the instruction that made the current call.
    pub(in crate::traced) fn call_instruction(&self) -> u64 {
        self.raw().rip - SYSCALL.len() as u64
    }

    /// Replaces a call that the kernel has not run yet.
    pub(in crate::traced) fn calling(
        &self,
        number: u64,
        [rdi, rsi, rdx, r10, r8, r9]: [u64; 6],
    ) -> Registers {
        Registers(Some(user_regs_struct { orig_rax: number, rdi, rsi, rdx, r10, r8, r9, ..*self.raw() }))
    }

    /// Sets the result of a call that the kernel has run.
    pub(in crate::traced) fn returning(&self, result: i64) -> Registers {
        Registers(Some(user_regs_struct { rax: result.cast_unsigned(), ..*self.raw() }))
    }

    /// Sets the result of a call, and keeps the kernel from running it.
    pub(in crate::traced) fn skipping(&self, result: i64) -> Registers {
        self.calling(u64::MAX, self.args()).returning(result)
    }

    pub(in crate::traced) fn about_to_call(
        &self,
        instruction: u64,
        number: Sysno,
        args: &[u64],
    ) -> Registers {
        let all = std::array::from_fn(|index| args.get(index).copied().unwrap_or(0));
        self.calling(u64::MAX, all).returning(number.id().into()).at(instruction)
    }

    fn raw(&self) -> &user_regs_struct {
        self.0.as_ref().expect("the thread has made a call")
    }
}

/// Returns false before `syscall`, an interrupt, and `pushf` and `popf`, which would keep the trap flag.
pub(in crate::traced) fn can_step(tracee: Tracee) -> Result<bool> {
    let code = tracee.read(Address(Registers::of(tracee)?.next_instruction()), 2);
    Ok(code.is_ok_and(|code| {
        !matches!(code[..], [0x0f, 0x05] | [0xcc | 0xcd | 0x9c | 0x9d, _] | [0x48 | 0x66, 0x9c | 0x9d])
    }))
}

/// Returns the registers of x87 and SSE.
pub(in crate::traced) fn vector_registers(tracee: Tracee) -> Result<Vec<u8>> {
    let all = ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tracee.0).map_err(gone)?;
    Ok(all.st_space.iter().chain(&all.xmm_space).flat_map(|word| word.to_ne_bytes()).collect())
}

/// Performs the instruction that raised SIGSEGV, unless the fault is the program's own.
pub(in crate::traced) fn emulate_instruction(tracee: Tracee, counter: u64) -> Result<Option<Trapped>> {
    let mut raw = *Registers::of(tracee)?.raw();
    let is_next = |code: &&[u8]| tracee.read(Address(raw.rip), code.len()).is_ok_and(|found| found == *code);
    let Some(code) = [CPUID, RDTSC, RDTSCP].into_iter().find(is_next) else { return Ok(None) };
    raw.rip += code.len() as u64;
    let trapped = if code == CPUID {
        let result = cpuid(raw.rax as u32, raw.rcx as u32);
        [raw.rax, raw.rbx, raw.rcx, raw.rdx] =
            [result.eax, result.ebx, result.ecx, result.edx].map(u64::from);
        Trapped::Constant
    } else {
        (raw.rax, raw.rdx) = (counter & 0xffff_ffff, counter >> 32);
        if code == RDTSCP {
            raw.rcx = 0;
        }
        Trapped::Counter
    };
    Registers(Some(raw)).store(tracee).map(|()| Some(trapped))
}
