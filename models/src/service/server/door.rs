//! Admission at an instance: accepts or rejects calls, cancels tied requests, and answers health checks.

use sim_core::peer::Peer;
use sim_core::time::{Span, Time};

use super::life::Stage;
use super::{Env, Name, Server, answer};
use crate::policy::Outcome;
use crate::policy::dedup::Known;
use crate::policy::shed::Arrival;
use crate::service::config::{Abandoned, Probe, ServiceSpec};
use crate::service::job::{Origin, Tester};
use crate::service::message::{Message, Tie};
use crate::service::timers::Wake;

/// Maximum number of cancellations stored for tied requests that have not arrived yet.
const OFF_MOST: usize = 64;

impl Server {
    /// Admits or rejects an incoming call.
    pub(in crate::service) fn arrive(&mut self, origin: &Origin, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        let connection = (origin.from, origin.edge);
        self.wake_up((origin.from, origin.edge, origin.attempt), env);
        let stands = self.comes_over(connection, env);
        let turned_away = match self.stage {
            _ if !stands => Some(Outcome::Refused),
            Stage::Down | Stage::Draining => Some(Outcome::Refused),
            Stage::Starting if env.fleet.is_none_or(|fleet| !fleet.is_on_demand()) => Some(Outcome::Refused),
            Stage::Starting | Stage::Up | Stage::Lingering => self.known(origin, now),
        };
        let full =
            env.spec.room.is_some_and(|room| self.queue.len() >= room) && self.busy >= env.spec.workers;
        let outcome = match turned_away {
            Some(outcome) => outcome,
            None if full || !self.lets_in(origin, now, env.spec) => {
                self.red.turned_away += 1;
                if let Some(dedup) = &mut self.dedup {
                    dedup.end(origin.baggage.request, Outcome::Rejected);
                }
                Outcome::Rejected
            }
            None => return self.admit(origin, env),
        };
        if stands {
            self.leaves(connection, env);
            if outcome != Outcome::Ok {
                env.ctx.mark("turned away");
                self.is_judged(outcome, Span::ZERO, env);
            }
        }
        answer(origin.from, origin.attempt, origin.edge, outcome, origin.reply_bytes, env);
    }

    /// Returns whether the load-shedding rules admit the call.
    fn lets_in(&mut self, origin: &Origin, now: Time, spec: &ServiceSpec) -> bool {
        if spec.shed.is_empty() {
            return true;
        }
        let expected =
            self.held_ns * f64::from(self.queue.len() + 1) / f64::from(spec.workers) + self.held_ns;
        let arrival = Arrival {
            now,
            waiting: self.queue.len(),
            expected: Span::from_ns_f64(if self.busy < spec.workers { self.held_ns } else { expected }),
            priority: origin.baggage.priority,
            deadline: (origin.deadline < Time::NEVER).then_some(origin.deadline),
        };
        self.shed.admit(&arrival)
    }

    /// Looks up the call's idempotency key. Returns the outcome to reply with if the call is a duplicate.
    fn known(&mut self, origin: &Origin, now: Time) -> Option<Outcome> {
        match self.dedup.as_mut()?.begin(origin.baggage.request, now) {
            Known::New => None,
            Known::Running => Some(Outcome::Rejected),
            Known::Done(outcome) => Some(outcome),
        }
    }

    fn admit(&mut self, origin: &Origin, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        let tied = origin.tie != Tie::No;
        let job = self.jobs.insert(origin);
        self.holds(env);
        if origin.baggage.traced {
            // The server span is a child of the caller's span and needs a separate id.
            self.jobs.get_mut(job).baggage.span = origin.baggage.span | 2;
        }
        let name = (origin.from, origin.edge, origin.attempt);
        if tied || env.spec.abandoned != Abandoned::GoesOn {
            self.index.insert(name, job);
        }
        if env.spec.abandoned == Abandoned::Stops {
            env.timers.at(origin.deadline, Wake::Overdue { job });
        }
        if let Some(place) = self.off.iter().position(|off| tied && *off == name) {
            self.off.remove(place);
            env.ctx.mark("called off");
            return self.finish(job, Outcome::TakenBack, env);
        }
        let free = self.busy < env.spec.workers && self.works();
        if free && self.queue.is_open() {
            self.take_up(job, now, env);
        } else {
            self.queue.push(job, origin.baggage.priority, now);
        }
        if !self.queue.is_empty() {
            self.serve(env);
        }
        self.usage.waits(self.queue.len());
    }

    /// Announces that this job has started, so that the other copy of the tied request is cancelled.
    pub(super) fn call_off(&self, slot: u32, twin: Tie, env: &mut Env<'_, '_>) {
        let job = self.jobs.get(slot);
        let (caller, edge) = (job.from, job.edge);
        match twin {
            Tie::No => {}
            // The caller has not sent the second copy yet, and can skip it.
            Tie::Open => env.ctx.send(caller, Message::Begun { caller, edge, attempt: job.attempt }),
            Tie::To(node, attempt) => env.ctx.send(node, Message::Begun { caller, edge, attempt }),
        }
    }

    /// Ties a job to a second copy of its request. Cancels that copy if the job has already started.
    pub(in crate::service) fn tied(&mut self, name: Name, twin: Tie, env: &mut Env<'_, '_>) {
        let Some(&slot) = self.index.get(&name) else { return };
        let job = self.jobs.get_mut(slot);
        job.tie = twin;
        if job.begun {
            self.call_off(slot, twin, env);
        }
    }

    /// Cancels a job that is still queued, because the other copy of its tied request has started.
    pub(in crate::service) fn called_off(&mut self, name: Name, env: &mut Env<'_, '_>) {
        let Some(&slot) = self.index.get(&name) else {
            // The job has finished or has not arrived yet.
            if self.off.len() >= OFF_MOST {
                self.off.pop_front();
            }
            return self.off.push_back(name);
        };
        if !self.jobs.get(slot).begun && self.queue.remove(slot) {
            env.ctx.mark("called off");
            self.finish(slot, Outcome::TakenBack, env);
        }
    }

    /// Handles a health check from a caller.
    pub(in crate::service) fn probe(
        &mut self,
        came: Time,
        from: Peer,
        edge: u16,
        round: u32,
        env: &mut Env<'_, '_>,
    ) {
        if env.spec.probe == Probe::Readiness && self.stage == Stage::Up {
            let origin = Origin { edge, ..Origin::uncalled(from, came, Tester::Caller(round)) };
            let job = self.jobs.insert(&origin);
            self.queue.push(job, 0, env.ctx.now());
            self.serve(env);
        } else {
            env.ctx.send(from, Message::Health { edge, round, ok: self.stage == Stage::Up });
        }
    }
}
