//! Tests leaderless stores and membership protocols on links that duplicate messages.

use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

use super::sample;

fn parse(text: &str) -> ValidScenario {
    ValidScenario::parse("inline", text, &[]).unwrap_or_else(|error| panic!("{error}"))
}

/// A duplicated message may cause one extra set of replies, but duplicates must not multiply over a multi-step
/// exchange.
#[test]
fn links_that_deliver_twice_cost_a_constant_factor() {
    let groups =
        ["contention/", "quorum/", "crdt/", "swim/", "gossip/", "session/", "cap/quorum", "pacelc/quorum"];
    let twice = "(about: \"Links deliver most messages twice\", model: Crdt(kind: GSet, sends: Deltas, every: \"1s\"), cluster: (nodes: 3),
                  network: (link: (latency: \"1ms\")), faults: [(when: At(\"0s\"), target: All, fault: Duplicate(\"80%\"))], run: (duration: \"1s\"), checks: [])";
    let twice = parse(twice).scenario.faults;
    let messages =
        |loaded: &ValidScenario| run(loaded, 1, &RunOptions { unchecked: true }).metrics["messages"];
    let mut complaints = Vec::new();
    for name in sample::names() {
        let plain = load(name, &[]).expect(name);
        // Skip large clusters, which run the same protocols.
        if plain.scenario.cluster.nodes > 1_000 || !groups.iter().any(|group| name.starts_with(group)) {
            continue;
        }
        let mut scenario = plain.scenario.clone();
        scenario.faults.extend(twice.clone());
        let copied = parse(&scenario.to_text());
        let ratio = messages(&copied) / messages(&plain);
        if ratio > 4.0 {
            complaints.push(format!("{name}: {ratio:.1} times the messages"));
        }
    }
    assert!(complaints.is_empty(), "{complaints:#?}");
}
