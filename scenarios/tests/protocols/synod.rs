//! Tests of single-decree Paxos: each rule is needed, and together they are safe under random faults.

use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

/// Three rivals, a network that loses, reorders and duplicates, and crashes that interrupt syncs.
const CHAOS: [&str; 5] = [
    r#"model=Synod(proposers: [(value: "a"), (value: "b"), (value: "c")], timeout: 300ms, backoff: 20ms)"#,
    "network.link=(latency: Exponential(mean: 60ms), loss: 0.2, duplicate: 0.2)",
    "cluster.disk.sync=5ms",
    "faults=[(when: Every(gap: 50ms), target: One, fault: Crash(LoseUnsynced), duration: 5ms)]",
    "run.duration=3s",
];

fn outcomes(name: &str, set: &[&str], seeds: u64) -> impl Iterator<Item = Outcome> + use<> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    (1..=seeds).map(move |seed| run(&loaded, seed, &RunOptions::default()))
}

fn learns(outcome: &Outcome) -> bool {
    outcome.record.marks.contains_key("value learned")
}

#[test]
fn a_single_value_is_chosen_under_random_faults() {
    let mut decided = 0;
    for (seed, outcome) in (1..).zip(outcomes("lesson/paxos-decree", &CHAOS, 300)) {
        assert!(outcome.record.violation.is_none(), "seed {seed}: {:?}", outcome.record.violation);
        decided += u32::from(learns(&outcome));
    }
    assert!(decided >= 50, "only {decided} runs decided");
}

#[test]
fn the_same_faults_expose_each_bug() {
    for bug in ["IgnoresAccepted", "AdoptsLowest", "BreaksPromises", "ForgetsPromises"] {
        let line = format!("model.Synod.bug=Some({bug})");
        let set = [&CHAOS[..], &[line.as_str()]].concat();
        assert!(
            outcomes("lesson/paxos-decree", &set, 300).any(|own| own.record.violation.is_some()),
            "{bug}"
        );
    }
}

#[test]
fn a_duel_lasts_until_the_waits_are_random() {
    assert!(!outcomes("lesson/paxos-duel", &["run.duration=1min"], 1).any(|own| learns(&own)));
    let random = ["run.duration=1min", "model.Synod.backoff=Uniform(min: 0ms, max: 1s)"];
    assert!(outcomes("lesson/paxos-duel", &random, 30).all(|own| learns(&own)));
}

#[test]
fn invalid_settings_are_rejected() {
    for (line, reason) in [
        ("model.Synod.proposers=[]", "expected 1 to 99 proposers"),
        ("model.Synod.acceptors=0", "expected 1 to 99 acceptors"),
        ("model.Synod.proposers[0].value=\" \"", "printable characters"),
        ("model.Synod.timeout=0s", "1ms at least"),
        ("model.Synod.backoff=0s", "1ms at least"),
        ("cluster.nodes=9", "the three roles have 5 nodes"),
    ] {
        let error = load("lesson/paxos-decree", &[line.to_string()]).expect_err(line).to_string();
        assert!(error.contains(reason), "{line}: {error}");
    }
}
