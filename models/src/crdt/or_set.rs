//! The observed-remove set (INRIA RR-7506, §3.3.5), with a causal context instead of tombstones (Bieniusa et al., 2012;
//! for its deltas, Almeida, Shoker & Baquero, JPDC 2018, §7.2).
//!
//! A removal deletes only the insertions that its replica has seen, so an insertion wins over a concurrent removal.

use sim_core::lists::CollectVec as _;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::value::{Call, Value};

use super::bytes::stored;
use super::dots::{Dot, Dots};
use super::lattice::{Author, Lattice, Replicated};

/// An observed-remove set. Supports `Insert`, `Remove` and `Read`. Removing an absent element has no effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OrSet {
    /// Each element with the dots of its live insertions. A dot set is never empty.
    elements: SortedMap<Value, SortedSet<Dot>>,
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
            self.elements.retain(|element, own| {
                let before = own.len();
                own.retain(|dot| stays(element, dot));
                changed |= own.len() < before;
                !own.is_empty()
            });
        };
        if let Some(seen) = other.seen.singles() {
            // Fast path for a delta with a small context: remove the dots that it has seen but does not contain.
            let holds = |dot: &&Dot| other.elements.values().any(|theirs| theirs.contains(dot));
            let gone: Vec<&Dot> = seen.iter().filter(|dot| !holds(dot)).collect_vec();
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
                Some(OrSet { elements: SortedMap::new(), seen: self.dots(element).collect() })
            }
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::List(self.elements.keys().cloned().collect_vec())
    }
}
