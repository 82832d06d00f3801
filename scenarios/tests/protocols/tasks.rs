//! Tests of task queues and cross-service transactions: each fix must pass on seeds that fail without it.

use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

/// Runs scenario `name` and returns the verdict and detail of `check`.
fn judged(name: &str, check: &str, set: &[&str], seed: u64) -> (&'static str, String) {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    let checks = run(&loaded, seed, &RunOptions::default()).checks;
    let found = checks.into_iter().find(|result| result.name == check).expect("the check");
    (found.verdict.word(), found.detail)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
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
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_replicated_coordinator_lets_the_others_go_on() {
    let (name, check) = ("tx/two-phase-blocks", "share 21s to 39s");
    // On about one seed in five, no order needs a key that the crashed coordinator has locked, so nothing fails. This
    // list omits such seeds.
    for seed in [1, 3, 5, 6, 7] {
        assert_eq!(judged(name, check, &[], seed).0, "fail", "seed {seed}");
        let cured = judged(name, check, &["model.Transactions.replicated=true"], seed);
        assert_eq!(cured.0, "pass", "seed {seed}: {}", cured.1);
    }
}

/// stock0 cannot tell the two runs apart. With seed 9, payments0 refuses the order of the second.
#[test]
fn each_guess_is_wrong_in_one_of_two_runs() {
    for (rule, expected) in
        [("Wait", ["pass", "pass"]), ("Abort", ["fail", "pass"]), ("Commit", ["pass", "fail"])]
    {
        let set = format!("model.Transactions.in_doubt={rule}");
        let verdicts = ["lesson/commit-guess", "lesson/commit-guess-twin"]
            .map(|name| judged(name, "invariants", &[&set], 9).0);
        assert_eq!(verdicts, expected, "{rule}");
    }
}

/// Every Commit is lost, so all services guess, and agree with each other.
#[test]
fn a_guess_that_only_the_coordinator_contradicts_is_marked() {
    let lost = ["orders0", "payments0", "stock0"]
        .map(|to| format!(r#"Drop(from: "n0", to: "{to}", kind: "commit", number: 1)"#));
    let set = format!("interventions=[{}]", lost.join(", "));
    let verdicts =
        ["invariants", "count wrong guess"].map(|check| judged("lesson/commit-guess", check, &[&set], 1).0);
    assert_eq!(verdicts, ["pass", "fail"]);
}

/// n0 crashes before any service has the decision, so only the refusal contradicts the guesses.
#[test]
fn a_guess_must_agree_with_a_refusal() {
    let set = ["faults[0].when=At(400ms)", "interventions=[]"];
    assert_eq!(judged("lesson/commit-guess-twin", "invariants", &set, 9).0, "fail");
}

/// With seed 4, stock0 refuses the order. A read of the empty list is no violation.
#[test]
fn only_a_saga_shows_the_payment_of_a_failed_order() {
    let verdict = |set: &[&str]| judged("lesson/commit-saga", "linearizable", set, 4).0;
    assert_eq!([verdict(&[]), verdict(&["model.Transactions.protocol=TwoPhase"])], ["fail", "pass"]);
}
