//! Explains a failure as a short story: its causes, and the events that led to it.
//!
//! `outages` explains the failures of a whole run. The other modules explain a safety failure.
//!
//! `subject` identifies what the violation involves, `index` indexes the run, and `handling` follows an operation through
//! it. `causes` finds facts that the engine sees, and tests them with `trials`. `events` adds the engine's events, and
//! `hooks` what the model shows. `draft` chooses among the steps, and `steps` phrases them.

mod causes;
mod draft;
mod events;
mod explainer;
mod for_player;
mod handling;
mod hooks;
mod index;
mod outages;
mod steps;
mod subject;
mod trials;

use std::collections::BTreeSet;

use serde::Serialize;
use sim_core::__private::TraceLine;
use sim_core::Time;

use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::verdicts::CheckResult;
use draft::Drafts;
use explainer::Explainer;
pub use for_player::story_for_player;
use handling::Handling;
use index::RunIndex;
use subject::Subject;
use trials::Trials;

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

/// The story of a failure: its causes, and then the events that led to it. Both together have at most [`STEPS_MAX`] steps.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Narrative {
    /// The facts that the failure needs, most important first. Each sentence is complete without the others.
    pub causes: Vec<Step>,
    /// The events that led to the failure, earliest first.
    pub events: Vec<Step>,
    /// The trace lines that the steps are based on.
    pub lines: Vec<TraceLine>,
}

impl From<Narrative> for Explanation {
    fn from(narrative: Narrative) -> Explanation {
        let mut steps = narrative.events;
        steps.extend(narrative.causes);
        steps.sort_by_key(|step| (step.at, step.line));
        Explanation { steps, lines: narrative.lines }
    }
}

/// Returns the steps of [`narrate`] in the order of time.
#[must_use]
pub fn story(loaded: &ValidScenario, seed: u64, outcome: &Outcome, failed: &CheckResult) -> Explanation {
    narrate(loaded, seed, outcome, failed).into()
}

/// Tells the story of a check that failed in a run. Repeats the run a bounded number of times, on the calling thread.
#[doc(hidden)]
#[must_use]
pub fn narrate(loaded: &ValidScenario, seed: u64, outcome: &Outcome, failed: &CheckResult) -> Narrative {
    if let Some(story) = outages::story(loaded, seed, outcome, failed) {
        return story;
    }
    let (scenario, record) = (&loaded.scenario, &outcome.record);
    let subject = Subject::of(loaded, outcome, failed);
    let (run, shown) = RunIndex::of(loaded, record, seed, &subject);
    let handling =
        |index: &usize| Some((*index, Handling::of(&run, record, &record.history.entries[*index])?));
    let handlings: Vec<_> = subject.operations.iter().filter_map(handling).collect();
    let mut explainer = Explainer {
        run: &run,
        record,
        subject: &subject,
        trials: &Trials::new(scenario, record, seed, &failed.name, &subject),
        handlings: &handlings,
        drafts: Drafts::default(),
        told_faults: BTreeSet::new(),
        is_explained: false,
        had_received: false,
    };
    explainer.add_causes();
    explainer.add_events();
    explainer.add_hook_steps(&scenario.model.get().terminology(), &shown);
    explainer.drafts.finish(&run)
}
