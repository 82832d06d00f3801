//! Deduplication of retried writes, so that a write retried through another coordinator takes effect once. It applies
//! only under [`super::versions::Versions::Numbered`], whose registers are linearizable.
//!
//! For each client process and key, a replica stores the latest write, that write's latest attempt, and whether any
//! attempt arrived. A retry first queries all replicas, and each replica promises to reject earlier attempts. There are
//! three outcomes:
//!
//! - An earlier attempt reached some replica. The value read contains that write or a newer one, so the retry only
//!   writes that value back.
//! - No earlier attempt reached any replica. None ever will, so the retry writes.
//! - An unresponsive replica may have an earlier attempt. Deciding this requires consensus, so the retry fails.
//!
//! A retry skips the query if all earlier attempts were rejected, because they had no effect. Not modelled: attempts
//! seen only by a permanently removed node.

use std::collections::BTreeMap;

use super::versions::Object;

/// Identifier of one attempt at a client's write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    /// Client process; each process runs one operation at a time.
    pub process: u32,
    /// Sequence number of the operation within its process.
    pub serial: u32,
    /// Attempt number, starting at 1.
    pub number: u32,
}

/// A replica's record of a client process's latest write to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LatestAttempt {
    /// Highest attempt that the replica has seen.
    pub(super) attempt: Attempt,
    /// Whether this attempt or an earlier attempt at the same write was applied here.
    pub(super) arrived: bool,
}

/// A replica's deduplication table, keyed by object and client process.
#[derive(Clone, Debug, Default)]
pub(super) struct DedupTable(BTreeMap<(Object, u32), LatestAttempt>);

impl DedupTable {
    /// Restores an entry from disk.
    pub(super) fn restore(&mut self, object: Object, latest: LatestAttempt) {
        self.0.insert((object, latest.attempt.process), latest);
    }

    /// Records that a replica has seen `attempt`: its write if `arrives` is true, otherwise its query for earlier
    /// attempts. Returns the updated entry, or `None` if a later attempt has superseded `attempt`.
    pub(super) fn observe(
        &mut self,
        object: Object,
        attempt: Attempt,
        arrives: bool,
    ) -> Option<LatestAttempt> {
        let key = (object, attempt.process);
        let known = self.0.get(&key).copied();
        let order = |attempt: Attempt| (attempt.serial, attempt.number);
        if known.is_some_and(|known| order(known.attempt) > order(attempt)) {
            return None;
        }
        let before = known.is_some_and(|known| known.attempt.serial == attempt.serial && known.arrived);
        let latest = LatestAttempt { attempt, arrived: arrives || before };
        self.0.insert(key, latest);
        Some(latest)
    }
}

#[cfg(test)]
mod tests {
    use super::{Attempt, DedupTable};

    #[test]
    fn a_later_attempt_learns_of_earlier_ones_and_keeps_them_out() {
        let mut attempts = DedupTable::default();
        let attempt = |serial, number| Attempt { process: 7, serial, number };
        let mut hear = |serial, number, arrives| {
            attempts.observe(None, attempt(serial, number), arrives).map(|latest| latest.arrived)
        };
        assert_eq!(hear(1, 2, false), Some(false), "no trace of the first");
        assert_eq!(hear(1, 1, true), None, "which comes too late");
        assert_eq!(hear(1, 2, true), Some(true));
        assert_eq!(hear(1, 3, false), Some(true), "the second arrived");
        assert_eq!(hear(2, 1, true), Some(true));
        assert_eq!(hear(3, 2, false), Some(false), "of this operation nothing did");
        assert_eq!(hear(2, 1, true), None);
    }
}
