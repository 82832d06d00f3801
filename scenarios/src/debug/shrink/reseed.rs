//! Shrinking steps that change the seed. Each tries many seeds and returns a seed with which a smaller scenario still
//! fails.

use std::sync::atomic::Ordering;

use sim_core::SimDuration;
use sim_core::faults::intervention::Change;

use super::{materialize, weight};
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::failure_predicate::FailureOracle;
use crate::runner::parallel::{par_find_first, par_map};
use crate::studies::hunt::{Bug, Hunt, Strategy, hunt, judges};

/// Number of seeds to try per smaller cluster size. Changing the node count changes the random draws anyway.
const SEEDS_PER_SIZE: u64 = 24;

/// Searches for a smaller cluster that still fails, and returns it with its seed.
pub(super) fn fewer_nodes(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let sizes = 1..scenario.cluster.nodes.min(12);
    let sized = |nodes| {
        let mut smaller = scenario.clone();
        smaller.cluster.nodes = nodes;
        smaller
    };
    let tries = judge.run_budget(SEEDS_PER_SIZE * u64::from(sizes.end)).div_ceil(u64::from(sizes.end)).max(1);
    let seeds = |nodes| (0..tries).map(move |offset| (nodes, judge.seed.wrapping_add(offset)));
    let candidates: Vec<(u32, u64)> = sizes.flat_map(seeds).collect();
    let found = par_find_first(candidates, |(nodes, seed)| judge.fails_with(&sized(*nodes), *seed));
    found.map(|(nodes, seed)| (sized(nodes), seed))
}

/// Number of seeds to try when searching for an earlier failure.
const SEEDS_FOR_EARLIER: u64 = 96;

/// Returns the seed that fails earliest, if it fails in under half the time of the current seed. A late failure is hard
/// to shrink, because every earlier event may seem necessary.
pub(super) fn earliest_seed(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<u64> {
    // An aggregate check does not fail at a single point in time.
    if judge.is_aggregate {
        return None;
    }
    let seeds: Vec<u64> =
        (0..judge.run_budget(SEEDS_FOR_EARLIER)).map(|offset| judge.seed.wrapping_add(offset)).collect();
    let proven = par_map(&seeds, |seed| judge.failure_time_with(scenario, *seed));
    let proven = proven.into_iter().zip(seeds).filter_map(|(at, seed)| Some((at?, seed)));
    let (at, seed) = proven.min_by_key(|(at, seed)| (*at, seed.wrapping_sub(judge.seed)))?;
    (at.0 * 2 < judge.failure_time(scenario)?.0).then_some(seed)
}

/// Maximum number of operations and faults for which the shrinker examines each individually.
pub(super) const FINE_ENTRIES_MAX: usize = 60;

/// Returns the number of scripted operations plus the number of faults.
pub(super) fn entry_count(scenario: &Scenario) -> usize {
    scenario.faults.len() + materialize::script(&scenario.clients).unwrap_or_default().len()
}

/// Number of seeds to try for each operation or fault that might be removed.
const SEEDS_PER_ENTRY: u64 = 240;

/// Tries removing each operation and fault in turn. Such an entry may seem necessary only because it shifts message
/// counts or random draws, so each removal is also tried with other seeds and with `changes` that target earlier
/// messages.
pub(super) fn remove_and_reseed(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let steps = |scenario: &Scenario| materialize::script(&scenario.clients).unwrap_or_default();
    let all = entry_count(scenario);
    if all > FINE_ENTRIES_MAX || all == 0 {
        return None;
    }
    let tries = judge.run_budget(SEEDS_PER_ENTRY * all as u64).div_ceil(all as u64);
    let (mut smaller, mut seed) = (scenario.clone(), judge.seed);
    for index in (0..all).rev() {
        let mut candidate = smaller.clone();
        if index < candidate.faults.len() {
            candidate.faults.remove(index);
        } else {
            let mut operations = steps(&smaller);
            let index = index - candidate.faults.len();
            if index >= operations.len() {
                continue;
            }
            operations.remove(index);
            candidate = materialize::with_script(&candidate, &operations);
        }
        let recounted = earlier_messages(&candidate, tries as usize);
        if let Some(found) = par_find_first(recounted, |found| judge.fails_with(found, seed)) {
            smaller = found;
            continue;
        }
        let seeds: Vec<u64> = (0..tries).map(|offset| seed.wrapping_add(offset)).collect();
        if let Some(found) = par_find_first(seeds, |seed| judge.fails_with(&candidate, *seed)) {
            (smaller, seed) = (candidate, found);
        }
    }
    (smaller != *scenario).then_some((smaller, seed))
}

/// For a long scenario, keeps only the last operations or faults and tries other seeds. The earlier entries may only
/// have shifted the random draws.
pub(super) fn keep_suffix(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let operations = materialize::script(&scenario.clients).unwrap_or_default();
    let (op_count, fault_count) = (operations.len(), scenario.faults.len());
    if op_count + fault_count <= FINE_ENTRIES_MAX {
        return None;
    }
    let shares = |all: usize| (1..7).map(|halvings| 1 << halvings).filter(move |left| left * 2 <= all);
    let with_operations = |left: usize| materialize::with_script(scenario, &operations[op_count - left..]);
    let with_faults =
        |left: usize| Scenario { faults: scenario.faults[fault_count - left..].to_vec(), ..scenario.clone() };
    let shorter: Vec<Scenario> =
        shares(op_count).map(with_operations).chain(shares(fault_count).map(with_faults)).collect();
    let tries =
        judge.run_budget(SEEDS_PER_ENTRY * shorter.len() as u64).div_ceil(shorter.len().max(1) as u64);
    let candidates: Vec<(&Scenario, u64)> = shorter
        .iter()
        .flat_map(|candidate| (0..tries).map(move |offset| (candidate, judge.seed.wrapping_add(offset))))
        .collect();
    let found = par_find_first(candidates, |(shorter, seed)| judge.fails_with(shorter, *seed));
    found.map(|(shorter, seed)| (shorter.clone(), seed))
}

/// Returns up to `limit` variants of the scenario in which one message change targets an earlier message of the same
/// kind.
fn earlier_messages(scenario: &Scenario, limit: usize) -> Vec<Scenario> {
    let mut all = Vec::new();
    for index in 0..scenario.changes.len() {
        let mut earlier = scenario.clone();
        while all.len() < limit
            && let Some(number) = number(&mut earlier.changes[index]).filter(|number| **number > 1)
        {
            *number -= 1;
            all.push(earlier.clone());
        }
    }
    all
}

/// Returns the ordinal of the message that a change targets, if it targets a message.
fn number(change: &mut Change) -> Option<&mut u64> {
    match change {
        Change::Drop { number, .. }
        | Change::Delay { number, .. }
        | Change::Deliver { number, .. }
        | Change::Duplicate { number, .. } => Some(number),
        Change::Reseed { .. } | Change::End { .. } | Change::Timeout { .. } => None,
    }
}

/// Minimum number of operations and faults in a shrunk scenario for `rehunt` to search for a shorter one.
const REHUNT_ENTRIES_MIN: usize = 12;
/// `rehunt` divides the time to failure by each of these to get the run lengths to try.
const REHUNT_DIVISORS: [u64; 3] = [8, 4, 2];
const REHUNT_RUNS_MAX: u64 = 6_000;
const REHUNT_EVENTS_MAX: u64 = 4_000_000;

/// Searches for the same failure in a shorter run with a few random faults, if `found` still has many operations and
/// faults. Shrinking can get stuck on a long series of faults, because removing an early fault shifts the random draws
/// of later ones.
pub(super) fn rehunt(
    judge: &FailureOracle<'_>,
    start: &Scenario,
    found: &Scenario,
) -> Option<(Scenario, u64)> {
    if entry_count(found) < REHUNT_ENTRIES_MIN
        || !judges(&ValidScenario::bare(start.clone()), &judge.target.check)
    {
        return None;
    }
    let proven = judge.failure_time(found)?;
    REHUNT_DIVISORS.into_iter().find_map(|part| {
        let mut short = Scenario { faults: Vec::new(), changes: Vec::new(), ..start.clone() };
        let run = &mut short.run;
        (run.duration, run.settle, run.calm, run.drain) =
            (SimDuration((proven.0 / part).max(1)), SimDuration::ZERO, SimDuration::ZERO, SimDuration::ZERO);
        let is_it = |bug: &&Bug| judge.target.matches(&bug.check, &bug.anomaly);
        let limit = (REHUNT_EVENTS_MAX / weight(&short, judge.seed).1.max(1)).min(REHUNT_RUNS_MAX);
        let mut goes_on = |hunt: &Hunt| hunt.runs < limit && !hunt.bugs.iter().any(|bug| is_it(&bug));
        let hunt =
            hunt(&ValidScenario::bare(short), Some(Strategy::Chaos), judge.seed, judge.stop, &mut goes_on)
                .ok()?;
        judge.runs.fetch_add(hunt.runs, Ordering::Relaxed);
        let capsule = &hunt.bugs.iter().find(is_it)?.capsule;
        let found = capsule.loaded.scenario.clone();
        judge.fails_with(&found, capsule.seed).then_some((found, capsule.seed))
    })
}
