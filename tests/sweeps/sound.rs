//! Runs a sample of random scenarios that must pass. `cargo devtool sound` runs any number of them.

use devtools::sound::{judge, world};
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use scenarios::catalog;

#[test]
fn sound_worlds_are_safe_live_and_within_their_limits() {
    check_worlds(if cfg!(debug_assertions) { 1 } else { 20 });
}

#[test]
#[ignore = "three times as many seeds"]
fn more_sound_worlds_are_safe_live_and_within_their_limits() {
    check_worlds(60);
}

fn check_worlds(seeds: u64) {
    for family in world::FAMILIES {
        let wrong: Vec<String> = (1..=seeds)
            .into_par_iter()
            .filter_map(|seed| {
                let text = world::world(family, seed);
                judge::judge(family, seed, &text)
                    .err()
                    .map(|reason| format!("{family} {seed}: {reason}\n{text}"))
            })
            .collect();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        let model = world::model(family);
        assert!(catalog::words().any(|(name, _)| name == model), "{model} lists no marks for the coverage");
    }
}

/// Regression seeds that exposed a bug in a model or in the generator's limits.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn worlds_that_were_violated_once_are_sound() {
    for (family, seed, fault) in [
        (
            "groups",
            268,
            "a static member restarted before it gave up a partition, which then belonged to nobody",
        ),
        ("groups", 4023, "a commit of a static member's earlier life arrived after its restart"),
        ("graph", 107, "the outcome of a call that its job had given up was already queued"),
        ("graph", 490, "a cache that reads no store got the version that another branch read"),
        ("graph", 7888, "a rollout removed a pod that had never started, and waited for its notice"),
        ("queue", 4006, "tasks waited at a worker for longer than their visibility timeout"),
    ] {
        let text = world::world(family, seed);
        if let Err(reason) = judge::judge(family, seed, &text) {
            panic!("{family} {seed}, {fault}: {reason}");
        }
    }
}

/// The checks of random graphs can fail: without one of its guards, some graph violates the check that needs it.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn graphs_without_a_guard_are_caught() {
    for (guard, without, check, first_seed) in [
        ("idempotent: true", "idempotent: false", "effects fail", 1),
        ("tombstone: true", "tombstone: false", "effects fail", 1),
        ("delete_first: false", "delete_first: true", "effects fail", 1),
        ("confirm_select: true", "confirm_select: false", "consumed fail", 1),
        ("Solo(durable: true)", "Solo(durable: false)", "durable fail", 713),
    ] {
        let is_caught = |seed: &u64| {
            let text = world::world("graph", *seed);
            let judge = |text: &str| judge::judge("graph", *seed, text);
            text.contains(guard)
                && judge(&text.replace(guard, without)).is_err_and(|reason| reason.contains(check))
                && judge(&text).is_ok()
        };
        assert!((first_seed..first_seed + 500).any(|seed| is_caught(&seed)), "no graph fails with {without}");
    }
}
