//! The replicated growable array (RGA), a list CRDT (Roh et al., "Replicated abstract data types", JPDC 2011; as a tree
//! of insertions: Attiya et al., "Specification and Complexity of Collaborative Text Editing", PODC'16, §4).
//!
//! Each element refers to the element after which it was inserted. Among elements with the same predecessor, the newest
//! comes first. Removed elements remain as tombstones, because other elements may refer to them. Not modelled: garbage
//! collection of tombstones, which requires consensus.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Call, Peer, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// The unique ID of an element, ordered by Lamport timestamp and then by replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id {
    /// Lamport timestamp: greater than that of every element that the inserting replica had seen.
    pub count: u64,
    /// The replica that inserted the element.
    pub node: Peer,
}

stored!(Id { count, node });

/// A replicated list. Supports `Append` (at the end), `Push` (at the front), `InsertAt`, `RemoveAt`, `Remove` (the
/// first element with a value) and `Read`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rga {
    /// Each element's predecessor and value. The predecessor is `None` for an insertion at the front.
    elements: BTreeMap<Id, (Option<Id>, Value)>,
    removed: BTreeSet<Id>,
}

stored!(Rga { elements, removed });

impl Rga {
    /// Returns the elements that are not removed, in list order.
    #[must_use]
    pub fn visible(&self) -> Vec<(Id, &Value)> {
        // Elements are numbered from 1. Number 0 stands for the list head, and also means "none" in `latest` and
        // `older`.
        let all: Vec<(&Id, &(Option<Id>, Value))> = self.elements.iter().collect();
        let slot_of = |id: &Id| all.binary_search_by_key(&id, |(other, _)| other).ok().map(|at| at + 1);
        // Build the insertion tree: `latest` holds each element's newest child, and `older` its next older sibling.
        let (mut latest, mut older) = (vec![0; all.len() + 1], vec![0; all.len() + 1]);
        for (at, (_, (previous, _))) in all.iter().enumerate() {
            if let Some(previous) = previous.as_ref().map_or(Some(0), slot_of) {
                older[at + 1] = std::mem::replace(&mut latest[previous], at + 1);
            }
        }
        let (mut open, mut list) = (vec![latest[0]], Vec::new());
        while let Some(at) = open.pop() {
            if at > 0 {
                let (id, (_, value)) = all[at - 1];
                if !self.removed.contains(id) {
                    list.push((*id, value));
                }
                open.extend([older[at], latest[at]]);
            }
        }
        list
    }

    /// Returns the delta that inserts `value` after `previous`, or at the front if `previous` is `None`.
    #[must_use]
    pub fn insert(&self, previous: Option<Id>, value: &Value, node: Peer) -> Rga {
        let last = self.elements.last_key_value().map_or(0, |(id, _)| id.count);
        let elements = [(Id { count: last + 1, node }, (previous, value.clone()))].into();
        Rga { elements, removed: BTreeSet::new() }
    }

    /// Returns the delta that removes an element.
    #[must_use]
    pub fn remove(&self, id: Id) -> Rga {
        Rga { elements: BTreeMap::new(), removed: [id].into() }
    }
}

impl Lattice for Rga {
    fn join(&mut self, other: &Rga) -> bool {
        let before = (self.elements.len(), self.removed.len());
        for (id, element) in &other.elements {
            self.elements.entry(*id).or_insert_with(|| element.clone());
        }
        self.removed.extend(other.removed.iter().copied());
        (self.elements.len(), self.removed.len()) != before
    }
}

impl Replicated for Rga {
    fn delta(&self, call: &Call, author: Author) -> Option<Rga> {
        match call {
            Call::Append(value) => {
                let last = self.visible().last().map(|(id, _)| *id);
                Some(self.insert(last, value, author.node))
            }
            Call::Push(value) => Some(self.insert(None, value, author.node)),
            Call::InsertAt { place: position, value } => {
                let visible = self.visible();
                let at = ((visible.len() + 1) * usize::from(*position)) >> 16;
                let previous = at.checked_sub(1).map(|before| visible[before].0);
                Some(self.insert(previous, value, author.node))
            }
            Call::RemoveAt { place: position } => {
                let visible = self.visible();
                let at = (visible.len() * usize::from(*position)) >> 16;
                Some(visible.get(at).map_or_else(Rga::default, |(id, _)| self.remove(*id)))
            }
            Call::Remove(value) => {
                let first = self.visible().into_iter().find(|(_, element)| *element == value);
                Some(first.map_or_else(Rga::default, |(id, _)| self.remove(id)))
            }
            _ => None,
        }
    }

    fn value(&self) -> Value {
        Value::List(self.visible().into_iter().map(|(_, value)| value.clone()).collect())
    }
}
