//! The state machine: a map in memory, which the log rebuilds after a crash.

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use futures_util::{Stream, TryStreamExt as _};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{EntryPayload, RaftSnapshotBuilder, StoredMembership};
use squall::prelude::{Call, Key, Operation, Value};

use crate::Types;

#[derive(Clone, Default)]
pub struct Machine(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    applied: Option<LogIdOf<Types>>,
    membership: StoredMembershipOf<Types>,
    values: HashMap<Option<Key>, Value>,
}

impl Machine {
    pub fn read(&self, key: Option<Key>) -> Value {
        self.state().values.get(&key).cloned().unwrap_or_default()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no panic")
    }

    fn execute(&self, Operation { key, call }: Operation) -> Value {
        let (value, result) = match call {
            Call::Write(value) => (value, Value::Nil),
            Call::Cas { from, to } if from == self.read(key) => (to, Value::Bool(true)),
            _ => return Value::Bool(false),
        };
        self.state().values.insert(key, value);
        result
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = ();
    type SnapshotBuilder = Machine;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let state = self.state();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.state().applied = Some(entry.log_id);
            let result = match entry.payload {
                EntryPayload::Normal(operation) => self.execute(operation),
                EntryPayload::Membership(members) => {
                    self.state().membership = StoredMembership::new(Some(entry.log_id), members);
                    Value::Nil
                }
                EntryPayload::Blank => Value::Nil,
            };
            if let Some(responder) = responder {
                responder.send(result);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        unreachable!("the log is never compacted")
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, ()>> {
        unreachable!("the log is never compacted")
    }
}
