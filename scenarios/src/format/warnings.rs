//! Finds valid settings that are probably mistakes, or that reach beyond what a model covers.

use std::fmt;

use serde::{Deserialize, Serialize};
use sim_core::faults::Fault;
use sim_core::{LinkConfig, Ratio, Target};

use crate::format::schema::{NetworkSpec, Scenario};
use crate::format::unsupported_calls::unsupported;

/// A doubt about a scenario's settings. `setting` is a path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "problem", rename_all = "snake_case")]
pub enum Warning {
    /// Only the run logs of earlier releases have this.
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

pub fn of(scenario: &Scenario) -> Vec<Warning> {
    let mut found = Vec::new();
    let model = scenario.model.get();
    let of_model = match model.capabilities().parts {
        Some(parts) => parts.warnings(),
        None => Vec::from_iter(model.doubtful().map(|(field, reason)| (field.to_string(), reason))),
    };
    for (field, reason) in of_model {
        let setting = format!("model.{}.{field}", scenario.model.name());
        found.push(Warning::Doubtful { setting, reason });
    }
    if let Some(reason) = scenario.model.external().and_then(|model| model.unrepeatable()) {
        found.push(Warning::WallClock { reason: reason.to_string() });
    }
    let cluster = scenario.cluster.machines();
    for (index, line) in scenario.faults.iter().enumerate() {
        if let Some(reason) = model.doubtful_fault(&cluster, &line.fault) {
            found.push(Warning::Doubtful { setting: format!("faults[{index}].fault"), reason });
        }
    }
    found.extend(unsupported(scenario).into_iter().map(|message| Warning::UnsupportedOperations { message }));
    found
}

/// Returns the model's warning if the scenario loses packets that would harm a real system less. It concerns studies,
/// whose ranking that can reverse.
pub fn under_loss(scenario: &Scenario) -> Option<Warning> {
    let model = scenario.model.get().capabilities().infrastructure?;
    let loses =
        |link: &LinkConfig| link.loss != Ratio::ZERO || link.corrupt != Ratio::ZERO || link.burst.is_some();
    let has_lossy_link = links(&scenario.network).into_iter().any(loses);
    let faults = scenario.faults.iter().filter(|line| match line.fault {
        Fault::Loss(share) | Fault::Corrupt(share) => share != Ratio::ZERO,
        Fault::BurstLoss(_) => true,
        _ => false,
    });
    let is_lossy = |group: &str| has_lossy_link || faults.clone().any(|line| may_hit(&line.target, group));
    let (field, reason) = model.warning_under_loss(&is_lossy)?;
    Some(Warning::Doubtful { setting: format!("model.{}.{field}", scenario.model.name()), reason })
}

/// Returns the settings of the links that the network uses.
fn links(network: &NetworkSpec) -> Vec<&LinkConfig> {
    let Some(topology) = &network.topology else { return vec![&network.link] };
    [&topology.within_zone, &topology.between_regions].into_iter().chain(&topology.within_region).collect()
}

fn may_hit(target: &Target, group: &str) -> bool {
    match target.pool() {
        Target::Group(name) => name == group,
        Target::OneOf(names) => names.iter().any(|name| name == group),
        Target::Nodes(names) => names
            .iter()
            .filter_map(|name| name.strip_prefix(group))
            .any(|number| number.parse::<u32>().is_ok()),
        _ => true,
    }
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
