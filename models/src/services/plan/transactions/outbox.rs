//! The outbox table of a database (Richardson's transactional outbox).
//!
//! A row exists from the moment when the database acknowledges its write. The table is not replicated: a failover that
//! loses the write keeps the row.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Time;

/// An item for a periodic job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) struct Row {
    /// Position in the outbox, in the order of insertion.
    pub(in crate::services) id: u64,
    pub(in crate::services) request: u64,
    pub(in crate::services) key: u64,
}

#[derive(Debug, Default)]
pub(in crate::services) struct Outbox {
    /// Each row, with the time of its insertion.
    rows: BTreeMap<u64, (Row, Time)>,
    /// The requests that ever had a row. As a primary key would, they keep a retry from adding a second one.
    requests: BTreeSet<u64>,
}

/// Returns the name of the effect that an `Outbox` step has in `store`.
pub(in crate::services) fn effect_name(store: &str) -> String {
    format!("{store} row")
}

impl Outbox {
    /// Adds a request's row. Returns `false` if the request has had one before.
    pub(in crate::services) fn insert(&mut self, request: u64, key: u64, now: Time) -> bool {
        let id = self.requests.len() as u64;
        self.requests.insert(request) && self.rows.insert(id, (Row { id, request, key }, now)).is_none()
    }

    /// Returns the rows, oldest first.
    pub(in crate::services) fn rows(&self) -> impl ExactSizeIterator<Item = Row> {
        self.rows.values().map(|(row, _)| *row)
    }

    pub(in crate::services) fn insertion_times(&self) -> impl ExactSizeIterator<Item = Time> {
        self.rows.values().map(|(_, inserted)| *inserted)
    }

    /// Removes a row, and returns the time of its insertion.
    pub(in crate::services) fn delete(&mut self, id: u64) -> Option<Time> {
        self.rows.remove(&id).map(|(_, inserted)| inserted)
    }
}
