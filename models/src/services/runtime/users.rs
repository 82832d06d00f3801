//! The entry nodes of a service graph, which turn client operations into calls.
//!
//! The reply gives the outcome as the user saw it, and does not say whether the call took effect downstream. That is
//! known only at the end of the run, from `node::applied`.

use std::hint::cold_path;

use sim_core::policy::Outcome;
use sim_core::records::history::DEGRADED;
use sim_core::{Call, Reason, Reply, Request, RequestId, Time, TraceSpan, Value};

use super::caller::Caller;
use super::metrics::RequestMetrics;
use crate::services::messages::{Baggage, Ctx};
use crate::services::plan::{Part, Plan};

/// The state of a user node: its pending requests and request metrics.
#[derive(Default)]
pub(in crate::services) struct Users {
    pending: Vec<Option<Pending>>,
    free: Vec<u32>,
    request_count: u64,
    pub(in crate::services) red: RequestMetrics,
    /// Attempts minus calls in earlier metrics windows.
    pub(in crate::services) extra_attempts: i64,
}

struct Pending {
    id: RequestId,
    baggage: Baggage,
    arrived_at: Time,
}

impl Users {
    pub(in crate::services) fn on_request(
        &mut self,
        plan: &Plan,
        part: &Part,
        request: Request,
        caller: &mut Caller,
        ctx: &mut Ctx<'_>,
    ) {
        let Request { id, operation, deadline, .. } = request;
        let number = match operation.call {
            Call::Invoke { method, .. } => method,
            _ => 0,
        };
        let Some(edge) = part.edges.get(number as usize) else { return ctx.reply(id, Reply::Rejected) };
        self.request_count += 1;
        let request = (u64::from(id.process) << 32) | u64::from(id.serial);
        let traced = plan.trace_every.is_some_and(|every| self.request_count.is_multiple_of(every.max(1)));
        let span =
            if traced { ((ctx.me().index() as u64 + 1) << 32) | (self.request_count << 2) | 1 } else { 0 };
        let key = operation.key.map_or(request, |key| key.0);
        let priority = edge.spec.priority.unwrap_or(0);
        let baggage = Baggage { key, request, span, priority, traced };
        let pending = Pending { id, baggage, arrived_at: ctx.now() };
        let slot = match self.free.pop() {
            Some(slot) => {
                self.pending[slot as usize] = Some(pending);
                slot
            }
            None => {
                self.pending.push(Some(pending));
                (self.pending.len() - 1) as u32
            }
        };
        caller.begin(number as u16, u64::from(slot), key, deadline.unwrap_or(Time::NEVER), ctx);
    }

    pub(in crate::services) fn assert_conserved(&self, open_calls: u64) {
        assert_eq!((self.pending.len() - self.free.len()) as u64, open_calls, "requests of the users");
    }

    #[inline]
    pub(in crate::services) fn baggage(&self, tag: u64) -> Option<Baggage> {
        self.pending.get(tag as usize)?.as_ref().map(|pending| pending.baggage)
    }

    pub(in crate::services) fn on_call_result(
        &mut self,
        part: &Part,
        tag: u64,
        outcome: Outcome,
        was_reset: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let Some(pending) = self.pending.get_mut(tag as usize).and_then(Option::take) else { return };
        self.free.push(tag as u32);
        self.red.ended(outcome.is_ok(), ctx.now().since(pending.arrived_at));
        if outcome != Outcome::Ok {
            cold_path();
            ctx.mark(outcome.word());
        }
        if pending.baggage.traced {
            cold_path();
            ctx.span(TraceSpan {
                trace: pending.baggage.request,
                span: pending.baggage.span,
                parent: 0,
                node: ctx.me(),
                name: part.name.to_string(),
                begin: pending.arrived_at,
                end: ctx.now(),
                ok: outcome.is_ok(),
            });
        }
        let reply = match outcome {
            Outcome::Ok => Reply::done(),
            Outcome::Degraded => Reply::value(Value::from(DEGRADED)),
            Outcome::Timeout => Reply::Failed(Reason::Timeout),
            Outcome::Refused if was_reset => {
                ctx.reply_reset(pending.id);
                return ctx.mark("reset");
            }
            Outcome::Refused | Outcome::Reset | Outcome::NoInstance => Reply::Failed(Reason::Unreachable),
            Outcome::Rejected | Outcome::ShortCircuit | Outcome::Limited => Reply::Failed(Reason::Rejected),
            _ => Reply::Failed(Reason::Aborted),
        };
        ctx.reply(pending.id, reply);
    }
}
