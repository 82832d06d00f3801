//! Tests of task queues and cross-service transactions: each fix must pass on seeds that fail without it.

use scenarios::__private::{load, run};
use scenarios::RunOptions;

/// Runs scenario `name` and returns the verdict and detail of `check`.
fn judged(name: &str, check: &str, set: &[&str], seed: u64) -> (&'static str, String) {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    let checks = run(&loaded, seed, &RunOptions::default()).checks;
    let found = checks.into_iter().find(|result| result.name == check).expect("the check");
    (found.verdict.word(), found.detail)
}

#[test]
fn each_cure_holds_where_the_mistake_is_found() {
    let cases = [
        ("queue/visibility-timeout", "model.TaskQueue.visibility_timeout=2min", "repeated effect"),
        ("queue/visibility-timeout", "model.TaskQueue.extend=true", "repeated effect"),
        ("queue/visibility-timeout", "model.TaskQueue.idempotent=true", "repeated effect"),
        ("queue/retry-with-jitter", "model.TaskQueue.retry.Exponential.jitter=Full", "lost effect"),
        ("queue/mirrored-loses", "model.TaskQueue.queue=Quorum", "lost effect"),
        ("queue/mirrored-loses", "model.TaskQueue.queue=Classic(synchronise:true)", "lost effect"),
        ("tx/saga-compensates", "model.Transactions.compensation_attempts=0", "partial effect"),
        ("tx/dual-write", "model.Transactions.protocol.Events.publish=Outbox", "partial effect"),
        ("tx/outbox", "model.Transactions.deduplicate=true", "repeated effect"),
        ("tx/idempotency-key-expires", "model.Transactions.keys.Some.ttl=24h", "repeated effect"),
        ("tx/key-stored-before-work", "model.Transactions.keys.Some.stored=WithWork", "lost effect"),
    ];
    for (name, cure, anomaly) in cases {
        for seed in 1..=5 {
            let (word, detail) = judged(name, "effects", &[], seed);
            assert!(word == "fail" && detail.starts_with(anomaly), "{name}, seed {seed}: {word}: {detail}");
            let cured = judged(name, "effects", &[cure], seed);
            assert_eq!(cured.0, "pass", "{name} with {cure}, seed {seed}: {}", cured.1);
        }
    }
}

#[test]
fn a_replicated_coordinator_lets_the_others_go_on() {
    let (name, check) = ("tx/two-phase-blocks", "share 21s to 39s");
    // On about one seed in five, no order needs a key that the crashed coordinator has locked, so nothing fails. This
    // list omits such seeds.
    for seed in [1, 2, 3, 6, 7] {
        assert_eq!(judged(name, check, &[], seed).0, "fail", "seed {seed}");
        let cured = judged(name, check, &["model.Transactions.replicated=true"], seed);
        assert_eq!(cured.0, "pass", "seed {seed}: {}", cured.1);
    }
}
