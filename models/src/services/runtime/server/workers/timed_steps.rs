//! The steps of workers that each have a core, under faults that change its speed.

use std::hint::cold_path;

use sim_core::SimDuration;

use crate::services::runtime::server::{Env, Server};
use crate::services::runtime::timers::Wake;

impl Server {
    /// Starts a step that shares no core with others. Returns whether the job must wait for it.
    #[inline(always)]
    pub(in crate::services) fn start_timed_step(
        &mut self,
        slot: u32,
        next: u16,
        cost: SimDuration,
        uses_cpu: bool,
        env: &mut Env<'_, '_>,
    ) -> bool {
        let (work, now) = (env.ctx.begin(cost), env.ctx.now());
        if work.done() <= now {
            return false;
        }
        let job = self.jobs.get_mut(slot);
        (job.next_step, job.epoch) = (next, job.epoch.wrapping_add(1));
        let wake = Wake::Work { job: slot, epoch: job.epoch };
        env.timers.at(work.done(), wake);
        self.meter_cpu(slot, uses_cpu, now);
        if work.is_slowed() {
            cold_path();
            self.workers.slowed.retain(|(_, other)| other.done() > now);
            self.workers.slowed.push((wake, work));
        }
        true
    }

    /// Reschedules the running steps after the CPU has become faster.
    pub(crate) fn faster(&mut self, env: &mut Env<'_, '_>) {
        if env.spec.cores.is_some() {
            self.rescale_shares(SimDuration::ZERO, env);
        }
        let now = env.ctx.now();
        let mut slowed = std::mem::take(&mut self.workers.slowed);
        slowed.retain_mut(|(wake, work)| {
            let Wake::Work { job, epoch } = wake else { return false };
            if !self.jobs.is_current(*job, *epoch) || work.done() <= now {
                return false;
            }
            if env.ctx.speed_up_work(work) {
                let current = self.jobs.get_mut(*job);
                current.epoch = current.epoch.wrapping_add(1);
                *epoch = current.epoch;
                env.timers.at(work.done(), *wake);
            }
            true
        });
        self.workers.slowed = slowed;
    }

    /// Reschedules the running steps after the CPU has become slower or the process was paused for `paused_for`.
    pub(crate) fn slower(&mut self, paused_for: SimDuration, env: &mut Env<'_, '_>) {
        if env.spec.cores.is_some() {
            self.rescale_shares(paused_for, env);
        }
        let mut slowed = Vec::new();
        for (done, wake) in env.timers.steps() {
            let Wake::Work { job, epoch } = wake else { continue };
            if !self.jobs.is_current(job, epoch) {
                continue;
            }
            let known =
                self.workers.slowed.iter().find(|(other, _)| *other == wake).map(|(_, work)| work.clone());
            let mut work = known.unwrap_or_else(|| env.ctx.work_due_at(done));
            env.ctx.delay_work(&mut work, paused_for);
            let current = self.jobs.get_mut(job);
            current.epoch = current.epoch.wrapping_add(1);
            let wake = Wake::Work { job, epoch: current.epoch };
            env.timers.at(work.done(), wake);
            slowed.push((wake, work));
        }
        self.workers.slowed = slowed;
    }
}
