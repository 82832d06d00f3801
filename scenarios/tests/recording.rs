//! Tests of recordings for the player: every model exposes node state, and a long run reports which part was recorded.

use scenarios::resolve::load;
use scenarios::runner::recording::record;
use scenarios::runner::{RunOptions, run};
use sim_core::observers::recording::Recording;
use sim_core::{SimDuration, Time};

fn recorded(name: &str, overrides: &[&str], from: Option<Time>) -> (Recording, Time) {
    let overrides: Vec<String> = overrides.iter().map(ToString::to_string).collect();
    let loaded = load(name, &overrides).expect("a scenario");
    let outcome = run(&loaded, loaded.seed(), &RunOptions::default());
    (record(&loaded, &outcome, from).expect("a recording"), outcome.record.ended)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_model_shows_its_nodes() {
    let scenarios = [
        ("raft/forgotten-vote", "voted for"),
        ("quorum/siblings", "value"),
        ("crdt/registers", "value"),
        ("solo/restart", "value"),
        ("contention/backoff-full", "version"),
        ("gossip/rumor-variants", "rumor"),
        ("gossip/partition-heals", "keys"),
        ("swim/crash-detection", "incarnation"),
        ("service/killed-process", "queue"),
    ];
    for (name, field) in scenarios {
        let (recording, ended) = recorded(name, &[], None);
        assert!(recording.fields.iter().any(|(name, _)| name == field), "{name}: {:?}", recording.fields);
        assert!(!recording.is_cut && recording.until == ended, "{name} is short");
    }
}

#[test]
fn a_part_can_be_chosen() {
    let from = Time::ZERO + SimDuration::secs(5);
    let (recording, _) = recorded("solo/restart", &[], Some(from));
    assert_eq!(recording.from, from);
    assert!(recording.events.at[0] >= from.0);
}
