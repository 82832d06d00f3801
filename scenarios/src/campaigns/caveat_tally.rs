//! The caveats of many runs, each with the runs and the candidates that have it.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::format::schema::Scenario;
use crate::runner::caveats::Caveat;
use crate::runner::verdicts::faults;
use crate::runner::verdicts::rule::is_enough;

/// Maximum number of candidates that a sentence names.
const LABELS_MAX: usize = 3;

/// The distinct caveats of a campaign, in order of first occurrence.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaveatTally {
    entries: Vec<Entry>,
    runs: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    /// The caveat of the first run that has it. It names at most one fault or service.
    caveat: Caveat,
    /// The seed of that run.
    seed: u64,
    runs: u64,
    /// The labels of the candidates that have it. Empty if there is only one scenario.
    candidates: Vec<String>,
}

impl CaveatTally {
    /// Counts one run.
    pub fn add(&mut self, seed: u64, candidate: Option<&str>, caveats: &[Caveat]) {
        self.runs += 1;
        for caveat in caveats.iter().flat_map(Caveat::split) {
            let candidates = candidate.into_iter().map(String::from).collect();
            self.add_entry(Entry { caveat, seed, runs: 1, candidates });
        }
    }

    /// Adds a caveat of the study as a whole, after its runs. `seed` is that of the first.
    pub fn add_to_all(&mut self, seed: u64, caveat: Caveat) {
        self.entries.push(Entry { caveat, seed, runs: self.runs, candidates: Vec::new() });
    }

    #[must_use]
    pub fn contains(&self, caveat: &Caveat) -> bool {
        self.entries.iter().any(|entry| entry.caveat == *caveat)
    }

    #[must_use]
    pub fn has_policy_error(&self) -> bool {
        self.entries.iter().any(|entry| entry.caveat.is_policy_error())
    }

    /// Returns the caveats that leave too few runs for a pass.
    pub fn of_too_many_runs(&self) -> impl Iterator<Item = &Caveat> {
        let runs = self.whole_runs();
        let is_common = move |entry: &&Entry| !is_enough(runs.saturating_sub(entry.runs), runs);
        self.entries.iter().filter(is_common).map(|entry| &entry.caveat)
    }

    /// A run that a limit has cut short says nothing of what it has tested.
    fn whole_runs(&self) -> u64 {
        let cut_short = self.entries.iter().find(|entry| matches!(entry.caveat, Caveat::Limit { .. }));
        self.runs - cut_short.map_or(0, |entry| entry.runs)
    }

    /// Returns the caveats of the faults that no run has tested, which make a pass unknown. All runs must have the
    /// faults of `scenario`.
    #[must_use]
    pub fn untested_faults(&self, scenario: &Scenario) -> Vec<Caveat> {
        faults::untested(
            scenario,
            self.entries.iter().map(|entry| (&entry.caveat, entry.runs)),
            self.whole_runs(),
        )
    }

    /// Drops the doubts, for a result whose verdict states them. Also drops the misses of faults that are left to chance.
    #[must_use]
    pub fn without_doubts(mut self, scenario: &Scenario) -> CaveatTally {
        let untested: Vec<Caveat> = self.untested_faults(scenario).iter().flat_map(Caveat::split).collect();
        self.entries.retain(|entry| {
            !entry.caveat.is_doubt()
                && entry.caveat.clone().without_chance_faults(scenario).is_some()
                && !untested.iter().any(|doubt| doubt.is_like(&entry.caveat))
        });
        self
    }

    /// Drops the doubts about checks, for a study that judges a metric.
    #[must_use]
    pub fn without_checks(mut self) -> CaveatTally {
        self.entries.retain(|entry| !entry.caveat.is_doubt() && entry.caveat != Caveat::NoCheck);
        self
    }

    /// Drops the caveats that a hunt's own faults and settings cause, unless most runs have them.
    #[must_use]
    pub fn without_chaos(mut self) -> CaveatTally {
        self.entries.retain(|entry| !entry.caveat.comes_with_chaos() || 2 * entry.runs > self.runs);
        self
    }

    /// Drops the caveats that bear only on metrics, or on single faults among many.
    #[must_use]
    pub fn of_verdicts(mut self) -> CaveatTally {
        self.entries
            .retain(|entry| !entry.caveat.comes_with_chaos() || entry.caveat == Caveat::NoReadAfterWrite);
        self.without_chaos()
    }

    /// Drops the caveats about faults, for a study whose user has not written them.
    #[must_use]
    pub fn without_faults(mut self) -> CaveatTally {
        self.entries.retain(|entry| entry.caveat.clone().of_first_faults(0).is_some());
        self
    }

    /// Keeps only the caveats about faults.
    #[must_use]
    pub fn of_faults(mut self) -> CaveatTally {
        self.entries.retain(|entry| entry.caveat.clone().of_first_faults(0).is_none());
        self
    }

    /// Drops the caveats about unknown numbers, for a study that has tried their ranges.
    #[must_use]
    pub fn without_assumptions(mut self) -> CaveatTally {
        self.entries.retain(|entry| !matches!(entry.caveat, Caveat::Assumed { .. }));
        self
    }

    /// Drops a caveat that the caller expects.
    #[must_use]
    pub fn without(mut self, caveat: &Caveat) -> CaveatTally {
        self.entries.retain(|entry| entry.caveat != *caveat);
        self
    }

    /// Counts the runs of another tally, which come later.
    pub fn merge(&mut self, other: CaveatTally) {
        self.runs += other.runs;
        other.entries.into_iter().for_each(|entry| self.add_entry(entry));
    }

    fn add_entry(&mut self, new: Entry) {
        let Some(known) = self.entries.iter_mut().find(|known| known.caveat.is_like(&new.caveat)) else {
            return self.entries.push(new);
        };
        known.runs += new.runs;
        for candidate in new.candidates {
            if !known.candidates.contains(&candidate) {
                known.candidates.push(candidate);
            }
        }
    }

    /// Joins the entries of one kind that hold for all runs, and those that hold for some. Each result has the most
    /// runs of its parts, and whether a part has fewer.
    fn joined(&self) -> Vec<(Entry, bool)> {
        let mut joined: Vec<(Entry, bool)> = Vec::new();
        for entry in &self.entries {
            let absorbs = |known: &mut Entry| {
                (known.runs == self.runs) == (entry.runs == self.runs)
                    && known.candidates == entry.candidates
                    && known.caveat.absorb(&entry.caveat)
            };
            match joined.iter_mut().find_map(|pair| absorbs(&mut pair.0).then_some(pair)) {
                Some((known, varies)) => {
                    *varies |= known.runs != entry.runs;
                    known.runs = known.runs.max(entry.runs);
                }
                None => joined.push((entry.clone(), false)),
            }
        }
        joined
    }

    /// Returns one sentence for each caveat.
    #[must_use]
    pub fn sentences(&self) -> Vec<String> {
        let sentence = |(Entry { caveat, seed, runs, candidates }, varies): &(Entry, bool)| {
            let each = if *varies { "each in up to" } else { "in" };
            let whose = match candidates.len() {
                _ if *runs == self.runs => String::new(),
                0 => String::new(),
                1..=LABELS_MAX => format!("{}: ", candidates.join("; ")),
                count => format!("{} and {} more candidates: ", candidates[0], count - 1),
            };
            match caveat {
                Caveat::NoCheck | Caveat::OnlyAssertions | Caveat::Setting(_) | Caveat::Assumed { .. } => {
                    format!("{whose}{caveat}")
                }
                _ => format!("{whose}{caveat} ({each} {runs} of {} runs, first with seed {seed})", self.runs),
            }
        };
        self.joined().iter().map(sentence).collect()
    }

    /// Returns the value of the key `caveats` in a campaign's JSON document.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let entry = |Entry { caveat, seed, runs, candidates }: &Entry| {
            let mut value = caveat.to_json();
            (value["seed"], value["runs"], value["candidates"]) =
                (json!(seed), json!(runs), json!(candidates));
            value
        };
        self.joined().iter().map(|(joined, _)| entry(joined)).collect()
    }
}
