//! Tests that lines read as their long forms, and print as they read.

use sim_core::faults::PlannedFault;

use super::{FaultLines, VERBS};
use crate::format::error::ScenarioError;
use crate::resolve::load;
use crate::syntax::read_node;
use crate::syntax::write::tree;

fn last_fault(scenario: &str, line: &str) -> Result<(PlannedFault, String), ScenarioError> {
    let scenario = load(scenario, &[format!("fault={line}")])?.scenario;
    let fault = scenario.faults.last().expect("a fault").clone();
    let text = FaultLines::of(&scenario).text(&fault);
    Ok((fault, text))
}

#[test]
fn a_line_means_its_long_form_and_prints_completed() {
    #[rustfmt::skip]
    let cases = [
        ("raft", "crash leader at 5s for 2s", r#"At("5s"), target: Role("leader"), fault: Crash(LoseUnsynced), duration: "2s""#, ""),
        ("raft", "pause follower at 4s for 800ms", r#"At("4s"), target: Among(1, Role("follower")), fault: Pause, duration: "800ms""#, ""),
        ("raft", "kill followers at 1s", r#"At("1s"), target: Role("follower"), fault: Crash(KeepAll)"#, ""),
        ("raft", "kill 2 followers at 1s", r#"At("1s"), target: Among(2, Role("follower")), fault: Crash(KeepAll)"#, ""),
        ("raft", "kill minority every 4s for 2s", r#"Every(gap: "4s"), target: Minority, fault: Crash(KeepAll), duration: "2s""#, ""),
        ("raft", "kill every 4s from 5s", r#"Every(gap: "4s", from: "1s"), fault: Crash(KeepAll), duration: "2s""#, "kill 1 node every 4s from 5s for 2s"),
        ("raft", "crash two nodes", r#"At("3333ms"), target: Some(2), fault: Crash(LoseUnsynced)"#, "crash 2 nodes at 3.333s"),
        ("raft", "delay n2 80ms at 1s for 6s", r#"At("1s"), target: Nodes(["n2"]), fault: Delay("80ms"), duration: "6s""#, ""),
        ("raft", "delay 20ms to 40ms at 1s", r#"At("1s"), target: All, fault: Delay(Uniform(min: "20ms", max: "40ms"))"#, "delay all 20ms to 40ms at 1s"),
        ("raft", "packet loss 10% on the leader from 2s to 5s", r#"At("2s"), target: Role("leader"), fault: Loss("10%"), duration: "3s""#, "loss leader 10% at 2s for 3s"),
        ("raft", "partition n0 n1 | n2 n3 n4 at 3s", r#"At("3s"), fault: Partition(shape: Groups([["n0", "n1"], ["n2", "n3", "n4"]]))"#, ""),
        ("raft", "isolate primary at 3s", r#"At("3s"), target: Role("leader"), fault: Partition(shape: Isolate)"#, "partition leader at 3s"),
        ("raft", "partition at 3s", r#"At("3s"), fault: Partition(shape: Halves)"#, "partition halves at 3s"),
        ("raft", "slow disk n1 by 10x at 3s", r#"At("3s"), target: Nodes(["n1"]), fault: SlowDisk(factor: 10)"#, "slow_disk n1 10x at 3s"),
        ("pbft", "crash leader at 3s", r#"At("3s"), target: Role("primary"), fault: Crash(LoseUnsynced)"#, "crash primary at 3s"),
        ("kafka", "kill leader at 3s", r#"At("3s"), target: Among(1, Role("leader")), fault: Crash(KeepAll)"#, ""),
        ("kafka", "kill broker at 3s", r#"At("3s"), target: OneOf(["n"]), fault: Crash(KeepAll)"#, ""),
        ("pbft", "crash minority at 3s", r#"At("3s"), target: OneOf(["n"]), fault: Crash(LoseUnsynced)"#, "crash 1 node at 3s"),
        ("kafka", "crash majority at 3s", r#"At("3s"), target: Among(2, Group("n")), fault: Crash(LoseUnsynced)"#, "crash 2 brokers at 3s"),
        ("kafka", "crash any minority at 3s", r#"At("3s"), target: Minority, fault: Crash(LoseUnsynced)"#, ""),
        ("raft", "crash n0, n1 at 3s", r#"At("3s"), target: Nodes(["n0", "n1"]), fault: Crash(LoseUnsynced)"#, "crash n0 n1 at 3s"),
        ("raft", "loss 10% on 40% of the nodes at 3s", r#"At("3s"), target: Some(2), fault: Loss("10%")"#, "loss 2 nodes 10% at 3s"),
        ("raft", "partition 40% at 3s", r#"At("3s"), target: Some(2), fault: Partition(shape: Isolate)"#, "partition 2 nodes at 3s"),
        ("service", "slow stock 3x for 10s", r#"At("6666ms"), target: Group("stock"), fault: Slow(factor: 3), duration: "10s""#, "slow stock 3x at 6.666s for 10s"),
        ("service", "kill 1 stock at 3s", r#"At("3s"), target: OneOf(["stock"]), fault: Crash(KeepAll)"#, ""),
    ];
    for (scenario, line, long, printed) in cases {
        let (fault, text) = last_fault(scenario, line).unwrap_or_else(|why| panic!("{line}: {why}"));
        assert_eq!(Some(fault), read_node(&tree(&format!("(when: {long})")).expect(long)), "{line}");
        assert_eq!(text, if printed.is_empty() { line } else { printed });
    }
}

#[test]
fn each_verb_reads_its_sample_and_has_its_kind() {
    let scenario = load("zab", &[]).expect("a scenario").scenario;
    let (cast, lines) = (super::Cast::of(&scenario), FaultLines::of(&scenario));
    for verb in VERBS {
        let fault =
            super::read::line(&format!("{} {} at 2s", verb.name, verb.sample), &cast).expect(verb.name);
        assert_eq!(fault.fault.name(), verb.kind);
        assert!(lines.line(&fault).is_some(), "{}", verb.name);
    }
}

#[test]
fn a_wrong_line_is_refused_with_its_correction() {
    for (line, message, meant) in [
        ("crsh leader", "unknown fault `crsh`", Some("crash")),
        ("leader crash", "unknown fault `leader`", Some("crash leader")),
        ("crash leadr", "is called `leadr`", Some("leader")),
        ("crash node 2", "ambiguous", Some("n2")),
        ("crash leader at 5", "expected a time", Some("at 5s")),
        ("delay leader", "needs an amount", Some("delay leader 50ms")),
        ("slow leader 3x", "work takes no time", Some("1ms")),
        ("crash leader 3x", "is called `leader 3x`", Some("leader")),
        ("crash n1 at 2s at 3s", "repeats a time", None),
        ("crash n1 at 2s for 1s until 5s", "both end", None),
        ("crash 6", "has 5 nodes", None),
        ("partition leader | n1", "a side of a partition", None),
    ] {
        let Err(ScenarioError::Invalid(error)) = last_fault("raft", line) else {
            panic!("{line} is accepted")
        };
        assert!(error.message.contains(message), "{line}: {error}");
        assert_eq!(error.correction.as_ref().map(|own| own.meant.as_str()), meant, "{line}");
    }
}

#[test]
fn a_name_with_two_readings_is_refused() {
    let text = r#"(services: {"serving": (workers: 1, work: "1ms")}, load: "1/s", faults: ["crash WHOM"])"#;
    let parse =
        |whom| crate::format::validated::ValidScenario::parse("a.ron", &text.replace("WHOM", whom), &[]);
    assert!(parse("serving").expect_err("two readings").to_string().contains("is a group and a role"));
    assert!(parse("group serving").is_ok());
}

#[test]
fn the_parts_of_the_last_fault_can_change() {
    let set = [
        "fault.for=4s",
        "fault=slow stock 3x at 1s for 2s",
        "fault.amount=5x",
        "fault.whom=cart",
        "fault.at=2s",
    ];
    let scenario = load("service", &set.map(String::from)).expect("a scenario").scenario;
    assert_eq!(FaultLines::of(&scenario).text(&scenario.faults[0]), "slow cart 5x at 2s for 4s");
}
