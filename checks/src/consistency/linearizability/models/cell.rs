//! The sequential specification of a cell: a register, one key of a map, or an appendable string or list.
//!
//! A state is the interned id of the cell's value.

use indexmap::IndexMap;
use sim_core::{Call, Value};

use crate::consistency::linearizability::hash::{BuildQuickHasher, Interner};
use crate::consistency::linearizability::spec::{Op, Spec};

/// The sequential specification of a single register or map key.
#[derive(Debug)]
pub(crate) struct Cell {
    values: Interner<Value>,
    initial: u32,
    /// Cache of append results: (state, appended value) → new state.
    appended: IndexMap<(u32, u32), u32, BuildQuickHasher>,
    weight: u64,
    /// The sorted texts of all operations, if every string that starts none of them becomes [`UNSEEN`].
    texts: Option<Vec<Value>>,
    has_appends: bool,
}

/// The value that stands for the strings which no operation reads, whatever is appended to them.
const UNSEEN: Value = Value::Bool(false);

/// An operation on a cell, with values as interned ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// A read that returned this value.
    Read(u32),
    /// A write of this value.
    Write(u32),
    /// A successful compare-and-set from the first value to the second.
    Swap(u32, u32),
    /// A compare-and-set from the first value to the second, with an unknown result.
    MaySwap(u32, u32),
    /// A failed compare-and-set that expected this value.
    Differs(u32),
    /// An append of this value.
    Append(u32),
}

impl Cell {
    pub(crate) fn new(initial: &Value) -> Cell {
        let mut values = Interner::new();
        let initial = values.intern_ref(initial);
        Cell { values, initial, appended: IndexMap::default(), weight: 0, texts: None, has_appends: false }
    }

    fn append(&mut self, state: u32, tail: u32) -> u32 {
        if let Some(known) = self.appended.get(&(state, tail)) {
            return *known;
        }
        let joined = match (&self.texts, self.values.get(state)) {
            (Some(_), head) if *head == UNSEEN => UNSEEN,
            (texts, head) => {
                let joined = join(head, self.values.get(tail));
                if texts.as_ref().is_none_or(|texts| starts_any(texts, &joined)) { joined } else { UNSEEN }
            }
        };
        self.weight += match &joined {
            Value::Text(text) => 16 + text.len() as u64 / 8,
            Value::List(items) => 16 + 3 * items.len() as u64,
            _ => 8,
        };
        let joined = self.values.intern(joined);
        self.appended.insert((state, tail), joined);
        joined
    }
}

fn text(value: &Value) -> &str {
    if let Value::Text(text) = value { text } else { "" }
}

fn starts_any(sorted: &[Value], start: &Value) -> bool {
    let next = sorted.partition_point(|value| text(value) < text(start));
    sorted.get(next).is_some_and(|value| text(value).starts_with(text(start)))
}

/// Appends `tail` to `head`. Strings are concatenated; any other `tail` becomes a list element. A nil `head` is empty,
/// and a scalar `head` is a one-element list.
fn join(head: &Value, tail: &Value) -> Value {
    match (head, tail) {
        (Value::Text(head), Value::Text(tail)) => Value::Text([&**head, &**tail].concat().into()),
        (Value::Nil, Value::Text(_)) => tail.clone(),
        (Value::Nil, tail) => Value::List(vec![tail.clone()]),
        (Value::List(items), tail) => {
            let mut items = items.clone();
            items.push(tail.clone());
            Value::List(items)
        }
        (head, tail) => Value::List(vec![head.clone(), tail.clone()]),
    }
}

impl Spec for Cell {
    type Action = Action;
    const HAS_LOOKAHEAD: bool = true;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<Action>, String> {
        Ok(Some(match op.call {
            Call::Read => match op.value() {
                Some(value) => Action::Read(self.values.intern_ref(value)),
                None => return Ok(None),
            },
            Call::Write(value) => Action::Write(self.values.intern_ref(value)),
            Call::Delete => Action::Write(self.values.intern(Value::Nil)),
            Call::Append(value) => {
                self.has_appends = true;
                Action::Append(self.values.intern_ref(value))
            }
            Call::Cas { from, to } => {
                let (from, to) = (self.values.intern_ref(from), self.values.intern_ref(to));
                match op.value() {
                    None => Action::MaySwap(from, to),
                    Some(Value::Bool(false)) => Action::Differs(from),
                    Some(_) => Action::Swap(from, to),
                }
            }
            other => return Err(format!("a register has no operation \"{}\"", other.name())),
        }))
    }

    fn initial(&mut self) -> u32 {
        self.initial
    }

    #[inline]
    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Read(value) => (value == state).then_some(state),
            Action::Write(value) => Some(value),
            Action::Swap(from, to) => (from == state).then_some(to),
            Action::MaySwap(from, to) => Some(if from == state { to } else { state }),
            Action::Differs(value) => (value != state).then_some(state),
            Action::Append(tail) => Some(self.append(state, tail)),
        }
    }

    #[inline]
    fn is_observation(action: Action) -> bool {
        matches!(action, Action::Read(_) | Action::Differs(_))
    }

    /// Finds a violation without a search: an operation saw a value before any write of it was invoked.
    fn refute(&mut self, deeds: &[Op<'_>]) -> Option<u64> {
        let mut brought: IndexMap<&Value, u64, BuildQuickHasher> = IndexMap::default();
        for op in deeds {
            let value = match op.call {
                Call::Append(_) => return None,
                Call::Write(value) | Call::Cas { to: value, .. } => value,
                Call::Delete => &Value::Nil,
                _ => continue,
            };
            let first = brought.entry(value).or_insert(op.invoked);
            *first = op.invoked.min(*first);
        }
        let initial = self.values.get(self.initial);
        let seen = deeds.iter().filter_map(|op| match (op.call, op.value()) {
            (Call::Read, Some(value)) => Some((op, value)),
            (Call::Cas { from, .. }, Some(Value::Bool(true))) => Some((op, from)),
            _ => None,
        });
        let early = seen.filter(|(op, value)| {
            *value != initial && brought.get(value).is_none_or(|&begun| begun > op.returned)
        });
        early.map(|(op, _)| op.returned).min()
    }

    fn merge_unseen_states(&mut self) {
        let is_text = |value: &Value| matches!(value, Value::Text(_) | Value::Nil);
        if self.has_appends && self.values.iter().all(is_text) {
            let mut texts: Vec<Value> = self.values.iter().cloned().collect();
            texts.sort_unstable_by(|left, right| text(left).cmp(text(right)));
            self.texts = Some(texts);
        }
    }

    fn memory_words(&self) -> u64 {
        self.weight
    }

    fn as_initial(&self, state: u32) -> Option<Value> {
        Some(self.values.get(state).clone())
    }

    fn show(&self, state: u32) -> String {
        format!("it holds {}", self.values.get(state))
    }

    fn observes(&self, action: Action) -> bool {
        matches!(action, Action::Read(_) | Action::Swap(..))
    }

    fn resets(&self, action: Action) -> bool {
        matches!(action, Action::Write(_) | Action::Swap(..) | Action::MaySwap(..))
    }

    /// Returns whether appends alone could turn `state` into the value that `observer` saw.
    fn leads_to(&self, state: u32, observer: Action) -> bool {
        let (Action::Read(wanted) | Action::Swap(wanted, _)) = observer else { return true };
        if wanted == state {
            return true;
        }
        match (self.values.get(state), self.values.get(wanted)) {
            (Value::Text(here), Value::Text(wanted)) => wanted.starts_with(&**here),
            (Value::List(here), Value::List(wanted)) => wanted.starts_with(here),
            (Value::Nil, wanted) => matches!(wanted, Value::Text(_) | Value::List(_)),
            (Value::Text(here), Value::List(wanted)) => {
                matches!(wanted.first(), Some(Value::Text(first)) if first.starts_with(&**here))
            }
            (here, Value::List(wanted)) => wanted.first() == Some(here),
            _ => false,
        }
    }
}
