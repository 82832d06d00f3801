//! Explains a failure as a short list of findings. Each cites the events that show it, or the trial that tested it.
//!
//! `subject` says what the failure is about, `index` indexes the run's trace, and `trail` follows one operation through
//! it. `trials` repeats the run with one change, and `failure` decides whether this very failure is gone. The folders
//! `safety`, `values` and `outages` add their findings to the `story`, as do `faults`, `settings`,
//! `exchanges`, `lost_changes`, `races` and `reports`.

mod exchanges;
mod failure;
mod faults;
mod index;
mod lost_changes;
mod outages;
mod phrases;
mod races;
mod reports;
mod safety;
mod settings;
mod story;
mod subject;
mod trail;
mod trials;
mod values;

use checks::__private::findings::Finding;
use serde::Serialize;
use serde_json::{Value, json};
use sim_core::__private::TraceLine;
use sim_core::Time;

use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::verdicts::CheckResult;
pub use failure::{Failure, TrialResult};
use index::Index;
use story::Story;
use subject::{Subject, Symptom};
use trail::Trail;
use trials::Trials;
pub(crate) use trials::remove_line;
pub use trials::{Budget, Trial};

/// Maximum number of steps in an explanation, to keep it readable.
pub const STEPS_MAX: usize = 12;

/// A step-by-step explanation of a failure.
#[derive(Clone, Debug, Default)]
pub struct Explanation {
    /// The steps that led to the failure, earliest first.
    pub steps: Vec<Step>,
    /// The trace lines that the steps are based on.
    pub lines: Vec<TraceLine>,
}

/// One step in the explanation of a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Step {
    /// Simulated time of the step.
    pub at: Time,
    /// Id of the corresponding trace line.
    pub line: u64,
    /// One-sentence description of the step.
    pub text: String,
}

/// The story of a failure. Its causes and events are at most [`STEPS_MAX`] findings.
#[derive(Clone, Debug)]
pub struct Narrative {
    pub failure: Failure,
    /// The most important comes first. Each is complete without the others.
    pub causes: Vec<Finding>,
    /// The earliest comes first.
    pub events: Vec<Finding>,
    /// The trace lines for a diagram of the findings.
    pub lines: Vec<TraceLine>,
    /// The traced part of a long run. Counts cover only this.
    pub traced: Option<(Time, Time)>,
    pub trials: Vec<Trial>,
    pub spent: Budget,
    /// Whether the budget has prevented a trial.
    pub is_exhausted: bool,
}

impl Narrative {
    /// Returns the causes and events in the order of time.
    #[must_use]
    pub fn findings(&self) -> Vec<&Finding> {
        let mut all: Vec<&Finding> = self.events.iter().chain(&self.causes).collect();
        all.sort_by_key(|finding| (finding.at, finding.events[0]));
        all
    }

    #[must_use]
    pub fn explanation(&self) -> Explanation {
        let step = |found: &Finding| Step { at: found.at, line: found.events[0], text: found.text.clone() };
        Explanation { steps: self.findings().into_iter().map(step).collect(), lines: self.lines.clone() }
    }
}

/// Returns the story of a failed check in the order of time.
#[must_use]
pub fn story(loaded: &ValidScenario, outcome: &Outcome, failed: &CheckResult) -> Explanation {
    narrate(loaded, outcome, failed, Budget::of(&loaded.scenario), &|_| true).explanation()
}

/// Returns the story of a run's first failed check as the player reads it, or null if no check fails.
#[must_use]
pub fn story_for_player(loaded: &ValidScenario, outcome: &Outcome) -> Value {
    let Some(failed) = outcome.checks.iter().find(|check| check.verdict.is_fail()) else {
        return Value::Null;
    };
    let story = narrate(loaded, outcome, failed, Budget::of(&loaded.scenario), &|_| true);
    let list =
        |all: &[Finding]| Value::from_iter(all.iter().map(|one| json!({ "at": one.at, "text": one.text })));
    json!({ "causes": list(&story.causes), "events": list(&story.events) })
}

/// Tells the story of a failed check, on the calling thread. Before each trial, `goes_on` gets the budget spent so far.
#[must_use]
pub fn narrate(
    loaded: &ValidScenario,
    outcome: &Outcome,
    failed: &CheckResult,
    budget: Budget,
    goes_on: &dyn Fn(Budget) -> bool,
) -> Narrative {
    let (scenario, record) = (&loaded.scenario, &outcome.record);
    let subject = &Subject::of(loaded, outcome, failed);
    let run = &Index::of(scenario, record, subject);
    let trials = &Trials::new(scenario, record, Failure::of(scenario, record, failed), budget, goes_on);
    let witnesses = &Trail::sample(run, &subject.operations);
    let mut story =
        Story { run, record, subject, trials, witnesses, drafts: Vec::new(), told_faults: Vec::new() };
    let unhealthy = run.during(subject.since, Time::NEVER);
    story.add_lost_changes();
    match &subject.symptom {
        _ if run.lines.is_empty() => {}
        Symptom::Replies | Symptom::Invariant | Symptom::Panic => story.add_safety(),
        Symptom::Value => story.add_journey(),
        Symptom::Audit => story.add_requests(),
        Symptom::SlowWork => story.add_slow_work(),
        Symptom::Failed => story.add_failures(),
        Symptom::Slow => story.add_slowness(),
        Symptom::Elections => story.add_depositions(unhealthy),
        Symptom::Accusations => story.add_accusations(unhealthy),
        Symptom::Divergence(node) => story.add_divergence(*node),
        Symptom::Mark(mark) => story.add_frequent_mark(mark, unhealthy),
        Symptom::Metric(sample) => story.add_metric(sample.as_ref(), unhealthy),
    }
    story.add_faults();
    story.add_races();
    story.add_actions();
    story.add_settings();
    story.add_plain_panic();
    story.finish()
}
