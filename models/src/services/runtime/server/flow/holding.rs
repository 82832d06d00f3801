//! The steps `Hold` and `Lock`: a job claims a resource, waits for the grant, and withdraws its claim at the end.

use sim_core::policy::Outcome;
use sim_core::{SimDuration, Time};

use super::{Frame, emit_span};
use crate::services::messages::Message;
use crate::services::plan::program::Wanted;
use crate::services::plan::resources::{Admission, Claim, LineId, Session, Ticket};
use crate::services::runtime::server::{Env, Server};
use crate::services::runtime::timers::Wake;
use crate::services::settings::resources::LockMode;

/// Interval at which an instance looks for grants of shared resources, because a notice may be lost or never sent.
const POLL_INTERVAL: SimDuration = SimDuration::ms(100);

/// A job's claim on a resource.
#[derive(Clone, Copy)]
pub(super) struct Hold {
    pub(super) line: LineId,
    pub(super) ticket: Ticket,
    pub(super) mode: LockMode,
    /// Start of the wait, and later of the hold.
    pub(super) since: Time,
    /// The job's span outside this step; `None` while the job waits.
    outer_span: Option<u64>,
}

impl Hold {
    pub(super) fn is_waiting(&self) -> bool {
        self.outer_span.is_none()
    }
}

impl Server {
    /// Claims a resource for a job. Returns whether the job can continue; otherwise it waits or has ended.
    pub(super) fn acquire(&mut self, slot: u32, wanted: Wanted, env: &mut Env<'_, '_>) -> bool {
        let (baggage, now, mode) = (self.jobs.get(slot).baggage, env.ctx.now(), wanted.mode);
        let session = self.session();
        let (line, resource) =
            (session.line_id(wanted.resource, baggage.key), session.resource(wanted.resource));
        let (is_lock, is_shared) = (resource.size.is_none(), resource.is_shared);
        let timeout = wanted.timeout.or(resource.timeout);
        let own = is_lock.then(|| self.enclosing_hold(slot, line)).flatten();
        if own.is_some_and(|own| own.mode == LockMode::Exclusive || mode == LockMode::Shared) {
            self.stack(slot).frames.push(Frame::Reentry);
            return true;
        }
        let claim = Claim { node: env.ctx.me(), job: slot, mode, upgrades: own.map(|own| own.ticket) };
        let hold = |ticket| Hold { line, ticket, mode, since: now, outer_span: None };
        match session.claim(line, claim, baggage.priority) {
            Admission::Granted(ticket) => {
                self.begin_hold(slot, hold(ticket), env);
                return true;
            }
            Admission::Waiting(ticket) => {
                env.ctx.mark(if is_lock { "lock wait" } else { "pool wait" });
                self.suspend(slot, Frame::Hold(hold(ticket)), env);
                timeout.into_iter().for_each(|timeout| self.resume_at(slot, now + timeout, env));
                if is_shared && !std::mem::replace(&mut self.flow.is_polling, true) {
                    env.timers.at(now + POLL_INTERVAL, Wake::Grants);
                }
            }
            Admission::Rejected => {
                env.ctx.mark(if is_lock { "lock full" } else { "pool full" });
                self.finish(slot, Outcome::Rejected, env);
            }
        }
        false
    }

    /// Continues a job whose claim is granted, or fails it because its wait has timed out.
    pub(super) fn end_wait(&mut self, slot: u32, hold: Hold, env: &mut Env<'_, '_>) {
        let session = self.session();
        if session.is_granted(hold.line, hold.ticket) {
            self.emit_wait_span(slot, hold, true, env);
            self.begin_hold(slot, hold, env);
            return self.run(slot, env);
        }
        session.count_timeout(hold.line);
        let is_lock = session.resource(hold.line.resource).size.is_none();
        env.ctx.mark(if is_lock { "lock timeout" } else { "pool timeout" });
        self.end_hold(slot, hold, false, env);
        self.finish(slot, Outcome::Failed, env);
    }

    /// Withdraws a job's claim, granted or not, and wakes the jobs that get the resource.
    pub(super) fn end_hold(&mut self, slot: u32, hold: Hold, ok: bool, env: &mut Env<'_, '_>) {
        let job = self.jobs.get(slot);
        match hold.outer_span {
            None => self.emit_wait_span(slot, hold, false, env),
            Some(outer) if job.baggage.traced => {
                let name = format!("hold {}", self.session().resource(hold.line.resource).name);
                emit_span(job, (job.baggage.span, outer), &name, hold.since, ok, env);
                self.jobs.get_mut(slot).baggage.span = outer;
            }
            Some(_) => {}
        }
        for Claim { node, job, .. } in self.session().withdraw(hold.line, hold.ticket) {
            if node == env.ctx.me() {
                self.resume_at(job, env.ctx.now(), env);
            } else {
                env.ctx.send(node, Message::Granted { job });
            }
        }
    }

    /// Resumes the job in this slot if it waits for a claim that is granted. A notice may be late or repeated.
    pub(in crate::services) fn on_granted(&mut self, slot: u32, env: &mut Env<'_, '_>) {
        if self.awaited(slot).is_some_and(|hold| self.session().is_granted(hold.line, hold.ticket)) {
            self.resume_at(slot, env.ctx.now(), env);
        }
    }

    /// Looks for grants of shared resources, for as long as a job waits for one.
    pub(in crate::services) fn poll_grants(&mut self, env: &mut Env<'_, '_>) {
        self.flow.is_polling = false;
        for slot in 0..self.flow.stacks.len() as u32 {
            if self.awaited(slot).is_some_and(|hold| hold.line.owner.is_none()) {
                self.flow.is_polling = true;
                self.on_granted(slot, env);
            }
        }
        if self.flow.is_polling {
            env.timers.at(env.ctx.now() + POLL_INTERVAL, Wake::Grants);
        }
    }

    /// Returns the instance's access to its pools and locks, if the service has any.
    pub(in crate::services) fn resources(&self) -> Option<&Session> {
        self.flow.session.as_ref()
    }

    fn begin_hold(&mut self, slot: u32, hold: Hold, env: &mut Env<'_, '_>) {
        let baggage = &mut self.jobs.get_mut(slot).baggage;
        let hold = Hold { since: env.ctx.now(), outer_span: Some(baggage.span), ..hold };
        if baggage.traced {
            baggage.span = env.caller.internal_span();
        }
        self.stack(slot).frames.push(Frame::Hold(hold));
    }

    /// Returns the innermost hold of a line by a job or its ancestors, which is also the strongest.
    fn enclosing_hold(&self, slot: u32, line: LineId) -> Option<Hold> {
        let mut frames = self.flow.lineage(slot).flat_map(|job| self.flow.frames(job).iter().rev());
        frames.find_map(|frame| match frame {
            Frame::Hold(hold) if hold.line == line => Some(*hold),
            _ => None,
        })
    }

    /// Returns the claim for which a job waits.
    pub(super) fn awaited(&self, slot: u32) -> Option<Hold> {
        match self.flow.frames(slot).last() {
            Some(Frame::Hold(hold)) if hold.is_waiting() => Some(*hold),
            _ => None,
        }
    }

    fn emit_wait_span(&self, slot: u32, hold: Hold, ok: bool, env: &mut Env<'_, '_>) {
        if self.jobs.get(slot).baggage.traced {
            let name = format!("wait for {}", self.session().resource(hold.line.resource).name);
            self.emit_step_span(slot, &name, hold.since, ok, env);
        }
    }

    pub(super) fn session(&self) -> &Session {
        self.resources().expect("a validated step names a pool or a lock of its service")
    }
}
