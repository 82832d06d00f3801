//! The parent and the children of each span of one trace.

use std::collections::{BTreeMap, BTreeSet};

use super::{NONE, TraceCounts};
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
    pub(super) fn build(&mut self, trace: &[Span], store: &Spans, counts: &mut TraceCounts) {
        self.spans.clear();
        self.spans.extend(trace.iter().filter(|span| span.has_times()));
        let timed = self.spans.len();
        self.spans.dedup_by(|copy, kept| {
            let is_copy = (copy.id, copy.kind, copy.start, copy.process)
                == (kept.id, kept.kind, kept.start, kept.process);
            kept.status = if is_copy { kept.status.max(copy.status) } else { kept.status };
            is_copy
        });
        counts.spans += trace.len() as u64;
        counts.duplicates += (timed - self.spans.len()) as u64;
        for late in trace.iter().filter(|span| !span.has_times()) {
            *if self.merge(late, store) { &mut counts.late_records } else { &mut counts.no_duration } += 1;
        }
        if self.spans.iter().any(|span| span.kind == Kind::Poll) {
            counts.polls += self.resolve_polls(store);
        }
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

    /// Adds a record without times to the span with its id. Zipkin's tracers send such data "after the fact"
    /// (`timestamp` in `zipkin2-api.yaml`, openzipkin/zipkin-api 069ec8d1c7). Returns false if there is no such span.
    fn merge(&mut self, late: &Span, store: &Spans) -> bool {
        let service = |span: &Span| store.processes[span.process as usize].service;
        let first = self.spans.partition_point(|span| span.id < late.id);
        let twins = self.spans[first..].iter_mut().take_while(|span| span.id == late.id).take(64);
        let own = twins.filter(|span| service(late) == 0 || service(span) == service(late));
        let Some(span) = own.min_by_key(|span| span.kind != late.kind) else { return false };
        span.status = span.status.max(late.status);
        for (known, later) in [(&mut span.name, late.name), (&mut span.peer, late.peer)] {
            *known = if *known == 0 { later } else { *known };
        }
        true
    }

    /// Removes the spans that only fetch messages, and returns their number. A poll within a request is its own time,
    /// and one with other spans below it handles the message.
    fn resolve_polls(&mut self, store: &Spans) -> u64 {
        let service = |span: &Span| store.processes[span.process as usize].service;
        let by_id: BTreeMap<u64, Span> = self.spans.iter().map(|span| (span.id, *span)).collect();
        let parents: BTreeSet<u64> = self.spans.iter().map(|span| span.parent).collect();
        let consumers = self.spans.iter().filter(|span| span.kind == Kind::Consumer);
        let of_consumers: BTreeSet<u64> = consumers.map(|span| span.parent).collect();
        let mut removed = BTreeMap::new();
        for poll in self.spans.iter_mut().filter(|span| span.kind == Kind::Poll) {
            let parent = by_id.get(&poll.parent);
            if of_consumers.contains(&poll.id) || (parent.is_none() && !parents.contains(&poll.id)) {
                removed.insert(poll.id, poll.parent);
            } else {
                let is_within =
                    parent.is_some_and(|parent| service(parent) == service(poll) && !parent.kind.sends());
                poll.kind = if is_within { Kind::Internal } else { Kind::Consumer };
            }
        }
        let before = self.spans.len();
        self.spans.retain(|span| span.kind != Kind::Poll);
        self.spans
            .iter_mut()
            .for_each(|span| span.parent = *removed.get(&span.parent).unwrap_or(&span.parent));
        (before - self.spans.len()) as u64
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
