//! The settings of the model `Program`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim_core::{Bytes, ConfigError, Describe, SimDuration};

use crate::services::Service;
use crate::session::client_number;
use crate::topology::BroadcastTopology;
use crate::workload::MaelstromWorkload;

/// Maximum number of processes in a cluster.
const NODES_MAX: u32 = 200;
/// Maximum of `key_count`, `max_txn_length` and `cpus`.
const COUNT_MAX: u32 = 1000;

/// A program that speaks Maelstrom's protocol: JSON lines on standard input and output. Each node is one process.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Program {
    /// Path of the program, from the current folder, or the name of a command. It starts only with `--bin` or
    /// `--allow-programs` on the command line.
    pub bin: String,
    /// Arguments of the program, which need `--allow-programs`. One that names a file becomes an absolute path. Default: none.
    #[serde(default)]
    pub args: Vec<String>,
    /// Environment variables of the program. Each needs `--env` or `--allow-programs` on the command line. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// Names of further variables, whose values stay out of the scenario. Each comes from `--env`, or with
    /// `--allow-programs` from the shell. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pass_env: Vec<String>,
    /// Requests that the program gets.
    pub workload: MaelstromWorkload,
    /// Neighbours that the `topology` message of `Broadcast` suggests. Default: `Grid`.
    #[serde(default)]
    pub topology: BroadcastTopology,
    /// Names by which the programs know the nodes, in order. Default: Squall's own, `n0`, `n1` and so on.
    #[serde(default)]
    pub node_ids: Vec<String>,
    /// Number of keys that transactions and `Kafka` use at one time. Each is twice as popular as the one before.
    /// Default: 10.
    #[serde(default = "number::<10>")]
    pub key_count: u32,
    /// Maximum number of reads and writes in a transaction. Default: 4.
    #[serde(default = "number::<4>")]
    pub max_txn_length: u32,
    /// Number of writes after which transactions and `Kafka` replace a key with a new one. Default: 16.
    #[serde(default = "number::<16>")]
    pub max_writes_per_key: u32,
    /// Number of processors that the program sees. Its threads still run one at a time. Default: 1.
    #[serde(default = "number::<1>")]
    pub cpus: u32,
    /// Time for which a node gathers messages before its program reads them. Computing takes no time, so only messages
    /// that are gathered together can race. Default: 500us.
    #[serde(default = "input_delay")]
    pub input_delay: SimDuration,
    /// Whether threads may also switch when one writes to standard error. That finds the races whose only call is a print,
    /// but any new print then changes the run. A hunt tries both. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub switch_at_prints: bool,
    /// Whether a message to `lin-kv` or another service fails the run, as in an exercise that builds such a store.
    /// Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_services: bool,
    /// Whether a run has a caveat if no node reports its vote with the check `raft-rules`. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expects_rules: bool,
    /// Assertions that neither fail nor end a run, as in `"assertion: the queue is short"`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignored: Vec<String>,
    /// Limits that end a run with the verdict `unknown`.
    #[serde(default)]
    pub limits: ProgramLimits,
}

/// Limits of a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ProgramLimits {
    /// Real CPU time that a process may use before it waits or sends again; ten times as much at its start. Default: 2s.
    pub cpu: SimDuration,
    /// Resident memory of a process. Default: 1GB.
    pub memory: Bytes,
    /// Output that a process may write before it waits again, and the length of a line. Default: 16MB.
    pub output: Bytes,
    /// Messages that all nodes together may send per second, beyond an allowance for each request. Default: 10000.
    pub messages: u32,
}

impl Default for ProgramLimits {
    fn default() -> ProgramLimits {
        let (memory, output) = (Bytes(1_000_000_000), Bytes(16_000_000));
        ProgramLimits { cpu: SimDuration::secs(2), memory, output, messages: 10_000 }
    }
}

fn number<const N: u32>() -> u32 {
    N
}

fn input_delay() -> SimDuration {
    SimDuration::ns(500_000)
}

impl Program {
    /// Creates the settings with Maelstrom's defaults.
    #[must_use]
    pub fn new(bin: String, workload: MaelstromWorkload) -> Program {
        Program {
            bin,
            args: Vec::new(),
            env: BTreeMap::new(),
            pass_env: Vec::new(),
            workload,
            topology: BroadcastTopology::default(),
            node_ids: Vec::new(),
            key_count: 10,
            max_txn_length: 4,
            max_writes_per_key: 16,
            cpus: 1,
            input_delay: input_delay(),
            switch_at_prints: false,
            without_services: false,
            expects_rules: false,
            ignored: Vec::new(),
            limits: ProgramLimits::default(),
        }
    }

    /// Returns the names that the programs of a cluster of this size get in `init`.
    pub(crate) fn names(&self, nodes: u32) -> Vec<String> {
        let name = |index| self.node_ids.get(index as usize).cloned().unwrap_or_else(|| format!("n{index}"));
        (0..nodes).map(name).collect()
    }

    pub(crate) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |path: &str, message: String| Err(ConfigError { path: path.into(), message });
        if nodes > NODES_MAX {
            return fail(
                "cluster.nodes",
                format!("each node is a process; use at most {NODES_MAX}, found {nodes}"),
            );
        }
        for (path, count, max) in [
            ("key_count", self.key_count, COUNT_MAX),
            ("max_txn_length", self.max_txn_length, COUNT_MAX),
            ("cpus", self.cpus, COUNT_MAX),
            ("max_writes_per_key", self.max_writes_per_key, u32::MAX),
            ("limits.messages", self.limits.messages, u32::MAX),
        ] {
            if !(1..=max).contains(&count) {
                return fail(path, format!("use 1 to {max}, found {count}"));
            }
        }
        let ProgramLimits { cpu, memory, output, .. } = self.limits;
        for (path, amount) in
            [("limits.cpu", cpu.0), ("limits.memory", memory.0), ("limits.output", output.0)]
        {
            if amount == 0 {
                return fail(path, "use a limit above 0".into());
            }
        }
        let names = self.names(nodes);
        for (index, name) in names.iter().enumerate() {
            if names[..index].contains(name) {
                return fail("node_ids", format!("two nodes are called \"{name}\""));
            }
            // `--bin sh` would run such a name, because a shell reads its commands from standard input.
            if name.contains(['$', '`']) {
                return fail("node_ids", format!("\"{name}\" has a dollar sign or a backtick; remove it"));
            }
            if name.is_empty() || client_number(name).is_some() || Service::named(name).is_some() {
                return fail("node_ids", format!("\"{name}\" is empty, or names a client or a service"));
            }
        }
        Ok(())
    }
}
