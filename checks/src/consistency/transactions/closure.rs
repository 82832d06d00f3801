//! The transitive closure of a partial order of transactions, as a bit matrix with an undo log for backtracking.

use crate::consistency::graph::Edge;

/// A partial order of transactions, with reachability. Under snapshot isolation, each transaction has an even and an
/// odd node. Anti-dependencies lead only to odd nodes and start only at even nodes, so no path has two
/// anti-dependencies in a row.
pub(super) struct Order {
    pub(super) snapshot: bool,
    pub(super) nodes: usize,
    /// The dependencies that were added.
    pub(super) edges: Vec<Edge>,
    /// The label of anti-dependencies.
    anti: u8,
    words: usize,
    reach: Vec<u64>,
    /// Undo log: the index and previous value of each changed word of `reach`.
    changes: Vec<(u32, u64)>,
}

/// A checkpoint for `Order::undo`.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    edges: usize,
    changes: usize,
}

impl Order {
    pub(super) fn new(txns: usize, snapshot: bool, anti: u8) -> Order {
        let nodes = if snapshot { 2 * txns } else { txns };
        let words = nodes.div_ceil(64);
        let reach = vec![0; nodes * words];
        Order { snapshot, nodes, edges: Vec::new(), anti, words, reach, changes: Vec::new() }
    }

    pub(super) fn mark(&self) -> Mark {
        Mark { edges: self.edges.len(), changes: self.changes.len() }
    }

    /// Rolls back to a checkpoint.
    pub(super) fn undo(&mut self, to: Mark) {
        self.edges.truncate(to.edges);
        for (word, was) in self.changes.drain(to.changes..).rev() {
            self.reach[word as usize] = was;
        }
    }

    /// Clears the undo log, which invalidates earlier checkpoints.
    pub(super) fn commit(&mut self) {
        self.changes.clear();
    }

    /// Returns the edges between nodes that represent a dependency between transactions, and how many there are (one or
    /// two).
    pub(super) fn arcs(&self, edge: Edge) -> ([(u32, u32); 2], usize) {
        let (from, to) = (edge.from, edge.to);
        match (self.snapshot, edge.labels == self.anti) {
            (false, _) => ([(from, to); 2], 1),
            (true, true) => ([(2 * from, 2 * to + 1); 2], 1),
            (true, false) => ([(2 * from, 2 * to), (2 * from + 1, 2 * to)], 2),
        }
    }

    /// Returns the transaction of a node.
    pub(super) fn txn(&self, node: u32) -> u32 {
        if self.snapshot { node / 2 } else { node }
    }

    /// Returns the size of the reachability matrix in 64-bit words.
    pub(super) fn words(&self) -> usize {
        self.reach.len()
    }

    /// Returns the index of the matrix bit that says whether `from` reaches `to`.
    pub(super) fn bit_index(&self, from: u32, to: u32) -> u32 {
        from * self.words as u32 * 64 + to
    }

    /// Reads the next undo-log entry after `at`, and advances `at`. Returns the index of the matrix word that changed,
    /// and the bits that were newly set in it.
    pub(super) fn next_change(&self, at: &mut Mark) -> Option<(usize, u64)> {
        let (word, was) = *self.changes.get(at.changes)?;
        at.changes += 1;
        Some((word as usize, self.reach[word as usize] & !was))
    }

    fn reaches(&self, from: u32, to: u32) -> bool {
        self.reach[from as usize * self.words + to as usize / 64] >> (to % 64) & 1 == 1
    }

    /// Returns true if adding the dependency would create a cycle.
    pub(super) fn would_cycle(&self, edge: Edge) -> bool {
        let (arcs, count) = self.arcs(edge);
        arcs[..count].iter().any(|(from, to)| from == to || self.reaches(*to, *from))
    }

    /// Adds a dependency. Returns false, without adding it, if it would create a cycle.
    pub(super) fn add(&mut self, edge: Edge) -> bool {
        if self.would_cycle(edge) {
            return false;
        }
        self.edges.push(edge);
        let (arcs, count) = self.arcs(edge);
        for (from, to) in &arcs[..count] {
            self.join(*from, *to);
        }
        true
    }

    fn join(&mut self, from: u32, to: u32) {
        if self.reaches(from, to) {
            return;
        }
        let begin = to as usize * self.words;
        let mut ahead: Vec<u64> = self.reach[begin..begin + self.words].to_vec();
        ahead[to as usize / 64] |= 1 << (to % 64);
        for node in 0..self.nodes as u32 {
            // Update only `from` and the nodes that reach it. Skip a node that already reaches `to`, because it then
            // reaches everything that `to` reaches.
            if (node != from && !self.reaches(node, from)) || self.reaches(node, to) {
                continue;
            }
            let row = node as usize * self.words;
            for (word, more) in (row..).zip(&ahead) {
                let was = self.reach[word];
                if was | more != was {
                    self.changes.push((word as u32, was));
                    self.reach[word] = was | more;
                }
            }
        }
    }
}
