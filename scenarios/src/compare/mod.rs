//! The paired comparison: the same worlds under each candidate, and what can be said of the differences.
//!
//! Every candidate runs on the same seeds. Keyed random streams give each the same arrivals, service times, latencies
//! and faults, so what all suffer alike cancels (common random numbers). [`mod@file`] reads a comparison that is written down,
//! [`grid`] makes the candidates, [`available`] looks for the metrics, a campaign runs the worlds, [`judge`] says what follows,
//! [`words`] in sentences, [`gate`] for scripts.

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

/// What to compare, and how thoroughly.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The candidates; at least two.
    pub candidates: Vec<Candidate>,
    /// Which of them the others are held against.
    pub baseline: usize,
    /// The metrics that matter; all of them if empty.
    pub metrics: Vec<Metric>,
    /// Bounds that the choice must keep; with them the first metric decides among those that do.
    pub bounds: Vec<Requirement>,
    /// The seeds: with `precision`, those of the first stage.
    pub seeds: std::ops::Range<u64>,
    /// The half-width of every interval, as a share of the baseline's mean, that is to be reached.
    pub precision: Option<f64>,
    /// Where seeds stop being added.
    pub seeds_max: u64,
    /// Which part of the seeds is run here.
    pub part: Part,
    /// The share by which a candidate may be worse than the best if it is smaller or costs less.
    pub margin: f64,
}

impl Plan {
    /// The seeds of a shard within a range. The first stage of a run that stops by itself belongs to every shard, since all
    /// of it decides how many seeds there are.
    pub(crate) fn seeds_of(&self, part: Part, range: Range<u64>) -> Seeds {
        let is_first_stage = self.precision.is_some() && range == self.seeds;
        let part = if is_first_stage { Part::WHOLE } else { part };
        Seeds::of(part, self.seeds.start, range)
    }

    /// Runs the worlds and judges them. A campaign that is stopped ends early with what is finished.
    pub fn run(&self, campaign: &mut Campaign) -> (Comparison, Worlds) {
        let mut known = Worlds::default();
        let variants = variants(&self.candidates);
        known.extend(campaign.run(&variants, &self.seeds_of(self.part, self.seeds.clone())));
        let mut until = self.seeds.end;
        if !campaign.is_stopped() {
            until = self.until(&known);
            known.extend(campaign.run(&variants, &self.seeds_of(self.part, self.seeds.end..until)));
        }
        // Seeds that never ran are not looked for.
        let until = until.min(known.end().max(self.seeds.start));
        (judge::judge(self, &known, until, campaign.is_stopped()), known)
    }

    /// Where the seeds end: with a precision, what is known of the first stage says.
    #[must_use]
    pub fn until(&self, known: &Worlds) -> u64 {
        let Some(precision) = self.precision else { return self.seeds.end };
        let most = self.worlds_needed(known, precision).min(self.seeds_max);
        self.seeds.start.saturating_add(most).max(self.seeds.end)
    }

    /// Judges what is known of the plan's own seeds.
    #[must_use]
    pub fn judge(&self, known: &Worlds) -> Comparison {
        judge::judge(self, known, self.until(known), false)
    }

    /// The metrics that matter, then those of the bounds, each once.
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

    /// Whether the plan's metrics are there, by one world of each candidate run for it.
    ///
    /// # Errors
    /// A metric that none of them has, with the nearest that there is.
    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        let names: Vec<String> = self.all_metrics().into_iter().map(|metric| metric.name).collect_vec();
        if names.is_empty() {
            return Ok(());
        }
        available::check_metrics(&self.candidates, self.seeds.clone(), &names)
    }

    /// How many worlds every interval of interest needs, from the variance of the first stage alone.
    fn worlds_needed(&self, known: &Worlds, precision: f64) -> u64 {
        let first: Vec<u64> = self.seeds.clone().collect_vec();
        let mut most = first.len() as u64;
        for metric in &self.metrics {
            let has = |seed: &u64| {
                (0..self.candidates.len()).all(|own| known.values(&[*seed], own, &metric.name).is_some())
            };
            // Where some worlds lack the metric, as many more are needed as their share takes away.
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

/// So much narrower than asked for is aimed at, since all worlds may vary more than the first stage's.
const MARGIN: f64 = 0.95;

/// The candidates as a campaign runs them: by their places.
pub(crate) fn variants(candidates: &[Candidate]) -> Vec<(usize, &Loaded)> {
    candidates.iter().enumerate().map(|(place, own)| (place, &own.loaded)).collect_vec()
}
