//! Infers the unit of a history file's timestamps from their magnitude.
//!
//! Clock skew between clients is not handled.

use std::fmt;

use sim_core::SimDuration;

/// The unit of a history's timestamps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Clock {
    /// Some or all events have no timestamp.
    Absent,
    /// Nanoseconds, as in Jepsen.
    #[default]
    Nanoseconds,
    /// Whole microseconds since 1970.
    Microseconds,
    /// Whole milliseconds since 1970.
    Milliseconds,
    /// Whole seconds since 1970.
    Seconds,
    /// Fractional seconds.
    Fractions,
    /// Dates with a time of day.
    Dates,
}

impl Clock {
    /// Infers the unit of integer timestamps from their minimum and maximum.
    ///
    /// Unix times in seconds, milliseconds and microseconds each have a typical magnitude. Nanoseconds since the start
    /// of a test or machine can have the same magnitude, so `latest - earliest` must also be small: under 10⁶ for
    /// seconds, and under 10⁹ for milliseconds and microseconds. Otherwise the unit is nanoseconds.
    pub(crate) fn of(earliest: u64, latest: u64) -> Clock {
        const BEGIN: u64 = 1_000_000_000;
        const END: u64 = 4_000_000_000;
        let units = [
            (Clock::Seconds, 1, 1_000_000),
            (Clock::Milliseconds, 1_000, 1_000_000_000),
            (Clock::Microseconds, 1_000_000, 1_000_000_000),
        ];
        let fits = |(_, second, length): &(Clock, u64, u64)| {
            earliest >= BEGIN * second && latest < END * second && latest - earliest < *length
        };
        units.into_iter().find(fits).map_or(Clock::Nanoseconds, |(clock, ..)| clock)
    }

    /// Converts a fractional timestamp to nanoseconds. The timestamp is read as seconds, unless it is too large for a
    /// Unix time in seconds. Its magnitude then selects milliseconds, microseconds or nanoseconds.
    pub(crate) fn fraction_to_ns(time: f64) -> u64 {
        let unit = match time {
            time if time >= 1e17 => 1.0,
            time if time >= 1e14 => 1e3,
            time if time >= 1e11 => 1e6,
            _ => 1e9,
        };
        (time * unit) as u64
    }

    /// Returns the number of nanoseconds per unit of an integer timestamp.
    pub(crate) fn unit(self) -> u64 {
        match self {
            Clock::Seconds => 1_000_000_000,
            Clock::Milliseconds => 1_000_000,
            Clock::Microseconds => 1_000,
            Clock::Absent | Clock::Nanoseconds | Clock::Fractions | Clock::Dates => 1,
        }
    }

    /// Returns the clock's resolution: how much later than its timestamp an event may have happened. Zero for
    /// fine-grained clocks.
    #[must_use]
    pub fn tick(self) -> SimDuration {
        if self.unit() > 1 { SimDuration(self.unit()) } else { SimDuration::ZERO }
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
        for (earliest, latest, clock) in [
            (1_772_366_400, 1_772_366_400 + minute, Clock::Seconds),
            (1_772_366_400_000, 1_772_366_400_000 + 1_000 * minute, Clock::Milliseconds),
            (1_772_366_400_000_000, 1_772_366_400_000_000 + 1_000_000 * minute, Clock::Microseconds),
            (
                1_772_366_400_000_000_000,
                1_772_366_400_000_000_000 + 1_000_000_000 * minute,
                Clock::Nanoseconds,
            ),
            // Times relative to the start of the test, or to boot.
            (0, 1_000_000_000 * minute, Clock::Nanoseconds),
            (1_000_000_000, 1_500_000_000, Clock::Nanoseconds),
            (1_700_000_000_000, 1_700_000_000_000 + 1_000_000_000 * minute, Clock::Nanoseconds),
            (0, 0, Clock::Nanoseconds),
        ] {
            assert_eq!(Clock::of(earliest, latest), clock, "{earliest} to {latest}");
        }
        assert_eq!(Clock::fraction_to_ns(1_772_366_400.5), Clock::fraction_to_ns(1_772_366_400_500.0));
    }
}
