//! The inputs of the linearizability search: one object's operations (call, reply, start and end position), and the
//! trait that specifies the object's sequential behavior.
//!
//! Failed operations are omitted because they had no effect. Reads without a reply are omitted because they constrain
//! nothing.

use sim_core::{Answer, Call, Entry, Outcome, Value};

/// The completion position of an operation whose outcome is unknown.
pub(crate) const PENDING: u64 = u64::MAX;

/// An operation that took effect, or may have.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Op<'a> {
    /// Index into the history's entries.
    pub entry: usize,
    /// Position of the invocation in the history.
    pub invoked: u64,
    /// Position of the completion in the history, or [`PENDING`] if the outcome is unknown.
    pub returned: u64,
    pub call: &'a Call,
    /// The reply. `None` for a pending operation.
    pub answer: Option<&'a Answer>,
}

/// The sequential specification of an object, as a state machine whose states and actions are cheap to copy and
/// compare.
pub(crate) trait Spec {
    /// An operation with its reply. Equal actions are interchangeable.
    type Action: Copy + PartialEq + std::fmt::Debug;

    /// True if the specification implements [`Spec::leads_to`], which lets the search prune by looking ahead.
    const HAS_LOOKAHEAD: bool = false;

    /// Converts an operation to an action. Returns `None` if the operation constrains nothing and changes nothing.
    ///
    /// # Errors
    /// Returns a message if the object does not support the operation.
    fn action(&mut self, deed: &Op<'_>) -> Result<Option<Self::Action>, String>;

    /// Returns the initial state.
    fn initial(&mut self) -> u32;

    /// Applies `action` to `state`. Returns `None` if the action's reply is impossible in that state.
    fn step(&mut self, state: u32, action: Self::Action) -> Option<u32>;

    /// Returns true if the action never changes the state.
    fn is_observation(action: Self::Action) -> bool;

    /// Converts a state to a value that, as `Options::initial`, would start an object in that state. Returns `None` if
    /// there is no such value.
    fn as_initial(&self, _state: u32) -> Option<Value> {
        None
    }

    /// Tries to disprove linearizability without a search. Returns the history position by which the contradiction is
    /// complete.
    fn refute(&mut self, _deeds: &[Op<'_>]) -> Option<u64> {
        None
    }

    /// Allows one state to stand for all those that no operation can tell apart. Called after all operations were
    /// converted to actions, and only if no state will be shown.
    fn merge_unseen_states(&mut self) {}

    /// Returns true if a pending operation with this action cannot help to explain any reply. Called after all
    /// operations were converted to actions.
    fn is_irrelevant(&self, _action: Self::Action) -> bool {
        false
    }

    /// Returns true if the search can skip applying the pending action just before the next action, because applying it
    /// later or never works equally well. `before` is the state without the pending action.
    fn can_defer(
        &self,
        _before: u32,
        _pending: Self::Action,
        _next: Self::Action,
        _next_pends: bool,
    ) -> bool {
        false
    }

    /// Returns true if the state space stays finite when pending operations may repeat without limit. Called after all
    /// operations were converted to actions.
    fn is_finite(&self) -> bool {
        true
    }

    /// Returns the approximate memory use of the states seen so far, in machine words.
    fn memory_words(&self) -> u64 {
        0
    }

    /// Describes a state for a report, as a clause that follows "then": `it holds 5`.
    fn show(&self, state: u32) -> String;

    /// Returns true if the action reads the whole state, so that it can be passed to [`Spec::leads_to`].
    fn observes(&self, _action: Self::Action) -> bool {
        false
    }

    /// Returns true if the action may overwrite the state with an unrelated value.
    fn resets(&self, _action: Self::Action) -> bool {
        true
    }

    /// Returns true if the state can still become one in which the observing action gets its result, assuming that no
    /// action overwrites the state (see `resets`).
    fn leads_to(&self, _state: u32, _observer: Self::Action) -> bool {
        true
    }
}

/// The result of a linearizability search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SearchResult {
    /// There is a linearization.
    Yes,
    /// No linearization exists, even for the prefix of the history up to this position.
    No(u64),
    /// The search ran out of steps or memory.
    Exhausted,
    /// The object does not support one of the operations. Contains the error message.
    Unsupported(String),
}

impl<'a> Op<'a> {
    /// Returns the single value that the operation observed, if any.
    pub(super) fn observed_value(&self) -> Option<&'a Value> {
        match self.call {
            Call::Read | Call::Dequeue | Call::Pop => {
                self.value().filter(|value| !matches!(value, Value::Nil | Value::List(_)))
            }
            Call::Cas { from, .. } if self.value() == Some(&Value::Bool(true)) => Some(from),
            _ => None,
        }
    }

    /// Returns true if the operation could have produced `value` or part of it.
    pub(super) fn produces(&self, value: &Value) -> bool {
        match self.call {
            Call::Write(v) | Call::Enqueue(v) | Call::Push(v) => v == value,
            Call::Cas { to, .. } => to == value && self.value() != Some(&Value::Bool(false)),
            Call::Append(v) => match (value, v) {
                (Value::Text(whole), Value::Text(part)) => whole.contains(&**part),
                (Value::List(items), part) => items.contains(part),
                _ => false,
            },
            Call::Add(_) => true,
            _ => false,
        }
    }

    /// Converts a history entry. Returns `None` for a failed operation, or a read whose outcome is unknown.
    pub(crate) fn of(index: usize, entry: &'a Entry) -> Option<Op<'a>> {
        let (returned, answer) = match &entry.outcome {
            Outcome::Failed(_) => return None,
            Outcome::Unknown(_) if entry.operation.call.is_read_only() => return None,
            Outcome::Unknown(_) => (PENDING, None),
            Outcome::Ok(answer) => (entry.completed_index, Some(answer)),
        };
        Some(Op { entry: index, invoked: entry.invoked_index, returned, call: &entry.operation.call, answer })
    }

    /// Returns the value in the reply, if any.
    pub(crate) fn value(&self) -> Option<&'a Value> {
        match self.answer {
            Some(Answer::Value(value)) => Some(value),
            _ => None,
        }
    }

    /// Returns true if the call or its reply shows that the operation changed nothing, as for a read or a failed
    /// compare-and-set. Removing it only removes constraints.
    pub(super) fn is_observation(&self) -> bool {
        match self.call {
            Call::Cas { .. } | Call::Acquire | Call::Release | Call::Insert(_) | Call::Remove(_) => {
                self.value() == Some(&Value::Bool(false))
            }
            Call::Dequeue | Call::Pop => self.value() == Some(&Value::Nil),
            call => call.is_read_only(),
        }
    }

    /// Returns true for a dequeue or pop with an unknown outcome, which may have taken any element.
    pub(super) fn is_pending_take(&self) -> bool {
        matches!(self.call, Call::Dequeue | Call::Pop) && !self.is_required()
    }

    /// Returns a copy of the operation with an unknown outcome.
    pub(crate) fn into_pending(self) -> Op<'a> {
        Op { returned: PENDING, answer: None, ..self }
    }

    /// Returns true if the operation succeeded, so every linearization must include it.
    pub(crate) fn is_required(&self) -> bool {
        self.answer.is_some()
    }
}
