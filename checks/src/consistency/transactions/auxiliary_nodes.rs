//! Auxiliary nodes (hubs) that encode many-to-many dependencies with a linear number of edges. They are needed when
//! many transactions read a version and many overwrite it in an unknown order.
//!
//! A hub adds no false cycle. It can only add a self-loop on a transaction that both read and overwrote the version,
//! and self-loops are dropped when a component is expanded.

use super::order::RW;
use crate::consistency::graph::Edge;

/// With at most this many readers or writers, edges are added directly, without a hub.
const DIRECT_MAX: usize = 16;

/// Allocates auxiliary graph nodes, numbered after the transactions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hubs {
    txns: u32,
    next: u32,
}

impl Hubs {
    pub fn new(txns: usize) -> Hubs {
        Hubs { txns: txns as u32, next: txns as u32 }
    }

    /// Returns the total number of nodes: transactions plus hubs.
    pub fn nodes(self) -> usize {
        self.next as usize
    }

    /// Adds anti-dependencies from all readers to all writers.
    pub fn join(&mut self, readers: &[u32], writers: &[u32], edges: &mut Vec<Edge>) {
        if readers.len().min(writers.len()) <= DIRECT_MAX {
            for writer in writers {
                let others = readers.iter().filter(|reader| *reader != writer);
                edges.extend(others.map(|reader| Edge::new(*reader, *writer, RW)));
            }
            return;
        }
        let hub = self.next;
        self.next += 1;
        edges.extend(readers.iter().map(|reader| Edge::new(*reader, hub, RW)));
        edges.extend(writers.iter().map(|writer| Edge::new(hub, *writer, RW)));
    }

    pub fn is_hub(self, node: u32) -> bool {
        (self.txns..self.next).contains(&node)
    }
}
