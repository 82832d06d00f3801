//! What a run did, as a set of traits: how often each mark was made, and which changes of status followed each other.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::fingerprint::content;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::sorted::{SortedMap, SortedSet};

/// A trait of a run, by its hash.
pub(super) type Trait = u64;

/// How often each mark was made, told apart by the order of magnitude.
fn of_marks(marks: &IndexMap<String, u64>) -> SortedSet<Trait> {
    marks.iter().map(|(name, count)| content(&("mark", name, count.checked_ilog2()))).collect()
}

/// How many behaviours runs with these marks showed, and the chance that the next shows a new one.
pub fn reached<'a>(runs: impl Iterator<Item = &'a IndexMap<String, u64>>) -> (usize, f64) {
    let mut seen = Seen::default();
    for marks in runs {
        seen.add(of_marks(marks));
    }
    (seen.count(), seen.chance_of_new())
}

/// The traits of a run. Nodes are told apart only from each other.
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

/// All traits seen so far, each with how many runs had it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Seen {
    counts: SortedMap<Trait, u64>,
    runs: u64,
    /// The traits of each run that had one that was new then.
    new: Vec<Vec<Trait>>,
}

impl Seen {
    /// Adds a run; whether it had a trait that no other had before.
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

    /// Adds the runs of another hunt.
    pub(super) fn add_all(&mut self, other: Seen) {
        self.runs += other.runs;
        self.new.extend(other.new);
        for (own, count) in other.counts {
            *self.counts.entry(own).or_insert(0) += count;
        }
    }

    /// How many traits were seen.
    pub(super) fn count(&self) -> usize {
        self.counts.len()
    }

    /// The chance that the next run shows a new trait, as Good and Turing estimate it: the share of runs with a trait that no other
    /// run has.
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
