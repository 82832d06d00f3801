//! Decides linearizability without building an explanation, using the fastest applicable method for each independent
//! object.

use sim_core::history::History;

use super::explain::explain;
use super::partition::{Part, parts};
use super::problem::Solved;
use super::shrink::shrink;
use super::solve::solve_with;
use super::values::Values;
use super::{Model, Options};
use crate::verdict::Verdict;

/// The result of a linearizability check. For a violation, it identifies the offending part of the history.
#[derive(Debug)]
pub struct Decision<'a> {
    history: &'a History,
    model: Model,
    finding: Finding<'a>,
}

#[derive(Debug)]
enum Finding<'a> {
    Holds,
    /// A part of the history is not linearizable, and its prefix up to this position already shows that.
    Violated(Part<'a>, u64),
    Open(String),
}

/// Decides whether a history is linearizable, without explaining a violation.
#[must_use]
pub fn decide<'a>(history: &'a History, model: Model, options: &Options) -> Decision<'a> {
    let mut open = None;
    let mut values = Values::default();
    for part in parts(history, model) {
        match solve_with(model, &part.deeds, options, &mut values) {
            Solved::Yes => {}
            Solved::No(position) => {
                return Decision { history, model, finding: Finding::Violated(part, position) };
            }
            Solved::Spent => {
                open.get_or_insert_with(|| {
                    format!("gave up after {} configurations of one object", options.configurations_max)
                });
            }
            Solved::Unfit(reason) => return Decision { history, model, finding: Finding::Open(reason) },
        }
    }
    Decision { history, model, finding: open.map_or(Finding::Holds, Finding::Open) }
}

impl Decision<'_> {
    /// Returns the verdict as `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match self.finding {
            Finding::Holds => "pass",
            Finding::Violated(..) => "fail",
            Finding::Open(_) => "unknown",
        }
    }

    /// Returns the verdict. For a violation, minimizes the history and builds a witness.
    #[must_use]
    pub fn explain(&self, options: &Options) -> Verdict {
        match &self.finding {
            Finding::Holds => Verdict::Pass,
            Finding::Open(reason) => Verdict::Unknown(reason.clone()),
            Finding::Violated(part, position) => {
                let shrunk = shrink(self.model, &part.deeds, *position, options);
                Verdict::Fail(Box::new(explain(self.history, self.model, part.key, &shrunk)))
            }
        }
    }
}
