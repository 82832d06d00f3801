//! The steps of an instance whose workers share its cores.

use sim_core::SimDuration;

use crate::services::runtime::server::{Env, Server};

impl Server {
    /// Starts a step that needs `cost` of CPU time.
    pub(crate) fn start_shared_step(
        &mut self,
        job: u32,
        epoch: u32,
        cost: SimDuration,
        env: &mut Env<'_, '_>,
    ) {
        self.workers.shares.start((job, epoch), cost, env.ctx.now());
        self.redistribute_cores(env);
    }

    /// Completes the steps that have received their CPU time. Ignores timers from an earlier `round`.
    pub(crate) fn on_cores_timer(&mut self, round: u32, env: &mut Env<'_, '_>) {
        let Some(finished) = self.workers.shares.take_finished(round, env.ctx.now()) else { return };
        self.redistribute_cores(env);
        finished.into_iter().for_each(|(job, epoch)| self.on_step_done(job, epoch, env));
    }

    /// Recomputes the shares after a change of CPU speed or a process pause of length `paused_for`.
    pub(crate) fn rescale_shares(&mut self, paused_for: SimDuration, env: &mut Env<'_, '_>) {
        self.workers.shares.resume(paused_for, env.ctx.now());
        self.redistribute_cores(env);
    }

    /// Redistributes the cores if a job was removed in the middle of a step.
    #[inline]
    pub(crate) fn leave_core(&mut self, env: &mut Env<'_, '_>) {
        if self.workers.shares.steps().any(|(job, epoch)| !self.jobs.is_current(job, epoch)) {
            self.redistribute_cores(env);
        }
    }

    #[inline(never)]
    fn redistribute_cores(&mut self, env: &mut Env<'_, '_>) {
        let Some(cores) = &env.spec.cores else { return };
        self.workers.shares.retain(|(job, epoch)| self.jobs.is_current(job, epoch), env.ctx.now());
        self.workers.shares.reschedule(cores, env.timers, env.ctx);
    }
}
