//! Chooses among the candidates by their balances over all days.

use super::balance::{Balance, Verdict};
use crate::bad_days::{Duty, Severity};
use crate::compare::analyze::prefers_smallest;
use crate::compare::comparison::Bound;
use crate::compare::judged::Judged;
use crate::harm::Harm;
use crate::looks::Decision;

/// A reason against a candidate that no gain outweighs. An index is that of a day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    /// As written, it fails checks, has outages or leaves work undone.
    Unsound,
    Gate(usize, String),
    UndecidedGate(usize, String),
    Bound(usize, String),
}

#[derive(Clone, Debug)]
pub struct Recommendation {
    /// Each other candidate against the baseline.
    pub balances: Vec<Balance>,
    /// By candidate.
    pub objections: Vec<Option<Objection>>,
    /// The candidates to choose, which no day tells apart. Empty if none has earned that.
    pub chosen: Vec<usize>,
}

impl Recommendation {
    /// The first of `days` is the one as written.
    #[must_use]
    pub fn of(days: &[Judged]) -> Recommendation {
        let found = &days[0].found;
        let others = (0..found.labels.len()).filter(|c| *c != found.baseline);
        let mut all = Recommendation {
            balances: others.map(|candidate| Balance::of(days, [candidate, found.baseline])).collect(),
            objections: (0..found.labels.len()).map(|candidate| objection(days, candidate)).collect(),
            chosen: Vec::new(),
        };
        let mut contenders = all.contenders();
        let is_enough = |c: &usize| {
            let is_doubted = |own: &Balance| !own.unknowns.is_empty() || has_grave_loss(own);
            all.objections[*c].is_none()
                && !all.balances.iter().any(|own| own.candidate == *c && is_doubted(own))
        };
        let enough: Vec<usize> = (0..found.labels.len()).filter(is_enough).collect();
        if prefers_smallest(&days[0].plan) && found.smallest(&enough).len() < enough.len() {
            contenders = found.smallest(&enough);
        }
        for challenger in contenders {
            match all.chosen.first().map(|champion| Balance::of(days, [challenger, *champion]).verdict()) {
                None | Some(Verdict::Better | Verdict::Trade) => all.chosen = vec![challenger],
                Some(Verdict::Same) => all.chosen.push(challenger),
                Some(Verdict::Worse) => {}
            }
        }
        all.chosen = found.smallest(&all.chosen);
        all
    }

    /// Returns the candidates that are to be preferred to the baseline.
    pub(super) fn contenders(&self) -> Vec<usize> {
        let wins = |balance: &&Balance| {
            let is_enough = match (&self.objections[balance.rival], balance.verdict()) {
                (_, Verdict::Better) | (Some(_), Verdict::Same) => true,
                (Some(_), Verdict::Trade) => !has_grave_loss(balance),
                // A bound outranks the other metrics that the user has selected, such as a cost.
                (Some(_), Verdict::Worse) => {
                    balance.reversals.iter().all(|item| item.loss.harm == Harm::Other)
                }
                (None, _) => false,
            };
            is_enough && balance.unknowns.is_empty() && self.objections[balance.candidate].is_none()
        };
        self.balances.iter().filter(wins).map(|balance| balance.candidate).collect()
    }
}

/// Returns whether a candidate has a reversal that no bound on a total can have accepted.
fn has_grave_loss(balance: &Balance) -> bool {
    balance
        .reversals
        .iter()
        .any(|item| matches!(item.loss.harm, Harm::Safety | Harm::LostWork) || item.loss.is_hidden())
}

/// Returns the first bound that a candidate must meet on a day, and does not certainly meet.
pub(crate) fn open_bound(day: &Judged, candidate: usize) -> Option<&Bound> {
    day.found.bounds.iter().find(|bound| match &day.day {
        None => bound.kept[candidate] != Some(true),
        Some(own) => {
            (own.duty == Duty::Always || own.severity < Severity::Extreme && bound.kept.contains(&Some(true)))
                && bound.by_interval[candidate] != Decision::Passes
        }
    })
}

fn objection(days: &[Judged], candidate: usize) -> Option<Objection> {
    if !days[0].is_sound(candidate) {
        return Some(Objection::Unsound);
    }
    days.iter().enumerate().find_map(|(index, day)| {
        let label = &day.found.labels[candidate];
        let open = day.found.passages.iter().filter(|gate| gate.candidate == *label && !gate.passes());
        let gate = open.min_by_key(|gate| gate.decision != Decision::Fails);
        let bound = open_bound(day, candidate);
        let gate = gate.map(|gate| match gate.decision {
            Decision::Fails => Objection::Gate(index, gate.gate.clone()),
            _ => Objection::UndecidedGate(index, gate.gate.clone()),
        });
        gate.or(bound.map(|bound| Objection::Bound(index, bound.text.clone())))
    })
}
