//! Coverage features of a run: how often each mark occurred, and which sequences of status changes occurred.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::fingerprint::content;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::sorted::{SortedMap, SortedSet};

/// Hash of one coverage feature of a run.
pub(super) type Trait = u64;

/// Returns a feature for each mark, with its count bucketed by power of two.
fn of_marks(marks: &IndexMap<String, u64>) -> SortedSet<Trait> {
    marks.iter().map(|(name, count)| content(&("mark", name, count.checked_ilog2()))).collect()
}

/// Returns the number of distinct mark features in `runs`, and the estimated probability that the next run shows a new
/// feature.
pub fn reached<'a>(runs: impl Iterator<Item = &'a IndexMap<String, u64>>) -> (usize, f64) {
    let mut seen = Seen::default();
    for marks in runs {
        seen.add(of_marks(marks));
    }
    (seen.count(), seen.chance_of_new())
}

/// Returns a run's features: its marks and each three consecutive status changes. Node ids are abstracted to "same node
/// or not".
pub(super) fn of(record: &Record) -> SortedSet<Trait> {
    let mut traits = of_marks(&record.marks);
    let changes = record.statuses.iter().filter(|change| change.at.0 > 0).collect_vec();
    for three in changes.windows(3) {
        let [a, b, c] = three else { continue };
        let same = (a.node == b.node, b.node == c.node, a.node == c.node);
        let steps = (a.epoch.cmp(&b.epoch) as i8, b.epoch.cmp(&c.epoch) as i8);
        traits.insert(content(&("status", &a.role, &b.role, &c.role, same, steps)));
    }
    traits
}

/// The coverage features seen so far, each with the number of runs that showed it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Seen {
    counts: SortedMap<Trait, u64>,
    runs: u64,
    /// For each run that found new features, the features that it found first.
    new: Vec<Vec<Trait>>,
}

impl Seen {
    /// Adds a run's features. Returns true if any feature is new.
    pub(super) fn add(&mut self, traits: SortedSet<Trait>) -> bool {
        self.runs += 1;
        let mut first = Vec::new();
        for own in traits {
            let count = self.counts.entry(own).or_insert(0);
            *count += 1;
            if *count == 1 {
                first.push(own);
            }
        }
        let is_new = !first.is_empty();
        if is_new {
            self.new.push(first);
        }
        is_new
    }

    /// Merges in the coverage of another hunt.
    pub(super) fn add_all(&mut self, other: Seen) {
        self.runs += other.runs;
        self.new.extend(other.new);
        for (own, count) in other.counts {
            *self.counts.entry(own).or_insert(0) += count;
        }
    }

    /// Returns the number of distinct features seen.
    pub(super) fn count(&self) -> usize {
        self.counts.len()
    }

    /// Returns the Good-Turing estimate of the probability that the next run shows a new feature: the fraction of runs
    /// with a feature unique to them.
    pub(super) fn chance_of_new(&self) -> f64 {
        let is_single = |own: &Trait| self.counts.get(own) == Some(&1);
        let alone = self.new.iter().filter(|first| first.iter().any(is_single)).count();
        alone as f64 / self.runs.max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use sim_core::sorted::SortedSet;

    use super::Seen;

    #[test]
    fn the_chance_of_something_new_falls_as_runs_repeat_each_other() {
        let mut seen = Seen::default();
        assert!(seen.add(SortedSet::from([1, 2])));
        assert_eq!(seen.chance_of_new(), 1.0);
        assert!(!seen.add(SortedSet::from([1, 2])));
        assert_eq!(seen.chance_of_new(), 0.0);
        assert!(seen.add(SortedSet::from([1, 3])));
        assert!((seen.chance_of_new() - 1.0 / 3.0).abs() < 1e-12);
        assert_eq!(seen.count(), 3);
    }
}
