//! The order of the shrinker's steps: the cheap reductions that remove the most come first, the long searches last.

use scenarios::runner::failure::oracle::FailureOracle;

use super::ShrinkProgress;
use super::causes::{Sweep, with_event_triggers};
use super::found::{Found, Weight, effort};
use super::passes::{COARSE, FINE, FIRST, FRUGAL, LAST, Pass, SETTINGS};
use super::reseed::{fewer_nodes, rehunt};
use super::robustness::{finalize_faults, most_robust_seed, robustness, with_slack};
use super::walk::{Form, Walker};

/// Maximum number of operations and faults for which the shrinker simplifies each individually.
const FINE_ENTRIES_MAX: u64 = 60;
/// Number of entries and excess epochs above which the shrinker looks for other runs to start from.
const ENTRIES_GOAL: u64 = 12;
/// Number of such searches in a row that may bring nothing.
const FRUITLESS_MAX: u32 = 3;
/// Effort after which one search gives up on its next improvement, in events.
const PATIENCE_MAX: u64 = 4_000_000;
/// Effort of all searches together, in events.
const EFFORT_MAX: u64 = 80_000_000;
/// Number of operations and faults above which costly runs get a walk.
const COSTLY_ENTRIES_GOAL: u64 = 8;
/// Number of costly runs after which the walk gives up on its next improvement, and on all.
const COSTLY_RUNS: (u64, u64) = (60, 240);

/// A shrink in progress.
pub(super) struct Shrinker<'s, 'a> {
    judge: &'s mut FailureOracle<'a>,
    walker: Walker,
    progress: Progress<'s>,
}

/// Reports steps and smaller runs.
struct Progress<'s> {
    report: &'s dyn Fn(ShrinkProgress<'_>),
    /// Weight of the last run reported.
    smallest: Weight,
}

impl<'s, 'a> Shrinker<'s, 'a> {
    pub(super) fn new(judge: &'s mut FailureOracle<'a>, report: &'s dyn Fn(ShrinkProgress<'_>)) -> Self {
        let progress = Progress { report, smallest: (u64::MAX, u64::MAX) };
        Shrinker { judge, walker: Walker::new(EFFORT_MAX), progress }
    }

    /// Returns the shrunk run and the number of other latencies with which it fails, or `None` if interrupted.
    pub(super) fn shrink(&mut self, mut start: Found) -> Option<(Found, usize)> {
        self.begin_step(0)?;
        self.apply(FIRST, &mut start);
        self.begin_step(1)?;
        let mut best = self.without_unneeded(start.clone());
        self.begin_step(2)?;
        if self.judge.is_costly {
            return self.finish_frugally(best);
        }
        self.focus(&start);
        if let Some(smaller) = fewer_nodes(self.judge, &start.scenario) {
            let other = self.without_unneeded(smaller.clone());
            if other.weight < best.weight {
                (start, best) = (smaller, other);
            }
        }
        if best.entries() > FINE_ENTRIES_MAX && !self.judge.is_long() && self.apply(SETTINGS, &mut best) {
            best = self.without_unneeded(best);
        }
        self.begin_step(3)?;
        best = self.walk_timeline(best);
        if !self.judge.is_aggregate {
            best = self.start_again(start, best);
        }
        best = self.simplified(best);
        if self.apply(LAST, &mut best) {
            best = self.simplified(best);
        }
        self.begin_step(4)?;
        self.made_robust(best)
    }

    /// Takes the remaining steps with a few hundred runs.
    fn finish_frugally(&mut self, mut best: Found) -> Option<(Found, usize)> {
        if let Some(smaller) = fewer_nodes(self.judge, &best.scenario) {
            best = self.without_unneeded(smaller);
        }
        self.begin_step(3)?;
        if best.entries() > COSTLY_ENTRIES_GOAL {
            self.walker = Walker::new(COSTLY_RUNS.1 * effort(best.weight.1));
            let is_large = |best: &Found| u64::from(best.entries() > COSTLY_ENTRIES_GOAL);
            let patience = |best: &Found| is_large(best) * COSTLY_RUNS.0 * effort(best.weight.1);
            let on_better = &mut |better: &Found| self.progress.offer(better);
            if let Some(better) = self.walker.walk(self.judge, (&best, Form::Timeline), &patience, on_better)
            {
                best = self.without_unneeded(better);
            }
        }
        if best.entries() <= ENTRIES_GOAL {
            self.apply(FRUGAL, &mut best);
        }
        self.begin_step(4)?;
        let survived = robustness(self.judge, &best.scenario, best.seed);
        (!self.judge.is_stopped()).then_some((best, survived))
    }

    /// Reports the start of a step. Returns `None` if shrinking is interrupted.
    fn begin_step(&self, step: usize) -> Option<()> {
        (!self.judge.is_stopped()).then(|| (self.progress.report)(ShrinkProgress::Step(step)))
    }

    /// Lets the oracle try scenarios with the seed of `found`, and with budgets that suit its length.
    fn focus(&mut self, found: &Found) {
        (self.judge.seed, self.judge.size) = (found.seed, found.weight.1);
    }

    /// Tries each pass once. Returns true if any pass changed the run.
    fn apply(&mut self, passes: &[Pass], found: &mut Found) -> bool {
        let mut is_changed = false;
        for pass in passes {
            self.focus(found);
            if self.judge.is_stopped() {
                return false;
            }
            let smaller = pass(self.judge, &found.scenario);
            if let Some(smaller) = smaller.and_then(|smaller| Found::of(self.judge, smaller, found.seed)) {
                (*found, is_changed) = (smaller, true);
                self.progress.offer(found);
            }
        }
        self.focus(found);
        is_changed
    }

    /// Removes the entries that the failure does not need with this seed.
    fn without_unneeded(&mut self, mut found: Found) -> Found {
        loop {
            let before = found.weight.0;
            // Another round pays only if this one removed much. The walk finds the rest for less.
            if !self.apply(COARSE, &mut found) || self.judge.is_long() || found.weight.0 * 5 > before * 4 {
                return found;
            }
        }
    }

    /// Edits the run's operations and faults at random until that no longer helps.
    fn walk_timeline(&mut self, found: Found) -> Found {
        let is_aggregate = self.judge.is_aggregate;
        let patience = |best: &Found| patience(best, is_aggregate);
        let on_better = &mut |better: &Found| self.progress.offer(better);
        self.walker.walk(self.judge, (&found, Form::Timeline), &patience, on_better).unwrap_or(found)
    }

    /// While `best` is large, searches for other runs of `start` that fail sooner, and shrinks those. How far a run
    /// shrinks depends much on its story, so several short attempts get further than one long attempt.
    fn start_again(&mut self, mut start: Found, mut best: Found) -> Found {
        let mut fruitless = 0;
        while best.removable() > ENTRIES_GOAL && fruitless < FRUITLESS_MAX && !self.walker.is_exhausted() {
            fruitless += 1;
            let on_better = &mut |better: &Found| self.progress.offer(better);
            let sooner = self.walker.walk(self.judge, (&start, Form::Plan), &|_| PATIENCE_MAX, on_better);
            let hunt = || rehunt(self.judge, &start, self.walker.delegate(PATIENCE_MAX), PATIENCE_MAX / 2);
            let other = sooner.or_else(hunt);
            // Without a new start, go on with the best run.
            let next = other.map_or_else(
                || best.clone(),
                |other| {
                    start = other.clone();
                    self.without_unneeded(other)
                },
            );
            let next = self.walk_timeline(next);
            if next.weight.0 < best.weight.0 {
                (best, fruitless) = (next, 0);
            }
        }
        best
    }

    /// Simplifies the settings, the faults and the times. That can make more entries unnecessary.
    fn simplified(&mut self, mut found: Found) -> Found {
        loop {
            let before = found.weight.0;
            self.apply(COARSE, &mut found);
            if self.judge.is_long() {
                return found;
            }
            // Nobody reads many entries one by one, so only lower numeric settings. A smaller snapshot threshold, for
            // example, can make most operations unnecessary.
            let passes = if found.entries() > FINE_ENTRIES_MAX { SETTINGS } else { FINE };
            if !self.apply(passes, &mut found) {
                return found;
            }
            self.apply(COARSE, &mut found);
            if found.weight.0 >= before {
                self.apply(passes, &mut found);
                return found;
            }
        }
    }

    /// Lets the run fail with as many other latencies as possible, and returns their number.
    fn made_robust(&mut self, found: Found) -> Option<(Found, usize)> {
        self.focus(&found);
        let scenario = with_event_triggers(self.judge, &found.scenario, Sweep::OneByOne);
        let scenario = with_slack(self.judge, &scenario);
        self.judge.seed = most_robust_seed(self.judge, &scenario);
        // This sweep comes last, because its triggers are harder to read.
        let scenario = with_event_triggers(self.judge, &scenario, Sweep::Together);
        let scenario = finalize_faults(self.judge, scenario);
        // Only a nondeterministic model can pass now. The caller detects that when it confirms the run.
        let found = Found::of(self.judge, scenario, self.judge.seed).unwrap_or(found);
        let survived = robustness(self.judge, &found.scenario, found.seed);
        (!self.judge.is_stopped()).then_some((found, survived))
    }
}

impl Progress<'_> {
    /// Reports `found` if it is the smallest run so far.
    fn offer(&mut self, found: &Found) {
        if found.weight < self.smallest {
            self.smallest = found.weight;
            (self.report)(ShrinkProgress::Smaller(&found.scenario));
        }
    }
}

/// Returns the effort, in events, after which a walk gives up on improving `best`. The more entries and epochs a run
/// has, the less likely it is that all are necessary, and the harder it is to remove one.
fn patience(best: &Found, is_aggregate: bool) -> u64 {
    let entries = best.removable().min(FINE_ENTRIES_MAX);
    let runs = entries * if is_aggregate { 25 } else { 100 + 20 * entries };
    (runs * effort(best.weight.1)).min(PATIENCE_MAX)
}
