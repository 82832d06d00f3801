//! Tests of checks and metrics on runs that give them little to judge. A check with nothing to judge must not pass, and
//! data loss must be detected from the replicas' state even if no client reads. Also tests that validation rejects
//! meaningless scenarios.

use checks::metric::services::graph_stats;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

fn parse(text: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test", text, &set).unwrap_or_else(|error| panic!("{error}"))
}

fn outcome(loaded: &ValidScenario) -> Outcome {
    run(loaded, 1, &RunOptions::default())
}

fn words(outcome: &Outcome) -> Vec<(&str, &'static str)> {
    outcome.checks.iter().map(|check| (check.name.as_str(), check.verdict.word())).collect()
}

/// A scenario with a thousand acknowledged writes, after which every disk is wiped. No client reads.
const LOSS: &str = r#"(
    about: "Every disk is lost",
    model: Quorum(n: 3, r: All, w: All),
    cluster: (nodes: 5),
    network: (link: (latency: Fixed("1ms"))),
    clients: [(count: 1, load: Open(rate: "500/s"), mix: (operations: [(Write, 1)], keys: 100), routing: Random,
               retry: (timeout: "1s", attempts: 1), stop: Some("2s"))],
    faults: [(when: At("3s"), target: All, fault: Crash(Wipe), lasts: Fixed("100ms"))],
    run: (duration: "5s"),
    checks: [Durable("500ms"), Agrees("500ms"), Metric("lost_writes", 0, 0), Fresh, MonotonicReads, Linearizable],
)"#;

#[test]
fn total_loss_is_a_loss_and_empty_replicas_do_not_agree() {
    let lost = outcome(&parse(LOSS, &[]));
    let expected = [
        ("durable", "fail"),
        ("replicas converge", "unknown"),
        ("metric lost_writes", "fail"),
        ("no stale reads", "unknown"),
        ("monotonic reads", "unknown"),
        ("linearizable", "unknown"),
    ];
    assert_eq!(words(&lost), expected, "{:?}", lost.checks);
    assert_eq!(lost.metrics["lost_writes"], lost.metrics["operations_ok"]);
    assert!(!lost.metrics.contains_key("session_anomalies") && !lost.metrics.contains_key("agreed_ms"));
    let unseen = lost.checks.iter().filter(|check| check.verdict.word() == "unknown");
    assert!(unseen.clone().all(|check| check.detail.starts_with("nothing to check: ")), "{:?}", lost.checks);
    let kept = outcome(&parse(LOSS, &["faults=[]"]));
    assert_eq!(
        words(&kept)[..3],
        [("durable", "pass"), ("replicas converge", "pass"), ("metric lost_writes", "pass")]
    );
}

#[test]
fn a_cure_is_no_failure_and_unknown_marks_are_refused() {
    let cured =
        load("quorum/tombstone-resurrection", &["model.Quorum.purge=None".into()]).expect("a scenario");
    let found = outcome(&cured);
    assert!(found.as_expected, "nothing was purged, so nothing came back: {:?}", found.checks);
    for name in ["quorum/strict", "crdt/registers"] {
        let reason = load(name, &["checks=[Count(\"nonsense\",0,0)]".into()]).map(|_| ()).expect_err(name);
        assert!(reason.to_string().contains("makes the mark \"nonsense\""), "{name}: {reason}");
    }
}

#[test]
fn a_leader_tells_what_consensus_lost() {
    let set = |more: &str| {
        let checks = "checks=[Durable(\"500ms\")]".to_string();
        let mix = "clients[0].mix.operations=[(Read, 0.5), (Write, 0.5)]".to_string();
        let stop = "clients[0].stop=Some(\"2s\")".to_string();
        load("raft/healthy", &[checks, mix, stop, more.into()]).expect("a scenario")
    };
    let sound = outcome(&set("faults=[]"));
    assert_eq!((sound.metrics["lost_writes"], words(&sound)[0].1), (0.0, "pass"), "{:?}", sound.checks);
    let wipe = "faults=[(when: At(\"2500ms\"), target: All, fault: Crash(Wipe), lasts: Fixed(\"100ms\"))]";
    let lost = outcome(&set(wipe));
    assert!(lost.metrics["lost_writes"] > 10.0, "{:?}", lost.metrics);
    assert_eq!(words(&lost)[0].1, "fail", "{:?}", lost.checks);
}

#[test]
fn a_model_without_invariants_has_not_kept_them() {
    let loaded = load("service/m-m-1", &["checks=[Invariants]".into(), "run.duration=1s".into()]);
    let found = outcome(&loaded.expect("a scenario"));
    assert_eq!((words(&found)[0].1, found.as_expected), ("unknown", false), "{:?}", found.checks);
}

/// A scenario with two-hour jobs behind a topic, all submitted within a minute.
const JOBS: &str = r#"(
    about: "Long jobs",
    model: Service(
        users: (calls: [(to: "web")]),
        services: {
            "web": (workers: 10, steps: [Publish((to: "jobs"))]),
            "worker": (workers: 1, steps: [Work("2h")]),
        },
        topics: { "jobs": (subscriptions: [(deliver: (to: "worker"), at_once: 1, again_after: "1s")]) },
        window: "10min",
    ),
    cluster: (nodes: 4),
    network: (link: (latency: "1ms")),
    clients: [(count: 1, load: Replay(["0s", "20s", "40s", "60s"]), mix: (operations: [(Invoke(0), 1)], keys: 0),
               routing: Node(0), retry: (timeout: "100s", attempts: 1))],
    run: (duration: "12h"),
    checks: [Available("100%")],
)"#;

#[test]
fn long_jobs_have_their_own_latency_and_rate() {
    let found = outcome(&parse(JOBS, &[]));
    let services = graph_stats(&found.record).expect("services").services;
    let worker = services.iter().find(|service| service.name == "worker").expect("a worker");
    assert_eq!(worker.p50_us, Some((7_200_000_000, 7_200_000_000)), "two hours, not 2^32 microseconds");
    // The four jobs take eight hours, although they were submitted within a minute.
    assert_eq!(worker.requests, 4);
    assert!(worker.rate < 5.0 / (6.0 * 3_600.0), "{}", worker.rate);
    assert!(found.metrics["outage_ms_longest"] < 60_000.0, "nobody asked later: {:?}", found.metrics);
}

#[test]
fn guards_know_the_whole_model() {
    let may = |name: &str, set: &[&str]| {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        load(name, &set).map(|_| ()).map_err(|reason| reason.to_string())
    };
    let busy = "clients[0].load=Closed(think: Fixed(\"0\"))";
    for sound in [
        "about=\"as it is\"",
        "model.Service.services.front.room=Some(1)",
        "model.Service.services.front.steps=[Fail(\"10%\"), Work(\"1ms\")]",
    ] {
        let loaded =
            load("service/m-m-1", &[busy.to_string(), sound.to_string(), "run.duration=1s".to_string()]);
        let found = outcome(&loaded.expect(sound));
        assert!(found.record.violation.is_none(), "{sound}: its work takes time");
    }
    let reason = may("service/m-m-1", &[busy, "model.Service.services.front.steps=[]"]).expect_err("no work");
    assert!(reason.contains("time would not advance"), "{reason}");
    // Clients are numbered across all groups.
    let two = "clients=[(count: 1, load: Open(rate: \"1/s\"), mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Own, \
               retry: (timeout: \"1s\", attempts: 1)), (count: 1, load: Open(rate: \"1/s\"), \
               mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Own, retry: (timeout: \"1s\", attempts: 1))]";
    let reason = may("service/m-m-1", &[two]).expect_err("client 1 would call a service instance");
    assert!(
        reason.contains("client 1 would call a service instance") && reason.contains("set users.nodes to 2"),
        "{reason}"
    );
    assert_eq!(
        may("service/m-m-1", &[two, "model.Service.users.nodes=2"]),
        Ok(()),
        "the cluster grows with it"
    );
    // A leadership check is valid without clients.
    assert_eq!(may("raft/healthy", &["clients=[]", "checks=[Steady(3)]"]), Ok(()));
    // A cluster size set by an override is not adjusted automatically.
    let reason = may("service/m-m-1", &["model.Service.services.front.instances=3", "cluster.nodes=2"]);
    assert!(reason.expect_err("2 are too few").contains("this graph has 4 nodes"));
}

/// Runs a library scenario with overrides and returns each check's name and verdict.
fn judged(name: &str, seed: u64, set: &[&str]) -> Vec<(String, &'static str)> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let outcome = run(&load(name, &set).expect(name), seed, &RunOptions::default());
    outcome.checks.iter().map(|check| (check.name.clone(), check.verdict.word())).collect()
}

#[test]
fn reads_before_the_last_fault_do_not_show_that_a_log_was_kept() {
    let wiped = "faults=[(when: At(\"5s\"), target: All, fault: Crash(Wipe), lasts: \"10ms\")]";
    let more = ["clients[0].stop=4s", "checks=[Delivery(after: \"1s\")]", "shows=[]", "expect=Holds"];
    for (stop, word) in [("clients[1].stop=4s", "unknown"), ("clients[1].stop=30s", "fail")] {
        let found = judged("log/min-isr", 1, &[&[wiped, stop][..], &more].concat());
        assert_eq!(found, [("delivery".to_string(), word)], "{stop}");
    }
}

#[test]
fn no_effect_is_no_proof_that_none_repeats() {
    let found = |loss| judged("service/idempotent-consumer", 1, &["run.duration=5s", loss]);
    assert_eq!(found("network.link.loss=100%"), [("count effect repeated".to_string(), "unknown")]);
    assert_eq!(found("network.link.loss=0%"), [("count effect repeated".to_string(), "pass")]);
}

/// A write torn by a crash must never be read back as data.
#[test]
fn a_torn_write_leaves_no_value_that_nobody_wrote() {
    let torn = "faults=[(when: At(\"1s\"), fault: Crash(Torn), lasts: \"100ms\")]";
    let found = judged("solo/restart", 86, &["clients[0].mix.values=Unique", torn]);
    assert_eq!(found[0], ("linearizable".to_string(), "pass"));
}
