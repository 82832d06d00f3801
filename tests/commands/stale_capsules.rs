//! A regression test must fail while its bug is there, even after a change of timing, and must say when it is stale.

use std::panic::{AssertUnwindSafe, catch_unwind};

use bugs::regressions::Recheck;
use bugs::regressions::{failure_of, recheck};
use models::consensus::raft::Raft;
use scenarios::format::capsule::Capsule;
use scenarios::runner::parallel::with_jobs;
use squall::testing::{check, check_capsule};

use crate::common::{code, err, folder, squall};

/// A server votes, restarts and votes again. The crash must fall between two vote requests, which few seeds arrange.
const FORGOTTEN_VOTE: &str = r#"Capsule(
    squall: "0.1.0",
    name: "forgotten-vote",
    seed: 16419,
    fingerprint: "5e6d7fd3c1b29a78e71e6209bae252a8",
    check: "invariants",
    scenario: (
        model: Raft(election_timeout: Uniform(min: "100ms", max: "120ms"), pre_vote: false, check_quorum: false,
            leader_stickiness: false, bug: ForgetsVotes),
        cluster: (nodes: 5, disk: (sync: Fixed("600us"))),
        network: (link: (latency: Uniform(min: "1ms", max: "10ms"))),
        faults: [(when: At("110ms"), target: Nodes(["n1"]), fault: Crash(KeepAll), duration: Fixed("1ms"))],
        run: (duration: "200ms"),
        checks: [Invariants],
    ),
)
"#;
const TIMEOUT: &str = r#"min: "100ms", max: "120ms""#;
const SHORTER_TIMEOUT: &str = r#"min: "90ms", max: "108ms""#;
const BUG: &str = ", bug: ForgetsVotes";

/// A server loses power 10 ms after a write that it has not synced. No seed changes that.
const LOST_WRITE: &str = r#"Capsule(
    squall: "0.1.0",
    name: "lost-write",
    seed: 1,
    fingerprint: "5a9e0fc0d0e84f90d746896ddc670267",
    check: "linearizable",
    scenario: (
        model: Raft(persistence: Unsynced),
        cluster: (nodes: 1, disk: (sync: Fixed("12ms"))),
        network: (link: (latency: Fixed("250us"))),
        clients: [(count: 1, workload: (operations: [(Write, 1), (Read, 1)], keys: 1),
            load: Script([(at: "490ms", operation: Write, value: 1), (at: "900ms", operation: Read)]))],
        faults: [(when: At("500ms"), target: All, fault: Crash(LoseUnsynced), duration: Fixed("1ms"))],
        run: (duration: "1s"),
        checks: [Linearizable],
    ),
)
"#;

fn capsule(text: &str) -> Capsule {
    Capsule::parse(text, "test").unwrap_or_else(|reason| panic!("{reason}"))
}

/// Runs `test`, which must panic, and returns the panic message.
fn fails(test: impl FnOnce()) -> String {
    let cause = catch_unwind(AssertUnwindSafe(test)).expect_err("the test fails");
    cause.downcast_ref::<String>().expect("a message").clone()
}

fn without_fingerprint(text: &str) -> String {
    text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("fingerprint:")).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_test_fails_after_a_change_that_hides_its_bug_from_the_saved_run() {
    for (text, from, to, failure) in [
        (FORGOTTEN_VOTE, TIMEOUT, SHORTER_TIMEOUT, "both elected leader"),
        // Like a further random draw in the model, another seed changes all draws.
        (FORGOTTEN_VOTE, "seed: 16419", "seed: 900000", "both elected leader"),
        // A hunt's run may take its draws from an intervention instead.
        (
            FORGOTTEN_VOTE,
            "run: (",
            "interventions: [Reseed(entity: All, seed: 900000)], run: (",
            "both elected leader",
        ),
        (LOST_WRITE, "12ms", "8ms", "read nil"),
    ] {
        let changed = text.replace(from, to);
        assert!(failure_of(&capsule(text)).is_some() && failure_of(&capsule(&changed)).is_none(), "{to}");
        let message = fails(|| check_capsule::<Raft>(&changed));
        assert!(message.contains("passes by a change of timing") && message.contains(failure), "{message}");
        // The message ends with a capsule that fails as it is.
        let found = capsule(&message[message.find("Capsule(").expect("a capsule")..]);
        assert!(matches!(recheck(&found), Recheck::Fails(_)), "{message}");
        // A bug that comes back after its fix fails the test too.
        fails(|| check_capsule::<Raft>(&without_fingerprint(&changed)));
    }
}

#[test]
fn the_search_does_not_depend_on_threads() {
    let changed = capsule(&FORGOTTEN_VOTE.replace(TIMEOUT, SHORTER_TIMEOUT));
    let found = |jobs| match with_jobs(jobs, || recheck(&changed)) {
        Recheck::FailsNearby(found, _) => found.to_text(),
        other => panic!("{other:?}"),
    };
    assert_eq!(found(1), found(4));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_capsule_that_tests_nothing_is_stale() {
    let fixed = without_fingerprint(&LOST_WRITE.replace("persistence: Unsynced", "persistence: Synced"));
    assert!(matches!(recheck(&capsule(&fixed)), Recheck::Passes));
    for (from, to, reason) in [
        (r#"At("500ms")"#, "On(event: Crashes)", "none of its faults was injected"),
        ("[Linearizable]", "[Invariants]", "has no check \"linearizable\""),
    ] {
        let Recheck::Stale(reasons) = recheck(&capsule(&fixed.replace(from, to))) else { panic!("{to}") };
        assert!(reasons.concat().contains(reason), "{reasons:?}");
        assert!(fails(|| check_capsule::<Raft>(&fixed.replace(from, to))).contains(reason), "{to}");
    }
}

#[test]
fn a_capsule_that_a_limit_stops_does_not_pass() {
    let cut = LOST_WRITE.replace(r#"duration: "1s""#, r#"duration: "1s", limits: (events: 3)"#);
    let message = fails(|| check_capsule::<Raft>(&cut));
    assert!(message.contains("tests nothing any more") && message.contains("limit of 3 events"), "{message}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_test_of_a_fixed_bug_passes() {
    check_capsule::<Raft>(&FORGOTTEN_VOTE.replace(BUG, ""));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_kept_run_fails_after_a_change_of_timing_until_the_fix() {
    let path = folder("kept-after-a-change").join("mine.ron");
    let (name, beside) = (path.display().to_string(), path.with_extension("capsules"));
    let write = |bug: &str| {
        let model = format!(
            "election_timeout: Uniform({SHORTER_TIMEOUT}), pre_vote: false, check_quorum: false, leader_stickiness: false{bug}"
        );
        let rest = r#"cluster: (nodes: 3), run: (duration: "50ms"), checks: [Invariants]"#;
        std::fs::write(&path, format!("(model: Raft({model}), {rest})")).expect("a file");
    };
    let hunt = || squall(&["hunt", &name, "--runs", "1"]);
    let kept = || std::fs::read_to_string(&beside).expect("the file");
    write(BUG);
    std::fs::write(&beside, FORGOTTEN_VOTE).expect("a file");

    // The run that the search finds joins the file, once.
    let (second, message) = (format!("{}:2", beside.display()), fails(|| drop(check::<Raft>(&name, &[], 1))));
    assert!(message.contains(&format!("a kept run still fails: {second}")), "{message}");
    let both = kept();
    assert!(both.starts_with(FORGOTTEN_VOTE), "{both}");
    let replayed = squall(&["run", &second]);
    assert!(String::from_utf8_lossy(&replayed.stdout).contains("both elected leader"), "{replayed:?}");
    let hunted = hunt();
    assert!(code(&hunted) == 1 && err(&hunted).contains(":1 passes by a change of timing"), "{hunted:?}");
    assert_eq!(kept(), both);

    write("");
    std::fs::write(&beside, format!("{FORGOTTEN_VOTE}{}", without_fingerprint(FORGOTTEN_VOTE)))
        .expect("a file");
    let hunted = hunt();
    assert!(code(&hunted) == 0 && err(&hunted).contains("kept runs that pass"), "{hunted:?}");

    // Without time for the search, a pass proves nothing.
    let hurried = squall(&["hunt", &name, "--max-time", "0s", "--json"]);
    let undecided = crate::common::json(&hurried)["kept_undecided"].clone();
    assert_eq!((code(&hurried), &undecided[1]), (1, &second.into()), "{hurried:?}");
}
