//! The calling convention of system calls, and the instructions that the supervisor performs for a program.

use nix::libc::user_regs_struct;
use nix::sys::ptrace;
use syscalls::Sysno;

use super::code::SYSCALL;
use super::requests::call_number;
use crate::traced::arguments::Address;
use crate::traced::clock::SECOND_NS;
use crate::traced::state::Trapped;
use crate::traced::tracee::{Result, Tracee, gone};

/// `mrs` from `cntfrq_el0`, `cntvct_el0` and `cntvctss_el0`. The lowest five bits name the target.
const READ_FREQUENCY: u32 = 0xd53b_e000;
const READ_COUNTER: [u32; 2] = [0xd53b_e040, 0xd53b_e0c0];
const TARGET: u32 = 0x1f;

const CONDITION_FLAGS: u64 = 0xf000_0000;
const NO_CALL: i32 = -1;

/// A thread's registers. The default stands for a thread that has made no call yet.
///
/// At the beginning and the return of a call, Linux hides `x7` and ignores writes to it; see `report_syscall` in
/// arch/arm64/kernel/ptrace.c.
#[derive(Clone, Copy, Default)]
pub(in crate::traced) struct Registers {
    raw: Option<user_regs_struct>,
    /// The kernel's copy of `x8`, which decides the call that it runs.
    number: i32,
}

/// The registers that a program can change, the instruction's address first.
pub(in crate::traced) type Position = ([u64; 3], [u64; 31]);

impl Registers {
    pub(in crate::traced) fn of(tracee: Tracee) -> Result<Registers> {
        let raw = Some(ptrace::getregs(tracee.0).map_err(gone)?);
        Ok(Registers { raw, number: call_number(tracee, None)? })
    }

    pub(in crate::traced) fn store(&self, tracee: Tracee) -> Result<()> {
        call_number(tracee, Some(self.number))?;
        ptrace::setregs(tracee.0, *self.raw()).map_err(gone)
    }

    pub(in crate::traced) fn number(&self) -> u64 {
        self.number as u64
    }

    pub(in crate::traced) fn is_call(&self, call: Sysno) -> bool {
        self.number == call.id()
    }

    pub(in crate::traced) fn is_in_call(&self) -> bool {
        self.number != NO_CALL
    }

    /// Linux has taken the call back before it reports the signal, so this holds only for a thread that was asleep.
    pub(in crate::traced) fn restarts(&self, call: Sysno) -> bool {
        self.raw().regs[8] == call.id() as u64
    }

    pub(super) fn stack(&self) -> u64 {
        self.raw().sp
    }

    /// Returns the first local variable of a function in Go's assembly. It follows the return address.
    pub(in crate::traced) fn first_local(&self) -> u64 {
        self.stack().wrapping_add(8)
    }

    /// Returns the `siginfo_t` of a handler that is about to begin. `x1` has it only with `SA_SIGINFO`.
    pub(in crate::traced) fn signal_information(&self) -> Address {
        Address(self.stack())
    }

    pub(in crate::traced) fn position(&self) -> Position {
        let raw = self.raw();
        ([raw.pc, raw.pstate & CONDITION_FLAGS, raw.sp], raw.regs)
    }

    /// Takes back a call that the kernel has not run yet, so that the thread makes it again.
    pub(in crate::traced) fn before_call(&self) -> Registers {
        self.with(NO_CALL, |raw| raw.pc = self.call_instruction())
    }

    pub(in crate::traced) fn args(&self) -> [u64; 6] {
        std::array::from_fn(|index| self.raw().regs[index])
    }

    pub(in crate::traced) fn result(&self) -> i64 {
        self.raw().regs[0].cast_signed()
    }

    pub(in crate::traced) fn next_instruction(&self) -> u64 {
        self.raw().pc
    }

    /// Returns the address of the instruction that made the current call.
    pub(in crate::traced) fn call_instruction(&self) -> u64 {
        self.raw().pc - SYSCALL.len() as u64
    }

    /// Replaces a call that the kernel has not run yet.
    pub(in crate::traced) fn calling(&self, number: u64, args: [u64; 6]) -> Registers {
        self.with(number as i32, |raw| raw.regs[..6].copy_from_slice(&args))
    }

    /// Sets the result of a call that the kernel has run.
    pub(in crate::traced) fn returning(&self, result: i64) -> Registers {
        self.with(self.number, |raw| raw.regs[0] = result.cast_unsigned())
    }

    /// Sets the result of a call, and keeps the kernel from running it.
    pub(in crate::traced) fn skipping(&self, result: i64) -> Registers {
        Registers { number: NO_CALL, ..self.returning(result) }
    }

    pub(in crate::traced) fn about_to_call(
        &self,
        instruction: u64,
        number: Sysno,
        args: &[u64],
    ) -> Registers {
        self.with(NO_CALL, |raw| {
            raw.regs[..6].fill(0);
            raw.regs[..args.len()].copy_from_slice(args);
            (raw.pc, raw.regs[8]) = (instruction, number.id() as u64);
        })
    }

    fn with(&self, number: i32, change: impl FnOnce(&mut user_regs_struct)) -> Registers {
        let mut raw = *self.raw();
        change(&mut raw);
        Registers { raw: Some(raw), number }
    }

    fn raw(&self) -> &user_regs_struct {
        self.raw.as_ref().expect("the thread has made a call")
    }
}

/// Returns false before `svc` and `brk`, and before an exclusive store, which always fails in single steps.
pub(in crate::traced) fn can_step(tracee: Tracee) -> Result<bool> {
    let code = tracee.read_u32(Address(Registers::of(tracee)?.next_instruction()));
    Ok(code.is_ok_and(|code| code >> 24 != 0xd4 && code & 0x3fc0_0000 != 0x0800_0000))
}

/// Returns the registers of NEON.
pub(in crate::traced) fn vector_registers(tracee: Tracee) -> Result<Vec<u8>> {
    let all = ptrace::getregset::<ptrace::regset::NT_PRFPREG>(tracee.0).map_err(gone)?;
    Ok(all.vregs.iter().flat_map(|register| register.to_ne_bytes()).collect())
}

/// Performs the instruction that raised SIGSEGV, unless the fault is the program's own.
pub(in crate::traced) fn emulate_instruction(tracee: Tracee, counter: u64) -> Result<Option<Trapped>> {
    let registers = Registers::of(tracee)?;
    let Ok(code) = tracee.read_u32(Address(registers.next_instruction())) else { return Ok(None) };
    let (value, trapped) = match code & !TARGET {
        READ_FREQUENCY => (SECOND_NS, Trapped::Constant),
        other if READ_COUNTER.contains(&other) => (counter, Trapped::Counter),
        _ => return Ok(None),
    };
    let perform = |raw: &mut user_regs_struct| {
        // Target 31 discards the value.
        if let Some(target) = raw.regs.get_mut((code & TARGET) as usize) {
            *target = value;
        }
        raw.pc += size_of_val(&code) as u64;
    };
    registers.with(NO_CALL, perform).store(tracee).map(|()| Some(trapped))
}
