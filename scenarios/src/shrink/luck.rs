//! Shrinking steps that change the seed. Each tries many seeds and returns a seed with which a smaller scenario still
//! fails.

use std::sync::atomic::Ordering;

use sim_core::change::Change;
use sim_core::lists::CollectVec as _;
use sim_core::time::Span;

use super::{explicit, weight};
use crate::failure::Judge;
use crate::hunt::{Bug, Hunt, Strategy, hunt, judges};
use crate::load::Loaded;
use crate::parallel::{first, mapped};
use crate::schema::Scenario;

/// Number of seeds to try per smaller cluster size. Changing the node count changes the random draws anyway.
const SEEDS: u64 = 24;

/// Searches for a smaller cluster that still fails, and returns it with its seed.
pub(super) fn fewer_nodes(judge: &Judge<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let sizes = 1..scenario.cluster.nodes.min(12);
    let sized = |nodes| {
        let mut smaller = scenario.clone();
        smaller.cluster.nodes = nodes;
        smaller
    };
    let tries = judge.tries(SEEDS * u64::from(sizes.end)).div_ceil(u64::from(sizes.end)).max(1);
    let seeds = |nodes| (0..tries).map(move |further| (nodes, judge.seed.wrapping_add(further)));
    let candidates: Vec<(u32, u64)> = sizes.flat_map(seeds).collect_vec();
    let found = first(candidates, |(nodes, seed)| judge.fails_with(&sized(*nodes), *seed));
    found.map(|(nodes, seed)| (sized(nodes), seed))
}

/// Number of seeds to try when searching for an earlier failure.
const EARLIER: u64 = 96;

/// Returns the seed that fails earliest, if it fails in under half the time of the current seed. A late failure is hard
/// to shrink, because every earlier event may seem necessary.
pub(super) fn earliest(judge: &Judge<'_>, scenario: &Scenario) -> Option<u64> {
    // An aggregate check does not fail at a single point in time.
    if judge.is_figure {
        return None;
    }
    let seeds: Vec<u64> =
        (0..judge.tries(EARLIER)).map(|further| judge.seed.wrapping_add(further)).collect_vec();
    let proven = mapped(&seeds, |seed| judge.proven_with(scenario, *seed));
    let proven = proven.into_iter().zip(seeds).filter_map(|(at, seed)| Some((at?, seed)));
    let (at, seed) = proven.min_by_key(|(at, seed)| (*at, seed.wrapping_sub(judge.seed)))?;
    (at.0 * 2 < judge.proven(scenario)?.0).then_some(seed)
}

/// Maximum number of operations and faults for which the shrinker examines each individually.
pub(super) const STORY_MAX: usize = 60;

/// Returns the number of scripted operations plus the number of faults.
pub(super) fn length(scenario: &Scenario) -> usize {
    scenario.faults.len() + explicit::script(&scenario.clients).unwrap_or_default().len()
}

/// Number of seeds to try for each operation or fault that might be removed.
const SEEDS_OF_LINE: u64 = 240;

/// Removes operations and faults one at a time, retrying with earlier message numbers and with other seeds. An entry
/// may seem necessary only because it shifts message counts or random draws.
pub(super) fn luckier(judge: &Judge<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let steps = |scenario: &Scenario| explicit::script(&scenario.clients).unwrap_or_default();
    let all = length(scenario);
    if all > STORY_MAX || all == 0 {
        return None;
    }
    let tries = judge.tries(SEEDS_OF_LINE * all as u64).div_ceil(all as u64);
    let (mut smaller, mut seed) = (scenario.clone(), judge.seed);
    for place in (0..all).rev() {
        let mut candidate = smaller.clone();
        if place < candidate.faults.len() {
            candidate.faults.remove(place);
        } else {
            let mut operations = steps(&smaller);
            let place = place - candidate.faults.len();
            if place >= operations.len() {
                continue;
            }
            operations.remove(place);
            candidate = explicit::asking(&candidate, &operations);
        }
        let recounted = recounted(&candidate, tries as usize);
        if let Some(found) = first(recounted, |found| judge.fails_with(found, seed)) {
            smaller = found;
            continue;
        }
        let seeds: Vec<u64> = (0..tries).map(|further| seed.wrapping_add(further)).collect_vec();
        if let Some(found) = first(seeds, |seed| judge.fails_with(&candidate, *seed)) {
            (smaller, seed) = (candidate, found);
        }
    }
    (smaller != *scenario).then_some((smaller, seed))
}

/// For a long scenario, keeps only the last operations or faults and tries other seeds. The earlier entries may only
/// have shifted the random draws.
pub(super) fn latest(judge: &Judge<'_>, scenario: &Scenario) -> Option<(Scenario, u64)> {
    let operations = explicit::script(&scenario.clients).unwrap_or_default();
    let (asked, struck) = (operations.len(), scenario.faults.len());
    if asked + struck <= STORY_MAX {
        return None;
    }
    let shares = |all: usize| (1..7).map(|halvings| 1 << halvings).filter(move |left| left * 2 <= all);
    let with_operations = |left: usize| explicit::asking(scenario, &operations[asked - left..]);
    let with_faults =
        |left: usize| Scenario { faults: scenario.faults[struck - left..].to_vec(), ..scenario.clone() };
    let shorter: Vec<Scenario> =
        shares(asked).map(with_operations).chain(shares(struck).map(with_faults)).collect_vec();
    let tries = judge.tries(SEEDS_OF_LINE * shorter.len() as u64).div_ceil(shorter.len().max(1) as u64);
    let candidates: Vec<(&Scenario, u64)> = shorter
        .iter()
        .flat_map(|own| (0..tries).map(move |further| (own, judge.seed.wrapping_add(further))))
        .collect_vec();
    let found = first(candidates, |(shorter, seed)| judge.fails_with(shorter, *seed));
    found.map(|(shorter, seed)| (shorter.clone(), seed))
}

/// Returns up to `most` variants of the scenario in which one message change targets an earlier message of the same
/// kind.
fn recounted(scenario: &Scenario, most: usize) -> Vec<Scenario> {
    let mut all = Vec::new();
    for place in 0..scenario.changes.len() {
        let mut earlier = scenario.clone();
        while all.len() < most
            && let Some(number) = number(&mut earlier.changes[place]).filter(|number| **number > 1)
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

/// Number of operations and faults from which a shrunk scenario is still long enough to hunt for a shorter one.
const LONG: usize = 12;
/// Divisors of the time to failure that give the run lengths for the new hunt, and that hunt's budget in runs and
/// events.
const PARTS: [u64; 3] = [8, 4, 2];
const AGAIN_MAX: u64 = 6_000;
const AGAIN_EVENTS: u64 = 4_000_000;

/// Hunts for the same failure in a shorter run with a few random faults, if `found` is still long. In a long series of
/// faults, early faults may only shift the random draws of later faults, so that none can be removed.
pub(super) fn again(judge: &Judge<'_>, start: &Scenario, found: &Scenario) -> Option<(Scenario, u64)> {
    if length(found) < LONG || !judges(&Loaded::bare(start.clone()), &judge.wanted.check) {
        return None;
    }
    let proven = judge.proven(found)?;
    PARTS.into_iter().find_map(|part| {
        let mut short = Scenario { faults: Vec::new(), changes: Vec::new(), ..start.clone() };
        let run = &mut short.run;
        (run.duration, run.settle, run.calm, run.drain) =
            (Span((proven.0 / part).max(1)), Span::ZERO, Span::ZERO, Span::ZERO);
        let is_it = |bug: &&Bug| judge.wanted.is(&bug.check, &bug.anomaly);
        let most = (AGAIN_EVENTS / weight(&short, judge.seed).1.max(1)).min(AGAIN_MAX);
        let mut goes_on = |hunt: &Hunt| hunt.runs < most && !hunt.bugs.iter().any(|bug| is_it(&bug));
        let hunt =
            hunt(&Loaded::bare(short), Some(Strategy::Chaos), judge.seed, judge.stop, &mut goes_on).ok()?;
        judge.runs.fetch_add(hunt.runs, Ordering::Relaxed);
        let capsule = &hunt.bugs.iter().find(is_it)?.capsule;
        let found = capsule.loaded.scenario.clone();
        judge.fails_with(&found, capsule.seed).then_some((found, capsule.seed))
    })
}
