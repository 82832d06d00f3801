//! Clocks, sleeps, deadlines, and the delays that let time pass for a thread that spins.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno;

use super::Outcome;
use crate::traced::Program;
use crate::traced::arguments::Address;
use crate::traced::clock::{Deadline, SECOND_NS, TICK_NS};
use crate::traced::state::{State, Thread, Wait};
use crate::traced::tracee::{Result, TIMESPEC};

/// A thread may make this many calls in a row that find nothing to do, before each takes time.
const FREE_SPINS: u32 = 8;
const BACKOFF_NS_MAX: u64 = 5_000_000;
/// On a machine, a sleep lasts this much longer, as it does under Linux's default timer slack.
const TIMER_SLACK_NS: u64 = 50_000;

/// The shortest and the longest sleep of Go's monitor thread, from `sysmon` in runtime/proc.go. While it has nothing
/// to do, each lasts as long as the longest.
const NAP_NS: (u64, u64) = (20_000, 10_000_000);

/// A thread that reads a clock more often than this in a row may be timing its own work, until that takes long enough.
const FIRST_READINGS: u64 = 24;
/// CPython reads a clock for each of its locks, and so several times in a print.
const FIRST_READINGS_OF_PYTHON: u64 = 480;
/// So its next readings take this long. Each length comes twice, because only every second reading ends a measurement.
const SLOW_READINGS_NS: [u64; 6] = [1_000, 1_000, 50_000, 50_000, 1_000_000, 1_000_000];
/// After this many, the thread is taken to wait for a time.
const SLOW_READINGS_MAX: usize = 60;
/// The long ones would distort latencies, so they apply only for this time after a program is loaded.
const CALIBRATION_NS: u64 = 50_000_000;

/// A way of waiting without blocking.
#[derive(Clone, Copy)]
pub(super) enum Spin {
    /// Asking for input. Its arrival ends the delay, so the delay may grow quickly.
    Poll,
    /// Reading the clock or yielding.
    Clock,
}

impl Program {
    pub(in crate::traced) fn sleep(
        &mut self,
        clock: i32,
        flags: i32,
        time: Address,
        left: Address,
    ) -> Result<Outcome> {
        let time = self.tracee().read_time(time, TIMESPEC)?;
        let is_absolute = flags & libc::TIMER_ABSTIME != 0;
        match (is_absolute, time) {
            (true, _) => self.set_deadline(Some(self.clock.rounded_up(Deadline::at(clock, time)))),
            (false, 0) => self.back_off(Spin::Clock),
            (false, _) => {
                let slack = if self.seat.is_some() { TIMER_SLACK_NS } else { 0 };
                let deadline = self.clock.after(time.saturating_add(slack));
                if self.is_nap(time) {
                    self.call().nap_end = Some(deadline);
                    self.set_deadline(Some(self.clock.after(NAP_NS.1)));
                }
                self.set_deadline(Some(deadline));
            }
        }
        if self.call().is_interrupted && !self.is_due() && !is_absolute {
            self.tracee().write_time(left, self.time_left(), TIMESPEC)?;
            return Err(Errno::EINTR.into());
        }
        Ok(self.block_or(Wait::Time, 0))
    }

    pub(in crate::traced) fn yield_now(&mut self) -> Result<Outcome> {
        self.back_off(Spin::Clock);
        Ok(self.block_or(Wait::Time, 0))
    }

    pub(in crate::traced) fn read_clock(
        &mut self,
        clock: i32,
        address: Address,
        unit_ns: u64,
    ) -> Result<Outcome> {
        self.count_reading();
        self.tracee().write_time(address, self.clock.read(clock), unit_ns)?;
        Ok(self.block_or(Wait::Time, 0))
    }

    pub(in crate::traced) fn time(&mut self, address: Address) -> Result<Outcome> {
        self.back_off(Spin::Clock);
        let seconds = self.clock.wall() / SECOND_NS;
        if !address.is_null() {
            self.tracee().write_words(address, &[seconds])?;
        }
        Ok(self.block_or(Wait::Time, seconds.cast_signed()))
    }

    /// Returns how often the current thread may read a clock before that takes a system call.
    pub(in crate::traced) fn free_readings(&mut self) -> u64 {
        let first = if self.has_interpreter_lock() { FIRST_READINGS_OF_PYTHON } else { FIRST_READINGS };
        match self.threads[&self.current].readings {
            SLOW_READINGS_MAX.. => TICK_NS - 1,
            count if count.is_multiple_of(self.slow_readings().len()) => first,
            _ => 0,
        }
    }

    /// Ends the naps of Go's monitor threads on time, if they have work: to take the processor from a thread that
    /// spins, or that waits outside Go's scheduler.
    pub(in crate::traced) fn shorten_naps(&mut self) {
        let holds_processor = |thread: &Thread| match thread.state {
            State::Blocked(Wait::Futex { .. } | Wait::Time) => false,
            State::Blocked(_) => !thread.call.registers.is_call(Sysno::epoll_pwait),
            _ => thread.is_spinning(),
        };
        if self.threads.values().any(holds_processor) {
            for Thread { call, .. } in self.threads.values_mut() {
                call.deadline = call.nap_end.take().or(call.deadline);
            }
        }
    }

    /// Recognises Go's `sysmon` by its first sleep: `runtime·usleep` has its argument on top of the stack.
    fn is_nap(&mut self, time_ns: u64) -> bool {
        let Thread { call, is_monitor, .. } = self.thread();
        let is_of_go = call.registers.is_call(Sysno::nanosleep)
            && call.registers.args()[0] == call.registers.first_local();
        *is_monitor |= is_of_go && time_ns == NAP_NS.0;
        *is_monitor && !call.is_timed && (NAP_NS.0..NAP_NS.1).contains(&time_ns)
    }

    fn count_reading(&mut self) {
        if self.call().is_timed {
            return;
        }
        let (count, lengths) = (self.thread().readings, self.slow_readings());
        self.thread().readings += 1;
        if count >= SLOW_READINGS_MAX {
            return self.back_off(Spin::Clock);
        }
        self.clock.advance(lengths[count % lengths.len()]);
        self.set_deadline(Some(self.clock.after(0)));
    }

    fn slow_readings(&self) -> &'static [u64] {
        if self.clock.now() < self.loaded_at + CALIBRATION_NS {
            &SLOW_READINGS_NS
        } else {
            &SLOW_READINGS_NS[..2]
        }
    }

    /// Sets the current call's deadline, unless an earlier attempt has.
    pub(super) fn set_deadline(&mut self, deadline: Option<Deadline>) {
        let call = self.call();
        if !call.is_timed {
            (call.is_timed, call.deadline) = (true, deadline);
        }
    }

    /// Sets the deadline of a call that may find nothing to do. A timeout of 0 is a poll.
    pub(super) fn set_timeout(&mut self, timeout_ns: Option<u64>) {
        match timeout_ns {
            Some(0) => self.back_off(Spin::Poll),
            _ => self.set_deadline(timeout_ns.map(|timeout| self.clock.after(timeout))),
        }
    }

    /// Sets the deadline of a call that does not ask to wait. The delay is a fraction of the time that the thread has
    /// spun, which bounds how far it overshoots the moment that it waits for.
    pub(super) fn back_off(&mut self, spin: Spin) {
        if self.call().is_timed {
            return;
        }
        let now = self.clock.now();
        let (count, since) = self.thread().spin.get_or_insert((0, now));
        *count = count.saturating_add(1);
        let delay_ns = match spin {
            _ if *count <= FREE_SPINS => 0,
            Spin::Poll => (now - *since) / 2,
            Spin::Clock => (now - *since) / 16,
        };
        self.call().is_backoff = true;
        self.set_deadline(Some(self.clock.after(delay_ns.min(BACKOFF_NS_MAX))));
    }

    pub(super) fn time_left(&self) -> u64 {
        let call = &self.threads[&self.current].call;
        call.deadline.filter(|_| !call.is_backoff).map_or(0, |deadline| self.clock.until(deadline))
    }

    /// Returns whether the current call must not wait any longer.
    pub(super) fn is_due(&self) -> bool {
        let call = &self.threads[&self.current].call;
        let has_passed = call.deadline.is_some_and(|deadline| self.clock.until(deadline) == 0);
        has_passed || (call.is_backoff && call.is_interrupted)
    }

    /// Blocks until the deadline, and then returns `result`.
    pub(super) fn block_or(&self, wait: Wait, result: i64) -> Outcome {
        if self.is_due() { Outcome::Return(result) } else { Outcome::Block(wait) }
    }
}
