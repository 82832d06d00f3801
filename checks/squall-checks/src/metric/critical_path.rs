//! Critical-path analysis of request traces.
//!
//! The path is found backwards from a span's end. It takes the child that ended last, then the last child that ended
//! before that child began, and so on. On a tie, the successful child wins, because its success cancelled the other.
//! Time that no child covers is the span's self time.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use sim_core::{Record, SimDuration, Time, TraceSpan};

use crate::metric::descriptor::{MetricDescriptor, Metrics};

/// Descriptors of the metrics that this module computes.
pub(crate) const METRICS: &[MetricDescriptor] = &[MetricDescriptor::neutral(
    "critical_<part>_share",
    "share of traced request time that a part of the critical path takes by itself",
)];

/// One span on a critical path, with its self time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathSegment {
    /// The span's name.
    pub name: String,
    /// The span's id within the trace.
    pub span: u64,
    /// The span's time on the critical path, excluding its children.
    pub own: SimDuration,
}

/// Returns the spans of every trace whose root span has finished, by trace id.
#[must_use]
pub fn traces(record: &Record) -> BTreeMap<u64, Vec<&TraceSpan>> {
    let mut traces: BTreeMap<u64, Vec<&TraceSpan>> = BTreeMap::new();
    for span in &record.spans {
        traces.entry(span.trace).or_default().push(span);
    }
    traces.retain(|_, spans| spans.iter().any(|span| span.parent == 0));
    traces
}

/// Returns the critical path of one trace, from its end to its beginning.
#[must_use]
pub fn path(spans: &[&TraceSpan]) -> Vec<PathSegment> {
    let mut children: BTreeMap<u64, Vec<&TraceSpan>> = BTreeMap::new();
    for span in spans {
        children.entry(span.parent).or_default().push(span);
    }
    for list in children.values_mut() {
        list.sort_by_key(|span| std::cmp::Reverse((span.end, span.ok, span.begin)));
    }
    let mut segments = Vec::new();
    let Some(root) = spans.iter().find(|span| span.parent == 0) else { return segments };
    walk(root, root.end, &children, &mut segments, 0);
    segments
}

/// Appends the critical path through `span`, walking backwards from `until`.
fn walk(
    span: &TraceSpan,
    until: Time,
    children: &BTreeMap<u64, Vec<&TraceSpan>>,
    segments: &mut Vec<PathSegment>,
    depth: usize,
) {
    let (mut at, mut self_time) = (until, SimDuration::ZERO);
    // Limit the depth, so that a malformed trace with a cycle cannot recurse forever.
    let below = if depth < 200 { children.get(&span.span).map_or(&[][..], Vec::as_slice) } else { &[] };
    for child in below {
        if child.end > at || child.begin < span.begin || child.span == span.span {
            continue;
        }
        self_time = self_time.saturating_add(at.since(child.end));
        walk(child, child.end, children, segments, depth + 1);
        at = child.begin;
    }
    self_time = self_time.saturating_add(at.since(span.begin));
    segments.push(PathSegment { name: span.name.clone(), span: span.span, own: self_time });
}

/// Computes each span name's share of the total time on critical paths.
pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let mut shares: IndexMap<String, f64> = IndexMap::new();
    let mut whole = 0.0;
    for spans in traces(record).values() {
        for segment in path(spans) {
            whole += segment.own.0 as f64;
            *shares.entry(segment.name).or_default() += segment.own.0 as f64;
        }
    }
    for (name, time) in shares {
        if whole > 0.0 {
            metrics.insert(format!("critical_{name}_share"), time / whole);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Peer, Time, TraceSpan};

    use super::path;

    fn span(span: u64, parent: u64, begin: u64, end: u64) -> TraceSpan {
        let (begin, end, name) = (Time(begin), Time(end), format!("s{span}"));
        TraceSpan { trace: 1, span, parent, node: Peer::node(0), name, begin, end, ok: true }
    }

    fn check(spans: &[TraceSpan], expected: &[(u64, u64)]) {
        let list: Vec<&TraceSpan> = spans.iter().collect();
        let found: Vec<(u64, u64)> =
            path(&list).iter().map(|segment| (segment.span, segment.own.0)).collect();
        assert_eq!(found, expected);
        let whole: u64 = found.iter().map(|(_, self_time)| self_time).sum();
        assert_eq!(whole, spans[0].end.0 - spans[0].begin.0, "the pieces add up to the request");
    }

    #[test]
    fn the_last_of_parallel_calls_is_on_the_path() {
        let spans = [span(1, 0, 0, 100), span(2, 1, 10, 40), span(3, 1, 10, 90)];
        check(&spans, &[(3, 80), (1, 20)]);
    }

    #[test]
    fn calls_one_after_the_other_are_all_on_it() {
        let spans = [span(1, 0, 0, 100), span(2, 1, 10, 40), span(3, 1, 50, 90), span(4, 3, 60, 70)];
        check(&spans, &[(4, 10), (3, 30), (2, 30), (1, 30)]);
    }

    #[test]
    fn a_copy_given_up_at_the_answer_is_not_on_it() {
        let lost = TraceSpan { ok: false, ..span(3, 1, 20, 50) };
        check(&[span(1, 0, 0, 50), span(2, 1, 0, 50), lost], &[(2, 50), (1, 0)]);
    }

    #[test]
    fn a_copy_that_lost_is_not_on_it() {
        // The first attempt would have ended later, but was cancelled when the second replied.
        let spans = [span(1, 0, 0, 50), span(2, 1, 0, 50), span(3, 1, 20, 49), span(4, 2, 5, 80)];
        check(&spans, &[(2, 50), (1, 0)]);
    }
}
