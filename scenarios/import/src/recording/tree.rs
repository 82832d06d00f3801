//! The parent and the children of each span of one trace.

use super::NONE;
use crate::spans::{Kind, Name, Span, Spans};

/// A trace. It is reused for the next one, to save allocations.
#[derive(Default)]
pub(super) struct Tree {
    /// The spans without duplicates, in the order of their ids.
    pub(super) spans: Vec<Span>,
    pub(super) services: Vec<Name>,
    /// Index of each span's parent, or `NONE`.
    pub(super) parents: Vec<u32>,
    /// Indexes of the spans, in the order of their parents and then of their starts.
    by_parent: Vec<u32>,
}

impl Tree {
    /// Links a trace's spans, which are sorted by id and kind.
    pub(super) fn build(&mut self, trace: &[Span], store: &Spans) {
        self.spans.clear();
        self.spans.extend_from_slice(trace);
        self.spans.dedup_by_key(|span| (span.id, span.kind, span.start, span.process));
        self.services.clear();
        self.services.extend(self.spans.iter().map(|span| store.processes[span.process as usize].service));
        self.parents.clear();
        for index in 0..self.spans.len() {
            self.parents
                .push(self.find_parent(index).filter(|parent| *parent != index).map_or(NONE, |at| at as u32));
        }
        self.by_parent.clear();
        self.by_parent.extend(0..self.spans.len() as u32);
        let (parents, spans) = (&self.parents, &self.spans);
        self.by_parent
            .sort_unstable_by_key(|index| (parents[*index as usize], spans[*index as usize].start, *index));
    }

    /// In Zipkin, a server's span can share its id with the client's span, which is then its parent.
    fn find_parent(&self, index: usize) -> Option<usize> {
        let span = &self.spans[index];
        let with_id = |id: u64| {
            self.spans.partition_point(|other| other.id < id)
                ..self.spans.partition_point(|other| other.id <= id)
        };
        let twin =
            with_id(span.id).next().filter(|twin| span.kind.receives() && self.spans[*twin].kind.sends());
        let fitness = |other: &usize| {
            let parent = &self.spans[*other];
            (
                parent.process == span.process,
                self.services[*other] == self.services[index],
                parent.kind == Kind::Server,
            )
        };
        twin.or_else(|| with_id(span.parent).take(64).max_by_key(fitness).filter(|_| span.parent != 0))
    }

    /// Returns the children of a span, or with `NONE` the spans without a parent.
    pub(super) fn children(&self, parent: u32) -> &[u32] {
        let parent_of = |index: &u32| self.parents[*index as usize];
        let first = self.by_parent.partition_point(|index| parent_of(index) < parent);
        &self.by_parent[first..self.by_parent.partition_point(|index| parent_of(index) <= parent)]
    }

    pub(super) fn span(&self, index: u32) -> &Span {
        &self.spans[index as usize]
    }

    pub(super) fn service(&self, index: u32) -> Name {
        self.services[index as usize]
    }

    /// Returns whether a span begins a request of its own, and is not a part of its parent's.
    pub(super) fn begins_request(&self, index: u32) -> bool {
        let parent = self.parents[index as usize];
        parent == NONE
            || self.service(parent) != self.service(index)
            || (self.span(index).kind.receives() && self.span(parent).kind.sends())
    }
}
