//! Luck that does not hang on a millisecond: a story should still fail after the network has changed.

use std::sync::atomic::Ordering;

use sim_core::lists::CollectVec as _;
use sim_core::time::Span;

use super::explicit::with_latency;
use super::weight;
use crate::failure::Judge;
use crate::parallel::{filtered, mapped};
use crate::schema::Scenario;

/// Changes of all latencies that a failure is tried with.
pub const LATENCIES: [f64; 4] = [0.5, 0.8, 1.25, 2.0];

/// Events that all runs with other seeds may have: the smaller the story, the more seeds are tried.
const EVENTS: u64 = 5_000_000;
/// The fewest and the most seeds.
const SEEDS: (u64, u64) = (16, 20_000);
/// How many are tried at a time.
const ROUND: u64 = 500;

/// How many of [`LATENCIES`] the failure survives.
pub(super) fn survived(judge: &Judge<'_>, scenario: &Scenario, seed: u64) -> usize {
    LATENCIES.iter().filter(|factor| judge.fails_with(&with_latency(scenario, **factor), seed)).count()
}

/// The seed with which the failure survives most of them, and whose story is no longer.
pub(super) fn sturdiest(judge: &Judge<'_>, scenario: &Scenario) -> u64 {
    let own = survived(judge, scenario, judge.seed);
    // Each further seed of a long run takes five of them.
    if own == LATENCIES.len() || judge.is_long() {
        return judge.seed;
    }
    let (length, events) = weight(scenario, judge.seed);
    let seeds = (EVENTS / events.max(1)).clamp(SEEDS.0, SEEDS.1);
    let (mut best, mut sturdiest) = (own, judge.seed);
    for round in (1..=seeds).step_by(ROUND as usize) {
        let others: Vec<u64> = (round..(round + ROUND).min(seeds + 1))
            .map(|further| judge.seed.wrapping_add(further))
            .collect_vec();
        let failing = filtered(others, |seed| judge.fails_with(scenario, *seed));
        let tried = mapped(&failing, |seed| survived(judge, scenario, *seed));
        for (survived, seed) in tried.into_iter().zip(failing) {
            if survived > best && weight(scenario, seed).0 <= length {
                (best, sturdiest) = (survived, seed);
            }
        }
        if best == LATENCIES.len() || judge.stop.load(Ordering::Relaxed) {
            break;
        }
    }
    sturdiest
}

/// The scenario with some time left after the failure, for runs in which it comes later.
pub(super) fn with_slack(judge: &Judge<'_>, scenario: &Scenario) -> Scenario {
    let Some(at) = judge.proven(scenario).filter(|_| !judge.is_long()) else { return scenario.clone() };
    let own = survived(judge, scenario, judge.seed);
    let longer = [Span::secs(1), Span::ms(100)].into_iter().filter_map(|step| {
        let mut longer = scenario.clone();
        longer.run.duration = Span((at.0 / step.0 + 2) * step.0);
        (longer.run.duration > scenario.run.duration).then_some(longer)
    });
    let mut sound = longer.filter(|longer| judge.fails(longer) && survived(judge, longer, judge.seed) >= own);
    sound.next().unwrap_or_else(|| scenario.clone())
}

/// The scenario without the fault lines that the last steps have made needless. The others get identities, if their luck hangs on
/// their places: a line added later moves none of it.
pub(super) fn settled(judge: &Judge<'_>, scenario: Scenario) -> Scenario {
    if judge.is_long() || scenario.faults.is_empty() {
        return scenario;
    }
    let own = survived(judge, &scenario, judge.seed);
    let mut settled = scenario;
    for (place, line) in settled.faults.iter_mut().enumerate() {
        line.id.get_or_insert(place as u32);
    }
    for place in (0..settled.faults.len()).rev() {
        let mut without = settled.clone();
        without.faults.remove(place);
        if judge.fails(&without) && survived(judge, &without, judge.seed) >= own {
            settled = without;
        }
    }
    let numbered_from = |first: Option<u32>| {
        let mut other = settled.clone();
        for (place, line) in other.faults.iter_mut().enumerate() {
            line.id = first.map(|first| first + place as u32);
        }
        other
    };
    let plain = numbered_from(None);
    let is_free = [plain.clone(), numbered_from(Some(1))].iter().all(|other| judge.fails(other));
    if is_free && survived(judge, &plain, judge.seed) >= own { plain } else { settled }
}
