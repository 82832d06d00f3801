//! Records a run for the player, choosing the most relevant time window and keys.
//!
//! A run is deterministic, so it is recorded by rerunning it once its outcome is known. Runs that are never viewed pay
//! no recording cost. A run of real processes costs far more than its recording, so [`run_for_player`] records it whole.

use std::collections::BTreeMap;
use std::sync::Arc;

use checks::metric::availability::outage;
use checks::verdict::Verdict;
use models::interface::StateView;
use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::ErasedObserver;
use sim_core::observers::recording::{NODES_MAX, Recorder, RecordingRange, StateSnapshot};
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Key, Load, Peer, SimDuration, Time};

use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;
use crate::runner::driver::OptionalObserver;
use crate::runner::involved::involved;
use crate::runner::verdicts::CheckResult;
use crate::runner::{Outcome, Panics, PartialRun, RunRequest};

pub use sim_core::observers::recording::{Annotations, Recording};

/// Maximum number of events in a recording.
const EVENTS_MAX: usize = 120_000;
/// The same for the recording from which such a window is cut. It then takes about 200 MB.
const WHOLE_EVENTS_MAX: usize = 2_000_000;
/// Maximum numbers of events and of operations in a run whose single requests the player follows.
const SHORT_RUN_MAX: (u64, usize) = (20_000, 1_000);
/// Maximum number of keys whose values are recorded.
const KEYS_MAX: usize = 6;
/// Average number of events before a crash during which the recorder keeps the node's state.
const EVENTS_BEFORE_CRASH: u64 = 2_000;

/// A function that fills a snapshot with a node's state.
type Inspect<'a> = &'a dyn Fn(&AnyNode, &mut StateSnapshot);

/// The recording that a run has made of itself. The default is none.
#[derive(Debug, Default)]
pub struct WholeRecording(Option<(Recording, Annotations)>);

/// Runs a scenario that the player will show. A run of processes is recorded, and also shown to `observer`.
#[must_use]
pub fn run_for_player(
    loaded: &ValidScenario,
    seed: u64,
    pulse: &Arc<ProgressHandle>,
    observer: OptionalObserver<'_>,
) -> (Outcome, Option<PartialRun>, WholeRecording) {
    if loaded.scenario.model.external().is_none() {
        let (outcome, part) = RunRequest::new(loaded, seed).pulse(pulse).outcome_and_part();
        return (outcome, part, WholeRecording::default());
    }
    let inspect: Inspect<'_> = &inspector(loaded);
    let range = RecordingRange { from: Time::ZERO, until: Time::NEVER, events: WHOLE_EVENTS_MAX };
    // A process shows no stored objects, so the snapshot needs no keys.
    let mut recorder = Recorder::new(range, StateSnapshot::default(), inspect);
    recorder.let_run_continue();
    let mut both = (ErasedObserver(recorder.erased()), observer.map(ErasedObserver));
    let (outcome, part) = RunRequest::new(loaded, seed).pulse(pulse).observer(&mut both).outcome_and_part();
    let whole = finish(recorder, outcome.record.ended, loaded, &outcome);
    (outcome, part, WholeRecording(Some(whole)))
}

impl WholeRecording {
    /// Returns the recording of the run that produced `outcome`: all of it if short, otherwise a window around its
    /// violation or first fault. `from` overrides the window's start. Repeats the run unless `self` has the window.
    /// Returns `None` if the run has more than 1,000 nodes or no events.
    #[must_use]
    pub fn window(
        self,
        loaded: &ValidScenario,
        outcome: &Outcome,
        from: Option<Time>,
    ) -> Option<(Recording, Annotations)> {
        let record = &outcome.record;
        if record.events == 0 || record.node_count > NODES_MAX {
            return None;
        }
        let range = range(loaded, outcome, from);
        let known = self.0.and_then(|(recording, annotations)| recording.window(&annotations, range));
        Some(known.unwrap_or_else(|| repeat(loaded, outcome, range, &inspector(loaded))))
    }

    /// Returns whether [`WholeRecording::window`] needs no further run.
    #[must_use]
    pub fn has_window(&self, loaded: &ValidScenario, outcome: &Outcome, from: Option<Time>) -> bool {
        self.0.as_ref().is_some_and(|(recording, _)| recording.has_window(range(loaded, outcome, from)))
    }
}

fn range(loaded: &ValidScenario, outcome: &Outcome, from: Option<Time>) -> RecordingRange {
    let until = outcome.record.ended;
    let from = from.unwrap_or_else(|| window_start(loaded, outcome)).min(until);
    RecordingRange { from, until, events: EVENTS_MAX }
}

/// Repeats a run, and returns the recording of [`WholeRecording::window`].
#[must_use]
pub fn record(loaded: &ValidScenario, outcome: &Outcome, from: Option<Time>) -> Option<Recording> {
    WholeRecording::default().window(loaded, outcome, from).map(|(recording, _)| recording)
}

fn inspector(loaded: &ValidScenario) -> impl Fn(&AnyNode, &mut StateSnapshot) {
    let model = loaded.scenario.model.get().runnable();
    move |node, snapshot| model.inspect_node(node, &mut StateView::brief(snapshot))
}

/// Repeats the run that produced `outcome`, and records `range`.
fn repeat(
    loaded: &ValidScenario,
    outcome: &Outcome,
    range: RecordingRange,
    inspect: Inspect<'_>,
) -> (Recording, Annotations) {
    let record = &outcome.record;
    let is_short = record.events <= SHORT_RUN_MAX.0 && record.history.entries.len() <= SHORT_RUN_MAX.1;
    let snapshot = StateSnapshot::new(keys(outcome)).of_short_run(is_short);
    let mut recorder = Recorder::new(range, snapshot, inspect);
    let lead = (record.ended.0 / record.events).saturating_mul(EVENTS_BEFORE_CRASH);
    for (node, at) in crashes_before(record, range.from) {
        recorder.keep_last_state(node, Time(at.0.saturating_sub(lead)));
    }
    let mut repeated = ValidScenario::bare(loaded.scenario.clone());
    // Only a violation needs the invariants again, to end the run at the same event.
    if record.violation.is_none() {
        repeated.scenario.checks.retain(|check| *check != CheckSpec::Invariants);
    }
    let request = RunRequest::new(&repeated, record.seed).panics(Panics::Record).without_samples();
    let mut run = request.observer(recorder.erased()).start();
    run.advance(record.ended);
    let ended = run.into_world().now();
    finish(recorder, ended, loaded, outcome)
}

fn finish(
    recorder: Recorder<Inspect<'_>>,
    ended: Time,
    loaded: &ValidScenario,
    outcome: &Outcome,
) -> (Recording, Annotations) {
    let terminology = loaded.scenario.model.get().terminology();
    let (recording, mut annotations) =
        recorder.finish_annotated(ended, &terminology, &involved(loaded, outcome));
    for (index, clients) in loaded.scenario.clients.iter().enumerate() {
        if let Load::Open { rate, .. } = clients.load {
            annotations.add_rate(format!("clients[{index}].load.Open.rate"), rate);
        }
    }
    (recording, annotations)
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

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use sim_core::Time;
    use sim_core::engine::nodes::any_node::AnyNode;
    use sim_core::observers::recording::{RecordingRange, StateSnapshot};

    use super::{inspector, repeat};
    use crate::resolve::load;
    use crate::runner::attempt;

    /// A part that is new in each snapshot has the model fill all the parts within it.
    #[test]
    fn unchanged_parts_may_be_left_out() {
        let chaos = ["faults=swarm", "run.duration=3s", "run.quiet_period=1s", "run.limits.events=6000"];
        let cases: [(&str, &[&str]); 7] = [
            ("lesson/raft-membership", &[]),
            ("raft/snapshot-catch-up", &chaos),
            ("raft/healthy", &chaos),
            ("quorum/strict", &chaos),
            ("paxos/stable-leader", &chaos),
            ("swim/crash-detection", &chaos),
            ("service/m-m-1", &["run.duration=3s"]),
        ];
        for (name, settings) in cases {
            let settings = Vec::from_iter(settings.iter().map(ToString::to_string));
            let loaded = load(name, &settings).unwrap_or_else(|reason| panic!("{reason}"));
            let (outcome, inspect, count) = (attempt(&loaded, 5), inspector(&loaded), Cell::new(0_u64));
            let whole = |node: &AnyNode, snapshot: &mut StateSnapshot| {
                snapshot.part(count.replace(count.get() + 1), |snapshot| inspect(node, snapshot));
            };
            let range = RecordingRange { from: Time::ZERO, until: outcome.record.ended, events: 12_000 };
            let [brief, full] =
                [&inspect as super::Inspect<'_>, &whole].map(|fill| repeat(&loaded, &outcome, range, fill));
            assert!(count.get() > 100, "{name} has {} snapshots", count.get());
            assert!(brief == full, "{name}");
        }
    }
}
