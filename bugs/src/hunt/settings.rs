//! The settings that a hunt must keep, and those in which one of its runs differs from the original scenario.

use std::collections::BTreeMap;

use scenarios::format::schema::Scenario;
use scenarios::format::short_forms::FaultLines;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::knobs::{Knobs, interned, is_set};
use serde::{Deserialize, Deserializer, Serialize};
use sim_core::faults::{PlannedFault, Trigger};
use sim_core::{Distribution, SimDuration};

use super::faults::stretch::STRETCH_MAX;
use super::load::is_timed;
use super::system::System;
use super::tried::is_routine;

pub(super) const NODES: &str = "cluster.nodes";
pub(super) const LATENCY: &str = "network.link.latency";
pub(super) const SYNC: &str = "cluster.disk.sync";
pub(super) const MAX_DELAY: &str = "runtime.max_delay";
const DURATION: &str = "run.duration";
const CLIENTS: &str = "clients";
const FAULTS: &str = "faults";
const INTERVENTIONS: &str = "interventions";

/// A setting that a hunt changed for one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Changed {
    /// Path of the setting, as `--set` takes it: `cluster.nodes`, `faults`.
    pub setting: &'static str,
    /// The original value in RON syntax, or `None` if the change appended an item to a list.
    pub from: Option<String>,
    /// The run's value, or the appended item if the setting is a list.
    pub to: String,
}

/// Reads a stored hunt's number of runs for each changed setting. An earlier release calls the interventions `changes`.
pub(super) fn read_counts<'de, D: Deserializer<'de>>(stored: D) -> Result<BTreeMap<String, u64>, D::Error> {
    let mut counts = BTreeMap::<String, u64>::deserialize(stored)?;
    if let Some(runs) = counts.remove("changes") {
        counts.insert(INTERVENTIONS.into(), runs);
    }
    Ok(counts)
}

/// The settings that no run of a hunt changes.
#[derive(Debug)]
pub(super) struct Fixed {
    /// The user's `--set` lines, or `None` if all settings are fixed.
    set: Option<Vec<String>>,
    has_times: bool,
    /// The longest fault phase that a run may have.
    pub(super) longest: SimDuration,
    pub(super) has_event_limit: bool,
}

impl Fixed {
    pub(super) fn new(loaded: &ValidScenario, is_all: bool) -> Fixed {
        let Scenario { clients, faults, interventions, cluster, run, .. } = &loaded.scenario;
        let mut fixed = Fixed {
            set: (!is_all).then(|| loaded.overrides.clone()),
            has_times: false,
            longest: run.duration,
            has_event_limit: run.limits.events.is_some(),
        };
        let is_set = |group| fixed.has_client_field(group, "start") || fixed.has_client_field(group, "stop");
        let has_set_times = fixed.has(DURATION) || (0..clients.len()).any(is_set);
        let has_script = clients.iter().any(|group| is_timed(group) && group.start < run.duration);
        if !has_set_times && !has_script && !faults.iter().any(|line| adds_up(line, run.duration)) {
            fixed.longest = run.duration.saturating_add(STRETCH_MAX);
        }
        // A test that makes its own load keeps its own times.
        fixed.has_times = has_set_times
            || clients.iter().any(is_timed)
            || clients.is_empty() && System::of(&loaded.scenario).has_sockets()
            || faults.iter().any(starts_later)
            || !(interventions.is_empty() && cluster.versions.is_empty());
        fixed
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.set.as_ref().is_none_or(|set| is_set(set, path))
    }

    /// Like `has`, for a field of a client group. The short form `load` defines such groups.
    pub(super) fn has_client_field(&self, group: usize, field: &str) -> bool {
        self.has(&format!("clients[{group}].{field}")) || self.has("load")
    }

    /// Returns whether the fault phase cannot be cut: the user set it, or the scenario names times in it.
    pub(super) fn has_times(&self) -> bool {
        self.has_times
    }
}

/// Returns whether a longer run would get more of a fault that a correct system tolerates only up to a bound.
fn adds_up(line: &PlannedFault, end: SimDuration) -> bool {
    let recurs = match line.when {
        Trigger::At(at) => at >= end,
        Trigger::Every { until, .. } | Trigger::Randomly { until, .. } | Trigger::Chance { until, .. } => {
            until.is_none_or(|until| until >= end)
        }
        Trigger::On { times, .. } | Trigger::InOrder { times, .. } => times > 1,
    };
    let ends_in_time = match (&line.when, &line.duration) {
        (Trigger::At(at), Some(Distribution::Fixed(lasts))) => at.saturating_add(*lasts) <= end,
        (_, lasts) => lasts.as_ref().and_then(Distribution::mean).is_some_and(|mean| mean < end),
    };
    !is_routine(&line.fault) && (recurs || !ends_in_time && !line.fault.is_momentary())
}

fn starts_later(fault: &PlannedFault) -> bool {
    match fault.when {
        Trigger::At(from)
        | Trigger::Every { from, .. }
        | Trigger::Randomly { from, .. }
        | Trigger::Chance { from, .. }
        | Trigger::On { from, .. } => from > SimDuration::ZERO,
        Trigger::InOrder { .. } => false,
    }
}

/// The value of a setting.
trait Value {
    fn text(&self) -> String;
}

impl<T: Serialize> Value for T {
    fn text(&self) -> String {
        let one_line = ron::ser::PrettyConfig::new().depth_limit(0);
        ron::ser::to_string_pretty(self, one_line).unwrap_or_default()
    }
}

/// Returns the path and both values of each setting that differs, apart from the model's and the lists.
fn differences<'a>(
    base: &'a Scenario,
    run: &'a Scenario,
) -> Vec<(&'static str, &'a dyn Value, &'a dyn Value)> {
    let mut all: Vec<(_, &dyn Value, &dyn Value)> = Vec::new();
    macro_rules! compare {
        ($path:expr, $base:ident, $run:ident, $($field:ident).+) => {
            if $base.$($field).+ != $run.$($field).+ {
                all.push(($path, &$base.$($field).+, &$run.$($field).+));
            }
        };
    }
    compare!(NODES, base, run, cluster.nodes);
    compare!(SYNC, base, run, cluster.disk.sync);
    compare!(LATENCY, base, run, network.link.latency);
    for (index, (base, run)) in base.clients.iter().zip(&run.clients).enumerate() {
        let path = |field| interned(format!("clients[{index}].{field}"));
        compare!(path("count"), base, run, count);
        compare!(path("load"), base, run, load);
        compare!(path("workload.keys"), base, run, workload.keys);
        compare!(path("workload.operations"), base, run, workload.operations);
        compare!(path("routing"), base, run, routing);
        compare!(path("start"), base, run, start);
        compare!(path("stop"), base, run, stop);
    }
    compare!(MAX_DELAY, base, run, runtime.max_delay);
    compare!(DURATION, base, run, run.duration);
    compare!("run.recovery", base, run, run.recovery);
    compare!("run.quiet_period", base, run, run.quiet_period);
    compare!("run.drain", base, run, run.drain);
    compare!("run.stop", base, run, run.stop);
    all
}

/// Returns the paths of the settings that [`changed`] lists, apart from the model's.
pub(super) fn changed_paths(base: &Scenario, run: &Scenario) -> Vec<&'static str> {
    let lists = [
        (CLIENTS, run.clients.len() > base.clients.len()),
        (FAULTS, run.faults.len() > base.faults.len()),
        (INTERVENTIONS, run.interventions.len() > base.interventions.len()),
    ];
    let lists = lists.into_iter().filter_map(|(path, has_grown)| has_grown.then_some(path));
    differences(base, run).into_iter().map(|(path, ..)| path).chain(lists).collect()
}

/// Returns the model's settings that differ in `run`.
pub(super) fn turned(knobs: &Knobs, run: &Scenario) -> impl Iterator<Item = Changed> + use<> {
    let of_model = knobs.changed(run).into_iter().filter(|(path, ..)| *path != NODES);
    of_model.map(|(setting, from, to)| Changed { setting, from: Some(from), to })
}

/// Returns the settings that differ between `base` and `run`. Assumes that strategies only append to `clients`,
/// `faults` and `interventions`.
pub(super) fn changed(base: &Scenario, run: &Scenario) -> Vec<Changed> {
    let mut all: Vec<_> = turned(&Knobs::of(base, &[]).unwrap_or_default(), run).collect();
    for (setting, from, to) in differences(base, run) {
        all.push(Changed { setting, from: Some(from.text()), to: to.text() });
    }
    let added = |setting, to| Changed { setting, from: None, to };
    if let Some((own, later)) = base.model.external().zip(run.model.external()) {
        let (path, ignored) = later.ignored();
        all.extend(ignored.iter().skip(own.ignored().1.len()).map(|name| added(path, name.text())));
    }
    all.extend(run.clients.iter().skip(base.clients.len()).map(|group| added(CLIENTS, group.text())));
    let lines = FaultLines::of(run);
    all.extend(run.faults.iter().skip(base.faults.len()).map(|fault| added(FAULTS, lines.text(fault))));
    all.extend(
        run.interventions
            .iter()
            .skip(base.interventions.len())
            .map(|change| added(INTERVENTIONS, change.text())),
    );
    all
}
