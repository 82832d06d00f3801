//! Paired comparison of candidates: runs each on the same seeds and tests the differences.
//!
//! Each source of randomness has its own stream, so every candidate gets the same arrivals, service times, latencies
//! and faults, and shared noise cancels (common random numbers).
//!
//! [`study`] takes a request and returns the findings. [`mod@file`] reads comparison files, `grid` builds the
//! candidates and `validate_metrics` validates metric names. A campaign executes the runs. `analyze` analyzes them,
//! `summary` summarizes the results and `gate` checks regression limits, with `safety_gate` and `service_gate`.
//! `decide` adds the seeds that those need. `undone` keeps unfinished work from winning, and `hidden` names the losses that a total hides. `ranges` repeats a
//! comparison across the unknown numbers, which leaves `reservations` about its `answers`. `judged` holds the result of
//! one day, and `all_days` searches the bad ones.

pub mod all_days;
mod analyze;
mod answers;
#[cfg(test)]
mod calibration;
pub(crate) mod comparison;
mod decide;
pub mod dominance;
pub mod file;
mod gate;
pub(crate) mod gate_result;
pub mod grid;
mod hidden;
pub mod judged;
mod outage;
mod ranges;
pub mod reservations;
mod safety_gate;
mod service_gate;
mod standing;
pub mod study;
mod summary;
pub(crate) mod undone;
pub(crate) mod validate_metrics;

use std::ops::Range;

use checks::stats::paired::stein_sample_size;
use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;

use crate::looks::Looks;
use crate::options::goal::Requirement;
use crate::options::metric_names::TypedNames;

pub use crate::options::metric::Metric;
pub use crate::options::vary::Vary;
pub use comparison::{Comparison, MetricComparison};
pub use gate::Gate;
pub use grid::{Source, candidates, reject_duplicates};
pub use scenarios::campaigns::{Candidate, RunKey, RunSummary, RunTable};

/// The candidates, metrics and seeds of a comparison.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Candidates to compare. At least two.
    pub candidates: Vec<Candidate>,
    /// Index of the baseline, against which the other candidates are compared.
    pub baseline: usize,
    /// Metrics to compare. Empty means all.
    pub metrics: Vec<Metric>,
    /// Bounds that the recommended candidate must satisfy. The first metric ranks the candidates that satisfy them.
    pub bounds: Vec<Requirement>,
    /// Seeds to run. With `precision`, these are only the first stage: their variance decides how many more seeds run.
    pub seeds: std::ops::Range<u64>,
    /// Target half-width of every confidence interval, as a fraction of the baseline's mean.
    pub precision: Option<f64>,
    /// Maximum number of seeds to use to reach `precision`.
    pub seeds_max: u64,
    /// The looks that decide the gates and the bounds.
    pub looks: Looks,
    /// The shard of the seeds that this process runs.
    pub part: SeedShard,
    /// Fraction by which a smaller or cheaper candidate may trail the best and still be recommended.
    pub margin: f64,
    /// The user's words for the metrics, which errors quote.
    pub typed_names: TypedNames,
}

impl Plan {
    /// Returns the seeds in `range` that a shard runs. With `precision`, every shard runs all of the plan's `seeds`,
    /// because their results determine the total number of seeds.
    pub fn seeds_of(&self, part: SeedShard, range: Range<u64>) -> Seeds {
        let is_first_stage = self.precision.is_some() && range == self.seeds;
        let part = if is_first_stage { SeedShard::WHOLE } else { part };
        Seeds::of(part, self.seeds.start, range)
    }

    /// Executes the runs and analyzes them. If the campaign is interrupted, analyzes the runs finished so far.
    pub fn run(&self, campaign: &mut Campaign) -> (Comparison, RunTable) {
        let mut runs = self.empty_table();
        let variants = variants(&self.candidates);
        runs.add(campaign.run_all(&variants, &self.seeds_of(self.part, self.seeds.clone())));
        let mut until = self.seeds.end;
        if !campaign.is_stopped() {
            until = self.until(&runs);
            runs.add(campaign.run_all(&variants, &self.seeds_of(self.part, self.seeds.end..until)));
        }
        // Skip seeds that never ran.
        let until = until.min(runs.end().max(self.seeds.start));
        (analyze::judge(self, &runs, until, campaign.is_stopped()), runs)
    }

    /// Returns the table for this plan's runs.
    pub fn empty_table(&self) -> RunTable {
        RunTable::with_promises(self.candidates.iter().map(safety_gate::promises).collect())
    }

    /// Returns the exclusive end of the seed range. With `precision`, it is computed from the first stage's results.
    #[must_use]
    pub fn until(&self, runs: &RunTable) -> u64 {
        let Some(precision) = self.precision else { return self.seeds.end };
        let needed = self.seeds_needed(runs, precision).min(self.seeds_max);
        self.seeds.start.saturating_add(needed).max(self.seeds.end)
    }

    /// Analyzes the finished runs within the plan's seed range.
    #[must_use]
    pub fn judge(&self, runs: &RunTable) -> Comparison {
        analyze::judge(self, runs, self.until(runs), false)
    }

    /// Returns the metrics to compare, followed by those with bounds, without duplicates.
    #[must_use]
    pub fn all_metrics(&self) -> Vec<Metric> {
        let mut list = self.metrics.clone();
        for bound in &self.bounds {
            if !list.iter().any(|metric| metric.name == bound.metric) {
                list.push(Metric::known(&bound.metric));
            }
        }
        list
    }

    /// Checks that the plan's metrics exist by making a few trial runs.
    ///
    /// # Errors
    /// Names a metric that no candidate has and suggests the closest match.
    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        let names: Vec<String> = self.all_metrics().into_iter().map(|metric| metric.name).collect();
        if names.is_empty() {
            return Ok(());
        }
        validate_metrics::check_metrics(&self.candidates, self.seeds.clone(), &names, &self.typed_names)
    }

    /// Returns the number of seeds needed for every interval to reach `precision`, estimated from the first stage's
    /// variance.
    fn seeds_needed(&self, runs: &RunTable, precision: f64) -> u64 {
        let first: Vec<u64> = self.seeds.clone().collect();
        let mut needed = first.len() as u64;
        for metric in &self.metrics {
            let has = |seed: &u64| {
                (0..self.candidates.len()).all(|index| runs.values(&[*seed], index, &metric.name).is_some())
            };
            // If some runs lack the metric, scale up the number of seeds in proportion.
            let with_metric: Vec<u64> = first.iter().copied().filter(has).collect();
            let values = |candidate: usize| runs.values(&with_metric, candidate, &metric.name);
            let Some(base) = values(self.baseline).filter(|base| base.len() > 1) else { continue };
            let share = with_metric.len() as f64 / first.len() as f64;
            let mean = base.iter().sum::<f64>() / base.len() as f64;
            for candidate in (0..self.candidates.len()).filter(|c| *c != self.baseline) {
                let Some(other) = values(candidate) else { continue };
                let differences: Vec<f64> = other.iter().zip(&base).map(|(a, b)| a - b).collect();
                let pairs = stein_sample_size(&differences, PRECISION_FACTOR * precision * mean.abs());
                needed = needed.max(libm::ceil(pairs as f64 / share) as u64);
            }
        }
        needed
    }
}

/// Safety factor on the target precision, because later runs may vary more than the first stage.
const PRECISION_FACTOR: f64 = 0.95;

/// Pairs each candidate's scenario with its index, the form that a campaign takes.
pub(crate) fn variants(candidates: &[Candidate]) -> Vec<(usize, &ValidScenario)> {
    candidates.iter().enumerate().map(|(index, candidate)| (index, &candidate.loaded)).collect()
}
