//! A single pass over the history that collects data for several metrics. Repeated passes are slow because a history
//! does not fit in the CPU caches.

use sim_core::records::Record;
use sim_core::{Call, Entry, Outcome, SimDuration, Time};

use crate::metric::Phases;
use crate::metric::availability::in_flight::{Failures, InFlight, is_open};
use crate::metric::unfinished::{Backlog, UNBOUNDED, Unfinished};

/// Totals and successful operations from one pass over the history.
#[derive(Debug)]
pub(super) struct HistoryScan {
    /// The operations in flight at the end of the run. `outcomes` and `quiet_outcomes` exclude them.
    pub(super) in_flight: InFlight,
    /// Operation counts by outcome: `[ok, failed, unknown]`.
    pub(super) outcomes: [u64; 3],
    /// Operations invoked in the quiet period: `[ok, not ok]`.
    pub(super) quiet_outcomes: [u64; 2],
    /// Total attempts of all operations.
    pub(super) attempts: u64,
    /// The successful operations, then the unfinished ones, each in invocation order.
    pub(super) timed: Vec<TimedOp>,
    /// The distinct kinds of the timed operations, indexed by `TimedOp::kind`.
    pub(super) kinds: Vec<&'static str>,
}

/// An operation that counts in the latency metrics.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimedOp {
    pub(super) invoked: Time,
    pub(super) latency: SimDuration,
    /// Index into `HistoryScan::kinds`.
    pub(super) kind: u32,
    pub(super) process: u32,
}

/// Returns the kind of a call, as used in metric names. Calls to a service graph are distinguished by method number.
pub(super) fn kind(call: &Call) -> &'static str {
    const INVOKED: [&str; 8] =
        ["invoke0", "invoke1", "invoke2", "invoke3", "invoke4", "invoke5", "invoke6", "invoke7"];
    match call {
        Call::Invoke { method, .. } => INVOKED.get(*method as usize).copied().unwrap_or(call.name()),
        _ => call.name(),
    }
}

impl TimedOp {
    #[inline(always)]
    fn of(entry: &Entry, latency: SimDuration, kinds: &mut Vec<&'static str>) -> TimedOp {
        let name = kind(&entry.operation.call);
        let known = kinds.iter().position(|other| std::ptr::eq(*other, name) || *other == name);
        let kind = known.unwrap_or_else(|| {
            kinds.push(name);
            kinds.len() - 1
        });
        TimedOp { invoked: entry.invoked, latency, kind: kind as u32, process: entry.process }
    }
}

impl HistoryScan {
    pub(super) fn over(record: &Record, phases: &Phases) -> HistoryScan {
        let entries = &record.history.entries;
        let (mut outcomes, mut quiet_outcomes, mut attempts) = ([0; 3], [0; 2], 0);
        let (mut timed, mut kinds) = (Vec::with_capacity(entries.len()), Vec::new());
        let (mut open, mut failures) = (Vec::new(), Failures::default());
        let calm = phases.calm_from..phases.stop_at;
        for entry in entries {
            let end = match entry.outcome {
                Outcome::Ok(_) => 0,
                Outcome::Failed(_) => 1,
                Outcome::Unknown(_) => 2,
            };
            outcomes[end] += 1;
            quiet_outcomes[usize::from(end > 0)] += u64::from(calm.contains(&entry.invoked));
            attempts += u64::from(entry.attempts);
            if end == 0 {
                timed.push(TimedOp::of(entry, entry.completed.since(entry.invoked), &mut kinds));
            } else if is_open(entry) {
                open.push(entry);
            } else {
                failures.add(entry);
            }
        }
        let in_flight = InFlight::with_slowest(record, timed.iter().map(|op| op.latency).max(), &failures);
        for entry in open {
            if in_flight.contains(entry) {
                outcomes[if entry.is_failed() { 1 } else { 2 }] -= 1;
                quiet_outcomes[1] -= u64::from(calm.contains(&entry.invoked));
            }
            timed.extend(in_flight.unfinished_age(entry).map(|age| TimedOp::of(entry, age, &mut kinds)));
        }
        HistoryScan { in_flight, outcomes, quiet_outcomes, attempts, timed, kinds }
    }

    pub(super) fn successes(&self) -> &[TimedOp] {
        &self.timed[..self.outcomes[0] as usize]
    }

    /// Returns the operations that are unfinished, if there are any.
    pub(super) fn unfinished(&self, record: &Record) -> Option<Unfinished> {
        let open = &self.timed[self.successes().len()..];
        Some(Unfinished {
            subscription: None,
            open: open.len() as u64,
            total: record.history.entries.len() as u64,
            oldest: open.first()?.latency,
            backlog: Backlog::at_end(self.in_flight.is_overload()),
        })
    }

    /// Changes the latencies to those of [`Outlook::DoneLate`](super::unfinished::Outlook).
    pub(super) fn assume_done_late(&mut self) {
        let successes = self.successes().len();
        self.timed[successes..].iter_mut().for_each(|op| op.latency = UNBOUNDED);
    }
}
