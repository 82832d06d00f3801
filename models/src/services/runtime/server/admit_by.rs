//! Admission by the user's own policy.

use sim_core::Time;
use sim_core::env::fingerprint::content_hash;
use sim_core::policy::Outcome;
use sim_core::policy::custom::inputs::{Arrival, Completion};
use sim_core::policy::custom::interface::Admission;

use super::job::{Job, NewJob};
use super::{Env, Server};

impl Server {
    /// Returns the hint, if the policy rejects a call that has passed the shedding.
    #[inline(never)]
    pub(super) fn rejection_by_policy(&mut self, call: &NewJob, env: &mut Env<'_, '_>) -> Option<f64> {
        let decider = self.admit_by.as_ref()?;
        let mut arrival = Arrival::default();
        arrival.now = env.ctx.now().since(Time::ZERO).into();
        arrival.caller = call.from.index() as u32;
        arrival.priority = call.baggage.priority.into();
        arrival.in_flight = self.jobs.request_count();
        arrival.queue = self.queue.len();
        arrival.workers = env.spec.workers;
        arrival.key = call.baggage.key;
        arrival.time_left = call.deadline.since(env.ctx.now()).into();
        // A draw would shift the times of all later work.
        let seed = content_hash(&(env.ctx.rng().peek(0), call.from, call.edge, call.attempt));
        let admission = decider.seeded(seed).admit(&arrival);
        env.ctx.check_policy(decider);
        let Admission::Reject { hint } = admission else { return None };
        self.shed.forget();
        Some(hint)
    }

    /// Reports a finished job to the policy, and replies with its hint.
    #[inline(never)]
    pub(super) fn reply_by_policy(&self, job: &Job, outcome: Outcome, env: &mut Env<'_, '_>) {
        let decider = self.admit_by.as_ref().expect("the server has a policy");
        let now = env.ctx.now();
        let mut completion = Completion::default();
        completion.now = now.since(Time::ZERO).into();
        completion.caller = job.from.index() as u32;
        completion.priority = job.baggage.priority.into();
        completion.in_flight = self.jobs.request_count();
        completion.queue = self.queue.len();
        completion.workers = env.spec.workers;
        completion.key = job.baggage.key;
        completion.latency = now.since(job.arrived).into();
        completion.queue_time = if job.begun { job.began } else { now }.since(job.arrived).into();
        completion.ok = outcome.is_ok();
        completion.cancelled = outcome == Outcome::TakenBack;
        job.reply(outcome, decider.complete(&completion), env.ctx);
        env.ctx.check_policy(decider);
    }
}
