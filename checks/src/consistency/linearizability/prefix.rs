//! Replaces the start of a long violation with the state that it leaves behind.
//!
//! A read can be wrong although some order explains it, for example through an operation with an unknown outcome. A
//! state that rests on that read makes the next correct read look wrong. So a witness assumes only a state that one of
//! its own operations fixes, or that follows from the earlier changes without any read.

use sim_core::{Call, Value};

use super::shrink::{LONG_WITNESS, Tester};
use super::solve::final_value;
use super::spec::Op;
use super::{Model, Options};

/// Maximum number of positions to try for each [`Evidence`].
const POSITIONS_MAX: usize = 60;

/// The state of an object in mid-history. Only an operation that is pending at `position` can have changed it.
#[derive(Clone, Debug)]
pub(super) struct AssumedState {
    pub position: u64,
    /// The state as a value for `Options::initial`.
    pub value: Value,
    /// The state as a clause: `it holds 5`.
    pub description: String,
    /// History indexes of the changes that may have stored the state, or of the read that shows it.
    pub sources: Vec<usize>,
    /// Whether any operation is pending at `position`.
    pub has_pending: bool,
}

/// The grounds for an assumed state.
#[derive(Clone, Copy)]
enum Evidence {
    /// A change that overlaps no other, and whose call or reply gives the whole state.
    Change,
    /// A read that overlaps no change.
    Read,
    /// All earlier changes, if each of their orders gives the same state.
    AllChanges,
}

/// A history that fails only at its last completion.
struct Violation<'v, 'a> {
    deeds: &'v [Op<'a>],
    tester: &'v Tester<'v>,
    /// The invocation positions of the completed changes, in ascending order.
    change_starts: Vec<u64>,
    /// Their completion positions, in ascending order.
    change_ends: Vec<u64>,
}

/// Returns whether a witness of this model can start from an assumed state.
pub(super) fn is_supported(tester: &Tester<'_>) -> bool {
    final_value(tester.model, &[], tester.options, tester.work).is_some()
}

/// Finds a late state from which the rest of the history still fails. `deeds` must end at its first violation, so that
/// no impossible operation fixes the state.
pub(super) fn latest_state(deeds: &[Op<'_>], tester: &Tester<'_>) -> Option<AssumedState> {
    let positions = |position: fn(&Op<'_>) -> u64| {
        let mut positions: Vec<u64> = deeds.iter().filter(|op| is_change(op)).map(position).collect();
        positions.sort_unstable();
        positions
    };
    let violation = Violation {
        deeds,
        tester,
        change_starts: positions(|op| op.invoked),
        change_ends: positions(|op| op.returned),
    };
    let mut latest: Option<AssumedState> = None;
    for evidence in [Evidence::Change, Evidence::Read, Evidence::AllChanges] {
        let after = latest.as_ref().map(|state| state.position);
        let Some(state) = violation.latest_state(evidence, after) else { continue };
        if violation.change_ends.len() - violation.changes_ended_by(state.position) <= LONG_WITNESS {
            return Some(state);
        }
        latest = Some(state);
    }
    latest
}

impl AssumedState {
    /// Returns the operations that can take effect after this state.
    pub(super) fn rest<'a>(&self, deeds: &[Op<'a>]) -> Vec<Op<'a>> {
        deeds.iter().filter(|op| op.invoked > self.position || !op.is_required()).copied().collect()
    }

    /// Returns `options` for an object that starts in this state.
    pub(super) fn options(&self, options: &Options) -> Options {
        Options { initial: self.value.clone(), ..options.clone() }
    }
}

impl Violation<'_, '_> {
    /// Returns the latest state with this evidence from which the rest fails. It must be later than `after`.
    fn latest_state(&self, evidence: Evidence, after: Option<u64>) -> Option<AssumedState> {
        let is_candidate =
            |op: &&Op<'_>| op.is_required() && Some(op.returned) > after && self.fits(evidence, op);
        let mut candidates: Vec<&Op<'_>> = self.deeds.iter().filter(is_candidate).collect();
        candidates.sort_by_key(|op| op.returned);
        let tried = candidates.into_iter().rev().take(POSITIONS_MAX).take_while(|_| self.tester.has_work());
        tried.filter_map(|op| self.state_after(evidence, op)).find(|state| {
            let options = state.options(self.tester.options);
            Tester { options: &options, ..*self.tester }.fails(&state.rest(self.deeds))
        })
    }

    /// Returns whether `evidence` may give the state at the completion of `op`.
    fn fits(&self, evidence: Evidence, op: &Op<'_>) -> bool {
        let begun = self.change_starts.partition_point(|start| *start <= op.returned);
        let overlapping = begun - self.change_ends.partition_point(|end| *end < op.invoked);
        let fixes_state = || fixed_state(self.tester.model, op).is_some();
        match evidence {
            Evidence::Change => is_change(op) && overlapping == 1 && fixes_state(),
            Evidence::Read => !is_change(op) && overlapping == 0 && fixes_state(),
            Evidence::AllChanges => is_change(op) && begun == self.changes_ended_by(op.returned),
        }
    }

    fn state_after(&self, evidence: Evidence, op: &Op<'_>) -> Option<AssumedState> {
        let Tester { model, options, work, .. } = *self.tester;
        let position = op.returned;
        let earlier = || self.deeds.iter().filter(|op| op.invoked <= position && !op.is_observation());
        let (value, description) = match evidence {
            Evidence::Change | Evidence::Read => {
                let options = Options { initial: fixed_state(model, op)?, ..options.clone() };
                final_value(model, &[], &options, work)?
            }
            Evidence::AllChanges => {
                final_value(model, &earlier().copied().collect::<Vec<_>>(), options, work)?
            }
        };
        let sources = match evidence {
            Evidence::Change | Evidence::Read => vec![op.entry],
            Evidence::AllChanges => self.last_changes(position, &value),
        };
        let has_pending = earlier().any(|op| !op.is_required());
        Some(AssumedState { position, value, description, sources, has_pending })
    }

    /// Returns the changes that may have been the last by `position`, and may have stored `state`.
    fn last_changes(&self, position: u64, state: &Value) -> Vec<usize> {
        let last_start = self.change_starts[self.changes_ended_by(position) - 1];
        let last =
            self.deeds.iter().filter(|op| is_change(op) && (last_start..=position).contains(&op.returned));
        let stores_state = |op: &&Op<'_>| fixed_state(self.tester.model, op).as_ref() == Some(state);
        if last.clone().any(|op| stores_state(&op)) {
            return last.filter(stores_state).map(|op| op.entry).collect();
        }
        last.filter(|op| matches!(op.call, Call::Append(_))).map(|op| op.entry).collect()
    }

    fn changes_ended_by(&self, position: u64) -> usize {
        self.change_ends.partition_point(|end| *end <= position)
    }
}

/// Returns whether the operation completed and may have changed the state.
fn is_change(op: &Op<'_>) -> bool {
    op.is_required() && !op.is_observation()
}

/// Returns the state right after a completed operation, if it is the same whatever came before.
fn fixed_state(model: Model, op: &Op<'_>) -> Option<Value> {
    match (model, op.call) {
        (Model::Register | Model::KeyValue | Model::Counter, Call::Read) => op.value().cloned(),
        _ if op.is_observation() => None,
        (_, Call::Write(value)) => Some(value.clone()),
        (_, Call::Cas { to, .. }) => op.value().map(|_| to.clone()),
        (_, Call::Delete) => Some(Value::Nil),
        (_, Call::Add(_)) => op.value().filter(|sum| matches!(sum, Value::Int(_))).cloned(),
        (_, Call::Acquire) => Some(Value::Bool(true)),
        (_, Call::Release) => Some(Value::Bool(false)),
        _ => None,
    }
}
