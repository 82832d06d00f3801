//! Goals of a sweep: a metric to minimize or maximize, and bounds that other metrics must satisfy.

use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::failure_rate::FailureRate;
use scenarios::campaigns::RunSummary;
use scenarios::campaigns::run_summary::AVAILABILITY;
use serde::{Deserialize, Serialize};

use crate::looks::{BOUND_SEEDS_MIN, Decision, Looks, Sample};

pub use scenarios::metrics::requirement::Requirement;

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

/// Returns whether a run breaks a bound. It also does if it lacks the metric because no operation succeeded.
pub(crate) fn breaks(run: &RunSummary, bound: &Requirement) -> bool {
    run.value(&bound.metric).map_or(run.value(AVAILABILITY) == Some(0.0), |value| !bound.holds(value))
}

/// Decides whether the mean behind these runs satisfies a bound.
pub(crate) fn decide(bound: &Requirement, runs: &[&RunSummary], looks: Looks) -> Decision {
    let sign = if bound.below { 1.0 } else { -1.0 };
    let values = runs.iter().filter_map(|run| run.value(&bound.metric));
    let excess: Vec<f64> = values.map(|value| sign * (value - bound.bound)).collect();
    if excess.is_empty() || runs.iter().any(|run| run.value(&bound.metric).is_none() && breaks(run, bound)) {
        return Decision::Fails;
    }
    let sample = Sample {
        excess: &excess,
        tolerance: if bound.or_equal { 0.0 } else { -f64::MIN_POSITIVE },
        is_rate: FailureRate::of_metric(&bound.metric).is_some(),
        seeds_min: BOUND_SEEDS_MIN,
    };
    looks.decide(sample).0
}

#[cfg(test)]
mod tests {
    use super::Objective;

    #[test]
    fn directions_are_known_or_said() {
        assert!(Objective::of("latency_ms_p99").expect("known").minimize);
        assert!(!Objective::of("availability").expect("known").minimize);
        assert!(Objective::of("operations").is_err());
        assert!(!Objective::of("most:operations").expect("said").minimize);
    }
}
