//! Simulated instants and durations, both in whole nanoseconds.
//!
//! An instant counts from the start of the run, and nothing here reads a real clock. For a node's local clock, see
//! `env::clock`.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::describe::plain;

/// An instant of true simulated time: nanoseconds since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Time(pub u64);

/// A duration in nanoseconds. Scenario files write it with a unit: `150ms`, `2s`, `1.5us`, `0`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SimDuration(pub u64);

impl Time {
    /// The start of a run.
    pub const ZERO: Time = Time(0);
    /// An instant later than every event, used for example as the completion time of an unfinished operation.
    pub const NEVER: Time = Time(u64::MAX);

    /// Returns the duration from `earlier` to this instant, or zero if `earlier` is later.
    #[must_use]
    #[inline]
    pub fn since(self, earlier: Time) -> SimDuration {
        SimDuration(self.0.saturating_sub(earlier.0))
    }

    /// Returns the seconds since the start of the run.
    #[must_use]
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }
}

/// 2⁶³ as an f64. Smaller values fit in an `i64`.
const I64_LIMIT: f64 = 9_223_372_036_854_775_808.0;

impl SimDuration {
    /// The zero duration.
    pub const ZERO: SimDuration = SimDuration(0);
    /// The maximum duration, longer than any run.
    pub const FOREVER: SimDuration = SimDuration(u64::MAX);

    /// Creates a duration of `n` nanoseconds.
    #[must_use]
    pub const fn ns(n: u64) -> SimDuration {
        SimDuration(n)
    }
    /// Creates a duration of `n` microseconds.
    #[must_use]
    pub const fn us(n: u64) -> SimDuration {
        SimDuration(n * 1_000)
    }
    /// Creates a duration of `n` milliseconds.
    #[must_use]
    pub const fn ms(n: u64) -> SimDuration {
        SimDuration(n * 1_000_000)
    }
    /// Creates a duration of `n` seconds.
    #[must_use]
    pub const fn secs(n: u64) -> SimDuration {
        SimDuration(n * 1_000_000_000)
    }
    /// Converts seconds to the nearest nanosecond. Returns zero for negative values and NaN, and
    /// [`SimDuration::FOREVER`] on overflow.
    #[must_use]
    #[inline]
    pub fn from_secs_f64(seconds: f64) -> SimDuration {
        SimDuration::from_ns_f64(seconds * 1e9)
    }
    /// Rounds `ns` to the nearest nanosecond, saturating like [`SimDuration::from_secs_f64`].
    #[must_use]
    #[inline]
    pub fn from_ns_f64(ns: f64) -> SimDuration {
        let shifted = ns + 0.5;
        // `as` saturates and maps NaN to zero. Converting to i64 takes fewer instructions than converting to u64.
        if shifted < I64_LIMIT {
            SimDuration((shifted as i64).max(0) as u64)
        } else {
            SimDuration(shifted as u64)
        }
    }
    /// Returns the duration in seconds.
    #[must_use]
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }
    /// Returns the duration in milliseconds.
    #[must_use]
    pub fn as_ms_f64(self) -> f64 {
        self.0 as f64 / 1e6
    }
    /// Multiplies the duration by `factor`, saturating.
    #[must_use]
    #[inline]
    pub fn times(self, factor: f64) -> SimDuration {
        // Converting i64 to f64 takes fewer instructions than converting u64.
        let ns = if let Ok(signed) = i64::try_from(self.0) { signed as f64 } else { self.0 as f64 };
        SimDuration::from_ns_f64(ns * factor)
    }
    /// Adds two durations, saturating at [`SimDuration::FOREVER`].
    #[must_use]
    #[inline]
    pub fn saturating_add(self, other: SimDuration) -> SimDuration {
        SimDuration(self.0.saturating_add(other.0))
    }
}

/// Saturates at [`SimDuration::FOREVER`].
impl From<Duration> for SimDuration {
    fn from(duration: Duration) -> SimDuration {
        u64::try_from(duration.as_nanos()).map_or(SimDuration::FOREVER, SimDuration)
    }
}

impl From<SimDuration> for Duration {
    fn from(span: SimDuration) -> Duration {
        Duration::from_nanos(span.0)
    }
}

impl Add<SimDuration> for Time {
    type Output = Time;
    /// Saturates at [`Time::NEVER`].
    #[inline]
    fn add(self, span: SimDuration) -> Time {
        Time(self.0.saturating_add(span.0))
    }
}

impl AddAssign<SimDuration> for Time {
    #[inline]
    fn add_assign(&mut self, span: SimDuration) {
        *self = *self + span;
    }
}

impl Sub<SimDuration> for Time {
    type Output = Time;
    /// Saturates at the start of the run.
    #[inline]
    fn sub(self, span: SimDuration) -> Time {
        Time(self.0.saturating_sub(span.0))
    }
}

impl Add for SimDuration {
    type Output = SimDuration;
    #[inline]
    fn add(self, other: SimDuration) -> SimDuration {
        self.saturating_add(other)
    }
}

impl fmt::Display for Time {
    /// Formats as seconds with as many decimals as needed: `2.5s`, `0.000013s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        pad_decimal(f, self.0, 9, "s")
    }
}

/// Writes `number` / 10^`decimals` without trailing zeros, and then `unit`.
fn pad_decimal(f: &mut fmt::Formatter<'_>, mut number: u64, mut decimals: usize, unit: &str) -> fmt::Result {
    while decimals > 0 && number.is_multiple_of(10) {
        (number, decimals) = (number / 10, decimals - 1);
    }
    // Room for 20 digits, a point and a unit. The text grows from the end.
    let mut text = [0; 24];
    let digits = 1 + decimals.max(number.checked_ilog10().unwrap_or(0) as usize);
    let end = text.len() - unit.len();
    let start = end - digits - usize::from(decimals > 0);
    text[end..].copy_from_slice(unit.as_bytes());
    for (place, byte) in text[start..end].iter_mut().rev().enumerate() {
        if place == decimals && place > 0 {
            *byte = b'.';
        } else {
            (*byte, number) = (b'0' + (number % 10) as u8, number / 10);
        }
    }
    f.pad(str::from_utf8(&text[start..]).map_err(|_| fmt::Error)?)
}

/// The accepted duration units and their lengths in nanoseconds.
const UNITS: [(&str, u64); 9] = [
    ("ns", 1),
    ("us", 1_000),
    ("µs", 1_000),
    ("ms", 1_000_000),
    ("min", 60_000_000_000),
    ("m", 60_000_000_000),
    ("s", 1_000_000_000),
    ("h", 3_600_000_000_000),
    ("d", 86_400_000_000_000),
];

impl fmt::Display for SimDuration {
    /// Formats in the largest of s, ms, us and ns that gives a value of at least 1: `150ms`, `2.5s`, `0s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 | 1_000_000_000.. => pad_decimal(f, self.0, 9, "s"),
            1_000_000.. => pad_decimal(f, self.0, 6, "ms"),
            1_000.. => pad_decimal(f, self.0, 3, "us"),
            _ => pad_decimal(f, self.0, 0, "ns"),
        }
    }
}

impl std::str::FromStr for SimDuration {
    type Err = String;

    /// Parses a decimal number with a unit (`ns us ms s min h d`, or `m` for minutes), or a bare `0`. Parts with falling
    /// units add up, as in `1m30s`.
    ///
    /// # Errors
    /// Returns a message that describes the expected format.
    fn from_str(text: &str) -> Result<SimDuration, String> {
        let text = text.trim();
        if text == "0" {
            return Ok(SimDuration::ZERO);
        }
        let is_numeric = |c: char| c.is_ascii_digit() || c == '.' || c == '_';
        let mut rest = text;
        let mut ns = 0.0;
        let mut last_size = u64::MAX;
        loop {
            let (number, tail) = rest.split_at(rest.find(|c| !is_numeric(c)).unwrap_or(rest.len()));
            let (unit, tail) = tail.split_at(tail.find(is_numeric).unwrap_or(tail.len()));
            let known = UNITS.iter().find(|(name, size)| *name == unit.trim() && *size < last_size);
            let Some(&(_, size)) = known else {
                return Err(format!(
                    "expected a length of time such as \"150ms\" (units: ns us ms s min h d), found \"{text}\""
                ));
            };
            let number: f64 = number.replace('_', "").parse().map_err(|_| {
                format!("expected a number before the unit, as in \"150ms\", found \"{text}\"")
            })?;
            ns += number * size as f64;
            if tail.is_empty() {
                break;
            }
            last_size = size;
            rest = tail;
        }
        if ns > 9.2e18 {
            return Err(format!("\"{text}\" is longer than a run can be (292 years)"));
        }
        Ok(SimDuration::from_ns_f64(ns))
    }
}

impl Serialize for SimDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

plain!(SimDuration Time: "length of time (ns us ms s min h d)");

impl<'de> Deserialize<'de> for SimDuration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<SimDuration, D::Error> {
        crate::types::quantity::from_text(deserializer, "a length of time such as \"150ms\"")
    }
}

#[cfg(test)]
mod tests {
    use super::{SimDuration, Time};

    #[test]
    fn a_length_reads_back_as_it_was_written() {
        for (text, ns) in [
            ("0", 0),
            ("150ms", 150_000_000),
            ("1.5us", 1_500),
            ("2min", 120_000_000_000),
            ("7ns", 7),
            ("1m30s", 90_000_000_000),
            ("1h30m", 5_400_000_000_000),
            ("2min 0.5s", 120_500_000_000),
            ("1_000s", 1_000_000_000_000),
        ] {
            let span: SimDuration = text.parse().expect(text);
            assert_eq!(span.0, ns, "{text}");
            assert_eq!(span.to_string().parse::<SimDuration>(), Ok(span));
        }
    }

    #[test]
    fn what_is_not_a_length_says_what_was_expected() {
        for text in [
            "",
            "ms",
            "10",
            "10 parsecs",
            "-1s",
            "1.2.3s",
            "NaNs",
            "infs",
            "99999999999d",
            "1m30",
            "1s1s",
            "5s1m",
        ] {
            assert!(text.parse::<SimDuration>().is_err(), "{text}");
        }
    }

    #[test]
    fn arithmetic_saturates() {
        assert_eq!(Time::NEVER + SimDuration::secs(1), Time::NEVER);
        assert_eq!(Time(5) - SimDuration(9), Time::ZERO);
        assert_eq!(SimDuration::from_ns_f64(f64::NAN), SimDuration::ZERO);
        assert_eq!(SimDuration::secs(1).times(1e300), SimDuration::FOREVER);
        assert_eq!([-3.0, 0.49, 0.5, 1.5].map(|ns| SimDuration::from_ns_f64(ns).0), [0, 0, 1, 2]);
        assert_eq!(SimDuration::from_ns_f64(1.5 * 9_223_372_036_854_775_808.0), SimDuration(3 << 62));
        assert_eq!(SimDuration(3 << 62).times(0.25), SimDuration(3 << 60));
    }

    #[test]
    fn display_is_short() {
        assert_eq!(Time(1_500_000_000).to_string(), "1.5s");
        assert_eq!(SimDuration::us(1_050).to_string(), "1.05ms");
        assert_eq!([0, 13_000].map(|ns| Time(ns).to_string()), ["0s", "0.000013s"]);
        assert_eq!([0, 10, 20_000].map(|ns| SimDuration(ns).to_string()), ["0s", "10ns", "20us"]);
        assert_eq!(format!("{:>23}", SimDuration::FOREVER), " 18446744073.709551615s");
    }
}
