//! Finds valid settings that are probably mistakes, because they have no effect or defeat the model's purpose.

use std::fmt;

use serde::{Deserialize, Serialize};
use sim_core::Describe as _;

use crate::format::schema::{NetworkSpec, Scenario, plain_link};
use crate::format::unsupported_calls::unsupported;
use crate::syntax::standard_path;

pub(crate) const BOOTS_AT_ONCE: &str =
    "this model boots at once after a Restart; Crash(KeepAll) keeps a node down";

/// A doubt about a scenario's settings. `setting` is a path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "problem", rename_all = "snake_case")]
pub enum Warning {
    LinkBesideTopology,
    Doubtful {
        setting: String,
        reason: String,
    },
    UnsupportedOperations {
        message: String,
    },
    WallClock {
        reason: String,
    },
    /// A study has replaced a random duration by fixed ones.
    NotRandom {
        setting: String,
    },
    /// All values that a study gave this setting led to the same runs.
    WithoutEffect {
        setting: String,
    },
}

pub(crate) fn of(scenario: &Scenario) -> Vec<Warning> {
    let mut found = Vec::new();
    let network = &scenario.network;
    if network.topology.is_some() && ![plain_link(), NetworkSpec::usual().link].contains(&network.link) {
        found.push(Warning::LinkBesideTopology);
    }
    let model = scenario.model.get();
    if let Some((field, reason)) = model.doubtful() {
        let path = format!("model.{}.{field}", scenario.model.name());
        found.push(Warning::Doubtful { setting: standard_path(&path, None, Scenario::SHAPE), reason });
    }
    if let Some(reason) = scenario.model.external().and_then(|model| model.unrepeatable()) {
        found.push(Warning::WallClock { reason: reason.to_string() });
    }
    let cluster = scenario.cluster.machines();
    let nodes = scenario.cluster.nodes;
    for (index, line) in scenario.faults.iter().enumerate() {
        if line.keep_up >= nodes && line.keep_up > 0 {
            let reason = format!("{} of {nodes} nodes: the fault can never be injected", line.keep_up);
            found.push(Warning::Doubtful { setting: format!("faults[{index}].min_running"), reason });
        }
        if let Some(reason) = model.doubtful_fault(&cluster, &line.fault) {
            found.push(Warning::Doubtful { setting: format!("faults[{index}].fault"), reason });
        }
    }
    found.extend(unsupported(scenario).into_iter().map(|message| Warning::UnsupportedOperations { message }));
    found
}

/// Returns a note for each restart with a needless duration. Only a run that injects it has the caveat.
pub(super) fn ignored_durations(scenario: &Scenario) -> impl Iterator<Item = String> {
    let ignored = scenario.faults.iter().enumerate().filter(|(_, line)| scenario.ignores_duration(line));
    ignored.map(|(index, _)| format!("faults[{index}].duration has no effect, because {BOOTS_AT_ONCE}"))
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Warning::LinkBesideTopology => f.write_str(
                "network.link has no effect beside network.topology, whose links are within_zone, within_region and \
                 between_regions",
            ),
            Warning::Doubtful { setting, reason } => write!(f, "{setting}: {reason}"),
            Warning::UnsupportedOperations { message } => f.write_str(message),
            Warning::WallClock { reason } => {
                write!(f, "the programs run on the wall clock, so this run is not reproducible: {reason}")
            }
            Warning::NotRandom { setting } => write!(
                f,
                "{setting} is random in the scenario, and these values make it fixed; to keep it random, use \
                 {setting}.mean"
            ),
            Warning::WithoutEffect { setting } => {
                write!(f, "{setting} had no effect: its values gave identical runs with every seed")
            }
        }
    }
}
