//! Searches for the same failure in other runs, from which shrinking starts again.

use std::sync::atomic::Ordering;

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::parallel::par_find_first;
use sim_core::SimDuration;

use super::found::{Found, effort};
use crate::hunt::{Bug, Hunt, HuntOptions, ROUND, hunt};
use crate::safety::judges;

/// Number of seeds to try per smaller cluster size. Changing the node count changes the random draws anyway.
const SEEDS_PER_SIZE: u64 = 24;
const COSTLY_SEEDS_PER_SIZE: u64 = 3;

/// Searches for a smaller cluster that still fails.
pub(super) fn fewer_nodes(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Found> {
    // A smaller cluster tolerates fewer faults and has less capacity, so it fails an aggregate check without any bug.
    if judge.is_aggregate {
        return None;
    }
    let sizes = 1..scenario.cluster.nodes.clamp(1, 12);
    let sized = |nodes| {
        let mut smaller = scenario.clone();
        smaller.cluster.nodes = nodes;
        smaller
    };
    let tries = judge.run_budget(SEEDS_PER_SIZE * u64::from(sizes.end)).div_ceil(u64::from(sizes.end)).max(1);
    let tries = if judge.is_costly { tries.min(COSTLY_SEEDS_PER_SIZE) } else { tries };
    let seeds = |nodes| (0..tries).map(move |offset| (nodes, judge.seed.wrapping_add(offset)));
    let candidates: Vec<(u32, u64)> = sizes.flat_map(seeds).collect();
    let found = par_find_first(candidates, |(nodes, seed)| judge.fails_with(&sized(*nodes), *seed));
    found.and_then(|(nodes, seed)| Found::of(judge, sized(nodes), seed))
}

/// Hunts for the same failure with other faults than those of `start`, which may reach it only by a detour. The runs
/// are no longer than `start` and keep its settings. Gives up after about `effort_max` events.
pub(super) fn rehunt(judge: &FailureOracle<'_>, start: &Found, seed: u64, effort_max: u64) -> Option<Found> {
    let mut bare = Scenario { faults: Vec::new(), interventions: Vec::new(), ..start.scenario.clone() };
    bare.run.duration = bare.run.duration.min(start.end).max(SimDuration::ms(1));
    let bare = ValidScenario::bare(bare);
    let runs_max = effort_max / effort(start.weight.1);
    if runs_max < ROUND || !judges(&bare, &judge.target.check) {
        return None;
    }
    let is_it = |bug: &&Bug| bug.id().is_same(&judge.target, judge.strictness);
    let mut goes_on = |hunt: &Hunt| hunt.runs < runs_max && !hunt.bugs.iter().any(|bug| is_it(&bug));
    let options = HuntOptions { by: None, seed, keeps_settings: true, lists_runs: false };
    let found = hunt(&bare, options, judge.stop, &mut goes_on).ok()?;
    judge.runs.fetch_add(found.runs, Ordering::Relaxed);
    let capsule = &found.bugs.iter().find(is_it)?.capsule;
    Found::of(judge, capsule.loaded.scenario.clone(), capsule.seed)
}
