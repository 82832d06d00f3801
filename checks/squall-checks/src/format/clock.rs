//! What the times of a file count, as far as their size tells.
//!
//! Not covered: clocks that differ between clients.

use std::fmt;

use sim_core::time::Span;

/// What times count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Clock {
    /// Nothing: the events have no times, or not all of them.
    Absent,
    /// Nanoseconds, as Jepsen's do.
    #[default]
    Nanoseconds,
    /// Whole microseconds since 1970.
    Microseconds,
    /// Whole milliseconds since 1970.
    Milliseconds,
    /// Whole seconds since 1970.
    Seconds,
    /// Seconds with fractions.
    Fractions,
    /// Dates with a time of day.
    Dates,
}

impl Clock {
    /// The unit of whole numbers between these two. Since 1970 a number of seconds, milliseconds or microseconds has a size of its
    /// own. Nanoseconds of that size may be those since a test or a computer began, so the numbers also have to lie close
    /// together: in nanoseconds the whole history would have lasted less than a second, and less than a millisecond if they
    /// are seconds.
    pub(super) fn of(least: u64, greatest: u64) -> Clock {
        const BEGIN: u64 = 1_000_000_000;
        const END: u64 = 4_000_000_000;
        let units = [
            (Clock::Seconds, 1, 1_000_000),
            (Clock::Milliseconds, 1_000, 1_000_000_000),
            (Clock::Microseconds, 1_000_000, 1_000_000_000),
        ];
        let fits = |(_, second, length): &(Clock, u64, u64)| {
            least >= BEGIN * second && greatest < END * second && greatest - least < *length
        };
        units.into_iter().find(fits).map_or(Clock::Nanoseconds, |(clock, ..)| clock)
    }

    /// The nanoseconds that a time with a fraction stands for. It counts seconds, unless that many have not passed since 1970.
    pub(super) fn of_fraction(time: f64) -> u64 {
        let unit = match time {
            time if time >= 1e17 => 1.0,
            time if time >= 1e14 => 1e3,
            time if time >= 1e11 => 1e6,
            _ => 1e9,
        };
        (time * unit) as u64
    }

    /// The nanoseconds of one unit of whole numbers.
    pub(super) fn unit(self) -> u64 {
        match self {
            Clock::Seconds => 1_000_000_000,
            Clock::Milliseconds => 1_000_000,
            Clock::Microseconds => 1_000,
            Clock::Absent | Clock::Nanoseconds | Clock::Fractions | Clock::Dates => 1,
        }
    }

    /// How much later than its time an event may have happened, where that matters.
    #[must_use]
    pub fn tick(self) -> Span {
        if self.unit() > 1 { Span(self.unit()) } else { Span::ZERO }
    }
}

impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Clock::Absent => "nothing",
            Clock::Nanoseconds => "nanoseconds",
            Clock::Microseconds => "microseconds since 1970",
            Clock::Milliseconds => "milliseconds since 1970",
            Clock::Seconds => "seconds since 1970",
            Clock::Fractions => "seconds with fractions",
            Clock::Dates => "dates",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Clock;

    #[test]
    fn the_size_of_times_tells_their_unit_where_it_can() {
        let minute = 60;
        for (least, greatest, clock) in [
            (1_772_366_400, 1_772_366_400 + minute, Clock::Seconds),
            (1_772_366_400_000, 1_772_366_400_000 + 1_000 * minute, Clock::Milliseconds),
            (1_772_366_400_000_000, 1_772_366_400_000_000 + 1_000_000 * minute, Clock::Microseconds),
            (
                1_772_366_400_000_000_000,
                1_772_366_400_000_000_000 + 1_000_000_000 * minute,
                Clock::Nanoseconds,
            ),
            // Since a test began, or since a computer did.
            (0, 1_000_000_000 * minute, Clock::Nanoseconds),
            (1_000_000_000, 1_500_000_000, Clock::Nanoseconds),
            (1_700_000_000_000, 1_700_000_000_000 + 1_000_000_000 * minute, Clock::Nanoseconds),
            (0, 0, Clock::Nanoseconds),
        ] {
            assert_eq!(Clock::of(least, greatest), clock, "{least} to {greatest}");
        }
        assert_eq!(Clock::of_fraction(1_772_366_400.5), Clock::of_fraction(1_772_366_400_500.0));
    }
}
