//! Exact decimals for numbers that are fractional or exceed 64 bits. Their text form is canonical, so equal numbers
//! have equal text.

use std::cmp::Ordering;
use std::fmt;

use sim_core::Value;

use super::scan::parse_integer;

/// A decimal number, `0.digits × 10^point`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Decimal {
    is_negative: bool,
    point: i64,
    /// The significant digits, without leading or trailing zeros. Empty for 0.
    digits: String,
}

impl Decimal {
    /// Parses a decimal number, with an optional sign and exponent.
    pub(crate) fn parse(text: &[u8]) -> Option<Decimal> {
        let text = std::str::from_utf8(text).ok()?;
        let (is_negative, text) = match text.as_bytes().first()? {
            b'-' => (true, &text[1..]),
            b'+' => (false, &text[1..]),
            _ => (false, text),
        };
        let (mantissa, exponent) = match text.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent.parse::<i64>().ok()?),
            None => (text, 0),
        };
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = format!("{whole}{fraction}");
        if whole.is_empty() || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        let significant = digits.trim_start_matches('0');
        let point = exponent.checked_add(whole.len() as i64 - (digits.len() - significant.len()) as i64)?;
        let digits = significant.trim_end_matches('0').to_owned();
        Some(match digits.is_empty() {
            true => Decimal { is_negative: false, point: 0, digits },
            false => Decimal { is_negative, point, digits },
        })
    }

    /// Returns the number in a history value: an integer, or a fractional or oversized number stored as text. A string
    /// such as `"10"` is not a number.
    pub(crate) fn of_value(value: &Value) -> Option<Decimal> {
        match value {
            Value::Int(n) => Decimal::parse(n.to_string().as_bytes()),
            Value::Text(text) if text.starts_with(|first: char| first == '-' || first.is_ascii_digit()) => {
                let number = Decimal::parse(text.as_bytes())?;
                let is_canonical = number.to_string() == text.strip_suffix(".0").unwrap_or(text);
                (is_canonical && parse_integer(text.as_bytes()).is_none()).then_some(number)
            }
            _ => None,
        }
    }
}

/// Formats a value as it appeared in the history file: a number that is stored as text is printed without quotes.
pub(crate) fn as_written(value: &Value) -> String {
    match value {
        Value::Text(text) if Decimal::of_value(value).is_some() => text.to_string(),
        value => value.to_string(),
    }
}

impl fmt::Display for Decimal {
    /// Writes the canonical form: `1.50` and `15e-1` become `1.5`, and integers have no decimal point.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Decimal { is_negative, point, digits } = self;
        let count = digits.len() as i64;
        let sign = if *is_negative { "-" } else { "" };
        match *point {
            _ if count == 0 => f.write_str("0"),
            point if !(-40..=400).contains(&point) => write!(f, "{sign}0.{digits}e{point}"),
            point if point <= 0 => write!(f, "{sign}0.{}{digits}", "0".repeat(point.unsigned_abs() as usize)),
            point if point >= count => write!(f, "{sign}{digits}{}", "0".repeat((point - count) as usize)),
            point => write!(f, "{sign}{}.{}", &digits[..point as usize], &digits[point as usize..]),
        }
    }
}

impl Ord for Decimal {
    fn cmp(&self, other: &Decimal) -> Ordering {
        let sign = |number: &Decimal| match (number.digits.is_empty(), number.is_negative) {
            (true, _) => 0,
            (false, true) => -1,
            (false, false) => 1,
        };
        let size = (self.point, &self.digits).cmp(&(other.point, &other.digits));
        let by_size = if self.is_negative { size.reverse() } else { size };
        sign(self).cmp(&sign(other)).then(by_size)
    }
}

impl PartialOrd for Decimal {
    fn partial_cmp(&self, other: &Decimal) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::Decimal;

    #[test]
    fn decimals_are_ordered_by_their_value() {
        let rising = [
            "-1e500",
            "-99999999999999999999",
            "-10.5",
            "-9.5",
            "-0.5",
            "-0.05",
            "0",
            "1e-50",
            "0.05",
            "0.5",
            "0.55",
            "1",
            "9.5",
            "10.5",
            "10.55",
            "99",
            "99999999999999999998",
            "99999999999999999999",
            "1e500",
        ];
        let numbers: Vec<Decimal> =
            rising.iter().map(|text| Decimal::parse(text.as_bytes()).expect(text)).collect();
        for (i, a) in numbers.iter().enumerate() {
            for (j, b) in numbers.iter().enumerate() {
                assert_eq!(a.cmp(b), i.cmp(&j), "{a} {b}");
            }
        }
    }
}
