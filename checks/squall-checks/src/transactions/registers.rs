//! The versions of each register, and the transactions that read and wrote them.

use sim_core::value::Value;

use super::Log;
use super::log::Rows;
use crate::intern::Table;

/// One value of one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Version {
    pub key: u32,
    /// The failed transaction that wrote it.
    pub aborted: u32,
    /// The transaction that wrote it and then another.
    pub intermediate: u32,
}

/// What a transaction that may have happened shows of one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct External {
    pub txn: u32,
    pub key: u32,
    /// The version it read from others; only if it ended ok.
    pub read: Option<u32>,
    /// The version it left.
    pub wrote: Option<u32>,
}

/// Everything about the registers of a history.
pub(super) struct Registers<'l> {
    pub log: &'l Log<'l>,
    pub versions: Table<(u32, &'l Value), Version>,
    pub external: Vec<External>,
    /// The ok transactions that left each version, and that read it.
    pub writers: Rows,
    pub readers: Rows,
    /// The pairs of versions whose order is known.
    pub pairs: Vec<(u32, u32)>,
}

impl<'l> Registers<'l> {
    /// The initial version of the key of a version: the first number of each key.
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
