//! Golden fingerprints: every library scenario must produce exactly the recorded run and verdict on three seeds.
//! SQUALL_UPDATE_GOLDEN=1 regenerates all golden files, and SQUALL_UPDATE_GOLDEN=raft/healthy only that scenario's
//! file. If you regenerate a file, say why in the commit message. SQUALL_GOLDEN=raft/ runs only scenarios with that
//! prefix.
//!
//! `cargo test --release --test golden` checks everything, or with SQUALL_GOLDEN_SEEDS=1 the first seed. A debug build
//! checks the first seed, and only of short runs unless SQUALL_GOLDEN is set, even to nothing. The gate runs both builds,
//! which compares each model's own event loop with the type-erased one.

use std::fmt::Write as _;
use std::path::PathBuf;

use checks::consistency::anomalies::describe_anomaly;
use checks::verdict::Verdict;
use scenarios::catalog::terms_named;
use scenarios::format::rewrite::{Notation, rewrite};
use scenarios::format::schema::FILE_SHAPE;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};

const SEEDS: [u64; 3] = [1, 2, 3];

/// Cluster size above which only the start of a run is simulated, to save time.
const NODES_MAX: u32 = 100_000;

/// The number of events in the longest run of a debug build's sample.
const SAMPLE_EVENTS_MAX: u64 = 30_000;

/// Returns one line per seed with the seed, fingerprint, event count and verdict.
fn lines(name: &str, seeds: &[u64]) -> String {
    let ron = scenarios::format::library::text(name).expect("a library scenario");
    let mut text = String::new();
    // Each seed reads the scenario in another notation.
    for (&seed, notation) in seeds.iter().zip([Notation::Ron, Notation::Yaml, Notation::Json]) {
        let load = |set: &[String]| {
            let loaded = rewrite(ron, name, FILE_SHAPE, notation, None)
                .and_then(|text| ValidScenario::parse(name, &text, set));
            loaded.unwrap_or_else(|error| panic!("{name}: {error}"))
        };
        let mut loaded = load(&[]);
        if loaded.scenario.cluster.nodes > NODES_MAX {
            // Drop the checks, because their bounds assume a full run.
            loaded = load(&["run.duration=\"12s\"".to_string(), "checks=[]".to_string()]);
        }
        let outcome = run(&loaded, seed, &RunOptions::default());
        for check in &outcome.checks {
            if let Verdict::Fail(witness) = &check.verdict {
                assert!(
                    describe_anomaly(&witness.anomaly).is_some() || !terms_named(&witness.anomaly).is_empty(),
                    "{name}: \"{}\" has no explanation",
                    witness.anomaly
                );
            }
        }
        let record = &outcome.record;
        writeln!(text, "{seed} {} {} {}", record.fingerprint, record.events, outcome.verdict())
            .expect("a string");
    }
    text
}

fn file(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(format!("{name}.txt"))
}

/// Number of parts into which the library is split, so that they run as parallel tests.
const PARTS: usize = 4;

#[expect(clippy::disallowed_methods, reason = "a developer's switch, not a run's")]
fn switch(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

fn checked_seeds() -> &'static [u64] {
    match switch("SQUALL_GOLDEN_SEEDS").map(|count| count.parse()) {
        Some(Ok(count @ 1..=3)) => &SEEDS[..count],
        Some(_) => panic!("SQUALL_GOLDEN_SEEDS must be 1, 2 or 3"),
        None if cfg!(debug_assertions) => &SEEDS[..1],
        None => &SEEDS,
    }
}

fn a_part_does_what_it_always_did(part: usize) {
    let (update, only) = (switch("SQUALL_UPDATE_GOLDEN"), switch("SQUALL_GOLDEN"));
    let is_one = |name: &&str| {
        update.as_deref().is_none_or(|wanted| wanted == "1" || wanted == *name)
            && only.as_deref().is_none_or(|start| name.starts_with(start))
    };
    let seeds = if update.is_none() { checked_seeds() } else { &SEEDS };
    let is_sample = cfg!(debug_assertions) && update.is_none() && only.is_none();
    let mut complaints = Vec::new();
    for name in scenarios::format::library::names().into_iter().filter(is_one).skip(part).step_by(PARTS) {
        let path = file(name);
        let then = std::fs::read_to_string(&path).unwrap_or_default();
        let events: u64 = then.split_whitespace().nth(2).and_then(|events| events.parse().ok()).unwrap_or(0);
        if is_sample && events > SAMPLE_EVENTS_MAX {
            continue;
        }
        let now = lines(name, seeds);
        if update.is_some() {
            std::fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
            std::fs::write(&path, &now).expect("a golden file");
            continue;
        }
        if !then.starts_with(&now) || then.lines().count() != SEEDS.len() {
            complaints.push(format!("{name}\n  was\n{then}  is\n{now}"));
        }
    }
    let hint = "if that is right, SQUALL_UPDATE_GOLDEN=NAME writes the file of a scenario anew";
    assert!(complaints.is_empty(), "{}\n{hint}", complaints.join("\n"));
}

#[test]
fn the_first_part_does_what_it_always_did() {
    a_part_does_what_it_always_did(0);
}

#[test]
fn the_second_part_does_what_it_always_did() {
    a_part_does_what_it_always_did(1);
}

#[test]
fn the_third_part_does_what_it_always_did() {
    a_part_does_what_it_always_did(2);
}

#[test]
fn the_fourth_part_does_what_it_always_did() {
    a_part_does_what_it_always_did(3);
}

#[test]
fn no_golden_file_is_left_without_its_scenario() {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    for group in std::fs::read_dir(folder).expect("the golden files") {
        let group = group.expect("an entry").path();
        for entry in std::fs::read_dir(&group).into_iter().flatten() {
            let path = entry.expect("an entry").path().with_extension("");
            let name = format!(
                "{}/{}",
                group.file_name().expect("a name").display(),
                path.file_name().expect("a name").display()
            );
            assert!(
                scenarios::format::library::text(&name).is_some(),
                "{name} is no scenario of the library"
            );
        }
    }
}
