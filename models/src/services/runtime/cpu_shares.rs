//! Processor sharing. Each running step gets an equal share of the cores, and at most one core (Kleinrock, "Queueing
//! Systems" II, §4.4).
//!
//! All running steps receive CPU time at the same rate, so one cumulative counter determines which finishes next. A
//! quota limits CPU time per period, like `cpu.max` in a Linux cgroup. Not modelled: priorities and time slices.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use sim_core::{SimDuration, Time};

use super::timers::{Timers, Wake};
use crate::services::messages::Ctx;
use crate::services::settings::Cores;

/// Length of a quota period; the default of Linux and Kubernetes.
const QUOTA_PERIOD: SimDuration = SimDuration::ms(100);

/// Identifies a step: the slot of its job or query, and that slot's epoch.
pub(in crate::services) type StepId = (u32, u32);

/// The running steps of a node, and their progress.
#[derive(Clone, Debug, Default)]
pub(crate) struct CpuShares {
    /// Virtual time: the CPU nanoseconds that a step running since the start would have received by `at`.
    virtual_time: f64,
    at: Time,
    /// Fraction of a core that each step receives from the time `at` on.
    speed: f64,
    busy: f64,
    /// CPU time used in the current quota period, in nanoseconds.
    used: f64,
    period: u64,
    /// CPU time used since the last load report, in nanoseconds.
    unreported: f64,
    /// Each step with the bits of the virtual time at which it finishes. They sort like that time, which is positive.
    steps: BinaryHeap<Reverse<(u64, StepId)>>,
    /// Generation of the current timer; timers of earlier generations are ignored.
    round: u32,
}

/// Returns the fraction of a core that each of `steps` running steps receives.
fn speed(cores: &Cores, steps: usize) -> f64 {
    let load = steps as f64 / f64::from(cores.count);
    if load <= 1.0 { 1.0 } else { 1.0 / (load * (1.0 + cores.context_switch_cost.get() * (load - 1.0))) }
}

impl CpuShares {
    /// Adds a step that needs `cost` of CPU time. Like every change, this needs `reschedule`.
    pub(in crate::services) fn start(&mut self, step: StepId, cost: SimDuration, now: Time) {
        self.advance(now);
        self.steps.push(Reverse(((self.virtual_time + cost.0 as f64).to_bits(), step)));
    }

    /// Removes the steps that have received their CPU time. Returns `None` for a timer from an earlier `round`.
    pub(in crate::services) fn take_finished(&mut self, round: u32, now: Time) -> Option<Vec<StepId>> {
        (round == self.round).then(|| {
            self.advance(now);
            // Allow half a nanosecond for floating-point error; simulated time is in whole nanoseconds.
            let (had, mut finished) = ((self.virtual_time + 0.5).to_bits(), Vec::new());
            while let Some(&Reverse((_, step))) =
                self.steps.peek().filter(|Reverse((until, _))| *until <= had)
            {
                self.steps.pop();
                finished.push(step);
            }
            finished
        })
    }

    #[inline]
    pub(in crate::services) fn steps(&self) -> impl ExactSizeIterator<Item = StepId> {
        self.steps.iter().map(|Reverse((_, step))| *step)
    }

    /// Removes the steps that have been stopped.
    pub(in crate::services) fn retain(&mut self, is_running: impl Fn(StepId) -> bool, now: Time) {
        self.advance(now);
        self.steps.retain(|Reverse((_, step))| is_running(*step));
    }

    /// Accounts for a pause of the process, which has ended `now`.
    pub(in crate::services) fn resume(&mut self, paused_for: SimDuration, now: Time) {
        self.at += paused_for;
        self.advance(now);
    }

    /// Recomputes the share of each running step, and sets the timer `Wake::Cores` for the next to finish.
    pub(in crate::services) fn reschedule(&mut self, cores: &Cores, timers: &mut Timers, ctx: &mut Ctx<'_>) {
        // Slow-node faults scale all steps equally.
        let second = SimDuration::secs(1);
        let slowed = if self.steps.is_empty() { 1.0 } else { ctx.slowed(second).0 as f64 / second.0 as f64 };
        self.speed = speed(cores, self.steps.len()) / slowed;
        self.busy = (self.steps.len() as f64).min(f64::from(cores.count));
        self.round = self.round.wrapping_add(1);
        let Some(&Reverse((next, _))) = self.steps.peek() else { return };
        let (throttled, changes) =
            cores.quota.map_or((false, Time::NEVER), |quota| self.enforce_quota(quota));
        let done = if throttled {
            ctx.mark("throttled");
            Time::NEVER
        } else {
            let left = (f64::from_bits(next) - self.virtual_time).max(0.0);
            self.at + SimDuration(libm::ceil(left / self.speed) as u64)
        };
        timers.at(done.min(changes), Wake::Cores { round: self.round });
    }

    /// Returns the CPU time used since the last call, in nanoseconds.
    pub(in crate::services) fn take_cpu_time(&mut self, now: Time) -> f64 {
        // Advancing here would change the rounding of the steps' ends.
        let running = now.since(self.at).0 as f64 * self.busy;
        std::mem::replace(&mut self.unreported, -running) + running
    }

    fn advance(&mut self, now: Time) {
        let passed = now.since(self.at).0 as f64;
        self.virtual_time += passed * self.speed;
        self.used += passed * self.busy;
        self.unreported += passed * self.busy;
        self.at = now;
    }

    /// Throttles all steps if this period's quota is used up. Returns whether the steps are throttled, and the next
    /// time at which throttling may start or end.
    fn enforce_quota(&mut self, quota: f64) -> (bool, Time) {
        let period = self.at.0 / QUOTA_PERIOD.0;
        if period != self.period {
            (self.period, self.used) = (period, 0.0);
        }
        let (left, end) = (quota * QUOTA_PERIOD.0 as f64 - self.used, Time((period + 1) * QUOTA_PERIOD.0));
        if left < 1.0 {
            (self.speed, self.busy) = (0.0, 0.0);
            return (true, end);
        }
        (false, end.min(self.at + SimDuration(libm::ceil(left / self.busy.max(1e-3)) as u64)))
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Ratio;

    use super::{Cores, speed};

    #[test]
    fn more_steps_than_cores_share_them() {
        let cores = Cores { count: 8, context_switch_cost: Ratio::ZERO, quota: None };
        assert_eq!([1, 8, 16, 32].map(|steps| speed(&cores, steps)), [1.0, 1.0, 0.5, 0.25]);
        let costly = Cores { context_switch_cost: Ratio::new(0.1).expect("a share"), ..cores };
        assert_eq!([8, 16].map(|steps| speed(&costly, steps)), [1.0, 0.5 / 1.1]);
    }
}
