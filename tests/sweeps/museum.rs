//! Tests that scenarios which demonstrate a mistake pass once it is fixed: bugs from real systems (the "museum"),
//! public incidents and anti-patterns. The library tests check that each one fails without its fix.

use std::collections::BTreeSet;

use bugs::explain::{STEPS_MAX, story};
use bugs::regressions::failure_of;
use checks::verdict::Verdict;
use devtools::scoreboard::cure::{Rejection, Search, cures, fixed, search, search_ordinary};
use devtools::scoreboard::ordinary;
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use scenarios::format::capsule::Capsule;
use scenarios::format::header_comment::Header;
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{RunOptions, run};

/// Number of seeds to test besides the scenario's default.
const SEEDS: u64 = 2;

/// The tags of scenarios that demonstrate a mistake, each with its minimum number of scenarios.
const TAGS: [(&str, usize); 3] = [("bug", 40), ("incident", 20), ("anti-pattern", 10)];

fn tagged(tag: &str) -> Vec<&'static str> {
    library::names().into_iter().filter(|name| library::tags(name).iter().any(|other| other == tag)).collect()
}

/// Returns the checks that still fail after applying the scenario's fix.
fn complaints(name: &str) -> Vec<String> {
    let original = load(name, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let cured = fixed(name, &original).unwrap_or_else(|reason| panic!("{name}: {reason}"));
    let mut complaints = Vec::new();
    for seed in BTreeSet::from_iter((1..=SEEDS).chain([original.seed()])) {
        let outcome = run(&cured, seed, &RunOptions::default());
        // With the fix, the events that led to the bug need not occur, so ignore `reaches` checks.
        let counts = |check: &&CheckResult| check.verdict.is_fail() && !check.name.starts_with("reaches ");
        let failed = outcome.checks.iter().filter(counts);
        complaints
            .extend(failed.map(|check| format!("{name}, seed {seed}: {}: {}", check.name, check.detail)));
    }
    complaints
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_fix_passes_on_the_seeds_of_its_mistake() {
    let mut names: Vec<&str> = TAGS.iter().flat_map(|(tag, _)| tagged(tag)).collect();
    names.sort_unstable();
    names.dedup();
    let complaints: Vec<String> = names.into_par_iter().flat_map_iter(complaints).collect();
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

/// Number of runs per hunt in the test below. `cargo devtool scoreboard` runs the full hunts.
const RUNS: u64 = 6;

/// The failures that a hunt of `RUNS` runs also finds, and that the bug's fix does not address: the scenario, the check
/// and the anomaly. The book's scoreboard explains each.
const OTHER_FAILURES: [(&str, &str, &str); 1] =
    [("log/retries-out-of-order", "delivery", "duplicated record")];

/// For every bug, a hunt must find a failing run that passes once the fix is applied. Any failure that remains with the
/// fix must have a known reason.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_bug_is_cured_by_its_fix_on_the_capsule_of_a_hunt() {
    let searches: Vec<(&str, Search)> =
        tagged("bug").into_par_iter().map(|name| (name, search(name, RUNS))).collect();
    let mut complaints = Vec::new();
    for (name, Search { find, rejected }) in &searches {
        let failures = rejected.iter().filter(|(_, reason)| matches!(reason, Rejection::Fails(_)));
        let found = BTreeSet::from_iter(failures.map(|(bug, _)| (*name, &*bug.check, &*bug.anomaly)));
        let excused = BTreeSet::from_iter(OTHER_FAILURES.into_iter().filter(|(of, ..)| of == name));
        complaints.extend(found.difference(&excused).map(|other| format!("{other:?} stays with the fix")));
        complaints.extend(excused.difference(&found).map(|other| format!("{other:?} needs no excuse")));
        let Some(find) = find else {
            complaints.push(format!("{name}: the fix cures no failing run"));
            continue;
        };
        // Replay from the capsule's text, as a user would.
        let capsule =
            Capsule::parse(&find.capsule.to_text(), name).unwrap_or_else(|reason| panic!("{reason}"));
        let cured = Capsule { loaded: fixed(name, &find.capsule.loaded).expect("a fix"), ..capsule.clone() };
        if failure_of(&capsule).is_none() || failure_of(&cured).is_some() {
            complaints
                .push(format!("{name}: the capsule of run {} does not show the bug and its cure", find.run));
        }
    }
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
    let hunted = searches.iter().filter_map(|(_, search)| search.find.as_ref()?.strategy).count();
    assert!(hunted >= 15, "hunts of {RUNS} runs find only {hunted} bugs");
}

/// The scoreboard's ordinary scenarios pass as they are, and each bug's settings and fix apply to them.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_safety_bug_can_be_switched_on_and_off_in_an_ordinary_scenario() {
    let mut models = BTreeSet::new();
    for name in tagged("bug").into_iter().filter(|name| search_ordinary(name, 0).is_some()) {
        let with_bug = ordinary::with_bug(&load(name, &[]).expect(name));
        let with_bug = ValidScenario::parse(name, &with_bug.scenario.to_text(), &[]).expect(name);
        let model = with_bug.scenario.model.name();
        assert_ne!(with_bug.scenario, ordinary::scenario(model, &[]).scenario, "{name}");
        assert_ne!(fixed(name, &with_bug).expect(name).scenario, with_bug.scenario, "{name}");
        models.insert(model);
    }
    assert!(models.len() >= 11, "{models:?}");
    models.into_par_iter().for_each(|model| {
        for check in run(&ordinary::scenario(model, &[]), 1, &RunOptions::default()).checks {
            let is_exercised = !check.name.starts_with("sometimes ");
            assert!(
                check.verdict == Verdict::Pass || !is_exercised,
                "{model}: {}: {}",
                check.name,
                check.detail
            );
        }
    });
}

#[test]
fn a_bug_that_needs_a_fault_is_found_from_an_ordinary_scenario() {
    let search = search_ordinary("queue/lost-with-worker", 200).expect("a safety bug");
    let capsule = search.find.expect("a find").capsule;
    assert!(!capsule.loaded.scenario.faults.is_empty() && failure_of(&capsule).is_some());
    assert!(search_ordinary("raft/deaf-leader", 200).is_none(), "it breaks only availability");
}

/// The lease lasts for half of the run.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_bug_that_needs_a_long_pause_is_found_from_an_ordinary_scenario() {
    assert!(search_ordinary("lock/paused-client", 2_000).expect("a safety bug").find.is_some());
}

fn capsule(name: &str, check: &str, set: &[&str]) -> Capsule {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let scenario = load(name, &set).unwrap_or_else(|reason| panic!("{reason}")).scenario;
    let loaded =
        ValidScenario::parse(name, &scenario.to_text(), &[]).unwrap_or_else(|reason| panic!("{reason}"));
    Capsule { seed: loaded.seed(), loaded, fingerprint: None, check: Some(check.into()), build: None }
}

/// All replicas lose power before they flush. That loses records whatever `min_insync_replicas` is.
#[test]
fn a_failure_that_stays_with_the_fix_is_no_find() {
    let power_loss =
        r#"faults=[(when: At("7s"), target: All, fault: Crash(LoseUnsynced), lasts: Fixed("1s"))]"#;
    let other = capsule("log/min-isr", "delivery", &[power_loss]);
    assert!(failure_of(&other).is_some());
    assert!(
        matches!(cures("log/min-isr", &other), Err(Rejection::Fails(reason)) if reason.contains("lost record"))
    );
}

#[test]
fn a_run_that_stops_at_a_limit_is_no_cure() {
    let name = "raft/small-quorums";
    assert!(cures(name, &capsule(name, "invariants", &[])).is_ok());
    let cut = cures(name, &capsule(name, "invariants", &["run.limits.events=50"]));
    assert!(
        matches!(&cut, Err(Rejection::NoVerdict(reason)) if reason.contains("limit of 50 events")),
        "{cut:?}"
    );
}

/// Text that each bug's explanation must contain: the key step, such as a node forgetting state or a message being
/// lost.
const CAUSES: [(&str, &str); 14] = [
    ("lock/paused-client", "worker0 is paused"),
    ("log/committed-before-work", "sends \"commit"),
    ("log/truncation-before-epochs", "log truncated"),
    ("paxos/kept-promise", "n4: accepted 1 = 5"),
    ("queue/mirrored-loses", "tasks discarded"),
    ("quorum/lww-skew-loses-writes", "No node ever shows"),
    ("raft/acknowledged-before-sync", "without x4 = 684"),
    ("raft/forgotten-vote", "without voted for n3"),
    ("raft/late-heartbeat", "discards entry 594"),
    ("raft/learner-without-vote", "learners {n2} for n2"),
    ("raft/removed-server", "{n0 n1 n2 n3 n4} for n4"),
    ("raft/stale-membership", "membership {n0 n1} for n0"),
    ("replication/failover-loses-writes", "n2 deletes x66411"),
    ("tx/dual-write", "and it is lost: the receiver is down"),
];

/// Every bug must have a short explanation that includes the step that caused it.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_bug_has_a_short_story_with_its_cause() {
    let complaints = tagged("bug").into_par_iter().filter_map(|name| {
        let loaded = load(name, &[]).unwrap_or_else(|reason| panic!("{reason}"));
        let outcome = run(&loaded, loaded.seed(), &RunOptions::default());
        let failed = outcome.checks.iter().find(|check| check.verdict.is_fail())?;
        let steps = story(&loaded, &outcome, failed).steps;
        let text: Vec<String> = steps.into_iter().map(|step| step.text).collect();
        let lacks = CAUSES.iter().find(|(other, cause)| *other == name && !text.join("\n").contains(cause));
        let is_short = (2..=STEPS_MAX).contains(&text.len());
        (!is_short || lacks.is_some()).then(|| format!("{name}: {lacks:?}\n  {}", text.join("\n  ")))
    });
    let complaints: Vec<String> = complaints.collect();
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

#[test]
fn the_collections_are_complete_and_name_their_sources() {
    for (tag, min) in TAGS {
        let pieces = tagged(tag);
        assert!(pieces.len() >= min, "{tag}: {pieces:?}");
        // Anti-patterns need not cite a source.
        for name in pieces.iter().filter(|_| tag != "anti-pattern") {
            assert!(Header::of_library(name).source.contains("https://"), "{name}");
        }
    }
}
