//! Tests that a library scenario detects each deliberate Raft bug and passes without it. This shows that the scenarios
//! are able to find bugs. Bugs that break only client guarantees, not invariants, are covered by the `museum` and
//! library tests.

use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

/// Returns how many of seeds 1 to `seeds` violate an invariant or panic.
fn broken(name: &str, bug: &str, seeds: u64) -> u64 {
    let overrides = [format!("model.Raft.bug={bug}")];
    let loaded = load(name, &overrides).unwrap_or_else(|error| panic!("{error}"));
    let violated = |seed: &u64| {
        let ran = std::panic::catch_unwind(|| run(&loaded, *seed, &RunOptions::default()));
        ran.map_or(true, |outcome| outcome.record.violation.is_some())
    };
    (1..=seeds).filter(violated).count() as u64
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_mistake_is_found_somewhere_in_the_library() {
    for (name, bug, seeds, min) in [
        ("raft/figure-8", "Some(CommitsOldTerms)", 30, 5),
        ("raft/forgotten-vote", "Some(ForgetsVotes)", 30, 6),
        ("raft/early-change", "Some(ChangesEarly)", 20, 12),
        ("raft/grow-and-shrink", "Some(IgnoresLogs)", 10, 7),
        ("raft/grow-and-shrink", "Some(SkipsPrevious)", 30, 5),
        ("raft/grow-and-shrink", "Some(CutsAlways)", 20, 5),
        ("raft/grow-and-shrink", "Some(LeaderDrops)", 10, 7),
        ("raft/grow-and-shrink", "Some(AppliesEarly)", 20, 8),
        ("raft/unchecked-commit", "Some(CommitsUnchecked)", 10, 6),
        ("raft/late-heartbeat", "Some(CutsOnHeartbeat)", 10, 6),
        ("raft/stale-membership", "Some(KeepsMembership)", 10, 6),
        ("raft/small-quorums", "Some(SmallQuorums)", 5, 4),
    ] {
        let found = broken(name, bug, seeds);
        assert!(found >= min, "{name} finds {bug} on {found} of {seeds} seeds only");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_same_scenarios_find_nothing_in_a_sound_raft() {
    for name in ["raft/forgotten-vote", "raft/early-change"] {
        assert_eq!(broken(name, "None", 100), 0, "{name}");
    }
}
