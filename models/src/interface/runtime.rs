//! The capability and the settings of a model whose nodes each host an async runtime.

use serde::{Deserialize, Serialize};
use sim_core::nodes::tasks::TaskDelay;
use sim_core::{Describe, SimDuration};

use super::file_system::FileSystem;

/// A model that runs the user's async code in Squall's process.
pub trait Runtime {
    /// Calls `run`, which advances a run from its start, in the surroundings that the nodes need. It may use another
    /// thread.
    fn host(&self, hosting: &Hosting<'_>, run: &mut dyn FnMut());

    /// Continues a task's panic that its node has had no further event to raise. Call it at the end of the hosted `run`.
    fn raise_panic(&self);

    /// Calls `run`, which makes one whole run. Calls it again if the first use of a static may have changed that run.
    fn repeat_if_cold(&self, run: &mut dyn FnMut());

    /// Returns whether a run of this model has ended in this process, or `repeat_if_cold` is in progress.
    fn is_warm(&self) -> bool;

    /// Returns whether each node has its group's name, without a number.
    fn has_plain_names(&self) -> bool;
}

/// The facts about a run that a [`Runtime`] needs.
pub struct Hosting<'a> {
    pub settings: &'a RuntimeSpec,
    pub seed: u64,
    pub is_observed: bool,
    pub faults: FaultReach,
}

/// The parts of a machine that a scenario's faults act on.
#[derive(Clone, Copy, Debug, Default)]
pub struct FaultReach {
    pub disk: bool,
    pub network: bool,
    pub process: bool,
}

/// Settings for nodes of async Rust.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct RuntimeSpec {
    /// Whether every real write, socket, thread or busy loop stops the run. Default: false, so it stops the run only if
    /// it would escape the scenario's faults, and is otherwise a caveat.
    pub strict: bool,
    /// Rules by which a power loss takes back changes to files. Default: `Ext4`.
    pub file_system: FileSystem,
    /// Longest delay of a task that is ready to run. Default: 0, so the seed only reorders the tasks of one instant.
    pub max_delay: SimDuration,
    /// Whether the seed may delay a task at an await that would not wait. Turn it off for code that relies on
    /// `now_or_never` of tokio's locks and channels. Default: true.
    pub preempts: bool,
    /// The only delays of tasks, as `shrink` lists them. With an empty list, tasks run in the order in which they become
    /// ready. Default: the seed chooses the delays.
    pub delays: Option<Vec<TaskDelay>>,
    /// Real time for which a task may run without yielding. Squall then names it, and exits with 3. Default: 30 s.
    pub poll_timeout: SimDuration,
}

impl Default for RuntimeSpec {
    fn default() -> RuntimeSpec {
        RuntimeSpec {
            strict: false,
            file_system: FileSystem::default(),
            max_delay: SimDuration::ZERO,
            preempts: true,
            delays: None,
            poll_timeout: SimDuration::secs(30),
        }
    }
}

impl RuntimeSpec {
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == RuntimeSpec::default()
    }
}
