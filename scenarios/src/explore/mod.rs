//! Runs one scenario with many seeds in parallel. The result does not depend on the number of threads.

mod expectations;
mod failed_check;
pub mod hidden;

use std::collections::BTreeMap;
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
use crate::campaigns::coverage::mark_coverage;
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
use hidden::HiddenFailure;

/// The result of one seed in an exploration.
#[derive(Clone, Debug)]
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
#[derive(Clone, Debug)]
pub struct Exploration {
    /// The scenario's name.
    pub scenario: String,
    /// Hash of the scenario's contents.
    pub scenario_hash: String,
    /// Overrides applied to the scenario.
    pub overrides: Vec<String>,
    /// All finished runs, sorted by seed.
    pub runs: Vec<SeedRun>,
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
        self.runs.iter().filter(|run| run.is_failure()).count() as u64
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
        let mut checks: BTreeMap<&str, (u64, &str)> = BTreeMap::new();
        let open = self.summaries().filter(|(_, run)| run.verdict != "fail").flat_map(|(_, run)| &run.failed);
        for check in open.filter(|check| ![limits::CHECK, FAULTS].contains(&check.name.as_str())) {
            if !scenario.is_sometimes_check(&check.name) {
                checks.entry(&check.name).or_insert((0, &check.detail)).0 += 1;
            }
        }
        let runs = self.runs.len();
        let sentence =
            |(name, (count, reason))| format!("{name}: unknown in {count} of {runs} runs: {reason}");
        checks.into_iter().map(sentence).collect()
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
        mark_coverage(self.summaries().map(|(_, summary)| &summary.marks))
    }

    /// Returns the JSON document that `explore --json` prints.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let hidden = self.hidden.iter().map(|failure| json!(failure));
        let failures: Vec<Value> =
            self.runs.iter().flat_map(|run| self.failures(run)).chain(hidden).collect();
        let undecided: Vec<u64> =
            self.summaries().filter(|(_, s)| s.verdict == "unknown").map(|(seed, _)| seed).collect();
        let (behaviours, chance_of_new) = self.behaviours();
        let mut document = json!({
            "schema": 1,
            "scenario": self.scenario,
            "scenario_hash": self.scenario_hash,
            "version": crate::format::build_id::VERSION,
            "verdict": self.verdict(),
            "runs": self.runs.len(),
            "failed": self.failed(),
            "failures": failures,
            "unknown": undecided,
            "shares": self.shares,
            "as_expected": self.as_expected,
            "unexpected": self.unexpected,
            "stopped": self.stopped,
            "marks": self.marks,
            "behaviours": behaviours,
            "chance_of_new": chance_of_new,
            "metrics": self.metrics,
            "fingerprint": self.fingerprint.to_string(),
            "caveats": self.caveats.to_json(),
        });
        if !self.unbounded.is_empty() {
            document["unbounded"] = json!(self.unbounded);
        }
        self.properties.add_to(&mut document);
        document
    }

    /// Returns whether a run has had a failure behind which [`Exploration::look_behind`] would search.
    #[must_use]
    pub fn may_hide_failures(&self) -> bool {
        self.summaries()
            .any(|(_, run)| !run.failed.is_empty() && ignorable(run.marks.keys()).next().is_some())
    }

    /// Fills `hidden`, with further runs.
    pub fn look_behind(&mut self, loaded: &ValidScenario, jobs: usize, stop: &AtomicBool) {
        self.hidden =
            hidden::behind(loaded, self.summaries().map(|(seed, run)| (seed, &run.marks)), jobs, stop);
    }

    /// Returns a JSON entry for each failure in `run`, including the replay command.
    #[must_use]
    pub fn failures(&self, run: &SeedRun) -> Vec<Value> {
        let entry = |check: &str, detail: &str| {
            json!({
                "seed": run.seed,
                "check": check,
                "detail": detail,
                "replay": self.replay_command(run.seed),
            })
        };
        match &run.result {
            Err(panic) => vec![entry("panic", panic)],
            Ok(summary) => {
                let failed = summary.failed.iter().filter(|check| check.is_fail());
                failed.map(|check| entry(&check.name, &check.detail)).collect::<Vec<_>>()
            }
        }
    }

    /// Returns the command line that replays `seed`.
    #[must_use]
    pub fn replay_command(&self, seed: u64) -> String {
        crate::runner::replay::command("replay", &self.scenario, &self.overrides, seed)
    }

    fn summaries(&self) -> impl Iterator<Item = (u64, &SeedSummary)> {
        self.runs.iter().filter_map(|run| run.result.as_ref().ok().map(|summary| (run.seed, summary)))
    }

    fn tally_properties(&self, loaded: &ValidScenario) -> PropertyTally {
        let mut tally = PropertyTally::default();
        self.summaries().for_each(|(_, run)| tally.add(&loaded.scenario.model, run.marks.keys()));
        tally
    }

    /// Aggregates `runs`, which must be sorted by seed so that the result does not depend on the thread count.
    pub fn of(loaded: &ValidScenario, runs: Vec<(RunKey, LoggedRun)>, stopped: bool) -> Exploration {
        let mut caveats = CaveatTally::default();
        runs.iter().for_each(|(key, run)| caveats.add(key.seed, None, &run.caveats));
        let mut unbounded: IndexMap<String, u64> = IndexMap::new();
        for name in runs.iter().flat_map(|(_, run)| &run.unbounded) {
            *unbounded.entry(name.clone()).or_default() += 1;
        }
        let runs = runs.into_iter().map(|(key, run)| run.into_seed_run(key.seed)).collect();
        let mut exploration = Exploration {
            scenario: loaded.name.clone(),
            scenario_hash: loaded.hash.clone(),
            overrides: loaded.overrides.clone(),
            runs,
            metrics: IndexMap::new(),
            marks: IndexMap::new(),
            shares: IndexMap::new(),
            fingerprint: Fingerprint::default(),
            as_expected: true,
            unexpected: Vec::new(),
            stopped,
            caveats,
            properties: PropertyTally::default(),
            unbounded,
            hidden: Vec::new(),
        };
        let mut values: IndexMap<String, Vec<f64>> = IndexMap::new();
        let mut marks: IndexMap<String, u64> = IndexMap::new();
        let mut fingerprint = Fingerprint::default();
        for (seed, summary) in exploration.summaries() {
            for (name, value) in &summary.metrics {
                values.entry(name.clone()).or_default().push(*value);
            }
            for (name, count) in &summary.marks {
                *marks.entry(name.clone()).or_default() += count;
            }
            let [high, low] = summary.fingerprint.words();
            fingerprint.absorb([seed, high, low, summary.events]);
        }
        marks.sort_unstable_keys();
        exploration.metrics =
            values.into_iter().filter_map(|(name, values)| Some((name, Summary::of(values)?))).collect();
        exploration.marks = marks;
        exploration.fingerprint = fingerprint;
        exploration.properties = exploration.tally_properties(loaded);
        exploration.shares = expectations::shares(&exploration, &loaded.scenario);
        exploration.unexpected = expectations::unmet(&exploration, loaded);
        exploration.as_expected = exploration.unexpected.is_empty();
        exploration
    }
}

impl SeedRun {
    /// Returns whether the run failed a check or panicked.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        self.result.as_ref().map_or(true, |summary| summary.verdict == "fail")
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
    let runs = campaign.run_all::<LoggedRun>(&[(0, loaded)], seeds);
    let stopped = (runs.len() as u64) < seeds.count();
    Exploration::of(loaded, runs, stopped)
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
        assert_eq!((found.runs.len(), found.failed(), found.as_expected), (5, 1, false));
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
