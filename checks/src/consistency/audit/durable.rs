//! Checks that the stores still have the writes of successful operations at the end of the run.
//!
//! A store with a log shows every lost write. In other stores, and for a write that a cache may have merged with others, a
//! later write of the same key hides the loss.

use sim_core::records::audit::{Fact, FactKind, Subject};
use sim_core::{SimDuration, Time};

use super::{Operation, Trail, inflected, late, nothing, too_short};
use crate::intern::Table;
use crate::verdict::{DetailedVerdict, pass};

/// The final contents of a store.
struct Contents {
    store: Subject,
    /// Whether `versions` includes the overwritten ones.
    has_log: bool,
    /// The versions of each key, the latest request first.
    versions: Table<u64, Vec<u64>>,
}

impl Trail<'_> {
    /// Checks the operations that succeeded at least `after` before the run ended.
    #[must_use]
    pub fn check_durable(&self, after: SimDuration) -> DetailedVerdict {
        if self.contract.stores.is_empty() {
            return nothing("the graph has no database; add one to `stores`, and a `Call` to it");
        }
        let (mut kept, mut pending, mut unlisted, mut any_write) = (0, 0, None, false);
        // A deferred write can stand for all earlier changes of its key.
        let busy = self.operations.values().filter(|operation| self.is_pending(operation.request));
        let busy_keys: Table<u64, ()> = busy.map(|operation| (operation.key(), ())).collect();
        for name in &self.contract.stores {
            let writes: Vec<&Operation<'_>> =
                self.operations.values().filter(|op| self.owes_write(op, name)).collect();
            any_write |= !writes.is_empty();
            let due: Vec<&Operation<'_>> =
                writes.into_iter().filter(|op| self.is_due(op.ended(), after)).collect();
            let Some(contents) = self.contents(Subject::named(name)) else {
                unlisted = unlisted.or((!due.is_empty()).then_some(name));
                continue;
            };
            let may_arrive = |op: &&Operation<'_>| match self.was_stored(op, contents.store) {
                true => self.is_pending(op.request),
                false => busy_keys.contains_key(&op.key()),
            };
            let (waiting, lost): (Vec<_>, Vec<_>) =
                due.iter().copied().filter(|op| self.is_missing(op, &contents)).partition(may_arrive);
            if let Some(first) = lost.first() {
                return self.explain_loss(first, lost.len(), name, &contents);
            }
            (kept, pending) = (kept + due.len(), pending + waiting.len());
        }
        match unlisted {
            Some(name) => nothing(&format!(
                "the contents of {name} are unknown at the end; all of its nodes must be up and idle, so end every fault, \
                 and choose a `run.drain` that ends between the runs of periodic jobs"
            )),
            None if pending > 0 => late(pending, after),
            None if !any_write && self.contract.operations.iter().any(|owes| !owes.writes.is_empty()) => {
                nothing("no operation that writes to a database succeeded")
            }
            None if !any_write => {
                nothing("no successful operation wrote to a database; add a `Call` with the route `write`")
            }
            None if kept == 0 => too_short("write", after),
            None => pass(format!(
                "none of {} is lost",
                inflected(kept, "acknowledged write", "acknowledged writes")
            )),
        }
    }

    /// Returns whether an operation succeeded, and its client may rely on its write to the store.
    pub(super) fn owes_write(&self, operation: &Operation<'_>, store: &str) -> bool {
        let Operation { request, entry, owes, .. } = *operation;
        let mut stored = self.find(request, FactKind::WriteStored, Subject::named(store));
        entry.is_ok()
            && (owes.writes.iter().any(|name| name == store)
                || stored.any(|found| found.at <= entry.completed))
    }

    fn was_stored(&self, operation: &Operation<'_>, store: Subject) -> bool {
        self.find(operation.request, FactKind::WriteStored, store).next().is_some()
    }

    /// Returns the final contents of a store, if the model could list them.
    fn contents(&self, store: Subject) -> Option<Contents> {
        let is_listed = |kind| self.find(Fact::NONE, kind, store).next().is_some();
        let has_log = is_listed(FactKind::LogListed);
        let mut versions: Table<u64, Vec<u64>> = Table::default();
        for found in self.facts.keys().rev().flat_map(|request| self.find(*request, FactKind::Kept, store)) {
            versions.entry(found.fact.detail).or_default().push(found.fact.request);
        }
        (has_log || is_listed(FactKind::ValuesListed)).then_some(Contents { store, has_log, versions })
    }

    /// Returns whether the store has neither the operation's write nor one that may have replaced it.
    fn is_missing(&self, operation: &Operation<'_>, contents: &Contents) -> bool {
        let store = contents.store;
        if contents.has_log && (!self.contract.merges_writes || self.was_stored(operation, store)) {
            return self.find(operation.request, FactKind::Kept, store).next().is_none();
        }
        let mut versions = contents.versions.get(&operation.key()).into_iter().flatten();
        versions.all(|version| self.is_older(*version, Time::NEVER, operation, store))
    }

    fn explain_loss(
        &self,
        first: &Operation<'_>,
        count: usize,
        name: &str,
        contents: &Contents,
    ) -> DetailedVerdict {
        let Contents { store, has_log, versions } = contents;
        let was_stored = self.was_stored(first, *store);
        let fate = if was_stored { "which it had acknowledged" } else { "which never arrived" };
        let count = inflected(count, "write of a successful operation", "writes of successful operations");
        let headline = format!("{name} lacks {count}, such as {}, {fate}", self.describe(first.request));
        let mut story =
            self.story(first.request, |fact| fact.kind != FactKind::WriteStored || fact.subject == *store);
        story.push(match versions.get(&first.key()).and_then(|versions| versions.first()) {
            _ if *has_log && was_stored => format!("At the end, the log of {name} lacks the write."),
            version => {
                let version = self.describe_version(version.copied().unwrap_or(Fact::NONE));
                format!("At the end, {name} has {version} for the key, and no work remains.")
            }
        });
        self.fail("lost write", headline, story, &[first.request])
    }
}
