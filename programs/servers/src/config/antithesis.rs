//! The settings for tests that were written for Antithesis, and for the files and names that such tests expect.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

use super::{COUNT_MAX, ServerGroup, Servers, invalid};

/// Assertions and test commands of Antithesis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Antithesis {
    /// Sign that test commands may start. Default: `SetupComplete`.
    pub waits_for: SetupSign,
    /// Time at which drivers and faults begin. The setup and the `first_` command must have ended by then. Default: 5s.
    pub start: SimDuration,
    /// Mean time between two attempts of a node to start a command. Default: 500ms.
    pub gap: SimDuration,
    /// Maximum number of parallel drivers that run at once. Default: 3.
    pub parallel: u32,
    /// Parts of the names of the properties that a campaign need not satisfy. Default: none.
    pub optional: Vec<String>,
}

/// Sign that test commands may start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum SetupSign {
    /// All nodes are ready, `init` has succeeded, and a program has called an SDK's `setup_complete`.
    SetupComplete,
    /// All nodes are ready, and `init` has succeeded.
    Ready,
}

/// Contents of a path on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ServerMount {
    /// This real file or folder, read-only.
    Real(String),
    /// A writable folder on the node's disk. It is empty at first.
    Disk,
    /// A folder of another node, read-only, as (node, path on that node).
    Node(String, String),
    /// A link to this file or folder of the node's copy of the `project`.
    Project(String),
    /// A read-only file with this text. It is not on the node's disk.
    Text(String),
}

impl Default for Antithesis {
    fn default() -> Antithesis {
        Antithesis {
            waits_for: SetupSign::SetupComplete,
            start: SimDuration::secs(5),
            gap: SimDuration::ms(500),
            parallel: 3,
            optional: Vec::new(),
        }
    }
}

impl Servers {
    /// Returns whether commands drive the system: a `load`, or those of a template.
    pub(crate) fn has_test(&self) -> bool {
        self.load.is_some() || self.groups.iter().any(|group| group.template.is_some())
    }

    /// Returns the path of the setting for the time at which the test begins.
    pub(crate) fn start_setting(&self) -> &'static str {
        let is_short = self.start.is_some() || self.load.is_some();
        if is_short { "model.Servers.start" } else { "model.Servers.antithesis.start" }
    }

    /// Returns the settings that apply, if Squall reads the SDKs' output.
    pub(crate) fn antithesis(&self) -> Option<Antithesis> {
        let mut settings = self.antithesis.clone().or_else(|| self.has_test().then(Antithesis::default))?;
        settings.start = self.start.unwrap_or(settings.start);
        if self.load.is_some() {
            settings.waits_for = SetupSign::Ready;
        }
        Some(settings)
    }

    pub(crate) fn spares(&self, group: &ServerGroup) -> bool {
        let has_server = || self.groups.iter().any(|group| group.command.is_some());
        group.spared.unwrap_or_else(|| group.command.is_none() && has_server())
    }

    pub(super) fn check_tests(&self) -> Result<(), ConfigError> {
        let spared: Vec<bool> = self.groups.iter().map(|group| self.spares(group)).collect();
        if let Some(index) = spared.windows(2).position(|pair| pair == [true, false]) {
            let reason = "faults spare this group, so it must come after the others; or set `spared: false`";
            return Err(invalid(format!("groups[{index}]"), reason));
        }
        if spared.first() == Some(&true) {
            return Err(invalid("groups[0].spared", "at least one group must be open to faults"));
        }
        if self.start.is_some() && !self.has_test() {
            return Err(invalid("start", "`start` requires `load`, or a group with a `template`"));
        }
        match &self.antithesis {
            Some(Antithesis { gap, .. }) if *gap < SimDuration::ms(1) => {
                Err(invalid("antithesis.gap", "use at least 1ms"))
            }
            Some(Antithesis { parallel, .. }) if !(1..=COUNT_MAX).contains(parallel) => {
                Err(invalid("antithesis.parallel", format!("use 1 to {COUNT_MAX}, found {parallel}")))
            }
            _ => Ok(()),
        }
    }
}

impl ServerGroup {
    /// Checks the settings that only a group with a template may omit, or one of a model that `has_load`.
    pub(super) fn check_server(&self, has_load: bool) -> Result<(), ConfigError> {
        match (&self.command, &self.ready, &self.template) {
            (None, _, None) if !self.runs_load && self.migrate.is_none() => {
                Err(invalid("command", "add the server's `command`, a `recipe` or a `template`"))
            }
            (Some(_), None, None) if !has_load => {
                Err(invalid("ready", "add `ready`, as in `ready: Port(8000)`"))
            }
            (None, Some(_), _) => Err(invalid("ready", "`ready` requires `command`")),
            (None, ..) if !self.upgrades.is_empty() => {
                Err(invalid("upgrades", "`upgrades` requires `command`"))
            }
            _ => Ok(()),
        }
    }
}
