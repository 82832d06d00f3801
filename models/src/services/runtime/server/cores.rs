//! Processor sharing among the workers of an instance. Each running step gets an equal share of the cores, and at most
//! one core (Kleinrock, "Queueing Systems" II, §4.4).
//!
//! All running steps receive CPU time at the same rate, so one cumulative counter determines which finishes next. A
//! quota limits CPU time per period, like `cpu.max` in a Linux cgroup. Not modelled: priorities and time slices.

use sim_core::{SimDuration, Time};

use super::{Env, Server};
use crate::services::runtime::timers::Wake;
use crate::services::settings::Cores;

/// Processor-sharing state of an instance: its running steps and their progress.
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
    steps: Vec<Step>,
    /// Generation of the current timer; timers of earlier generations are ignored.
    round: u32,
}

/// A running step, which finishes when `virtual_time` reaches `until`.
#[derive(Clone, Copy, Debug)]
struct Step {
    until: f64,
    job: u32,
    epoch: u32,
}

/// Length of a quota period; the default of Linux and Kubernetes.
const QUOTA_PERIOD: SimDuration = SimDuration::ms(100);

/// Returns the fraction of a core that each of `steps` running steps receives.
fn speed(cores: &Cores, steps: usize) -> f64 {
    let load = steps as f64 / f64::from(cores.count);
    if load <= 1.0 { 1.0 } else { 1.0 / (load * (1.0 + cores.switching.get() * (load - 1.0))) }
}

impl CpuShares {
    fn advance(&mut self, now: Time) {
        let passed = now.since(self.at).0 as f64;
        self.virtual_time += passed * self.speed;
        self.used += passed * self.busy;
        self.unreported += passed * self.busy;
        self.at = now;
    }

    /// Returns the CPU time used since the last call, in nanoseconds.
    pub(super) fn take_cpu_time(&mut self, now: Time) -> f64 {
        // Advancing here would change the rounding of the steps' ends.
        let running = now.since(self.at).0 as f64 * self.busy;
        std::mem::replace(&mut self.unreported, -running) + running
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

impl Server {
    /// Starts a step that needs `cost` of CPU time.
    pub(crate) fn start_shared_step(
        &mut self,
        job: u32,
        epoch: u32,
        cost: SimDuration,
        env: &mut Env<'_, '_>,
    ) {
        self.shares.advance(env.ctx.now());
        self.shares.steps.push(Step { until: self.shares.virtual_time + cost.0 as f64, job, epoch });
        self.redistribute_cores(env);
    }

    /// Recomputes the share of each running step and schedules the next completion.
    fn redistribute_cores(&mut self, env: &mut Env<'_, '_>) {
        let Some(cores) = &env.spec.cores else { return };
        let (jobs, shares) = (&self.jobs, &mut self.shares);
        shares.steps.retain(|step| jobs.is_current(step.job, step.epoch));
        // Slow-node faults scale all steps equally.
        let second = SimDuration::secs(1);
        let slowed =
            if shares.steps.is_empty() { 1.0 } else { env.ctx.slowed(second).0 as f64 / second.0 as f64 };
        shares.speed = speed(cores, shares.steps.len()) / slowed;
        shares.busy = (shares.steps.len() as f64).min(f64::from(cores.count));
        shares.round = shares.round.wrapping_add(1);
        let next = shares.steps.iter().map(|step| step.until).min_by(f64::total_cmp);
        let Some(next) = next else { return };
        let (throttled, changes) =
            cores.quota.map_or((false, Time::NEVER), |quota| shares.enforce_quota(quota));
        let done = if throttled {
            env.ctx.mark("throttled");
            Time::NEVER
        } else {
            shares.at + SimDuration(libm::ceil((next - shares.virtual_time).max(0.0) / shares.speed) as u64)
        };
        env.timers.at(done.min(changes), Wake::Cores { round: shares.round });
    }

    /// Completes the steps that have received their CPU time. Ignores timers from an earlier `round`.
    pub(crate) fn on_cores_timer(&mut self, round: u32, env: &mut Env<'_, '_>) {
        if round != self.shares.round {
            return;
        }
        self.shares.advance(env.ctx.now());
        // Allow half a nanosecond for floating-point error; simulated time is in whole nanoseconds.
        let had = self.shares.virtual_time + 0.5;
        let done = self.shares.steps.extract_if(.., |step| step.until <= had);
        let done: Vec<Step> = done.collect();
        self.redistribute_cores(env);
        done.into_iter().for_each(|step| self.on_step_done(step.job, step.epoch, env));
    }

    /// Recomputes the shares after a change of CPU speed or a process pause of length `paused_for`.
    pub(crate) fn rescale_shares(&mut self, paused_for: SimDuration, env: &mut Env<'_, '_>) {
        self.shares.at += paused_for;
        self.shares.advance(env.ctx.now());
        self.redistribute_cores(env);
    }

    /// Redistributes the cores if a job was removed in the middle of a step.
    #[inline]
    pub(crate) fn leave_core(&mut self, env: &mut Env<'_, '_>) {
        let jobs = &self.jobs;
        if self.shares.steps.iter().any(|step| !jobs.is_current(step.job, step.epoch)) {
            self.shares.advance(env.ctx.now());
            self.redistribute_cores(env);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Ratio;

    use super::{Cores, speed};

    #[test]
    fn more_steps_than_cores_share_them() {
        let cores = Cores { count: 8, switching: Ratio::ZERO, quota: None };
        assert_eq!([1, 8, 16, 32].map(|steps| speed(&cores, steps)), [1.0, 1.0, 0.5, 0.25]);
        let costly = Cores { switching: Ratio::new(0.1).expect("a share"), ..cores };
        assert_eq!([8, 16].map(|steps| speed(&costly, steps)), [1.0, 0.5 / 1.1]);
    }
}
