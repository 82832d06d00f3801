//! Starts a program under the tracer.
//!
//! Safe Rust cannot run code between `fork` and `exec`. So the supervisor starts a shell that waits for input, attaches
//! to it, and makes it perform the calls that set up and execute the program. If Squall dies before attaching, the
//! shell reads the end of its input and exits. Afterwards the kernel kills it.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace::{self, Options};
use nix::unistd::Pid;
use rustix::process::{Resource, Rlimit, getrlimit, prlimit};
use syscalls::Sysno;

use super::arch::Registers;
use super::arguments::Address;
use super::calls::{Execution, Pipes, variables};
use super::events::{Event, Events};
use super::tables;
use super::tracee::{CallError, PAGE_BYTES, Result, Tracee, gone};
use crate::command::Command;
use crate::forks::forking;

/// The value of `PTRACE_GETEVENTMSG` at the beginning of a call.
const CALL_ENTRY: i64 = 1;

/// The arguments of the `prctl` that makes reading the CPU's counter raise SIGSEGV.
pub(super) const TRAP_COUNTER: [u64; 2] = [libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64];

/// The stack size determines the layout of memory, and runtimes size tables by the number of descriptors. A core
/// size of 1 also stops the kernel from piping a core to a crash reporter.
const LIMITS: [(Resource, u64, u64); 3] =
    [(Resource::Stack, 8 << 20, u64::MAX), (Resource::Nofile, 1024, 4096), (Resource::Core, 1, 1)];

/// Returns whether the kernel lacks the trap for the CPU's counter, as it does on ARM64 before Linux 6.12.
pub(crate) fn has_real_counter() -> bool {
    rustix::process::time_stamp_counter_readability() == Err(rustix::io::Errno::INVAL)
}

/// Starts the shell in a process group of its own, out of reach of Ctrl-C.
pub(super) fn start_shell(command: &Command, pipes: Pipes) -> io::Result<(Tracee, Events)> {
    let mut shell = std::process::Command::new("/bin/sh");
    shell.args(["-c", "read _"]).env_clear().current_dir(&command.folder).process_group(0);
    shell.stdin(pipes.stdin).stdout(pipes.stdout).stderr(pipes.stderr);
    forking(|| {
        let tracee = Tracee(Pid::from_raw(shell.spawn()?.id().cast_signed()));
        let mut events = Events::new(tracee);
        seize(tracee, &mut events)?;
        Ok((tracee, events))
    })
}

/// Replaces the shell with the program, and leaves it stopped at the return of `execve`.
pub(super) fn execute(
    tracee: Tracee,
    events: &mut Events,
    command: &Command,
    execution: &Execution,
    is_on_machine: bool,
) -> Result<()> {
    let filter = tables::filter(is_on_machine, command.switches_at_logs);
    let instruction = attach(tracee, events)?;
    for (resource, soft, hard) in LIMITS {
        let hard = getrlimit(resource).maximum.unwrap_or(u64::MAX).min(hard);
        let limit = Rlimit { current: Some(soft.min(hard)), maximum: Some(hard) };
        prlimit(rustix::process::Pid::from_raw(tracee.id()), resource, limit)?;
    }
    let mut call = |number: Sysno, args: &[u64]| match events.inject(tracee, instruction, number, args)? {
        result @ 0.. => Ok(result.cast_unsigned()),
        error if number == Sysno::execve => Err(CallError::Errno(Errno::from_raw(-error as i32))),
        _ => Err(CallError::Unsupported(number.name().into())),
    };
    let size = Block::of(command, execution, &filter, 0)?.bytes.len() as u64;
    let (protection, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
    let zeros = call(Sysno::mmap, &[0, PAGE_BYTES + size, protection as u64, flags as u64, u64::MAX, 0])?;
    let block = Block::of(command, execution, &filter, zeros + PAGE_BYTES)?;
    tracee.write(Address(block.address), &block.bytes)?;

    // Ignored and blocked signals, open descriptors and the umask would all survive from Squall's own parent.
    let status = std::fs::read_to_string(tracee.proc("status"))?;
    let ignored = super::calls::signal_set(&status, "SigIgn:");
    for signal in (1..=64).filter(|signal| ignored >> (signal - 1) & 1 == 1) {
        call(Sysno::rt_sigaction, &[signal, zeros, 0, 8])?;
    }
    call(Sysno::rt_sigprocmask, &[libc::SIG_SETMASK as u64, zeros, 0, 8])?;
    call(Sysno::close_range, &[3, u32::MAX.into(), 0])?;
    call(Sysno::umask, &[0o022])?;

    call(Sysno::personality, &[libc::ADDR_NO_RANDOMIZE as u64])?;
    call(Sysno::prctl, &[libc::PR_SET_NO_NEW_PRIVS as u64, 1])?;
    if !has_real_counter() {
        call(Sysno::prctl, &TRAP_COUNTER)?;
    }
    call(Sysno::seccomp, &[libc::SECCOMP_SET_MODE_FILTER.into(), 0, block.filter])?;
    call(Sysno::execve, &block.execve).map(drop)
}

/// Stops the shell at the beginning of a call.
fn seize(tracee: Tracee, events: &mut Events) -> Result<()> {
    let options = Options::PTRACE_O_EXITKILL
        | Options::PTRACE_O_TRACESECCOMP
        | Options::PTRACE_O_TRACESYSGOOD
        | Options::PTRACE_O_TRACECLONE
        | Options::PTRACE_O_TRACEFORK
        | Options::PTRACE_O_TRACEVFORK
        | Options::PTRACE_O_TRACEEXEC;
    ptrace::seize(tracee.0, options).map_err(|_| CallError::Unsupported("ptrace".into()))?;
    ptrace::interrupt(tracee.0).map_err(gone)?;
    events.wait(tracee);
    while events.advance(tracee)? != Event::Boundary
        || ptrace::getevent(tracee.0).map_err(gone)? != CALL_ENTRY
    {}
    Ok(())
}

/// Moves the seized shell to the return of its call, and returns the address of that call's instruction.
fn attach(tracee: Tracee, events: &mut Events) -> Result<u64> {
    let registers = Registers::of(tracee)?;
    registers.skipping(0).store(tracee)?;
    while events.advance(tracee)? != Event::Boundary {}
    Ok(registers.call_instruction())
}

/// The arguments of `seccomp` and `execve`, laid out for an address in the shell.
#[derive(Default)]
struct Block {
    address: u64,
    bytes: Vec<u8>,
    filter: u64,
    execve: [u64; 3],
}

impl Block {
    fn of(command: &Command, execution: &Execution, filter: &[u64], address: u64) -> Result<Block> {
        let mut block = Block { address, ..Block::default() };
        let instructions = block.push_words(filter);
        block.filter = block.push_words(&[filter.len() as u64, instructions]);
        let args = command.args.iter().map(|arg| arg.as_bytes().to_vec());
        let variables = variables(command);
        let variables =
            variables.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat());
        block.execve = [
            block.push_string(&execution.file)?,
            block.push_strings(execution.words.iter().cloned().chain(args))?,
            block.push_strings(variables)?,
        ];
        Ok(block)
    }

    fn push(&mut self, bytes: impl IntoIterator<Item = u8>) -> u64 {
        let address = self.address + self.bytes.len() as u64;
        self.bytes.extend(bytes);
        address
    }

    fn push_words(&mut self, words: &[u64]) -> u64 {
        self.push(words.iter().flat_map(|word| word.to_ne_bytes()))
    }

    fn push_string(&mut self, string: &[u8]) -> Result<u64> {
        if string.contains(&0) {
            return Err(Errno::EINVAL.into());
        }
        Ok(self.push(string.iter().copied().chain([0])))
    }

    fn push_strings(&mut self, strings: impl Iterator<Item = Vec<u8>>) -> Result<u64> {
        let mut addresses = strings.map(|string| self.push_string(&string)).collect::<Result<Vec<u64>>>()?;
        addresses.push(0);
        Ok(self.push_words(&addresses))
    }
}
