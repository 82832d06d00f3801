//! The versions of each register, and the transactions that read and wrote them.

use sim_core::Value;

use super::Log;
use super::log::Rows;
use crate::intern::Table;

/// One value of one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Version {
    pub key: u32,
    /// The aborted transaction that wrote this value, or `NONE`.
    pub aborted: u32,
    /// The transaction that wrote this value and then overwrote it, or `NONE`.
    pub intermediate: u32,
}

/// How one transaction that may have committed accessed one key: what it read before writing the key, and what it wrote
/// last.
#[derive(Clone, Copy, Debug)]
pub(super) struct External {
    pub txn: u32,
    pub key: u32,
    /// The version read before any write of the key. Set only for committed transactions.
    pub read: Option<u32>,
    /// The last version that the transaction wrote.
    pub wrote: Option<u32>,
}

/// The versions, readers and writers of all registers in a history.
pub(super) struct Registers<'l> {
    pub log: &'l Log<'l>,
    pub versions: Table<(u32, &'l Value), Version>,
    pub external: Vec<External>,
    /// For each version, the committed transactions that wrote it as their last write of the key.
    pub writers: Rows,
    pub readers: Rows,
    /// Pairs of versions `(earlier, later)` whose order is known.
    pub pairs: Vec<(u32, u32)>,
}

impl<'l> Registers<'l> {
    /// Returns the ID of the initial version of `version`'s key. An initial version has the same ID as its key.
    pub fn initial(&self, version: u32) -> u32 {
        self.versions[version as usize].key
    }

    pub fn is_initial(&self, version: u32) -> bool {
        (version as usize) < self.log.keys.len()
    }

    pub fn value(&self, version: u32) -> &'l Value {
        self.versions.get_index(version as usize).expect("a number of this table").0.1
    }
}
