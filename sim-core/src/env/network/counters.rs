//! Message counters, one per link or per sender. A message's sequence number determines its random draws.
//!
//! In a small cluster, the counters of links between nodes form a dense matrix, in which only touched pages take
//! memory. Links between clients and nodes use an array with one row per client and one column per node. All other
//! links use an open-addressing hash table. The representation does not affect results.

use crate::env::network::LinkRngScope;
use crate::env::random::mix;
use crate::types::peer::Peer;

/// Largest number of nodes for which the dense matrix is used.
const MAX_DENSE_NODES: u32 = 1024;
/// Maximum size of the array of counters for links between clients and nodes, per direction. The array has one counter
/// for each client and node.
const MAX_ROW_COUNTERS: u64 = 1 << 16;

pub(super) enum Counters {
    Links { side: u32, dense: Vec<u32>, calls: [Vec<u32>; 2], sparse: Table },
    Senders { nodes: Vec<u32>, clients: Vec<u32> },
}

impl Counters {
    pub(super) fn new(draws: LinkRngScope, nodes: u32) -> Counters {
        match draws {
            LinkRngScope::PerLink => {
                let side = if nodes <= MAX_DENSE_NODES { nodes } else { 0 };
                let (dense, calls) = (vec![0; (side * side) as usize], [const { Vec::new() }; 2]);
                Counters::Links { side, dense, calls, sparse: Table::default() }
            }
            LinkRngScope::PerSender => {
                Counters::Senders { nodes: vec![0; nodes as usize], clients: Vec::new() }
            }
        }
    }

    /// Prefetches the sender's counter into the CPU cache. Does nothing with per-link counters.
    #[inline(always)]
    pub(super) fn prefetch(&self, from: Peer) {
        if let Counters::Senders { nodes, .. } = self {
            prefetch_index::prefetch_index(nodes, from.index());
        }
    }

    /// Returns the message's sequence number on its link, or at its sender if counters are per sender, and increments
    /// the counter. Numbers start at 0.
    #[inline(always)]
    pub(super) fn next(&mut self, from: Peer, to: Peer) -> u64 {
        let counter = match self {
            Counters::Links { side, dense, calls, sparse } => {
                if from.raw() < *side && to.raw() < *side {
                    // 64-bit arithmetic cannot overflow here, so the compiler omits the overflow check.
                    &mut dense[(u64::from(from.raw()) * u64::from(*side) + u64::from(to.raw())) as usize]
                } else {
                    other_counter(*side, calls, sparse, from, to)
                }
            }
            Counters::Senders { nodes, clients } => {
                nodes.get_mut(from.raw() as usize).unwrap_or_else(|| grown_to(clients, from.index()))
            }
        };
        let number = *counter;
        *counter = counter.wrapping_add(1);
        u64::from(number)
    }
}

/// Returns the counter of a link outside the dense matrix: a client link, or a link of a large cluster.
#[inline(never)]
fn other_counter<'a>(
    side: u32,
    [requests, replies]: &'a mut [Vec<u32>; 2],
    sparse: &'a mut Table,
    from: Peer,
    to: Peer,
) -> &'a mut u32 {
    let (rows, client, node) = if from.is_client() { (requests, from, to) } else { (replies, to, from) };
    if node.raw() < side && client.is_client() {
        // Use 64 bits so that 32-bit targets do not overflow.
        let slot_index = client.index() as u64 * u64::from(side) + node.index() as u64;
        if slot_index < MAX_ROW_COUNTERS {
            return grown_to(rows, slot_index as usize);
        }
    }
    sparse.entry((u64::from(from.raw()) << 32) | u64::from(to.raw()))
}

/// Returns a counter, after extending the list to it if necessary.
#[inline]
fn grown_to(counters: &mut Vec<u32>, index: usize) -> &mut u32 {
    #[cold]
    #[inline(never)]
    fn grow(counters: &mut Vec<u32>, index: usize) {
        counters.resize(index + 1, 0);
    }
    if index >= counters.len() {
        grow(counters, index);
    }
    &mut counters[index]
}

/// A hash table of counters with 64-bit keys. Uses linear probing and a load factor of at most 2/3.
#[derive(Default)]
pub(super) struct Table {
    /// (key + 1, counter). A stored key of 0 marks a free slot.
    slots: Vec<(u64, u32)>,
    used: usize,
}

impl Table {
    #[inline(never)]
    fn entry(&mut self, key: u64) -> &mut u32 {
        if self.used * 3 >= self.slots.len() * 2 {
            self.grow();
        }
        let slot_index = find(&self.slots, key + 1);
        let slot = &mut self.slots[slot_index];
        if slot.0 == 0 {
            slot.0 = key + 1;
            self.used += 1;
        }
        &mut slot.1
    }

    #[cold]
    fn grow(&mut self) {
        let mut larger = vec![(0, 0); (self.slots.len() * 2).max(64)];
        for &(key, count) in self.slots.iter().filter(|slot| slot.0 != 0) {
            let slot_index = find(&larger, key);
            larger[slot_index] = (key, count);
        }
        self.slots = larger;
    }
}

/// Returns the slot that contains `key`, or the free slot where it belongs. The table's length must be a power of two,
/// with at least one free slot.
#[inline]
fn find(slots: &[(u64, u32)], key: u64) -> usize {
    let mask = slots.len() - 1;
    let mut slot_index = mix(key) as usize & mask;
    while slots[slot_index].0 != 0 && slots[slot_index].0 != key {
        slot_index = (slot_index + 1) & mask;
    }
    slot_index
}

#[cfg(test)]
mod tests {
    use super::Counters;
    use crate::env::network::LinkRngScope;
    use crate::types::peer::Peer;

    #[test]
    fn dense_and_sparse_count_the_same() {
        let mut small = Counters::new(LinkRngScope::PerLink, 10);
        let mut large = Counters::new(LinkRngScope::PerLink, 10_000);
        let mut twin = std::collections::BTreeMap::new();
        for i in 0..40_000u32 {
            // With ten nodes, the array of client counters has room for 6,553 clients, so some of these clients use the
            // hash table.
            let client = Peer::client(i % 5 * 2_000);
            let (node, other) = (Peer::node(i * 31 % 10), Peer::node(i * 17 % 10));
            let (from, to) = match i % 7 {
                0 => (client, node),
                1 => (node, client),
                _ => (node, other),
            };
            let expected = twin.entry((from, to)).or_insert(0u64);
            assert_eq!(small.next(from, to), *expected);
            assert_eq!(large.next(from, to), *expected);
            *expected += 1;
        }
    }

    #[test]
    fn a_sender_has_one_count_for_all_it_sends() {
        let mut counters = Counters::new(LinkRngScope::PerSender, 2);
        assert_eq!(counters.next(Peer::node(0), Peer::node(1)), 0);
        assert_eq!(counters.next(Peer::node(0), Peer::client(4)), 1);
        assert_eq!(counters.next(Peer::client(4), Peer::node(1)), 0);
    }
}
