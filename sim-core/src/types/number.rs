//! Human-readable number formats: counts, decimals, percentages, durations and sizes.
//!
//! The output is the same on every machine and ignores locales.

/// Formats an integer with thousands separators: `12,034`.
#[must_use]
pub fn whole(n: u64) -> String {
    let digits = n.to_string();
    let mut grouped = String::with_capacity(digits.len() + digits.len() / 3);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped
}

/// Formats a number with `decimals` decimal places and thousands separators. Never prints negative zero. Prints `–` for
/// NaN and infinity.
#[must_use]
pub fn fixed(value: f64, decimals: usize) -> String {
    if !value.is_finite() {
        return "–".into();
    }
    let text = format!("{:.decimals$}", value.abs());
    let (integer, fraction) = text.split_once('.').unwrap_or((&text, ""));
    let integer = integer.parse::<u64>().map_or_else(|_| integer.to_string(), whole);
    let zero = text.chars().all(|c| c == '0' || c == '.');
    let sign = if value < 0.0 && !zero { "−" } else { "" };
    if fraction.is_empty() { format!("{sign}{integer}") } else { format!("{sign}{integer}.{fraction}") }
}

/// Formats a number with about three significant digits: `0.0123`, `1.23`, `12.3`, `1,234`.
#[must_use]
pub fn short(value: f64) -> String {
    let size = value.abs();
    if !size.is_finite() {
        return "–".into();
    }
    if size >= 1e9 {
        return format!("{}×10⁹", short(value / 1e9));
    }
    let decimals = match size {
        s if s >= 99.95 || s == 0.0 => 0,
        s if s >= 9.995 => 1,
        s if s >= 0.9995 => 2,
        s if s >= 0.09995 => 3,
        s if s >= 0.009995 => 4,
        _ => 6,
    };
    without_trailing_zeros(fixed(value, decimals))
}

/// Formats a duration with three significant digits in a suitable unit: `1.23 ms`.
#[must_use]
pub fn duration(ns: f64) -> String {
    if !ns.is_finite() {
        return "–".into();
    }
    let (unit, size) = match ns.abs() {
        n if n >= 999.5e6 => ("s", 1e9),
        n if n >= 999.5e3 => ("ms", 1e6),
        n if n >= 999.5 => ("µs", 1e3),
        _ => ("ns", 1.0),
    };
    format!("{} {unit}", short(ns / size))
}

/// Formats a point in time, such as `12.345 s`. Uses ms or µs if the run (`run_ns`) is short.
#[must_use]
pub fn instant(ns: u64, run_ns: u64) -> String {
    if run_ns < 2_000_000 {
        format!("{} µs", fixed(ns as f64 / 1e3, 3))
    } else if run_ns < 2_000_000_000 {
        format!("{} ms", fixed(ns as f64 / 1e6, 3))
    } else {
        moment(ns, run_ns)
    }
}

/// Formats a point in time as `12.345 s`, or as `95 d 02:13:20` if the run is longer than a day.
#[must_use]
pub fn moment(ns: u64, run_ns: u64) -> String {
    let seconds = ns / 1_000_000_000;
    if run_ns <= 86_400_000_000_000 {
        return format!("{} s", fixed(ns as f64 / 1e9, 3));
    }
    let (days, hours, minutes) = (seconds / 86_400, seconds / 3_600 % 24, seconds / 60 % 60);
    format!("{days} d {hours:02}:{minutes:02}:{:02}", seconds % 60)
}

/// Formats a fraction as a percentage: `99.97%`.
#[must_use]
pub fn percent(share: f64) -> String {
    if !share.is_finite() {
        return "–".into();
    }
    let decimals = if share > 0.0 && share < 1.0 && !(0.001..=0.999).contains(&share) { 3 } else { 1 };
    format!("{}%", fixed(share * 100.0, decimals))
}

/// A percentage with exactly `decimals` decimals: `12.50%`.
#[must_use]
pub fn percent_fixed(share: f64, decimals: usize) -> String {
    format!("{:.decimals$}%", share * 100.0)
}

/// A percentage with at most `decimals` decimals: `99.95%`, `100%`.
#[must_use]
pub fn percent_trimmed(share: f64, decimals: usize) -> String {
    trimmed(share * 100.0, decimals) + "%"
}

/// A number with at most `decimals` decimals and no separators, so that a parser can read it: `1234.5`.
#[must_use]
pub fn trimmed(value: f64, decimals: usize) -> String {
    without_trailing_zeros(format!("{value:.decimals$}"))
}

fn without_trailing_zeros(text: String) -> String {
    if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.').to_string() } else { text }
}

/// A number for a table in a terminal. Integers are exact, and other values keep about four digits: `1,200`, `0.9877`.
#[must_use]
pub fn number(value: f64) -> String {
    let sign = if value < 0.0 { "-" } else { "" };
    let decimals = match value.abs() {
        size if size.fract() == 0.0 && size < 1e15 => 0,
        size if size >= 1000.0 => 1,
        size if size >= 10.0 => 2,
        size if size >= 0.1 => 4,
        _ => 6,
    };
    if value.is_finite() { format!("{sign}{}", fixed(value.abs(), decimals)) } else { value.to_string() }
}

/// Formats a number for a sentence in a JSON document, without thousands separators: `1200`, `12.35`, `0.9877`.
#[must_use]
pub fn ungrouped(value: f64) -> String {
    let decimals = match value.abs() {
        size if size >= 1_000.0 || size == 0.0 => 0,
        size if size >= 10.0 => 2,
        _ => 4,
    };
    format!("{value:.decimals$}")
}

/// Rounds `value` to the second significant digit of its `error`, or without an error to four digits. The text has no
/// thousands separators.
#[must_use]
pub fn rounded_to(value: f64, error: f64) -> String {
    let is_exact = is_negligible(error, value);
    let exponent = |size: f64| libm::floor(libm::log10(size.abs())) as i32;
    let last_digit = match value {
        _ if !value.is_finite() => return "–".into(),
        0.0 if is_exact => return "0".into(),
        // An availability of 0.99996, or of 99.996%, is not a whole one.
        0.999..0.999_999_999 if is_exact => exponent(1.0 - value) - 1,
        99.9..99.999_999_9 if is_exact => exponent(100.0 - value) - 1,
        _ if is_exact => (exponent(value) - 3).min(0),
        // 0.0996 rounds to 0.10.
        _ => exponent(error / 0.995) - 1,
    };
    let step = libm::pow(10.0, last_digit.into());
    // Adding zero removes the sign of a negative zero.
    let rounded = libm::round(value / step) * step + 0.0;
    let text = format!("{rounded:.*}", usize::try_from(-last_digit).unwrap_or(0));
    if is_exact { without_trailing_zeros(text) } else { text }
}

/// Returns whether an error is absent, or only that of floating-point arithmetic.
fn is_negligible(error: f64, value: f64) -> bool {
    !error.is_finite() || error <= 1e-12 * value.abs().max(1e-3)
}

/// A mean, rounded to the half-width of its confidence interval: `12.35 ± 0.50`. A single run has no interval:
/// `12.35 ± ?`. Nor have runs that all agree: `12.35`.
#[must_use]
pub fn mean_with_interval(mean: f64, half_width: f64, runs: u64) -> String {
    let rounded = rounded_to(mean, half_width);
    if runs < 2 {
        format!("{rounded} ± ?")
    } else if is_negligible(half_width, mean) {
        rounded
    } else {
        format!("{rounded} ± {}", rounded_to(half_width, half_width))
    }
}

/// Like [`mean_with_interval`], with a sign: `+0.110 ± 0.062`.
#[must_use]
pub fn difference_with_interval(mean: f64, half_width: f64, runs: u64) -> String {
    let sign = if mean > 0.0 { "+" } else { "" };
    format!("{sign}{}", mean_with_interval(mean, half_width, runs))
}

/// A count and its noun: `1 run`, `1,200 runs`.
#[must_use]
pub fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", whole(count), if count == 1 { "" } else { "s" })
}

/// An estimated count: `9.8 thousand`, `40 million`.
#[must_use]
pub fn rough_count(value: f64) -> String {
    scaled(value, &[(1e12, " trillion"), (1e9, " billion"), (1e6, " million"), (1e3, " thousand"), (1.0, "")])
}

/// An estimated size: `2.1 GB`.
#[must_use]
pub fn rough_bytes(bytes: f64) -> String {
    scaled(bytes, &[(1e12, " TB"), (1e9, " GB"), (1e6, " MB"), (1e3, " kB"), (1.0, " B")])
}

fn scaled(value: f64, units: &[(f64, &str)]) -> String {
    let (unit, name) = units.iter().find(|(unit, _)| value >= *unit).unwrap_or(&(1.0, ""));
    let value = value / unit;
    if value < 9.95 && *unit > 1.0 { format!("{value:.1}{name}") } else { format!("{value:.0}{name}") }
}

/// An estimated duration: `45 s`, `3 minutes`.
#[must_use]
pub fn rough_duration(seconds: f64) -> String {
    match seconds.max(0.0) {
        s if s < 100.0 => format!("{s:.0} s"),
        s if s < 6000.0 => format!("{:.0} minutes", s / 60.0),
        s if s < 172_800.0 => format!("{:.0} hours", s / 3600.0),
        s => format!("{:.0} days", s / 86_400.0),
    }
}

/// A latency or an outage, with two or three digits: `4.2 ms`, `35 s`, `12 min`.
#[must_use]
pub fn milliseconds(ms: f64) -> String {
    match ms {
        ms if ms < 10.0 => format!("{ms:.1} ms"),
        ms if ms < 1_000.0 => format!("{ms:.0} ms"),
        ms if ms < 10_000.0 => format!("{:.1} s", ms / 1e3),
        ms if ms < 300e3 => format!("{:.0} s", ms / 1e3),
        ms if ms < 7_200e3 => format!("{:.0} min", ms / 60e3),
        ms => format!("{:.1} h", ms / 3_600e3),
    }
}

#[cfg(test)]
mod tests {
    use super::{
        counted, duration, fixed, mean_with_interval, milliseconds, number, percent, percent_fixed,
        percent_trimmed, rough_bytes, rough_count, rough_duration, short, trimmed, ungrouped, whole,
    };

    #[test]
    fn numbers_are_as_people_write_them() {
        assert_eq!(whole(0), "0");
        assert_eq!(whole(1_234_567), "1,234,567");
        assert_eq!(fixed(-0.001, 2), "0.00");
        assert_eq!(fixed(-1234.5, 1), "−1,234.5");
        assert_eq!(fixed(f64::NAN, 1), "–");
        for (value, text) in [(0.0, "0"), (1234.4, "1,234"), (12.34, "12.3"), (1.0, "1"), (0.0123, "0.0123")]
        {
            assert_eq!(short(value), text);
        }
        assert_eq!(duration(1_234_567.0), "1.23 ms");
        assert_eq!(duration(999_600.0), "1 ms");
        assert_eq!(percent(0.5), "50.0%");
    }

    #[test]
    fn numbers_are_short() {
        for (value, text) in [
            (0.0, "0"),
            (1234567.0, "1,234,567"),
            (-1000.0, "-1,000"),
            (0.98765, "0.9877"),
            (12.345, "12.35"),
            (12345.67, "12,345.7"),
            (-1999.96, "-2,000.0"),
            (0.00012345, "0.000123"),
        ] {
            assert_eq!(number(value), text);
        }
    }

    #[test]
    fn estimates_have_two_digits() {
        for (value, text) in
            [(412.0, "412"), (9_800.0, "9.8 thousand"), (41e6, "41 million"), (2.04e9, "2.0 billion")]
        {
            assert_eq!(rough_count(value), text);
        }
        assert_eq!(rough_bytes(2.14e9), "2.1 GB");
        for (value, text) in [(45.2, "45 s"), (180.0, "3 minutes"), (9_000.0, "2 hours"), (9e5, "10 days")] {
            assert_eq!(rough_duration(value), text);
        }
    }

    #[test]
    fn trimming_keeps_the_zeros_of_an_integer() {
        assert_eq!([trimmed(1200.0, 5), trimmed(1200.0, 0), trimmed(0.25, 5)], ["1200", "1200", "0.25"]);
        assert_eq!([percent_trimmed(1.0, 4), percent_trimmed(0.9995, 4)], ["100%", "99.95%"]);
        assert_eq!(percent_fixed(0.125, 2), "12.50%");
    }

    #[test]
    fn a_single_run_has_no_interval() {
        assert_eq!(ungrouped(1200.0), "1200");
        assert_eq!(mean_with_interval(0.999_96, 0.0, 1), "0.99996 ± ?");
        assert_eq!(mean_with_interval(99.996, 0.0, 1), "99.996 ± ?");
    }

    #[test]
    fn a_mean_is_rounded_to_its_interval() {
        for (mean, half_width, text) in [
            (0.11, 0.062_397, "0.110 ± 0.062"),
            (12_345.6, 642.0, "12350 ± 640"),
            (1.234_56, 0.099_7, "1.23 ± 0.10"),
            (-0.001, 3.0, "0.0 ± 3.0"),
            (0.0, 0.0, "0"),
            (0.3, 1e-17, "0.3"),
            (123_456.0, 0.0, "123456"),
        ] {
            assert_eq!(mean_with_interval(mean, half_width, 20), text);
        }
        assert_eq!(mean_with_interval(1200.0, 0.0, 1), "1200 ± ?");
    }

    #[test]
    fn nouns_and_units_follow_the_value() {
        assert_eq!([counted(1, "run"), counted(1200, "run")], ["1 run", "1,200 runs"]);
        assert_eq!([4.21, 35e3, 720e3].map(milliseconds), ["4.2 ms", "35 s", "12 min"]);
    }
}
