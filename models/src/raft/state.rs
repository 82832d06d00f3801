//! Lazy application of committed entries to a server's state machine.
//!
//! A follower's state is not needed until it becomes leader, serves a read or takes a snapshot. Until then, applying an
//! entry only advances an index.
//!
//! The result is the same as eager application, which the tests verify. Every access first catches the state machine
//! up, and so does every removal of applied entries from the log.

use std::cell::{RefCell, RefMut};

use sim_core::history::Answer;

use super::entry::{Index, Payload};
use super::log::Log;
use crate::kit::KvStore;

/// A state machine that applies log entries only when it is accessed.
#[derive(Debug)]
pub(super) struct State(RefCell<Brought>);

#[derive(Debug)]
struct Brought {
    machine: KvStore,
    to: Index,
}

impl State {
    /// Wraps a state machine that has applied all entries up to index `to`.
    pub(super) fn new(machine: KvStore, to: Index) -> State {
        State(RefCell::new(Brought { machine, to }))
    }

    /// Applies any outstanding entries up to `applied` and returns the state machine.
    #[inline]
    pub(super) fn at(&self, log: &Log, applied: Index) -> RefMut<'_, KvStore> {
        let mut brought = self.0.borrow_mut();
        if brought.to < applied {
            brought.bring(log, applied);
        }
        RefMut::map(brought, |brought| &mut brought.machine)
    }

    /// Catches up to `applied` if truncating the log at `from` would remove applied entries.
    pub(super) fn before_cut(&self, log: &Log, from: Index, applied: Index) {
        if from <= applied {
            drop(self.at(log, applied));
        }
    }

    /// Applies all entries up to `index` and returns the result of the command at `index`.
    #[inline]
    pub(super) fn answer(&mut self, log: &Log, index: Index) -> Option<Answer> {
        let brought = self.0.get_mut();
        assert!(brought.to < index, "each entry is applied once");
        brought.bring(log, index - 1);
        brought.to = index;
        match &log.get(index)?.payload {
            Payload::Command(command) => brought.machine.apply(command, true),
            _ => None,
        }
    }
}

impl Brought {
    fn bring(&mut self, log: &Log, applied: Index) {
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

    use super::State;
    use crate::kit::Command;
    use crate::kit::KvStore;
    use crate::raft::entry::{Entry, Payload};
    use crate::raft::log::Log;
    use proptest::prelude::{any, prop_oneof};
    use sim_core::value::{Call, Key, Operation};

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
            let mut state = State::new(KvStore::new(sessions), 0);
            for (index, (key, serial, number, what)) in (1..).zip(steps) {
                let command = command(key, serial, number);
                log.append(Arc::new(Entry::new(index, 1, Payload::Command(command.clone()))));
                let told = twin.apply(&command, true);
                match what.as_str() {
                    "answer" => assert_eq!(state.answer(&log, index), told),
                    "look" => assert_eq!(*state.at(&log, index), twin),
                    "compact" => {
                        drop(state.at(&log, index));
                        log.compact(index);
                    }
                    // Overwrite an entry that has already been applied.
                    "cut" => {
                        state.before_cut(&log, index, index);
                        log.cut(index);
                        log.append(Arc::new(Entry::new(index, 2, Payload::Noop)));
                    }
                    _ => {}
                }
            }
            assert_eq!(*state.at(&log, log.last_index()), twin);
        }
    }
}
