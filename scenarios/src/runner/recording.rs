//! Records a run for the player, choosing the most relevant time window and keys.
//!
//! A run is deterministic, so it is recorded by rerunning it once its outcome is known. Runs that are never viewed pay
//! no recording cost.

use std::collections::BTreeMap;

use checks::__private::outage;
use checks::verdict::Verdict;
use models::StateView;
use sim_core::__private::{
    AnyNode, NODES_MAX, ProcessEvent, Record, Recorder, RecordingRange, StateSnapshot,
};
use sim_core::{Key, Load, Peer, SimDuration, Time};

use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::convergence_sampler::ReplicaSampler;
use crate::runner::driver::drive_to_panic;
use crate::runner::involved::involved;
use crate::runner::verdicts::CheckResult;

pub use sim_core::__private::{Annotations, Recording};

/// Maximum number of events in a recording.
const EVENTS_MAX: usize = 120_000;
/// Maximum numbers of events and of operations in a run whose single requests the player follows.
const SHORT_RUN_MAX: (u64, usize) = (20_000, 1_000);
/// Maximum number of keys whose values are recorded.
const KEYS_MAX: usize = 6;
/// Average number of events before a crash during which the recorder keeps the node's state.
const EVENTS_BEFORE_CRASH: u64 = 2_000;

/// Records the run that produced `outcome`: all of it if short, otherwise a window around its violation or first fault.
/// `from` overrides the window's start. Returns `None` if the run has more than 1,000 nodes or no events.
#[must_use]
pub fn record(loaded: &ValidScenario, outcome: &Outcome, from: Option<Time>) -> Option<Recording> {
    record_annotated(loaded, outcome, from).map(|(recording, _)| recording)
}

/// Records a run like `record`, and also returns the annotations that interpret the recorded texts.
#[must_use]
pub fn record_annotated(
    loaded: &ValidScenario,
    outcome: &Outcome,
    from: Option<Time>,
) -> Option<(Recording, Annotations)> {
    let record = &outcome.record;
    if record.events == 0 || record.node_count > NODES_MAX {
        return None;
    }
    let from = from.unwrap_or_else(|| window_start(loaded, outcome)).min(record.ended);
    let part = RecordingRange { from, until: record.ended, events: EVENTS_MAX };
    let is_short = record.events <= SHORT_RUN_MAX.0 && record.history.entries.len() <= SHORT_RUN_MAX.1;
    let snapshot = StateSnapshot::new(keys(outcome)).of_short_run(is_short);
    let model = loaded.scenario.model.get();
    let look: &dyn Fn(&AnyNode, &mut StateSnapshot) =
        &|node, snapshot| model.runnable().inspect_node(node, &mut StateView::brief(snapshot));
    let mut recorder = Recorder::new(part, snapshot, look);
    let lead = (record.ended.0 / record.events).saturating_mul(EVENTS_BEFORE_CRASH);
    for (node, at) in crashes_before(record, from) {
        recorder.keep_last_state(node, Time(at.0.saturating_sub(lead)));
    }
    let watching = (Some(recorder.erased()), &mut ReplicaSampler::default());
    let (world, _) = drive_to_panic(&loaded.scenario, model, record.seed, record.ended, watching);
    let (recording, mut annotations) =
        recorder.finish_annotated(world.now(), &model.terminology(), &involved(loaded, outcome));
    for (index, clients) in loaded.scenario.clients.iter().enumerate() {
        if let Load::Open { rate, .. } = clients.load {
            annotations.add_rate(format!("clients[{index}].load.Open.rate"), rate);
        }
    }
    Some((recording, annotations))
}

/// Returns the nodes that are down just before `time`, each with the time of its crash.
fn crashes_before(record: &Record, time: Time) -> BTreeMap<Peer, Time> {
    let mut down = BTreeMap::new();
    for change in record.lives.iter().take_while(|change| change.at < time) {
        match change.life {
            ProcessEvent::Crashed | ProcessEvent::Halted => down.insert(change.node, change.at),
            _ => down.remove(&change.node),
        };
    }
    down
}

/// Returns the history indexes of the operations in all failed checks' witnesses.
fn witness_entries(outcome: &Outcome) -> impl Iterator<Item = usize> {
    outcome
        .checks
        .iter()
        .flat_map(|check| match &check.verdict {
            Verdict::Fail(witness) => witness.entries.as_slice(),
            _ => &[],
        })
        .copied()
}

/// Chooses the start of the window to record.
fn window_start(loaded: &ValidScenario, outcome: &Outcome) -> Time {
    let record = &outcome.record;
    if recorded_share(record) >= 1.0 {
        return Time::ZERO;
    }
    let entries = &record.history.entries;
    let operation =
        witness_entries(outcome).filter_map(|index| entries.get(index)).map(|entry| entry.invoked).min();
    // A failure to recover is detected long after the outage began, so record the start of the outage.
    let is_down = |spec: &CheckSpec, result: &CheckResult| {
        result.verdict.is_fail()
            && matches!(spec, CheckSpec::Live(_) | CheckSpec::Recovers(_) | CheckSpec::Available(_))
    };
    let is_down =
        loaded.scenario.all_checks().zip(&outcome.checks).any(|(spec, result)| is_down(spec, result));
    let collapse = outage::longest(record).map(|outage| outage.from);
    let violation = record.violation.as_ref().map(|violation| violation.at);
    let fault = record.effective_faults().next().map(|fault| fault.at);
    let focus = violation.or(collapse.filter(|_| is_down)).or(operation).or(fault).or(collapse);
    focus.map_or(Time::ZERO, |focus| start_before(record, focus))
}

/// Returns the share of a run that one recording can hold. Each event produces about two trace lines.
fn recorded_share(record: &Record) -> f64 {
    EVENTS_MAX as f64 / (2.0 * record.events as f64)
}

/// Returns the start of a window that shows the time `focus`, and some time before it.
#[must_use]
pub fn start_before(record: &Record, focus: Time) -> Time {
    let share = recorded_share(record);
    if share >= 1.0 {
        return Time::ZERO;
    }
    let before = SimDuration((record.ended.0 as f64 * share * 0.2) as u64);
    Time::ZERO + focus.since(Time::ZERO + before)
}

/// Chooses the keys to record: those involved in violations first, then the most requested.
fn keys(outcome: &Outcome) -> Vec<Option<Key>> {
    let entries = &outcome.record.history.entries;
    let mut keys: Vec<Option<Key>> = Vec::new();
    let mut add = |key: Option<Key>| {
        if keys.len() < KEYS_MAX && !keys.contains(&key) {
            keys.push(key);
        }
    };
    witness_entries(outcome)
        .filter_map(|index| entries.get(index))
        .for_each(|entry| add(entry.operation.key));
    let mut request_counts: BTreeMap<Option<Key>, usize> = BTreeMap::new();
    entries.iter().for_each(|entry| *request_counts.entry(entry.operation.key).or_default() += 1);
    let mut request_counts: Vec<(usize, Option<Key>)> =
        request_counts.into_iter().map(|(key, count)| (count, key)).collect();
    request_counts.sort_by_key(|(count, key)| (std::cmp::Reverse(*count), *key));
    request_counts.into_iter().for_each(|(_, key)| add(key));
    keys.sort();
    keys
}
