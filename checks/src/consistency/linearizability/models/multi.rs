//! The sequential specification of several registers with atomic transactions: Knossos' multi-register, or any strictly
//! serializable store.
//!
//! A transaction's steps run in order at one instant, so a read sees the transaction's earlier writes.

use indexmap::IndexMap;
use sim_core::{Answer, Call, Key, MicroOp, Value};

use crate::consistency::linearizability::hash::{BuildQuickHasher, Interner};
use crate::consistency::linearizability::spec::{Op, Spec};
use crate::histories::KeyNames;

/// The sequential specification of a multi-register. A state is the interned id of all register values.
#[derive(Debug)]
pub(crate) struct Multi {
    values: Interner<Value>,
    keys: Interner<Key>,
    transactions: Interner<Vec<Step>>,
    states: Interner<Vec<u32>>,
    steps: IndexMap<(u32, u32), Option<u32>, BuildQuickHasher>,
    initial: Value,
    names: KeyNames,
    weight: u64,
}

/// One step of a transaction, as interned (key, value) ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Step {
    Read(u32, u32),
    Write(u32, u32),
    Append(u32, u32),
}

/// A transaction's interned id, and whether the transaction writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Action(u32, bool);

impl Multi {
    /// Creates registers that all start with `initial`. `names` supplies key names for messages.
    pub(crate) fn new(initial: &Value, names: &KeyNames) -> Multi {
        Multi {
            values: Interner::new(),
            keys: Interner::new(),
            transactions: Interner::new(),
            states: Interner::new(),
            steps: IndexMap::default(),
            initial: initial.clone(),
            names: names.clone(),
            weight: 0,
        }
    }

    fn translate(&mut self, step: &MicroOp) -> Option<Step> {
        Some(match step {
            MicroOp::Read(_, None) => return None,
            MicroOp::Read(key, Some(value)) => {
                Step::Read(self.keys.intern(*key), self.values.intern_ref(value))
            }
            MicroOp::Write(key, value) => Step::Write(self.keys.intern(*key), self.values.intern_ref(value)),
            MicroOp::Append(key, value) => {
                Step::Append(self.keys.intern(*key), self.values.intern_ref(value))
            }
        })
    }

    /// Returns the state after a transaction, or `None` if the transaction is impossible in `state`.
    fn apply(&mut self, state: u32, transaction: u32) -> Option<u32> {
        let mut cells = self.states.get(state).clone();
        let initial = self.values.intern_ref(&self.initial);
        for step in self.transactions.get(transaction).clone() {
            let (Step::Read(cell, _) | Step::Write(cell, _) | Step::Append(cell, _)) = step;
            if cells.len() <= cell as usize {
                cells.resize(cell as usize + 1, initial);
            }
            let here = &mut cells[cell as usize];
            match step {
                Step::Read(_, value) if *here != value => return None,
                Step::Read(..) => {}
                Step::Write(_, value) => *here = value,
                Step::Append(_, value) => {
                    let mut list = match self.values.get(*here) {
                        Value::List(items) => items.clone(),
                        Value::Nil => Vec::new(),
                        _ => return None,
                    };
                    list.push(self.values.get(value).clone());
                    *here = self.values.intern(Value::List(list));
                }
            }
        }
        // Trim trailing initial values, so that equal states have equal encodings.
        while cells.last() == Some(&initial) {
            cells.pop();
        }
        self.weight += 16 + cells.len() as u64;
        Some(self.states.intern(cells))
    }
}

impl Spec for Multi {
    type Action = Action;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<Action>, String> {
        let Call::Txn(invoked) = op.call else {
            return Err(format!(
                "a multi-register has no operation \"{}\", only transactions",
                op.call.name()
            ));
        };
        let steps = match op.answer {
            Some(Answer::Txn(completed)) if !completed.is_empty() => completed,
            _ => invoked,
        };
        let steps: Vec<Step> = steps.iter().filter_map(|step| self.translate(step)).collect();
        let changes = steps.iter().any(|step| !matches!(step, Step::Read(..)));
        if steps.is_empty() {
            return Ok(None);
        }
        Ok(Some(Action(self.transactions.intern(steps), changes)))
    }

    fn initial(&mut self) -> u32 {
        self.states.intern(Vec::new())
    }

    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        if let Some(known) = self.steps.get(&(state, action.0)) {
            return *known;
        }
        let after = self.apply(state, action.0);
        self.steps.insert((state, action.0), after);
        after
    }

    fn is_observation(action: Action) -> bool {
        !action.1
    }

    fn memory_words(&self) -> u64 {
        self.weight
    }

    fn show(&self, state: u32) -> String {
        let cells = self.states.get(state).iter().enumerate();
        let words: Vec<String> = cells
            .map(|(cell, &value)| {
                format!("{} = {}", self.names.key_label(*self.keys.get(cell as u32)), self.values.get(value))
            })
            .collect();
        if words.is_empty() {
            format!("all hold {}", self.initial)
        } else {
            format!("it holds {}", words.join(", "))
        }
    }
}
