//! Scripted clients, whose operations and their times are listed by hand.

use serde::{Deserialize, Serialize};

use crate::clients::workload::OperationKind;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::value::{Call, Key, Operation, Value};

/// One operation of a scripted client. Omitted fields are drawn at random from `workload`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Scripted {
    /// Time of the operation, since the start of the clients.
    pub at: SimDuration,
    /// Index of the client within this group, from 0. Default: 0.
    #[serde(default)]
    pub client: u32,
    /// Kind of operation. Default: drawn from `workload`.
    #[serde(default, skip_serializing_if = "Option::is_none", alias = "ask")]
    pub operation: Option<OperationKind>,
    /// Key that the operation uses. Default: drawn from `workload`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<u64>,
    /// Value that the operation writes, appends, inserts or adds. Default: drawn from `workload`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<i64>,
    /// Draw the omitted fields with the random numbers of the client's n-th operation, counting from 0. Default: this
    /// operation's index among the client's operations.
    #[serde(default, skip_serializing_if = "Option::is_none", alias = "draws")]
    pub rng_index: Option<u64>,
}

impl Scripted {
    /// Creates an operation for the group's first client at time `at`, with all other fields drawn from `workload`.
    #[must_use]
    pub fn new(at: SimDuration) -> Scripted {
        Scripted { at, client: 0, operation: None, key: None, value: None, rng_index: None }
    }

    /// Overrides a generated operation's key and value with the scripted ones, if given.
    pub(crate) fn apply_to(&self, operation: &mut Operation) {
        if let Some(key) = self.key {
            operation.key = Some(Key(key));
        }
        let Some(stated) = self.value else { return };
        match &mut operation.call {
            Call::Write(value)
            | Call::Append(value)
            | Call::Insert(value)
            | Call::Remove(value)
            | Call::Contains(value)
            | Call::Enqueue(value)
            | Call::Push(value)
            | Call::InsertAt { value, .. }
            | Call::Cas { to: value, .. }
            | Call::Invoke { payload: value, .. } => *value = Value::Int(stated),
            Call::Add(by) => *by = stated,
            Call::Read
            | Call::Delete
            | Call::Dequeue
            | Call::Pop
            | Call::Acquire
            | Call::Release
            | Call::Txn(_)
            | Call::RemoveAt { .. } => {}
        }
    }
}

/// Validates a script for a group of `clients` clients.
pub(crate) fn validate(steps: &[Scripted], clients: u32) -> Result<(), ConfigError> {
    if let Some(step) = steps.iter().find(|step| step.client >= clients) {
        return Err(ConfigError::new(
            "Script",
            format!("client {} does not exist; the group has {clients}, starting at 0", step.client),
        ));
    }
    if steps.iter().any(|step| step.operation == Some(OperationKind::Lock)) {
        return Err(ConfigError::new("Script", "replace `Lock` with `Acquire` or `Release`"));
    }
    if steps.windows(2).any(|pair| pair[0].at > pair[1].at) {
        return Err(ConfigError::new("Script", "the operations must be in the order of their times"));
    }
    Ok(())
}

/// Splits a group's script into one list of operations per client.
pub(crate) fn by_client(steps: &[Scripted], clients: u32) -> Vec<Vec<Scripted>> {
    let mut all = vec![Vec::new(); clients as usize];
    for step in steps {
        all[step.client as usize].push(step.clone());
    }
    all
}
