//! Measures the longest outage that clients saw, with lower and upper bounds that hold at any request rate.
//!
//! Clients learn whether the service is up only when they send an operation. An outage lies in a gap between two
//! successes: it begins with the first invocation in the gap and ends with the second success. Time in which no client
//! waits counts as outage after a failure, but not after a success. As an exception, if a fault began in the idle time
//! after a success and clients then noticed the fault, the outage begins with the fault. The wait for a run's first
//! success counts as start-up, unless a fault came first or nothing ever succeeded.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use sim_core::collections::nearly_sorted::NearlySorted;
use sim_core::records::Record;
use sim_core::{Call, Entry, SimDuration, Time};

use crate::metric::availability::in_flight::{InFlight, is_open};
use crate::metric::unfinished::is_overdue;

/// If no operation is invoked for this many times the mean interval between invocations, the workload counts as paused.
/// With Poisson arrivals, only one interval in 10⁹ is that long.
const PAUSE_INTERVALS: u64 = 21;

/// The longest outage seen by a set of operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Downtime {
    /// The estimated length of the outage.
    pub length: SimDuration,
    /// Time of the success that ended the outage; `None` if no later operation succeeded.
    pub recovered: Option<Time>,
    /// Lower bound: the longest outage that the operations prove.
    pub min: SimDuration,
    /// Upper bound: the longest outage that the operations cannot rule out.
    pub max: SimDuration,
    /// True if the outage lasts until the end of the run, and is overdue by the rule for unfinished work.
    pub(crate) is_unended: bool,
}

impl Downtime {
    /// Returns the longest outage across all operations of a run.
    #[must_use]
    pub fn of(record: &Record) -> Option<Downtime> {
        Timeline::new(record, record.ended, InFlight::of(record)).overall_downtime()
    }

    /// Returns the largest possible error of `length`.
    #[must_use]
    pub fn resolution(&self) -> SimDuration {
        SimDuration(self.max.0.saturating_sub(self.length.0).max(self.length.0.saturating_sub(self.min.0)))
    }

    /// Returns the longer of two outages, with the larger of each bound.
    fn longer(self, other: Downtime) -> Downtime {
        let longer = if other.length > self.length { other } else { self };
        Downtime { min: self.min.max(other.min), max: self.max.max(other.max), ..longer }
    }
}

/// A run's record with the fault timeline needed to find outages.
pub(crate) struct Timeline<'r> {
    record: &'r Record,
    /// The time at which clients stop sending requests. Later waiting does not count as an outage.
    end: Time,
    in_flight: InFlight,
    /// For each fault that took effect, in order: its start time, and the latest end time among this fault and all
    /// earlier ones.
    faults: Vec<(Time, Time)>,
    overall: OnceCell<Option<Downtime>>,
    is_one_method: OnceCell<bool>,
}

impl<'r> Timeline<'r> {
    pub(crate) fn new(record: &'r Record, stop_at: Time, in_flight: InFlight) -> Timeline<'r> {
        let mut reach = Time::ZERO;
        let mut faults = Vec::new();
        for fault in record.effective_faults() {
            reach = reach.max(fault.until.or(record.healed).unwrap_or(record.ended)).max(fault.at);
            faults.push((fault.at, reach));
        }
        Timeline {
            record,
            end: stop_at.min(record.ended),
            in_flight,
            faults,
            overall: OnceCell::new(),
            is_one_method: OnceCell::new(),
        }
    }

    /// Returns the longest outage across all operations.
    pub(crate) fn overall_downtime(&self) -> Option<Downtime> {
        let entries = self.record.history.entries.iter();
        *self.overall.get_or_init(|| self.sweep_classes(entries, |_| Some(0)).map(Sweep::finish).next())
    }

    /// Returns the longest outage of any single client, with its reads and updates counted separately.
    pub(crate) fn client_downtime(&self) -> Option<Downtime> {
        let (clients, entries) = (self.record.clients.len(), &self.record.history.entries);
        let has_reads = || entries.iter().any(|entry| entry.operation.call.is_read_only());
        if clients == 1 && (self.is_one_method() || !has_reads()) {
            return self.overall_downtime();
        }
        let class = |entry: &Entry| {
            let client = entry.process.checked_rem(clients as u32)? as usize;
            Some(2 * client + usize::from(entry.operation.call.is_read_only()))
        };
        self.sweep_classes(entries.iter(), class).map(Sweep::finish).reduce(Downtime::longer)
    }

    /// Returns the longest outage of writes. Outages are measured separately for each service method, because each
    /// method may use a different database.
    pub(crate) fn write_downtime(&self) -> Option<Downtime> {
        if self.is_one_method() {
            return self.overall_downtime();
        }
        let writes = self.record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
        let mut sweeps: Vec<Sweep<'_>> = self.sweep_kinds(writes).collect();
        // A method that never works beside others that do has no outage.
        if sweeps.iter().any(Sweep::has_success) {
            sweeps.retain(Sweep::has_success);
        }
        sweeps.into_iter().map(Sweep::finish).reduce(Downtime::longer)
    }

    /// Returns the longest outage of the reads, of the updates, or of the calls of one method, among `entries`.
    pub(crate) fn downtime_by_kind(&self, entries: &[&Entry]) -> Option<Downtime> {
        self.sweep_kinds(entries.iter().copied()).map(Sweep::finish).reduce(Downtime::longer)
    }

    /// Scans the updates, the reads and the calls of each method separately.
    fn sweep_kinds<'e>(&self, entries: impl Iterator<Item = &'e Entry>) -> impl Iterator<Item = Sweep<'_>> {
        let mut methods: BTreeMap<u32, usize> = BTreeMap::new();
        self.sweep_classes(entries, move |entry| match entry.operation.call {
            Call::Invoke { method, .. } => {
                let next = methods.len() + 2;
                Some(*methods.entry(method).or_insert(next))
            }
            ref call => Some(usize::from(call.is_read_only())),
        })
    }

    /// Returns true if all operations call the same method of a service. One sweep then serves every kind of downtime.
    fn is_one_method(&self) -> bool {
        let method = |entry: &Entry| match entry.operation.call {
            Call::Invoke { method, .. } => Some(method),
            _ => None,
        };
        *self.is_one_method.get_or_init(|| {
            let mut methods = self.record.history.entries.iter().map(method);
            methods.next().flatten().is_some_and(|first| methods.all(|other| other == Some(first)))
        })
    }

    /// Scans for the longest outage separately in each class of operations that occurs in the run.
    fn sweep_classes<'e>(
        &self,
        entries: impl Iterator<Item = &'e Entry>,
        mut class: impl FnMut(&Entry) -> Option<usize>,
    ) -> impl Iterator<Item = Sweep<'_>> {
        let mut sweeps: Vec<Sweep<'_>> = Vec::new();
        for entry in entries {
            let Some(class) = class(entry) else { continue };
            if sweeps.len() <= class {
                sweeps.resize_with(class + 1, || Sweep::new(self));
            }
            sweeps[class].invoke(entry);
        }
        sweeps.into_iter().filter(|sweep| sweep.invocations > 0)
    }

    /// Returns the start of the first fault that begins in the interval.
    fn first_fault(&self, from: Time, until: Time) -> Option<Time> {
        let next = self.faults.partition_point(|(at, _)| *at < from);
        self.faults.get(next).map(|(at, _)| *at).filter(|at| *at <= until)
    }

    /// Returns whether a fault was active at any time in the interval.
    fn is_faulty(&self, from: Time, until: Time) -> bool {
        let begun = self.faults.partition_point(|(at, _)| *at <= until);
        self.faults[..begun].last().is_some_and(|(_, reach)| *reach >= from)
    }
}

/// A successful operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Success {
    completed: Time,
    invoked: Time,
    attempts: u32,
}

/// The operations invoked since the latest success.
#[derive(Clone, Copy, Default)]
struct Gap {
    /// Time of the latest success; `None` before the first.
    since: Option<Time>,
    first: Option<Time>,
    /// Times of the last two invocations, latest first.
    last: [Option<Time>; 2],
    /// Invocation time of the gap's latest operation that is known not to have succeeded.
    failed: Option<Time>,
    /// Whether an operation of the gap was still pending at the end of the run.
    is_open: bool,
}

/// A scan over operations in invocation order that tracks the longest outage.
struct Sweep<'t> {
    timeline: &'t Timeline<'t>,
    /// Successful operations that have been invoked at the scan's current time but complete later, earliest completion
    /// first.
    ahead: NearlySorted<Success>,
    gap: Gap,
    start: Time,
    invocations: u64,
    longest: Downtime,
}

impl<'t> Sweep<'t> {
    fn new(timeline: &'t Timeline<'t>) -> Sweep<'t> {
        let (ahead, gap, longest) = (NearlySorted::default(), Gap::default(), Downtime::default());
        Sweep { timeline, ahead, gap, start: Time::ZERO, invocations: 0, longest }
    }

    fn has_success(&self) -> bool {
        self.gap.since.is_some() || !self.ahead.is_empty()
    }

    #[inline(always)]
    fn invoke(&mut self, entry: &Entry) {
        let Entry { invoked, completed, attempts, .. } = *entry;
        self.advance(invoked);
        if self.invocations == 0 {
            self.start = invoked;
        }
        self.invocations += 1;
        let gap = &mut self.gap;
        gap.first.get_or_insert(invoked);
        gap.last = [Some(invoked), gap.last[0]];
        if entry.is_ok() {
            self.ahead.push(Success { completed, invoked, attempts });
        } else {
            gap.is_open |= is_open(entry);
            if !self.timeline.in_flight.contains(entry) {
                gap.failed = Some(invoked);
            }
        }
    }

    /// Advances the scan to `until`. Each success that completes by then ends the current gap and starts a new one.
    #[inline(always)]
    fn advance(&mut self, until: Time) {
        while let Ok(success) = self.ahead.pop_if(|first| first.completed <= until) {
            let end = success.completed.min(self.timeline.end);
            // An outage cannot be longer than its gap, so most gaps can be skipped.
            if self.gap.since.is_none_or(|since| end.since(since) > self.longest.min) {
                self.close(success, end);
            }
            self.gap = Gap { since: Some(end), ..Gap::default() };
        }
    }

    #[inline(never)]
    fn close(&mut self, success: Success, end: Time) {
        let gap = &{ self.gap };
        let waits = gap.first.map_or(success.invoked, |first| first.min(success.invoked));
        let Some(since) = gap.since.or_else(|| Some(self.timeline.first_fault(Time::ZERO, end)?.max(waits)))
        else {
            return;
        };
        let waits = waits.max(since).min(end);
        // The service may have recovered up to one retry interval before the successful attempt.
        let retry_interval = end.since(success.invoked).0.checked_div(u64::from(success.attempts.max(1)) - 1);
        let own_wait = end.since(success.invoked.max(since)).0.saturating_sub(retry_interval.unwrap_or(0));
        let other = if gap.last[0] == Some(success.invoked) { gap.last[1] } else { gap.last[0] };
        let unserved = other.max(gap.failed).unwrap_or(waits).min(end);
        let mean_interval = unserved.since(self.start).0 / self.invocations.saturating_sub(2).max(1);
        let is_paused = gap.failed.is_some()
            && self.invocations > PAUSE_INTERVALS
            && success.invoked.since(unserved).0 / PAUSE_INTERVALS
                > mean_interval.max(SimDuration::secs(1).0);
        let until = if is_paused { unserved } else { end };
        let min = unserved.since(waits).max(SimDuration(own_wait));
        self.record_outage(gap, [since, waits, until, end], min, Some(success.completed));
    }

    /// Records the outage within the gap from `since` to `end`. Clients were not served from `waits` to `until`.
    fn record_outage(
        &mut self,
        gap: &Gap,
        [since, waits, until, end]: [Time; 4],
        min: SimDuration,
        recovered: Option<Time>,
    ) {
        let timeline = self.timeline;
        let is_noticed = |fault: &Time| gap.failed.is_some() || until.since(waits) >= waits.since(*fault);
        let from = timeline.first_fault(since, waits).filter(is_noticed).unwrap_or(waits);
        let length = until.since(from);
        // Decide whether the whole gap could have been an outage, for the upper bound. In a run with faults, that
        // requires a fault or a failed operation in the gap.
        let is_suspect = gap.failed.is_some()
            || timeline.is_faulty(since, end)
            || timeline.faults.is_empty() && recovered.is_some();
        let max = if is_suspect { end.since(since) } else { length };
        let is_unended =
            recovered.is_none() && gap.failed.is_some() && is_overdue(length, self.longest.length);
        self.longest =
            self.longest.longer(Downtime { length, recovered, min: min.min(length), max, is_unended });
    }

    fn finish(mut self) -> Downtime {
        self.advance(Time::NEVER);
        let (gap, end) = (self.gap, self.timeline.end);
        let since =
            gap.since.or(self.timeline.first_fault(Time::ZERO, self.start)).unwrap_or(self.start).min(end);
        let waits = gap.first.unwrap_or(end).min(end);
        let until = if gap.is_open { end } else { gap.failed.unwrap_or(waits).min(end) };
        self.record_outage(&gap, [since, waits, until, end], until.since(waits), None);
        self.longest
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, Time, Value};

    use super::{InFlight, Timeline};

    proptest::proptest! {
        /// Compares with a sweep for each class.
        #[test]
        fn calls_of_one_method_share_their_sweep(calls in proptest::collection::vec((1u64..50, 0u64..90, 0u8..3), 0..40)) {
            let mut record = Record::default();
            record.ended = Time(2_100);
            record.clients = vec!["c0".into()];
            let mut now = Time::ZERO;
            for (gap, took, outcome) in calls {
                now.0 += gap;
                let call = Call::Invoke { method: 1, payload: Value::Nil };
                let outcome = match outcome {
                    0 => Outcome::Ok(Answer::Value(Value::Nil)),
                    _ => Outcome::Failed(Reason::Timeout),
                };
                record.history.entries.push(Entry {
                    process: 0,
                    operation: Operation { key: None, call },
                    invoked: now,
                    invoked_index: 0,
                    completed: Time(now.0 + took),
                    completed_index: 0,
                    outcome,
                    attempts: 1,
                    answered_by: None,
                });
            }
            let timeline = || Timeline::new(&record, record.ended, InFlight::of(&record));
            let (shared, apart) = (timeline(), Timeline { is_one_method: false.into(), ..timeline() });
            assert_eq!(shared.is_one_method(), !record.history.entries.is_empty());
            assert_eq!(shared.write_downtime(), apart.write_downtime());
        }
    }
}
