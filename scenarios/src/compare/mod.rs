//! Paired comparison of candidates: runs each on the same seeds and tests the differences.
//!
//! Keyed random streams give every candidate the same arrivals, service times, latencies and faults, so shared noise
//! cancels (common random numbers).
//!
//! [`mod@file`] reads comparison files, [`grid`] builds the candidates and [`available`] validates metric names. A
//! campaign executes the runs. [`judge`] analyzes them, [`words`] summarizes the results and [`gate`] checks regression
//! limits.

pub mod available;
pub(crate) mod comparison;
pub mod file;
pub mod gate;
pub mod grid;
pub mod judge;
mod outage;
mod passage;
pub mod size;
pub mod words;

#[cfg(test)]
mod coverage;

use std::ops::Range;

use checks::statistics::paired::stein_worlds;
use sim_core::lists::CollectVec as _;

use crate::campaign::Campaign;
use crate::campaign::part::{Part, Seeds};
use crate::error::ScenarioError;
use crate::load::Loaded;
use crate::options::goal::Requirement;

pub use self::comparison::{Comparison, MetricComparison};
pub use self::gate::Gate;
pub use self::grid::{Source, candidates, refuse_equal};
pub use crate::campaign::{Candidate, World, WorldKey, Worlds};
pub use crate::options::metric::{self, Metric};
pub use crate::options::vary::Vary;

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
    /// Seeds to run. With `precision`, these are the first stage and more may follow.
    pub seeds: std::ops::Range<u64>,
    /// Target half-width of every confidence interval, as a fraction of the baseline's mean.
    pub precision: Option<f64>,
    /// Maximum number of seeds to use to reach `precision`.
    pub seeds_max: u64,
    /// The shard of the seeds that this process runs.
    pub part: Part,
    /// Fraction by which a smaller or cheaper candidate may trail the best and still be recommended.
    pub margin: f64,
}

impl Plan {
    /// Returns the seeds in `range` that a shard runs. With `precision`, every shard runs the whole first stage,
    /// because it determines the total number of seeds.
    pub(crate) fn seeds_of(&self, part: Part, range: Range<u64>) -> Seeds {
        let is_first_stage = self.precision.is_some() && range == self.seeds;
        let part = if is_first_stage { Part::WHOLE } else { part };
        Seeds::of(part, self.seeds.start, range)
    }

    /// Executes the runs and analyzes them. If the campaign is interrupted, analyzes the runs finished so far.
    pub fn run(&self, campaign: &mut Campaign) -> (Comparison, Worlds) {
        let mut known = Worlds::default();
        let variants = variants(&self.candidates);
        known.extend(campaign.run(&variants, &self.seeds_of(self.part, self.seeds.clone())));
        let mut until = self.seeds.end;
        if !campaign.is_stopped() {
            until = self.until(&known);
            known.extend(campaign.run(&variants, &self.seeds_of(self.part, self.seeds.end..until)));
        }
        // Skip seeds that never ran.
        let until = until.min(known.end().max(self.seeds.start));
        (judge::judge(self, &known, until, campaign.is_stopped()), known)
    }

    /// Returns the exclusive end of the seed range. With `precision`, it is computed from the first stage's results.
    #[must_use]
    pub fn until(&self, known: &Worlds) -> u64 {
        let Some(precision) = self.precision else { return self.seeds.end };
        let most = self.worlds_needed(known, precision).min(self.seeds_max);
        self.seeds.start.saturating_add(most).max(self.seeds.end)
    }

    /// Analyzes the finished runs within the plan's seed range.
    #[must_use]
    pub fn judge(&self, known: &Worlds) -> Comparison {
        judge::judge(self, known, self.until(known), false)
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
        let names: Vec<String> = self.all_metrics().into_iter().map(|metric| metric.name).collect_vec();
        if names.is_empty() {
            return Ok(());
        }
        available::check_metrics(&self.candidates, self.seeds.clone(), &names)
    }

    /// Returns the number of seeds needed for every interval to reach `precision`, estimated from the first stage's
    /// variance.
    fn worlds_needed(&self, known: &Worlds, precision: f64) -> u64 {
        let first: Vec<u64> = self.seeds.clone().collect_vec();
        let mut most = first.len() as u64;
        for metric in &self.metrics {
            let has = |seed: &u64| {
                (0..self.candidates.len()).all(|own| known.values(&[*seed], own, &metric.name).is_some())
            };
            // If some runs lack the metric, scale up the number of seeds in proportion.
            let told: Vec<u64> = first.iter().copied().filter(has).collect_vec();
            let values = |candidate: usize| known.values(&told, candidate, &metric.name);
            let Some(base) = values(self.baseline).filter(|base| base.len() > 1) else { continue };
            let share = told.len() as f64 / first.len() as f64;
            let mean = base.iter().sum::<f64>() / base.len() as f64;
            for candidate in (0..self.candidates.len()).filter(|c| *c != self.baseline) {
                let Some(other) = values(candidate) else { continue };
                let differences: Vec<f64> = other.iter().zip(&base).map(|(a, b)| a - b).collect_vec();
                let pairs = stein_worlds(&differences, MARGIN * precision * mean.abs());
                most = most.max(libm::ceil(pairs as f64 / share) as u64);
            }
        }
        most
    }
}

/// Safety factor on the target precision, because later runs may vary more than the first stage.
const MARGIN: f64 = 0.95;

/// Pairs each candidate's scenario with its index, the form that a campaign takes.
pub(crate) fn variants(candidates: &[Candidate]) -> Vec<(usize, &Loaded)> {
    candidates.iter().enumerate().map(|(place, own)| (place, &own.loaded)).collect_vec()
}
