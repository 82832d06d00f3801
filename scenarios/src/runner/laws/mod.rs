//! Seeded property tests that must hold for every registered model. Each model runs shortened versions of its library
//! scenarios, or its default settings if it has none.

mod faults;
mod workloads;

use sim_core::SimDuration;

use crate::format::schema::{CheckSpec, Expect, Scenario, registry};
use crate::format::validated::ValidScenario;
use crate::format::{library, world_config};
use crate::resolve::load;
use crate::runner::{RunOptions, run};

/// The maximum number of events in a shortened scenario without faults.
const EVENTS_MAX: u64 = 1500;

/// Returns up to `per_model` small library scenarios for each model, shortened and with their faults removed.
fn scenarios(per_model: usize) -> Vec<(&'static str, Scenario)> {
    let mut all: Vec<(&str, Scenario)> =
        library::names().into_iter().map(|name| (name, load(name, &[]).expect(name).scenario)).collect();
    let clients = |scenario: &Scenario| scenario.clients.iter().map(|group| group.count).sum::<u32>();
    // Most faults need several nodes, and some need clients. The few requests of a lesson may need its faults.
    all.sort_by_key(|(name, item)| {
        let is_staged = name.starts_with("lesson/") || name.starts_with("puzzle/");
        (item.cluster.nodes < 3, clients(item) == 0, is_staged, item.cluster.nodes + clients(item))
    });
    let mut chosen = Vec::new();
    for model in registry::models().entries.iter().filter(|model| !model.is_of_programs) {
        let item = all.iter().filter(|(_, scenario)| scenario.model.name() == model.name);
        let short = item.filter_map(|(name, scenario)| Some((*name, shortened(scenario.clone())?)));
        let before = chosen.len();
        chosen.extend(short.take(per_model));
        if chosen.len() == before {
            let text = format!(
                "(about: \"defaults\", model: {}(), cluster: (nodes: 5), network: (link: (latency: \"1ms\")), \
                 run: (duration: \"60s\"), checks: [])",
                model.name
            );
            let loaded =
                ValidScenario::parse(model.name, &text, &[]).unwrap_or_else(|reason| panic!("{reason}"));
            chosen.push((model.name, shortened(loaded.scenario).expect(model.name)));
        }
    }
    chosen
}

/// Returns the scenario without its faults and checks, shortened to [`EVENTS_MAX`] events.
fn shortened(mut scenario: Scenario) -> Option<Scenario> {
    if scenario.cluster.nodes > 1000 {
        return None;
    }
    (scenario.faults, scenario.interventions) = (Vec::new(), Vec::new());
    (scenario.checks, scenario.demonstrates) = (vec![CheckSpec::Invariants], Vec::new());
    (scenario.expect, scenario.run.stop) = (Expect::Holds, None);
    (scenario.run.recovery, scenario.run.quiet_period, scenario.run.drain) =
        (SimDuration::ZERO, SimDuration::ZERO, SimDuration::ZERO);
    let mut probe = scenario.clone();
    probe.run.limits.events = Some(EVENTS_MAX);
    let record = run(&valid(probe)?, 1, &RunOptions { unchecked: true }).record;
    // Keep the last quarter of the run free of faults, so that the end of a fault has effects too.
    let whole = record.ended.0.max(1000);
    (scenario.run.duration, scenario.run.recovery) = (SimDuration(whole / 4 * 3), SimDuration(whole / 4));
    valid(scenario).map(|loaded| loaded.scenario)
}

/// Validates a scenario. Returns `None` if it is invalid.
fn valid(scenario: Scenario) -> Option<ValidScenario> {
    world_config::validate(&scenario).is_ok().then(|| ValidScenario::bare(scenario))
}
