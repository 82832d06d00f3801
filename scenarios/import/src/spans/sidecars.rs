//! Folds the spans of Istio's sidecars into the calls between their applications.
//!
//! A sidecar reports as a service of its own, but forwards only to its pod. Its time becomes a part of the call's `delay`.
//! A sidecar whose application has no spans stands for that application, and stays.

use std::collections::{BTreeMap, BTreeSet};

use super::{Kind, Name, Span, Spans};

impl Spans {
    /// Removes the sidecars' spans from `all`, which is sorted by trace and id. Returns their number.
    pub(crate) fn fold_sidecars(&mut self, all: &mut Vec<Span>) -> u64 {
        if self.processes.iter().all(|process| !process.is_sidecar) {
            return 0;
        }
        let mut in_front_of_spans = BTreeSet::new();
        for trace in all.chunk_by(|a, b| a.trace == b.trace) {
            let of_applications = trace.iter().filter(|span| !self.is_sidecar(span));
            let inbound =
                of_applications.filter_map(|span| parent(trace, span)).filter(|span| self.is_inbound(span));
            in_front_of_spans.extend(inbound.map(|span| self.service(span)));
        }
        let mut kept = Vec::with_capacity(all.len());
        for trace in all.chunk_by(|a, b| a.trace == b.trace) {
            self.fold_trace(trace, &in_front_of_spans, &mut kept);
        }
        (std::mem::replace(all, kept).len() - all.len()) as u64
    }

    fn fold_trace(&mut self, trace: &[Span], in_front_of_spans: &BTreeSet<Name>, kept: &mut Vec<Span>) {
        let parents: BTreeSet<u64> = trace.iter().map(|span| span.parent).collect();
        let of_applications: BTreeSet<u64> =
            trace.iter().filter(|span| !self.is_sidecar(span)).map(|span| span.parent).collect();
        let application = |spans: &Spans, span: &Span| {
            parent(trace, span).filter(|above| !spans.is_sidecar(above)).copied()
        };
        let is_folded = |span: &&Span| match span.kind {
            _ if !self.is_sidecar(span) || by_id(trace, span.id).is_none() => false,
            Kind::Client => application(self, span).is_some_and(|above| above.kind.sends()),
            // Without a span below it, the request has not reached the application. Its caller's span shows that.
            Kind::Server if !parents.contains(&span.id) => {
                span.parent != 0 && in_front_of_spans.contains(&self.service(span))
            }
            Kind::Server => of_applications.contains(&span.id),
            _ => false,
        };
        let folded: BTreeMap<u64, &Span> =
            trace.iter().filter(is_folded).map(|span| (span.id, span)).collect();
        for mut span in trace.iter().copied().filter(|span| !folded.contains_key(&span.id)) {
            if let Some(above) =
                application(self, &span).filter(|_| self.is_sidecar(&span) && span.kind == Kind::Client)
            {
                // The application has no span of its own for this call.
                span.process = above.process;
            }
            // A call passes two sidecars.
            for _ in 0..2 {
                let Some(sidecar) = folded.get(&span.parent) else { break };
                span.parent = sidecar.parent;
                span.sampling = if span.sampling == 0 { sidecar.sampling } else { span.sampling };
                if sidecar.kind == Kind::Server {
                    span.process = self.completed_by(span.process, sidecar.process);
                }
            }
            kept.push(span);
        }
    }

    /// Returns an application's process with the instance and the version that only its sidecar states.
    fn completed_by(&mut self, own: u32, sidecar: u32) -> u32 {
        let (own, sidecar) = (self.processes[own as usize], self.processes[sidecar as usize]);
        self.process(own.or(sidecar))
    }

    fn is_sidecar(&self, span: &Span) -> bool {
        self.processes[span.process as usize].is_sidecar
    }

    fn is_inbound(&self, span: &Span) -> bool {
        self.is_sidecar(span) && span.kind == Kind::Server
    }

    fn service(&self, span: &Span) -> Name {
        self.processes[span.process as usize].service
    }
}

/// Returns the span with this id, unless a client and a server share it.
fn by_id(trace: &[Span], id: u64) -> Option<&Span> {
    let same =
        &trace[trace.partition_point(|span| span.id < id)..trace.partition_point(|span| span.id <= id)];
    same.first().filter(|first| same.last().is_some_and(|last| last.kind == first.kind))
}

fn parent<'t>(trace: &'t [Span], span: &Span) -> Option<&'t Span> {
    by_id(trace, span.parent).filter(|_| span.parent != 0)
}
