//! Explains a failure as a short sequence of steps, one sentence each.
//!
//! Violations depend on both messages and node state, such as a vote lost in a restart or a value missing from a
//! replica. An explanation follows both, limited to the operations, keys, log entries and leaders involved in the
//! violation.
//!
//! `seen` indexes the run, `facts` has structured data on its trace lines, and `subject` identifies what the violation
//! involves. `teller` and `figures` select the steps, and `steps` phrases them.

mod answers;
mod change;
mod facts;
mod figures;
mod seen;
mod steps;
mod subject;
mod teller;
mod ways;

use serde::Serialize;
use sim_core::recording::Field;
use sim_core::time::Time;
use sim_core::trace::Line;

use self::seen::Seen;
use self::subject::Subject;
use self::teller::Teller;
use crate::judge::CheckResult;
use crate::load::Loaded;
use crate::run::Outcome;

/// Maximum number of steps in an explanation, to keep it readable.
pub const STEPS_MAX: usize = 12;

/// A step-by-step explanation of a failure.
#[derive(Clone, Debug, Default)]
pub struct Story {
    /// The steps that led to the failure, earliest first.
    pub steps: Vec<Step>,
    /// The trace lines that the steps are based on.
    pub lines: Vec<Line>,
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

/// Builds the explanation of a check that failed in a run.
#[must_use]
pub fn story(loaded: &Loaded, seed: u64, outcome: &Outcome, failed: &CheckResult) -> Story {
    let subject = Subject::of(loaded, outcome, failed);
    let wanted = |field: &Field| subject.is_about(field);
    let values = subject.values(&outcome.record.history.entries);
    let seen = Seen::of(loaded, seed, (&subject.keys, &subject.entries, values), &wanted);
    let mut teller = Teller::new(&seen, &outcome.record);
    teller.tell(&subject);
    teller.story(STEPS_MAX)
}
