//! Deliveries from the instance's own consumers. A consumer pulls only as much as it can handle, so load shedding and
//! the queue's capacity do not apply. Deduplication and the fault `Errors` do.

use sim_core::policy::{Outcome, Token};
use sim_core::{SimDuration, Time};

use super::job::Job;
use super::local_jobs::{LocalJob, Starter};
use super::{Env, Server};
use crate::services::messages::{Baggage, Route};
use crate::services::policy::dedup::KeyState;

/// A delivery whose handler has ended.
#[derive(Clone, Copy)]
pub(in crate::services) struct EndedDelivery {
    pub(in crate::services) edge: u16,
    pub(in crate::services) attempt: Token,
    pub(in crate::services) request: u64,
    pub(in crate::services) outcome: Outcome,
}

impl Server {
    /// Queues the handler of a delivery. Returns the outcome instead if no handler runs.
    pub(in crate::services) fn deliver(
        &mut self,
        (edge, attempt): (u16, Token),
        route: Route,
        baggage: Baggage,
        deadline: Time,
        env: &mut Env<'_, '_>,
    ) -> Option<Outcome> {
        if !self.can_start_jobs() {
            return Some(Outcome::Refused);
        }
        // This instance may run a version that lacks the route.
        let Some(entry) = env.program.entry(route) else { return Some(Outcome::Fatal) };
        if env.ctx.fails() {
            self.red.ended(false, SimDuration::ZERO);
            return Some(Outcome::Failed);
        }
        match self.dedup.as_mut().map(|dedup| dedup.admit(baggage.request, env.ctx.now())) {
            Some(KeyState::Running) => return Some(Outcome::Rejected),
            Some(KeyState::Done(outcome)) => return Some(outcome),
            Some(KeyState::New) | None => {}
        }
        let job =
            LocalJob { starter: Starter::Consumer(edge), ticket: attempt.raw(), entry, baggage, deadline };
        self.queue_local_job(job, env);
        self.serve(env);
        self.workers.record_queue(self.queue.len());
        None
    }

    /// Keeps the outcome of a handler for the consumer, which reads it at the end of the event.
    pub(super) fn on_delivery_end(&mut self, edge: u16, job: &Job, outcome: Outcome) {
        let (attempt, request) = (Token::from_raw(job.attempt), job.baggage.request);
        self.dedup.iter_mut().for_each(|dedup| dedup.complete(request, outcome));
        self.ended_deliveries.push_back(EndedDelivery { edge, attempt, request, outcome });
    }
}
