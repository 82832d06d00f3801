//! Runs one scenario with many seeds in parallel. The result does not depend on the number of threads.

mod document;
mod expectations;
mod failed_check;
pub mod hidden;
pub mod runs;
pub mod tally;

use std::sync::atomic::AtomicBool;

use checks::metric::gossip::infection_curve::Curve;
use checks::verdict::Verdict;
use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim_core::Fingerprint;

pub use checks::stats::summary::Summary;
pub use failed_check::FailedCheck;

use crate::campaigns::caveat_tally::CaveatTally;
use crate::campaigns::coverage::{Coverage, mark_features};
use crate::campaigns::property_tally::PropertyTally;
use crate::campaigns::run_summary::unbounded_metrics;
use crate::campaigns::seeds::Seeds;
use crate::campaigns::{Campaign, RunKey, Summarize};
use crate::format::limits;
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::caveats::Caveat;
use crate::runner::failure::FailureId;
use crate::runner::verdicts::doubts::FAULTS;
use crate::runner::verdicts::program::ignorable;
use document::Document;
use hidden::HiddenFailure;
use runs::Runs;
use tally::Tally;

/// The result of one seed in an exploration.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SeedRun {
    pub seed: u64,
    /// The run's summary, or its panic message.
    pub result: Result<SeedSummary, String>,
}

/// A run's entry in the campaign log. It has either `panic` or `run`.
#[derive(Debug, Serialize, Deserialize)]
pub struct LoggedRun {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    panic: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    run: Option<SeedSummary>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    caveats: Vec<Caveat>,
    /// The metrics without an upper bound.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    unbounded: Vec<String>,
}

impl Summarize for LoggedRun {
    fn of(mut outcome: Outcome) -> LoggedRun {
        let caveats = std::mem::take(&mut outcome.caveats);
        let unbounded = unbounded_metrics(&outcome);
        LoggedRun { panic: None, run: Some(SeedSummary::new(outcome)), caveats, unbounded }
    }

    fn panicked(message: String) -> LoggedRun {
        LoggedRun { panic: Some(message), run: None, caveats: Vec::new(), unbounded: Vec::new() }
    }

    fn is_failure(&self) -> bool {
        self.run.as_ref().is_none_or(|run| run.verdict == "fail")
    }
}

impl LoggedRun {
    pub fn into_seed_run(self, seed: u64) -> SeedRun {
        SeedRun { seed, result: self.run.ok_or(self.panic.unwrap_or_default()) }
    }
}

/// The summary that an exploration stores for each run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SeedSummary {
    /// Hash of all events in the run.
    pub fingerprint: Fingerprint,
    /// Number of events processed.
    pub events: u64,
    /// Simulated duration in nanoseconds.
    pub simulated_ns: u64,
    /// Worst verdict of any check: `pass`, `fail` or `unknown`.
    pub verdict: String,
    /// True if the verdict matches what the scenario expects of a single run.
    pub as_expected: bool,
    /// The checks that lack evidence, if nothing else keeps the run from being as expected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<String>,
    /// The checks that did not pass.
    #[serde(rename = "not_passed")]
    pub failed: Vec<FailedCheck>,
    /// Metric values by name.
    pub metrics: IndexMap<String, f64>,
    /// Number of occurrences of each mark.
    pub marks: IndexMap<String, u64>,
    /// Infection curve over time, if the model disseminates a rumor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub curve: Option<Curve>,
}

/// Returns the failures of the run on a line of the campaign log.
#[must_use]
pub fn causes(line: &[u8]) -> Vec<FailureId> {
    match serde_json::from_slice(line) {
        Ok(LoggedRun { run: Some(run), .. }) => run.failed.iter().filter_map(FailedCheck::failure).collect(),
        Ok(LoggedRun { panic: Some(_), .. }) => vec![FailureId::new(PANIC, "")],
        _ => Vec::new(),
    }
}

/// The failure cause reported for a run that panicked.
pub const PANIC: &str = crate::runner::panics::CHECK;

/// The aggregated results of running one scenario with many seeds.
#[derive(Debug, Default)]
pub struct Exploration {
    /// The scenario's name.
    pub scenario: String,
    /// Hash of the scenario's contents.
    pub scenario_hash: String,
    /// Overrides applied to the scenario.
    pub overrides: Vec<String>,
    pub runs: Runs,
    pub tally: Tally,
    coverage: Coverage,
    /// Summary statistics of each metric over all runs.
    pub metrics: IndexMap<String, Summary>,
    /// Total occurrences of each mark over all runs.
    pub marks: IndexMap<String, u64>,
    /// Fraction of seeds that failed each check. Checks that never failed are omitted.
    pub shares: IndexMap<String, f64>,
    /// Hash of all runs' fingerprints, in seed order.
    pub fingerprint: Fingerprint,
    /// True if the results match the scenario's expectations.
    pub as_expected: bool,
    /// One message for each unmet expectation.
    pub unexpected: Vec<String>,
    /// True if the exploration was interrupted before all seeds had run.
    pub stopped: bool,
    pub caveats: CaveatTally,
    pub properties: PropertyTally,
    /// For each metric, the number of runs in which it has no upper bound, if any.
    pub unbounded: IndexMap<String, u64>,
    /// The failures behind those that have ended the runs.
    pub hidden: Vec<HiddenFailure>,
}

impl Exploration {
    /// Returns the number of runs that failed a check or panicked.
    #[must_use]
    pub fn failed(&self) -> u64 {
        self.tally.failed
    }

    /// Returns `fail` if a run failed, `pass` if enough runs have evidence and none may hide a failure, and otherwise
    /// `unknown`.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        let has_checks = !self.caveats.contains(&Caveat::NoCheck);
        match self.failed() {
            0 if self.as_expected && has_checks && !self.stopped => "pass",
            0 => "unknown",
            _ => "fail",
        }
    }

    /// Returns a sentence for each check that is undecided in a run without a failure, with a count and the first reason.
    /// It leaves out limits and faults, which the caveats count, and `Sometimes`, which needs only one run.
    #[must_use]
    pub fn undecided(&self, scenario: &Scenario) -> Vec<String> {
        let runs = self.runs.count();
        let is_shown =
            |name: &str| ![limits::CHECK, FAULTS].contains(&name) && !scenario.is_sometimes_check(name);
        let checks = self.tally.undecided.iter().filter(|(name, _)| is_shown(name));
        checks
            .map(|(name, (count, reason))| format!("{name}: unknown in {count} of {runs} runs: {reason}"))
            .collect()
    }

    /// Returns the sentence of each caveat, except the doubts that `unexpected` or `undecided` state.
    #[must_use]
    pub fn caveat_sentences(&self, scenario: &Scenario) -> Vec<String> {
        if self.failed() > 0 || self.caveats.contains(&Caveat::NoCheck) {
            return self.caveats.sentences();
        }
        self.caveats.clone().without_doubts(scenario).sentences()
    }

    /// Returns the number of distinct behaviors seen, and the estimated probability that the next seed shows a new one.
    /// A behavior is a mark together with its count in a run, bucketed by power of two.
    #[must_use]
    pub fn behaviours(&self) -> (usize, f64) {
        (self.coverage.count(), self.coverage.chance_of_new())
    }

    /// Returns the document that `explore --json` prints, to serialize.
    #[must_use]
    pub fn document(&self) -> Document<'_> {
        Document(self)
    }

    /// Returns the same document in memory.
    #[must_use]
    pub fn to_json(&self) -> Value {
        json!(self.document())
    }

    /// Returns whether one of the runs has this seed.
    #[must_use]
    pub fn has_seed(&self, seed: u64) -> bool {
        self.runs.seeds().is_some_and(|seeds| seeds.contains(&seed))
            && self.runs.iter().any(|run| run.seed == seed)
    }

    /// Returns whether a run has had a failure behind which [`Exploration::look_behind`] would search.
    #[must_use]
    pub fn may_hide_failures(&self) -> bool {
        let hides =
            |run: &SeedSummary| !run.failed.is_empty() && ignorable(run.marks.keys()).next().is_some();
        ignorable(self.marks.keys()).next().is_some()
            && self.runs.notable().any(|run| run.result.as_ref().is_ok_and(hides))
    }

    /// Fills `hidden`, with further runs.
    pub fn look_behind(&mut self, loaded: &ValidScenario, jobs: usize, stop: &AtomicBool) {
        let marks =
            self.runs.iter().filter_map(|run| Some((run.seed, run.result.as_ref().ok()?.marks.clone())));
        self.hidden = hidden::behind(loaded, marks, jobs, stop);
    }

    /// Returns the command line that replays `seed`.
    #[must_use]
    pub fn replay_command(&self, seed: u64) -> String {
        crate::runner::replay::command("replay", &self.scenario, &self.overrides, seed)
    }

    /// Aggregates `runs`, which must be sorted by seed so that the result does not depend on the thread count.
    pub fn of(
        loaded: &ValidScenario,
        runs: impl IntoIterator<Item = (RunKey, LoggedRun)>,
        stopped: bool,
    ) -> Exploration {
        let mut found = Exploration::default();
        runs.into_iter().for_each(|(key, run)| found.add(loaded, key.seed, run));
        found.conclude(loaded, stopped)
    }

    fn add(&mut self, loaded: &ValidScenario, seed: u64, logged: LoggedRun) {
        self.caveats.add(seed, None, &logged.caveats);
        for name in &logged.unbounded {
            *self.unbounded.entry(name.clone()).or_default() += 1;
        }
        let run = logged.into_seed_run(seed);
        if let Ok(summary) = &run.result {
            for (name, count) in &summary.marks {
                *self.marks.entry(name.clone()).or_default() += count;
            }
            let [high, low] = summary.fingerprint.words();
            self.fingerprint.absorb([seed, high, low, summary.events]);
            self.coverage.add(mark_features(&summary.marks));
            self.properties.add(&loaded.scenario.model, summary.marks.keys());
        }
        self.tally.add(&run);
        self.runs.push(run);
    }

    fn conclude(mut self, loaded: &ValidScenario, stopped: bool) -> Exploration {
        self.scenario.clone_from(&loaded.name);
        self.scenario_hash.clone_from(&loaded.hash);
        self.overrides.clone_from(&loaded.overrides);
        self.stopped = stopped;
        self.marks.sort_unstable_keys();
        for name in self.runs.metric_names() {
            let mut values = self.runs.column(name);
            values.retain(|value| !value.is_nan());
            self.metrics.extend(Summary::of(values).map(|summary| (name.clone(), summary)));
        }
        self.shares = expectations::shares(&self, &loaded.scenario);
        self.unexpected = expectations::unmet(&self, loaded);
        self.as_expected = self.unexpected.is_empty();
        self
    }
}

impl SeedRun {
    /// Returns whether the run failed a check or panicked.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        self.result.as_ref().map_or(true, |summary| summary.verdict == "fail")
    }

    /// Returns the name and the detail of each check that failed, or of the panic.
    #[must_use]
    pub fn failures(&self) -> Vec<(&str, &str)> {
        match &self.result {
            Err(panic) => vec![(PANIC, panic)],
            Ok(summary) => {
                let failed = summary.failed.iter().filter(|check| check.is_fail());
                failed.map(|check| (check.name.as_str(), check.detail.as_str())).collect()
            }
        }
    }

    /// Returns whether the run has no verdict.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        self.result.as_ref().is_ok_and(|summary| summary.verdict == "unknown")
    }

    /// Returns whether the run is anything but an expected pass of all checks.
    #[must_use]
    pub fn is_notable(&self) -> bool {
        !self
            .result
            .as_ref()
            .is_ok_and(|run| run.verdict == "pass" && run.failed.is_empty() && run.as_expected)
    }

    /// Returns whether the run differs from its expectation by more than a lack of evidence.
    #[must_use]
    pub fn is_unexpected(&self) -> bool {
        self.result.as_ref().map_or(true, SeedSummary::is_unexpected)
    }
}

/// Runs a scenario once per seed. If the campaign is interrupted, returns the runs finished so far.
#[must_use]
pub fn explore(loaded: &ValidScenario, seeds: &Seeds, campaign: &mut Campaign) -> Exploration {
    let mut found = Exploration::default();
    campaign.stream(loaded, seeds, &mut |seed, run| found.add(loaded, seed, run));
    let stopped = found.runs.count() < seeds.count();
    found.conclude(loaded, stopped)
}

impl SeedSummary {
    fn is_unexpected(&self) -> bool {
        !self.as_expected && self.untested.is_empty()
    }

    /// Summarizes a run's outcome.
    #[must_use]
    pub fn new(outcome: Outcome) -> SeedSummary {
        let verdict = outcome.verdict().to_string();
        let Outcome { record, checks, mut metrics, as_expected, untested, .. } = outcome;
        // JSON cannot represent NaN or infinity.
        metrics.retain(|_, value| value.is_finite());
        let failed = checks.into_iter().filter(|check| check.verdict != Verdict::Pass);
        SeedSummary {
            fingerprint: record.fingerprint,
            events: record.events,
            simulated_ns: record.ended.0,
            verdict,
            as_expected,
            untested,
            failed: failed.map(FailedCheck::of).collect(),
            metrics,
            curve: Curve::from_record(&record),
            marks: record.marks,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

    use super::{Exploration, LoggedRun, explore};
    use crate::campaigns::seeds::Seeds;
    use crate::campaigns::{Campaign, Progress};
    use crate::resolve::load;
    use crate::runner::{RunOptions, run};

    static GO: AtomicBool = AtomicBool::new(false);

    #[test]
    fn one_thread_and_three_give_the_same_bytes() {
        let loaded = load("solo/restart", &[]).expect("a scenario");
        let text = |jobs| {
            let found = explore(&loaded, &Seeds::all(1..9), &mut Campaign::new(jobs, &(), &GO));
            serde_json::to_string(&found.to_json()).expect("JSON")
        };
        assert_eq!(text(1), text(3));
    }

    #[test]
    fn a_panic_is_reported_and_the_others_finish() {
        let loaded = load("solo/restart", &[]).expect("a scenario");
        let runs = Campaign::new(2, &(), &GO).run_by::<LoggedRun>(
            &[(0, &loaded)],
            &Seeds::all(1..6),
            &|scenario, seed, _| {
                assert!(seed != 3, "seed 3 trips");
                run(scenario, seed, &RunOptions::default())
            },
        );
        let found = Exploration::of(&loaded, runs, false);
        assert_eq!((found.runs.count(), found.failed(), found.as_expected), (5, 1, false));
        let failure = &found.to_json()["failures"][0];
        assert_eq!(failure["check"], "panic");
        assert_eq!(failure["detail"], "seed 3 trips");
        assert_eq!(failure["replay"], "squall replay solo/restart --seed 3");
    }

    /// The seed range is far too large to fit in memory, so this also tests that it is never collected into a list.
    #[test]
    fn what_is_finished_is_kept_when_it_is_stopped() {
        struct After(AtomicBool, AtomicU64);
        impl Progress for After {
            fn planned(&self, runs: u64) {
                assert_eq!(runs, u64::MAX - 1);
            }
            fn ended(&self, _: bool, _: u64) {
                self.0.store(self.1.fetch_add(1, Ordering::Relaxed) == 1, Ordering::Relaxed);
            }
        }
        let loaded = load("solo/restart", &[]).expect("a scenario");
        let after = After(AtomicBool::new(false), AtomicU64::new(0));
        let found = explore(&loaded, &Seeds::all(1..u64::MAX), &mut Campaign::new(1, &after, &after.0));
        assert!(found.stopped);
        assert_eq!(found.runs.iter().map(|run| run.seed).collect::<Vec<_>>(), [1, 2]);
    }
}
