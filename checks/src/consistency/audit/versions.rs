//! The order of the versions of a key in a store. A version is the request that wrote it.
//!
//! A request can write several times, because of retries, and an attempt without a reply may take effect at any later
//! time. A version is therefore older than a write only if all of its attempts ended before that write began.

use sim_core::Time;
use sim_core::records::audit::{Fact, FactKind, RecordedFact, Subject};

use super::{Operation, Trail};

impl Trail<'_> {
    /// Returns a request's facts about its writes to `store` and to caches.
    fn writes(&self, request: u64, store: Subject) -> impl Iterator<Item = &RecordedFact> {
        self.of(request).iter().filter(move |found| match found.fact.kind {
            FactKind::WriteBegan | FactKind::WriteStored | FactKind::WriteRefused => {
                found.fact.subject == store
            }
            kind => kind == FactKind::WriteCached,
        })
    }

    /// Returns whether `version`, as seen at `seen`, is certainly older than the version of the operation `write`.
    pub(super) fn is_older(&self, version: u64, seen: Time, write: &Operation<'_>, store: Subject) -> bool {
        if version == Fact::NONE || version == write.request {
            return version == Fact::NONE;
        }
        // A write that is deferred until after the reply counts from the invocation.
        let first = self.writes(write.request, store).next().map(|found| found.at);
        let began = first.filter(|at| *at <= write.entry.completed).unwrap_or(write.entry.invoked);
        let (mut open, mut last) = (0_i64, None);
        for found in self.writes(version, store).take_while(|found| found.at <= seen) {
            open += match found.fact.kind {
                FactKind::WriteBegan => 1,
                FactKind::WriteCached => 0,
                _ => -1,
            };
            last = Some(found.at);
        }
        open == 0 && last.is_some_and(|last| last < began)
    }

    /// Names a version in a story.
    pub(super) fn describe_version(&self, version: u64) -> String {
        match version {
            Fact::NONE => "no value".into(),
            request => format!("the older value from {}", self.describe(request)),
        }
    }
}
