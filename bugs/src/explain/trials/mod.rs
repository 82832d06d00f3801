//! Tests whether a failure needs a fact, by changing that one thing in the failing run.
//!
//! An `experiment` makes one or more trials. A trial applies one of the `edits`, has the `runner` repeat the run, and asks
//! `failure` whether this very failure is gone. If it is, the `control` decides whether that means anything.

mod control;
mod delays;
mod edits;
mod experiment;
mod failure;
mod runner;
mod settings;

use super::index::Index;
pub use control::Control;
use control::Controls;
use edits::Pair;
pub use edits::{Crashes, Edit, SETTLING, Softer, remove_line};
pub use experiment::{Experiment, Tested, Verdict};
pub use failure::{Failure, TrialResult};
pub use runner::Budget;
use runner::Runner;
pub use settings::{Alteration, SettingEdit};

/// A trial that has taken place.
pub struct Made<'a> {
    pub edit: Edit<'a>,
    pub pair: Pair,
    pub result: TrialResult,
    pub control: Option<Control>,
}

pub struct Trials<'a> {
    runner: Runner<'a>,
    controls: Controls,
    log: Vec<Made<'a>>,
}

impl<'a> Trials<'a> {
    pub fn new(
        run: &'a Index<'a>,
        failure: Failure,
        budget: Budget,
        goes_on: &'a dyn Fn(Budget) -> bool,
    ) -> Trials<'a> {
        let runner = Runner::new(run, failure, budget, goes_on);
        Trials { runner, controls: Controls::default(), log: Vec::new() }
    }

    pub fn make(&mut self, experiment: &Experiment<'a>) -> Tested {
        experiment::make(self, experiment)
    }

    pub fn log(&self) -> &[Made<'a>] {
        &self.log
    }

    pub fn failure(&self) -> &Failure {
        &self.runner.failure
    }

    pub fn spent(&self) -> Budget {
        self.runner.spent
    }

    /// Returns whether the budget has prevented a run.
    pub fn is_exhausted(&self) -> bool {
        self.runner.is_exhausted
    }

    /// Makes a trial, unless the log has it. Returns its index there, or `None` if it cannot take place.
    fn attempt(&mut self, edit: Edit<'a>) -> Option<usize> {
        let pair = edit.apply(&mut self.runner).filter(|pair| pair.changed != pair.base)?;
        if let Some(known) = self.log.iter().position(|made| made.pair.changed == pair.changed) {
            return Some(known);
        }
        let mut result = self.runner.fate(&pair.changed)?;
        let mut control = None;
        if result.is_cure() {
            let counts = self.controls.compare(&mut self.runner, &pair, result)?;
            result = counts.judge(result);
            control = Some(counts);
        }
        self.log.push(Made { edit, pair, result, control });
        Some(self.log.len() - 1)
    }

    fn result(&self, trial: Option<usize>) -> TrialResult {
        trial.map_or(TrialResult::Unknown, |index| self.log[index].result)
    }
}
