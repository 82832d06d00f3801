//! Makes a shrunk failure robust, so that it still reproduces when network latencies change.

use std::sync::atomic::Ordering;

use sim_core::lists::CollectVec as _;
use sim_core::time::Span;

use super::explicit::with_latency;
use super::weight;
use crate::failure::Judge;
use crate::parallel::{filtered, mapped};
use crate::schema::Scenario;

/// Factors by which all latencies are scaled to test a failure's robustness.
pub const LATENCIES: [f64; 4] = [0.5, 0.8, 1.25, 2.0];

/// Event budget for trying other seeds. Shorter runs therefore try more seeds.
const EVENTS: u64 = 5_000_000;
/// Minimum and maximum number of seeds to try.
const SEEDS: (u64, u64) = (16, 20_000);
/// Number of seeds tried per batch.
const ROUND: u64 = 500;

/// Returns the number of factors in [`LATENCIES`] under which the scenario still fails.
pub(super) fn survived(judge: &Judge<'_>, scenario: &Scenario, seed: u64) -> usize {
    LATENCIES.iter().filter(|factor| judge.fails_with(&with_latency(scenario, **factor), seed)).count()
}

/// Returns the seed whose failure survives the most latency changes without making the run larger.
pub(super) fn sturdiest(judge: &Judge<'_>, scenario: &Scenario) -> u64 {
    let own = survived(judge, scenario, judge.seed);
    // Skip long runs, since testing each seed takes up to five runs.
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

/// Extends the run slightly past the failure, in case different latencies delay it.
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

/// Removes faults that the final steps made unnecessary. Gives the remaining faults explicit ids if the failure depends
/// on their random streams, so that adding a fault later does not change the streams.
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
