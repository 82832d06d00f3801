//! Tests that random faults expose each deliberate Raft bug through the property it violates. Bugs that random faults
//! rarely trigger are tested by scripts instead: `figure_8_by_counting`, `forgotten_vote`, `early_change`.

use models::consensus::raft::{Bug, Raft};

use crate::common::{chaos, cluster, run};

/// Runs 30 seeds with `bug`. Returns the most frequently violated property and its count.
fn found(bug: Bug) -> (usize, String) {
    let mut counts: std::collections::BTreeMap<String, usize> = std::collections::BTreeMap::new();
    for seed in 0..30 {
        let plain =
            Raft { pre_vote: false, check_quorum: false, leader_stickiness: false, ..Raft::default() };
        let raft = Raft { bug: Some(bug), no_op: false, ..plain };
        if let Some(violation) = run(cluster(raft, 5, seed, chaos())).violation {
            *counts.entry(violation.property).or_default() += 1;
        }
    }
    let max = counts.into_iter().max_by_key(|(_, count)| *count);
    max.map(|(property, count)| (count, property)).unwrap_or_default()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_is_found_by_its_property() {
    for (bug, property, min) in [
        (Bug::IgnoresLogs, "leader completeness", 20),
        (Bug::SkipsPrevious, "log matching", 8),
        (Bug::CutsAlways, "leader completeness", 8),
        (Bug::LeaderDrops, "leader append-only", 25),
        (Bug::AppliesEarly, "state machine safety", 20),
    ] {
        let (count, max) = found(bug);
        assert!(max == property && count >= min, "{bug:?}: {max} in {count} runs");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_is_answered_before_it_is_durable_is_lost() {
    let unsynced = models::consensus::raft::Persistence::Unsynced;
    let broken = (0..60).filter(|seed| {
        let raft = Raft { persistence: unsynced, pre_vote: false, ..Raft::default() };
        let mut config = cluster(raft, 3, *seed, chaos());
        config.groups[0].disk.sync = sim_core::Distribution::Fixed(sim_core::SimDuration::ms(200));
        run(config).violation.is_some()
    });
    assert!(broken.count() > 10);
}
