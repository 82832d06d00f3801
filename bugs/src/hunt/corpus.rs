//! Keeps a run for each feature, and chooses the moments from which a hunt continues.
//!
//! A feature is likelier to be chosen if few runs have shown it, if few runs have started from it, and if its run is
//! cheap. The search thus moves on from a feature once it is common, or has led nowhere.

use std::collections::BTreeMap;
use std::sync::Arc;

use scenarios::campaigns::coverage::{Coverage, Feature};
use sim_core::collections::FxIndexMap;
use sim_core::records::Record;
use sim_core::{Rng, SimDuration};

use super::draws::Weighted;
use super::states::Moment;
use super::trial::Trial;

/// Maximum number of features with a run. The least promising ones give way.
const ENTRIES_MAX: usize = 2048;
/// The cost of setting up and checking a run, in events.
const RUN_EVENTS: u64 = 500;

/// A moment of an earlier run.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) trial: Arc<Trial>,
    pub(super) at: SimDuration,
    /// Name of the node that had just taken a step, unless the cluster is too large for names.
    pub(super) node: Option<String>,
    /// The run's cost, in events.
    cost: u64,
    /// Number of runs derived from this feature.
    derived: u64,
}

/// The earlier runs of a hunt, by feature.
#[derive(Debug, Default)]
pub(super) struct Corpus {
    /// The number of events that any run is charged. A run in which faults stop all work is no bargain.
    events_min: u64,
    entries: BTreeMap<Feature, Entry>,
    schedule: Weighted<Feature>,
}

impl Corpus {
    pub(super) fn new(events_min: u64) -> Corpus {
        Corpus { events_min, ..Corpus::default() }
    }

    /// Makes a run the entry of its features, where it is the first or the cheapest. An entry that runs were derived
    /// from also gives way to a dearer run, whose settings may allow what its own did not.
    pub(super) fn add(&mut self, trial: Trial, record: &Record, features: &FxIndexMap<Feature, Moment>) {
        let (trial, cost) = (Arc::new(trial), RUN_EVENTS + record.events.max(self.events_min));
        // No fault can follow a moment after the fault phase.
        for (feature, moment) in features.iter().filter(|(_, moment)| moment.at < trial.scenario.run.duration)
        {
            let known = self.entries.get(feature);
            let derived = known.map_or(0, |known| known.derived);
            if known.is_none_or(|known| cost < known.cost.saturating_mul(1 + derived.min(1))) {
                let node = record.nodes.get(moment.node.index()).map(|node| node.name.clone());
                self.entries
                    .insert(*feature, Entry { trial: trial.clone(), at: moment.at, node, cost, derived });
            }
        }
    }

    /// Counts a run that was derived from the entry of `feature`.
    pub(super) fn count_derived(&mut self, feature: Feature) {
        self.entries.entry(feature).and_modify(|entry| entry.derived += 1);
    }

    /// Sets the probabilities for the next round.
    pub(super) fn reschedule(&mut self, seen: &Coverage) {
        let weigh = |(feature, entry): (&Feature, &Entry)| {
            (*feature, 1.0 / ((seen.runs_with(*feature) + entry.derived) as f64 * entry.cost as f64))
        };
        let mut weights: Vec<_> = self.entries.iter().map(weigh).collect();
        if weights.len() > ENTRIES_MAX {
            weights.sort_by(|a, b| b.1.total_cmp(&a.1));
            weights.drain(ENTRIES_MAX..).for_each(|(feature, _)| drop(self.entries.remove(&feature)));
        }
        self.schedule = Weighted::new(weights.into_iter());
    }

    pub(super) fn draw(&self, rng: &mut Rng) -> Option<(Feature, &Entry)> {
        let feature = self.schedule.draw(rng)?;
        Some((*feature, self.entries.get(feature)?))
    }
}
