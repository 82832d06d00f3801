//! An edit of a list of the public `Scenario` changes only the edited items, even beside those of a later release.

use scenarios::__private::{self as living, CheckSpec};
use scenarios::{RunOptions, Scenario};
use serde_json::json;
use sim_core::__private::compat::Frozen;

/// An edit that a program can make to any list.
#[derive(Clone, Copy, Debug)]
enum Edit {
    Nothing,
    CopyFirst,
    RemoveFirst,
    RemoveLast,
    Reverse,
    Clear,
}

const EDITS: [Edit; 6] =
    [Edit::Nothing, Edit::CopyFirst, Edit::RemoveFirst, Edit::RemoveLast, Edit::Reverse, Edit::Clear];

impl Edit {
    fn apply<T: Clone>(self, list: &mut Vec<T>) {
        match self {
            Edit::Nothing => {}
            Edit::CopyFirst => list.extend(list.first().cloned()),
            Edit::RemoveFirst => drop(list.drain(..list.len().min(1))),
            Edit::RemoveLast => drop(list.pop()),
            Edit::Reverse => list.reverse(),
            Edit::Clear => list.clear(),
        }
    }
}

/// Makes each edit to each list, in the public scenario and in the living one.
fn assert_edits_agree(name: &str, original: &living::Scenario) {
    let public = Scenario::freeze(original);
    macro_rules! compare {
        ($scenario:ident => $($edit:expr),+) => {$(
            let mut edited = public.clone();
            let $scenario = &mut edited;
            $edit;
            let mut expected = original.clone();
            let $scenario = &mut expected;
            $edit;
            let found = edited.thaw();
            let lists = |it: living::Scenario| (it.checks, it.shows, it.faults, it.clients, it.runtime);
            assert_eq!(lists(found), lists(expected), "{name}: {}", stringify!($edit));
        )+};
    }
    for edit in EDITS {
        compare!(scenario =>
            edit.apply(&mut scenario.checks),
            edit.apply(&mut scenario.shows),
            edit.apply(&mut scenario.faults),
            edit.apply(&mut scenario.clients),
            scenario.clients.iter_mut().for_each(|group| edit.apply(&mut group.policies)),
            {
                edit.apply(&mut scenario.clients);
                scenario.clients.iter_mut().for_each(|group| group.count += 100);
            }
        );
    }
    compare!(scenario => std::mem::swap(&mut scenario.checks, &mut scenario.shows));
    let names: Vec<String> = public.all_checks().map(|check| check.name()).collect();
    assert_eq!(names, Vec::from_iter(original.all_checks().map(CheckSpec::name)), "{name}");
}

/// Returns a scenario with newer faults, events and checks, and with client groups that differ in `failures`. The faults
/// are for servers, so they skip validation.
fn newer() -> living::Scenario {
    let text = r#"(
        model: Raft(),
        cluster: (nodes: 3),
        clients: [
            (count: 1, load: Closed(think: Fixed("50ms")), workload: (operations: [(Read, 1)], keys: 1),
                policies: [Timeout("2s"), Timeout("1s")], failures: (late_replies: Discard)),
            (count: 2, load: Closed(think: Fixed("50ms")), workload: (operations: [(Write, 1)], keys: 1),
                policies: [Timeout("2s")]),
        ],
        run: (duration: "2s"),
        checks: [Causal, Linearizable],
        shows: [Sequential],
    )"#;
    let faults = json!([
        { "when": { "At": "1s" }, "fault": "DiskFull" },
        { "when": { "On": { "event": "Syncs" } }, "fault": { "Stall": "Thread" }, "until": { "Logs": "a" } },
        { "when": { "InOrder": { "events": [{ "Logs": "a" }, "Boots", { "Logs": "b" }] } }, "fault": { "Hold": {} } },
        { "when": { "At": "1s" }, "fault": { "Hold": { "port": 81 } } },
        { "when": { "At": "1s" }, "fault": { "Run": "true" } },
        { "when": { "At": "1s" }, "fault": { "Errors": "5%" } },
        { "when": { "At": "1s" }, "fault": "Pause" },
    ]);
    let mut scenario = living::Scenario::parse(text, "newer").unwrap_or_else(|error| panic!("{error}"));
    scenario.faults = serde_json::from_value(faults).expect("faults");
    scenario
}

#[test]
fn edits_of_the_library_change_only_their_items() {
    for (name, scenario) in super::runs::library() {
        assert_edits_agree(name, scenario);
    }
}

#[test]
fn edits_keep_newer_faults_events_and_checks() {
    assert_edits_agree("newer", &newer());
}

#[test]
fn newer_items_keep_their_names_and_move_between_scenarios() {
    let from = Scenario::freeze(&newer());
    let names = Vec::from_iter(from.faults.iter().map(|line| line.fault.name()));
    assert_eq!(names, ["DiskFull", "Stall", "Hold", "Hold", "Run", "Errors", "Pause"]);
    let mut to = scenarios::load("solo/restart", &[]).expect("a library scenario").scenario;
    (to.faults, to.checks) = (from.faults, from.checks);
    assert_eq!((to.thaw().faults, to.thaw().checks), (newer().faults, newer().checks));
}

#[test]
fn another_check_cannot_cure_a_violation() {
    let mut loaded = scenarios::load("lesson/time-causal", &[]).expect("a library scenario");
    let failed = |loaded: &scenarios::ValidScenario| {
        let checks = scenarios::commands::run(loaded, 1, &RunOptions::default()).checks;
        Vec::from_iter(checks.into_iter().filter(|check| check.verdict.is_fail()).map(|check| check.name))
    };
    let before = failed(&loaded);
    assert!(!before.is_empty());
    loaded.scenario.checks.push(Frozen::freeze(&CheckSpec::Available(sim_core::Ratio::ZERO)));
    assert_eq!(failed(&loaded), before);
    loaded.scenario.checks.clear();
    loaded.scenario.shows.clear();
    assert!(scenarios::commands::run(&loaded, 1, &RunOptions::default()).checks.is_empty());
}
