//! Adds a finished run to the results of a hunt.

use std::collections::BTreeSet;

use scenarios::format::limits;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::failure::FailureId;
use scenarios::runner::verdicts::program::{IGNORED, ignorable, unfinished};
use scenarios::runner::{CheckResult, Outcome};

use super::trial::Trial;
use super::{Bug, Cause, Hunt, ListedRun, Unjudged, patience, settings};

impl Hunt {
    /// Records a run: its changed settings, and either its failures or the reason that it has no verdict.
    pub(super) fn record_run(
        &mut self,
        loaded: &ValidScenario,
        trial: &Trial,
        result: Result<&Outcome, &String>,
    ) {
        self.runs += 1;
        if let Some(listed) = &mut self.listed {
            listed.push(ListedRun::of(self.runs, trial, result.ok()));
        }
        for path in
            settings::changed_paths(&loaded.scenario, &trial.scenario).into_iter().chain(trial.turned.clone())
        {
            *self.changed.entry(path.into()).or_default() += 1;
        }
        let outcome = match result {
            Ok(outcome) => outcome,
            Err(reason) => return self.count_unjudged(Cause::Invalid, reason),
        };
        self.properties.add(&loaded.scenario.model, outcome.record.marks.keys());
        self.record_caveats(loaded, trial.seed, outcome);
        // A hunt lowers the load, so the evidence of its runs adds up. Only a run without any has no verdict.
        let without_evidence = |check: &CheckResult| {
            let mut doubts = outcome.caveats.iter().filter(|caveat| caveat.concerns(&check.name));
            doubts.find(|doubt| {
                matches!(
                    doubt,
                    Caveat::NoReadAfterWrite
                        | Caveat::EqualValues { .. }
                        | Caveat::OneContender { .. }
                        | Caveat::NoSuccess { .. }
                )
            })
        };
        let is_unknown =
            |check: &CheckResult| check.verdict.is_unknown() || without_evidence(check).is_some();
        let unknown = outcome.checks.iter().filter(|check| is_unknown(check) && check.name != limits::CHECK);
        for name in BTreeSet::from_iter(unknown.map(|check| &check.name)) {
            *self.undecided.entry(name.clone()).or_default() += 1;
        }
        // Progress is no verdict on safety.
        let is_liveness = |check: &CheckResult| patience::is_liveness(&trial.scenario, check);
        let is_silent =
            |check: &CheckResult| is_unknown(check) || is_liveness(check) && !check.verdict.is_fail();
        let has_safety = outcome.checks.iter().any(|check| !is_liveness(check));
        let decides_nothing =
            outcome.checks.iter().all(|check| if has_safety { is_silent(check) } else { is_unknown(check) });
        // If the run hit a limit, the result that reports the limit is last, after the scenario's checks.
        let is_reason = |check: &&CheckResult| is_unknown(check) && decides_nothing;
        let reason = outcome.checks.iter().rfind(is_reason);
        let is_unfinished = unfinished(&trial.scenario, &outcome.record).next().is_some()
            && !outcome.checks.iter().any(|check| check.verdict.is_fail());
        self.tried.add(&outcome.record, reason.is_none() && !is_unfinished);
        if let Some(last) = reason {
            match last.name.as_str() {
                limits::CHECK => self.count_unjudged(Cause::Limit, &last.detail),
                _ => {
                    let detail =
                        without_evidence(last).map_or_else(|| last.detail.clone(), ToString::to_string);
                    self.count_unjudged(Cause::Undecided, &format!("{}: {detail}", last.name));
                }
            }
        }
        outcome.checks.iter().for_each(|check| self.record_failure(loaded, trial, outcome, check));
        self.count_ignored(trial, outcome);
    }

    /// Counts the caveats of a run, without those of the hunt's own changes.
    fn record_caveats(&mut self, loaded: &ValidScenario, seed: u64, outcome: &Outcome) {
        let has_own_ignored =
            loaded.scenario.model.external().is_some_and(|model| !model.ignored().1.is_empty());
        let own = outcome
            .caveats
            .iter()
            .filter(|caveat| !matches!(caveat, Caveat::Setting(_)))
            .filter(|caveat| {
                has_own_ignored || !matches!(caveat, Caveat::Lapse { name, .. } if name == IGNORED)
            })
            .cloned()
            .filter_map(|caveat| caveat.of_first_faults(loaded.scenario.faults.len()))
            .chain(loaded.warnings.iter().cloned().map(Caveat::Setting));
        self.caveats.add(seed, None, &own.collect::<Vec<_>>());
    }

    /// Counts the known failures that a run has gone past.
    fn count_ignored(&mut self, trial: &Trial, outcome: &Outcome) {
        let Some(model) = trial.scenario.model.external() else { return };
        for bug in self.bugs.iter_mut().filter(|bug| model.ignored().1.contains(&bug.anomaly)) {
            if ignorable(outcome.record.marks.keys()).any(|name| name == bug.anomaly) {
                bug.count += 1;
                if let Some(run) = self.listed.as_mut().and_then(|listed| listed.last_mut()) {
                    run.failures =
                        [&[(bug.check.clone(), bug.anomaly.clone())], &*run.failures].concat().into();
                }
            }
        }
    }

    fn count_unjudged(&mut self, cause: Cause, detail: &str) {
        let first = || Unjudged { runs: 0, first: self.runs, detail: detail.into() };
        self.unjudged.entry(cause).or_insert_with(first).runs += 1;
    }

    /// Records `check` if it failed, merging it with earlier failures of the same kind.
    fn record_failure(
        &mut self,
        loaded: &ValidScenario,
        trial: &Trial,
        outcome: &Outcome,
        check: &CheckResult,
    ) {
        let Some(failure) = FailureId::of(check) else { return };
        let events = outcome.record.events;
        if let Some(index) = self.position(&failure)
            && self.bugs[index].events <= events
        {
            self.bugs[index].count += 1;
            return;
        }
        self.add(Bug {
            check: failure.check,
            anomaly: failure.anomaly,
            detail: check.detail.clone(),
            count: 1,
            first: self.runs,
            capsule: trial.capsule(loaded, outcome, check),
            events,
            strategy: trial.strategy,
        });
    }
}
