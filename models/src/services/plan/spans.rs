//! Describes the trace spans of services: their kinds, the peers of calls, and the routes that were called.
//!
//! A span's id encodes its origin. Bits 32 to 51 are 1 plus the index of the calling node. For a call to a named route,
//! the bits above them are 1 plus the index of the caller's edge. The low two bits are 0 for an attempt of a call, 1 for
//! a user's whole request, 2 for the callee's handling of the attempt, and 3 for the attempt's wait in the callee's queue
//! or for a step within the node.

use sim_core::TraceSpan;

use super::{Part, PartKind, Plan, PlanEdge};
use crate::interface::spans::{SpanKind, TraceDetails};
use crate::services::messages::{EDGE_SHIFT, without_edge};

const ATTEMPT: u64 = 0;
const HANDLING: u64 = 2;

/// Returns the bits of a span's id that identify the edge with this index. Beyond 4,094 edges there are none.
pub(in crate::services) fn edge_bits(index: u16, edge: &PlanEdge) -> u64 {
    let number = u64::from(index) + 1;
    if edge.route.0.is_some() && number < 1 << (64 - EDGE_SHIFT) { number << EDGE_SHIFT } else { 0 }
}

fn caller<'a>(plan: &'a Plan, span: &TraceSpan) -> Option<&'a Part> {
    let node = ((without_edge(span.span) >> 32) as u32).wrapping_sub(1);
    plan.parts.iter().find(|part| (part.first..part.first + part.count).contains(&node))
}

/// Returns the part that an attempt is sent to.
fn callee<'a>(plan: &'a Plan, span: &TraceSpan) -> Option<&'a Part> {
    let edge = caller(plan, span)?.edges.iter().find(|edge| edge.names.plain == span.name)?;
    (span.span & 3 == ATTEMPT).then(|| &plan.parts[usize::from(edge.to)])
}

/// Returns the kind of a trace span, decoded from the span's id.
pub(in crate::services) fn kind(plan: &Plan, span: &TraceSpan) -> SpanKind {
    let is_topic = |part: &Part| matches!(part.kind, PartKind::Topic(_));
    let Some(caller) = caller(plan, span) else { return SpanKind::Internal };
    match span.span & 3 {
        ATTEMPT if is_topic(caller) || callee(plan, span).is_some_and(is_topic) => SpanKind::Producer,
        ATTEMPT => SpanKind::Client,
        HANDLING if is_topic(caller) => SpanKind::Consumer,
        HANDLING => SpanKind::Server,
        _ => SpanKind::Internal,
    }
}

pub(in crate::services) fn details(plan: &Plan, spans: &[TraceSpan]) -> TraceDetails {
    let route = |span: &TraceSpan| {
        let edge =
            ((span.span >> EDGE_SHIFT) as usize).checked_sub(1).filter(|_| span.span & 3 == HANDLING)?;
        caller(plan, span)?.edges.get(edge)?.route.0
    };
    TraceDetails {
        sampling: plan.trace_every.filter(|every| *every > 1).map(|every| 1.0 / every as f64),
        peers: spans.iter().map(|span| Some(callee(plan, span)?.name)).collect(),
        routes: spans.iter().map(route).collect(),
    }
}
