//! The multi-value register (INRIA RR-7506, §3.2.2; for its deltas, Almeida, Shoker & Baquero, JPDC 2018, §7.3). It
//! stores all concurrent writes until a later write that has observed them replaces them.

use std::collections::BTreeMap;

use sim_core::{Call, Value};

use crate::epidemic::crdt::codec::stored;
use crate::epidemic::crdt::dots::{Dot, Dots};
use crate::epidemic::crdt::lattice::{Author, Lattice, Replicated};

/// A multi-value register. Supports `Write` and `Read`. A read returns a list if there are concurrent values, and a
/// write replaces all values that its replica has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MvRegister {
    /// The writes that have not been overwritten.
    values: BTreeMap<Dot, Value>,
    /// Causal context: all writes that this replica has seen.
    seen: Dots,
}

stored!(MvRegister { values, seen });

impl Lattice for MvRegister {
    fn join(&mut self, other: &MvRegister) -> bool {
        let before = self.values.len();
        self.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.has(*dot));
        let mut changed = self.values.len() < before;
        for (dot, value) in other.values.iter().filter(|(dot, _)| !self.seen.has(**dot)) {
            self.values.insert(*dot, value.clone());
            changed = true;
        }
        self.seen.join(&other.seen) || changed
    }
}

impl Replicated for MvRegister {
    fn delta(&self, call: &Call, author: Author) -> Option<MvRegister> {
        let Call::Write(value) = call else { return None };
        let dot = self.seen.next(author.node);
        let mut seen = self.seen.clone();
        seen.add(dot);
        Some(MvRegister { values: [(dot, value.clone())].into(), seen })
    }

    fn value(&self) -> Value {
        let mut values: Vec<Value> = self.values.values().cloned().collect();
        values.sort();
        match values.len() {
            0 => Value::Nil,
            1 => values.remove(0),
            _ => Value::List(values),
        }
    }
}
