//! Takes the processor from a thread that waits in a loop without system calls.
//!
//! The watchdog interrupts a thread that has computed for a while. If the thread's whole state then repeats, it can never
//! leave its loop alone. It is moved to a point that depends only on the loop, so the real time of the interruption
//! does not matter. Any other thread goes on without a trace: no tick and no random draw.

use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::sys::signal::{Signal, kill};
use syscalls::Sysno;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::arch::{self, Position, Registers};
use super::arguments::Fd;
use super::events::Event;
use super::state::{Next, State};
use super::tracee::{CallError, Result, Tracee, gone};
use super::watchdog::Activity;
use super::{Program, affinity, memory};

/// The CPU time before a probe, and its number of steps. Both double after each probe that finds no loop.
const FIRST_PROBE: (Duration, usize) = (Duration::from_millis(20), 64);
/// The length of the longest loop that a probe can find.
const STEPS_MAX: usize = 1 << 13;
/// The CPU time before the first probe of a thread that has spun before.
const EARLY_PROBE: Duration = Duration::from_micros(500);
/// A thread that fills the pipe of its log this often without another call may be waiting in a loop. It then waits this long.
const FULL_LOGS_MAX: u32 = 4;
const FULL_LOG_NS: u64 = 1_000_000;

impl Program {
    /// Does the work of [`Program::resume`] without a debugger.
    pub(super) fn run_freely(&mut self, mut signal: Option<Signal>) -> Result<Option<Event>> {
        let (tracee, leader, lap) = (self.tracee(), self.member().leader, self.thread().lap);
        let (mut patience, mut steps) = FIRST_PROBE;
        let mut early = (lap > 0).then_some(EARLY_PROBE);
        let mut full_logs = 0;
        loop {
            self.watch.allow_interruption(leader, early.take().unwrap_or(patience));
            let event = ptrace::cont(tracee.0, signal.take()).map(|()| self.events.wait(tracee));
            match (self.watch.end_interruptions(), event.map_err(gone)?) {
                (Some(activity), Event::Signal(libc::SIGSTOP))
                    if self.probe(activity, steps.max(lap), &mut full_logs)? =>
                {
                    return Ok(None);
                }
                (Some(_), Event::Signal(libc::SIGSTOP)) => {
                    (patience, steps) = (patience.saturating_mul(2), STEPS_MAX.min(2 * steps));
                }
                // The interruption came too late, and is pending. It would disturb a call, so the thread takes it first.
                (Some(_), Event::Call) => {
                    Registers::of(tracee)?.before_call().store(tracee)?;
                    self.discard_interruption()?;
                }
                (Some(_), event @ Event::Signal(_)) => {
                    let information = ptrace::getsiginfo(tracee.0).map_err(gone)?;
                    self.discard_interruption()?;
                    return ptrace::setsiginfo(tracee.0, &information).map(|()| Some(event)).map_err(gone);
                }
                (_, event) => return Ok(Some(event)),
            }
            if patience > 4 * FIRST_PROBE.0 {
                affinity::release(self.thread());
            }
        }
    }

    /// Like [`Program::resume`], for a thread that was spinning. It starts at a known point, so its registers suffice.
    pub(super) fn run_lap(&mut self) -> Result<Option<Event>> {
        let steps = self.thread().lap;
        if self.stepping(|program| program.trace_lap(steps))?.is_none() {
            return self.resume(None);
        }
        self.thread().state = State::Spinning;
        Ok(None)
    }

    /// Readies the spinning threads if another has run: when all others wait, or at the beginning of a step.
    pub(super) fn wake_spinners(&mut self, has_run: bool) {
        let is_busy = has_run && self.threads.values().any(|thread| matches!(thread.state, State::Ready(_)));
        if !is_busy && std::mem::take(&mut self.may_end_spins) {
            let spinners = self.threads.values_mut().filter(|thread| thread.is_spinning());
            spinners.for_each(|thread| thread.state = State::Ready(Next::Lap));
        }
    }

    /// Examines an interrupted thread, and returns whether it has reached a scheduling point.
    fn probe(&mut self, activity: Activity, steps: usize, full_logs: &mut u32) -> Result<bool> {
        let registers = Registers::of(self.tracee())?;
        if activity == Activity::AsleepInWrite
            && registers.restarts(Sysno::write)
            && Fd::of(registers.args()[0]) == Fd::STDERR
        {
            self.streams.drain_log();
            self.watch.expect_interruptions();
            *full_logs += 1;
            if *full_logs < FULL_LOGS_MAX && self.streams.is_within_limit() {
                return Ok(false);
            }
            self.drain_log();
            self.clock.advance(FULL_LOG_NS);
            self.thread().state = State::Ready(Next::Continue);
        } else if !registers.is_in_call()
            && let Some(lap) = self.stepping(|program| program.settle(steps))?
        {
            self.clock.tick();
            (self.thread().state, self.thread().lap) = (State::Spinning, lap);
        } else {
            return Ok(false);
        }
        self.may_end_spins = true;
        self.watch.expect_interruptions();
        Ok(true)
    }

    /// Moves the thread to the smallest position that its loop has only once. Returns the length of the loop, if that
    /// changes nothing.
    fn settle(&mut self, steps: usize) -> Result<Option<usize>> {
        let Some(lap) = self.trace_lap(steps)? else { return Ok(None) };
        let mut sorted: Vec<(&Position, usize)> = lap.iter().zip(0..).collect();
        sorted.sort_unstable();
        let unique = sorted.chunk_by(|a, b| a.0 == b.0).find(|equal| equal.len() == 1);
        let distance = unique.expect("a lap has its first position once")[0].1;
        for _ in 0..distance {
            self.step_instruction()?;
        }
        let before = digest(self.tracee());
        let expected = [&lap[distance..], &lap[..distance]].concat();
        let repeats =
            before.is_some() && self.trace_lap(steps)? == Some(expected) && digest(self.tracee()) == before;
        Ok(repeats.then_some(lap.len()))
    }

    /// Steps until the registers repeat, and returns the positions on the way.
    fn trace_lap(&mut self, steps: usize) -> Result<Option<Vec<Position>>> {
        let mut lap = vec![Registers::of(self.tracee())?.position()];
        while lap.len() <= steps
            && let Some(position) = self.step_instruction()?
        {
            if position == lap[0] {
                return Ok(Some(lap));
            }
            lap.push(position);
        }
        Ok(None)
    }

    /// Returns nothing if the next instruction needs the kernel. A fault happens again when the thread resumes.
    fn step_instruction(&mut self) -> Result<Option<Position>> {
        let tracee = self.tracee();
        if !arch::can_step(tracee)? {
            return Ok(None);
        }
        ptrace::step(tracee.0, None).map_err(gone)?;
        Ok((self.await_signal()? == libc::SIGTRAP).then_some(Registers::of(tracee)?.position()))
    }

    /// A step would unblock SIGTRAP for good, and reset its handler. So would a fault for its own signal. Other signals
    /// must wait.
    fn stepping<T>(&mut self, work: impl FnOnce(&mut Program) -> Result<T>) -> Result<T> {
        let faults = [libc::SIGTRAP, libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE];
        let old = self.swap_signal_mask(!faults.iter().map(|signal| 1 << (signal - 1)).sum::<u64>())?;
        let result = work(self)?;
        self.swap_signal_mask(old).map(|_| result)
    }

    fn discard_interruption(&mut self) -> Result<()> {
        let (thread, mut others) = (self.tracee().0, Vec::new());
        loop {
            ptrace::cont(thread, None).map_err(gone)?;
            match self.await_signal()? {
                libc::SIGSTOP => {
                    return others.into_iter().try_for_each(|signal| kill(thread, signal).map_err(gone));
                }
                other => others.push(Signal::try_from(other).ok()),
            }
        }
    }

    fn await_signal(&mut self) -> Result<i32> {
        let tracee = self.tracee();
        match self.events.wait(tracee) {
            Event::Signal(number) => Ok(number),
            event => {
                self.events.put_back(tracee, event);
                Err(CallError::Gone)
            }
        }
    }
}

/// Hashes a thread's vector registers and the writable pages that its process has used.
fn digest(tracee: Tracee) -> Option<u64> {
    let mut hash = xxh3_64_with_seed(&arch::vector_registers(tracee).ok()?, 0);
    for span in memory::spans(tracee, |mapping| mapping.is_writable).ok()?.iter().filter(|span| span.is_used)
    {
        hash = xxh3_64_with_seed(&tracee.read(span.start, span.length as usize).ok()?, hash);
    }
    Some(hash)
}
