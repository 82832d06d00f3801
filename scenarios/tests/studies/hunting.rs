//! Tests of bug hunts: exhaustive search around a run, and the strategies that generate runs.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::load;
use scenarios::runner::run;
use scenarios::studies::hunt::exhaustive::{Search, search};
use scenarios::studies::hunt::{Changed, Strategy, find, hunt};
use scenarios::studies::regressions::Regressions;
use scenarios::{Bug, Capsule, Hunt, RunOptions, ValidScenario};

fn small(set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    load("raft/two-operations", &set).unwrap_or_else(|error| panic!("{error}"))
}

fn near(loaded: &ValidScenario, changes: u32) -> Search {
    let until_found = &mut |found: &Hunt| found.bugs.is_empty();
    search(loaded, 1, changes, &AtomicBool::new(false), until_found).expect("a search")
}

#[test]
fn every_run_with_one_change_is_tried_and_a_sound_system_withstands_them_all() {
    let found = near(&small(&[]), 1);
    assert!(found.is_complete && found.found.bugs.is_empty(), "{:?}", found.found.bugs);
    // Over a hundred messages can each be lost, duplicated or delayed, and nodes can restart.
    assert!(found.found.runs > 300, "{} runs", found.found.runs);
}

#[test]
fn a_search_that_is_stopped_is_not_complete() {
    let stop = AtomicBool::new(false);
    // Stop the search once its only shard has started.
    let mut goes_on = |_: &Hunt| !stop.swap(true, Ordering::Relaxed);
    let found = search(&small(&[]), 1, 1, &stop, &mut goes_on).expect("a search");
    assert!(!found.is_complete && found.found.runs == 1, "{} runs", found.found.runs);
}

#[test]
fn two_changes_suffice_for_a_stale_read_that_no_seed_shows() {
    let wrong = small(&["model.Raft.reads=ReadIndex", "model.Raft.bug=Some(ReadsEarly)"]);
    assert!((1..=100).all(|seed| run(&wrong, seed, &RunOptions::default()).verdict() == "pass"));
    assert!(near(&wrong, 1).found.bugs.is_empty());
    let found = near(&wrong, 2).found;
    let bug = &found.bugs[0];
    assert_eq!(bug.check, "linearizable");
    let scenario = &bug.capsule.loaded.scenario;
    assert_eq!(scenario.changes.len() + scenario.faults.len(), 2, "what was changed stands in the capsule");
    let again = run(&bug.capsule.loaded, bug.capsule.seed, &RunOptions::default());
    assert!(again.checks.iter().any(|check| check.name == bug.check && check.verdict.is_fail()));
}

#[test]
fn each_strategy_gives_the_same_hunt_again() {
    let loaded = small(&[]);
    for by in Strategy::ALL {
        let once = || {
            let mut rounds = 0;
            let two = &mut |_: &Hunt| {
                rounds += 1;
                rounds <= 2
            };
            hunt(&loaded, Some(by), 1, &AtomicBool::new(false), two).expect("a hunt")
        };
        let (first, again) = (once(), once());
        assert_eq!(first.runs, 96);
        assert_eq!((first.behaviours, first.bugs.len()), (again.behaviours, again.bugs.len()), "{by:?}");
        assert!(first.bugs.is_empty(), "{by:?}: {:?}", first.bugs);
    }
}

/// A hunt reports which settings it changed. Applying those changes to the original scenario must reproduce the failing
/// run that the hunt saved.
#[test]
fn the_changed_settings_repeat_a_failure() {
    let loaded = load("quorum/r1w1-stale", &["run.duration=500ms".into()]).expect("a scenario");
    let mut seen = BTreeSet::new();
    let mut repeats = |bug: &Bug| {
        let mut set = loaded.overrides.clone();
        for Changed { setting, from, to, .. } in bug.changed(&loaded.scenario) {
            seen.insert(setting);
            set.push(if from.is_some() { format!("{setting}={to}") } else { format!("{setting}+={to}") });
        }
        let changed = load(&loaded.name, &set).unwrap_or_else(|reason| panic!("{reason}"));
        let again = run(&changed, bug.capsule.seed, &RunOptions::default()).record.fingerprint;
        assert_eq!(Some(again), bug.capsule.fingerprint, "{set:?}");
        false
    };
    assert!(find(&loaded, 1, 96, &mut repeats).expect("a hunt").is_none());
    assert!(seen.into_iter().eq(["changes", "cluster.nodes", "faults", "network.link.latency"]));
}

#[test]
fn a_kept_run_that_stops_at_a_limit_proves_nothing() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("kept-at-a-limit");
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("a folder");
    let path = folder.join("mine.ron").display().to_string();
    std::fs::write(&path, small(&[]).text).expect("a file");
    let loaded = load(&path, &["run.limits.events=20".into()]).expect("a scenario");
    let mut kept = Regressions::beside(&loaded).expect("no file yet").expect("a scenario with a file");
    let check = Some("linearizable".into());
    kept.keep(Capsule { loaded, seed: 1, fingerprint: None, check, build: None }).expect("written");
    let repeated = kept.repeat();
    assert!(
        repeated.failing.is_empty() && repeated.stale[0].1[0].contains("limit of 20 events"),
        "{repeated:?}"
    );
}
