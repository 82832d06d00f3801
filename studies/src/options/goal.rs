//! Goals of a sweep: a metric to minimize or maximize, and bounds that other metrics must satisfy.

use std::str::FromStr;

use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::failure_rate::FailureRate;
use checks::metric::{self, declaration, is_known};
use scenarios::campaigns::RunSummary;
use scenarios::campaigns::run_summary::AVAILABILITY;
use scenarios::syntax::nearest;
use serde::{Deserialize, Serialize};

use super::parameter::{Unit, quantity};
use crate::looks::{BOUND_SEEDS_MIN, Decision, Looks, Sample};

/// A metric to minimize or maximize.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Objective {
    /// Name of the metric.
    pub metric: String,
    /// True to minimize the metric, false to maximize it.
    pub minimize: bool,
}

impl Objective {
    /// Parses a metric name with an optional `least:` or `most:` prefix. Without a prefix, uses the metric's built-in
    /// direction.
    ///
    /// # Errors
    /// There is no prefix and the metric has no built-in direction.
    pub fn of(metric: &str) -> Result<Objective, String> {
        let (name, minimize) = match (metric.strip_prefix("least:"), metric.strip_prefix("most:")) {
            (Some(name), _) => (name, true),
            (_, Some(name)) => (name, false),
            _ => match better(metric) {
                Better::Less => (metric, true),
                Better::More => (metric, false),
                Better::Unknown => {
                    return Err(format!(
                        "{metric} has no default direction; write least:{metric} or most:{metric}"
                    ));
                }
            },
        };
        Ok(Objective { metric: name.to_string(), minimize })
    }

    /// Converts a metric value to a cost, negating it if necessary so that lower is better.
    #[must_use]
    pub fn cost(&self, value: f64) -> f64 {
        if self.minimize { value } else { -value }
    }

    /// Formats the objective, as in `least latency_ms_p99`.
    #[must_use]
    pub fn words(&self) -> String {
        format!("{} {}", if self.minimize { "least" } else { "most" }, self.metric)
    }
}

/// A bound that a metric's mean must satisfy.
#[derive(Clone, Debug, PartialEq)]
pub struct Requirement {
    /// Name of the metric.
    pub metric: String,
    /// True for an upper bound, false for a lower bound.
    pub below: bool,
    /// True if the bound is inclusive.
    pub or_equal: bool,
    /// The threshold, in the metric's unit.
    pub bound: f64,
    /// The bound as the user wrote it.
    pub text: String,
}

impl Requirement {
    /// Returns whether `mean` satisfies the bound.
    #[must_use]
    pub fn holds(&self, mean: f64) -> bool {
        mean == self.bound && self.or_equal || if self.below { mean < self.bound } else { mean > self.bound }
    }

    /// Returns whether a run breaks the bound. It also does if it lacks the metric because no operation succeeded.
    pub(crate) fn is_broken_by(&self, run: &RunSummary) -> bool {
        run.value(&self.metric).map_or(run.value(AVAILABILITY) == Some(0.0), |value| !self.holds(value))
    }

    /// Decides whether the mean behind these runs satisfies the bound.
    pub(crate) fn decide(&self, runs: &[&RunSummary], looks: Looks) -> Decision {
        let sign = if self.below { 1.0 } else { -1.0 };
        let values = runs.iter().filter_map(|run| run.value(&self.metric));
        let excess: Vec<f64> = values.map(|value| sign * (value - self.bound)).collect();
        if excess.is_empty()
            || runs.iter().any(|run| run.value(&self.metric).is_none() && self.is_broken_by(run))
        {
            return Decision::Fails;
        }
        let sample = Sample {
            excess: &excess,
            tolerance: if self.or_equal { 0.0 } else { -f64::MIN_POSITIVE },
            is_rate: FailureRate::of_metric(&self.metric).is_some(),
            seeds_min: BOUND_SEEDS_MIN,
        };
        looks.decide(sample).0
    }

    /// Returns the amount by which `mean` violates the bound, as a fraction of the bound. Returns 0 if the bound is
    /// satisfied.
    #[must_use]
    pub fn excess(&self, mean: f64) -> f64 {
        if self.holds(mean) { 0.0 } else { (mean - self.bound).abs() / self.bound.abs().max(1e-9) + 1e-12 }
    }
}

/// The reason why a text does not parse as a [`Requirement`].
pub(crate) enum BoundError {
    /// The text does not have the form of a bound.
    Syntax,
    /// The bound has a time unit, but the metric with this name is not a duration.
    NotADuration(String),
}

impl BoundError {
    /// Returns the message for users. `syntax` makes the message for a syntax error.
    pub(crate) fn message(self, syntax: impl FnOnce() -> String) -> String {
        match self {
            BoundError::Syntax => syntax(),
            BoundError::NotADuration(metric) => {
                let durations = metric::all().map(|known| known.name).filter(|name| unit_ns(name).is_some());
                match nearest(&metric, durations).filter(|_| !is_known(&metric)) {
                    Some(near) => format!("{metric} is not a duration; did you mean {near}?"),
                    None => format!("{metric} is not a duration; give the bound without a time unit"),
                }
            }
        }
    }
}

impl FromStr for Requirement {
    type Err = String;

    /// Parses `metric<bound`, `metric<=bound`, `metric>bound` or `metric>=bound`. The bound uses the
    /// metric's unit unless it has an explicit unit (`200ms`, `0.1%`).
    fn from_str(text: &str) -> Result<Requirement, String> {
        let wrong = || {
            format!("expected a bound such as latency_ms_p99<200 or availability>=0.999, found \"{text}\"")
        };
        Requirement::parse(text).map_err(|error| error.message(wrong))
    }
}

impl Requirement {
    /// Like `from_str`, but with a typed error.
    pub(crate) fn parse(text: &str) -> Result<Requirement, BoundError> {
        let at = text.find(['<', '>']).ok_or(BoundError::Syntax)?;
        let (metric, rest) = text.split_at(at);
        let below = rest.starts_with('<');
        let (or_equal, bound) = match rest[1..].strip_prefix('=') {
            Some(bound) => (true, bound),
            None => (false, &rest[1..]),
        };
        let metric = metric.trim();
        if metric.is_empty() {
            return Err(BoundError::Syntax);
        }
        let bound = match quantity(bound).map_err(|_| BoundError::Syntax)? {
            (number, Unit::Suffix(suffix)) if suffix.is_empty() => number,
            // Parse as a decimal, because 99.9 / 100 is not exactly 0.999 in floating point.
            (number, Unit::Suffix(suffix)) if suffix == "%" => {
                format!("{number}e-2").parse().map_err(|_| BoundError::Syntax)?
            }
            (ns, Unit::Time) => {
                ns / unit_ns(metric).ok_or_else(|| BoundError::NotADuration(metric.to_string()))?
            }
            _ => return Err(BoundError::Syntax),
        };
        Ok(Requirement { metric: metric.to_string(), below, or_equal, bound, text: text.to_string() })
    }
}

/// Returns the length in nanoseconds of a metric's unit, or `None` if it is no time. A metric without a declared unit has
/// it in its name, where that of a rate, as in `orders_per_s`, does not count.
fn unit_ns(metric: &str) -> Option<f64> {
    if let Some(unit) = metric::unit(metric) {
        return matches!(unit, declaration::Unit::Milliseconds(_)).then_some(1e6);
    }
    let parts: Vec<&str> = metric.split('_').collect();
    let has = |unit: &str| (0..parts.len()).any(|i| parts[i] == unit && (i == 0 || parts[i - 1] != "per"));
    [("ns", 1.0), ("us", 1e3), ("ms", 1e6), ("s", 1e9)]
        .into_iter()
        .find(|(unit, _)| has(unit))
        .map(|(_, ns)| ns)
}

#[cfg(test)]
mod tests {
    use super::{Objective, Requirement};

    #[test]
    fn bounds_are_read_with_and_without_units() {
        let read = |text: &str| text.parse::<Requirement>().expect("sound");
        let p99 = read("latency_ms_p99<200");
        assert!(p99.holds(199.0) && !p99.holds(200.0) && (p99.excess(300.0) - 0.5).abs() < 1e-9);
        assert_eq!(read("latency_ms_p99<0.2s").bound, 200.0);
        assert_eq!(read("latency_of_checkout_p99<0.2s").bound, 200.0);
        assert_eq!(read("availability >= 99.9%").bound, 0.999);
        assert!(read("availability>=0.999").holds(0.999));
        for wrong in ["", "x", "<5", "x<", "x<y", "x<5/s", "availability<5ms"] {
            assert!(wrong.parse::<Requirement>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn directions_are_known_or_said() {
        assert!(Objective::of("latency_ms_p99").expect("known").minimize);
        assert!(!Objective::of("availability").expect("known").minimize);
        assert!(Objective::of("operations").is_err());
        assert!(!Objective::of("most:operations").expect("said").minimize);
    }

    #[test]
    fn a_rate_is_not_a_duration() {
        let error = "throughput_per_s>=5ms".parse::<Requirement>().expect_err("a rate");
        assert!(error.contains("not a duration"), "{error}");
        assert_eq!("throughput_per_s>=5".parse::<Requirement>().expect("a number").bound, 5.0);
    }
}
