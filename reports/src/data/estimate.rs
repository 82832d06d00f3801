//! The mean of a metric over some runs, and its text in a unit that people read easily.

use checks::metric;
use checks::metric::failure_rate::FailureRate;
use checks::stats::proportion::Proportion;
use sim_core::types::number::{mean_with_interval, rounded_to};

use crate::draw::number::{unit_of, unit_suffix};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Estimate {
    Mean { mean: f64, ci95: f64, runs: u64 },
    Rate(Proportion),
}

impl Estimate {
    /// Reads the mean of a failure rate as its counts.
    #[must_use]
    pub fn of(metric: &str, mean: f64, ci95: f64, runs: u64) -> Estimate {
        match FailureRate::of_metric(metric) {
            Some(_) => {
                Estimate::Rate(Proportion { hits: ((mean * runs as f64).round() as u64).min(runs), runs })
            }
            None => Estimate::Mean { mean, ci95, runs },
        }
    }

    #[must_use]
    pub fn mean(self) -> f64 {
        match self {
            Estimate::Mean { mean, .. } => mean,
            Estimate::Rate(rate) => rate.share(),
        }
    }

    #[must_use]
    pub fn runs(self) -> u64 {
        match self {
            Estimate::Mean { runs, .. } | Estimate::Rate(Proportion { runs, .. }) => runs,
        }
    }

    /// Returns the ends of the 95% interval. The mean of a single run has none.
    #[must_use]
    pub fn interval(self) -> Option<[f64; 2]> {
        match self {
            Estimate::Mean { mean, ci95, runs } => (runs > 1).then_some([mean - ci95, mean + ci95]),
            Estimate::Rate(rate) => Some(rate.interval()),
        }
    }
}

/// The words and the unit in which a study shows a metric.
#[derive(Clone, Debug, PartialEq)]
pub struct MetricUnit {
    pub words: String,
    pub symbol: &'static str,
    /// The unit's size in the metric's own unit.
    pub size: f64,
}

impl MetricUnit {
    /// Chooses a unit for values up to `greatest`.
    #[must_use]
    pub fn of(name: &str, greatest: f64) -> MetricUnit {
        // Values near 1 keep the unit of the metric's name.
        let typical = if greatest == 0.0 || (0.5..2.0).contains(&greatest) { 2.0 } else { greatest };
        let (words, symbol, size) = unit_of(name, typical);
        let words = FailureRate::of_metric(name).map_or(words, |checks| match checks {
            FailureRate::AnyCheck => "runs that fail a check".into(),
            FailureRate::Check(check) => format!("runs that fail \"{check}\""),
        });
        if metric::is_share(name) {
            MetricUnit { words, symbol: "%", size: 0.01 }
        } else {
            MetricUnit { words, symbol, size }
        }
    }

    /// Returns the title of an axis.
    #[must_use]
    pub fn title(&self) -> String {
        if ["", "/s"].contains(&self.symbol) {
            self.words.clone()
        } else {
            format!("{} ({})", self.words, self.symbol)
        }
    }

    /// Formats a value, rounded to its error: `228 ms`.
    #[must_use]
    pub fn value(&self, value: f64, error: f64) -> String {
        rounded_to(value / self.size, error / self.size) + &unit_suffix(self.symbol)
    }

    /// `228 ± 12 ms`, or `0 of 20 runs (below 17%)`.
    #[must_use]
    pub fn estimate(&self, estimate: Estimate) -> String {
        match estimate {
            Estimate::Mean { mean, ci95, runs } => {
                mean_with_interval(mean / self.size, ci95 / self.size, runs) + &unit_suffix(self.symbol)
            }
            Estimate::Rate(rate) => rate.to_string(),
        }
    }
}
