//! The settings of the model `Servers`. `client` has those of its clients.

mod antithesis;
mod application;
mod client;
pub mod recipes;
mod survival;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use sim_core::faults::Fault;
use sim_core::{Bytes, ConfigError, Describe, SimDuration};

pub use antithesis::{Antithesis, ServerMount, SetupSign};
pub use client::{Exchange, Exchanges, ServerClient};
pub use models::interface::file_system::FileSystem;

/// Maximum number of nodes, and of the CPUs that a server sees.
const COUNT_MAX: u32 = 64;

/// Real servers, unmodified, on Squall's network, disk and clocks. They start only with `--allow-programs`. Commands,
/// variables and files are Jinja templates with `name`, `address`, `index`, `nodes`, `groups`, `folder` and `env`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Servers {
    /// Kinds of nodes.
    pub groups: Vec<ServerGroup>,
    /// Commands that form the cluster. They run in order on the first node once all nodes are ready, each until it
    /// succeeds. Default: none.
    #[serde(default)]
    pub init: Vec<String>,
    /// Meaning of the clients' operations. Default: `Register`.
    #[serde(default = "register")]
    pub workload: ServerWorkload,
    /// Protocol in which operations reach the servers. The client runs on the node that gets the operation. Default:
    /// `Absent`.
    #[serde(default, skip_serializing_if = "ServerClient::is_absent")]
    pub client: ServerClient,
    /// Time after which a node drops the connection or client program of an operation. Default: 5s.
    #[serde(default = "seconds::<5>")]
    pub timeout: SimDuration,
    /// Number of writes after which a fresh key takes the place of a key, as in Jepsen. It applies to `Register` and
    /// `ListAppend`. Default: unlimited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_writes_per_key: Option<u32>,
    /// Rules by which a power loss takes back changes to files. Default: `Ext4`.
    #[serde(default, skip_serializing_if = "FileSystem::is_default")]
    pub file_system: FileSystem,
    /// Limits that end a run with the verdict `unknown`.
    #[serde(default)]
    pub limits: ServerLimits,
    #[serde(skip)]
    pub(crate) keeper: crate::run::Keeper,
    /// Makes Squall read the assertions of Antithesis' SDKs, and sets how test commands run. Default: none, or `()` if a
    /// group has a `template`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub antithesis: Option<Antithesis>,
    /// Assertions and test commands that neither fail nor end a run, as in `"Always: the gauge is exact"`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignored: Vec<String>,
    /// Command that uses the system while faults happen. It runs once, on a further node that faults spare, and must exit
    /// with status 0. It may be a file of pytest. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) load: Option<String>,
    /// Command that judges the result, once `load` and the faults have ended. It may be a file of pytest. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) check: Option<String>,
    /// Time for which a failed `check` is repeated, and that one attempt may take. Default: 30s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) deadline: Option<SimDuration>,
    /// Time at which `load` or a template's drivers begin, and faults too. Default: `antithesis.start`, which is 5s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) start: Option<SimDuration>,
    /// Folder whose files and installed packages each node without a `recipe` gets. Default: the current folder if there
    /// is a `load`, and otherwise none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) project: Option<String>,
    /// Environment variables of each node without a `recipe`. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) env: BTreeMap<String, String>,
    /// Files of the project with the variables for `{{ env.NAME }}` that the environment lacks. An earlier one takes
    /// precedence. Default: `.env`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) dotenv: Vec<String>,
    /// Files and folders of the project that have secrets. Nodes can read them, but no report has a copy. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) private: Vec<String>,
}

/// Nodes that run the same commands.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ServerGroup {
    /// Host name of all its nodes, and the start of each node's own: `db` for `db0`, `db1` and so on. Default: `n`.
    #[serde(default = "default_name")]
    pub name: String,
    /// Number of nodes. One group may omit it. Default: the rest of `cluster.nodes`. With a `load`, any group may, and has 1.
    #[serde(default)]
    pub count: Option<u32>,
    /// Server whose settings fill in this group's: `etcd`, `mysql`, `postgres`, `rabbitmq` or `redis`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) recipe: Option<String>,
    /// Further words for the command of the `recipe`. Default: none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) options: String,
    /// Groups whose nodes must have been ready before this one's start. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) after: Vec<String>,
    /// Command that runs once on the group's first node, after those groups and before any `command`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) migrate: Option<String>,
    /// Whether this is the group that Squall adds for `load` and `check`.
    #[serde(skip)]
    pub(crate) runs_load: bool,
    /// Command of the server, with a shell's quotes but without a shell. A word that names a file becomes its absolute
    /// path, unless the node has the `project`. Default: that of the `recipe`, or none for a group with a `template`
    /// or a `migrate`.
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "bare")]
    pub command: Option<String>,
    /// Commands of further servers on each node. They start when the node is ready. Default: none.
    #[serde(default)]
    pub sidecars: Vec<String>,
    /// Commands for the fault `Run`, by name. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub commands: BTreeMap<String, String>,
    /// Commands that replace `command` in each start from a time on, as (time, command). Default: none.
    #[serde(default)]
    pub upgrades: Vec<(SimDuration, String)>,
    /// Environment variables of all commands. Default: none.
    #[serde(default)]
    pub env: BTreeMap<String, String>,
    /// Files of the project with further variables, in the format of Compose. `env` takes precedence. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) env_files: Vec<String>,
    /// Folder in which the commands run: one of the project, or one of the `mounts`. Default: the node's folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) workdir: Option<String>,
    /// Files in each node's folder at its first start: name and text. Default: none.
    #[serde(default)]
    pub files: BTreeMap<String, String>,
    /// Commands that prepare a node's folder, such as `initdb`. They run before the simulation, without a network.
    /// Default: none.
    #[serde(default)]
    pub setup: Vec<String>,
    /// Sign that the server has started. Until then the node rejects operations. Default: that of the `recipe`.
    /// With a `template` or a `load`, a node without it is ready at once.
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "bare")]
    pub ready: Option<Readiness>,
    /// Roles, each with the text of a log line that announces it. Faults can target them. Default: none.
    #[serde(default)]
    pub roles: BTreeMap<String, String>,
    /// Whether a server that exits by itself starts again after 1 s. If not, that is a bug. Default: false.
    #[serde(default)]
    pub restarts: bool,
    /// Number of processors that a server sees. Its threads still run one at a time. Default: 1.
    #[serde(default = "one")]
    pub cpus: u32,
    /// Capacity of each node's disk. Default: unlimited.
    #[serde(default)]
    pub disk_size: Option<Bytes>,
    /// Periods in which the disk has no free space, as (node, start, end). Default: none.
    #[serde(default)]
    pub disk_full: Vec<(String, SimDuration, SimDuration)>,
    /// Folders in which to look for programs after `PATH`. A part `*` stands for the highest version. Default: none.
    #[serde(default)]
    pub path: Vec<String>,
    /// Further programs and files that the commands need. A capsule has their hashes too. Default: none.
    #[serde(default)]
    pub requires: Vec<String>,
    /// Debian packages to name if a program is missing. Default: none.
    #[serde(default)]
    pub packages: Vec<String>,
    /// Further host names of each node, such as `etcd-{{ index }}`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Files and folders that each node sees, by their absolute paths there. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub mounts: BTreeMap<String, ServerMount>,
    /// Folder with the commands of an Antithesis test template, or with several templates. The commands run on this
    /// group's nodes. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<String>,
    /// Whether no fault targets these nodes, and no partition cuts them off. Such groups come last. Default: true if
    /// this group has no `command` and another has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spared: Option<bool>,
    /// Crashes, restarts, faults of the disk and commands that a hunt may inject into these nodes, as in
    /// `[Crash(LoseUnsynced), DiskFull]`. Default: those that the scenario's `faults` aim at this group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) survives: Option<Vec<Fault>>,
}

/// Sign that a server has started.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Readiness {
    /// It listens on this TCP port.
    Port(u16),
    /// A line of its standard output or standard error has this text.
    Log(String),
    /// This command exits with status 0. It runs every 250 ms until then.
    Command(String),
}

/// Meaning of the clients' operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum ServerWorkload {
    /// `Read`, `Write` and `Cas` on keys. Check it with `Linearizable`.
    Register,
    /// `Insert` into one set, and `Read` of all of it. Check it with `SetFull`.
    Set,
    /// `TxnAppend`: transactions that read lists and append to them. Check it with `Isolation`.
    ListAppend,
    /// `Invoke(0)` transfers money between accounts, and `Read` returns all balances. Check it with `Bank`.
    Bank,
}

/// Limits of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ServerLimits {
    /// Real CPU time that a command may use before it waits again. Default: 20s.
    pub cpu: SimDuration,
    /// Resident memory of a command's processes. Default: 2GB.
    pub memory: Bytes,
    /// Time in which a node must become ready: in its first start, and again after the last fault. Default: 10s.
    pub ready: SimDuration,
    /// Time between SIGTERM and SIGKILL in the fault `Restart`. Default: 10s.
    pub stop: SimDuration,
}

impl Default for ServerLimits {
    fn default() -> ServerLimits {
        let time = SimDuration::secs(10);
        ServerLimits { cpu: SimDuration::secs(20), memory: Bytes(2_000_000_000), ready: time, stop: time }
    }
}

fn seconds<const N: u64>() -> SimDuration {
    SimDuration::secs(N)
}

/// Omits `Some`, as users do.
fn bare<T: Serialize, S: Serializer>(value: &Option<T>, serializer: S) -> Result<S::Ok, S::Error> {
    match value {
        Some(value) => value.serialize(serializer),
        None => serializer.serialize_none(),
    }
}

fn register() -> ServerWorkload {
    ServerWorkload::Register
}

fn one() -> u32 {
    1
}

fn default_name() -> String {
    "n".into()
}

pub(crate) fn invalid(path: impl Into<String>, message: impl Into<String>) -> ConfigError {
    ConfigError { path: path.into(), message: message.into() }
}

impl Servers {
    /// Returns the number of nodes in each group.
    pub(crate) fn counts(&self, nodes: u32) -> Vec<u32> {
        let rest = nodes.saturating_sub(self.stated_nodes());
        self.groups.iter().map(|group| group.count.unwrap_or(rest)).collect()
    }

    pub(crate) fn has_client(&self) -> bool {
        !self.client.is_absent()
    }

    pub(crate) fn stated_nodes(&self) -> u32 {
        self.groups.iter().filter_map(|group| group.count).fold(0, u32::saturating_add)
    }

    /// Checks what needs no template.
    pub(crate) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        if self.groups.is_empty() {
            return Err(invalid("groups", "add a group with the server's `command`"));
        }
        self.check_application()?;
        let mut open = self.groups.iter().enumerate().filter(|(_, group)| group.count.is_none());
        let (has_open, stated) = (open.next().is_some(), self.stated_nodes());
        if let Some((index, _)) = open.next() {
            return Err(invalid(format!("groups[{index}]"), "only one group may omit `count`"));
        }
        let allowed = if has_open { stated.saturating_add(1)..=COUNT_MAX } else { stated..=stated };
        if nodes > COUNT_MAX || !allowed.contains(&nodes) {
            let wanted = if has_open {
                format!("{} to {COUNT_MAX}", allowed.start())
            } else {
                stated.min(COUNT_MAX).to_string()
            };
            return Err(invalid("cluster.nodes", format!("these groups need {wanted} nodes, found {nodes}")));
        }
        for (index, group) in self.groups.iter().enumerate() {
            let is_repeated = self.groups[..index].iter().any(|other| other.name == group.name);
            let checked = if is_repeated {
                Err(invalid("name", "another group has this name"))
            } else {
                group
                    .check()
                    .and_then(|()| group.check_server(self.load.is_some()))
                    .and_then(|()| survival::check(group, self.spares(group)))
            };
            checked.map_err(|error| error.within(&format!("groups[{index}]")))?;
        }
        if self.max_writes_per_key.is_some() && !self.has_keys() {
            return Err(invalid(
                "max_writes_per_key",
                "only the workloads Register and ListAppend have keys",
            ));
        }
        self.check_tests()?;
        let ServerLimits { cpu, memory, ready, stop } = self.limits;
        let amounts = [
            ("timeout", self.timeout.0),
            ("deadline", self.deadline().0),
            ("max_writes_per_key", self.max_writes_per_key.map_or(1, u64::from)),
            ("limits.cpu", cpu.0),
            ("limits.memory", memory.0),
            ("limits.ready", ready.0),
            ("limits.stop", stop.0),
        ];
        amounts
            .iter()
            .find(|(_, amount)| *amount == 0)
            .map_or(Ok(()), |(path, _)| Err(invalid(*path, "use a value above 0")))
    }
}

impl ServerGroup {
    fn check(&self) -> Result<(), ConfigError> {
        let is_word = self.name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
        if !is_word || !(1..=40).contains(&self.name.len()) || self.name.starts_with('-') || self.name == "c"
        {
            return Err(invalid(
                "name",
                "a host name has 1 to 40 lowercase letters and hyphens; `c` is for the clients",
            ));
        }
        for (path, count) in [("count", self.count.unwrap_or(1)), ("cpus", self.cpus)] {
            if !(1..=COUNT_MAX).contains(&count) {
                return Err(invalid(path, format!("use 1 to {COUNT_MAX}, found {count}")));
            }
        }
        let leaves = |name: &&String| name.split('/').any(|part| ["", ".", ".."].contains(&part));
        if let Some(name) = self.files.keys().find(leaves) {
            return Err(invalid("files", format!("{name:?} is not a name within the node's folder")));
        }
        if let Some(name) = self.env.keys().find(|name| name.is_empty() || name.contains(['=', '\0'])) {
            return Err(invalid("env", format!("{name:?} is not the name of a variable")));
        }
        if let Some(index) = self.disk_full.iter().position(|(_, start, end)| start >= end) {
            return Err(invalid(format!("disk_full[{index}]"), "the end must be later than the start"));
        }
        Ok(())
    }
}
