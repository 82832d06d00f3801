//! How a failure came about: the steps that led to it, each a sentence.
//!
//! A violation hangs on messages and on what nodes remember: a vote that a restart lost, a value that a replica lacks. So a story
//! follows both, and only as far as the violation is about them: its operations, its objects, its log entries, its leaders.
//! `seen` holds the run, `facts` what its lines say, `subject` says what the violation is about, `teller` and `figures` choose what is told of it, and `steps`
//! has the sentences.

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

/// The most steps of a story: what a person reads at once.
pub const STEPS_MAX: usize = 12;

/// How a failure came about.
#[derive(Clone, Debug, Default)]
pub struct Story {
    /// What happened, the first cause first.
    pub steps: Vec<Step>,
    /// The events behind the steps, as lines of the run's trace.
    pub lines: Vec<Line>,
}

/// Something that happened on the way to a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Step {
    /// When.
    pub at: Time,
    /// The line of the trace.
    pub line: u64,
    /// The sentence.
    pub text: String,
}

/// The story of a check that failed in a run.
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
