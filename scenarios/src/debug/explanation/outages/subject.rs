//! Decides from a failed check and the run's record what a story is about.

use checks::__private::InFlight;
use checks::verdict::{Verdict, Witness};
use sim_core::__private::{Record, Roles, request_id};
use sim_core::{Entry, Key, Measure, Peer, SimDuration, Time, Value};

use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::verdicts::{CheckResult, phases};

/// The measures by which a model tells the checkers that a consumer has finished the work for a value.
pub(super) const DONE: [&str; 2] = ["handled", "task_done"];
/// The measure by which a failure detector tells the checkers which node it considers dead.
pub(super) const DECLARED_DEAD: &str = "declared_dead";
/// The measure in which a record lists the values that still wait at the end of the run.
pub(super) const BACKLOG: &str = "backlog_at_end";
/// Maximum number of objects whose replicas a story compares.
const KEYS_MAX: usize = 3;

/// The symptom of a failure, which determines the questions that its story answers.
pub(super) enum Symptom {
    /// Operations failed. Has their indexes in the history.
    Failed(Vec<usize>),
    /// Operations were slow. Has their indexes in the history.
    Slow(Vec<usize>),
    /// Leaders changed too often.
    Elections,
    /// A value was lost, repeated, reordered or late. Has the operations of the witness.
    Value(Vec<usize>),
    /// The work for the value of this operation took too long.
    SlowWork(usize),
    /// Nodes declared running nodes dead.
    Accusations,
    /// Replicas differ.
    Divergence,
    /// A mark occurred too often.
    Mark(String),
    /// A metric is out of bounds. Has the sample that first exceeds the bound, if the metric summarises a measure.
    Metric(Option<(String, Measure)>),
}

/// The symptom of a failure, and the parts of the run that concern it.
pub(super) struct Subject {
    pub(super) symptom: Symptom,
    /// The time until which the run counts as healthy.
    pub(super) onset: Time,
    /// The end of the symptom.
    pub(super) until: Time,
    /// The time around which a long run is traced.
    pub(super) focus: Time,
    /// The time at which the state of all nodes is compared.
    pub(super) probe: Time,
    /// The node whose changes of state matter.
    pub(super) watched: Option<Peer>,
    /// The objects whose values matter.
    pub(super) keys: Vec<Option<Key>>,
}

impl Subject {
    /// Returns `None` for a check of consistency, an invariant or a panic.
    pub(super) fn of(scenario: &Scenario, record: &Record, failed: &CheckResult) -> Option<Subject> {
        let Verdict::Fail(witness) = &failed.verdict else { return None };
        let check = scenario.all_checks().find(|check| check.name() == failed.name)?;
        let symptom = symptom(scenario, record, check, witness)?;
        let first_fault = record.effective_faults().map(|fault| fault.at).find(|at| *at > Time::ZERO);
        let onset = first_fault.unwrap_or(Time(record.ended.0 / 10));
        let (until, keys) = (record.ended, Vec::new());
        let mut subject =
            Subject { symptom, onset, until, focus: onset, probe: Time::NEVER, watched: None, keys };
        let entries = &record.history.entries;
        match &subject.symptom {
            Symptom::Failed(operations) | Symptom::Slow(operations) => {
                let middle = &entries[operations[operations.len() / 2]];
                let last = &entries[operations[operations.len() - 1]];
                subject.onset = first_fault.unwrap_or(Time::NEVER).min(entries[operations[0]].invoked);
                subject.until = if last.completed == Time::NEVER { last.invoked } else { last.completed };
                (subject.focus, subject.probe) = (entries[operations[0]].invoked, middle.invoked);
                // A few failures at the start must not hide the bulk of them in a long run.
                subject.focus = subject.focus.max(entries[operations[operations.len() / 10]].invoked);
            }
            Symptom::Value(operations) => subject.focus = entries[operations[0]].invoked,
            Symptom::SlowWork(operation) => subject.focus = entries[*operation].invoked,
            Symptom::Elections => {
                let won = elections(record);
                subject.probe = won.get(won.len() / 2).copied().unwrap_or(onset);
                subject.onset = first_fault.unwrap_or(Time::ZERO).min(won.get(1).copied().unwrap_or(onset));
            }
            Symptom::Divergence => subject.watch_replicas(record),
            Symptom::Metric(Some((_, sample))) => subject.focus = sample.at,
            Symptom::Accusations | Symptom::Mark(_) | Symptom::Metric(None) => {}
        }
        Some(subject)
    }

    /// Selects the last replica that is behind, and the objects on which the replicas agree last or never.
    fn watch_replicas(&mut self, record: &Record) {
        let Some(behind) = samples(record, "replica_behind").iter().rfind(|sample| sample.value > 0) else {
            return;
        };
        self.watched = Some(behind.node);
        self.probe = Time(behind.at.0 - behind.at.since(self.onset).0 / 20);
        let agrees = |key: Option<Key>| {
            record
                .agreed
                .iter()
                .any(|agreed| agreed.key == key && (agreed.from..=agreed.until).contains(&behind.at))
        };
        let mut seen = std::collections::BTreeSet::new();
        let writes = record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
        let keys = writes.map(|entry| entry.operation.key).filter(|key| seen.insert(*key));
        self.keys = keys.filter(|key| !agrees(*key)).take(KEYS_MAX).collect();
    }
}

fn symptom(scenario: &Scenario, record: &Record, check: &CheckSpec, witness: &Witness) -> Option<Symptom> {
    let phases = phases(scenario);
    let failed = |from: Time, until: Time| {
        let found = failed_operations(record, from, until);
        if found.is_empty() { Symptom::Metric(None) } else { Symptom::Failed(found) }
    };
    Some(match check {
        CheckSpec::Available(_) => failed(Time::ZERO, Time::NEVER),
        CheckSpec::Live(_) => failed(phases.calm_from, Time::NEVER),
        CheckSpec::Recovers(_) => failed(phases.heal_at, Time::NEVER),
        CheckSpec::Share { from, until, .. } => failed(Time::ZERO + *from, Time::ZERO + *until),
        CheckSpec::Latency { below, .. } => slow(record, *below),
        CheckSpec::Objective { within, .. } => match (failed(Time::ZERO, Time::NEVER), slow(record, *within))
        {
            (Symptom::Failed(failed), Symptom::Slow(slow)) if slow.len() > failed.len() => {
                Symptom::Slow(slow)
            }
            (Symptom::Metric(_), slow) => slow,
            (failed, _) => failed,
        },
        CheckSpec::Steady(_) => Symptom::Elections,
        CheckSpec::Agrees(_) => Symptom::Divergence,
        CheckSpec::Delivery { .. } | CheckSpec::Consumed { .. } | CheckSpec::Effects { .. } => {
            if witness.entries.is_empty() {
                Symptom::Metric(None)
            } else {
                Symptom::Value(witness.entries.clone())
            }
        }
        // The witness of a deadlock is its whole story.
        CheckSpec::Count(..) if !witness.story.is_empty() => return None,
        CheckSpec::Count(mark, _, max) if record.marks.get(mark).is_some_and(|count| count > max) => {
            Symptom::Mark(mark.clone())
        }
        CheckSpec::Count(..) | CheckSpec::Reaches(_) | CheckSpec::Sometimes(_) => Symptom::Metric(None),
        CheckSpec::Metric(name, _, max) => of_metric(record, name, *max),
        _ => return None,
    })
}

/// Chooses the symptom by the family of one of Squall's metrics.
fn of_metric(record: &Record, metric: &str, max: f64) -> Symptom {
    if let Some((name, _)) = metric.strip_prefix("measure_").and_then(|name| name.rsplit_once('_')) {
        let beyond = samples(record, name).iter().find(|sample| sample.value as f64 > max);
        return Symptom::Metric(beyond.map(|sample| (name.to_string(), *sample)));
    }
    if metric.starts_with("task_ms") || metric.starts_with("done_ms") {
        return slowest_work(record).map_or(Symptom::Metric(None), Symptom::SlowWork);
    }
    if metric.starts_with("latency") {
        return slow(record, SimDuration::from_secs_f64(max.clamp(0.0, 1e9) / 1e3));
    }
    if metric.starts_with("false_positive") {
        return Symptom::Accusations;
    }
    if metric.starts_with("election") || metric.starts_with("leaderless") {
        return Symptom::Elections;
    }
    let failed = failed_operations(record, Time::ZERO, Time::NEVER);
    if failed.len() * 100 > record.history.entries.len() {
        Symptom::Failed(failed)
    } else {
        Symptom::Metric(None)
    }
}

/// Returns the operations that began in an interval and did not succeed. Those that the end of the run cut short count
/// only if there are no others.
fn failed_operations(record: &Record, from: Time, until: Time) -> Vec<usize> {
    let (entries, in_flight) = (&record.history.entries, InFlight::of(record));
    let is_failed =
        |index: &usize| !entries[*index].is_ok() && (from..until).contains(&entries[*index].invoked);
    let (cut, failed): (Vec<usize>, Vec<usize>) =
        (0..entries.len()).filter(is_failed).partition(|index| in_flight.contains(&entries[*index]));
    if failed.is_empty() { cut } else { failed }
}

fn slow(record: &Record, bound: SimDuration) -> Symptom {
    let entries = &record.history.entries;
    let is_slow = |entry: &Entry| entry.is_ok() && entry.completed.since(entry.invoked) > bound;
    let found: Vec<usize> = (0..entries.len()).filter(|index| is_slow(&entries[*index])).collect();
    if found.is_empty() { Symptom::Metric(None) } else { Symptom::Slow(found) }
}

/// Returns the operation whose work ended longest after it began.
fn slowest_work(record: &Record) -> Option<usize> {
    let mut done = sim_core::__private::FxIndexMap::default();
    for sample in DONE.iter().flat_map(|name| samples(record, name)) {
        done.entry(sample.value.cast_unsigned()).or_insert(sample.at);
    }
    let took = |entry: &Entry| {
        Some(done.get(&entry.operation.call.value()?.as_int()?.cast_unsigned())?.since(entry.invoked))
    };
    let entries = record.history.entries.iter().enumerate();
    entries.filter_map(|(index, entry)| Some((took(entry)?, index))).max().map(|(_, index)| index)
}

/// Returns the times at which nodes became leader.
fn elections(record: &Record) -> Vec<Time> {
    let roles = Roles::of(record);
    record
        .statuses
        .iter()
        .filter(|change| roles.class_of(&change.role).leads())
        .map(|change| change.at)
        .collect()
}

pub(super) fn samples<'r>(record: &'r Record, measure: &str) -> &'r [Measure] {
    record.measures.get(measure).map_or(&[], Vec::as_slice)
}

/// Returns the value by which messages refer to an operation: the one that it writes, or its request's ID in a model
/// that stores no values of clients.
pub(super) fn value_of(scenario: &Scenario, record: &Record, index: usize) -> Option<Value> {
    let entries = &record.history.entries;
    if scenario.model.get().constants().values {
        return checks::__private::call_value(&entries[index].operation.call).cloned();
    }
    let serial = entries[..=index].iter().filter(|entry| entry.process == entries[index].process).count();
    Some(Value::Int(request_id(entries[index].process, serial as u32).cast_signed()))
}
