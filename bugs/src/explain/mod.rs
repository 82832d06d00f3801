//! Explains a failure as a short list of findings. Each cites the events that show it, or the trial that tested it.
//!
//! The `case` holds what is known: the `subject` of the failure, the `index` of the run's trace, and the `trail` of each
//! operation in the witness. `detectors` are functions from the case to a `candidate`: one of the `findings`, which are
//! data, with the experiment that would confirm it. `plans` say which detectors a symptom needs, and in which order. The
//! `story` has the one loop that takes a candidate through its `trials`, ranks it, and gets its `wording`.

mod candidate;
mod case;
mod detectors;
pub mod diagnose;
mod findings;
mod index;
mod plans;
mod player;
#[cfg(feature = "programs")]
pub mod server_report;
pub mod story;
mod subject;
mod trail;
mod trials;
mod wording;

use checks::findings::Kind;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::verdicts::CheckResult;
use serde::Serialize;
use sim_core::Time;
use sim_core::observers::trace::TraceLine;

use case::Case;
use index::Index;
pub use player::story_for_player;
use story::Story;
use subject::Subject;
use trail::Trail;
use trials::Trials;
pub(crate) use trials::remove_line;
pub use trials::{Budget, Control, Failure, TrialResult};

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
    pub causes: Vec<Statement>,
    /// The earliest comes first.
    pub events: Vec<Statement>,
    /// The trace lines for a diagram of the findings.
    pub lines: Vec<TraceLine>,
    pub deciding: Option<DecidingStep>,
    /// The traced part of a long run. Counts cover only this.
    pub traced: Option<(Time, Time)>,
    pub trials: Vec<Trial>,
    pub spent: Budget,
    /// Whether the budget has prevented a trial.
    pub is_exhausted: bool,
}

/// A finding in words.
#[derive(Clone, Debug, PartialEq)]
pub struct Statement {
    pub kind: Kind,
    pub at: Time,
    pub text: String,
    /// Ids of trace lines. There is at least one.
    pub events: Vec<u64>,
    /// Indexes of the story's trials.
    pub trials: Vec<usize>,
    /// Its place among the causes and events in the order of importance, from 0.
    pub place: usize,
}

/// The step in which a node goes wrong, from its input until its effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecidingStep {
    pub node: String,
    pub from: Time,
    pub until: Time,
}

/// The failing run with one change.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The change as a condition: "Without the fault at 2.000 s (n0 is paused)".
    pub change: String,
    /// The scenario before the change. It has the same failure.
    pub base: Scenario,
    pub scenario: Scenario,
    pub result: TrialResult,
    /// `None` if the failure has survived the change itself.
    pub control: Option<Control>,
}

impl Narrative {
    /// Returns the causes and events in the order of time.
    #[must_use]
    pub fn findings(&self) -> Vec<&Statement> {
        let mut all: Vec<&Statement> = self.events.iter().chain(&self.causes).collect();
        all.sort_by_key(|finding| (finding.at, finding.events[0]));
        all
    }

    #[must_use]
    pub fn explanation(&self) -> Explanation {
        let step = |found: &Statement| Step { at: found.at, line: found.events[0], text: found.text.clone() };
        Explanation { steps: self.findings().into_iter().map(step).collect(), lines: self.lines.clone() }
    }
}

/// Returns the story of a failed check in the order of time.
#[must_use]
pub fn story(loaded: &ValidScenario, outcome: &Outcome, failed: &CheckResult) -> Explanation {
    narrate(loaded, outcome, failed, Budget::of(&loaded.scenario), &|_| true).explanation()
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
    let record = &outcome.record;
    let subject = &Subject::of(loaded, outcome, failed);
    let run = &Index::of(&loaded.scenario, record, subject);
    let witnesses = &Trail::sample(run, &subject.operations);
    let case = Case { run, record, subject, witnesses };
    let failure = Failure::of(&loaded.scenario, record, failed);
    let mut story = Story::new(case, Trials::new(run, failure, budget, goes_on));
    plans::follow(&case, &mut story);
    story.finish()
}
