//! The sequential specification of a set.
//!
//! The order of elements in a read, and any duplicates, are ignored.

use indexmap::IndexMap;
use sim_core::{Call, Value};

use crate::consistency::linearizability::hash::{BuildQuickHasher, Interner};
use crate::consistency::linearizability::spec::{Op, Spec};

/// The sequential specification of a set. A state is the interned id of the sorted element list.
#[derive(Debug)]
pub(crate) struct Set {
    elements: Interner<Value>,
    states: Interner<Vec<u32>>,
    steps: IndexMap<(u32, u32, bool), u32, BuildQuickHasher>,
    initial: Vec<Value>,
    weight: u64,
}

/// An operation on a set, with elements as interned ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// An insert of this element. The flag says whether the element was new, and is `None` if the result does not tell.
    Insert(u32, Option<bool>),
    /// A removal of this element. The flag says whether the element was present, and is `None` if the result does not
    /// tell.
    Remove(u32, Option<bool>),
    /// A membership test with its result.
    Contains(u32, bool),
    /// A read of the whole set that returned this state.
    Read(u32),
}

impl Set {
    /// Creates a set with the elements of `initial` if that is a list, and otherwise empty.
    pub(crate) fn new(initial: &Value) -> Set {
        Set {
            elements: Interner::new(),
            states: Interner::new(),
            steps: IndexMap::default(),
            initial: if let Value::List(items) = initial { items.clone() } else { Vec::new() },
            weight: 0,
        }
    }

    fn has(&self, state: u32, element: u32) -> bool {
        self.states.get(state).binary_search(&element).is_ok()
    }

    /// Returns the state with `element` added if `there` is true, or removed otherwise.
    fn change(&mut self, state: u32, element: u32, there: bool) -> u32 {
        if let Some(&after) = self.steps.get(&(state, element, there)) {
            return after;
        }
        let mut elements = self.states.get(state).clone();
        match (elements.binary_search(&element), there) {
            (Err(index), true) => elements.insert(index, element),
            (Ok(index), false) => drop(elements.remove(index)),
            _ => {}
        }
        self.weight += 16 + elements.len() as u64;
        let after = self.states.intern(elements);
        self.steps.insert((state, element, there), after);
        after
    }
}

fn bool_result(op: &Op<'_>) -> Option<bool> {
    match op.value() {
        Some(Value::Bool(result)) => Some(*result),
        _ => None,
    }
}

impl Spec for Set {
    type Action = Action;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<Action>, String> {
        Ok(Some(match op.call {
            Call::Insert(element) => Action::Insert(self.elements.intern_ref(element), bool_result(op)),
            Call::Add(element) => Action::Insert(self.elements.intern(Value::Int(*element)), bool_result(op)),
            Call::Remove(element) => Action::Remove(self.elements.intern_ref(element), bool_result(op)),
            Call::Contains(element) => match bool_result(op) {
                Some(there) => Action::Contains(self.elements.intern_ref(element), there),
                None => return Ok(None),
            },
            Call::Read => match op.value() {
                Some(Value::List(items)) => {
                    let mut elements: Vec<u32> =
                        items.iter().map(|item| self.elements.intern_ref(item)).collect();
                    elements.sort_unstable();
                    elements.dedup();
                    Action::Read(self.states.intern(elements))
                }
                Some(Value::Nil) => Action::Read(self.states.intern(Vec::new())),
                Some(other) => return Err(format!("a set cannot read {other}")),
                None => return Ok(None),
            },
            other => return Err(format!("a set has no operation \"{}\"", other.name())),
        }))
    }

    fn initial(&mut self) -> u32 {
        let mut elements: Vec<u32> = self.initial.iter().map(|item| self.elements.intern_ref(item)).collect();
        elements.sort_unstable();
        elements.dedup();
        self.states.intern(elements)
    }

    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Read(seen) => (seen == state).then_some(state),
            Action::Contains(element, there) => (self.has(state, element) == there).then_some(state),
            Action::Insert(element, fresh) => {
                let agrees = fresh.is_none_or(|fresh| fresh != self.has(state, element));
                agrees.then(|| self.change(state, element, true))
            }
            Action::Remove(element, there) => {
                let agrees = there.is_none_or(|there| there == self.has(state, element));
                agrees.then(|| self.change(state, element, false))
            }
        }
    }

    fn is_observation(action: Action) -> bool {
        match action {
            Action::Read(_) | Action::Contains(..) => true,
            Action::Insert(_, result) | Action::Remove(_, result) => result == Some(false),
        }
    }

    fn memory_words(&self) -> u64 {
        self.weight
    }

    fn show(&self, state: u32) -> String {
        let elements: Vec<String> =
            self.states.get(state).iter().map(|&element| self.elements.get(element).to_string()).collect();
        if elements.is_empty() { "it is empty".to_owned() } else { format!("it has {}", elements.join(" ")) }
    }
}
