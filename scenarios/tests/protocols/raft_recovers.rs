//! Tests that a correct Raft cluster recovers from stalled disks and links, shrinking membership and duplicated
//! messages.

use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Ratio, SimDuration, Target};

/// Runs a small cluster. The arguments are RON fragments for the model, the cluster, the clients and the rest of the
/// scenario.
fn cluster(raft: &str, cluster: &str, clients: &str, rest: &str, seed: u64) -> Outcome {
    let text = format!(
        r#"(
            about: "A sound cluster",
            model: Raft(initial_leader: Some(0), {raft}),
            cluster: ({cluster}),
            clients: [(count: 4, load: Open(rate: "50/s"), {clients})],
            {rest}
        )"#
    );
    let loaded = ValidScenario::parse("test", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, seed, &RunOptions::default())
}

const LIVE: &str = r#"checks: [Linearizable, Invariants, Live("99%")],"#;

fn passes(outcome: &Outcome, what: &str) {
    let verdicts: Vec<_> =
        outcome.checks.iter().map(|check| (&check.name, check.verdict.word(), &check.detail)).collect();
    assert_eq!(outcome.verdict(), "pass", "{what}: {verdicts:?}");
}

#[test]
fn syncs_and_messages_that_a_fault_held_up_go_on_after_it() {
    let writes = r#"mix: (operations: [(Write, 1)], keys: 1, value_bytes: 100), retry: (timeout: "500ms", attempts: 10)"#;
    let run = r#"run: (duration: "2s", settle: "5s", calm: "2s", drain: "1s"),"#;
    for (fault, lasts) in [
        ("SlowDisk(factor: 10000)", "20ms"),
        ("Bandwidth(\"1KB/s\")", "500ms"),
        ("Delay(Fixed(\"1h\"))", "500ms"),
        ("Slow(factor: 1, extra: \"1h\")", "20ms"),
        ("SyncFails(\"100%\")", "500ms"),
    ] {
        let faults = format!(
            r#"network: (link: (latency: "1ms", in_order: true)),
            faults: [(when: At("1s"), target: All, fault: {fault}, lasts: "{lasts}")], {run}
            checks: [Invariants, Live("99%")],"#
        );
        let outcome = cluster("", r#"nodes: 3, disk: (sync: "1ms")"#, writes, &faults, 1);
        passes(&outcome, fault);
    }
}

#[test]
fn reads_go_on_when_those_who_answered_are_a_quorum_of_fewer() {
    let rest =
        r#"network: (link: (latency: "2ms")), run: (duration: "4s", settle: "1s", calm: "2s", drain: "1s"),"#;
    let rest = &format!("{rest} {LIVE}");
    let reads = r#"mix: (operations: [(Read, 0.5), (Write, 0.5)], keys: 1), routing: Node(0),
        retry: (timeout: "500ms", attempts: 1)"#;
    for kind in ["ReadIndex", "Lease(drift_ppm: 100)"] {
        for scheme in ["Single", "Joint"] {
            for seed in 1..=5 {
                let raft = format!(
                    r#"reads: {kind}, voters: Some(2), scheme: {scheme}, admin: [(at: "2s", do: RemoveServer(1))]"#
                );
                let outcome = cluster(&raft, "nodes: 2", reads, rest, seed);
                passes(&outcome, &format!("{kind}, {scheme}, seed {seed}"));
            }
        }
        let alone = cluster(&format!("reads: {kind}"), "nodes: 1", reads, rest, 1);
        passes(&alone, &format!("{kind}, one server"));
    }
}

/// With 20-byte chunks, a snapshot takes a few hundred requests and replies, any of which may be duplicated.
#[test]
fn one_chunk_of_a_snapshot_at_a_time_is_on_its_way() {
    let chunks = |duplicate: &str| {
        let rest = format!(
            r#"network: (link: (latency: Exponential(mean: "1ms"), duplicate: "{duplicate}")),
            faults: [(when: At("1s"), target: Nodes(["n2"]), fault: Crash(LoseUnsynced), lasts: "1s")],
            run: (duration: "3s"), checks: [Invariants],"#
        );
        let raft = "snapshots: Some((every_entries: 30, keep_entries: 0, chunk_bytes: 20))";
        let writes = r#"mix: (operations: [(Write, 1)], keys: 1000), retry: (timeout: "500ms", attempts: 5), stop: Some("2s")"#;
        cluster(raft, r#"nodes: 3, disk: (sync: "300us")"#, writes, &rest, 1)
    };
    let (once, twice) = (chunks("0%"), chunks("80%"));
    passes(&twice, "80% twice");
    assert!(once.record.marks["snapshot installed"] > 0 && twice.record.network.duplicated > 1_000);
    assert!(twice.record.network.sent < 2 * once.record.network.sent, "{:?}", twice.record.network);
}

/// Duplicated replies must not trigger duplicate requests in any Raft scenario.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn over_links_that_deliver_twice_every_scenario_sends_about_as_much() {
    let mut names = 0;
    for name in library::names().into_iter().filter(|name| name.starts_with("raft/")) {
        let plain = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        let mut scenario = plain.scenario.clone();
        let duplicate = Fault::Duplicate(Ratio::new(0.8).expect("a ratio"));
        scenario.faults.push(PlannedFault::new(Trigger::At(SimDuration::ZERO), Target::All, duplicate));
        let twice =
            ValidScenario::parse(name, &scenario.to_text(), &[]).unwrap_or_else(|error| panic!("{error}"));
        // Compare rates, because a violation can end the two runs at different times.
        let rate = |loaded: &ValidScenario| {
            let record = run(loaded, loaded.seed(), &RunOptions::default()).record;
            record.network.sent as f64 / record.ended.as_secs_f64()
        };
        let (usual, twice) = (rate(&plain), rate(&twice));
        assert!(twice < 2.0 * usual + 20.0, "{name}: {twice:.0} messages a second instead of {usual:.0}");
        names += 1;
    }
    assert!(names >= 30, "{names}");
}

#[test]
fn nobody_wins_a_term_of_the_initial_logs() {
    let text = r#"(model: Raft(initial_logs: [[3]], pre_vote: false), cluster: (nodes: 3),
        faults: [(when: At("0s"), target: Nodes(["n0"]), fault: Partition(shape: Isolate))],
        run: (duration: "2s"), checks: [Invariants])"#;
    let loaded = ValidScenario::parse("test", text, &[]).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(run(&loaded, 1, &RunOptions::default()).metrics["leader_first_epoch"], 4.0);
    let chosen = ValidScenario::parse("test", text, &["model.initial_leader=1".into()]).expect("a scenario");
    let metrics = run(&chosen, 1, &RunOptions::default()).metrics;
    assert!(metrics["leader_first_epoch"] == 4.0 && metrics["leader_first_ms"] < 50.0, "{metrics:?}");
}
