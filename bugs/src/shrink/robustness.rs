//! Makes a shrunk failure robust, so that it still reproduces when network latencies change.

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::links::with_latency;
use scenarios::runner::parallel::{par_filter, par_map};
use sim_core::SimDuration;

use super::found::{Found, effort};
use super::materialize::pin_ids;

/// Factors by which all latencies are scaled to test a failure's robustness.
pub const LATENCIES: [f64; 4] = [0.5, 0.8, 1.25, 2.0];

/// Effort of trying other seeds, in events. Shorter runs therefore try more seeds.
const EFFORT: u64 = 2_000_000;
/// Number of seeds tried per batch.
const BATCH_SIZE: u64 = 32;

/// Returns the number of factors in [`LATENCIES`] under which the scenario still fails.
pub(super) fn robustness(judge: &FailureOracle<'_>, scenario: &Scenario, seed: u64) -> usize {
    LATENCIES.iter().filter(|factor| judge.fails_with(&with_latency(scenario, **factor), seed)).count()
}

/// Returns the seed that fails under the most latency factors, among the seeds that do not make the run larger.
pub(super) fn most_robust_seed(judge: &FailureOracle<'_>, scenario: &Scenario) -> u64 {
    let current = robustness(judge, scenario, judge.seed);
    // Skip long runs, since testing each seed takes up to five runs.
    if current == LATENCIES.len() || judge.is_long() {
        return judge.seed;
    }
    let weight = |seed| Found::of(judge, scenario.clone(), seed).map(|found| found.weight);
    let Some((length, events)) = weight(judge.seed) else { return judge.seed };
    let (mut best, mut sturdiest) = (current, judge.seed);
    let (mut tried_seeds, mut runs_left) = (0, EFFORT / effort(events));
    while runs_left > 0 && best < LATENCIES.len() && !judge.is_stopped() {
        let others = (1..=BATCH_SIZE).map(|further| judge.seed.wrapping_add(tried_seeds + further)).collect();
        let failing = par_filter(others, |seed| judge.fails_with(scenario, *seed));
        let tried = par_map(&failing, |seed| robustness(judge, scenario, *seed));
        tried_seeds += BATCH_SIZE;
        runs_left = runs_left.saturating_sub(BATCH_SIZE + (failing.len() * LATENCIES.len()) as u64);
        for (survived, seed) in tried.into_iter().zip(failing) {
            if survived > best && weight(seed).is_some_and(|(other, _)| other <= length) {
                (best, sturdiest) = (survived, seed);
            }
        }
    }
    sturdiest
}

/// Extends the run slightly past the failure, in case different latencies delay it.
pub(super) fn with_slack(judge: &FailureOracle<'_>, scenario: &Scenario) -> Scenario {
    let Some(at) = judge.failure_time(scenario).filter(|_| !judge.is_long()) else { return scenario.clone() };
    let current = robustness(judge, scenario, judge.seed);
    let longer = [SimDuration::secs(1), SimDuration::ms(100)].into_iter().filter_map(|step| {
        let mut longer = scenario.clone();
        longer.run.duration = SimDuration((at.0 / step.0 + 2) * step.0);
        (longer.run.duration > scenario.run.duration).then_some(longer)
    });
    // A fault that repeats would go on in the added time.
    let length = |run: &Scenario| Found::of(judge, run.clone(), judge.seed).map(|found| found.weight.0);
    let length_max = length(scenario);
    let mut sound = longer.filter(|longer| {
        length(longer).is_some_and(|length| Some(length) <= length_max)
            && robustness(judge, longer, judge.seed) >= current
    });
    sound.next().unwrap_or_else(|| scenario.clone())
}

/// Removes faults that the last shrinking steps made unnecessary. If the failure depends on the random streams of the
/// remaining faults, gives those faults explicit ids, so that adding a fault later does not change the streams.
pub(super) fn finalize_faults(judge: &FailureOracle<'_>, scenario: Scenario) -> Scenario {
    if judge.is_long() || scenario.faults.is_empty() {
        return scenario;
    }
    let current = robustness(judge, &scenario, judge.seed);
    let mut settled = scenario;
    pin_ids(&mut settled.faults);
    for index in (0..settled.faults.len()).rev() {
        let mut without = settled.clone();
        without.faults.remove(index);
        if judge.fails(&without) && robustness(judge, &without, judge.seed) >= current {
            settled = without;
        }
    }
    let numbered_from = |first: Option<u32>| {
        let mut other = settled.clone();
        for (index, line) in other.faults.iter_mut().enumerate() {
            line.id = first.map(|first| first + index as u32);
        }
        other
    };
    let plain = numbered_from(None);
    let is_free = [plain.clone(), numbered_from(Some(1))].iter().all(|other| judge.fails(other));
    if is_free && robustness(judge, &plain, judge.seed) >= current { plain } else { settled }
}
