//! The sequential specifications of queues, stacks, priority queues and logs.
//!
//! Capacity is unlimited. Removing from an empty container returns at once and does not block.

use std::cmp::Ordering;

use indexmap::IndexMap;
use sim_core::{Call, Value};

use super::list_trie::{EMPTY, ListTrie};
use crate::consistency::linearizability::hash::{BuildQuickHasher, Interner};
use crate::consistency::linearizability::priority::compare;
use crate::consistency::linearizability::spec::{Op, Spec};

/// The kind of container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// First in, first out.
    Queue,
    /// Last in, first out.
    Stack,
    /// Smallest element first.
    Priority,
    /// An append-only log that is read whole. The number is the position reported for the first element.
    Log(i64),
}

/// The sequential specification of a queue, stack, priority queue or log. A state is the interned id of the element
/// list.
#[derive(Debug)]
pub(crate) struct Sequence {
    kind: Kind,
    elements: Interner<Value>,
    /// The interned states of stacks, priority queues and logs.
    paths: ListTrie,
    queues: Interner<Vec<u32>>,
    steps: IndexMap<(u32, u32), u32, BuildQuickHasher>,
    initial: Vec<Value>,
    /// A cache of a recent log read: each element's id, with the state of the log up to that element. The next read
    /// usually starts with the same elements.
    read: Vec<(u32, u32)>,
    /// By element id, whether some operation removed or read the element.
    seen: Vec<bool>,
    /// Whether some element is added by a pending operation.
    has_pending_adds: bool,
    /// Whether any append returned its position.
    has_positions: bool,
    weight: u64,
}

/// An operation on a container, with elements as interned ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// An enqueue, push or append of this element.
    Add(u32),
    /// An append of this element that returned its position.
    AddAt(u32, i64),
    /// A removal that returned this element.
    Take(u32),
    /// A removal that found the container empty.
    Empty,
    /// A removal with an unknown result.
    MayTake,
    /// A read of the whole log that returned this state.
    Read(u32),
}

impl Sequence {
    /// Creates a container with the elements of `initial`, if that is a list. The head of a queue or log comes first,
    /// and the top of a stack last.
    pub(crate) fn new(kind: Kind, initial: &Value) -> Sequence {
        let mut initial = if let Value::List(items) = initial { items.clone() } else { Vec::new() };
        if kind == Kind::Priority {
            // Store the smallest element last, so that removal is a pop.
            initial.sort_by(|a, b| compare(b, a));
        }
        Sequence {
            kind,
            elements: Interner::new(),
            paths: ListTrie::new(),
            queues: Interner::new(),
            steps: IndexMap::default(),
            initial,
            read: Vec::new(),
            seen: Vec::new(),
            has_pending_adds: false,
            has_positions: false,
            weight: 0,
        }
    }

    /// Interns a list of elements, given in storage order, as a state.
    fn state(&mut self, elements: Vec<u32>) -> u32 {
        if self.kind == Kind::Queue { self.queues.intern(elements) } else { self.paths.of(elements) }
    }

    /// Interns the result of a log read as a state, and marks its elements as seen.
    fn intern_read(&mut self, items: &[Value]) -> u32 {
        let known = self.read.iter().zip(items);
        let shared = known.take_while(|((element, _), item)| self.elements.get(*element) == *item).count();
        if shared < items.len() {
            self.read.truncate(shared);
        }
        for item in &items[shared..] {
            let element = self.elements.intern_ref(item);
            self.mark_seen(element);
            let before = self.read.last().map_or(EMPTY, |(_, state)| *state);
            self.read.push((element, self.paths.append(before, element)));
        }
        items.len().checked_sub(1).map_or(EMPTY, |last| self.read[last].1)
    }

    fn add(&mut self, state: u32, element: u32) -> u32 {
        match self.kind {
            Kind::Queue => {}
            Kind::Stack | Kind::Log(_) => return self.paths.append(state, element),
            Kind::Priority => return self.add_in_order(state, element),
        }
        if let Some(&after) = self.steps.get(&(state, element)) {
            return after;
        }
        let mut all = self.queues.get(state).clone();
        all.push(element);
        self.weight += 16 + all.len() as u64;
        let after = self.queues.intern(all);
        self.steps.insert((state, element), after);
        after
    }

    /// Inserts into a priority queue by popping the smaller elements and pushing them back afterwards.
    fn add_in_order(&mut self, state: u32, element: u32) -> u32 {
        let value = self.elements.get(element);
        let (mut rest, mut lesser) = (state, Vec::new());
        while let Some((last, before)) = self.paths.last(rest)
            && compare(self.elements.get(last), value).is_lt()
        {
            lesser.push(last);
            rest = before;
        }
        let with = self.paths.append(rest, element);
        lesser.into_iter().rev().fold(with, |state, element| self.paths.append(state, element))
    }

    /// Returns the next element to remove and the state without it, or `None` if the container is empty.
    fn take(&mut self, state: u32) -> Option<(u32, u32)> {
        if self.kind != Kind::Queue {
            return self.paths.last(state);
        }
        let all = self.queues.get(state);
        let element = *all.first()?;
        // `u32::MAX` is not an element id, so it serves as the cache key for a removal.
        if let Some(&after) = self.steps.get(&(state, u32::MAX)) {
            return Some((element, after));
        }
        let rest = all[1..].to_vec();
        self.weight += 16 + rest.len() as u64;
        let after = self.queues.intern(rest);
        self.steps.insert((state, u32::MAX), after);
        Some((element, after))
    }

    fn is_empty(&self, state: u32) -> bool {
        if self.kind == Kind::Queue { self.queues.get(state).is_empty() } else { state == EMPTY }
    }

    fn mark_seen(&mut self, element: u32) {
        let element = element as usize;
        if self.seen.len() <= element {
            self.seen.resize(element + 1, false);
        }
        self.seen[element] = true;
    }

    fn unsupported(&self, call: &Call) -> String {
        let name = match self.kind {
            Kind::Queue => "queue",
            Kind::Stack => "stack",
            Kind::Priority => "priority queue",
            Kind::Log(_) => "log",
        };
        format!("a {name} has no operation \"{}\"", call.name())
    }
}

impl Spec for Sequence {
    type Action = Action;
    const HAS_LOOKAHEAD: bool = true;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<Action>, String> {
        self.has_pending_adds |= !op.is_required() && !matches!(op.call, Call::Dequeue | Call::Pop);
        Ok(Some(match (self.kind, op.call) {
            (Kind::Queue | Kind::Priority, Call::Enqueue(v)) | (Kind::Stack, Call::Push(v)) => {
                Action::Add(self.elements.intern_ref(v))
            }
            (Kind::Log(_), Call::Append(v)) => match op.value() {
                Some(Value::Int(position)) => {
                    self.has_positions = true;
                    Action::AddAt(self.elements.intern_ref(v), *position)
                }
                _ => Action::Add(self.elements.intern_ref(v)),
            },
            (Kind::Queue | Kind::Priority, Call::Dequeue) | (Kind::Stack, Call::Pop) => match op.value() {
                None => Action::MayTake,
                Some(Value::Nil) => Action::Empty,
                Some(value) => {
                    let element = self.elements.intern_ref(value);
                    self.mark_seen(element);
                    Action::Take(element)
                }
            },
            (Kind::Log(_), Call::Read) => match op.value() {
                Some(Value::List(items)) => Action::Read(self.intern_read(items)),
                Some(Value::Nil) => Action::Read(EMPTY),
                Some(other) => return Err(format!("a log cannot read {other}")),
                None => return Ok(None),
            },
            (_, other) => return Err(self.unsupported(other)),
        }))
    }

    fn initial(&mut self) -> u32 {
        let elements: Vec<_> = self.initial.iter().map(|item| self.elements.intern_ref(item)).collect();
        self.state(elements)
    }

    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Add(element) => Some(self.add(state, element)),
            Action::AddAt(element, position) => {
                let Kind::Log(first) = self.kind else { return None };
                let here = first.saturating_add(i64::from(self.paths.length(state)));
                (here == position).then(|| self.add(state, element))
            }
            Action::Take(wanted) => {
                let (element, after) = self.take(state)?;
                (element == wanted).then_some(after)
            }
            Action::Empty => self.is_empty(state).then_some(state),
            Action::MayTake => Some(self.take(state).map_or(state, |(_, after)| after)),
            Action::Read(seen) => (seen == state).then_some(state),
        }
    }

    fn is_observation(action: Action) -> bool {
        matches!(action, Action::Empty | Action::Read(_))
    }

    /// Returns whether an add can be ignored because nobody saw its element. If log appends return positions, no add
    /// can be ignored, because each one shifts the later positions.
    fn is_irrelevant(&self, action: Action) -> bool {
        let Action::Add(element) = action else { return false };
        !self.has_positions && !self.seen.get(element as usize).is_some_and(|&seen| seen)
    }

    /// Returns whether a pending operation can be postponed until after `next`.
    ///
    /// A pending removal can wait until another removal needs a later element or finds the container empty. A pending
    /// add can wait until its element is removed or, in a queue, until another element is added.
    fn can_defer(&self, before: u32, pending: Action, next: Action, next_pends: bool) -> bool {
        match (self.kind, pending, next) {
            (Kind::Stack | Kind::Priority, Action::Add(element), _) => next != Action::Take(element),
            (Kind::Queue, Action::Add(element), Action::Take(other)) => element != other,
            (Kind::Queue | Kind::Stack, Action::MayTake, Action::Add(_)) => true,
            (Kind::Priority, Action::MayTake, Action::Add(element)) => {
                let added = self.elements.get(element);
                // If the queue is empty, treat the added element as greater than the minimum.
                let order = self
                    .paths
                    .last(before)
                    .map_or(Ordering::Greater, |(min, _)| compare(added, self.elements.get(min)));
                // A pending add is paired with the removal of its element, which must then be the smallest.
                if next_pends { order.is_le() } else { order.is_ge() }
            }
            _ => false,
        }
    }

    fn is_finite(&self) -> bool {
        !self.has_pending_adds || matches!(self.kind, Kind::Stack | Kind::Priority)
    }

    /// Finds a violation without a search: an element was removed more often than it was added, or before it was added.
    fn refute(&mut self, deeds: &[Op<'_>]) -> Option<u64> {
        if matches!(self.kind, Kind::Log(_)) {
            return None;
        }
        let mut added: IndexMap<&Value, Vec<u64>, BuildQuickHasher> = IndexMap::default();
        let mut taken: IndexMap<&Value, Vec<u64>, BuildQuickHasher> = IndexMap::default();
        for value in &self.initial {
            added.entry(value).or_default().push(0);
        }
        for op in deeds {
            match (op.call, op.value()) {
                (Call::Enqueue(value) | Call::Push(value), _) => {
                    added.entry(value).or_default().push(op.invoked);
                }
                (Call::Dequeue | Call::Pop, Some(value)) if *value != Value::Nil => {
                    taken.entry(value).or_default().push(op.returned);
                }
                _ => {}
            }
        }
        let mut found: Option<u64> = None;
        for (value, mut taken) in taken {
            let mut added = added.get(value).cloned().unwrap_or_default();
            added.sort_unstable();
            taken.sort_unstable();
            let early = taken
                .iter()
                .enumerate()
                .find(|&(rank, &returned)| added.get(rank).is_none_or(|&invoked| invoked > returned));
            if let Some((_, &returned)) = early {
                found = Some(found.map_or(returned, |found| found.min(returned)));
            }
        }
        found
    }

    fn memory_words(&self) -> u64 {
        self.weight + self.paths.weight()
    }

    fn show(&self, state: u32) -> String {
        let all = if self.kind == Kind::Queue {
            self.queues.get(state).clone()
        } else {
            self.paths.elements(state)
        };
        let mut elements: Vec<String> =
            all.into_iter().map(|element| self.elements.get(element).to_string()).collect();
        if self.kind == Kind::Priority {
            elements.reverse();
        }
        if elements.is_empty() {
            "it is empty".to_owned()
        } else {
            format!("it holds {}", elements.join(" "))
        }
    }

    fn observes(&self, action: Action) -> bool {
        matches!(action, Action::Read(_))
    }

    fn resets(&self, _action: Action) -> bool {
        !matches!(self.kind, Kind::Log(_))
    }

    /// Returns whether appends could turn `state` into the log that `observer` read.
    fn leads_to(&self, state: u32, observer: Action) -> bool {
        let Action::Read(wanted) = observer else { return true };
        self.paths.begins_with(wanted, state)
    }
}
