//! A world: what `compare`, `sweep` and `metastable` keep of a run; and the table of them by seed and candidate.

use serde::{Deserialize, Serialize};
use sim_core::sorted::SortedMap;

use super::Kept;
use crate::limits::CHECK;
use crate::options::metric::MARK;
use crate::run::Outcome;

/// Which world: a seed under a candidate. Ordered by seed first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WorldKey {
    /// The seed.
    pub seed: u64,
    /// The candidate's place in the plan.
    pub candidate: usize,
}

/// What is kept of a world.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct World {
    /// The run's fingerprint.
    pub fingerprint: String,
    /// The worst verdict, or `panic`.
    pub verdict: String,
    /// Whether it is what the scenario expects of a run.
    pub as_expected: bool,
    /// The metrics. Every number is finite.
    pub metrics: SortedMap<String, f64>,
    /// What a panic said that ended the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub panic: Option<String>,
    /// Which limit ended the run, and how to set another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
}

/// What the names of metrics begin with that are told from those that begin with the other.
pub(crate) const ERROR_RATE: &str = "error_rate";
pub(crate) const AVAILABILITY: &str = "availability";

impl World {
    /// Whether a check failed, whatever the scenario expects.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.verdict == "fail"
    }

    /// The value of a metric. A mark that was not made was made 0 times, unless the world panicked; the rate of errors is
    /// what is left of the availability.
    #[must_use]
    pub fn value(&self, metric: &str) -> Option<f64> {
        if let Some(part) = metric.strip_prefix(ERROR_RATE) {
            return self.metrics.get(&format!("{AVAILABILITY}{part}")).map(|answered| 1.0 - answered);
        }
        let none = (metric.starts_with(MARK) && !self.metrics.is_empty()).then_some(0.0);
        self.metrics.get(metric).copied().or(none)
    }
}

impl Kept for World {
    fn of(outcome: Outcome) -> World {
        let verdict = outcome.verdict().to_string();
        let marks = outcome.record.marks.iter().map(|(name, count)| (format!("{MARK}{name}"), *count as f64));
        let metrics = outcome.metrics.iter().filter(|(_, v)| v.is_finite()).map(|(k, v)| (k.clone(), *v));
        let limit = outcome.checks.iter().find(|check| check.name == CHECK).map(|check| check.detail.clone());
        World {
            fingerprint: outcome.record.fingerprint.to_string(),
            verdict,
            as_expected: outcome.as_expected,
            metrics: metrics.chain(marks).collect(),
            panic: None,
            limit,
        }
    }

    fn panicked(message: String) -> World {
        World {
            fingerprint: String::new(),
            verdict: "panic".into(),
            as_expected: false,
            metrics: SortedMap::new(),
            panic: Some(message),
            limit: None,
        }
    }

    fn is_failure(&self) -> bool {
        !self.as_expected
    }
}

/// Finished worlds, in the order of seeds and candidates whatever the threads did.
#[derive(Clone, Debug, Default)]
pub struct Worlds {
    table: SortedMap<WorldKey, World>,
}

impl Worlds {
    /// Whether this world is known.
    #[must_use]
    pub fn contains(&self, key: WorldKey) -> bool {
        self.table.contains_key(&key)
    }

    /// A world.
    #[must_use]
    pub fn get(&self, key: WorldKey) -> Option<&World> {
        self.table.get(&key)
    }

    /// Adds finished worlds.
    pub fn extend(&mut self, more: Vec<(WorldKey, World)>) {
        self.table.extend(more);
    }

    /// The seed after the greatest that is known: what follows it has not run.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.table.last_key_value().map_or(0, |(key, _)| key.seed.saturating_add(1))
    }

    /// The worlds that panicked, each with its message.
    pub fn panics(&self) -> impl Iterator<Item = (WorldKey, &str)> {
        self.table.iter().filter_map(|(key, world)| Some((*key, world.panic.as_deref()?)))
    }

    /// The worlds that a limit ended, each with its words.
    pub fn limited(&self) -> impl Iterator<Item = (WorldKey, &str)> {
        self.table.iter().filter_map(|(key, world)| Some((*key, world.limit.as_deref()?)))
    }

    /// A candidate's values of a metric, by seed; `None` if a world lacks it.
    #[must_use]
    pub fn values(&self, seeds: &[u64], candidate: usize, metric: &str) -> Option<Vec<f64>> {
        seeds.iter().map(|&seed| self.get(WorldKey { seed, candidate })?.value(metric)).collect()
    }
}
