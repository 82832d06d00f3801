//! Decides linearizability without building an explanation, using the fastest applicable method for each independent
//! object.

use sim_core::History;

use super::explain::explain;
use super::partition::{Part, parts};
use super::search::short_budget;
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

/// Factor by which an object's share of the budget grows from one round to the next.
const GROWTH: u64 = 8;

/// Decides whether a history is linearizable, without explaining a violation. The objects take turns with growing shares
/// of their budget, so that a hard one cannot hide an easy violation.
#[must_use]
pub fn decide<'a>(history: &'a History, model: Model, options: &Options) -> Decision<'a> {
    let (mut open, mut values) = (parts(history, model), ValueInterner::default());
    let (max, mut factor, mut finding) = (options.configurations_max, 1_u64, Finding::Holds);
    while !open.is_empty() {
        let is_alone = open.len() == 1;
        for part in std::mem::take(&mut open) {
            let share = short_budget(part.deeds.len()).saturating_mul(factor);
            let budget = if is_alone { max } else { share.min(max) };
            match solve_with(model, &part.deeds, (options, budget), &mut values, &Work::unlimited()) {
                SearchResult::Yes => {}
                SearchResult::No(position) => {
                    return Decision { history, model, finding: Finding::Violated(part, position) };
                }
                SearchResult::Exhausted if budget < max => open.push(part),
                SearchResult::Exhausted => {
                    finding = Finding::Undecided(format!("gave up after {max} configurations of one object"));
                }
                SearchResult::Unsupported(reason) => {
                    return Decision { history, model, finding: Finding::Undecided(reason) };
                }
            }
        }
        factor = factor.saturating_mul(GROWTH);
    }
    Decision { history, model, finding }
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

    /// Returns `None` if the search could not decide.
    pub(crate) fn is_violated(&self) -> Option<bool> {
        match self.finding {
            Finding::Holds => Some(false),
            Finding::Violated(..) => Some(true),
            Finding::Undecided(_) => None,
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
                Verdict::Fail(Box::new(explain(self.history, self.model, part.key, &shrunk, options)))
            }
        }
    }
}
