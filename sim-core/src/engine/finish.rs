//! The end of a run: closes pending operations and returns the record.

use std::collections::BTreeSet;

use crate::engine::erased::{AnyObserver, Injector};
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::{Core, World};
use crate::records::history::{Outcome, Reason};
use crate::records::{MarkSpan, Measure, Record};
use crate::types::peer::Peer;
use crate::types::time::Time;

impl<N: EngineNode> World<N> {
    /// Returns the time at which the run is scheduled to end.
    #[must_use]
    pub fn end(&self) -> Time {
        self.core.end
    }

    /// Returns the record so far. It has the faults and the changes of processes, but no totals yet.
    #[must_use]
    pub fn record_so_far(&self) -> &Record {
        &self.core.record
    }

    /// Runs to the scheduled end without an observer and returns the record. To use an observer, call [`World::run`].
    #[must_use]
    pub fn run_to_record(mut self) -> Record {
        // Without an observer, only a resource limit can stop the run early, and the record reports that.
        let _ = self.run(self.core.end, &mut ());
        self.into_record()
    }

    /// Ends the run and returns its record. A pending operation gets an unknown outcome if it may have taken effect,
    /// and fails otherwise.
    #[must_use]
    pub fn into_record(mut self) -> Record {
        self.injector(&mut AnyObserver::none()).mark_unnoticed_faults();
        self.injector(&mut AnyObserver::none()).collect_all_last_samples();
        self.core.finish()
    }
}

impl Injector<'_> {
    /// Keeps the samples that a node has not recorded when its process or the run ends.
    pub(super) fn collect_last_samples(&mut self, node: Peer, is_run_end: bool) {
        let Some(samples) = self.slots.take_last_samples(node, self.core.now, is_run_end) else { return };
        let at = self.core.now + samples.due_in;
        let measures = samples.values.into_iter().map(|(name, value)| (name, Measure { at, node, value }));
        self.core.counts.last_samples.extend(measures);
    }

    fn collect_all_last_samples(&mut self) {
        for node in self.core.nodes() {
            self.collect_last_samples(node, true);
        }
    }
}

impl Core {
    /// Adds the nodes' last samples to their measures, which stay in time order.
    fn merge_last_samples(&mut self) {
        let mut unsorted = BTreeSet::new();
        for (name, sample) in std::mem::take(&mut self.counts.last_samples) {
            let (series, at) = (self.counts.measures.entry(name), sample.at.min(self.now));
            if series.last().is_some_and(|last| last.at > at) {
                unsorted.insert(name);
            }
            series.push(Measure { at, ..sample });
        }
        for name in unsorted {
            self.counts.measures.entry(name).sort_by_key(|sample| sample.at);
        }
    }

    fn finish(&mut self) -> Record {
        for op in self.clients.pending() {
            let maybe_applied = op.may_have_applied();
            let reason = Reason::EndOfRun;
            let entry = &mut self.record.history.entries[op.entry];
            entry.outcome = if maybe_applied { Outcome::Unknown(reason) } else { Outcome::Failed(reason) };
            if !maybe_applied {
                let index = self.counts.history_events;
                self.counts.history_events += 1;
                (entry.completed, entry.completed_index) = (self.now, index);
            }
        }
        self.merge_last_samples();
        let mut record = std::mem::take(&mut self.record);
        record.measures.extend(std::mem::take(&mut self.counts.measures).into_owned());
        self.record_overrides(&mut record);
        record.set_groups(&self.plan.names.groups);
        record.managed_nodes = self.node_traits.managed_nodes;
        record.lasting_nodes = self.node_traits.lasting_nodes;
        record.ended = self.now;
        record.events = self.counts.events;
        record.fingerprint = self.counts.fingerprint;
        record.network = self.network.counts;
        for (mark, tally) in std::mem::take(&mut self.counts.marks).into_owned() {
            record
                .marks
                .insert(mark.clone(), tally.elsewhere + tally.at_nodes.map_or(0, |(count, ..)| count));
            let span = |(count, first, last)| MarkSpan { mark, count, first, last, action: None };
            record.mark_spans.extend(tally.at_nodes.map(span));
        }
        record
    }
}
