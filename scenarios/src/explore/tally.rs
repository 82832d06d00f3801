//! Counts the verdicts of an exploration's runs as they arrive, and keeps the first examples.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use models::interface::external::FAILED;

use super::{PANIC, SeedRun, SeedSummary};
use crate::format::limits;
use crate::runner::verdicts::doubts::FAULTS;

/// The number of examples of failures, and of runs at a limit.
pub const EXAMPLES: usize = 3;

#[derive(Debug, Default)]
pub struct Tally {
    /// The runs that failed a check or panicked.
    pub failed: u64,
    pub panics: u64,
    /// The runs that have an undecided check, and no failure.
    pub open: u64,
    /// Those of `open` that lack only a fault.
    pub without_faults: u64,
    /// The runs that differ from their expectation without a panic, and the first of their seeds.
    pub(super) unexpected: Option<(u64, u64)>,
    /// The checks that some run has not passed.
    checks: BTreeMap<String, CheckTally>,
    /// For each check, the runs that lack evidence for it.
    pub(super) untested: IndexMap<String, u64>,
    /// For each check, the times that it is undecided in a run without a failure, and the first reason.
    pub(super) undecided: BTreeMap<String, (u64, String)>,
    /// The runs that ended at a limit.
    pub limited: u64,
    /// The seeds and the reasons of the first of those.
    pub first_limited: Vec<(u64, String)>,
    /// The first run that fails each check or assertion.
    pub first_of_kind: Vec<SeedRun>,
    /// The first of the other failed runs.
    pub first_repeats: Vec<SeedRun>,
    kinds: BTreeSet<String>,
}

/// The runs that have not passed a check.
#[derive(Clone, Copy, Debug, Default)]
pub struct CheckTally {
    pub failed: u64,
    pub undecided: u64,
}

impl Tally {
    #[must_use]
    pub fn of_check(&self, name: &str) -> CheckTally {
        self.checks.get(name).copied().unwrap_or_default()
    }

    pub(super) fn add(&mut self, run: &SeedRun) {
        match &run.result {
            Ok(summary) => self.add_summary(run.seed, summary),
            Err(_) => self.panics += 1,
        }
        if run.is_failure() {
            self.add_failure(run);
        }
    }

    fn add_summary(&mut self, seed: u64, run: &SeedSummary) {
        if run.is_unexpected() {
            self.unexpected.get_or_insert((0, seed)).0 += 1;
        }
        self.open += u64::from(!run.failed.is_empty() && !run.failed.iter().any(|check| check.is_fail()));
        self.without_faults += u64::from(run.untested == [FAULTS] && run.failed.len() == 1);
        for name in &run.untested {
            *self.untested.entry(name.clone()).or_default() += 1;
        }
        // A scenario can have several checks of one name.
        let mut fails: BTreeMap<&str, bool> = BTreeMap::new();
        for check in &run.failed {
            *fails.entry(&check.name).or_default() |= check.is_fail();
            if run.verdict != "fail" {
                self.undecided.entry(check.name.clone()).or_insert_with(|| (0, check.detail.clone())).0 += 1;
            }
        }
        for (name, has_failed) in fails {
            let tally = self.checks.entry(name.into()).or_default();
            tally.failed += u64::from(has_failed);
            tally.undecided += u64::from(!has_failed);
        }
        if let Some(limit) = run.failed.iter().find(|check| check.name == limits::CHECK) {
            self.limited += 1;
            if self.first_limited.len() < EXAMPLES {
                self.first_limited.push((seed, limit.detail.clone()));
            }
        }
    }

    fn add_failure(&mut self, run: &SeedRun) {
        self.failed += 1;
        let known = self.kinds.len();
        match &run.result {
            Ok(summary) => {
                let checks = summary.failed.iter().filter(|check| check.is_fail()).map(|check| &check.name);
                let assertions = summary.marks.keys().filter(|mark| mark.starts_with(FAILED));
                self.kinds.extend(checks.chain(assertions).cloned());
            }
            Err(_) => self.kinds.extend([PANIC.to_string()]),
        }
        if self.kinds.len() > known {
            self.first_of_kind.push(run.clone());
        } else if self.first_repeats.len() < EXAMPLES {
            self.first_repeats.push(run.clone());
        }
    }
}
