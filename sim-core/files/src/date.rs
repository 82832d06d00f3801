//! Timestamp parsing for ISO 8601, RFC 3339 and common log formats: `2026-03-01T12:00:00.250Z`,
//! `2026-03-01 12:00:00,250`.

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
    let mut rest = text.trim().as_bytes();
    let year = take_digits(&mut rest, 4)?;
    let separator = *rest.first().filter(|byte| matches!(byte, b'-' | b'/'))?;
    let month = take_field(&mut rest, &[separator])?;
    let day = take_field(&mut rest, &[separator])?;
    let hour = take_field(&mut rest, b"T t")?;
    let minute = take_field(&mut rest, b":")?;
    let second = if rest.first() == Some(&b':') { take_field(&mut rest, b":")? } else { 0 };
    let fraction = fraction(&mut rest)?;
    let offset = zone(rest)?;
    let is_valid = (1..=12).contains(&month)
        && (1..=days_in_month(year, month)).contains(&day)
        && hour < 24
        && minute < 60
        // Allow 60 for a leap second.
        && second <= 60;
    let seconds = days_since_epoch(year, month, day) * 86_400 + hour * 3_600 + minute * 60 + second
        - offset.unwrap_or(0);
    let ns = seconds.checked_mul(1_000_000_000)?.checked_add(fraction)?;
    is_valid.then_some(Timestamp { ns, has_zone: offset.is_some() })
}

/// Consumes exactly `digits` decimal digits and returns their value.
fn take_digits(rest: &mut &[u8], digits: usize) -> Option<i64> {
    let (head, tail) = rest.split_at_checked(digits)?;
    *rest = tail;
    head.iter().try_fold(0, |sum, byte| byte.is_ascii_digit().then(|| sum * 10 + i64::from(byte - b'0')))
}

/// Consumes a separator from `signs` and two digits, and returns the value of the digits.
fn take_field(rest: &mut &[u8], signs: &[u8]) -> Option<i64> {
    let (sign, tail) = rest.split_first()?;
    *rest = tail;
    if signs.contains(sign) { take_digits(rest, 2) } else { None }
}

/// Consumes fractional seconds and returns them as nanoseconds, or 0 if there are none. Ignores digits after the ninth.
fn fraction(rest: &mut &[u8]) -> Option<i64> {
    let Some(tail) = rest.strip_prefix(b".").or(rest.strip_prefix(b",")) else { return Some(0) };
    let count = tail.iter().take_while(|byte| byte.is_ascii_digit()).count();
    let (digits, tail) = tail.split_at(count);
    *rest = tail;
    let digit = |index: usize| digits.get(index).map_or(0, |byte| i64::from(byte - b'0'));
    (count > 0).then(|| (0..9).fold(0, |sum, index| sum * 10 + digit(index)))
}

/// Parses a time zone into its UTC offset in seconds. Returns `Some(None)` if there is no zone, and `None` if it is
/// invalid.
fn zone(rest: &[u8]) -> Option<Option<i64>> {
    let mut rest = rest.trim_ascii();
    match rest {
        b"" => return Some(None),
        b"Z" | b"z" | b"UTC" | b"GMT" => return Some(Some(0)),
        _ => {}
    }
    let sign = match rest.split_first()? {
        (b'+', _) => 1,
        (b'-', _) => -1,
        _ => return None,
    };
    let hours = take_field(&mut rest, b"+-")?;
    let minutes = match rest {
        b"" => 0,
        [b':', ..] => take_field(&mut rest, b":")?,
        _ => take_digits(&mut rest, 2)?,
    };
    (rest.is_empty() && hours < 24 && minutes < 60).then_some(Some(sign * (hours * 3_600 + minutes * 60)))
}

fn days_in_month(year: i64, month: i64) -> i64 {
    match month {
        2 if year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Returns the days from 1970-01-01 to a Gregorian date. Internally the year starts in March, so the leap day comes
/// last.
fn days_since_epoch(year: i64, month: i64, day: i64) -> i64 {
    let year = if month <= 2 { year - 1 } else { year };
    let (month, leap_days) = ((month + 9) % 12, year / 4 - year / 100 + year / 400);
    // (153 * month + 2) / 5 is the days from March 1 to the month; 719_468 is the days from 0000-03-01 to 1970-01-01.
    365 * year + leap_days + (153 * month + 2) / 5 + day - 1 - 719_468
}

/// Formats a Unix time in seconds as a UTC date, such as `2026-03-01`.
#[must_use]
pub fn format_date(seconds: u64) -> String {
    let all = i64::try_from(seconds / 86_400).unwrap_or(i64::MAX).min(days_since_epoch(9999, 12, 31));
    let year = (1970..).take_while(|year| days_since_epoch(*year, 1, 1) <= all).last().unwrap_or(1970);
    let month = (1..=12).take_while(|month| days_since_epoch(year, *month, 1) <= all).last().unwrap_or(1);
    format!("{year:04}-{month:02}-{:02}", all - days_since_epoch(year, month, 1) + 1)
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
            (u64::MAX, "9999-12-31"),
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
            ("2024-02-29T00:00:00Z", 1_709_164_800_000_000_000, true),
            ("2000-12-31T23:59:60Z", 978_307_200_000_000_000, true),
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
            "2026-03/01T12:00:00Z",
            "9999-03-01T12:00:00Z",
        ] {
            assert_eq!(parse_timestamp(text), None, "{text}");
        }
    }
}
