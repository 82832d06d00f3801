//! Prefetching for large clusters, where an event's message and node are rarely in the CPU cache.
//!
//! The next events are known, so the engine prefetches the first cache line of their messages and nodes while it
//! handles earlier events. This does not affect results. On targets without a prefetch instruction (wasm), it does
//! nothing.

use crate::engine::event_encoding::{MESSAGE, TIMER};
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::queue::Entry;
use crate::engine::{Slot, World};
use crate::types::peer::Peer;

/// Minimum number of nodes for which prefetching is enabled.
pub(super) const PREFETCH_MIN_NODES: usize = 4096;
/// Prefetch distance, in events.
const AHEAD: usize = 16;

impl<N: EngineNode> World<N> {
    /// Prefetches the data of the next `AHEAD` events. Call after the queue has refilled its sorted list of earliest
    /// entries.
    pub(super) fn prefetch_first(&self) {
        if self.core.prefetch_enabled {
            self.core.queue.upcoming().iter().take(AHEAD).for_each(|entry| self.prefetch(entry));
        }
    }

    /// Prefetches the event `AHEAD` positions from now. Call after each pop.
    #[inline(always)]
    pub(super) fn prefetch_next(&self) {
        if self.core.prefetch_enabled
            && let Some(entry) = self.core.queue.upcoming().get(AHEAD - 1)
        {
            self.prefetch(entry);
        }
    }

    /// Prefetches the data that a message or timer event reads first. Out-of-bounds indexes are harmless.
    #[inline(always)]
    fn prefetch(&self, entry: &Entry) {
        let kind = entry.slot >> 30;
        if kind == MESSAGE >> 30 {
            self.messages.prefetch(entry.slot & !MESSAGE);
            // A node that receives a message usually sends one too.
            self.core.network.prefetch(Peer::from_raw(entry.target));
        }
        if kind == MESSAGE >> 30 || kind == TIMER >> 30 {
            prefetch_index::prefetch_index(&self.slots, entry.target as usize);
            // A larger slot has the engine's fields on another line than the start of the node's state.
            if size_of::<Slot<N>>() > align_of::<Slot<N>>()
                && let Some(slot) = self.slots.get(entry.target as usize)
            {
                prefetch_index::prefetch_index(std::slice::from_ref(&slot.seq), 0);
            }
        }
    }
}
