//! Counts the runs that showed each feature: a state or an event that tells whether a run did something new.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::env::fingerprint::content_hash;

/// Hash of one coverage feature of a run.
pub type Feature = u64;

/// Returns a feature for each mark, with its count bucketed by power of two.
pub(crate) fn mark_features(marks: &IndexMap<String, u64>) -> BTreeSet<Feature> {
    marks.iter().map(|(name, count)| content_hash(&("mark", name, count.checked_ilog2()))).collect()
}

/// The coverage features seen so far, each with the number of runs that showed it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Coverage {
    counts: BTreeMap<Feature, u64>,
    runs: u64,
    /// For each run that found new features, the features that no earlier run had.
    new: Vec<Vec<Feature>>,
}

impl Coverage {
    /// Adds a run's features, which must be distinct.
    pub fn add(&mut self, run_features: impl IntoIterator<Item = Feature>) {
        self.runs += 1;
        let mut first = Vec::new();
        for feature in run_features {
            let count = self.counts.entry(feature).or_insert(0);
            *count += 1;
            if *count == 1 {
                first.push(feature);
            }
        }
        if !first.is_empty() {
            self.new.push(first);
        }
    }

    /// Returns the number of runs that showed a feature.
    pub fn runs_with(&self, feature: Feature) -> u64 {
        self.counts.get(&feature).copied().unwrap_or(0)
    }

    /// Merges in the coverage of another hunt.
    pub fn merge(&mut self, other: Coverage) {
        self.runs += other.runs;
        self.new.extend(other.new);
        for (feature, count) in other.counts {
            *self.counts.entry(feature).or_insert(0) += count;
        }
    }

    /// Returns the number of distinct features seen.
    pub fn count(&self) -> usize {
        self.counts.len()
    }

    /// Returns the Good-Turing estimate of the probability that the next run shows a new feature: the fraction of runs
    /// with a feature unique to them.
    pub fn chance_of_new(&self) -> f64 {
        let is_single = |feature: &Feature| self.counts.get(feature) == Some(&1);
        let alone = self.new.iter().filter(|first| first.iter().any(is_single)).count();
        alone as f64 / self.runs.max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::Coverage;

    #[test]
    fn the_chance_of_something_new_falls_as_runs_repeat_each_other() {
        let mut seen = Coverage::default();
        seen.add([1, 2]);
        assert_eq!(seen.chance_of_new(), 1.0);
        seen.add([1, 2]);
        assert_eq!(seen.chance_of_new(), 0.0);
        seen.add([1, 3]);
        assert!((seen.chance_of_new() - 1.0 / 3.0).abs() < 1e-12);
        assert_eq!((seen.count(), seen.runs_with(1), seen.runs_with(3)), (3, 3, 1));
    }
}
