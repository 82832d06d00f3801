//! Attempts that stay inside the instance: to a broker's publisher, or from a consumer to its handler. They have
//! policies, metrics and spans, but no balancer and no connection.

use sim_core::policy::Token;
use sim_core::{Time, TraceSpan};

use super::Caller;
use crate::services::messages::ending::Ending;
use crate::services::messages::{Baggage, Ctx};
use crate::services::plan::Part;

/// A traced local attempt in progress.
pub(super) struct LocalSpan {
    edge: u16,
    attempt: Token,
    began: Time,
    baggage: Baggage,
    parent: u64,
}

impl Caller {
    /// Counts a local attempt, and returns its baggage. `span` replaces the ID that this node would give its span.
    pub(in crate::services) fn begin_local(
        &mut self,
        part: &Part,
        edge: u16,
        attempt: Token,
        mut baggage: Baggage,
        span: Option<u64>,
        ctx: &mut Ctx<'_>,
    ) -> Baggage {
        self.edges[usize::from(edge)].counters.attempts += 1;
        baggage.priority = part.edges[usize::from(edge)].spec.priority.unwrap_or(baggage.priority);
        if baggage.traced {
            self.spans += 1;
            let own = ((ctx.me().index() as u64 + 1) << 32) | (self.spans << 2);
            let parent = std::mem::replace(&mut baggage.span, span.unwrap_or(own));
            self.local_spans.push(LocalSpan { edge, attempt, began: ctx.now(), baggage, parent });
        }
        baggage
    }

    /// Passes the end of a local attempt to the edge's policies, which ignore it if they have cancelled the attempt.
    pub(in crate::services) fn end_local(
        &mut self,
        part: &Part,
        edge: u16,
        attempt: Token,
        ending: Ending,
        ctx: &mut Ctx<'_>,
    ) {
        self.end_local_span(part, edge, attempt, ending.outcome.is_ok(), ctx);
        let now = ctx.now();
        self.acts.stack = edge;
        let stack = &mut self.edges[usize::from(edge)].stack;
        stack.ended_as(attempt, ending.outcome, ending.kind(), now, ctx.rng(), &mut self.acts);
    }

    /// Records the span of a local attempt, if it is traced and still open.
    pub(in crate::services) fn end_local_span(
        &mut self,
        part: &Part,
        edge: u16,
        attempt: Token,
        ok: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let is_own = |open: &LocalSpan| (open.edge, open.attempt) == (edge, attempt);
        let Some(index) = self.local_spans.iter().position(is_own) else { return };
        let LocalSpan { began: begin, baggage, parent, .. } = self.local_spans.swap_remove(index);
        let (trace, span, name) = (baggage.request, baggage.span, part.edges[usize::from(edge)].names.plain);
        let (node, end) = (ctx.me(), ctx.now());
        ctx.span(TraceSpan { trace, span, parent, node, name: name.to_string(), begin, end, ok });
    }
}
