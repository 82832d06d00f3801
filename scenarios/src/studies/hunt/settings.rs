//! Lists the settings in which a hunt's run differs from the original scenario.

use serde::Serialize;
use sim_core::Describe;

use crate::format::schema::Scenario;
use crate::format::syntax::standard_text;

const NODES: &str = "cluster.nodes";
const LATENCY: &str = "network.link.latency";
const FAULTS: &str = "faults";
const CHANGES: &str = "changes";

/// A setting that a hunt changed for one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Changed {
    /// Path of the setting, as `--set` takes it: `cluster.nodes`, `faults`.
    pub setting: &'static str,
    /// The original value in RON syntax, or `None` if the change appended an item to a list.
    pub from: Option<String>,
    /// The run's value, or the appended item if the setting is a list.
    pub to: String,
}

/// Returns the paths of the settings that [`changed`] lists, without formatting their values.
pub(super) fn changed_paths(base: &Scenario, run: &Scenario) -> impl Iterator<Item = &'static str> {
    let differences = [
        (NODES, base.cluster.nodes != run.cluster.nodes),
        (LATENCY, base.network.link.latency != run.network.link.latency),
        (FAULTS, run.faults.len() > base.faults.len()),
        (CHANGES, run.changes.len() > base.changes.len()),
    ];
    differences.into_iter().filter_map(|(path, differs)| differs.then_some(path))
}

/// Returns the settings that differ between `base` and `run`. Assumes that strategies only append to `faults` and
/// `changes`.
pub(super) fn changed(base: &Scenario, run: &Scenario) -> Vec<Changed> {
    let mut all = Vec::new();
    let mut value = |setting, from: String, to: String| {
        if from != to {
            all.push(Changed { setting, from: Some(from), to });
        }
    };
    value(NODES, text(&base.cluster.nodes), text(&run.cluster.nodes));
    value(LATENCY, text(&base.network.link.latency), text(&run.network.link.latency));
    let added = |setting, to| Changed { setting, from: None, to };
    all.extend(run.faults.iter().skip(base.faults.len()).map(|fault| added(FAULTS, text(fault))));
    all.extend(run.changes.iter().skip(base.changes.len()).map(|change| added(CHANGES, text(change))));
    all
}

fn text<T: Serialize + Describe>(value: &T) -> String {
    let one_line = ron::ser::PrettyConfig::new().depth_limit(0);
    standard_text(&ron::ser::to_string_pretty(value, one_line).unwrap_or_default(), T::SHAPE)
}
