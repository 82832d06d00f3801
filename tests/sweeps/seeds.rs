//! Tests that every library scenario gives its expected result over many seeds.
//!
//! Each scenario gets a budget of events, so cheap scenarios run with many seeds and expensive ones with few. The
//! golden files give each run's event count and already cover seeds 1 to 3. The full campaign takes about an hour of
//! CPU time: `cargo test --release --test sweeps many_seeds -- --ignored`.

use std::ops::RangeInclusive;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;
use scenarios::explore::{Exploration, SeedSummary, explore};
use scenarios::format::library;
use scenarios::format::schema::{CheckSpec, Expect};
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

use super::sample;

/// The first seed after those of the golden files.
const FIRST_SEED: u64 = 4;
/// Minimum number of seeds needed to check violation rates and marks that occur only sometimes.
const SEEDS_FOR_SHARES: u64 = 30;

/// Events per scenario in the sample.
const SAMPLE_BUDGET: u64 = 150_000;

/// Returns the number of events in the scenario's run with seed 1, from its golden file. Adds one event per node,
/// because for a huge cluster the golden file counts only the start of the run.
fn cost(name: &str, loaded: &ValidScenario) -> u64 {
    sample::events(name) + u64::from(loaded.scenario.cluster.nodes)
}

/// Runs each scenario with as many seeds as fit into `budget` events, within `bounds`.
fn check(budget: u64, bounds: RangeInclusive<u64>, jobs: usize) {
    let (mut complaints, mut runs) = (Vec::new(), 0);
    let names = library::names();
    for name in &names {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        let count = (budget / cost(name, &loaded)).clamp(*bounds.start(), *bounds.end());
        let (seeds, stop) = (Seeds::all(FIRST_SEED..FIRST_SEED + count), AtomicBool::new(false));
        let found = explore(&loaded, &seeds, &mut Campaign::new(jobs, &(), &stop));
        runs += found.runs.count() as usize;
        let missed = found.runs.iter().filter(|run| run.is_unexpected());
        complaints.extend(missed.map(|run| format!("squall run {name} --seed {}", run.seed)));
        if count >= SEEDS_FOR_SHARES {
            complaints.extend(found.unexpected.iter().map(|reason| format!("{name}: {reason}")));
        }
    }
    assert!(runs >= names.len(), "only {runs} runs for {} scenarios", names.len());
    assert!(complaints.is_empty(), "unexpected results:\n{}", complaints.join("\n"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_sample_of_seeds_gives_the_expected_results() {
    check(SAMPLE_BUDGET, 0..=30, 1);
}

#[test]
#[ignore = "the full campaign; use a release build"]
fn many_seeds_give_the_expected_results() {
    check(30_000_000, 10..=1000, std::thread::available_parallelism().map_or(1, usize::from));
}

/// Uses each scenario's default seed. The golden fingerprints cover other seeds.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_scenario_goes_as_it_says() {
    let mut complaints = Vec::new();
    for name in library::names() {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        let seed = loaded.seed();
        let stop = AtomicBool::new(false);
        let found = explore(&loaded, &Seeds::all(seed..seed + 1), &mut Campaign::new(2, &(), &stop));
        complaints.extend(found.unexpected.iter().map(|reason| format!("{name}: {reason}")));
        complaints.extend(unshown(&loaded, &found));
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

/// Returns what goes wrong on the scenario's default seed, which `squall run` uses. Reports an expected violation that
/// does not occur, a check that should pass but does not, and any mark that a check or the header comment names but the
/// run never records.
fn unshown(loaded: &ValidScenario, found: &Exploration) -> Vec<String> {
    let (seed, scenario) = (loaded.seed(), &loaded.scenario);
    let known = found.runs.iter().find(|run| run.seed == seed).and_then(|run| run.result.clone().ok());
    let result = known.unwrap_or_else(|| SeedSummary::new(run(loaded, seed, &RunOptions::default())));
    let mut complaints = match &scenario.expect {
        Expect::Violates { check, .. } => {
            let shown = result.failed.iter().any(|result| result.name == *check && result.is_fail());
            if shown { Vec::new() } else { vec![format!("does not violate {check}")] }
        }
        Expect::Holds => {
            result.failed.iter().map(|result| format!("{}: {}", result.name, result.detail)).collect()
        }
    };
    let comment = library::comment(&loaded.name).unwrap_or_default();
    let quoted = found.marks.keys().filter(|mark| comment.contains(&format!("`{mark}`")));
    let must_fail =
        |own: &CheckSpec| matches!(&scenario.expect, Expect::Violates { check, .. } if *check == own.name());
    let asked = scenario.all_checks().filter(|check| !must_fail(check)).filter_map(|check| match check {
        CheckSpec::Reaches(mark) | CheckSpec::Sometimes(mark) => Some(mark),
        _ => None,
    });
    let missing = asked.chain(quoted).filter(|mark| result.marks.get(*mark).is_none_or(|times| *times == 0));
    complaints.extend(missing.map(|mark| format!("never makes the mark {mark:?}")));
    complaints.iter().map(|what| format!("{}, default seed {seed}: {what}", loaded.name)).collect()
}
