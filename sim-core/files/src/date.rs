//! Timestamp parsing for ISO 8601, RFC 3339 and common log formats: `2026-03-01T12:00:00.250Z`,
//! `2026-03-01 12:00:00,250`.

use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;

/// The length of `T12:00:00.123456789`. Further digits are ignored.
const TIME_BYTES_MAX: usize = 19;

const SECONDS_START: usize = "2026-03-01T12:00".len();

/// A parsed date and time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timestamp {
    /// Nanoseconds since the Unix epoch. In UTC if the text has a time zone.
    pub ns: i64,
    /// True if the text has a time zone.
    pub has_zone: bool,
}

/// Parses a timestamp that starts with the year. Returns `None` for other formats, such as the ambiguous `01/02/2026`.
#[must_use]
pub fn parse_timestamp(text: &str) -> Option<Timestamp> {
    let standard = as_iso_8601(text.trim())?;
    let pieces = Pieces::parse(&standard).ok()?;
    let offset = pieces.to_numeric_offset();
    let instant =
        offset.unwrap_or(Offset::UTC).to_timestamp(pieces.date().to_datetime(pieces.time()?)).ok()?;
    // The library reads a leap second as second 59, which would put it before earlier instants.
    let is_leap_second = standard.get(SECONDS_START..).is_some_and(|rest| rest.starts_with(":60"));
    let ns = instant.as_nanosecond() + i128::from(is_leap_second) * 1_000_000_000;
    Some(Timestamp { ns: ns.try_into().ok()?, has_zone: offset.is_some() })
}

/// Rewrites the spellings of logs, as in `2026/03/01 12:00:00 UTC`. Returns `None` unless the text has the shape of a
/// date with hours and minutes.
fn as_iso_8601(text: &str) -> Option<String> {
    let (date, rest) = text.split_at_checked("2026-03-01".len())?;
    // Spreadsheets write `9:00` for `09:00`.
    let rest = match rest.as_bytes() {
        [b' ', b'0'..=b'9', b':', ..] => &format!(" 0{}", &rest[1..]),
        _ => rest,
    };
    if !matches!(date.as_bytes()[4], b'-' | b'/') || rest.as_bytes().get("T12".len()) != Some(&b':') {
        return None;
    }
    let is_time = |c: char| c.is_ascii_digit() || "Tt :.,".contains(c);
    let (time, zone) = rest.split_at(rest.find(|c| !is_time(c)).unwrap_or(rest.len()));
    let (time, excess) = time.trim_end().split_at(time.trim_end().len().min(TIME_BYTES_MAX));
    let zone = match zone.split_once(' ') {
        // Go writes the zone's name after its offset.
        Some((offset, name))
            if zone.starts_with(['+', '-']) && name.chars().all(|c| c.is_ascii_uppercase()) =>
        {
            offset
        }
        _ if matches!(zone, "UTC" | "GMT") => "Z",
        _ => zone,
    };
    // The name of a region, as in `[Europe/Paris]`, means nothing without a database of zones.
    let is_valid = excess.bytes().all(|byte| byte.is_ascii_digit()) && !zone.starts_with('[');
    is_valid.then(|| [&date.replace('/', "-"), time, zone].concat())
}

/// Formats a Unix time in seconds as a UTC date, such as `2026-03-01`.
#[must_use]
pub fn format_date(seconds: u64) -> String {
    let instant = i64::try_from(seconds).ok().and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    Offset::UTC.to_datetime(instant.unwrap_or(jiff::Timestamp::MAX)).date().to_string()
}

#[cfg(test)]
mod tests {
    use super::{Timestamp, format_date, parse_timestamp};

    #[test]
    fn days_are_those_of_the_calendar() {
        for (seconds, expected) in [
            (0, "1970-01-01"),
            (951_782_400, "2000-02-29"),
            (951_868_799, "2000-02-29"),
            (951_868_800, "2000-03-01"),
            (1_798_761_599, "2026-12-31"),
            (u64::MAX, "9999-12-30"),
        ] {
            assert_eq!(format_date(seconds), expected);
        }
    }

    #[test]
    fn instants_are_read_as_loggers_write_them() {
        const NOON: i64 = 1_772_366_400_000_000_000;
        for (text, ns, has_zone) in [
            ("1970-01-01T00:00:00Z", 0, true),
            ("2026-03-01T12:00:00Z", NOON, true),
            ("2026-03-01 12:00", NOON, false),
            ("2026/03/01 12:00:00", NOON, false),
            ("2026-03-01 12:00:00,250", NOON + 250_000_000, false),
            ("2026-03-01T12:00:00.1234567891Z", NOON + 123_456_789, true),
            ("2026-03-01T13:30:00+01:30", NOON, true),
            ("2026-03-01 07:00:00 -0500", NOON, true),
            ("2026-03-01T12:00:00+00", NOON, true),
            ("2026-03-01 12:00:00 UTC", NOON, true),
            ("2026-03-01 12:00:00 GMT", NOON, true),
            ("2024-02-29T00:00:00Z", 1_709_164_800_000_000_000, true),
            ("2026-03-01 9:00", NOON - 3 * 3_600_000_000_000, false),
            ("2026-03-01 13:00:00 +0100 CET", NOON, true),
            ("2000-12-31T23:59:60Z", 978_307_200_000_000_000, true),
            ("2026-03-01 11:59:60.25", NOON + 250_000_000, false),
        ] {
            assert_eq!(parse_timestamp(text), Some(Timestamp { ns, has_zone }), "{text}");
        }
    }

    #[test]
    fn anything_else_is_none() {
        for text in [
            "",
            "2026",
            "2026-03-01",
            "12:00:00",
            "01/02/2026 12:00",
            "2026-13-01T12:00:00Z",
            "2026-02-29T12:00:00Z",
            "2026-03-01T24:00:00Z",
            "2026-03-01T12:00:00.Z",
            "2026-03-01T12:00:00 PST",
            "2026-03-01T12:00:00Z x",
            "2026-03-01 12",
            "2026-03-01 12:00:00 PM",
            "2026-03-01T12:00:00[Europe/Paris]",
            "2026-03-01T12:00:00.123456789,7",
            "9999-03-01T12:00:00Z",
        ] {
            assert_eq!(parse_timestamp(text), None, "{text}");
        }
    }
}
