//! A single pass over the history that collects data for several metrics. Repeated passes are slow because a history
//! does not fit in the CPU caches.

use sim_core::history::Outcome;
use sim_core::record::Record;
use sim_core::time::{Span, Time};
use sim_core::value::Call;

use crate::in_flight::InFlight;
use crate::metrics::Phases;

/// Totals and successful operations from one pass over the history.
#[derive(Debug)]
pub(super) struct Walk {
    /// The operations in flight at the end of the run. `ends` and `calm` exclude them.
    pub(super) in_flight: InFlight,
    /// Operation counts by outcome: `[ok, failed, unknown]`.
    pub(super) ends: [u64; 3],
    /// Operations invoked in the quiet period: `[ok, not ok]`.
    pub(super) calm: [u64; 2],
    /// Total attempts of all operations.
    pub(super) attempts: u64,
    /// The successful operations, in invocation order.
    pub(super) done: Vec<Done>,
    /// The distinct kinds of successful operations, indexed by `Done::kind`.
    pub(super) kinds: Vec<&'static str>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Done {
    pub(super) invoked: Time,
    pub(super) completed: Time,
    /// Index into `Walk::kinds`.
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

impl Done {
    pub(super) fn took(&self) -> Span {
        self.completed.since(self.invoked)
    }
}

impl Walk {
    pub(super) fn over(record: &Record, phases: &Phases) -> Walk {
        let entries = &record.history.entries;
        let (done, in_flight) = (Vec::with_capacity(entries.len()), InFlight::with_slowest(record, None));
        let mut walk = Walk { in_flight, ends: [0; 3], calm: [0; 2], attempts: 0, done, kinds: Vec::new() };
        let calm = phases.calm_from..phases.stop_at;
        for entry in entries {
            let end = match entry.outcome {
                Outcome::Ok(_) => 0,
                Outcome::Failed(_) => 1,
                Outcome::Unknown(_) => 2,
            };
            walk.ends[end] += 1;
            walk.calm[usize::from(end > 0)] += u64::from(calm.contains(&entry.invoked));
            walk.attempts += u64::from(entry.attempts);
            if end == 0 {
                let kind = walk.kind(kind(&entry.operation.call));
                let (invoked, completed, process) = (entry.invoked, entry.completed, entry.process);
                walk.done.push(Done { invoked, completed, kind, process });
            }
        }
        walk.in_flight = InFlight::with_slowest(record, walk.done.iter().map(Done::took).max());
        for entry in walk.in_flight.entries(record) {
            walk.ends[if entry.is_failed() { 1 } else { 2 }] -= 1;
            walk.calm[1] -= u64::from(calm.contains(&entry.invoked));
        }
        walk
    }

    fn kind(&mut self, name: &'static str) -> u32 {
        let place = self.kinds.iter().position(|other| *other == name).unwrap_or_else(|| {
            self.kinds.push(name);
            self.kinds.len() - 1
        });
        place as u32
    }
}
