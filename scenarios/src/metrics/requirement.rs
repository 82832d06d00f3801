//! A bound on a metric, such as `read_p95 < 80ms`. Files and all commands read it here.

use std::ops::Range;
use std::str::FromStr;

use checks::metric::declaration::Unit;
use checks::metric::{self, is_known};
use sim_core::{Rate, SimDuration};

/// A bound that a metric must satisfy.
#[derive(Clone, Debug, PartialEq)]
pub struct Requirement {
    /// Name of the metric.
    pub metric: String,
    /// True for an upper bound, false for a lower bound.
    pub below: bool,
    /// True if the bound is inclusive.
    pub or_equal: bool,
    /// The threshold, in the metric's unit. That unit is certain only once the metric has its full name.
    pub bound: f64,
    /// The bound as the user wrote it.
    pub text: String,
}

/// Returns the name, the comparison and the amount of a bound.
#[must_use]
pub fn parts(text: &str) -> Option<(&str, &str, &str)> {
    // Only the end of a range makes an equation a bound.
    if let Some((name, amount)) = text.split_once('=').filter(|(name, _)| !name.ends_with(['<', '>'])) {
        let (name, amount) = (name.trim(), amount.trim_start_matches('=').trim());
        return match amount {
            _ if name.ends_with('!') => None,
            "0" | "0%" | "0ms" | "0s" => Some((name, "<=", amount)),
            "100%" => Some((name, ">=", amount)),
            _ => None,
        };
    }
    // The `>` of an arrow belongs to the name of an edge.
    let is_comparison = |(at, sign): &(usize, &str)| *sign == "<" || !text[..*at].ends_with('-');
    let (at, _) = text.match_indices(['<', '>']).find(is_comparison)?;
    let end = at + 1 + usize::from(text[at + 1..].starts_with('='));
    Some((text[..at].trim(), &text[at..end], text[end..].trim()))
}

/// Returns the position of the name in `NAME`, `least:NAME` or `NAME <= BOUND`.
#[must_use]
pub fn name_in(text: &str) -> Range<usize> {
    let rest = text.trim_start();
    let rest = rest.strip_prefix("least:").or(rest.strip_prefix("most:")).unwrap_or(rest).trim_start();
    let start = text.len() - rest.len();
    start..start + parts(rest).map_or(rest.trim_end(), |(name, ..)| name).len()
}

/// Returns the greatest value of a metric whose least is 0. Returns `None` for one without a declared unit.
#[must_use]
pub fn greatest(metric: &str) -> Option<f64> {
    metric::unit(metric).map(|unit| if unit == Unit::Share { 1.0 } else { f64::INFINITY })
}

/// Suggests the percent sign for a bound or a gate whose number would then fit a share.
#[must_use]
pub fn in_percent(text: &str, number: f64) -> Option<String> {
    let fits = (1.0..=100.0).contains(&number.abs()) && text.ends_with(|last: char| last.is_ascii_digit());
    fits.then(|| format!("did you mean '{text}%'?"))
}

/// Reads `5`, `99.9%`, `80ms` or `100/s` in the unit of a metric. Returns `Ok(None)` if `amount` is none of those.
///
/// # Errors
/// The amount's unit does not fit the metric.
pub fn value(metric: &str, amount: &str) -> Result<Option<f64>, String> {
    let number = |text: &str| text.replace('_', "").parse::<f64>().ok().filter(|number| number.is_finite());
    let unit = metric::unit(metric);
    let fitting = |fits: bool, kind: &str, value: f64| match unit {
        Some(own) if !fits => Err(format!("{metric} is not {kind}; {}", advice(own))),
        _ => Ok(Some(value)),
    };
    if let Some(number) = number(amount) {
        return Ok(Some(number));
    }
    // 99.9 / 100 is not exactly 0.999 in floating point.
    if let Some(share) =
        amount.strip_suffix('%').and_then(|percent| number(&format!("{}e-2", percent.trim())))
    {
        return fitting(matches!(unit, Some(Unit::Share | Unit::Ratio)), "a share", share);
    }
    if let Ok(rate) = amount.parse::<Rate>() {
        return fitting(unit == Some(Unit::PerSecond), "a rate", rate.get());
    }
    let Ok(time) = amount.parse::<SimDuration>() else { return Ok(None) };
    match unit_in_name_ns(metric) {
        Some(ns) if unit.is_none() => Ok(Some(time.0 as f64 / ns)),
        None if unit.is_none() && is_known(metric) => {
            Err(format!("{metric} is not a duration; give the bound without a time unit"))
        }
        _ => fitting(matches!(unit, Some(Unit::Milliseconds(_))), "a duration", time.0 as f64 / 1e6),
    }
}

fn advice(unit: Unit) -> &'static str {
    match unit {
        Unit::Share => "give the bound as a share, such as 1%",
        Unit::Milliseconds(_) => "give the bound as a time, such as 80ms",
        Unit::PerSecond => "give the bound as a rate, such as 100/s",
        _ => "give the bound as a number without a unit",
    }
}

/// Returns the length of the time unit in a metric's name. That of a rate, as in `orders_per_s`, does not count.
fn unit_in_name_ns(metric: &str) -> Option<f64> {
    let parts: Vec<&str> = metric.split('_').collect();
    let has = |unit: &str| (0..parts.len()).any(|i| parts[i] == unit && (i == 0 || parts[i - 1] != "per"));
    let units = [("ns", 1.0), ("us", 1e3), ("ms", 1e6), ("s", 1e9)];
    units.into_iter().find(|(unit, _)| has(unit)).map(|(_, ns)| ns)
}

impl Requirement {
    /// Returns whether `mean` satisfies the bound.
    #[must_use]
    pub fn holds(&self, mean: f64) -> bool {
        mean == self.bound && self.or_equal || if self.below { mean < self.bound } else { mean > self.bound }
    }

    /// Returns the amount by which `mean` violates the bound, as a fraction of the bound. Returns 0 if the bound is
    /// satisfied.
    #[must_use]
    pub fn excess(&self, mean: f64) -> f64 {
        if self.holds(mean) { 0.0 } else { (mean - self.bound).abs() / self.bound.abs().max(1e-9) + 1e-12 }
    }

    /// Returns the reason why no run can fail this bound, or none can meet it. The metric must have its full name.
    #[must_use]
    pub fn vacuity(&self) -> Option<String> {
        let Requirement { metric, text, .. } = self;
        let greatest = greatest(metric)?;
        let is_share = greatest == 1.0;
        let hint = in_percent(text, self.bound).filter(|_| is_share);
        let problem = match [0.0, greatest].map(|end| self.holds(end)) {
            [true, true] => format!("no run can fail {text}"),
            [false, false] => format!("no run can meet {text}"),
            [true, false] if hint.is_some() => format!("only a share of 100% fails {text}"),
            _ => return None,
        };
        let range = if is_share { "is a share from 0 to 1" } else { "is never negative" };
        let hint = hint.unwrap_or_else(|| match (is_share, self.below) {
            (true, true) => format!("write a bound such as '{metric}<=1%'"),
            (true, false) => format!("write a bound such as '{metric}>=99%'"),
            (false, _) => "write a bound above 0".into(),
        });
        Some(format!("{problem}, because {metric} {range}; {hint}"))
    }
}

impl FromStr for Requirement {
    type Err = String;

    /// Parses a name, one of `<`, `<=`, `>` and `>=`, and an amount. A bare number has the metric's own unit.
    fn from_str(text: &str) -> Result<Requirement, String> {
        let wrong = || {
            format!(
                "expected a bound such as 'p99 < 200ms', 'availability >= 99.9%' or 'errors <= 0', found \"{text}\""
            )
        };
        let (metric, comparison, amount) =
            parts(text).filter(|(name, ..)| !name.is_empty()).ok_or_else(wrong)?;
        Ok(Requirement {
            metric: metric.into(),
            below: comparison.starts_with('<'),
            or_equal: comparison.ends_with('='),
            bound: value(metric, amount)?.ok_or_else(wrong)?,
            text: text.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Requirement, name_in};

    #[test]
    fn an_amount_takes_the_unit_of_its_metric() {
        for (text, bound) in [
            ("latency_ms_p99<200", 200.0),
            ("latency_of_checkout_p99 < 0.2s", 200.0),
            ("availability >= 99.9%", 0.999),
            ("throughput_per_s > 600/min", 10.0),
            ("measure_wait_us_max <= 2ms", 2000.0),
            ("web->cart_retries>1_000", 1000.0),
        ] {
            assert_eq!(text.parse::<Requirement>().map(|read| read.bound), Ok(bound), "{text}");
        }
        for (text, says) in [
            ("", "expected a bound"),
            ("<5", "expected a bound"),
            ("x<", "expected a bound"),
            ("x<y", "expected a bound"),
            ("x<inf", "expected a bound"),
            ("availability<5ms", "not a duration"),
            ("throughput_per_s>=5ms", "not a duration"),
            ("errors<1%", "not a share"),
            ("latency_ms_p99<5/s", "not a rate"),
        ] {
            assert!(text.parse::<Requirement>().is_err_and(|reason| reason.contains(says)), "{text}");
        }
    }

    #[test]
    fn the_name_is_found_without_its_spaces() {
        for (text, name) in
            [(" p99 < 5", "p99"), ("least:errors", "errors"), ("a->b_errors>1", "a->b_errors")]
        {
            assert_eq!(&text[name_in(text)], name);
        }
    }
}
