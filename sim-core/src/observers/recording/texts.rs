//! The string table of a recording.

use std::fmt;

use indexmap::IndexSet;

use crate::collections::{FxIndexMap, FxIndexSet};
use crate::env::fingerprint::content_hash;
use crate::records::debug_format::DebugText;

/// Maximum length of a message's description, in characters.
const TEXT_MAX: usize = 240;

/// Builder for [`Recording::texts`](super::Recording::texts).
pub(super) struct Texts {
    table: FxIndexSet<String>,
    /// The index of each description, by the hash of the `Debug` output that it was made from.
    described: FxIndexMap<u64, u32>,
    buffer: DebugText,
}

impl Default for Texts {
    fn default() -> Texts {
        let table = FxIndexSet::from_iter([String::new()]);
        Texts { table, described: FxIndexMap::default(), buffer: DebugText::new(TEXT_MAX) }
    }
}

impl Texts {
    /// Returns the index of `text`, and adds it if it is new.
    pub(super) fn index(&mut self, text: &str) -> u32 {
        if text.is_empty() {
            return 0;
        }
        self.table.get_index_of(text).unwrap_or_else(|| self.table.insert_full(text.into()).0) as u32
    }

    /// Returns the index of a value's description. Each distinct value is put into words once.
    pub(super) fn describe(&mut self, value: &dyn fmt::Debug) -> u32 {
        self.buffer.set(value);
        let known = self.described.entry(content_hash(&self.buffer));
        *known.or_insert_with(|| self.table.insert_full(self.buffer.humanize()).0 as u32)
    }

    pub(super) fn finish(self) -> IndexSet<String> {
        self.table.into_iter().collect()
    }
}
