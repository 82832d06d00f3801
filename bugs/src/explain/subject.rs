//! Decides from a failed check and the run's record what a story is about.

use std::collections::BTreeSet;

use checks::metric;
use checks::metric::availability::in_flight::InFlight;
use checks::metric::declaration::{Kind, Unit};
use checks::verdict::{Verdict, Witness};
use models::interface::external;
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::involved::involved;
use scenarios::runner::verdicts::{CheckResult, phases};
use scenarios::runner::{Outcome, panics};
use sim_core::collections::{FxIndexMap, FxIndexSet};
use sim_core::records::Record;
use sim_core::records::terminology::Roles;
use sim_core::{Call, Entry, Key, Measure, MicroOp, Peer, SimDuration, Time, Value};

/// The measures by which a model tells the checkers that a consumer has finished the work for a value.
pub const DONE: [&str; 2] = ["handled", "task_done"];
/// The measure by which a replica is known to be behind.
pub const BEHIND: &str = "replica_behind";
/// Maximum number of a witness's operations in a story, and of objects whose replicas it compares.
const OPERATIONS_MAX: usize = 4;
const KEYS_MAX: usize = 3;

/// The symptom of a failure, which determines the questions that its story answers.
#[derive(Default, PartialEq)]
pub enum Symptom {
    /// The replies to some operations contradict each other.
    #[default]
    Replies,
    Invariant,
    Panic,
    /// A value was lost, repeated, reordered or late.
    Value,
    /// The audit trail shows that a request has missed or lost the write of another.
    Audit,
    /// The work for an operation's value took too long.
    SlowWork,
    Failed,
    Slow,
    /// Leaders changed too often.
    Elections,
    /// Nodes declared running nodes dead.
    Accusations,
    /// This replica stays behind.
    Divergence(Peer),
    /// A mark occurred too often.
    Mark(String),
    /// A metric is out of bounds. Has the sample that first exceeds the bound, if the metric summarises a measure.
    Metric(Option<(String, Measure)>),
}

/// The symptom of a failure, and the parts of the run that concern it. Operations are indexes into the history.
#[derive(Default)]
pub struct Subject {
    pub symptom: Symptom,
    /// The operations that show the symptom, in the order of their invocation.
    pub operations: Vec<usize>,
    /// The read or the compare-and-set with the wrong result, and the write whose value it returns.
    pub read: Option<usize>,
    pub origin: Option<usize>,
    /// The write that `read` misses, or that is lost.
    pub missed: Option<usize>,
    /// The write whose value a read returns twice.
    pub repeated: Option<usize>,
    /// The failed write whose value an operation has seen.
    pub aborted: Option<usize>,
    pub keys: Vec<Option<Key>>,
    /// The nodes and the log entries that the model's invariant names.
    pub nodes: Vec<Peer>,
    pub entries: Vec<u64>,
    /// The time until which the run counts as healthy.
    pub since: Time,
    /// The time after which no event can be a cause.
    pub until: Time,
    /// The time around which a long run is traced.
    pub focus: Time,
}

type Found = (Symptom, Vec<usize>);
const UNCLEAR: Found = (Symptom::Metric(None), Vec::new());

impl Subject {
    pub fn of(loaded: &ValidScenario, outcome: &Outcome, failed: &CheckResult) -> Subject {
        let record = &outcome.record;
        let all = &outcome.record.history.entries;
        let (symptom, mut operations) = match &failed.verdict {
            Verdict::Fail(witness) => symptom(&loaded.scenario, record, &failed.name, witness),
            _ => UNCLEAR,
        };
        operations.retain(|index| *index < all.len());
        operations.sort_unstable();
        let first_fault = record.effective_faults().map(|fault| fault.at).find(|at| *at > Time::ZERO);
        let since = first_fault.unwrap_or(Time(record.ended.0 / 10));
        let until = record.violation.as_ref().map_or(record.ended, |violation| violation.at);
        let mut subject = Subject { symptom, operations, since, until, ..Subject::default() };
        match (&subject.symptom, &subject.operations[..]) {
            (Symptom::Invariant, _) => {
                let involved = involved(loaded, outcome);
                (subject.nodes, subject.entries, subject.since) = (involved.nodes, involved.entries, until);
            }
            (Symptom::Panic, _) | (Symptom::Replies, []) => subject.since = until,
            (Symptom::Replies, _) => subject.pick_operations(all),
            (Symptom::Failed | Symptom::Slow, operations) => {
                let first = &all[operations[0]];
                let begins = record
                    .effective_faults()
                    .map(|fault| fault.at)
                    .filter(|at| *at > Time::ZERO && *at <= first.completed);
                subject.since = begins.max().unwrap_or(Time::NEVER).min(first.invoked);
                subject.until =
                    operations.iter().map(|index| all[*index].completed.min(until)).max().unwrap_or(until);
                // A few failures at the start must not hide the bulk of them in a long run.
                subject.focus = all[operations[operations.len() / 10]].invoked;
            }
            (Symptom::Value | Symptom::Audit | Symptom::SlowWork, operations) => {
                let repeated =
                    operations.iter().find_map(|read| writer(all, *read, duplicate(all[*read].value()?)?));
                subject
                    .operations
                    .splice(..0, repeated.filter(|_| operations.iter().all(|read| is_read(&all[*read]))));
                subject.since = subject.operations.first().map_or(since, |first| all[*first].invoked);
            }
            (Symptom::Elections, _) => {
                let roles = Roles::of(record);
                let second =
                    record.statuses.iter().filter(|change| roles.class_of(&change.role).leads()).nth(1);
                subject.since = first_fault.unwrap_or(Time::ZERO).min(second.map_or(since, |won| won.at));
            }
            (Symptom::Divergence(_), _) => subject.watch_replicas(record),
            (Symptom::Metric(Some((_, sample))), _) => subject.focus = sample.at,
            _ => {}
        }
        subject.focus = subject.focus.max(subject.since);
        subject
    }

    pub fn is_safety(&self) -> bool {
        matches!(self.symptom, Symptom::Replies | Symptom::Invariant | Symptom::Panic)
    }

    /// Returns whether the failure is one of the whole run, not of some operations or of one step.
    pub fn is_aggregate(&self) -> bool {
        !self.is_safety() && !matches!(self.symptom, Symptom::Value | Symptom::Audit)
    }

    fn pick_operations(&mut self, all: &[Entry]) {
        let mut picked = representatives(all, self.operations.clone());
        let reads: Vec<usize> = picked.iter().copied().filter(|index| is_read(&all[*index])).collect();
        self.repeated = reads.iter().find_map(|read| writer(all, *read, duplicate(all[*read].value()?)?));
        let origin = |read: usize| writer(all, read, all[read].value()?);
        self.aborted = picked.iter().find_map(|index| aborted_writer(all, *index));
        picked.extend(reads.iter().filter_map(|read| origin(*read)).chain(self.repeated).chain(self.aborted));
        picked.sort_unstable();
        picked.dedup();
        let writes = || picked.iter().rev().copied().filter(|index| is_write(&all[*index]));
        let missed_by = |read: usize| {
            let is_missed = |write: &usize| Some(*write) != origin(read) && misses(&all[read], &all[*write]);
            // A write that may not have happened is the weaker evidence.
            let is_certain = |write: &usize| {
                all[*write].is_ok()
                    && all[*write].completed < all[read].invoked
                    && Some(*write) > origin(read)
            };
            let missed = writes().filter(is_missed).find(is_certain).or_else(|| writes().find(is_missed));
            missed.map(|write| (read, write))
        };
        // Prefer a read that returns something older than the write that it misses.
        let pairs = reads.iter().filter_map(|read| missed_by(*read));
        let pair = pairs.max_by_key(|(read, write)| (origin(*read) < Some(*write), all[*read].completed));
        let pair = pair.or_else(|| wrong_comparison(all, &picked));
        if self.repeated.is_none() {
            (self.read, self.missed) = pair.unzip();
            self.origin = self.read.filter(|read| is_read(&all[*read])).and_then(origin);
            if reads.is_empty() && pair.is_none() && self.aborted.is_none() {
                self.missed = writes()
                    .next_back()
                    .filter(|write| all[*write].value().is_none_or(|value| *value == Value::Nil));
            }
        }
        self.since = all[self.missed.or(self.repeated).unwrap_or(picked[0])].invoked;
        // A write that no read misses may have been lost at any later time.
        if !reads.is_empty() || self.read.is_some() || self.missed.is_none() {
            let ends = picked.iter().map(|index| &all[*index]).filter(|entry| entry.is_ok());
            let last = self.read.map(|read| all[read].completed).or(ends.map(|entry| entry.completed).max());
            self.until = last.unwrap_or(self.until);
        }
        self.keys = Vec::from_iter(FxIndexSet::from_iter(picked.iter().flat_map(|index| keys(&all[*index]))));
        self.operations = picked;
    }

    /// Selects the objects on which the replicas agree last or never, and a time shortly before they do.
    fn watch_replicas(&mut self, record: &Record) {
        let Some(behind) = samples(record, BEHIND).iter().rfind(|sample| sample.value > 0) else { return };
        self.until = Time(behind.at.0 - behind.at.since(self.since).0 / 20);
        let agreed = record.agreed.iter().filter(|agreed| (agreed.from..=agreed.until).contains(&behind.at));
        let mut seen = BTreeSet::from_iter(agreed.map(|agreed| agreed.key));
        let writes = record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
        self.keys =
            writes.map(|entry| entry.operation.key).filter(|key| seen.insert(*key)).take(KEYS_MAX).collect();
    }
}

fn symptom(scenario: &Scenario, record: &Record, name: &str, witness: &Witness) -> Found {
    let phases = phases(scenario);
    let named = |symptom| (symptom, witness.entries.clone());
    let Some(check) = scenario.all_checks().find(|check| check.name() == name) else {
        return named(match name {
            panics::CHECK => Symptom::Panic,
            external::CHECK => Symptom::Invariant,
            _ => Symptom::Replies,
        });
    };
    let has_failed = |index: &usize| record.history.entries.get(*index).is_some_and(|entry| !entry.is_ok());
    match check {
        CheckSpec::Invariants => named(Symptom::Invariant),
        _ if scenario.model.external().is_some() && record.violation.is_some() => named(Symptom::Invariant),
        CheckSpec::Available(_) => failed(record, Time::ZERO, Time::NEVER),
        CheckSpec::Live(_) => failed(record, phases.calm_from, Time::NEVER),
        CheckSpec::Recovers(_) => failed(record, phases.heal_at, Time::NEVER),
        CheckSpec::Share { from, until, .. } => failed(record, Time::ZERO + *from, Time::ZERO + *until),
        CheckSpec::Latency { below: bound, .. } | CheckSpec::Objective { within: bound, .. } => {
            let slow = slow(record, *bound);
            let failed = failed(record, Time::ZERO, Time::NEVER);
            let counts_failures = slow.1.is_empty() || matches!(check, CheckSpec::Objective { .. });
            if counts_failures && failed.1.len() >= slow.1.len() { failed } else { slow }
        }
        CheckSpec::StableLeader(_) => (Symptom::Elections, Vec::new()),
        CheckSpec::ReplicasConverge(_) => {
            let behind = samples(record, BEHIND).iter().rfind(|sample| sample.value > 0);
            behind.map_or(UNCLEAR, |behind| (Symptom::Divergence(behind.node), Vec::new()))
        }
        CheckSpec::Delivery { .. } | CheckSpec::Consumed { .. } | CheckSpec::Effects { .. } => {
            if witness.entries.is_empty() { UNCLEAR } else { named(Symptom::Value) }
        }
        // The witness of a deadlock is its whole story.
        CheckSpec::Count(..) if !witness.story.is_empty() => named(Symptom::Replies),
        CheckSpec::Count(mark, _, max) if record.marks.get(mark) > Some(max) => {
            (Symptom::Mark(mark.clone()), Vec::new())
        }
        CheckSpec::Count(..) | CheckSpec::Reaches(_) | CheckSpec::Sometimes(_) => UNCLEAR,
        CheckSpec::Commits(_) | CheckSpec::CatchesUp(_) | CheckSpec::Learns(_) => UNCLEAR,
        CheckSpec::Metric(name, _, max) => of_metric(record, name, *max),
        _ if check.reads_audit_trail() && scenario.model.get().contract().is_some() => named(Symptom::Audit),
        CheckSpec::Own(_) if matches!(&witness.entries[..], [only] if has_failed(only)) => {
            failed(record, record.history.entries[witness.entries[0]].invoked, Time::NEVER)
        }
        _ => named(Symptom::Replies),
    }
}

/// Chooses the symptom by the kind of one of Squall's metrics.
fn of_metric(record: &Record, metric: &str, max: f64) -> Found {
    let is_measure = metric::quantity(metric).is_some_and(|quantity| quantity.unit == Unit::OfMeasure);
    if let Some((_, name)) = metric::family(metric).filter(|_| is_measure) {
        let beyond = samples(record, name).iter().find(|sample| sample.value as f64 > max);
        return (Symptom::Metric(beyond.map(|sample| (name.to_string(), *sample))), Vec::new());
    }
    match metric::kind(metric) {
        Some(Kind::DeliveryTime) => {
            slowest_work(record).map_or(UNCLEAR, |slowest| (Symptom::SlowWork, vec![slowest]))
        }
        Some(Kind::Latency) => slow(record, SimDuration::from_secs_f64(max.clamp(0.0, 1e9) / 1e3)),
        Some(Kind::FalsePositives) => (Symptom::Accusations, Vec::new()),
        Some(Kind::Leadership) => (Symptom::Elections, Vec::new()),
        _ => {
            let failed = failed(record, Time::ZERO, Time::NEVER);
            if failed.1.len() * 100 > record.history.entries.len() { failed } else { UNCLEAR }
        }
    }
}

/// Finds the operations that began in an interval and did not succeed. Those that the end of the run cut short count
/// only if there are no others.
fn failed(record: &Record, from: Time, until: Time) -> Found {
    let all = &record.history.entries;
    let in_flight = InFlight::of(record);
    let found =
        (0..all.len()).filter(|index| !all[*index].is_ok() && (from..until).contains(&all[*index].invoked));
    let (cut, failed): (Vec<usize>, Vec<usize>) = found.partition(|index| in_flight.contains(&all[*index]));
    [failed, cut]
        .into_iter()
        .find(|found| !found.is_empty())
        .map_or(UNCLEAR, |found| (Symptom::Failed, found))
}

fn slow(record: &Record, bound: SimDuration) -> Found {
    let all = &record.history.entries;
    let is_slow = |entry: &Entry| entry.is_ok() && entry.completed.since(entry.invoked) > bound;
    let found: Vec<usize> = (0..all.len()).filter(|index| is_slow(&all[*index])).collect();
    if found.is_empty() { UNCLEAR } else { (Symptom::Slow, found) }
}

/// Returns the operation whose work ended longest after it began.
fn slowest_work(record: &Record) -> Option<usize> {
    let reports = DONE.iter().flat_map(|name| samples(record, name)).rev();
    let done = FxIndexMap::from_iter(reports.map(|sample| (sample.value, sample.at)));
    let took = |entry: &Entry| Some(done.get(&entry.operation.call.value()?.as_int()?)?.since(entry.invoked));
    let entries = record.history.entries.iter().enumerate();
    entries.filter_map(|(index, entry)| Some((took(entry)?, index))).max().map(|(_, index)| index)
}

pub fn samples<'r>(record: &'r Record, measure: &str) -> &'r [Measure] {
    record.measures.get(measure).map_or(&[], Vec::as_slice)
}

fn is_read(entry: &Entry) -> bool {
    entry.is_ok() && entry.operation.call.is_read_only()
}

/// Returns whether an operation may have stored a known value, or deleted one.
fn is_write(entry: &Entry) -> bool {
    let call = &entry.operation.call;
    (call.value().is_some() || *call == Call::Delete)
        && !entry.is_failed()
        && entry.value() != Some(&Value::Bool(false))
}

/// Returns whether `read` ended after `write` began, and does not show the write's effect.
fn misses(read: &Entry, write: &Entry) -> bool {
    let shows = match (read.value(), write.operation.call.value()) {
        (Some(Value::List(items)), Some(value)) => items.contains(value),
        (answer, value) => answer == Some(value.unwrap_or(&Value::Nil)),
    };
    !shows && write.invoked < read.completed && write.operation.key == read.operation.key
}

/// Returns the last compare-and-set among `picked` whose result contradicts the last write that ended before it, and that write.
fn wrong_comparison(all: &[Entry], picked: &[usize]) -> Option<(usize, usize)> {
    picked.iter().rev().find_map(|index| {
        let entry = &all[*index];
        let (Call::Cas { from, .. }, Some(Value::Bool(has_matched))) = (&entry.operation.call, entry.value())
        else {
            return None;
        };
        let is_earlier = |write: &&usize| {
            let write = &all[**write];
            is_write(write)
                && write.is_ok()
                && write.completed < entry.invoked
                && write.operation.key == entry.operation.key
        };
        let write = *picked.iter().filter(is_earlier).max_by_key(|write| all[**write].completed)?;
        let matches = all[write].operation.call.value().unwrap_or(&Value::Nil) == from;
        (matches != *has_matched).then_some((*index, write))
    })
}

/// Returns the first item that a list contains twice.
fn duplicate(value: &Value) -> Option<&Value> {
    let Value::List(items) = value else { return None };
    let mut seen = FxIndexSet::default();
    items.iter().find(|item| !seen.insert(*item))
}

/// Returns the last operation before the end of `read` that wrote `value` under its key.
fn writer(all: &[Entry], read: usize, value: &Value) -> Option<usize> {
    all.iter().rposition(|entry| {
        entry.operation.key == all[read].operation.key
            && entry.invoked <= all[read].completed
            && entry.operation.call.value() == Some(value)
    })
}

/// Returns the last writer of the value that a read or a compare-and-set has seen, if all its writers have failed.
fn aborted_writer(all: &[Entry], index: usize) -> Option<usize> {
    let own = &all[index];
    let seen = match (&own.operation.call, own.value()?) {
        (Call::Cas { from, .. }, Value::Bool(true)) => from,
        (Call::Read, value) => value,
        _ => return None,
    };
    let writes = |other: &&Entry| {
        other.operation.key == own.operation.key
            && other.invoked <= own.completed
            && other.operation.call.value() == Some(seen)
            && other.value() != Some(&Value::Bool(false))
    };
    let last = all.iter().rposition(|other| writes(&other));
    last.filter(|_| all.iter().filter(writes).all(Entry::is_failed))
}

/// Picks a few operations of a witness: the last to complete, plus the slowest of the rest if it took over a second.
fn representatives(all: &[Entry], mut rest: Vec<usize>) -> Vec<usize> {
    if rest.len() <= OPERATIONS_MAX {
        return rest;
    }
    // A long cycle of transactions closes on its first.
    let first = Some(rest[0]).filter(|first| matches!(all[*first].operation.call, Call::Txn(_)));
    rest.sort_by_key(|index| (all[*index].is_ok(), all[*index].completed));
    let mut picked = rest.split_off(rest.len() - (OPERATIONS_MAX - 1));
    let took = |index: &usize| all[*index].completed.since(all[*index].invoked);
    let slowest = rest.into_iter().filter(|index| all[*index].is_ok()).max_by_key(took);
    picked.extend(slowest.filter(|index| took(index) > SimDuration::secs(1)).or(first));
    picked
}

/// Returns the keys that an operation accesses.
fn keys(entry: &Entry) -> Vec<Option<Key>> {
    let key = |step: &MicroOp| match step {
        MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => Some(*key),
    };
    match &entry.operation.call {
        Call::Txn(steps) => steps.iter().map(key).collect(),
        _ => vec![entry.operation.key],
    }
}
