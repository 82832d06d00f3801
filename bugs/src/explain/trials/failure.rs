//! The failure that a story explains, and its fate in a changed run.

use checks::consistency::workloads::effects::call_value;
use checks::verdict::Verdict;
use scenarios::format::schema::Scenario;
use scenarios::runner::Outcome;
use scenarios::runner::failure::{FailureId, Strictness};
use scenarios::runner::verdicts::{CheckResult, run_checks};
use serde::Serialize;
use sim_core::records::Record;
use sim_core::{Answer, Call, Entry, Reason, Time, Value};

/// An anomaly that a check has found, on a key or an element if it concerns one.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Failure {
    pub id: FailureId,
    /// The start of the witness and its end. A check of the whole run spans all of it.
    interval: (Time, Time),
}

/// The fate of a failure in a changed run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum TrialResult {
    /// The check passes.
    Gone,
    /// The check passes on the failure's key or element, and fails on another.
    Elsewhere,
    /// The check passes, but fails again with other random draws.
    Shifted,
    /// The check passes, but so it does in too many runs that lack the change and only shift the timing.
    Timing,
    /// The same anomaly begins only after the original had ended.
    Later,
    Remains,
    /// The check fails in another way, which may hide this failure.
    Hidden,
    /// The check has no verdict.
    Unknown,
}

impl TrialResult {
    pub(crate) fn is_cure(self) -> bool {
        matches!(self, TrialResult::Gone | TrialResult::Elsewhere)
    }
}

impl Failure {
    pub(crate) fn of(scenario: &Scenario, record: &Record, failed: &CheckResult) -> Failure {
        let id = FailureId::of(failed).unwrap_or_else(|| FailureId::new(&failed.name, ""));
        let mut failure = Failure { id, interval: (Time::ZERO, Time::NEVER) };
        let Verdict::Fail(witness) = &failed.verdict else { return failure };
        if scenario.all_checks().any(|check| check.name() == failed.name && check.is_aggregate()) {
            return failure;
        }
        let entries: Vec<&Entry> =
            witness.entries.iter().filter_map(|index| record.history.entries.get(*index)).collect();
        let begin = entries.iter().map(|entry| entry.invoked).min();
        let end =
            entries.iter().map(|entry| if entry.is_ok() { entry.completed } else { entry.invoked }).max();
        let violation = record.violation.as_ref().map(|violation| (violation.at, violation.at));
        failure.interval = begin.zip(end).or(violation).unwrap_or(failure.interval);
        failure.id.key = entries.first().and_then(|first| first.operation.key);
        failure.id.key.take_if(|key| entries.iter().any(|entry| entry.operation.key != Some(*key)));
        let mut calls =
            entries.iter().map(|entry| &entry.operation.call).filter(|call| !matches!(call, Call::Write(_)));
        failure.id.element = calls.find_map(call_value).filter(|value| value.as_int().is_some()).cloned();
        failure
    }

    /// Looks for this failure in one run.
    pub(crate) fn fate_in(&self, scenario: &Scenario, outcome: &Outcome) -> TrialResult {
        let judge = |record: &Record, checks: &[CheckResult]| {
            // A panic or a broken program has a check only if it happens.
            match checks.iter().find(|check| check.name == self.id.check) {
                Some(check) if check.verdict.is_fail() => match Failure::of(scenario, record, check) {
                    other if !self.id.is_same(&other.id, Strictness::Object) => TrialResult::Hidden,
                    other if other.interval.0 > self.interval.1 => TrialResult::Later,
                    _ => TrialResult::Remains,
                },
                Some(CheckResult { verdict: Verdict::Unknown(_), .. }) => TrialResult::Unknown,
                _ if record.violation.is_some() => TrialResult::Unknown,
                _ => TrialResult::Gone,
            }
        };
        let whole = judge(&outcome.record, &outcome.checks);
        // A check reports one witness. Judging the key or the element alone shows whether that hides ours.
        let Some(record) = (whole == TrialResult::Hidden).then(|| self.alone_in(&outcome.record)).flatten()
        else {
            return whole;
        };
        match judge(&record, &run_checks(scenario, &record, (&outcome.metrics, &outcome.upper_bounds))) {
            TrialResult::Gone => TrialResult::Elsewhere,
            TrialResult::Unknown => whole,
            result => result,
        }
    }

    /// Returns the record without the operations on other keys and elements, if those are independent of ours.
    fn alone_in(&self, record: &Record) -> Option<Record> {
        let mut record = record.clone();
        let mut is_written = false;
        for entry in &mut record.history.entries {
            let is_own = match (&entry.operation.call, &self.id.element) {
                (Call::Insert(value), Some(element)) => value == element,
                (Call::Read, _) => true,
                (Call::Write(_) | Call::Cas { .. } | Call::Delete, None) if self.id.key.is_some() => true,
                _ => return None,
            };
            if !is_own || entry.operation.key != self.id.key {
                entry.outcome = sim_core::Outcome::Failed(Reason::Unstated);
            }
            if let (sim_core::Outcome::Ok(Answer::Value(Value::List(items))), Some(element)) =
                (&mut entry.outcome, &self.id.element)
            {
                items.retain(|item| item == element);
            }
            is_written |= entry.is_ok() && !entry.operation.call.is_read_only();
        }
        is_written.then_some(record)
    }
}
