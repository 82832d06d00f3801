//! Lazy application of committed entries to a server's state machine.
//!
//! A follower's state is not needed until the follower becomes leader, serves a read or takes a snapshot. Until then,
//! applying an entry only advances an index.
//!
//! The deferred entries are executed before every access to the state machine, and before applied entries are removed
//! from the log. The result is the same as eager application, which the tests verify.

use std::cell::{RefCell, RefMut};

use sim_core::Answer;

use super::log::Log;
use super::log::entry::{Index, Payload};
use crate::kit::KvStore;

/// A state machine that applies log entries only when it is accessed.
#[derive(Debug)]
pub(super) struct LazyState(RefCell<AppliedState>);

#[derive(Debug)]
struct AppliedState {
    machine: KvStore,
    to: Index,
}

impl LazyState {
    /// Wraps a state machine that has applied all entries up to index `to`.
    pub(super) fn new(machine: KvStore, to: Index) -> LazyState {
        LazyState(RefCell::new(AppliedState { machine, to }))
    }

    /// Applies any outstanding entries up to `applied` and returns the state machine.
    #[inline]
    pub(super) fn at(&self, log: &Log, applied: Index) -> RefMut<'_, KvStore> {
        let mut state = self.0.borrow_mut();
        if state.to < applied {
            state.apply_up_to(log, applied);
        }
        RefMut::map(state, |state| &mut state.machine)
    }

    /// Executes the deferred entries up to `applied`, if truncating the log at `from` would remove any entry up to that
    /// index.
    pub(super) fn before_truncate(&self, log: &Log, from: Index, applied: Index) {
        if from <= applied {
            drop(self.at(log, applied));
        }
    }

    /// Applies all entries up to `index` and returns the result of the command at `index`.
    #[inline]
    pub(super) fn apply_with_result(&mut self, log: &Log, index: Index) -> Option<Answer> {
        let state = self.0.get_mut();
        assert!(state.to < index, "each entry is applied once");
        state.apply_up_to(log, index - 1);
        state.to = index;
        match &log.get(index)?.payload {
            Payload::Command(command) => state.machine.apply(command, true),
            _ => None,
        }
    }
}

impl AppliedState {
    fn apply_up_to(&mut self, log: &Log, applied: Index) {
        while self.to < applied {
            self.to += 1;
            if let Some(Payload::Command(command)) = log.get(self.to).map(|entry| &entry.payload) {
                self.machine.apply(command, false);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::{any, prop_oneof};
    use sim_core::{Call, Key, Operation};

    use super::LazyState;
    use crate::consensus::raft::log::Log;
    use crate::consensus::raft::log::entry::{Entry, Payload};
    use crate::kit::{Command, KvStore};

    fn command(key: u64, serial: u32, number: i64) -> Command {
        let call = match number % 4 {
            0 => Call::Read,
            1 => Call::Write(number.into()),
            2 => Call::Add(number),
            _ => Call::Append(number.into()),
        };
        Command { process: 7, serial, operation: Operation { key: Some(Key(key)), call } }
    }

    proptest::proptest! {
        /// Compares lazy application with a reference that applies every command immediately.
        #[test]
        fn when_it_is_looked_at_makes_no_difference(
            steps in proptest::collection::vec(
                (0u64..3, 0u32..30, 0i64..9, prop_oneof!["apply", "apply", "answer", "look", "compact", "cut"]), 1..80),
            sessions in any::<bool>(),
        ) {
            let (mut log, mut twin) = (Log::default(), KvStore::new(sessions));
            let mut state = LazyState::new(KvStore::new(sessions), 0);
            for (index, (key, serial, number, what)) in (1..).zip(steps) {
                let command = command(key, serial, number);
                log.append(Arc::new(Entry::new(index, 1, Payload::Command(command.clone()))));
                let expected = twin.apply(&command, true);
                match what.as_str() {
                    "answer" => assert_eq!(state.apply_with_result(&log, index), expected),
                    "look" => assert_eq!(*state.at(&log, index), twin),
                    "compact" => {
                        drop(state.at(&log, index));
                        log.compact(index);
                    }
                    // Overwrite an entry that has already been applied.
                    "cut" => {
                        state.before_truncate(&log, index, index);
                        log.truncate(index);
                        log.append(Arc::new(Entry::new(index, 2, Payload::Noop)));
                    }
                    _ => {}
                }
            }
            assert_eq!(*state.at(&log, log.last_index()), twin);
        }
    }
}
