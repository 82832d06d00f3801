//! Tests that every library scenario gives its expected result over many seeds.
//!
//! Each scenario gets a budget of events, so cheap scenarios run with many seeds and expensive ones with few. The
//! golden files give each run's event count and already cover seeds 1 to 3. The full campaign takes about an hour of
//! CPU time: `cargo test --release --test all -- --ignored library_seeds`.

use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;
use scenarios::studies::explore::explore;

/// The first seed after those of the golden files.
const FIRST_SEED: u64 = 4;
/// Minimum number of seeds needed to check violation rates and marks that occur only sometimes.
const SEEDS_FOR_SHARES: u64 = 30;

/// Returns the number of events in the scenario's run with seed 1, from its golden file.
fn events(name: &str) -> u64 {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{name}.txt"));
    let golden = std::fs::read_to_string(path).expect("a golden file");
    golden.split_whitespace().nth(2).and_then(|events| events.parse().ok()).expect("a number of events")
}

/// Runs each scenario with as many seeds as fit into `budget` events, within `bounds`.
fn check(budget: u64, bounds: RangeInclusive<u64>, jobs: usize) {
    let (mut complaints, mut runs) = (Vec::new(), 0);
    let names = scenarios::format::library::names();
    for name in &names {
        let loaded = scenarios::load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        // Add one event per node, because for a huge cluster the golden file counts only the start of the run.
        let cost = events(name) + u64::from(loaded.scenario.cluster.nodes);
        let count = (budget / cost).clamp(*bounds.start(), *bounds.end());
        let (seeds, stop) = (Seeds::all(FIRST_SEED..FIRST_SEED + count), AtomicBool::new(false));
        let found = explore(&loaded, &seeds, &mut Campaign::new(jobs, &(), &stop));
        runs += found.runs.len();
        let missed = found.runs.iter().filter(|run| !run.result.as_ref().is_ok_and(|run| run.as_expected));
        complaints.extend(missed.map(|run| format!("squall run {name} --seed {}", run.seed)));
        if count >= SEEDS_FOR_SHARES {
            complaints.extend(found.unexpected.iter().map(|reason| format!("{name}: {reason}")));
        }
    }
    assert!(runs >= names.len(), "only {runs} runs for {} scenarios", names.len());
    assert!(complaints.is_empty(), "unexpected results:\n{}", complaints.join("\n"));
}

#[test]
fn a_sample_of_seeds_gives_the_expected_results() {
    check(150_000, 0..=30, 1);
}

#[test]
#[ignore = "the full campaign; use a release build"]
fn many_seeds_give_the_expected_results() {
    check(30_000_000, 10..=1000, std::thread::available_parallelism().map_or(1, usize::from));
}
