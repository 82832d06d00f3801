//! Admission at an instance: accepts or rejects calls, cancels tied requests, and answers health checks.

use std::hint::cold_path;

use sim_core::policy::Outcome;
use sim_core::{Peer, SimDuration, Time};

use super::job::{JobSource, NewJob};
use super::lifecycle::Stage;
use super::{CallKey, Env, PACKED, Server};
use crate::services::messages::address::ReturnAddress;
use crate::services::messages::{Message, Tie};
use crate::services::policy::dedup::KeyState;
use crate::services::policy::queue::Discipline;
use crate::services::policy::shed::Arrival;
use crate::services::runtime::timers::Wake;
use crate::services::settings::{OnCancel, Probe, ServiceSpec};

/// Maximum number of cancellations stored for tied requests that have not arrived yet.
const MAX_EARLY_CANCELS: usize = 64;

/// Length of a FIFO queue from which further calls are packed in the backlog.
const PACK_FROM: u32 = 1_024;

impl Server {
    /// Admits or rejects an incoming call.
    pub(in crate::services) fn on_call(&mut self, origin: &NewJob, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        self.start_on_demand((origin.from, origin.edge, origin.attempt), env);
        let unconnected = if self.connections.listener().is_some() {
            self.acquire_connection(origin, env).err()
        } else {
            None
        };
        let turned_away = match self.lifecycle.stage() {
            _ if unconnected.is_some() && (origin.port.is_none() || self.accepts()) => unconnected,
            Stage::Down | Stage::Initializing | Stage::Draining => Some(Outcome::Refused),
            Stage::Starting if env.fleet.is_none_or(|fleet| !fleet.is_on_demand()) => Some(Outcome::Refused),
            _ if env.ctx.fails() => {
                self.red.ended(false, SimDuration::ZERO);
                Some(Outcome::Failed)
            }
            Stage::Starting | Stage::Up | Stage::Lingering => self.duplicate_outcome(origin, now),
        };
        if let Some(known) = env.spec.capacity.and_then(|capacity| capacity.known_load())
            && turned_away.is_none()
        {
            self.load_watch.add(known, env.name, env.ctx);
        }
        let full = env.spec.queue_capacity.is_some_and(|capacity| self.queue.len() >= capacity)
            && self.workers.busy() >= env.spec.workers;
        let (outcome, hint) = match turned_away {
            Some(outcome) => (outcome, 0.0),
            None if full || !self.passes_shedding(origin, now, env.spec) => (self.reject(origin), 0.0),
            None if self.admit_by.is_some()
                && let Some(hint) = self.rejection_by_policy(origin, env) =>
            {
                (self.reject(origin), hint)
            }
            None if self.may_pack(origin, env.spec) => return self.admit_packed(origin, env),
            None => return self.admit(origin, env),
        };
        if unconnected.is_none() {
            self.release_connection(origin.from, origin.edge, origin.port, env);
            if outcome != Outcome::Ok {
                env.ctx.mark("turned away");
                if let Some(scaled) = self.scaled.as_mut().filter(|_| outcome != Outcome::Refused) {
                    scaled.meter.turned_away += 1;
                }
                self.count_for_rollout(outcome, SimDuration::ZERO, env);
            }
        }
        let NewJob { attempt, edge, port, baggage, .. } = *origin;
        let address = ReturnAddress { attempt, edge, port, request: baggage.request };
        env.ctx.send(origin.from, address.reply_with_hint(outcome, origin.reply_bytes, hint));
    }

    fn reject(&mut self, origin: &NewJob) -> Outcome {
        self.red.rejected += 1;
        if let Some(dedup) = &mut self.dedup {
            dedup.complete(origin.baggage.request, Outcome::Rejected);
        }
        Outcome::Rejected
    }

    /// Returns whether the load-shedding rules admit the call.
    #[inline]
    fn passes_shedding(&mut self, origin: &NewJob, now: Time, spec: &ServiceSpec) -> bool {
        if spec.shed.is_empty() {
            return true;
        }
        cold_path();
        let arrival = Arrival {
            now,
            waiting: self.queue.len(),
            expected: self.workers.expected_time(spec.workers, self.queue.len()),
            priority: origin.baggage.priority,
            deadline: (origin.deadline < Time::NEVER).then_some(origin.deadline),
        };
        self.shed.admit(&arrival)
    }

    /// Looks up the call's idempotency key. Returns the outcome to reply with if the call is a duplicate.
    #[inline]
    fn duplicate_outcome(&mut self, origin: &NewJob, now: Time) -> Option<Outcome> {
        match self.dedup.as_mut()?.admit(origin.baggage.request, now) {
            KeyState::New => None,
            KeyState::Running => Some(Outcome::Rejected),
            KeyState::Done(outcome) => Some(outcome),
        }
    }

    /// Returns whether a call will wait far back in a FIFO queue, with nothing that can cancel it.
    #[inline]
    fn may_pack(&self, origin: &NewJob, spec: &ServiceSpec) -> bool {
        self.queue.len() >= PACK_FROM
            && spec.queue == Discipline::Fifo
            && spec.on_cancel == OnCancel::Continue
            && origin.tie == Tie::No
            && origin.port.is_none()
    }

    #[inline(never)]
    fn admit_packed(&mut self, origin: &NewJob, env: &mut Env<'_, '_>) {
        self.jobs.pack(origin);
        self.on_jobs_changed(env);
        self.queue.push_repeated(PACKED, env.ctx.now());
        self.serve(env);
        self.workers.record_queue(self.queue.len());
    }

    fn admit(&mut self, origin: &NewJob, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        let tied = origin.tie != Tie::No;
        let job = self.jobs.insert(origin);
        self.on_jobs_changed(env);
        let name = (origin.from, origin.edge, origin.attempt);
        if tied || env.spec.on_cancel != OnCancel::Continue {
            cold_path();
            self.index.insert(name, job);
        }
        if env.spec.on_cancel == OnCancel::Abort {
            cold_path();
            env.timers.at(origin.deadline, Wake::Overdue { job });
        }
        if tied && let Some(position) = self.early_cancels.iter().position(|off| *off == name) {
            cold_path();
            self.early_cancels.remove(position);
            env.ctx.mark("called off");
            return self.finish(job, Outcome::TakenBack, env);
        }
        let free = self.workers.busy() < env.spec.workers && self.can_start_jobs();
        if free && self.queue.can_bypass() {
            self.start_job(job, now, env);
        } else {
            self.queue.push(job, origin.baggage.priority, now);
        }
        if !self.queue.is_empty() {
            self.serve(env);
        }
        self.workers.record_queue(self.queue.len());
    }

    /// Announces that this job has started, so that the other copy of the tied request is cancelled.
    pub(super) fn cancel_tied_copy(&self, slot: u32, twin: Tie, env: &mut Env<'_, '_>) {
        let job = self.jobs.get(slot);
        let (caller, edge) = (job.from, job.edge);
        match twin {
            Tie::No => {}
            // The caller has not sent the second copy yet, so tell the caller not to send it.
            Tie::Open => env.ctx.send(caller, Message::Begun { caller, edge, attempt: job.attempt }),
            Tie::To(node, attempt) => env.ctx.send(node, Message::Begun { caller, edge, attempt }),
        }
    }

    /// Ties a job to a second copy of its request. Cancels that copy if the job has already started.
    pub(in crate::services) fn on_tied(&mut self, name: CallKey, twin: Tie, env: &mut Env<'_, '_>) {
        let Some(&slot) = self.index.get(&name) else { return };
        let job = self.jobs.get_mut(slot);
        job.tie = twin;
        if job.begun {
            self.cancel_tied_copy(slot, twin, env);
        }
    }

    /// Cancels a job that is still queued, because the other copy of its tied request has started.
    pub(in crate::services) fn on_tied_copy_started(&mut self, name: CallKey, env: &mut Env<'_, '_>) {
        let Some(&slot) = self.index.get(&name) else {
            // The job has finished or has not arrived yet. Store the cancellation in case the job arrives later.
            if self.early_cancels.len() >= MAX_EARLY_CANCELS {
                self.early_cancels.pop_front();
            }
            return self.early_cancels.push_back(name);
        };
        if !self.jobs.get(slot).begun && self.queue.remove(slot) {
            env.ctx.mark("called off");
            self.finish(slot, Outcome::TakenBack, env);
        }
    }

    /// Handles a health check from a caller.
    pub(in crate::services) fn on_health_check(
        &mut self,
        arrived_at: Time,
        from: Peer,
        edge: u16,
        round: u32,
        env: &mut Env<'_, '_>,
    ) {
        let ok = self.lifecycle.stage() == Stage::Up && !env.ctx.fails();
        if env.spec.probe == Probe::Readiness && ok {
            let origin = NewJob { edge, ..NewJob::internal(from, arrived_at, JobSource::Caller(round)) };
            let job = self.jobs.insert_internal(&origin);
            self.queue.push(job, 0, env.ctx.now());
            self.serve(env);
        } else {
            env.ctx.send(from, Message::Health { edge, round, ok });
        }
    }
}
