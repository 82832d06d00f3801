//! Cases of leaders that serve nobody, of rumors that miss nodes, and of faults that heal as a run ends.

use scenarios::resolve::load;
use scenarios::runner::Outcome;

use super::declared::parse;
use super::pairs::{RAFT, RUMOR, SWIM};
use super::{named, outcome, system};

const FAILOVER: &str = r#"checks=[Metric("failover_ms_max", 0, 1000)]"#;

/// Returns a run of Raft in which `faults` begin at 2 s. Each has a target, a fault and perhaps a duration.
fn raft(faults: &[&str], set: &[&str]) -> Outcome {
    let faults: Vec<String> = faults.iter().map(|fault| format!(r#"(when: At("2s"), {fault})"#)).collect();
    let faults = format!("faults=[{}]", faults.join(", "));
    outcome(&parse(RAFT, &[&[faults.as_str(), FAILOVER], set].concat()), 1)
}

#[test]
fn a_leader_that_is_frozen_or_cut_off_has_failed() {
    let patient = ["model.Raft.check_quorum=false"];
    for fault in [
        "Pause",
        "Partition(shape: Isolate)",
        "Partition(shape: Minority)",
        "Partition(shape: Outbound)",
        r#"Loss("100%")"#,
    ] {
        let found = raft(&[&format!(r#"target: Role("leader"), fault: {fault}"#)], &patient);
        let failover = found.metrics["failover_ms_max"];
        assert!((100.0..1_000.0).contains(&failover) && found.verdict() == "pass", "{fault}: {failover}");
        assert_eq!(found.metrics["leaderless_ms_longest"], failover, "{fault}");
    }
    for fault in [
        "target: All, fault: Pause",
        "target: All, fault: Partition(shape: Shatter)",
        r#"target: Role("leader"), fault: Partition(shape: Inbound)"#,
    ] {
        let found = raft(&[fault], &patient);
        assert_eq!((found.metrics["failover_ms_max"], found.verdict()), (6_000.0, "fail"), "{fault}");
        assert_eq!(found.upper_bounds["leaderless_ms_longest"], f64::INFINITY, "{fault}");
    }
    let brief = raft(&[r#"target: Role("leader"), fault: Pause, duration: "20ms""#], &[]);
    assert_eq!([brief.metrics["leaderless_ms_longest"], brief.metrics["leader_changes"]], [20.0, 0.0]);
}

#[test]
fn a_leader_that_still_serves_has_not_failed() {
    let follower = raft(&[r#"target: NotRole("leader"), fault: Partition(shape: Isolate)"#], &[]);
    // An asynchronous primary needs no majority.
    let cut = r#"faults=[(when: At("6s"), target: Role("primary"), fault: Partition(shape: Isolate))]"#;
    let primary = outcome(&system(named("Sentinel"), 20.0, &[cut, "run.duration=7s"]), 1);
    // Its replicas are paused before any client has started.
    let set = [
        "faults[1].when=At(\"3900ms\")",
        "faults[1].target=Nodes([\"n2\"])",
        "run=(duration: \"4s\")",
        "checks=[]",
    ];
    let unasked = outcome(&load("replication/switchover", &set.map(String::from)).expect("a scenario"), 1);
    for found in [follower, primary, unasked] {
        assert_eq!(found.metrics["leaderless_ms_longest"], 0.0, "{:?}", found.metrics);
    }
}

#[test]
fn a_leader_needs_a_quorum_of_its_current_voters() {
    let shrunk = r#"admin: [(at: "500ms", do: SetVoters([0, 1, 2]))]"#;
    for (settings, down, leaderless) in [
        (shrunk, r#""n2", "n3", "n4""#, 0.0),
        (shrunk, r#""n1", "n2""#, 6_000.0),
        ("voters: 3", r#""n2", "n3", "n4""#, 0.0),
        ("quorums: (election: 4, commit: 2)", r#""n2", "n3", "n4""#, 0.0),
    ] {
        let model = format!("model=Raft(initial_leader: 0, check_quorum: false, {settings})");
        let fault = format!("target: Nodes([{down}]), fault: Crash(KeepAll)");
        let found = raft(&[&fault], &[&model, "cluster.nodes=5", "clients=[]"]);
        assert_eq!(found.metrics["leaderless_ms_longest"], leaderless, "{settings}, {down}");
    }
}

#[test]
fn a_failover_that_the_run_cuts_off_is_unknown_unless_it_is_as_young_as_others() {
    let crash = |at: &str| {
        format!(r#"(when: At("{at}"), target: Role("leader"), fault: Crash(KeepAll), duration: "1s")"#)
    };
    let verdict =
        |faults: String| outcome(&parse(RAFT, &[&format!("faults=[{faults}]"), FAILOVER]), 1).verdict();
    assert_eq!(verdict(crash("7950ms")), "unknown");
    assert_eq!(verdict(format!("{}, {}", crash("2s"), crash("7950ms"))), "pass");
}

#[test]
fn a_node_that_stays_down_is_no_residue() {
    let crash = r#"faults=[(when: At("0s"), target: Nodes(["n38", "n39"]), fault: Crash(KeepAll))]"#;
    let down = outcome(&parse(RUMOR, &[crash]), 1);
    assert!(down.metrics["residue"] == 0.0 && down.upper_bounds.is_empty(), "{:?}", down.metrics);
    // Nodes that return after the rumor has died never hear it. They are too few to change its times.
    let back = outcome(&parse(RUMOR, &[crash, "faults[0].duration=29s"]), 1);
    assert!((back.metrics["residue"] - 0.05).abs() < 1e-9, "{:?}", back.metrics);
    assert_eq!(back.metrics["delay_ms_last"], down.metrics["delay_ms_last"]);
    assert_eq!(back.upper_bounds["delay_ms_last"], f64::INFINITY);
}

#[test]
fn a_dead_member_is_no_false_positive_wherever_the_run_ends() {
    for end in 4..12 {
        for down in ["1h".to_string(), format!("{}ms", 1_000 * end - 2_021)] {
            let set = [format!("run.duration={end}s"), format!("faults[0].duration={down}")];
            let found = outcome(&parse(SWIM, &[&set[0], &set[1]]), end);
            let wrong =
                ["false_positives", "mistakes"].map(|name| found.metrics.get(name).copied().unwrap_or(0.0));
            assert_eq!(wrong, [0.0; 2], "{set:?}");
        }
    }
    // A member that is paused for too long is alive, and the others are wrong.
    assert_eq!(outcome(&parse(SWIM, &["faults[0].fault=Pause"]), 1).metrics["false_positives"], 7.0);
}
