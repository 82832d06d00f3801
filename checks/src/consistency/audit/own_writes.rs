//! Checks that a session reads its own writes, through whatever caches and replicas lie on the way.
//!
//! Retries and hedges read several times, and only one result reaches the client. A read is therefore stale only if all
//! versions that its request got from the store are.

use sim_core::records::audit::{FactKind, RecordedFact, Subject};

use super::{Operation, Trail, inflected, nothing};
use crate::consistency::weak::sessions::Guarantee;
use crate::intern::Table;
use crate::verdict::{DetailedVerdict, pass};

/// A read that missed an earlier write of its session.
struct StaleRead<'t, 'r> {
    write: &'t Operation<'r>,
    read: &'t Operation<'r>,
    seen: &'t RecordedFact,
    store: &'t str,
}

impl Trail<'_> {
    /// Checks every successful read that follows a successful write of the same key by the same process.
    #[must_use]
    pub fn check_own_writes(&self) -> DetailedVerdict {
        if self.contract.operations.iter().all(|owes| owes.reads.is_empty()) {
            return nothing(
                "no operation reads a database; add one to `stores`, and a `Call` with the route `read`",
            );
        }
        let (mut judged, mut stale) = (0, Vec::new());
        for name in &self.contract.stores {
            let store = Subject::named(name);
            // A process runs one operation at a time, so its earlier operations have completed.
            let mut latest: Table<(u32, u64), &Operation<'_>> = Table::default();
            for operation in self.operations.values().filter(|operation| operation.entry.is_ok()) {
                let session = (operation.entry.process, operation.key());
                let seen = self.versions_seen(operation, name);
                if let (Some(write), Some(last)) = (latest.get(&session), seen.last()) {
                    judged += 1;
                    if seen.iter().all(|seen| self.is_older(seen.fact.detail, seen.at, write, store)) {
                        stale.push(StaleRead { write, read: operation, seen: last, store: name });
                    }
                }
                if self.owes_write(operation, name) {
                    latest.insert(session, operation);
                }
            }
        }
        match stale.iter().min_by_key(|stale| stale.read.index) {
            Some(first) => self.explain_stale_read(first, stale.len(), judged),
            None if judged == 0 => nothing(
                "no session read a key that it had written; let one group of clients both write and read, with few `keys`",
            ),
            None => {
                pass(format!("none of {} missed a write of its session", inflected(judged, "read", "reads")))
            }
        }
    }

    /// Returns the reads of a store from which an operation's reply may come. A degraded reply promises nothing.
    fn versions_seen(&self, operation: &Operation<'_>, name: &String) -> Vec<&RecordedFact> {
        let Operation { request, entry, owes, .. } = *operation;
        if !owes.reads.contains(name) || entry.is_degraded() {
            return Vec::new();
        }
        let store = Subject::named(name);
        // A refresh names no store. Its value is a version of this one only if its request uses the store.
        let uses_store = |refresher: u64| {
            self.operations.get(&refresher).is_some_and(|operation| operation.owes.writes.contains(name))
                || self.of(refresher).iter().any(|found| found.fact.subject == store)
        };
        let is_read = |found: &&RecordedFact| {
            matches!(found.fact.kind, FactKind::Read | FactKind::ReadCached)
                && (found.fact.subject == store
                    || found.fact.subject == Subject::default() && uses_store(found.fact.detail))
                && found.at <= entry.completed
        };
        self.of(request).iter().filter(is_read).collect()
    }

    fn explain_stale_read(&self, first: &StaleRead<'_, '_>, count: usize, judged: usize) -> DetailedVerdict {
        let StaleRead { write, read, seen, store } = *first;
        let node = self.record.name_of(seen.node);
        let source =
            if seen.fact.kind == FactKind::ReadCached { format!("the cache of {node}") } else { node };
        let (version, reader) = (self.describe_version(seen.fact.detail), self.describe(read.request));
        let headline = format!(
            "{count} of {judged} reads missed a write of their own session, such as {reader}, which read from {source}"
        );
        let mut story = vec![format!(
            "Process {} wrote to {store} with {}.",
            write.entry.process,
            self.describe(write.request)
        )];
        story.extend(self.story(write.request, |fact| fact.kind == FactKind::WriteStored));
        story.push(format!("The same process then invoked {reader}."));
        story.push(format!("At {}, {source} returned {version}.", seen.at));
        self.fail(&Guarantee::ReadYourWrites.anomaly(), headline, story, &[write.request, read.request])
    }
}
