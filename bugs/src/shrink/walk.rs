//! A random walk among failing runs, towards smaller ones.
//!
//! Removing entries gets stuck when each removal shifts the rest of the run. The walk tries random edits instead, and
//! moves to any variant that fails and is no larger. Steps between runs of equal size matter: a variant that fails
//! with many seeds is reached more often, and it also survives more reductions.
//!
//! The walk measures its effort in events, and takes the first acceptable variant in the order of their numbers. Its
//! result therefore depends on neither the threads nor the clock.

use std::sync::OnceLock;

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::parallel::par_find_first;
use sim_core::Rng;
use sim_core::faults::intervention::Change;

use super::edits::{TimelineEditor, edit_plan};
use super::found::{Found, effort};

/// Effort of a batch of variants that may run in parallel, in events. The walk checks its limits between batches.
const BATCH_EFFORT: u64 = 200_000;
/// Minimum and maximum number of variants in a batch.
const BATCH_SIZE: (u64, u64) = (4, 128);

/// The form of a run that a walk edits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// The scenario with its repeating faults and its workload.
    Plan,
    /// The list of the run's operations and faults.
    Timeline,
}

/// The state that all walks of one shrink share.
pub(super) struct Walker {
    /// Number of the next variant, which is the key of its random draws.
    next: u64,
    /// Effort that the walks may still spend, in events.
    effort_left: u64,
}

/// A function that draws a variant of a run, as a scenario and a seed.
type Edit<'a> = dyn Fn(&mut Rng) -> (Scenario, u64) + Sync + 'a;

impl Walker {
    pub(super) fn new(effort: u64) -> Walker {
        Walker { next: 0, effort_left: effort }
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.effort_left == 0
    }

    /// Counts the effort of a search that is no walk, and returns a seed for it that no earlier search had.
    pub(super) fn delegate(&mut self, effort: u64) -> u64 {
        self.spend(effort);
        self.next += 1;
        Rng::from_key(self.next).below(1_000_000)
    }

    /// Walks from `start` until it has not removed a tenth of the entries within the effort that `patience` returns.
    /// Returns the best run, or `None` if none is better than `start`. Reports each improvement to `on_better`.
    pub(super) fn walk(
        &mut self,
        judge: &mut FailureOracle<'_>,
        (start, form): (&Found, Form),
        patience: &dyn Fn(&Found) -> u64,
        on_better: &mut dyn FnMut(&Found),
    ) -> Option<Found> {
        let (mut current, mut best) = (start.clone(), None);
        let mut gives_up_at = self.effort_left.saturating_sub(patience(start));
        let mut milestone = start.weight.0;
        loop {
            judge.size = current.weight.1;
            let record = best.as_ref().unwrap_or(start);
            let editor = (form == Form::Timeline).then(|| TimelineEditor::of(judge, &current));
            self.spend(effort(current.weight.1));
            let edit = |rng: &mut Rng| match &editor {
                Some(editor) => editor.edit(rng),
                None => edit_plan(&current, rng),
            };
            let mut next = None;
            while next.is_none() {
                if self.effort_left <= gives_up_at || judge.is_stopped() {
                    return best;
                }
                next = self.step(judge, &edit, record);
            }
            current = next?;
            if is_better(&current, record) {
                on_better(&current);
                if current.weight.0 <= milestone.saturating_sub((milestone / 10).max(1)) {
                    milestone = current.weight.0;
                    gives_up_at = self.effort_left.saturating_sub(patience(&current));
                }
                best = Some(current.clone());
            }
        }
    }

    /// Tries a batch of variants. Returns the first that fails and is acceptable in comparison with `best`.
    fn step(&mut self, judge: &FailureOracle<'_>, edit: &Edit<'_>, best: &Found) -> Option<Found> {
        let events = best.weight.1;
        let count_max = if judge.is_costly { BATCH_SIZE.0 } else { BATCH_SIZE.1 };
        let count = (BATCH_EFFORT / effort(events)).clamp(BATCH_SIZE.0, count_max) as usize;
        let events_max = (4 * effort(events)).min(judge.events_max);
        let results: Vec<OnceLock<(u64, Option<Found>)>> = (0..count).map(|_| OnceLock::new()).collect();
        let attempt = |index: usize| {
            let (scenario, seed) = edit(&mut Rng::from_key(self.next + index as u64));
            let Some(outcome) = judge.outcome(&scenario, seed, events_max) else { return (0, None) };
            let events = outcome.record.events;
            let found = judge.is_reproduced(&outcome).then(|| Found::new(judge, scenario, seed, outcome));
            (events, found.filter(|found| is_acceptable(found, best)))
        };
        let first = par_find_first((0..count).collect(), |index| {
            results[*index].get_or_init(|| attempt(*index)).1.is_some()
        });
        // Other threads may have run later variants, which must not count.
        let tried = results.into_iter().take(first.map_or(count, |index| index + 1));
        let mut last = None;
        for (events, found) in tried.filter_map(OnceLock::into_inner) {
            self.next += 1;
            self.spend(effort(events));
            last = found;
        }
        last
    }

    fn spend(&mut self, effort: u64) {
        self.effort_left = self.effort_left.saturating_sub(effort);
    }
}

/// Returns whether the walk may move to `found`: it has fewer entries than `best`, or as many and is not much longer.
fn is_acceptable(found: &Found, best: &Found) -> bool {
    found.weight.0 < best.weight.0 || (found.weight.0 == best.weight.0 && found.end <= best.end.times(1.5))
}

/// Returns whether `found` has fewer entries than `best`, or as many and is easier to read: it has fewer changes of
/// the seed, has fewer clients or is much shorter.
fn is_better(found: &Found, best: &Found) -> bool {
    let size = |Found { scenario, weight, .. }: &Found| {
        let reseeds = scenario.interventions.iter().filter(|change| matches!(change, Change::Reseed { .. }));
        (weight.0, reseeds.count(), scenario.clients.iter().map(|group| group.count).sum::<u32>())
    };
    size(found) < size(best) || (size(found) == size(best) && found.end < best.end.times(0.6))
}
