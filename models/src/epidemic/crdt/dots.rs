//! Dots (unique update IDs) and sets of dots, which form the causal context of the observed-remove set and the
//! multi-value register.
//!
//! See Almeida, Shoker & Baquero, JPDC 2018, §7. The compact form is from Bieniusa et al., "An Optimized Conflict-free
//! Replicated Set", 2012.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::Peer;

use super::codec::stored;
use super::lattice::Lattice;

/// The unique ID of an update: the replica that made it, and that replica's counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dot {
    /// The replica that made the update.
    pub node: Peer,
    /// The replica's update counter, starting at 1.
    pub count: u64,
}

stored!(Dot { node, count });

/// A set of dots. `upto` is a version vector: for each replica, the count up to which the set has all of that replica's
/// dots. `beyond` holds the dots that follow a gap. Equal sets have the same representation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Dots {
    upto: BTreeMap<Peer, u64>,
    beyond: BTreeSet<Dot>,
}

stored!(Dots { upto, beyond });

impl Dots {
    /// Returns whether the set contains `dot`.
    #[must_use]
    pub fn has(&self, dot: Dot) -> bool {
        self.upto.get(&dot.node).is_some_and(|upto| *upto >= dot.count) || self.beyond.contains(&dot)
    }

    /// Returns all dots of the set if they are all stored individually in `beyond`. Returns `None` if the version
    /// vector is not empty.
    pub(super) fn singles(&self) -> Option<&BTreeSet<Dot>> {
        self.upto.is_empty().then_some(&self.beyond)
    }

    /// Inserts a dot, and returns whether it was new.
    pub fn add(&mut self, dot: Dot) -> bool {
        if self.has(dot) {
            return false;
        }
        self.beyond.insert(dot);
        self.compact(dot.node);
        true
    }

    /// Returns the next unused dot of `node`. The set must contain all of that node's earlier dots.
    #[must_use]
    pub fn next(&self, node: Peer) -> Dot {
        Dot { node, count: self.upto.get(&node).copied().unwrap_or_default() + 1 }
    }

    /// Moves the dots of `node` that have become contiguous from `beyond` into the version vector.
    fn compact(&mut self, node: Peer) {
        let mut upto = self.upto.get(&node).copied().unwrap_or_default();
        let before = upto;
        while self.beyond.remove(&Dot { node, count: upto + 1 }) {
            upto += 1;
        }
        if upto > before {
            self.upto.insert(node, upto);
        }
    }
}

impl Lattice for Dots {
    fn join(&mut self, other: &Dots) -> bool {
        let mut changed = false;
        for (&node, &count) in &other.upto {
            let upto = self.upto.entry(node).or_default();
            if *upto < count {
                *upto = count;
                changed = true;
                self.beyond.retain(|dot| dot.node != node || dot.count > count);
                self.compact(node);
            }
        }
        for &dot in &other.beyond {
            changed |= self.add(dot);
        }
        changed
    }
}

impl FromIterator<Dot> for Dots {
    fn from_iter<I: IntoIterator<Item = Dot>>(dots: I) -> Dots {
        let mut all = Dots::default();
        for dot in dots {
            all.add(dot);
        }
        all
    }
}
