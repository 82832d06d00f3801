//! Tests of bug hunts: exhaustive search around a run, and the strategies that generate runs.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use bugs::hunt::exhaustive::{Search, search};
use bugs::hunt::{Bug, Changed, Hunt, HuntOptions, ROUND, Strategy, find, hunt};
use bugs::regressions::{Regressions, failure_of};
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::parallel::with_jobs;
use scenarios::runner::{RunOptions, run};

fn with(name: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    load(name, &set).unwrap_or_else(|error| panic!("{error}"))
}

fn small(set: &[&str]) -> ValidScenario {
    with("raft/two-operations", set)
}

/// Loads a scenario as if its file had the settings, so that a hunt may vary them.
fn edited(name: &str, set: &[&str]) -> ValidScenario {
    let text = with(name, set).scenario.to_text();
    ValidScenario::parse(name, &text, &[]).unwrap_or_else(|error| panic!("{error}"))
}

/// `raft/healthy` with a fifth of its rate and a shorter run.
fn light(set: &[&str]) -> ValidScenario {
    let loaded = edited("raft/healthy", &["run.duration=3s", "clients[0].load.rate=20/s"]);
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("light", &loaded.text, &set).unwrap_or_else(|error| panic!("{error}"))
}

fn rounds(loaded: &ValidScenario, by: Option<Strategy>, keeps_settings: bool, rounds: u64) -> Hunt {
    let options = HuntOptions { by, seed: 1, keeps_settings, lists_runs: false };
    let keep_going = &mut |found: &Hunt| found.runs < rounds * ROUND;
    hunt(loaded, options, &AtomicBool::new(false), keep_going).expect("a hunt")
}

fn near(loaded: &ValidScenario, changes: u32) -> Search {
    let until_found = &mut |found: &Hunt| found.bugs.is_empty();
    search(loaded, HuntOptions::seeded(1), changes, &AtomicBool::new(false), until_found).expect("a search")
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
    let found = search(&small(&[]), HuntOptions::seeded(1), 1, &stop, &mut goes_on).expect("a search");
    assert!(!found.is_complete && found.found.runs == 1, "{} runs", found.found.runs);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn two_changes_suffice_for_a_stale_read_that_no_seed_shows() {
    let wrong = small(&["model.Raft.reads=ReadIndex", "model.Raft.bug=Some(ReadsEarly)"]);
    assert!((1..=100).all(|seed| run(&wrong, seed, &RunOptions::default()).verdict() == "pass"));
    assert!(near(&wrong, 1).found.bugs.is_empty());
    let found = near(&wrong, 2).found;
    let bug = &found.bugs[0];
    assert_eq!(bug.check, "linearizable");
    let scenario = &bug.capsule.loaded.scenario;
    assert_eq!(
        scenario.interventions.len() + scenario.faults.len(),
        2,
        "what was changed stands in the capsule"
    );
    let again = run(&bug.capsule.loaded, bug.capsule.seed, &RunOptions::default());
    assert!(again.checks.iter().any(|check| check.name == bug.check && check.verdict.is_fail()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_strategy_gives_the_same_hunt_again() {
    let loaded = small(&[]);
    for by in Strategy::ALL {
        let once = || {
            let mut rounds = 0;
            let two = &mut |_: &Hunt| {
                rounds += 1;
                rounds <= 2
            };
            hunt(
                &loaded,
                HuntOptions { by: Some(by), ..HuntOptions::seeded(1) },
                &AtomicBool::new(false),
                two,
            )
            .expect("a hunt")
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
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_changed_settings_repeat_a_failure() {
    let set = [
        "clients[0].count=5",
        "clients[0].load.rate=60/s",
        "run.duration=1s",
        "run.recovery=100ms",
        "run.quiet_period=100ms",
        "run.drain=100ms",
    ];
    let loaded = edited("quorum/r1w1-stale", &set);
    let mut seen = BTreeSet::new();
    let mut repeats = |bug: &Bug| {
        let mut set = Vec::new();
        for Changed { setting, from, to, .. } in bug.changed(&loaded.scenario) {
            seen.insert(setting);
            set.push(if from.is_some() { format!("{setting}={to}") } else { format!("{setting}+={to}") });
        }
        let changed = ValidScenario::stored(&loaded.name, &loaded.text, &set)
            .unwrap_or_else(|reason| panic!("{reason}"));
        let again = run(&changed, bug.capsule.seed, &RunOptions::default()).record.fingerprint;
        assert_eq!(Some(again), bug.capsule.fingerprint, "{set:?}");
        false
    };
    assert!(find(&loaded, 1, 96, &mut repeats).expect("a hunt").is_none());
    let (of_model, others): (Vec<&str>, Vec<&str>) = seen.iter().partition(|path| path.starts_with("model."));
    assert!(!of_model.is_empty());
    let expected = "clients clients[0].count clients[0].load clients[0].workload.keys clients[0].workload.operations \
                    cluster.disk.sync cluster.nodes faults interventions network.link.latency run.drain run.duration \
                    run.quiet_period run.recovery";
    assert_eq!(others.join(" "), expected);
}

/// The bug needs several leaders that fail in a row, which the scenario was not built for.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_deep_bug_is_found_from_an_ordinary_scenario() {
    let loaded = with("raft/healthy", &["model.Raft.bug=CommitsOldTerms"]);
    // This seed keeps the test short. Most seeds need some hundreds of runs.
    let bug = find(&loaded, 600_001, 5_000, &mut |_| true).expect("a hunt").expect("a failure");
    let capsule = Capsule::parse(&bug.capsule.to_text(), "found").expect("a capsule");
    assert!(failure_of(&capsule).is_some(), "{}", bug.detail);
    let small = bugs::shrink::shrink(&capsule.loaded, capsule.seed, None, &|_| {}, &AtomicBool::new(false));
    let terms = small.expect("it fails").outcome.record.statuses.iter().map(|status| status.epoch).max();
    assert!(terms <= Some(10), "{terms:?} terms");
    let fixed = ValidScenario::parse("fixed", &capsule.loaded.text, &["model.Raft.bug=None".into()]);
    assert!(failure_of(&Capsule { loaded: fixed.expect("a scenario"), ..capsule }).is_none());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn most_runs_have_less_load_and_the_number_of_threads_changes_nothing() {
    let loaded = light(&[]);
    let [one, three] = [1, 3].map(|jobs| with_jobs(jobs, || rounds(&loaded, None, false, 2)));
    assert_eq!(serde_json::to_value(&one).expect("JSON"), serde_json::to_value(&three).expect("JSON"));
    assert!(one.verdict(&loaded.scenario) == "pass", "{:?} {:?}", one.bugs, one.unjudged);
    let (cut, faulty) = (one.changed["clients[0].workload.keys"], one.changed["faults"]);
    assert!(faulty / 2 < cut && cut < faulty, "{cut} of {faulty} runs with faults have less load");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_setting_that_the_user_gave_stays() {
    let set = [
        ("model.Raft.batch_entries_max", "256"),
        ("cluster.nodes", "5"),
        ("cluster.disk.sync", r#"Fixed("1ms")"#),
        ("network.link.latency", r#"Fixed("1ms")"#),
        ("clients[0].count", "10"),
        ("clients[0].routing", "Sticky"),
        ("clients[0].workload.keys", "100"),
        ("run.duration", "2s"),
    ];
    let lines = set.map(|(path, value)| format!("{path}={value}"));
    let changed = rounds(&light(&lines.each_ref().map(String::as_str)), None, false, 2).changed;
    assert!(set.iter().all(|(path, _)| !changed.contains_key(*path)), "{changed:?}");
    assert!(!changed.contains_key("clients"), "the user has set their number");
    assert!(["clients[0].load", "model.Raft.pre_vote"].iter().all(|path| changed.contains_key(*path)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_that_keeps_the_settings_only_adds_faults_and_changes() {
    let changed = rounds(&light(&["run.quiet_period=100ms"]), None, true, 2).changed;
    assert!(changed.keys().eq(["faults", "interventions"]), "{changed:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn no_run_ends_before_an_event_that_the_model_schedules() {
    let loaded = light(&[r#"model.Raft.admin=[(at: "2500ms", do: Transfer(None))]"#]);
    let changed = rounds(&loaded, Some(Strategy::Chaos), false, 1).changed;
    assert!(changed.contains_key("clients[0].count") && !changed.contains_key("run.duration"), "{changed:?}");
}

#[test]
fn a_kept_run_that_stops_at_a_limit_proves_nothing() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("kept-at-a-limit");
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("a folder");
    let path = folder.join("mine.ron").display().to_string();
    std::fs::write(&path, small(&[]).text).expect("a file");
    let loaded = load(&path, &["run.limits.events=20".into()]).expect("a scenario");
    let mut kept = Regressions::of_scenario(&loaded).expect("no file yet").expect("a scenario with a file");
    let check = Some("linearizable".into());
    kept.add(Capsule { loaded, seed: 1, fingerprint: None, check, build: None }).expect("written");
    let (repeated, _) = kept.review();
    assert!(
        repeated.failing.is_empty() && repeated.stale().any(|(_, why)| why[0].contains("limit of 20 events")),
        "{repeated:?}"
    );
}

#[test]
fn an_exhaustive_search_loses_the_reply_to_a_client() {
    let text = r#"(
        model: Raft(election_timeout: Uniform(min: "20ms", max: "40ms"), heartbeat: "10ms"),
        cluster: (nodes: 1),
        network: (link: (latency: "1ms")),
        clients: [(count: 1, retry: (timeout: "100ms", attempts: 2), workload: (operations: [(Increment, 1), (Read, 1)], keys: 1),
            load: Script([(at: "200ms", operation: Increment, key: 0), (at: "600ms", operation: Read, key: 0)]))],
        run: (duration: "1s"),
        checks: [Linearizable],
    )"#;
    for sessions in [true, false] {
        let loaded =
            ValidScenario::parse("once", text, &[format!("model.sessions={sessions}")]).expect("a scenario");
        assert_eq!(near(&loaded, 1).found.bugs.is_empty(), sessions);
    }
}

#[test]
fn the_checklist_reaches_each_group_with_each_permitted_fault() {
    let found = rounds(&small(&[]), Some(Strategy::Checklist), false, 1);
    assert!(found.bugs.is_empty(), "{:?}", found.bugs);
    let mut row = serde_json::json!(found.tried)["n"].as_object().expect("a row").clone();
    let slow_disk = row.remove("slow_disk").expect("the nodes sync");
    assert!(slow_disk["permitted"] == true && slow_disk["fired"] == 0, "only other strategies slow a disk");
    for (fault, tries) in row {
        assert_eq!(tries["permitted"], tries["judged"] != 0, "{fault}");
    }
}

#[test]
fn power_losses_tear_writes_only_if_the_scenario_does() {
    for crash in ["LoseUnsynced", "Torn"] {
        let never = format!("faults=[(when: On(event: Boots, skip: 1000000), fault: Crash({crash}))]");
        let found = rounds(&small(&[&never]), Some(Strategy::Checklist), false, 1);
        assert_eq!(serde_json::json!(found.tried)["n"]["torn_write"]["fired"] != 0, crash == "Torn");
    }
}

#[test]
fn a_failed_sync_of_the_scenario_is_tried_at_other_moments() {
    let never = r#"faults=[(when: On(event: Boots, skip: 1000000), fault: SyncFails("100%"))]"#;
    let found = rounds(&small(&[never]), Some(Strategy::Checklist), false, 1);
    assert_ne!(serde_json::json!(found.tried)["n"]["failed_sync"]["fired"], 0);
    assert!(found.bugs.is_empty(), "{:?}", found.bugs);
}

#[test]
fn outages_come_with_slow_disks() {
    let found = rounds(&small(&[]), Some(Strategy::Outages), true, 1);
    assert!(found.bugs.is_empty(), "{:?}", found.bugs);
    assert!(serde_json::json!(found.tried)["n"]["slow_disk"]["judged"].as_u64() > Some(0));
}

#[test]
fn readers_are_added_unless_a_check_has_a_deadline() {
    for (checks, has_readers) in [("[Linearizable]", true), (r#"[Linearizable, Recovers("1s")]"#, false)] {
        let set = ["run.duration=1100ms", "clients[0].load.rate=1/s", &format!("checks={checks}")];
        let found = rounds(&edited("raft/healthy", &set), Some(Strategy::Rough), false, 1);
        assert_eq!(found.changed.contains_key("clients"), has_readers);
    }
}

#[test]
fn a_long_fault_adds_no_jumps_of_a_clock() {
    let every = r#"Every(gap: "100ms", from: "1ms")"#;
    let cases = [
        (every, r#"Pause, duration: "1ms""#, true),
        (every, r#"ClockForward("1ms")"#, false),
        (r#"At("1ms")"#, r#"ClockDrift(ppm: 100), duration: "100ms""#, true),
        (r#"At("1ms")"#, r#"ClockDrift(ppm: 100), duration: "100s""#, false),
    ];
    for (when, fault, is_stretched) in cases {
        let faults = format!("faults=[(when: {when}, fault: {fault})]");
        let loaded = edited("raft/healthy", &["run.duration=1s", "clients[0].load.rate=1/s", &faults]);
        let found = rounds(&loaded, Some(Strategy::Checklist), false, 1);
        assert_eq!(found.changed.contains_key("run.duration"), is_stretched);
    }
}

/// Tests run beside `Cargo.toml`, and a hunt stores failing runs beside a scenario's file.
#[test]
fn a_link_that_is_named_like_a_file_has_no_regression_file() {
    let text = "(model: Solo(durable: true), cluster: (nodes: 1), run: (duration: \"1s\"))";
    let link = scenarios::teaching::Link::parse(&format!(
        "https://example.org/#scenario=Cargo.toml&text={}",
        text.replace(' ', "")
    ));
    let named = link.expect("a link").load(None, &[]).expect("a scenario");
    assert!(Regressions::of_scenario(&named).expect("no file to read").is_none());
}
