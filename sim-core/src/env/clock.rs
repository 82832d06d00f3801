//! A node's local clock, with a monotonic reading and a wall-clock reading.
//!
//! The monotonic reading drives timers and never jumps. The wall clock is the node's idea of the date, and can be
//! stepped. Both advance at the clock's rate, which may drift from true time or be frozen. Only the engine knows true
//! time. Rates are in parts per billion, and all arithmetic uses integers.

use crate::types::time::{SimDuration, Time};

const BILLION: i128 = 1_000_000_000;

/// The drift at or below which the clock stands still.
pub const FROZEN_PPB: i64 = -1_000_000_000;

/// Upper limit on a clock's drift under faults, in parts per billion, whether one fault or several cause it.
pub(crate) const MAX_DRIFT_PPB: i64 = 1_000_000_000_000;

/// A node's clock, as a piecewise linear function of true time. Only the current segment is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clock {
    /// True time at which the current segment began.
    since: Time,
    /// Monotonic reading at `since`.
    monotonic: u64,
    /// Wall-clock reading minus monotonic reading, in nanoseconds.
    wall_offset: i128,
    /// Current drift from true time, in parts per billion. Positive means that the clock runs fast.
    drift_ppb: i64,
    /// The clock's configured drift, without faults.
    base_ppb: i64,
    /// Clock error accumulated through drift faults, in nanoseconds.
    fault_error_ns: i128,
    /// The error bound that the node assumes: true time is within this distance of its wall clock.
    uncertainty: SimDuration,
}

impl Default for Clock {
    /// Returns a perfect clock, which always reads true time.
    fn default() -> Clock {
        Clock {
            since: Time::ZERO,
            monotonic: 0,
            wall_offset: 0,
            drift_ppb: 0,
            base_ppb: 0,
            fault_error_ns: 0,
            uncertainty: SimDuration::ZERO,
        }
    }
}

impl Clock {
    /// Creates a clock that starts with a wall-clock offset of `offset_ns` and gains `drift_ppb` parts per billion.
    #[must_use]
    pub fn new(offset_ns: i64, drift_ppb: i64, uncertainty: SimDuration) -> Clock {
        Clock {
            wall_offset: i128::from(offset_ns),
            drift_ppb: drift_ppb.max(FROZEN_PPB),
            base_ppb: drift_ppb.max(FROZEN_PPB),
            uncertainty,
            ..Clock::default()
        }
    }

    /// Returns the monotonic reading at true time `now`.
    #[must_use]
    #[inline]
    pub fn monotonic(&self, now: Time) -> Time {
        let elapsed = i128::from(now.since(self.since).0);
        if self.drift_ppb == 0 {
            return Time(self.monotonic + elapsed as u64);
        }
        Time(self.monotonic + (elapsed * (BILLION + i128::from(self.drift_ppb)) / BILLION) as u64)
    }

    /// Returns the wall-clock reading at true time `now`, clamped at 0.
    #[must_use]
    #[inline]
    pub fn wall(&self, now: Time) -> Time {
        let reading = i128::from(self.monotonic(now).0) + self.wall_offset;
        Time(u64::try_from(reading.max(0)).unwrap_or(u64::MAX))
    }

    /// Returns the bound on wall-clock error that the node assumes.
    #[must_use]
    pub fn uncertainty(&self) -> SimDuration {
        self.uncertainty
    }

    /// Returns the current drift in parts per billion.
    #[must_use]
    pub fn drift_ppb(&self) -> i64 {
        self.drift_ppb
    }

    /// Returns the earliest true time, not before `now`, at which the monotonic clock reaches `reading`. Returns
    /// [`Time::NEVER`] if a frozen clock never does.
    #[must_use]
    #[inline]
    pub fn when(&self, now: Time, reading: Time) -> Time {
        let left = i128::from(reading.0) - i128::from(self.monotonic);
        let rate = BILLION + i128::from(self.drift_ppb);
        if left <= 0 {
            return now;
        }
        if rate == 0 {
            return Time::NEVER;
        }
        // Round up, so a timer never fires early by its node's clock.
        let elapsed = if self.drift_ppb == 0 { left } else { (left * BILLION + rate - 1) / rate };
        let at = i128::from(self.since.0) + elapsed;
        Time(u64::try_from(at).unwrap_or(u64::MAX)).max(now)
    }

    /// Steps the wall clock by `by_ns` nanoseconds. The monotonic reading is unaffected.
    pub fn step(&mut self, by_ns: i64) {
        self.wall_offset += i128::from(by_ns);
    }

    /// Changes the drift from `now` on. The caller must reschedule pending timers.
    pub fn set_drift(&mut self, now: Time, drift_ppb: i64) {
        let (before, elapsed) = (self.monotonic, i128::from(now.since(self.since).0));
        self.monotonic = self.monotonic(now).0;
        self.fault_error_ns +=
            i128::from(self.monotonic - before) - elapsed * (BILLION + i128::from(self.base_ppb)) / BILLION;
        self.since = now;
        self.drift_ppb = drift_ppb.max(FROZEN_PPB);
    }

    /// Applies a drift fault of `by_ppb` on top of the clock's configured drift. A value of 0 ends the fault and
    /// corrects the wall clock, as NTP would. The monotonic reading is never corrected.
    pub(crate) fn set_fault_drift(&mut self, now: Time, by_ppb: i64) {
        let drift = if by_ppb > FROZEN_PPB { self.base_ppb.saturating_add(by_ppb) } else { FROZEN_PPB };
        self.set_drift(now, drift.min(MAX_DRIFT_PPB));
        if by_ppb == 0 {
            self.wall_offset -= std::mem::take(&mut self.fault_error_ns);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Clock, FROZEN_PPB, MAX_DRIFT_PPB};
    use crate::types::time::{SimDuration, Time};

    fn at(seconds: u64) -> Time {
        Time(seconds * 1_000_000_000)
    }

    #[test]
    fn a_true_clock_reads_true_time() {
        let clock = Clock::default();
        assert_eq!((clock.monotonic(at(5)), clock.wall(at(5))), (at(5), at(5)));
        assert_eq!(clock.when(at(5), at(7)), at(7));
        assert_eq!(clock.when(at(5), at(3)), at(5));
    }

    #[test]
    fn drift_bends_both_readings_and_steps_only_the_wall() {
        let mut clock = Clock::new(-1_000_000_000, 100_000_000, SimDuration::ZERO);
        assert_eq!(clock.monotonic(at(10)), at(11));
        assert_eq!(clock.wall(at(10)), at(10));
        clock.step(5_000_000_000);
        assert_eq!((clock.monotonic(at(10)), clock.wall(at(10))), (at(11), at(15)));
        clock.set_drift(at(10), 0);
        assert_eq!(clock.monotonic(at(20)), at(21));
        clock.step(-100_000_000_000);
        assert_eq!(clock.wall(at(20)), Time::ZERO);
    }

    #[test]
    fn after_a_drift_the_wall_is_set_right_and_the_rest_goes_on() {
        let mut clock = Clock::new(7, 100_000_000, SimDuration::ZERO);
        clock.set_fault_drift(at(10), FROZEN_PPB);
        clock.set_fault_drift(at(20), 0);
        assert_eq!((clock.monotonic(at(30)), clock.wall(at(30))), (at(22), Time(33_000_000_007)));
        clock.step(5);
        clock.set_fault_drift(at(30), MAX_DRIFT_PPB * 9);
        assert_eq!(clock.monotonic(at(31)), at(22 + 1001), "several drifts have the bound of one");
        clock.set_fault_drift(at(31), 0);
        assert_eq!(clock.wall(at(40)), Time(44_000_000_012));
    }

    #[test]
    fn a_timer_is_never_early_on_its_own_clock() {
        for drift in [-900_000_001, -300_000_001, -7, 0, 13, 250_000_003] {
            let clock = Clock::new(0, drift, SimDuration::ZERO);
            for reading in [1, 1_000_003, 123_456_789_012] {
                let due = clock.when(Time::ZERO, Time(reading));
                assert!(clock.monotonic(due) >= Time(reading), "{drift} {reading}");
                assert!(
                    clock.monotonic(Time(due.0 - 1)) < Time(reading),
                    "{drift} {reading}: later than needed"
                );
            }
        }
    }

    #[test]
    fn a_frozen_clock_never_gets_there() {
        let mut clock = Clock::default();
        clock.set_drift(at(3), FROZEN_PPB * 2);
        assert_eq!(clock.monotonic(at(100)), at(3));
        assert_eq!(clock.when(at(100), at(4)), Time::NEVER);
        clock.set_drift(at(100), 0);
        assert_eq!(clock.when(at(100), at(4)), at(101));
    }
}
