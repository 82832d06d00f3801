//! A single pass over the history that collects data for several metrics. Repeated passes are slow because a history
//! does not fit in the CPU caches.

use sim_core::__private::Record;
use sim_core::{Call, Outcome, SimDuration, Time};

use crate::metric::Phases;
use crate::metric::availability::in_flight::InFlight;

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
    /// The successful operations, in invocation order.
    pub(super) successes: Vec<SuccessfulOp>,
    /// The distinct kinds of successful operations, indexed by `SuccessfulOp::kind`.
    pub(super) kinds: Vec<&'static str>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct SuccessfulOp {
    pub(super) invoked: Time,
    pub(super) completed: Time,
    /// Index into `HistoryScan::kinds`.
    pub(super) kind: u32,
    pub(super) process: u32,
}

/// Returns the kind of a call, as used in metric names. Calls to a service graph are distinguished by method number.
fn kind(call: &Call) -> &'static str {
    const INVOKED: [&str; 8] =
        ["invoke0", "invoke1", "invoke2", "invoke3", "invoke4", "invoke5", "invoke6", "invoke7"];
    match call {
        Call::Invoke { method, .. } => INVOKED.get(*method as usize).copied().unwrap_or(call.name()),
        _ => call.name(),
    }
}

impl SuccessfulOp {
    pub(super) fn latency(&self) -> SimDuration {
        self.completed.since(self.invoked)
    }
}

impl HistoryScan {
    pub(super) fn over(record: &Record, phases: &Phases) -> HistoryScan {
        let entries = &record.history.entries;
        let (done, in_flight) = (Vec::with_capacity(entries.len()), InFlight::with_slowest(record, None));
        let mut scan = HistoryScan {
            in_flight,
            outcomes: [0; 3],
            quiet_outcomes: [0; 2],
            attempts: 0,
            successes: done,
            kinds: Vec::new(),
        };
        let calm = phases.calm_from..phases.stop_at;
        for entry in entries {
            let end = match entry.outcome {
                Outcome::Ok(_) => 0,
                Outcome::Failed(_) => 1,
                Outcome::Unknown(_) => 2,
            };
            scan.outcomes[end] += 1;
            scan.quiet_outcomes[usize::from(end > 0)] += u64::from(calm.contains(&entry.invoked));
            scan.attempts += u64::from(entry.attempts);
            if end == 0 {
                let kind = scan.kind(kind(&entry.operation.call));
                let (invoked, completed, process) = (entry.invoked, entry.completed, entry.process);
                scan.successes.push(SuccessfulOp { invoked, completed, kind, process });
            }
        }
        scan.in_flight =
            InFlight::with_slowest(record, scan.successes.iter().map(SuccessfulOp::latency).max());
        for entry in scan.in_flight.entries(record) {
            scan.outcomes[if entry.is_failed() { 1 } else { 2 }] -= 1;
            scan.quiet_outcomes[1] -= u64::from(calm.contains(&entry.invoked));
        }
        scan
    }

    fn kind(&mut self, name: &'static str) -> u32 {
        let index =
            self.kinds.iter().position(|other| std::ptr::eq(*other, name) || *other == name).unwrap_or_else(
                || {
                    self.kinds.push(name);
                    self.kinds.len() - 1
                },
            );
        index as u32
    }
}
