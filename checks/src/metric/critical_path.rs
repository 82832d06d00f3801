//! Critical-path analysis of request traces.
//!
//! The path is found backwards from a span's end. It takes the child that ended last, then the last child that ended
//! before that child began, and so on. On a tie, the successful child wins, because its success cancelled the other.
//! Time that no child covers is the span's self time.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim_core::collections::FxIndexMap;
use sim_core::records::Record;
use sim_core::{SimDuration, TraceSpan};

use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;

const SHARE: Quantity = Quantity::new(Kind::Calls, Unit::Share);

/// Descriptors of the metrics that this module computes.
pub(crate) const METRICS: &[Declared] = &[SHARE.neutral(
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
    by_trace(&record.spans)
}

pub(crate) fn by_trace(spans: &[TraceSpan]) -> BTreeMap<u64, Vec<&TraceSpan>> {
    let mut traces: BTreeMap<u64, Vec<&TraceSpan>> = BTreeMap::new();
    for span in spans {
        traces.entry(span.trace).or_default().push(span);
    }
    traces.retain(|_, spans| spans.iter().any(|span| span.parent == 0));
    traces
}

/// Returns the critical path of one trace, from its end to its beginning.
#[must_use]
pub fn path(spans: &[&TraceSpan]) -> Vec<PathSegment> {
    let mut segments = Vec::new();
    visit_path(&mut spans.to_vec(), &mut |span, own| {
        segments.push(PathSegment { name: span.name.clone(), span: span.span, own });
    });
    segments
}

/// Calls `visit` with each span on the critical path of a trace and its self time. Reorders `spans`.
fn visit_path<'a>(spans: &mut [&'a TraceSpan], visit: &mut impl FnMut(&'a TraceSpan, SimDuration)) {
    let Some(&root) = spans.iter().find(|span| span.parent == 0) else { return };
    spans.sort_by_key(|span| (span.parent, Reverse((span.end, span.ok, span.begin))));
    walk(root, spans, visit, 0);
}

/// Visits the critical path through `span`, walking backwards from its end. `spans` is sorted by parent, and siblings
/// by descending end.
fn walk<'a>(
    span: &'a TraceSpan,
    spans: &[&'a TraceSpan],
    visit: &mut impl FnMut(&'a TraceSpan, SimDuration),
    depth: usize,
) {
    let (mut at, mut self_time) = (span.end, SimDuration::ZERO);
    let first_child = spans.partition_point(|other| other.parent < span.span);
    // Limit the depth, so that a malformed trace with a cycle cannot recurse forever.
    for child in spans[first_child..].iter().take_while(|child| child.parent == span.span && depth < 200) {
        if child.end > at || child.begin < span.begin || child.span == span.span {
            continue;
        }
        self_time = self_time.saturating_add(at.since(child.end));
        walk(child, spans, visit, depth + 1);
        at = child.begin;
    }
    visit(span, self_time.saturating_add(at.since(span.begin)));
}

/// Computes each span name's share of the total time on critical paths.
pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let mut shares: FxIndexMap<&str, f64> = FxIndexMap::default();
    let mut whole = 0.0;
    for spans in traces(record).values_mut() {
        visit_path(spans, &mut |span, own| {
            whole += own.0 as f64;
            *shares.entry(&span.name).or_default() += own.0 as f64;
        });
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
