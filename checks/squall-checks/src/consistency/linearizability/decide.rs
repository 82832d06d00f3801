//! Decides linearizability without building an explanation, using the fastest applicable method for each independent
//! object.

use sim_core::History;

use super::explain::explain;
use super::partition::{Part, parts};
use super::shrink::shrink;
use super::solve::solve_with;
use super::spec::SearchResult;
use super::values::ValueInterner;
use super::work::Work;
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
    /// This part of the history is not linearizable. The events up to this history position are enough to show the
    /// violation.
    Violated(Part<'a>, u64),
    Undecided(String),
}

/// Decides whether a history is linearizable, without explaining a violation.
#[must_use]
pub fn decide<'a>(history: &'a History, model: Model, options: &Options) -> Decision<'a> {
    let mut open = None;
    let mut values = ValueInterner::default();
    for part in parts(history, model) {
        match solve_with(model, &part.deeds, options, &mut values, &Work::unlimited()) {
            SearchResult::Yes => {}
            SearchResult::No(position) => {
                return Decision { history, model, finding: Finding::Violated(part, position) };
            }
            SearchResult::Exhausted => {
                open.get_or_insert_with(|| {
                    format!("gave up after {} configurations of one object", options.configurations_max)
                });
            }
            SearchResult::Unsupported(reason) => {
                return Decision { history, model, finding: Finding::Undecided(reason) };
            }
        }
    }
    Decision { history, model, finding: open.map_or(Finding::Holds, Finding::Undecided) }
}

impl Decision<'_> {
    /// Returns the verdict as `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match self.finding {
            Finding::Holds => "pass",
            Finding::Violated(..) => "fail",
            Finding::Undecided(_) => "unknown",
        }
    }

    /// Returns the verdict. For a violation, minimizes the history and builds a witness.
    #[must_use]
    pub fn explain(&self, options: &Options) -> Verdict {
        match &self.finding {
            Finding::Holds => Verdict::Pass,
            Finding::Undecided(reason) => Verdict::Unknown(reason.clone()),
            Finding::Violated(part, position) => {
                let shrunk = shrink(self.model, &part.deeds, *position, options);
                Verdict::Fail(Box::new(explain(self.history, self.model, part.key, &shrunk)))
            }
        }
    }
}
