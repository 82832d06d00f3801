//! The end of an attempt: its reply, its cancellation, or the death of its process.

use std::hint::cold_path;

use sim_core::policy::{CancelReason, Outcome, Token};
use sim_core::{Peer, TraceSpan};

use super::outlier_ejection::HealthVerdict;
use super::{Caller, EdgeState, End, InFlightAttempt, discovery};
use crate::services::messages::ending::Ending;
use crate::services::messages::{Ctx, Message};
use crate::services::plan::{Part, Plan};

impl Caller {
    /// Passes an attempt's reply to the edge's policies, unless the attempt has already ended.
    pub(in crate::services) fn on_reply(
        &mut self,
        plan: &Plan,
        part: &Part,
        edge: u16,
        attempt: Token,
        ending: Ending,
        ctx: &mut Ctx<'_>,
    ) {
        self.was_reset = ending.is_reset();
        if !self.end_attempt(plan, part, edge, attempt, End::Reply(ending), ctx) {
            ctx.mark("late answer");
            return;
        }
        let now = ctx.now();
        self.acts.stack = edge;
        let EdgeState { stack, has_rules, .. } = &mut self.edges[usize::from(edge)];
        if *has_rules {
            cold_path();
            stack.ended_as(attempt, ending.outcome, ending.kind(), now, ctx.rng(), &mut self.acts);
        } else {
            stack.end_attempt(attempt, ending.outcome, now, ctx.rng(), &mut self.acts);
        }
    }

    /// Fast path of `on_reply`. If the edge has no policy to consult, ends the call directly and returns the tag that
    /// identifies the call.
    #[inline]
    pub(in crate::services) fn on_reply_fast(
        &mut self,
        plan: &Plan,
        part: &Part,
        edge: u16,
        attempt: Token,
        ending: Ending,
        ctx: &mut Ctx<'_>,
    ) -> Option<u64> {
        // A Byzantine node can cause a reply on an edge that this node does not have.
        if !self.edges.get(usize::from(edge))?.stack.is_plain() {
            self.on_reply(plan, part, edge, attempt, ending, ctx);
            return None;
        }
        self.was_reset = ending.is_reset();
        if !self.end_attempt(plan, part, edge, attempt, End::Reply(ending), ctx) {
            ctx.mark("late answer");
            return None;
        }
        self.edges[usize::from(edge)].stack.close(attempt)
    }

    /// Handles a cancelled attempt. Sends `Cancel` to the callee for a tied request or if the edge propagates
    /// cancellation.
    pub(in crate::services) fn cancelled(
        &mut self,
        plan: &Plan,
        part: &Part,
        edge: u16,
        attempt: Token,
        reason: CancelReason,
        ctx: &mut Ctx<'_>,
    ) {
        let plan_edge = &part.edges[usize::from(edge)];
        let flight = self.edges[usize::from(edge)].flights.get(attempt.index() as usize);
        let flight = flight.and_then(Option::as_ref).filter(|flight| flight.attempt == attempt);
        let Some(&InFlightAttempt { instance, port, .. }) = flight else {
            return plan_edge.pool.into_iter().for_each(|pool| self.pools.withdraw(pool, edge, attempt));
        };
        // A timeout counts as a failure of the instance; other cancellations do not.
        let ending = (reason == CancelReason::Late).then_some(Ending::TIMEOUT);
        self.end_attempt(plan, part, edge, attempt, End::GivenUp(ending), ctx);
        if reason == CancelReason::Tied || plan_edge.spec.propagate_cancel {
            let to = plan.parts[usize::from(plan_edge.to)].first + instance;
            ctx.send(Peer::node(to), Message::Cancel { attempt: attempt.raw(), edge, port });
        }
    }

    /// Emits a `Cancel` for each in-flight attempt when this process is killed, on edges that propagate cancellation.
    pub(in crate::services) fn resets(&self, plan: &Plan, part: &Part, send: &mut dyn FnMut(Peer, Message)) {
        for (edge, (out, plan_edge)) in self.edges.iter().zip(&part.edges).enumerate() {
            let first = plan.parts[usize::from(plan_edge.to)].first;
            for flight in out.flights.iter().flatten().filter(|_| plan_edge.spec.propagate_cancel) {
                let cancel =
                    Message::Cancel { attempt: flight.attempt.raw(), edge: edge as u16, port: flight.port };
                send(Peer::node(first + flight.instance), cancel);
            }
        }
        self.pools.close_all(plan, part, send);
    }

    /// Removes an in-flight attempt and updates the balancer, connection and trace. Returns false if the attempt was
    /// not in flight.
    pub(super) fn end_attempt(
        &mut self,
        plan: &Plan,
        part: &Part,
        edge: u16,
        attempt: Token,
        end: End,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let out = &mut self.edges[usize::from(edge)];
        let Some(slot) = out.flights.get_mut(attempt.index() as usize) else { return false };
        if slot.as_ref().is_none_or(|flight| flight.attempt != attempt) {
            return false;
        }
        let Some(flight) = slot.take() else { return false };
        let (ending, is_reply) = match end {
            End::Reply(ending) => (Some(ending), true),
            End::GivenUp(ending) => (ending, false),
        };
        let (now, outcome) = (ctx.now(), ending.map(|ending| ending.outcome));
        let took = now.since(flight.began);
        match ending {
            Some(ending) if out.has_rules => {
                cold_path();
                let rules = &part.edges[usize::from(edge)].spec.failures;
                let verdict = HealthVerdict {
                    breaks: rules.breaks(ending.kind()),
                    ejects: rules.ejects(ending.kind()),
                };
                self.balancers[out.balancer].ended_as(flight.instance, outcome, verdict, took, now);
                ending.mark().into_iter().for_each(|mark| ctx.mark(mark));
            }
            _ => self.balancers[out.balancer].end_call(flight.instance, outcome, took, now),
        }
        if out.is_unusual || out.may_defer {
            cold_path();
            let is_failure = matches!(outcome, Some(Outcome::Timeout | Outcome::Refused));
            let to = &plan.parts[usize::from(part.edges[usize::from(edge)].to)];
            if let Some(fleet) = discovery::on_demand_fleet(to) {
                fleet.done(flight.instance, (ctx.me(), edge, attempt.raw()), is_failure);
            }
            out.connections[flight.instance as usize].call_ended(now, is_failure);
            if let Some(decider) = self.balancers[out.balancer].decider() {
                ctx.check_policy(decider);
            }
        }
        if out.writes && outcome == Some(Outcome::Ok) {
            cold_path();
            plan.note_success(&part.edges[usize::from(edge)], (ctx.me(), edge, attempt.raw()));
        }
        if let Some(port) = flight.port {
            let rules = &part.pools[usize::from(port.pool)].rules;
            self.pools.release(port, outcome.filter(|_| is_reply), rules, now);
        }
        if flight.baggage.traced {
            cold_path();
            ctx.span(TraceSpan {
                trace: flight.baggage.request,
                span: flight.baggage.span,
                parent: flight.parent,
                node: ctx.me(),
                name: part.edges[usize::from(edge)].names.plain.to_string(),
                begin: flight.began,
                end: now,
                ok: outcome.is_some_and(Outcome::is_ok),
            });
        }
        true
    }
}
