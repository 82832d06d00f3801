//! A program's own time, which runs slightly ahead of the caller's while the program works.

use nix::libc;

use crate::step::Clocks;

pub(super) const SECOND_NS: u64 = 1_000_000_000;
/// The time that a scheduling point takes. Until the next one, each read of a clock takes 1 ns of it.
pub(super) const TICK_NS: u64 = 1_000;
/// The monotonic clock shows this at time 0, because programs take 0 for "never".
const BOOT_NS: u64 = 1_000 * SECOND_NS;
/// The wall clock shows this at time 0: 2024-01-01 00:00:00 UTC.
pub(super) const EPOCH_NS: u64 = 1_704_067_200 * SECOND_NS;
/// Later deadlines, a century away, mean "never".
const HORIZON_NS: u64 = 3_000_000_000 * SECOND_NS;

pub(super) struct Clock {
    /// In the caller's monotonic time.
    now: u64,
    /// The program's wall clock minus `now`, wrapping.
    wall_offset: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deadline {
    /// In the caller's monotonic time.
    Monotonic(u64),
    /// A reading of the program's wall clock, which follows the jumps of that clock.
    Wall(u64),
}

impl Clock {
    pub(super) fn new(now: Clocks) -> Clock {
        let mut clock = Clock { now: 0, wall_offset: 0 };
        clock.set(now);
        clock
    }

    pub(super) fn set(&mut self, now: Clocks) {
        self.now = self.now.max(now.monotonic);
        self.wall_offset = EPOCH_NS.wrapping_add(now.wall).wrapping_sub(now.monotonic);
    }

    pub(super) fn now(&self) -> u64 {
        self.now
    }

    pub(super) fn tick(&mut self) {
        self.now += TICK_NS;
    }

    pub(super) fn advance(&mut self, duration_ns: u64) {
        self.now += duration_ns;
    }

    pub(super) fn monotonic(&self) -> u64 {
        self.now + BOOT_NS
    }

    pub(super) fn wall(&self) -> u64 {
        self.now.wrapping_add(self.wall_offset)
    }

    /// Reads the clock with a POSIX id. Clocks of CPU time follow the monotonic clock.
    pub(super) fn read(&self, id: i32) -> u64 {
        if is_wall(id) { self.wall() } else { self.monotonic() }
    }

    pub(super) fn after(&self, duration_ns: u64) -> Deadline {
        Deadline::Monotonic(self.now.saturating_add(duration_ns))
    }

    /// Returns the time left until `deadline`, or 0 if it has passed.
    pub(super) fn until(&self, deadline: Deadline) -> u64 {
        match deadline {
            Deadline::Monotonic(time) => time.saturating_sub(self.now),
            Deadline::Wall(reading) => reading.saturating_sub(self.wall()),
        }
    }

    /// Moves a deadline to the middle of a tick. The nanoseconds in which a print reads the clock then seldom move it.
    pub(super) fn rounded_up(&self, deadline: Deadline) -> Deadline {
        match self.until(deadline) {
            0 => deadline,
            left => deadline.later_by((TICK_NS + TICK_NS / 2 - left % TICK_NS) % TICK_NS),
        }
    }

    /// Returns the time since `deadline`, or 0 if it has not passed.
    pub(super) fn since(&self, deadline: Deadline) -> u64 {
        match deadline {
            Deadline::Monotonic(time) => self.now.saturating_sub(time),
            Deadline::Wall(reading) => self.wall().saturating_sub(reading),
        }
    }

    /// Returns the caller's time of the earliest deadline.
    pub(super) fn earliest(&self, deadlines: impl Iterator<Item = Deadline>) -> Option<u64> {
        let left = deadlines.map(|deadline| self.until(deadline)).min();
        left.filter(|left| *left < HORIZON_NS).map(|left| self.now + left)
    }
}

impl Deadline {
    /// Returns the moment at which the clock with a POSIX id shows `reading`.
    pub(super) fn at(id: i32, reading: u64) -> Deadline {
        if is_wall(id) {
            Deadline::Wall(reading)
        } else {
            Deadline::Monotonic(reading.saturating_sub(BOOT_NS))
        }
    }

    pub(super) fn later_by(self, duration_ns: u64) -> Deadline {
        match self {
            Deadline::Monotonic(time) => Deadline::Monotonic(time.saturating_add(duration_ns)),
            Deadline::Wall(reading) => Deadline::Wall(reading.saturating_add(duration_ns)),
        }
    }
}

fn is_wall(id: i32) -> bool {
    [libc::CLOCK_REALTIME, libc::CLOCK_REALTIME_COARSE, libc::CLOCK_REALTIME_ALARM, libc::CLOCK_TAI]
        .contains(&id)
}
