//! ZooKeeper and Zab: how long each kind of fault stops an ensemble, and the order of a session's operations.

use std::ops::Range;

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::{Answer, Call, Outcome as Ended};

/// Three servers with a tick of 1 s, and a session on each follower. The leader is killed at 2.2 s.
const ENSEMBLE: &str = r#"(
    description: "", model: ZooKeeper(tickTime: 1000, syncLimit: 4), cluster: (nodes: 3),
    network: (link: (latency: LogNormal(median: "1ms", sigma: 0.3))),
    clients: [(count: 2, load: Closed(think: "100ms"), workload: (operations: [(Write, 1)], keys: 2), routing: Local,
        retry: (timeout: "60s", attempts: 1000, backoff: Fixed("50ms")), start: "1s")],
    faults: [(when: At("2200ms"), target: Nodes(["n2"]), fault: Crash(KeepAll), duration: "7s")],
    run: (duration: "12s", recovery: "1s", drain: "1s"), checks: [Invariants],
)"#;

fn load(set: &[&str]) -> Result<ValidScenario, String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test", ENSEMBLE, &set).map_err(|reason| reason.to_string())
}

fn outcome(set: &[&str], seed: u64) -> Outcome {
    let found = run(&load(set).unwrap_or_else(|reason| panic!("{reason}")), seed, &RunOptions::default());
    assert!(found.checks.iter().all(|check| check.verdict.word() == "pass"), "{set:?}, seed {seed}");
    found
}

fn mark(outcome: &Outcome, name: &str) -> u64 {
    outcome.record.marks.get(name).copied().unwrap_or(0)
}

/// Checks the longest outage in milliseconds, and the number of leaders.
fn check(set: &[&str], outage: Range<f64>, leaders: u64) {
    for seed in 1..=2 {
        let found = outcome(set, seed);
        let found = (found.metrics["outage_ms_longest"], mark(&found, "leader elected"));
        assert!(outage.contains(&found.0) && found.1 == leaders, "{set:?}, seed {seed}: {found:?}");
    }
}

const ISOLATE: &str = "faults[0].fault=Partition(shape:Isolate)";

#[test]
fn closed_sockets_start_an_election_at_once() {
    for model in ["model=ZooKeeper()", r#"model=Zab(heartbeat:"1s",timeout:"10s")"#] {
        for fault in ["faults[0].fault=Crash(KeepAll)", "faults[0].fault=Restart"] {
            check(&[model, fault, "faults[0].duration=2s", "run.duration=5s"], 100.0..900.0, 2);
        }
    }
}

#[test]
fn a_silent_leader_is_replaced_after_the_sync_limit() {
    for fault in ["faults[0].fault=Pause", "faults[0].fault=Crash(LoseUnsynced)", ISOLATE] {
        check(&[fault], 4000.0..4900.0, 2);
    }
    check(&["faults[0].fault=Pause", "faults[0].duration=3s"], 2800.0..3100.0, 1);
}

#[test]
fn a_server_joins_an_ensemble_that_chose_its_leader_in_two_rounds() {
    // n2 leads n0, restarts, and wins a second round. n1 has tried to connect all that time, with its first vote.
    let set = [
        "model=ZooKeeper()",
        "network.link.latency=270us",
        r#"faults=[(when: At("260ms"), target: Nodes(["n2"]), fault: Crash(KeepAll), duration: "30ms"),
            (when: At("300ms"), target: Nodes(["n0"]), fault: Crash(KeepAll), duration: "1s")]"#,
        r#"checks=[CatchesUp("5s")]"#,
    ];
    let found = outcome(&set, 239_264);
    let elections_of_n1 = found
        .record
        .statuses
        .iter()
        .filter(|status| status.node.index() == 1 && status.role == "looking")
        .count();
    assert_eq!((mark(&found, "leader elected"), elections_of_n1), (2, 1));
}

#[test]
fn a_short_partition_lasts_until_tcp_retransmits() {
    // The retransmissions are 0.2, 0.6, 1.4, 3.0 and 6.2 s after the first loss.
    check(&[ISOLATE, "faults[0].duration=1800ms"], 2900.0..3900.0, 1);
    let found = outcome(&[ISOLATE, "faults[0].duration=3900ms"], 1);
    assert_eq!(mark(&found, "follower dropped"), 2, "the next retransmission is later than `syncLimit`");
}

#[test]
fn a_follower_rejoins_with_its_next_notification() {
    // The follower gives up after 4 s, and votes 0.2, 0.6, 1.4 and 3.0 s later.
    let cut =
        [ISOLATE, r#"faults[0].target=Nodes(["n0"])"#, "faults[0].duration=5700ms", "clients[0].count=1"];
    check(&cut, 6800.0..7200.0, 1);
    let eager = "model.ZooKeeper.fastleader_maxNotificationInterval=200";
    check(&[&cut[..], &[eager]].concat(), 5600.0..6100.0, 1);
}

#[test]
fn a_leader_without_followers_drops_its_clients_at_the_next_tick() {
    let set = [r#"faults[0].target=Nodes(["n0","n1"])"#, "clients[0].routing=Node(2)"];
    let found =
        outcome(&[&set[..], &["clients[0].retry.attempts=1", r#"faults[0].when=At("2500ms")"#]].concat(), 1);
    assert_eq!(mark(&found, "quorum lost"), 1);
    let entries = &found.record.history.entries;
    let unknown = entries.iter().filter(|entry| matches!(entry.outcome, Ended::Unknown(_))).count();
    let next = entries.iter().find(|entry| matches!(entry.outcome, Ended::Failed(_))).expect("a refusal");
    assert!(unknown == 2 && next.invoked.as_secs_f64() < 3.5, "{unknown} resets, then {next:?}");
}

#[test]
fn the_leader_drops_a_follower_that_is_late_with_its_acknowledgements() {
    let dropped = |sync_ms: u32| {
        let slow = format!("faults[0].fault=SlowDisk(factor:{sync_ms})");
        let set = [r#"cluster.disk=(sync:"1ms")"#, r#"faults[0].target=Nodes(["n0"])"#, &slow];
        mark(&outcome(&set, 1), "follower dropped")
    };
    assert_eq!([dropped(1000), dropped(6000)].map(|count| count > 0), [false, true]);
}

#[test]
fn a_new_leader_waits_for_the_init_limit() {
    // Nothing but votes arrives, so each leader waits in vain.
    let cut =
        r#"faults=[(when:At("0s"),target:All,fault:Partition(shape:Shatter,only:"cepoch"),duration:"5s")]"#;
    let elections = |limit: u32| {
        let found = outcome(&[cut, &format!("model.ZooKeeper.initLimit={limit}")], 1);
        mark(&found, "election started")
    };
    assert!(elections(10) == 3 && elections(2) >= 9);
}

#[test]
fn a_session_never_sees_an_older_state_under_any_key() {
    let clients = r#"clients=[
        (count:1,load:Closed(think:"1ms"),workload:(operations:[(Write,1)],keys:10),routing:Node(2),
            retry:(timeout:"5s",attempts:1),start:"2s"),
        (count:1,load:Closed(think:"40ms"),workload:(operations:[(Read,1)],keys:10),routing:Random,
            retry:(timeout:"5s",attempts:1),start:"2s")]"#;
    // Server 0 lags behind.
    let lag = r#"faults=[(when:At("2100ms"),target:Nodes(["n0"]),fault:Partition(shape:Isolate),duration:"600ms")]"#;
    for model in ["model=ZooKeeper()", r#"model=Zab(timeout:"2s")"#] {
        let found = outcome(&[model, clients, lag, "run.duration=3s"], 1);
        assert_eq!(mark(&found, "client refused") > 0, model.contains("ZooKeeper"));
        let entries = &found.record.history.entries;
        let writes: Vec<_> =
            entries.iter().map(|entry| &entry.operation).filter(|op| op.call != Call::Read).collect();
        // The number of writes that the reader's state is known to include.
        let mut seen = 0;
        for read in entries.iter().filter(|entry| entry.operation.call == Call::Read) {
            let Ended::Ok(Answer::Value(value)) = &read.outcome else { continue };
            let count =
                writes.iter().position(|op| op.call == Call::Write(value.clone())).map_or(0, |at| at + 1);
            seen = seen.max(count);
            assert!(writes[count..seen].iter().all(|op| op.key != read.operation.key), "{model}: {read:?}");
        }
        assert!(seen > 50, "{model}: {seen}");
    }
}

#[test]
fn a_bad_setting_is_refused_with_its_name_and_the_nearest_value() {
    for (setting, reason) in [
        ("tickTime=0", "at least 2"),
        ("syncLimit=0", "at least 1"),
        ("initLimit=4000000000", "at most 2147483"),
        ("fastleader_maxNotificationInterval=1", "at least 200"),
    ] {
        let error = load(&[&format!("model.ZooKeeper.{setting}")]).map(drop).expect_err(setting);
        let (name, _) = setting.split_once('=').expect("a setting");
        assert!(error.contains(name) && error.contains(reason), "{error}");
    }
}
