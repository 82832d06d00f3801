//! Runs the seeds of a test until one fails, and reports only the broken rule and how to watch that run.

use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::Ordering;

use checks::verdict::Verdict;
use scenarios::campaigns::{RunKey, Summarize as _};
use scenarios::explore::{Exploration, LoggedRun};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::parallel::{par_find_first, with_jobs};
use scenarios::runner::replay::command;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{Outcome, attempt, determinism};
use serde::Serialize;
use serde_json::json;
use sim_core::Time;
use sim_core::types::number::counted;

use super::logs::Logs;
use super::trial::{Judged, Report, Wishes, cause};
use crate::cli::arguments::Seeds;
use crate::cli::error::CliError;
use crate::cli::signals::on_ctrl_c;

/// The first run of a test that has not passed.
#[derive(Clone, Serialize)]
pub struct Failure {
    pub seed: u64,
    /// The name of the broken rule, or of the check that has no verdict.
    pub rule: String,
    pub detail: String,
    pub at_ns: u64,
    /// The command that opens the run at that time.
    pub play: String,
}

pub fn run(
    loaded: &ValidScenario,
    Seeds { from, until }: Seeds,
    wishes: &Wishes<'_>,
) -> Result<Judged, CliError> {
    say!("squall: {} with seeds {from} to {}", loaded.name, until - 1);
    let stop = on_ctrl_c()?;
    let finished = Mutex::new(Vec::new());
    let fails = |seed: &u64| {
        if stop.load(Ordering::Relaxed) {
            return false;
        }
        let outcome = attempt(loaded, *seed);
        let is_unexpected = outcome.is_unexpected();
        if let Ok(mut runs) = finished.lock() {
            runs.push((RunKey { seed: *seed, candidate: 0 }, LoggedRun::of(outcome)));
        }
        is_unexpected
    };
    let Some(seed) = with_jobs(wishes.jobs, || par_find_first((from..until).collect(), fails)) else {
        let mut runs = finished.into_inner().unwrap_or_default();
        runs.sort_by_key(|(key, _)| *key);
        let found = Exploration::of(loaded, runs, stop.load(Ordering::Relaxed));
        let example = wishes.out.map(|_| Logs::record(loaded, from, &[]));
        return Ok(Ok((without_failure(loaded, &found, from), example)));
    };
    let (outcome, logs) = Logs::record(loaded, seed, &[]);
    let mut report = Report::new(String::new(), outcome.to_json(), ExitCode::FAILURE, false);
    let Some(check) = cause(&outcome) else {
        report.text = format!("seed {seed} failed, and then passed in a second run\n");
        return Ok(determinism::sample(loaded, seed).map(|()| (report, None)));
    };
    let failure = Failure::of(loaded, &outcome, check);
    report.text = failure.text(loaded, check);
    report.failure = Some(failure);
    Ok(Ok((report, Some((outcome, logs)))))
}

/// Reports a test in which no seed has failed. What one seed has left untested, another may have tested.
fn without_failure(loaded: &ValidScenario, found: &Exploration, from: u64) -> Report {
    let seeds = counted(found.runs.count(), "seed");
    if !found.as_expected || found.stopped {
        let reasons = found.unexpected.iter().cloned().chain(found.undecided(&loaded.scenario));
        let reasons: String = reasons.map(|reason| format!("  {reason}\n")).collect();
        return Report::new(
            format!("no verdict after {seeds}\n{reasons}"),
            found.to_json(),
            ExitCode::FAILURE,
            false,
        );
    }
    let mut report =
        Report::new(format!("passed with {seeds} from {from}\n"), json!({}), ExitCode::SUCCESS, true);
    report.caveats = found.caveats.clone().without_chaos().without_doubts(&loaded.scenario).sentences();
    report.caveats.iter().for_each(|caveat| report.text += &format!("caveat: {caveat}\n"));
    report
}

impl Failure {
    fn of(loaded: &ValidScenario, outcome: &Outcome, check: &CheckResult) -> Failure {
        let seed = outcome.record.seed;
        let at = moment(outcome, check);
        let rule = match &check.verdict {
            Verdict::Fail(witness) => witness.anomaly.clone(),
            _ => check.name.clone(),
        };
        let seconds = at.as_secs_f64();
        let play = format!("{} --at {seconds}s", command("play", &loaded.name, &[], seed));
        Failure { seed, rule, detail: check.detail.clone(), at_ns: at.0, play }
    }

    fn text(&self, loaded: &ValidScenario, check: &CheckResult) -> String {
        let (label, evidence): (_, Vec<&str>) = match &check.verdict {
            Verdict::Fail(witness) => ("broken", witness.story.iter().map(String::as_str).collect()),
            Verdict::Unknown(reason) => ("no verdict", reason.lines().skip(1).collect()),
            Verdict::Pass => ("", Vec::new()),
        };
        let mut text = format!("{label}: {}, with seed {}\n  {}\n", self.rule, self.seed, self.detail);
        evidence.iter().for_each(|line| text += &format!("  {line}\n"));
        let diagnose = command("diagnose", &loaded.name, &[], self.seed);
        text + &format!("watch it     {}\nits causes   {diagnose}\n", self.play)
    }
}

/// Returns the time at which a failure shows: that of a broken invariant, or the end of the last request of its proof.
fn moment(outcome: &Outcome, check: &CheckResult) -> Time {
    let record = &outcome.record;
    let proof = if let Verdict::Fail(witness) = &check.verdict { &witness.entries[..] } else { &[] };
    let entries = proof.iter().filter_map(|index| record.history.entries.get(*index));
    let ends =
        entries.map(|entry| if entry.completed == Time::NEVER { entry.invoked } else { entry.completed });
    ends.max().or(record.violation.as_ref().map(|violation| violation.at)).unwrap_or(record.ended)
}
