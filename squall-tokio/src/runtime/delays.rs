//! Chooses the points at which tasks are delayed: from the scenario's list, or from the seed.
//!
//! An order is tokio's own plus a few delays, so `shrink` can remove them one by one. A draw belongs to a position in one
//! task, and does not depend on the other tasks.

use sim_core::env::fingerprint::content_hash;
use sim_core::nodes::machine::MachineEvent;
use sim_core::nodes::tasks::{TaskDelay, TaskEvent, TaskName};
use sim_core::{Rng, SimDuration};

use super::ambient::TICK_NS;
use super::process::Process;

/// The longest delay that only changes the order.
pub(super) const BRIEF_NS_MAX: u64 = 16;
/// A node draws one of these chances that a young task is delayed in a turn, in sixteenths.
const RATES: [u64; 8] = [12, 8, 8, 8, 4, 4, 2, 1];
/// The chance falls with each such number of a task's waits, down to this fraction. Long loops then cost little.
const WAITS_PER_STEP: u64 = 8;
const DIVISOR_MAX: u64 = 16;
/// A delay within a turn comes within one of these numbers of awaits.
const SPANS: [u64; 4] = [2, 4, 8, 32];

/// A task's progress.
#[derive(Clone, Copy, Default)]
pub(super) struct Position {
    pub(super) waits: u64,
    /// The first await of this turn at which it can still be delayed.
    pub(super) next_await: u32,
}

#[derive(Clone, Copy)]
pub(super) struct Delay {
    pub(super) at_await: u32,
    pub(super) by: u64,
}

/// The numbers of a task, of its waits and of an await.
type Place = (u32, u64, u32);

pub(super) struct Delays {
    /// This life's part of the scenario's list, in order.
    listed: Option<Vec<(Place, u64)>>,
    preempts: bool,
    /// The key of the draws. It changes when the engine reseeds the node.
    pub(super) key: u64,
}

impl Delays {
    pub(super) fn of(process: &Process) -> Delays {
        let listed = process.run.settings.delays.as_ref().map(|all| {
            let own =
                all.iter().filter(|delay| delay.node == process.name() && delay.restarts == process.life - 1);
            let mut own =
                Vec::from_iter(own.map(|delay| ((delay.task, delay.waits, delay.at_await), delay.by.0)));
            own.sort_unstable();
            own
        });
        Delays { listed, preempts: process.run.settings.preempts, key: 0 }
    }

    /// Returns a task's next delay in this turn. The seed gives none that is longer than `max`, unless it is brief.
    pub(super) fn next(
        &self,
        task: u32,
        Position { waits, next_await }: Position,
        max: Option<u64>,
    ) -> Option<Delay> {
        if let Some(listed) = &self.listed {
            let first = listed.partition_point(|(at, _)| *at < (task, waits, next_await));
            let &((.., at_await), by) = listed.get(first).filter(|(at, _)| (at.0, at.1) == (task, waits))?;
            return Some(Delay { at_await, by });
        }
        let (ticks, mut rng) =
            (max? / TICK_NS, Rng::from_key(content_hash(&(self.key, task, waits, next_await))));
        let divisor = DIVISOR_MAX.min(1 + waits / WAITS_PER_STEP);
        if rng.below(16 * divisor) >= RATES[(self.key % RATES.len() as u64) as usize] {
            return None;
        }
        let span = SPANS[rng.below(SPANS.len() as u64) as usize];
        let at_await =
            if next_await == 0 && rng.chance(0.4) { 0 } else { next_await.max(1) + rng.below(span) as u32 };
        let by = if ticks > 0 && rng.chance(0.7) {
            (1 + rng.below(ticks)) * TICK_NS
        } else {
            1 + rng.below(BRIEF_NS_MAX)
        };
        (self.preempts || at_await == 0).then_some(Delay { at_await, by })
    }
}

impl Delay {
    /// Notes that the delay has begun.
    pub(super) fn apply(self, process: &Process, task: TaskName, position: &mut Position) {
        position.next_await = self.at_await.saturating_add(1);
        let run = &process.run;
        if (run.is_observed || run.settings.delays.is_some()) && !run.has_ended() {
            let delay = TaskDelay {
                node: process.name().into(),
                restarts: process.life - 1,
                task: task.number,
                waits: position.waits,
                at_await: self.at_await,
                by: SimDuration(self.by),
            };
            run.report(MachineEvent::Task(task, TaskEvent::Delayed(delay)));
        }
    }
}
