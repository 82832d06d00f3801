//! Signals. The kernel queues and delivers them, but only to the thread that runs. So the supervisor asks the kernel
//! which thread a pending signal is for, and runs that thread next.

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::sys::signal::Signal;
use syscalls::Sysno;

use super::Outcome;
use crate::traced::Program;
use crate::traced::arch::Registers;
use crate::traced::arguments::Address;
use crate::traced::events::Event;
use crate::traced::state::{Id, Next, Origin, State, Thread, Wait};
use crate::traced::tracee::{CallError, ERESTARTSYS, Result, TIMESPEC, Tracee, gone};
use crate::usage;

const STOPPING: [Signal; 4] = [Signal::SIGSTOP, Signal::SIGTSTP, Signal::SIGTTIN, Signal::SIGTTOU];
const CRASHING: [Signal; 6] =
    [Signal::SIGSEGV, Signal::SIGBUS, Signal::SIGILL, Signal::SIGFPE, Signal::SIGABRT, Signal::SIGTRAP];
const IGNORED_BY_DEFAULT: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH);
/// Java interrupts a thread that waits for a descriptor with this real-time signal, whose handler does nothing.
const JAVA_WAKEUP: i32 = 62;
/// .NET stops threads for its collector with this one, whose handler does nothing outside managed code.
const DOTNET_ACTIVATION: i32 = 34;

/// Offsets in `siginfo_t`.
const INFO_CODE: u64 = 8;
const INFO_SENDER: u64 = 16;
const INFO_VALUE: u64 = 24;
const INFO_CPU_TIMES: u64 = 32;

/// A thread's sets of signals.
struct Sets {
    pending: u64,
    blocked: u64,
    caught: u64,
    ignored: u64,
}

/// Returns a set of signals from the text of `/proc/*/status`.
pub(in crate::traced) fn signal_set(status: &str, name: &str) -> u64 {
    usage::field(status, name).and_then(|hex| u64::from_str_radix(hex, 16).ok()).unwrap_or(0)
}

const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

impl Sets {
    fn of(tracee: Tracee) -> Sets {
        let status = std::fs::read_to_string(tracee.proc("status")).unwrap_or_default();
        let set = |name| signal_set(&status, name);
        let caught = set("SigCgt:");
        let ignored = set("SigIgn:") | (IGNORED_BY_DEFAULT & !caught);
        Sets { pending: set("SigPnd:") | set("ShdPnd:"), blocked: set("SigBlk:"), caught, ignored }
    }

    fn concern(&self, thread: &Thread) -> bool {
        let (blocked, accepted) = match thread.state {
            State::Ready(_) | State::Spinning => (self.blocked, 0),
            State::InVfork(_) | State::Retired | State::Stalled(_) | State::Blocked(Wait::Disk { .. }) => {
                return false;
            }
            State::Blocked(Wait::Signal(accepted)) => (thread.call.mask.unwrap_or(self.blocked), accepted),
            State::Blocked(_) => (thread.call.mask.unwrap_or(self.blocked), 0),
        };
        self.pending & (accepted | !(blocked | self.ignored)) != 0
    }
}

impl Program {
    /// Readies and returns a thread that has a signal to take. Like the kernel, this prefers the main thread.
    pub(in crate::traced) fn signalled_thread(&mut self) -> Option<Id> {
        for (process, member) in self.members.iter_mut().filter(|(_, member)| member.is_signalled) {
            let mut is_pending = false;
            for (id, thread) in self.threads.iter_mut().filter(|(_, thread)| thread.process == *process) {
                let sets = Sets::of(thread.tracee);
                is_pending |= sets.pending != 0;
                if sets.concern(thread) {
                    if matches!(thread.state, State::Blocked(_) | State::Ready(Next::Attempt)) {
                        (thread.state, thread.call.is_interrupted) = (State::Ready(Next::Attempt), true);
                    } else if thread.is_spinning() {
                        thread.state = State::Ready(Next::Continue);
                    }
                    return Some(*id);
                }
            }
            member.is_signalled = is_pending;
        }
        None
    }

    /// Handles a signal that the current thread is about to receive. Returns the signal to resume it with.
    pub(in crate::traced) fn deliver(&mut self, signal: Option<Signal>) -> Result<Option<Signal>> {
        let Some(signal) = signal.filter(|signal| !STOPPING.contains(signal)) else { return Ok(None) };
        let tracee = self.tracee();
        if CRASHING.contains(&signal) {
            let sets = Sets::of(tracee);
            self.note_fault(signal, (sets.caught | sets.ignored) & bit(signal as i32) == 0);
        }
        let origin = self.member().origins.remove(&(signal as i32));
        let Some(origin) = origin.filter(|_| Sets::of(tracee).caught & bit(signal as i32) != 0) else {
            return Ok(Some(signal));
        };
        // A single step stops before the handler's first instruction.
        ptrace::step(tracee.0, signal).map_err(gone)?;
        match self.events.wait(tracee) {
            Event::Signal(libc::SIGTRAP) => {
                self.write_origin(Registers::of(tracee)?.signal_information(), origin).map(|()| None)
            }
            Event::Signal(other) => Ok(Signal::try_from(other).ok()),
            event => {
                self.events.put_back(tracee, event);
                Err(CallError::Gone)
            }
        }
    }

    pub(in crate::traced) fn kill(&mut self, target: Id, number: i32) -> Result<Outcome> {
        let signal = supported("kill", number)?;
        let (sender, own_group) = (self.process_id(), self.member().group);
        let selects = |id: Id, group: Id| match target {
            -1 => id != sender,
            0 => group == own_group,
            1.. => id == target,
            _ => group == target.wrapping_neg(),
        };
        let members = self.members.iter().filter(|(id, member)| selects(**id, member.group));
        let targets: Vec<Id> = members.map(|(id, _)| *id).collect();
        if targets.is_empty() && !self.zombies.iter().any(|zombie| selects(zombie.id, zombie.group)) {
            return Err(Errno::ESRCH.into());
        }
        if let Some(signal) = signal {
            targets.into_iter().for_each(|id| self.send_signal(id, signal, Origin::Process(sender)));
        }
        Ok(if self.members.contains_key(&sender) { Outcome::Return(0) } else { Outcome::Switch })
    }

    pub(in crate::traced) fn kill_thread(&mut self, target: Id, number: i32) -> Result<Outcome> {
        let thread = self.threads.get(&target).ok_or(Errno::ESRCH)?;
        let (tracee, process, is_spinning) = (thread.tracee, thread.process, thread.is_spinning());
        if number == DOTNET_ACTIVATION && !is_spinning && self.has_library("libcoreclr.so") {
            return Ok(Outcome::Return(0));
        }
        if number == JAVA_WAKEUP && self.has_library("libjvm.so") {
            let thread = self.threads.get_mut(&target).expect("the thread exists");
            if matches!(thread.state, State::Blocked(Wait::Descriptors(_))) {
                thread.state = State::Ready(Next::Return(-(Errno::EINTR as i64)));
            }
            return Ok(Outcome::Return(0));
        }
        match supported("tgkill", number)? {
            None => return Ok(Outcome::Return(0)),
            // Go preempts goroutines with SIGURG, which it cannot do at a system call.
            Some(Signal::SIGURG) if !is_spinning => return Ok(Outcome::Return(0)),
            Some(_) if !self.call().is_scheduled => return Ok(Outcome::Schedule),
            Some(Signal::SIGKILL) => return self.kill(process, number),
            Some(_) => {}
        }
        let origin = Origin::Process(self.process_id());
        let member = self.members.get_mut(&process).expect("a thread's process exists");
        member.is_signalled = true;
        member.origins.insert(number, origin);
        self.execute_as(Sysno::tkill.id() as u64, [tracee.id() as u64, number as u64, 0, 0, 0, 0])
            .map(Outcome::Return)
    }

    /// Handles `pause` and `sigsuspend`.
    pub(in crate::traced) fn suspend(&mut self, mask: Address) -> Result<Outcome> {
        self.set_mask(mask)?;
        Ok(Outcome::Block(Wait::Signal(0)))
    }

    /// Handles `sigtimedwait`.
    pub(in crate::traced) fn accept_signal(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let ([set, info, timeout, ..], tracee) = (args.map(Address), self.tracee());
        let set = tracee.read_words(set, 1)?[0];
        if Sets::of(tracee).pending & set == 0 {
            if self.call().is_interrupted {
                return Err(Errno::EINTR.into());
            }
            self.set_timeout(tracee.read_timeout(timeout, TIMESPEC)?);
            return Ok(self.block_or(Wait::Signal(set), -(Errno::EAGAIN as i64)));
        }
        let signal = self.execute(args)?;
        if let Some(origin) = self.member().origins.remove(&(signal as i32))
            && !info.is_null()
        {
            self.write_origin(info, origin)?;
        }
        Ok(Outcome::Return(signal))
    }

    pub(crate) fn terminate(&mut self) {
        self.send_signal(self.root, Signal::SIGTERM, Origin::Process(1));
    }

    pub(super) fn send_signal(&mut self, process: Id, signal: Signal, origin: Origin) {
        if signal == Signal::SIGKILL {
            return self.kill_member(process);
        }
        if self.ipc.divert(process, signal as i32, origin) {
            self.has_transferred = true;
        } else if let Some(member) = self.members.get_mut(&process) {
            member.is_signalled |= nix::sys::signal::kill(member.leader.0, signal).is_ok();
            member.origins.insert(signal as i32, origin);
        }
    }

    /// Ends an interrupted call as the kernel would: it restarts after the handler, or fails with EINTR.
    pub(super) fn interrupt(&mut self) -> Result<Outcome> {
        // The kernel restarts only a call that it has run, so it runs a harmless one.
        let args = self.call().registers.args();
        self.execute_as(Sysno::getuid.id() as u64, args)?;
        Ok(Outcome::Return(-ERESTARTSYS))
    }

    /// Records the mask that applies while the current call waits, unless `address` is null.
    pub(super) fn set_mask(&mut self, address: Address) -> Result<()> {
        if !address.is_null() {
            let tracee = self.tracee();
            let mask = tracee.read_words(address, 1)?[0];
            let call = self.call();
            call.mask = Some(mask);
            if call.is_interrupted {
                let sets = Sets::of(tracee);
                call.is_interrupted = sets.pending & !(mask | sets.ignored) != 0;
            }
        }
        Ok(())
    }

    pub(super) fn write_origin(&self, info: Address, origin: Origin) -> Result<()> {
        let tracee = self.tracee();
        match origin {
            Origin::Process(id) => tracee.write_i32(info + INFO_SENDER, id),
            Origin::Child(id) => {
                tracee.write_i32(info + INFO_SENDER, id)?;
                tracee.write_words(info + INFO_CPU_TIMES, &[0, 0])
            }
            Origin::Timer { id, value } => {
                tracee.write_i32(info + INFO_CODE, libc::SI_TIMER)?;
                tracee.write_words(info + INFO_SENDER, &[id as u64])?;
                tracee.write_words(info + INFO_VALUE, &[value])
            }
        }
    }
}

/// Returns the signal with a number, or nothing for 0, which only tests whether the target exists.
pub(super) fn supported(call: &str, number: i32) -> Result<Option<Signal>> {
    match Signal::try_from(number) {
        Ok(signal) if STOPPING.contains(&signal) => Err(CallError::Unsupported(format!("{call}({signal})"))),
        Ok(signal) => Ok(Some(signal)),
        Err(_) if number == 0 => Ok(None),
        Err(_) if (32..=64).contains(&number) => {
            Err(CallError::Unsupported(format!("{call}(real-time signal)")))
        }
        Err(errno) => Err(errno.into()),
    }
}
