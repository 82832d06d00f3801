//! Attributes each operation that missed an objective to an event (a fault or planned work), and classifies why it
//! missed.
//!
//! If several events overlap an operation, the one that began last is the cause. An event's effect lasts beyond its
//! end, until the first healthy second. A second is healthy if its miss rate is below 10%, or below 1.5 times the rate
//! before the first event.

use std::collections::BTreeMap;

use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Entry, Outcome, Reason, SimDuration, Time};

use crate::metric::leaderless;
use crate::metric::services::{edges, measures_named, service_of, window};
use crate::properties::bounds::{Budget, Goal, budget_over, counted_operations, misses};

/// Planned work that may cause failed operations, such as the replacement of an instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedWork {
    /// The name, such as `deployment of web`. Entries with the same name are reported together.
    pub name: String,
    /// Start of the work.
    pub from: Time,
    /// End of the work.
    pub until: Time,
}

/// The reason that an operation missed its objective.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MissReason {
    /// The operation succeeded too late.
    Slow,
    /// The operation got a degraded reply.
    Degraded,
    /// There was no leader or primary.
    NoLeader,
    /// A circuit breaker was open on this edge.
    BreakerOpen(String),
    /// This service shed load.
    Shed(String),
    /// No reply came in time.
    Timeout,
    /// A node rejected the operation.
    Rejected,
    /// No node could be reached.
    Unreachable,
    /// The system aborted the operation.
    Aborted,
    /// The run ended first, or the outcome has no stated reason.
    Unknown,
}

impl MissReason {
    /// Returns a short description of the reason.
    #[must_use]
    pub fn words(&self) -> String {
        match self {
            MissReason::Slow => "slow".into(),
            MissReason::Degraded => "degraded".into(),
            MissReason::NoLeader => "no leader".into(),
            MissReason::BreakerOpen(edge) => format!("breaker open on {edge}"),
            MissReason::Shed(service) => format!("shed by {service}"),
            MissReason::Timeout => "timeout".into(),
            MissReason::Rejected => "rejected".into(),
            MissReason::Unreachable => "unreachable".into(),
            MissReason::Aborted => "failed inside".into(),
            MissReason::Unknown => "outcome unknown".into(),
        }
    }
}

/// A fault or planned work, with the part of the error budget that it spent.
#[derive(Clone, Debug, PartialEq)]
pub struct Cause {
    /// The name of the fault and its targets, or of the planned work. `None` for the operations that overlapped no
    /// fault or planned work.
    pub name: Option<String>,
    /// Start of the first occurrence that caused a miss.
    pub from: Time,
    /// Number of occurrences that caused a miss.
    pub times: usize,
    /// Number of operations that missed the objective.
    pub missed: u64,
    /// Fraction of the error budget that those misses spent.
    pub spent: f64,
    /// The reasons for the misses with their counts, most frequent first.
    pub why: Vec<(MissReason, u64)>,
}

/// An objective's error budget, broken down by cause.
#[derive(Clone, Debug, PartialEq)]
pub struct BudgetReport {
    /// The totals over all causes.
    pub budget: Budget,
    /// The causes, ordered by descending number of misses.
    pub causes: Vec<Cause>,
}

/// One occurrence of a fault or of planned work, extended until the system recovered.
struct Event {
    /// Index of the cause under which this event is reported. There is one cause per fault in the fault plan, and one
    /// per name of planned work.
    group: usize,
    from: Time,
    until: Time,
}

/// Breaks down the spent error budget by cause. Returns `None` if there were no operations.
#[must_use]
pub fn budget_report(
    record: &Record,
    goal: &Goal,
    period: Option<SimDuration>,
    planned: &[PlannedWork],
) -> Option<BudgetReport> {
    let budget = budget_over(record, goal, period)?;
    let missed: Vec<&Entry> = counted_operations(record, goal).filter(|entry| misses(entry, goal)).collect();
    let (events, names) = events(record, goal, planned);
    // Running maximum of the events' end times, which lets the backward search stop early.
    let reach: Vec<Time> = events
        .iter()
        .scan(Time::ZERO, |reach, event| {
            *reach = event.until.max(*reach);
            Some(*reach)
        })
        .collect();
    let met = |entry: &Entry| {
        let end = entry.completed.min(entry.invoked + goal.within);
        let last = events.partition_point(|event| event.from <= end);
        let possible = (0..last).rev().take_while(|index| reach[*index] > entry.invoked);
        possible.into_iter().find(|index| events[*index].until > entry.invoked)
    };
    let reasons = Reasons::of(record);
    type Part = (BTreeMap<usize, Time>, BTreeMap<MissReason, u64>);
    let mut parts: BTreeMap<Option<usize>, Part> = BTreeMap::new();
    for entry in &missed {
        let event = met(entry);
        let (starts, reason) = parts.entry(event.map(|event| events[event].group)).or_default();
        starts.insert(event.unwrap_or(usize::MAX), event.map_or(entry.invoked, |event| events[event].from));
        *reason.entry(reasons.classify(entry, goal)).or_default() += 1;
    }
    let all = missed.len() as f64;
    let cause = |(group, (starts, reason)): (Option<usize>, Part)| {
        let missed: u64 = reason.values().sum();
        let mut reason: Vec<(MissReason, u64)> = reason.into_iter().collect();
        reason.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        Cause {
            name: group.map(|group| names[group].clone()),
            from: starts.values().min().copied().unwrap_or_default(),
            times: starts.len(),
            missed,
            spent: budget.spent * missed as f64 / all,
            why: reason,
        }
    };
    let mut causes: Vec<Cause> = parts.into_iter().map(cause).collect();
    causes.sort_by_key(|cause| std::cmp::Reverse(cause.missed));
    Some(BudgetReport { budget, causes })
}

/// Returns the faults and planned work sorted by start time, and the names of their groups.
fn events(record: &Record, goal: &Goal, planned: &[PlannedWork]) -> (Vec<Event>, Vec<String>) {
    let faults = record.effective_faults().map(|fault| fault.at);
    let first = faults.chain(planned.iter().map(|work| work.from)).min().unwrap_or(record.ended);
    let healthy = HealthyWindows::of(record, goal, first);
    let mut keys: Vec<Result<usize, &str>> = Vec::new();
    let mut group = |key| {
        keys.iter().position(|known| *known == key).unwrap_or_else(|| {
            keys.push(key);
            keys.len() - 1
        })
    };
    let mut events: Vec<Event> = Vec::new();
    for fault in record.effective_faults() {
        let until = fault.until.or(record.healed).unwrap_or(record.ended).max(fault.at);
        events.push(Event {
            group: group(Ok(fault.line)),
            from: fault.at,
            until: healthy.recovered_at(until),
        });
    }
    for work in planned.iter().filter(|work| work.from < record.ended) {
        events.push(Event {
            group: group(Err(&work.name)),
            from: work.from,
            until: healthy.recovered_at(work.until),
        });
    }
    events.sort_by_key(|event| event.from);
    let names = keys.iter().map(|key| match key {
        Ok(line) => name(record, *line),
        Err(name) => (*name).to_string(),
    });
    let names: Vec<_> = names.collect();
    (events, names)
}

/// Maximum number of targets listed in the name of a cause.
const MAX_NAMED_TARGETS: usize = 3;

/// Returns the name of the fault at index `line` of the fault plan. The name lists the targets if they are few and the
/// same in every injection.
fn name(record: &Record, line: usize) -> String {
    let mut injections = record.effective_faults().filter(|fault| fault.line == line);
    let Some(first) = injections.next() else { return String::new() };
    let targets: Vec<String> = first.targets.iter().map(|peer| record.name_of(*peer)).collect();
    let is_one = (1..=MAX_NAMED_TARGETS).contains(&targets.len())
        && injections.all(|fault| fault.targets == first.targets);
    if is_one { format!("{} of {}", first.fault, targets.join(", ")) } else { first.fault.to_string() }
}

/// An index of healthy time windows, in which the miss rate was at its normal level.
struct HealthyWindows {
    width: u64,
    /// For each window, the start of the first healthy window at or after it.
    next: Vec<Time>,
}

/// Maximum number of windows. In a long run, each window is longer than a second.
const MAX_WINDOWS: u64 = 100_000;

/// Thresholds of a healthy window: (absolute miss rate, multiple of the baseline miss rate). The larger applies.
const HEALTHY_THRESHOLDS: (f64, f64) = (0.1, 1.5);

impl HealthyWindows {
    /// Finds the healthy windows. The baseline miss rate comes from the operations before `first`.
    fn of(record: &Record, goal: &Goal, first: Time) -> HealthyWindows {
        let width = SimDuration::secs(1).0.max(record.ended.0 / MAX_WINDOWS);
        let mut counts = vec![(0_u64, 0_u64); (record.ended.0 / width + 1) as usize];
        for entry in counted_operations(record, goal) {
            if let Some((all, missed)) = counts.get_mut((entry.invoked.0 / width) as usize) {
                *all += 1;
                *missed += u64::from(misses(entry, goal));
            }
        }
        let before = || record.history.entries.iter().take_while(|entry| entry.invoked < first);
        let usual =
            before().filter(|entry| misses(entry, goal)).count() as f64 / before().count().max(1) as f64;
        let threshold = HEALTHY_THRESHOLDS.0.max(HEALTHY_THRESHOLDS.1 * usual);
        let mut good = record.ended;
        let mut next = vec![record.ended; counts.len()];
        for (index, (all, missed)) in counts.iter().enumerate().rev() {
            if *all > 0 && (*missed as f64) < threshold * *all as f64 {
                good = Time(index as u64 * width);
            }
            next[index] = good;
        }
        HealthyWindows { width, next }
    }

    /// Returns the time at which the system was healthy again after an event that ended at `end`.
    fn recovered_at(&self, end: Time) -> Time {
        self.next.get((end.0 / self.width) as usize).copied().unwrap_or(end).max(end)
    }
}

/// Evidence for classifying misses: leaderless intervals, open breakers and load shedding.
struct Reasons {
    leaderless: Vec<(Time, Time)>,
    /// Each metric window in which a breaker was open or a service shed load, as the window's end time and that reason.
    windows: Vec<(Time, MissReason)>,
    window: SimDuration,
}

impl Reasons {
    fn of(record: &Record) -> Reasons {
        let mut windows: Vec<(Time, MissReason)> = Vec::new();
        for (edge, ..) in edges(record) {
            let open =
                measures_named(record, &Series::Breaker.of(edge)).iter().filter(|measure| measure.value == 2);
            windows.extend(open.map(|measure| (measure.at, MissReason::BreakerOpen(edge.to_string()))));
        }
        let shed = measures_named(record, "turned away").iter().filter(|measure| measure.value > 0);
        windows.extend(
            shed.map(|measure| (measure.at, MissReason::Shed(service_of(record, measure.node).to_string()))),
        );
        windows.sort();
        let window = SimDuration(window(record).unwrap_or(0));
        Reasons { leaderless: leaderless(record), windows, window }
    }

    fn classify(&self, entry: &Entry, goal: &Goal) -> MissReason {
        let reason = match &entry.outcome {
            Outcome::Ok(_) if entry.is_degraded() && goal.full => return MissReason::Degraded,
            Outcome::Ok(_) => return MissReason::Slow,
            Outcome::Failed(reason) | Outcome::Unknown(reason) => *reason,
        };
        let end = entry.completed.min(entry.invoked + goal.within);
        if self.leaderless.iter().any(|(from, until)| *from < end && *until > entry.invoked) {
            return MissReason::NoLeader;
        }
        match reason {
            Reason::Timeout => MissReason::Timeout,
            Reason::Unreachable => MissReason::Unreachable,
            Reason::Aborted => MissReason::Aborted,
            Reason::Rejected => self.rejection_at(end).unwrap_or(MissReason::Rejected),
            Reason::EndOfRun | Reason::Unstated => MissReason::Unknown,
        }
    }

    /// Returns the open breaker or shedding service in the metric window that contains `at`, if any.
    fn rejection_at(&self, at: Time) -> Option<MissReason> {
        let next = self.windows.partition_point(|(end, _)| *end < at);
        self.windows
            .get(next)
            .filter(|(end, _)| end.since(at) <= self.window)
            .map(|(_, reason)| reason.clone())
    }
}

#[cfg(test)]
mod tests {
    use sim_core::faults::FaultKind;
    use sim_core::records::{Injection, NodeInfo, Record};
    use sim_core::{
        Answer, Call, Entry, Measure, Operation, Outcome, Peer, Reason, SimDuration, StatusChange, Time,
        Value,
    };

    use super::{MissReason, PlannedWork, budget_report};
    use crate::properties::bounds::Goal;

    fn at(ms: u64) -> Time {
        Time::ZERO + SimDuration::ms(ms)
    }

    const GOAL: Goal = Goal { share: 0.9, within: SimDuration::ms(100), full: false };

    /// Builds a 100 s record with ten operations per second. `end` maps an operation's start time in milliseconds to
    /// its outcome.
    fn record(faults: &[(u64, u64)], end: impl Fn(u64) -> Outcome) -> Record {
        let mut record = Record::default();
        record.ended = at(100_000);
        record.nodes = vec![NodeInfo { name: "db0".into(), place: String::new() }];
        for (line, (from, until)) in faults.iter().enumerate() {
            let (fault, targets) = (FaultKind::Crash, vec![Peer::node(0)]);
            let (at, until) = (at(*from), Some(at(*until)));
            record.faults.push({
                let mut injection = Injection::new(fault, at, until, targets);
                injection.line = line;
                injection
            });
        }
        for i in 0..1_000_u64 {
            record.history.entries.push(Entry {
                process: 0,
                operation: Operation { key: None, call: Call::Read },
                invoked: at(100 * i),
                invoked_index: 2 * i,
                completed: at(100 * i + 10),
                completed_index: 2 * i + 1,
                outcome: end(100 * i),
                attempts: 1,
                answered_by: None,
            });
        }
        record
    }

    fn ok() -> Outcome {
        Outcome::Ok(Answer::Value(Value::Nil))
    }

    #[test]
    fn each_fault_answers_for_what_it_cost() {
        // 30 operations during the first fault and 10 in the second after it, 20 during the second fault, and one at 90
        // s.
        let bad = |ms: u64| (20_000..24_000).contains(&ms) || (50_000..52_000).contains(&ms) || ms == 90_000;
        let end = |ms| if bad(ms) { Outcome::Failed(Reason::Timeout) } else { ok() };
        let found = budget_report(&record(&[(20_000, 23_000), (50_000, 52_000)], end), &GOAL, None, &[]);
        let found = found.expect("operations");
        assert!((found.budget.spent - 0.61).abs() < 1e-9, "61 of 100: {found:?}");
        let causes: Vec<_> = found.causes.iter().map(|cause| (cause.name.as_deref(), cause.missed)).collect();
        assert_eq!(causes, [(Some("Crash of db0"), 40), (Some("Crash of db0"), 20), (None, 1)]);
        assert!((found.causes[0].spent - 0.40).abs() < 1e-9 && found.causes[1].from == at(50_000));
        assert_eq!(found.causes[0].why, [(MissReason::Timeout, 40)]);
    }

    #[test]
    fn planned_work_and_a_longer_period_count() {
        let end = |ms: u64| {
            if (30_000..31_000).contains(&ms) { Outcome::Failed(Reason::Unreachable) } else { ok() }
        };
        let replaced =
            |from, until| PlannedWork { name: "deployment of web".into(), from: at(from), until: at(until) };
        let planned = [replaced(10_000, 12_000), replaced(30_000, 32_000)];
        let found = budget_report(&record(&[], end), &GOAL, Some(SimDuration::secs(1_000)), &planned)
            .expect("operations");
        assert!((found.budget.spent - 0.01).abs() < 1e-9, "10 of 1,000 in ten such runs: {found:?}");
        let cause = &found.causes[0];
        assert_eq!(
            (cause.name.as_deref(), cause.times, cause.from),
            (Some("deployment of web"), 1, at(30_000))
        );
    }

    #[test]
    fn what_the_system_told_is_the_reason() {
        let end = |ms: u64| match ms {
            10_000 | 20_000 | 30_000 | 40_000 => Outcome::Failed(Reason::Rejected),
            _ => ok(),
        };
        let mut record = record(&[], end);
        let mut measure = |name: &str, ms: u64, value: i64| {
            let sample = Measure { at: at(ms), node: Peer::node(0), value };
            record.measures.entry(name.to_string()).or_default().push(sample);
        };
        (1..100).for_each(|second| measure("requests", 1_000 * second, 10));
        measure("calls web→db", 11_000, 10);
        measure("breaker web→db", 11_000, 2);
        measure("turned away", 21_000, 1);
        record.statuses = [(0, "leader"), (39_000, "follower"), (41_000, "leader")]
            .map(|(ms, role)| StatusChange { at: at(ms), node: Peer::node(0), role: role.into(), epoch: 1 })
            .to_vec();
        // Make one operation slow.
        record.history.entries[500].completed = at(50_500);
        let found = budget_report(&record, &GOAL, None, &[]).expect("operations");
        let mut reason: Vec<String> = found.causes[0].why.iter().map(|(reason, _)| reason.words()).collect();
        reason.sort();
        assert_eq!(reason, ["breaker open on web→db", "no leader", "rejected", "shed by db", "slow"]);
    }
}
