//! The verdict alone, without its explanation: each part by the quickest method that fits it.

use sim_core::history::History;

use super::explain::explain;
use super::partition::{Part, parts};
use super::problem::Solved;
use super::shrink::shrink;
use super::solve::solve_with;
use super::values::Values;
use super::{Model, Options};
use crate::verdict::Verdict;

/// Whether a history is linearizable, and if not, which part of it is not.
#[derive(Debug)]
pub struct Decision<'a> {
    history: &'a History,
    model: Model,
    finding: Finding<'a>,
}

#[derive(Debug)]
enum Finding<'a> {
    Holds,
    /// Some part has no linearization, already none up to this position.
    Violated(Part<'a>, u64),
    Open(String),
}

/// Judges a history without explaining.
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
    /// `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match self.finding {
            Finding::Holds => "pass",
            Finding::Violated(..) => "fail",
            Finding::Open(_) => "unknown",
        }
    }

    /// The verdict, with its witness if it is a violation.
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
