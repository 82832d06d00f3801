//! Tracks each client's pending operations while a history file is parsed.

use crate::intern::Table;

/// Process numbers below this limit index a vector; higher ones use a hash table.
const DENSE_LIMIT: u32 = 4096;

/// The pending operations of all clients, by process number.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    dense: Vec<PendingOps>,
    sparse: Table<u32, PendingOps>,
}

/// The pending operations of one client, oldest first. There can be several only if the client runs overlapping
/// transactions.
#[derive(Debug, Default)]
pub(crate) struct PendingOps {
    first: Option<usize>,
    others: Vec<usize>,
    /// Whether the client has invoked any operation.
    has_begun: bool,
}

impl Clients {
    /// Returns the pending operations of a process.
    #[inline]
    pub(crate) fn of(&mut self, process: u32) -> &mut PendingOps {
        if process >= DENSE_LIMIT {
            return self.sparse.entry(process).or_default();
        }
        let index = process as usize;
        if index >= self.dense.len() {
            self.dense.resize_with(index + 1, PendingOps::default);
        }
        &mut self.dense[index]
    }
}

impl PendingOps {
    /// Returns the oldest pending operation.
    #[inline]
    pub(crate) fn first(&self) -> Option<usize> {
        self.first
    }

    /// Returns whether the client has ever invoked an operation.
    pub(crate) fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Returns whether more than one operation is pending.
    #[inline]
    pub(crate) fn is_several(&self) -> bool {
        !self.others.is_empty()
    }

    /// Iterates over the pending operations in invocation order.
    pub(crate) fn all(&self) -> impl Iterator<Item = usize> {
        self.first.into_iter().chain(self.others.iter().copied())
    }

    /// Adds a pending operation.
    #[inline]
    pub(crate) fn push(&mut self, operation: usize) {
        self.has_begun = true;
        match self.first {
            None => self.first = Some(operation),
            Some(_) => self.others.push(operation),
        }
    }

    /// Removes all pending operations.
    #[inline]
    pub(crate) fn clear(&mut self) {
        self.first = None;
        self.others.clear();
    }

    /// Removes an operation that has completed.
    #[inline]
    pub(crate) fn remove(&mut self, operation: usize) {
        if self.first != Some(operation) {
            self.others.retain(|&other| other != operation);
        } else if self.others.is_empty() {
            self.first = None;
        } else {
            self.first = Some(self.others.remove(0));
        }
    }
}
