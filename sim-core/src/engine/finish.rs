//! The end of a run: closes pending operations and returns the record.

use crate::engine::erased::AnyObserver;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::{Core, World};
use crate::records::history::{Outcome, Reason};
use crate::records::{MarkSpan, Record};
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
        self.core.finish()
    }
}

impl Core {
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
