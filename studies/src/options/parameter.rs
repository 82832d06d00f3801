//! Sweep parameters: a scenario field with a numeric range or a list of values.

use std::str::FromStr;

use sim_core::SimDuration;
use sim_core::types::number::trimmed;

use super::vary::Vary;

/// A scenario field and the values that a sweep may give it.
#[derive(Clone, Debug, PartialEq)]
pub struct Parameter {
    /// The field's path.
    pub path: String,
    /// The range or list of values.
    pub values: Values,
    /// The parameter as the user wrote it.
    pub text: String,
}

/// The values that a sweep parameter may take.
#[derive(Clone, Debug, PartialEq)]
pub enum Values {
    /// Any number within a range.
    Range(Range),
    /// Any value from an explicit list.
    List(Vec<String>),
}

/// A numeric range from `low` to `high`, with a unit.
#[derive(Clone, Debug, PartialEq)]
pub struct Range {
    /// Lower bound. Durations are in nanoseconds, and other values are in the unit as written.
    pub low: f64,
    /// Upper bound, in the same unit as `low`.
    pub high: f64,
    pub unit: Unit,
    /// True if values are restricted to integers.
    pub whole: bool,
    /// True if values are spaced logarithmically.
    pub log: bool,
    /// Number of grid points in the range.
    pub levels: usize,
}

/// The unit of a parameter's value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A duration, stored in nanoseconds.
    Time,
    /// Any other suffix, as written: `/s`, `%` or empty.
    Suffix(String),
}

/// Default number of grid points in a range.
const DEFAULT_LEVELS: usize = 5;

impl Parameter {
    /// Returns an override for each value of a list, or for each end of a range of times.
    pub(crate) fn extremes(&self) -> Vec<String> {
        let values = match &self.values {
            Values::List(values) => values.clone(),
            Values::Range(Range { low, high, unit: Unit::Time, .. }) => {
                [low, high].map(|ns| format!("{ns:.0}ns")).into()
            }
            Values::Range(_) => Vec::new(),
        };
        Vary { path: self.path.clone(), values }.overrides()
    }
}

impl FromStr for Parameter {
    type Err = String;

    /// Parses `path=low..high`, optionally followed by `:levels` and `:log`, or `path=v1,v2,…`.
    fn from_str(text: &str) -> Result<Parameter, String> {
        let (path, rest) = text.split_once('=').ok_or_else(|| {
            format!("expected a field with a range or values, as in clients[0].count=5..50, found \"{text}\"")
        })?;
        let is_range = rest.contains("..") && !rest.contains(['"', ',', '(', '[']);
        let values = if is_range {
            Values::Range(range(rest).map_err(|reason| format!("{path}: {reason}"))?)
        } else {
            Values::List(text.parse::<Vary>()?.values)
        };
        Ok(Parameter { path: path.trim().to_string(), values, text: text.to_string() })
    }
}

/// Parses the values of a field in a comparison: a list, or the levels of a range of numbers.
///
/// # Errors
/// Describes the expected format.
pub fn listed(text: &str) -> Result<Vary, String> {
    let mut vary: Vary = text.parse()?;
    let begins_with_number = vary.values[0].split_once("..").is_some_and(|(low, _)| quantity(low).is_ok());
    if begins_with_number && let Values::Range(range) = text.parse::<Parameter>()?.values {
        vary.values = range.grid().into_iter().map(|(_, value)| value).collect();
    }
    Ok(vary)
}

fn range(text: &str) -> Result<Range, String> {
    let mut parts = text.split(':');
    let bounds = parts.next().unwrap_or_default();
    let (low_text, high_text) = bounds.split_once("..").unwrap_or_default();
    let (mut low, mut unit) = quantity(low_text)?;
    let (mut high, high_unit) = quantity(high_text)?;
    if low_text.trim() == "0" {
        unit = high_unit;
    } else if unit != high_unit {
        return Err(format!("\"{low_text}\" and \"{high_text}\" have different units"));
    }
    // People write a growing negative amount from zero outwards.
    if high < low && low <= 0.0 {
        std::mem::swap(&mut low, &mut high);
    }
    if low >= high {
        return Err(format!("the range {bounds} is empty; write the lower bound first"));
    }
    let plain = |text: &str| text.trim().chars().all(|c| c.is_ascii_digit() || c == '_' || c == '-');
    let whole = plain(low_text) && plain(high_text);
    let mut range = Range { low, high, unit, whole, log: false, levels: DEFAULT_LEVELS };
    for part in parts {
        match (part, part.parse::<usize>()) {
            ("log", _) if low <= 0.0 => return Err("a logarithmic range must start above 0".into()),
            ("log", _) => range.log = true,
            (_, Ok(levels)) if (2..=1_000).contains(&levels) => range.levels = levels,
            _ => return Err(format!("expected \"log\" or a number of levels (2 to 1000), found \"{part}\"")),
        }
    }
    Ok(range)
}

/// Parses a number with an optional unit. Durations are converted to nanoseconds.
///
/// # Errors
/// Describes the expected format.
pub fn quantity(text: &str) -> Result<(f64, Unit), String> {
    let text = text.trim();
    let wrong = || {
        format!("expected a number with or without a unit, such as 5, 20ms, 100/s or 10%, found \"{text}\"")
    };
    let split =
        text.find(|c: char| !(c.is_ascii_digit() || matches!(c, '.' | '_' | '-'))).unwrap_or(text.len());
    let (number, suffix) = text.split_at(split);
    if let Some(span) = text.parse::<SimDuration>().ok().filter(|_| !suffix.is_empty()) {
        return Ok((span.0 as f64, Unit::Time));
    }
    let number: f64 = number.replace('_', "").parse().map_err(|_| wrong())?;
    if suffix.chars().any(|c| c.is_ascii_digit()) || !number.is_finite() {
        return Err(wrong());
    }
    Ok((number, Unit::Suffix(suffix.trim().to_string())))
}

impl Range {
    /// Returns the value at fraction `share` (0 to 1) of the range, as a number and as scenario text. Rounds to an
    /// integer if `whole`, else to three significant digits.
    #[must_use]
    pub fn at(&self, share: f64) -> (f64, String) {
        let raw = if self.log {
            self.low * libm::exp(share * libm::log(self.high / self.low))
        } else {
            self.low + share * (self.high - self.low)
        };
        let value = if self.whole { libm::round(raw) } else { three_digits(raw) };
        let value = value.clamp(self.low, self.high);
        (value, self.text(value))
    }

    /// Formats a value with its unit, in scenario syntax.
    #[must_use]
    pub fn text(&self, value: f64) -> String {
        match &self.unit {
            Unit::Time => SimDuration::from_ns_f64(value).to_string(),
            Unit::Suffix(suffix) => format!("{}{suffix}", trimmed(value, 9)),
        }
    }

    /// Returns the range's grid points, without duplicates.
    #[must_use]
    pub fn grid(&self) -> Vec<(f64, String)> {
        let last = (self.levels - 1) as f64;
        let mut values: Vec<(f64, String)> = (0..self.levels).map(|i| self.at(i as f64 / last)).collect();
        values.dedup_by(|a, b| a.1 == b.1);
        values
    }
}

/// Rounds to three significant digits.
pub(crate) fn three_digits(value: f64) -> f64 {
    // Round via decimal formatting, which is exact. Scaling by powers of ten is not.
    format!("{value:.2e}").parse().unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::{Parameter, Values};

    fn grid(text: &str) -> Vec<String> {
        match text.parse::<Parameter>().expect("sound").values {
            Values::Range(range) => range.grid().into_iter().map(|(_, text)| text).collect(),
            Values::List(list) => list,
        }
    }

    #[test]
    fn ranges_keep_their_units() {
        assert_eq!(grid("a=1..3"), ["1", "2", "3"]);
        assert_eq!(grid("a=100/s..200/s:3"), ["100/s", "150/s", "200/s"]);
        assert_eq!(grid("a=1ms..100ms:3:log"), ["1ms", "10ms", "100ms"]);
        assert_eq!(grid("a=0%..1%:3"), ["0%", "0.5%", "1%"]);
        assert_eq!(grid("a=0.5..1.0:2"), ["0.5", "1"]);
        assert_eq!(grid("a=900us..1.2s:2"), ["900us", "1.2s"]);
        assert_eq!(grid("a=0..10%:2"), ["0%", "10%"]);
        assert_eq!(grid("a=0..-10:3"), ["-10", "-5", "0"]);
    }

    #[test]
    fn lists_are_lists() {
        assert_eq!(grid("a=None,Full(x: 1)"), ["None", "Full(x: 1)"]);
        assert_eq!(grid("a=\"x..y\",z"), ["\"x..y\"", "z"]);
    }

    #[test]
    fn what_is_no_range_is_refused() {
        for wrong in
            ["a", "a=..", "a=5..1", "a=1..2ms", "a=0..5:log", "a=1..9:x", "a=1..9:1", "a=x..y", "a=1..1"]
        {
            assert!(wrong.parse::<Parameter>().is_err(), "{wrong}");
        }
    }
}
