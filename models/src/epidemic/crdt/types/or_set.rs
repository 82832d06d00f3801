//! The observed-remove set (INRIA RR-7506, §3.3.5), with a causal context instead of tombstones (Bieniusa et al., 2012;
//! for its deltas, Almeida, Shoker & Baquero, JPDC 2018, §7.2).
//!
//! A removal deletes only the insertions that its replica has seen, so an insertion wins over a concurrent removal.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Call, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::dots::{Dot, Dots};
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// An observed-remove set. Supports `Insert`, `Remove` and `Read`. Removing an absent element has no effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OrSet {
    /// Each element with the dots of its live insertions. A dot set is never empty.
    elements: BTreeMap<Value, BTreeSet<Dot>>,
    /// Causal context: all insertions that this replica has seen, including removed ones.
    seen: Dots,
}

stored!(OrSet { elements, seen });

impl OrSet {
    fn dots(&self, element: &Value) -> impl Iterator<Item = Dot> {
        self.elements.get(element).into_iter().flatten().copied()
    }
}

impl Lattice for OrSet {
    fn join(&mut self, other: &OrSet) -> bool {
        let mut changed = false;
        let mut keep = |stays: &dyn Fn(&Value, &Dot) -> bool| {
            self.elements.retain(|element, local_dots| {
                let before = local_dots.len();
                local_dots.retain(|dot| stays(element, dot));
                changed |= local_dots.len() < before;
                !local_dots.is_empty()
            });
        };
        if let Some(seen) = other.seen.singles() {
            // Fast path for a delta with a small causal context: remove the local dots that `other` has seen but no
            // longer contains.
            let is_live = |dot: &&Dot| other.elements.values().any(|theirs| theirs.contains(dot));
            let gone: Vec<&Dot> = seen.iter().filter(|dot| !is_live(dot)).collect();
            if !gone.is_empty() {
                keep(&|_, dot| gone.binary_search(&dot).is_err());
            }
        } else {
            keep(&|element, dot| {
                other.elements.get(element).is_some_and(|theirs| theirs.contains(dot))
                    || !other.seen.has(*dot)
            });
        }
        for (element, theirs) in &other.elements {
            let mut new = theirs.iter().copied().filter(|dot| !self.seen.has(*dot)).peekable();
            if new.peek().is_some() {
                self.elements.entry(element.clone()).or_default().extend(new);
                changed = true;
            }
        }
        self.seen.join(&other.seen) || changed
    }
}

impl Replicated for OrSet {
    fn delta(&self, call: &Call, author: Author) -> Option<OrSet> {
        match call {
            Call::Insert(element) => {
                let dot = self.seen.next(author.node);
                let elements = [(element.clone(), [dot].into())].into();
                Some(OrSet { elements, seen: self.dots(element).chain([dot]).collect() })
            }
            Call::Remove(element) => {
                Some(OrSet { elements: BTreeMap::new(), seen: self.dots(element).collect() })
            }
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::List(self.elements.keys().cloned().collect())
    }
}
