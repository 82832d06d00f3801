//! The reports of a node that hosts an async runtime: the order of its tasks, and a test's commands.

use std::fmt;
use std::panic::Location;

use serde::{Deserialize, Serialize};

use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// A delay of one async task, during which the node's other tasks run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct TaskDelay {
    /// Name of the node.
    pub node: String,
    /// Number of the node's restarts before the delay. Default: 0.
    #[serde(default)]
    pub restarts: u32,
    /// Number of the task, in the order of spawning. The main task is 0.
    pub task: u32,
    /// Number of times that the task has waited before the delay. Default: 0.
    #[serde(default)]
    pub waits: u64,
    /// Number of the `await` since the last wait at which the task stops, counting those on tokio's locks, channels and
    /// timers, and on sockets and files. Default: 0, which is before the task runs.
    #[serde(default)]
    pub at_await: u32,
    /// Length of the delay. One below a microsecond changes only the order of the tasks.
    pub by: SimDuration,
}

/// A task of one life of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskName {
    pub number: u32,
    pub origin: TaskOrigin,
}

/// The code that a task runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TaskOrigin {
    Main,
    Spawned(&'static Location<'static>),
    Blocking,
    /// The write of a file that tokio makes in the background.
    Write,
}

/// A fact about one task. A run without an observer reports only the delays that its scenario lists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TaskEvent {
    Delayed(TaskDelay),
    /// The task runs while this one is delayed.
    Overtakes(TaskName),
    /// The task looks at the file with this path.
    Reads(String),
    /// The task changes the file with this path.
    Writes(String),
}

/// A request of a test's code to the engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    Crash(crate::faults::Crash),
    /// Ends a [`Command::Crash`].
    Boot,
    /// Calls `NodeHooks::on_delegated_fault`.
    Wake,
}

impl fmt::Display for TaskName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.origin {
            TaskOrigin::Main => f.write_str("the main task"),
            TaskOrigin::Spawned(at) => write!(f, "task {} ({})", self.number, source_line(at)),
            TaskOrigin::Blocking => write!(f, "blocking task {}", self.number),
            TaskOrigin::Write => write!(f, "task {} (a write without `flush`)", self.number),
        }
    }
}

/// Continues a sentence that begins with the task.
impl fmt::Display for TaskEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TaskEvent::Delayed(TaskDelay { waits, at_await, by, .. }) => {
                f.write_str("is delayed")?;
                if *by >= SimDuration::us(1) {
                    write!(f, " by {by}")?;
                }
                match (waits, at_await) {
                    (0, 0) => f.write_str(" before it starts"),
                    (0, _) => write!(f, " at await {at_await} since its start"),
                    (_, 0) => write!(f, " when it wakes from wait {waits}"),
                    _ => write!(f, " at await {at_await} since wait {waits}"),
                }
            }
            TaskEvent::Overtakes(other) => write!(f, "runs ahead of {other}"),
            TaskEvent::Reads(path) => write!(f, "reads {path}"),
            TaskEvent::Writes(path) => write!(f, "writes {path}"),
        }
    }
}

/// Formats a location as `file:line`. A dependency's path begins with its package, such as `raft-0.7.0/src/raft.rs`. The
/// folders above differ between machines, and the line identifies a failure in capsules and shards.
#[must_use]
pub fn source_line(at: &Location<'_>) -> String {
    let below = |cache: &str| Some(at.file().rsplit_once(cache)?.1.split_once(['/', '\\'])?.1);
    let file = ["/registry/src/", "\\registry\\src\\"].into_iter().find_map(below).unwrap_or(at.file());
    format!("{file}:{}", at.line())
}
