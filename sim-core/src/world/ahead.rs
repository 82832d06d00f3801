//! Prefetching for large clusters, where an event's message and node are rarely in the CPU cache.
//!
//! The next events are known, so the engine prefetches the first cache line of their messages and nodes while it
//! handles earlier events. This does not affect results. On targets without a prefetch instruction (wasm), it does
//! nothing.

use crate::machine::Machine;
use crate::peer::Peer;
use crate::queue::Entry;
use crate::world::World;
use crate::world::pending::{MESSAGE, TIMER};

/// Minimum number of nodes for which prefetching is enabled.
pub(super) const LARGE: usize = 4096;
/// Prefetch distance, in events.
const AHEAD: usize = 16;

impl<N: Machine> World<N> {
    /// Prefetches the first events after the queue has refilled its sorted run.
    pub(super) fn fetch_first(&self) {
        if self.fetches_ahead {
            self.queue.soon().iter().take(AHEAD).for_each(|entry| self.fetch(entry));
        }
    }

    /// Prefetches the event `AHEAD` positions from now. Call after each pop.
    #[inline(always)]
    pub(super) fn fetch_next(&self) {
        if self.fetches_ahead
            && let Some(entry) = self.queue.soon().get(AHEAD - 1)
        {
            self.fetch(entry);
        }
    }

    /// Prefetches the data that a message or timer event reads first. Out-of-bounds indexes are harmless.
    #[inline(always)]
    fn fetch(&self, entry: &Entry) {
        let kind = entry.slot >> 30;
        if kind == MESSAGE >> 30 {
            self.messages.fetch(entry.slot & !MESSAGE);
            // A node that receives a message usually sends one too.
            self.network.fetch(Peer::from_raw(entry.target));
        }
        if kind == MESSAGE >> 30 || kind == TIMER >> 30 {
            prefetch_index::prefetch_index(&self.slots, entry.target as usize);
        }
    }
}
