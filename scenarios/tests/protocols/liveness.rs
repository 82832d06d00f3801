//! Tests of the checks `Commits`, `CatchesUp` and `Learns`: broken systems fail, sound ones pass, and a run without
//! evidence is unknown.

use checks::consistency::anomalies::describe_anomaly;
use checks::verdict::Verdict;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

const LOG: &str = r#"(
    model: Raft(),
    cluster: (nodes: 3),
    network: (link: (latency: Uniform(min: "1ms", max: "5ms"))),
    clients: [(count: 2, load: Open(rate: "10/s"), workload: (operations: [(Write, 1)], keys: 20),
               retry: (timeout: "200ms", attempts: 4))],
    run: (duration: "5s"),
    checks: [Commits("2s"), CatchesUp("2s")],
)"#;

const MEMBERS: &str = r#"(
    model: Swim(period: "200ms", timeout: "50ms", indirect: 3, period_offset: Random, probe_order: RoundRobin,
                suspicion: Fixed("1s"), transmissions: 4, piggyback: 8, sync: Some("1s")),
    cluster: (nodes: 6),
    network: (link: (latency: Uniform(min: "1ms", max: "5ms"))),
    run: (duration: "10s"),
    checks: [Learns("6s")],
)"#;

const PBFT: [&str; 3] = ["model=Pbft()", "cluster.nodes=5", "clients[0].routing=LocalFrom(4)"];
const RUMOR: &str =
    r#"model=Rumor(exchange: Push, schedule: Cycles("200ms"), feedback: Blind, stop_rule: Never)"#;
const ANTI_ENTROPY: &str = r#"model=AntiEntropy(interval: "200ms", exchange: PushPull, compare: Full,
    write_interval: "500ms", writers: 2, entry_size: "100B")"#;
const PUSH_SUM: &str = r#"model=PushSum(round: "50ms", values: Index, tolerance: 0.01)"#;
const PLUMTREE: &str = r#"model=Plumtree(origins: 1, interval: "200ms", from: "500ms", payload: "1KB", tree: (active: 3,
    passive: 5, walk_active: 3, walk_passive: 1, shuffle_interval: "1s", shuffle_size: (2, 2), join_gap: "20ms",
    keepalive: "200ms", detector: Timeout("1s"), graft_timeout: "100ms", graft_retry_timeout: "100ms"))"#;

/// Too small for the full state of six members.
const SMALL_PACKETS: &str = "network.link.mtu=80B";
const CRASH: &str = r#"faults=[(when: At("1s"), target: Nodes(["n1"]), fault: Crash(LoseUnsynced))]"#;
const OUTAGE: &str =
    r#"faults=[(when: At("1s"), target: Nodes(["n1"]), fault: Crash(LoseUnsynced), duration: "2s")]"#;

fn scenario(text: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test", text, &set).map_err(|error| error.to_string())
}

fn outcome(text: &str, set: &[&str]) -> Outcome {
    run(&scenario(text, set).unwrap_or_else(|error| panic!("{error}")), 1, &RunOptions::default())
}

/// Asserts the result of `check`, which is `pass`, `unknown` or an anomaly, and a part of its explanation.
#[track_caller]
fn expect(text: &str, set: &[&str], check: &str, (result, says): (&str, &str)) {
    let checks = outcome(text, set).checks;
    let found = checks.iter().find(|found| found.name == check).expect("the check");
    let word = match &found.verdict {
        Verdict::Fail(witness) => {
            assert!(describe_anomaly(&witness.anomaly).is_some(), "{witness:?}");
            &witness.anomaly
        }
        verdict => verdict.word(),
    };
    assert!(word == result && found.detail.contains(says), "{set:?}: {word}: {}", found.detail);
}

#[track_caller]
fn passes(text: &str, set: &[&str]) {
    let outcome = outcome(text, set);
    assert_eq!(outcome.verdict(), "pass", "{set:?}: {:#?}", outcome.checks);
}

#[test]
fn a_quorum_that_never_elects_a_leader_fails() {
    let slow = "network.link.latency=200ms";
    for set in [
        [r#"model=Raft(election_timeout: Fixed("150ms"), pre_vote: false)"#, "network.link.latency=1ms"],
        ["model=Paxos()", slow],
        ["model=Zab()", slow],
    ] {
        expect(
            LOG,
            &set,
            "commits",
            ("no commit", "quorum n0 n1 n2 committed nothing from 0.000 s to 5.000 s"),
        );
    }
}

#[test]
fn a_majority_must_commit_while_a_minority_is_down_or_cut_off() {
    let patient = r#"model=Raft(initial_leader: 1, election_timeout: Uniform(min: "1h", max: "2h"))"#;
    let isolated = r#"faults=[(when: At("1s"), target: Nodes(["n1"]), fault: Partition(shape: Isolate))]"#;
    for fault in [CRASH, isolated] {
        expect(
            LOG,
            &[patient, fault],
            "commits",
            ("no commit", "quorum n0 n2 committed nothing from 1.000 s"),
        );
        passes(LOG, &["model=Raft(initial_leader: 1)", fault]);
    }
    let primary = CRASH.replace("n1", "n0");
    passes(LOG, &[&PBFT[..], &[&primary]].concat());
    let set = [&PBFT[..], &[&primary, "model.timeout=1h"]].concat();
    expect(LOG, &set, "commits", ("no commit", "quorum n1 n2 n3"));
}

#[test]
fn a_learner_that_refuses_its_vote_stops_the_commits() {
    let verdict = |bug: &str| {
        let set =
            [r#"checks=[Commits("2s")]"#, "expect=Holds", "clients[0].load.rate=2/s", bug].map(String::from);
        run(&load("raft/learner-without-vote", &set).expect("a scenario"), 1, &RunOptions::default())
            .verdict()
    };
    assert_eq!((verdict("model.bug=LearnersRefuse"), verdict("model.bug=None")), ("fail", "pass"));
}

const SNAPSHOT_LOOP: [&str; 4] = [
    "model=Raft(initial_leader: 0, snapshots: (every_entries: 2, chunk_bytes: 1))",
    "network.link.latency=10ms",
    OUTAGE,
    "run.recovery=1s",
];

/// Each transfer takes so long that the leader compacts the entries behind it.
#[test]
fn an_endless_loop_of_snapshots_fails() {
    expect(
        LOG,
        &SNAPSHOT_LOOP,
        "catches up",
        ("snapshot loop", "n1 needed one snapshot after another from 3."),
    );
    expect(LOG, &SNAPSHOT_LOOP, "commits", ("pass", ""));
    passes(LOG, &[&SNAPSHOT_LOOP[..], &["model.snapshots.keep_entries=100"]].concat());
}

#[test]
fn a_follower_that_stays_behind_fails() {
    let one_by_one = "model=Raft(initial_leader: 0, batch_entries_max: 1, in_flight_max: 1)";
    let set = [one_by_one, "network.link.latency=20ms", OUTAGE, "faults[0].duration=4s", "run.recovery=3s"];
    expect(LOG, &set, "catches up", ("lagging follower", "n1 lacked the committed entry"));
}

#[test]
fn faults_that_void_the_promise_are_excused() {
    let basic = "model=Raft(initial_leader: 0, pre_vote: false, check_quorum: false)";
    for fault in [
        r#"target: Nodes(["n0"]), fault: Partition(shape: Inbound)"#,
        r#"target: Nodes(["n1", "n2"]), fault: Crash(LoseUnsynced)"#,
        r#"target: All, fault: Partition(shape: Shatter)"#,
        r#"target: All, fault: Loss("100%")"#,
        r#"target: Nodes(["n1", "n2"]), fault: Pause"#,
    ] {
        let fault = format!(r#"faults=[(when: At("1s"), {fault})]"#);
        expect(LOG, &[basic, &fault], "commits", ("unknown", "run.recovery"));
        passes(LOG, &[basic, &fault, "run.recovery=2s"]);
    }
    expect(LOG, &["network.link.loss=95%"], "commits", ("unknown", "lower the loss"));
    let damaged =
        r#"faults+=(when: At("100ms"), target: Nodes(["n1"]), fault: Crash(Wipe), duration: "10ms")"#;
    expect(
        LOG,
        &[&SNAPSHOT_LOOP[..], &[damaged]].concat(),
        "catches up",
        ("unknown", "destroyed synced data"),
    );
    let only_leader = "model=Raft(eligible: [1])";
    expect(LOG, &[only_leader, CRASH], "commits", ("unknown", "no quorum"));
}

#[test]
fn a_run_without_evidence_is_unknown() {
    let all = r#"faults=[(when: At("1s"), target: All, fault: Crash(LoseUnsynced))]"#;
    for check in ["commits", "catches up"] {
        expect(LOG, &[all, "run.recovery=50ms"], check, ("unknown", "too short to judge"));
        expect(LOG, &["model=Paxos()", "clients=[]"], check, ("unknown", "clients that write"));
    }
    expect(MEMBERS, &["run.duration=1s"], "learns", ("unknown", "too short to judge"));
    expect(MEMBERS, &[CRASH, "run.duration=1500ms"], "learns", ("unknown", "too short to judge"));
    let stops = [RUMOR, "model.stop_rule=Coin(k: 1.0)", "cluster.nodes=30"];
    expect(MEMBERS, &stops, "learns", ("unknown", "a stop rule allows"));
}

#[test]
fn sound_logs_pass_under_loss_wherever_the_run_ends() {
    for model in
        [&["model=Raft()"][..], &["model=Paxos()"], &["model=Paxos(proposers: Any)"], &["model=Zab()"], &PBFT]
    {
        for (duration, verdicts) in
            [("3001ms", &["pass", "unknown"][..]), ("4700ms", &["pass"]), ("6s", &["pass"])]
        {
            let duration = format!("run.duration={duration}");
            let outcome = outcome(LOG, &[model, &["network.link.loss=2%", OUTAGE, &duration]].concat());
            assert!(verdicts.contains(&outcome.verdict()), "{model:?} {duration}: {:#?}", outcome.checks);
        }
    }
    for product in
        ["model=Etcd(heartbeat_interval: 20, election_timeout: 200)", "model=ZooKeeper(tickTime: 50)"]
    {
        passes(LOG, &[product, OUTAGE, "run.duration=6s"]);
    }
}

#[test]
fn sound_gossip_passes_under_loss_wherever_the_run_ends() {
    let memberlist =
        r#"model=Memberlist(probe_interval: "100ms", probe_timeout: "50ms", push_pull_interval: "1s")"#;
    for model in ["model.indirect=3", memberlist, RUMOR, ANTI_ENTROPY, PUSH_SUM, PLUMTREE] {
        for (duration, verdicts) in
            [("3001ms", &["pass", "unknown"][..]), ("6500ms", &["pass"]), ("10s", &["pass"])]
        {
            let duration = format!("run.duration={duration}");
            let outcome = outcome(MEMBERS, &[model, "network.link.loss=5%", OUTAGE, &duration]);
            assert!(verdicts.contains(&outcome.verdict()), "{model} {duration}: {:#?}", outcome.checks);
        }
    }
}

#[test]
fn members_that_never_learn_fail() {
    let fails = |set: &[&str], says| expect(MEMBERS, set, "learns", ("uninformed member", says));
    fails(&[CRASH, r#"model.suspicion=Fixed("1h")"#], "n0 did not learn that n1 is down from 1.500 s");
    fails(&[OUTAGE, SMALL_PACKETS, "faults[0].duration=8s", "run.recovery=7s"], "that n1 is alive");
    fails(&[RUMOR, r#"model.schedule=Cycles("1h")"#], "n1 did not learn the rumor from 0.000 s");
    fails(&[ANTI_ENTROPY, "model.interval=1h"], "the latest update of key");
    fails(&[PUSH_SUM, "model.round=1h"], "the average");
    fails(&[PLUMTREE, "model.tree.active=1"], "any broadcast");
}

#[test]
fn swim_without_a_timely_exchange_of_states_promises_no_return() {
    for sync in ["model.sync=None", "model.sync=1h"] {
        let set = [OUTAGE, sync, "faults[0].duration=8s", "run.recovery=7s"];
        expect(MEMBERS, &set, "learns", ("pass", "except that live members that were declared dead"));
    }
}

#[test]
fn a_suspicion_may_last_until_its_timeout() {
    let set = [OUTAGE, "model.sync=None", r#"model.suspicion=Fixed("1h")"#];
    expect(MEMBERS, &set, "learns", ("pass", "except that suspicions of live members may last longer"));
}

#[test]
fn a_node_that_boots_in_the_last_instant_owes_nothing() {
    passes(MEMBERS, &[CRASH]);
}

#[test]
fn the_samples_do_not_change_a_run() {
    for (text, set) in [(LOG, &[OUTAGE][..]), (MEMBERS, &[RUMOR, r#"run.stop=All("heard")"#])] {
        let (with, without) = (outcome(text, set), outcome(text, &[set, &["checks=[]"]].concat()));
        assert!(!with.record.progress.is_empty() && without.record.progress.is_empty());
        assert_eq!((with.record.fingerprint, with.metrics), (without.record.fingerprint, without.metrics));
    }
}

#[test]
fn a_check_needs_a_model_that_declares_its_progress() {
    for (text, set, says) in [
        (LOG, &[r#"checks=[Learns("1s")]"#][..], "Raft replicates a log; use `Commits`"),
        (MEMBERS, &[r#"checks=[CatchesUp("1s")]"#], "Swim has no log; use `Learns`"),
        (
            LOG,
            &["model=Chain()", "cluster.nodes=4", r#"checks=[Commits("1s")]"#],
            "Chain declares no progress",
        ),
        (LOG, &[r#"checks=[Commits("0s")]"#], "a deadline above 0"),
    ] {
        let error = scenario(text, set).expect_err("an invalid scenario");
        assert!(error.contains(says), "{error}");
    }
    let replaced = scenario(LOG, &["model=Chain()", "cluster.nodes=4"]).expect("a scenario");
    assert!(replaced.scenario.checks.is_empty());
    assert!(replaced.notes.concat().contains("progress: commits, catches up"), "{:?}", replaced.notes);
}
