//! The sequential specification of a lock that is either free or held.
//!
//! As in Knossos' mutex, the holder is not tracked. Acquiring a held lock or releasing a free one cannot succeed; an
//! attempt that returned `false` observed that state.

use sim_core::{Call, Value};

use crate::consistency::linearizability::spec::{Op, Spec};

/// The sequential specification of a lock. The field is true if the lock is initially held. State 0 is free, and 1 is
/// held.
#[derive(Debug)]
pub(crate) struct Mutex(pub(crate) bool);

/// An operation on a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// A successful acquire.
    Acquire,
    /// A successful release.
    Release,
    /// A read or failed attempt that observed this state.
    Saw(u32),
}

impl Spec for Mutex {
    type Action = Action;

    fn action(&mut self, deed: &Op<'_>) -> Result<Option<Action>, String> {
        let refused = deed.value() == Some(&Value::Bool(false));
        match (deed.call, deed.value()) {
            (Call::Acquire, _) if refused => Ok(Some(Action::Saw(1))),
            (Call::Release, _) if refused => Ok(Some(Action::Saw(0))),
            (Call::Acquire, _) => Ok(Some(Action::Acquire)),
            (Call::Release, _) => Ok(Some(Action::Release)),
            (Call::Read, Some(Value::Bool(held))) => Ok(Some(Action::Saw(u32::from(*held)))),
            (Call::Read, _) => Ok(None),
            (other, _) => Err(format!("a mutex has no operation \"{}\"", other.name())),
        }
    }

    fn initial(&mut self) -> u32 {
        u32::from(self.0)
    }

    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Acquire => (state == 0).then_some(1),
            Action::Release => (state == 1).then_some(0),
            Action::Saw(seen) => (state == seen).then_some(state),
        }
    }

    fn is_observation(action: Action) -> bool {
        matches!(action, Action::Saw(_))
    }

    fn as_initial(&self, state: u32) -> Option<Value> {
        Some(Value::Bool(state == 1))
    }

    fn show(&self, state: u32) -> String {
        if state == 0 { "it is free".to_owned() } else { "it is held".to_owned() }
    }
}
