//! The linearizability checker (Herlihy & Wing, 1990).
//!
//! A history is linearizable if each operation can take effect at one instant between its invocation and its
//! completion, with the same results as in sequential execution.
//!
//! The checker splits a history into independent objects. It uses a near-linear algorithm where an object's values are
//! unique, and a search otherwise. A violation is minimized to a few operations and explained in text.

mod anomaly;
mod dead_ends;
pub mod decide;
mod explain;
mod fast;
mod hash;
mod models;
mod object;
pub(crate) mod order;
mod partition;
mod prefix;
pub(crate) mod priority;
mod search;
pub(crate) mod sequential;
mod shrink;
mod solve;
mod spec;
#[cfg(test)]
mod tests;
mod values;
mod work;

use std::fmt;
use std::str::FromStr;

use sim_core::{History, Value};

use crate::histories::KeyNames;
use crate::verdict::Verdict;

pub use decide::{Decision, decide};
pub(crate) use explain::describe_entry;
pub use object::{Object, check_object};
pub use partition::objects;
pub(crate) use search::short_budget;

/// The data type to check a history against. If operations have keys, each key is a separate object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// A register with read, write and compare-and-set.
    Register,
    /// Several registers, which transactions read and write atomically.
    MultiRegister,
    /// A map: read, write, compare-and-set, delete and append, by key.
    KeyValue,
    /// A set: insert, remove, contains, read.
    Set,
    /// A first-in, first-out queue.
    Queue,
    /// A stack.
    Stack,
    /// A priority queue that returns its smallest element first.
    PriorityQueue,
    /// A counter: add, read.
    Counter,
    /// A lock: acquire, release. The holder is not tracked.
    Mutex,
    /// A log: append, read.
    Log,
}

/// Options of the linearizability checker.
#[derive(Clone, Debug, PartialEq)]
pub struct Options {
    /// The initial value of each object.
    pub initial: Value,
    /// Maximum number of search states to visit per object before returning [`Verdict::Unknown`].
    pub configurations_max: u64,
    /// The names of keys, for messages.
    #[doc(hidden)]
    pub names: KeyNames,
    /// Whether to use the near-linear algorithms. If false, every object uses the general search.
    pub fast_paths: bool,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            initial: Value::Nil,
            configurations_max: 10_000_000,
            names: KeyNames::default(),
            fast_paths: true,
        }
    }
}

/// Checks a history for linearizability, and explains any violation.
#[must_use]
pub fn check(history: &History, model: Model, options: &Options) -> Verdict {
    decide(history, model, options).explain(options)
}

impl Model {
    /// The names of all models. The first entry for a model is its canonical name; the others are aliases from other
    /// tools.
    pub const NAMES: [(&'static str, Model); 20] = [
        ("register", Model::Register),
        ("cas-register", Model::Register),
        ("etcd-cas-register", Model::Register),
        ("multi-register", Model::MultiRegister),
        ("key-value", Model::KeyValue),
        ("kv", Model::KeyValue),
        ("kv-partitioned", Model::KeyValue),
        ("kv-unpartitioned", Model::KeyValue),
        ("map", Model::KeyValue),
        ("set", Model::Set),
        ("queue", Model::Queue),
        ("fifo-queue", Model::Queue),
        ("stack", Model::Stack),
        ("priority-queue", Model::PriorityQueue),
        ("counter", Model::Counter),
        ("mutex", Model::Mutex),
        ("lock", Model::Mutex),
        ("log", Model::Log),
        ("append-log", Model::Log),
        ("lifo-stack", Model::Stack),
    ];

    /// Returns the model's canonical name.
    #[must_use]
    pub fn name(self) -> &'static str {
        Model::NAMES.iter().find(|(_, model)| *model == self).map_or("register", |(name, _)| name)
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Model {
    type Err = String;

    /// Parses a model's name or alias.
    ///
    /// # Errors
    /// A message that lists the valid names.
    fn from_str(text: &str) -> Result<Model, String> {
        Model::NAMES.iter().find(|(name, _)| *name == text).map(|(_, model)| *model).ok_or_else(|| {
            let names: Vec<&str> = Model::NAMES.iter().map(|(name, _)| *name).collect();
            format!("no model \"{text}\"; there are {}", names.join(", "))
        })
    }
}
