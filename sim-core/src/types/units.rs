//! Quantities with units, as written in scenario files: probabilities (`10%`, `0.1`), rates (`50/s`), sizes (`1MB`) and
//! bandwidths. Each wraps a plain number, and parsing rejects values that are out of range.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::describe::plain;
use crate::types::quantity::{from_text, kubernetes};
use crate::types::time::SimDuration;

/// A probability or a share, from 0 to 1. Written `10%` or `0.1`.
#[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd)]
pub struct Ratio(f64);

impl Ratio {
    /// 0%.
    pub const ZERO: Ratio = Ratio(0.0);
    /// 100%.
    pub const ONE: Ratio = Ratio(1.0);
    /// 50%.
    pub const HALF: Ratio = Ratio(0.5);

    /// Creates a ratio, or returns `None` if `value` is outside 0..=1.
    #[must_use]
    pub fn new(value: f64) -> Option<Ratio> {
        (0.0..=1.0).contains(&value).then_some(Ratio(value))
    }
    /// Returns the ratio as a number from 0 to 1.
    #[must_use]
    pub fn get(self) -> f64 {
        self.0
    }
}

impl FromStr for Ratio {
    type Err = String;
    fn from_str(text: &str) -> Result<Ratio, String> {
        let trimmed = text.trim();
        let (number, scale) = match trimmed.strip_suffix('%') {
            Some(percent) => (percent.trim_end(), 100.0),
            None => (trimmed, 1.0),
        };
        let value: f64 = number
            .parse()
            .map_err(|_| format!("expected a probability such as \"10%\" or 0.1, found \"{text}\""))?;
        Ratio::new(value / scale)
            .ok_or_else(|| format!("a probability lies in 0..1 (0%..100%), found \"{text}\""))
    }
}

impl fmt::Display for Ratio {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Rounded to twelve digits so that 0.07 is "7%", not "7.000000000000001%".
        f.pad(&crate::types::number::percent_trimmed(self.0, 12))
    }
}

impl Serialize for Ratio {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

plain!(Ratio: "share (10% or 0.1)");

impl<'de> Deserialize<'de> for Ratio {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Ratio, D::Error> {
        from_text(deserializer, "a probability such as \"10%\" or 0.1")
    }
}

/// A positive rate, stored as events per second. Written as `50/s` or `3/min`. A bare number is per second.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Rate(f64);

impl Rate {
    /// Creates a rate from events per second. Returns `None` unless `value` is finite and positive.
    #[must_use]
    pub fn per_second(value: f64) -> Option<Rate> {
        (value.is_finite() && value > 0.0).then_some(Rate(value))
    }
    /// Returns the rate in events per second.
    #[must_use]
    pub fn get(self) -> f64 {
        self.0
    }
    /// Returns the mean time between two events.
    #[must_use]
    #[inline]
    pub fn interval(self) -> SimDuration {
        SimDuration::from_secs_f64(1.0 / self.0)
    }
}

impl FromStr for Rate {
    type Err = String;
    fn from_str(text: &str) -> Result<Rate, String> {
        let wrong = || format!("expected a rate such as \"50/s\" (units: /s /min /h), found \"{text}\"");
        let (number, unit) = text.split_once('/').unwrap_or((text, "s"));
        let seconds = match unit.trim() {
            "ms" => 1e-3,
            "s" | "sec" | "second" => 1.0,
            "min" | "minute" => 60.0,
            "h" | "hr" | "hour" => 3600.0,
            "d" | "day" => 86_400.0,
            _ => return Err(wrong()),
        };
        let value: f64 = number.trim().replace('_', "").parse().map_err(|_| wrong())?;
        Rate::per_second(value / seconds)
            .ok_or_else(|| format!("a rate is above zero and finite, found \"{text}\""))
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}/s", self.0))
    }
}

impl Serialize for Rate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

plain!(Rate: "rate (50/s, 3/min)");

impl<'de> Deserialize<'de> for Rate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Rate, D::Error> {
        from_text(deserializer, "a rate such as \"50/s\"")
    }
}

/// A number of bytes. Written `1500B`, `64KiB`, `10MB`, as a bare number of bytes, or as in Kubernetes: `512Mi`, `1G`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bytes(pub u64);

impl FromStr for Bytes {
    type Err = String;
    fn from_str(text: &str) -> Result<Bytes, String> {
        let wrong = || {
            format!(
                "expected a size such as \"64KiB\" (units: B KB KiB MB MiB GB GiB k Ki M Mi G Gi), found \"{text}\""
            )
        };
        let trimmed = text.trim();
        let split =
            trimmed.find(|c: char| !(c.is_ascii_digit() || c == '.' || c == '_')).unwrap_or(trimmed.len());
        let (number, unit) = trimmed.split_at(split);
        let scale = match unit.trim() {
            "" | "B" => 1.0,
            "KB" | "kB" => 1e3,
            "KiB" => 1024.0,
            "MB" => 1e6,
            "MiB" => 1_048_576.0,
            "GB" => 1e9,
            "GiB" => 1_073_741_824.0,
            _ => {
                let bytes = kubernetes(trimmed).filter(|bytes| *bytes <= 9e18).ok_or_else(wrong)?;
                // Kubernetes itself prints 1.2Gi as 1288490188800m, so only a small amount is a mistake.
                if bytes < 1e6 && unit.ends_with(['m', 'u', 'n']) {
                    return Err(format!(
                        "`{unit}` means a fraction of a byte; write {number}Mi or {number}M"
                    ));
                }
                return Ok(Bytes(bytes.ceil() as u64));
            }
        };
        let value: f64 = number.replace('_', "").parse().map_err(|_| wrong())?;
        let bytes = value * scale;
        if bytes > 9e18 { Err(wrong()) } else { Ok(Bytes((bytes + 0.5) as u64)) }
    }
}

impl fmt::Display for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (unit, size) in [
            ("GiB", 1 << 30),
            ("GB", 1_000_000_000),
            ("MiB", 1 << 20),
            ("MB", 1_000_000),
            ("KiB", 1 << 10),
            ("KB", 1_000),
        ] {
            if self.0 >= size && self.0.is_multiple_of(size) {
                return f.pad(&format!("{}{unit}", self.0 / size));
            }
        }
        f.pad(&format!("{}B", self.0))
    }
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

plain!(Bytes: "size (100B, 1MB)");

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
        from_text(deserializer, "a size such as \"64KiB\"")
    }
}

/// A positive bandwidth, stored as bytes per second. Written as `10MB/s`, `64KiB/s` or `1Gbit/s`.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Bandwidth(f64);

impl Bandwidth {
    /// Creates a bandwidth. Returns `None` unless `value` is finite and positive.
    #[must_use]
    pub fn bytes_per_second(value: f64) -> Option<Bandwidth> {
        (value.is_finite() && value > 0.0).then_some(Bandwidth(value))
    }
    /// Returns the bandwidth in bytes per second.
    #[must_use]
    pub fn get(self) -> f64 {
        self.0
    }
    /// Returns the time needed to transfer `bytes` bytes.
    #[must_use]
    pub fn time_for(self, bytes: u64) -> SimDuration {
        SimDuration::from_secs_f64(bytes as f64 / self.0)
    }
}

impl FromStr for Bandwidth {
    type Err = String;
    fn from_str(text: &str) -> Result<Bandwidth, String> {
        let wrong = || format!("expected a bandwidth such as \"10MB/s\" or \"1Gbit/s\", found \"{text}\"");
        let amount = ["/s", "/sec", "/second"]
            .iter()
            .find_map(|unit| text.trim().strip_suffix(unit))
            .ok_or_else(wrong)?;
        let bits = [("Gbit", 1e9), ("Mbit", 1e6), ("Kbit", 1e3), ("kbit", 1e3), ("bit", 1.0)];
        let value = match bits.iter().find_map(|(unit, scale)| Some((amount.strip_suffix(unit)?, scale))) {
            Some((number, scale)) => number.trim().parse::<f64>().map_err(|_| wrong())? * scale / 8.0,
            // `10M/s` could be bits or bytes.
            None if amount.ends_with(|last: char| last.is_alphabetic() && last != 'B') => return Err(wrong()),
            None => amount.parse::<Bytes>().map_err(|_| wrong())?.0 as f64,
        };
        Bandwidth::bytes_per_second(value).ok_or_else(wrong)
    }
}

impl fmt::Display for Bandwidth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The tolerance absorbs rounding errors from parsing, as in `1.1Mbit/s`.
        let is_whole = self.0 >= 1.0 && (self.0 - self.0.round()).abs() <= self.0 * 1e-12;
        if is_whole {
            f.pad(&format!("{}/s", Bytes(self.0 as u64)))
        } else {
            f.pad(&format!("{}bit/s", self.0 * 8.0))
        }
    }
}

impl Serialize for Bandwidth {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

plain!(Bandwidth: "bandwidth (10MB/s)");

impl<'de> Deserialize<'de> for Bandwidth {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Bandwidth, D::Error> {
        from_text(deserializer, "a bandwidth such as \"10MB/s\"")
    }
}

#[cfg(test)]
mod tests {
    use super::{Bandwidth, Bytes, Rate, Ratio};

    #[test]
    fn quantities_read_back_as_they_were_written() {
        for text in ["7%", "0%", "100%", "12.5%"] {
            assert_eq!(text.parse::<Ratio>().expect(text).to_string(), text);
        }
        assert_eq!("0.1".parse::<Ratio>(), "10%".parse());
        assert_eq!("90/min".parse::<Rate>().expect("a rate").get(), 1.5);
        assert_eq!("8Mbit/s".parse::<Bandwidth>(), "1MB/s".parse());
        assert_eq!("80kbit/s".parse::<Bandwidth>(), "10kB/s".parse());
        for text in ["64KiB", "10MB", "1500B"] {
            assert_eq!(text.parse::<Bytes>().expect(text).to_string(), text);
        }
    }

    #[test]
    fn what_is_out_of_range_is_refused() {
        for text in ["101%", "-1%", "1.5", "NaN", "inf", "many"] {
            assert!(text.parse::<Ratio>().is_err(), "{text}");
        }
        for text in ["0/s", "-1/s", "NaN/s", "inf/s", "5/fortnight"] {
            assert!(text.parse::<Rate>().is_err(), "{text}");
        }
        for text in ["0B/s", "5MB", "5M/s", "-1Gbit/s", "infbit/s"] {
            assert!(text.parse::<Bandwidth>().is_err(), "{text}");
        }
        for text in ["", "-1B", "1parsec", "NaNB", "-1Mi", "1K", "1ki", "Mi", "inf", "8Ei", "512m"] {
            assert!(text.parse::<Bytes>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_bandwidth_prints_in_bits_unless_it_is_whole_bytes() {
        let printed = |text: &str| text.parse::<Bandwidth>().expect(text).to_string();
        for text in ["4bit/s", "0.5bit/s", "1001bit/s", "10MB/s"] {
            assert_eq!(printed(text), text);
        }
        assert_eq!(printed("8bit/s"), "1B/s");
        assert_eq!(printed("1.1Mbit/s"), printed("137500B/s"));
    }
}
