//! Tests of running a scenario: JSON output, replay output and the handling of expected violations.

use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;
use scenarios::explore::explore;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::replay::{ReplayOptions, TraceFormat, command, write_trace};
use scenarios::runner::{RunOptions, run};
use scenarios::traces::inspect::inspect;
use sim_core::{SimDuration, Time};

fn solo(overrides: &[&str]) -> ValidScenario {
    let overrides: Vec<String> = overrides.iter().map(ToString::to_string).collect();
    load("solo/restart", &overrides).unwrap_or_else(|error| panic!("{error}"))
}

/// Overrides that make the server non-durable and expect the resulting violation.
const FORGETFUL: [&str; 2] =
    ["model.durable=false", "expect=Violates(check: \"linearizable\", share: (50%, 100%))"];

#[test]
fn json_has_what_programs_rely_on() {
    let json = run(&solo(&[]), 5, &RunOptions::default()).to_json();
    for (name, expected) in [("schema", "1"), ("seed", "5"), ("verdict", "\"pass\""), ("as_expected", "true")]
    {
        assert_eq!(json[name].to_string(), expected, "{name}");
    }
    assert_eq!(json["checks"][0]["name"], "linearizable");
    assert!(json["metrics"]["availability"].as_f64().is_some_and(|share| share > 0.9));
    assert_eq!(json["faults"][0]["fault"], "Restart");
    assert_eq!(json["faults"][0]["targets"][0], "n0");
    assert_eq!(json["fingerprint"].as_str().map(str::len), Some(32));
}

#[test]
fn watching_a_run_does_not_change_it() {
    let loaded = solo(&[]);
    let plain = run(&loaded, 3, &RunOptions::default());
    let mut text = Vec::new();
    let traced = write_trace(&loaded, 3, &ReplayOptions::whole(TraceFormat::Text), &mut text)
        .expect("memory takes all");
    assert_eq!(traced.record, plain.record);
    assert_eq!(traced.to_json(), plain.to_json());
    let text = String::from_utf8(text).expect("text");
    for part in ["boot", "fault    Restart on n0", "request  ← c", "reply    → c", "invoke", ": ok "] {
        assert!(text.contains(part), "{part} is not in\n{}", &text[..2000]);
    }
}

#[test]
fn a_replay_can_tell_a_part() {
    let (from, until) = (Time::ZERO + SimDuration::secs(1), Time::ZERO + SimDuration::ms(1100));
    let mut text = Vec::new();
    let options = ReplayOptions { form: TraceFormat::JsonLines, from, until };
    let traced = write_trace(&solo(&[]), 3, &options, &mut text).expect("memory takes all");
    assert_eq!(traced.record.ended, until);
    let lines = String::from_utf8(text).expect("text");
    assert!(lines.lines().count() > 10);
    let mut lines = lines.lines();
    let head: serde_json::Value = serde_json::from_str(lines.next().expect("a head")).expect("JSON");
    assert_eq!(head["schema"], 1);
    for line in lines {
        let line: serde_json::Value = serde_json::from_str(line).expect("JSON");
        let at = line["at"].as_u64().expect("a time");
        assert!((from.0..=until.0).contains(&at), "{line}");
    }
}

#[test]
fn a_violation_that_is_expected_is_as_expected() {
    let stop = AtomicBool::new(false);
    let explore =
        |loaded: ValidScenario| explore(&loaded, &Seeds::all(1..9), &mut Campaign::new(1, &(), &stop));
    let found = explore(solo(&FORGETFUL));
    assert!(found.failed() >= 4 && found.as_expected, "{:?}", found.unexpected);
    let json = found.to_json();
    assert_eq!(json["failures"][0]["check"], "linearizable");
    let replay = json["failures"][0]["replay"].as_str().expect("a command");
    assert!(
        replay.starts_with("squall replay solo/restart --seed ")
            && replay.contains("--set model.durable=false")
    );
    let sound = explore(solo(&["expect=Violates(check: \"linearizable\", share: (80%, 100%))"]));
    assert!(!sound.as_expected, "it holds, and that was not expected");
    let broken = explore(solo(&FORGETFUL[..1]));
    assert!(!broken.as_expected, "it was expected to hold");
    let never = explore(solo(&["checks[2]=Sometimes(\"pigs fly\")"]));
    assert!(never.unexpected.iter().any(|reason| reason.contains("pigs fly")), "{:?}", never.unexpected);
}

#[test]
fn commands_survive_the_shell() {
    let overrides = ["model.durable=false".to_string(), "about=it's so".to_string()];
    assert_eq!(
        command("replay", "my file.ron", &overrides, 7),
        "squall replay 'my file.ron' --seed 7 --set model.durable=false --set 'about=it'\\''s so'"
    );
}

#[test]
fn a_node_is_seen_in_its_protocols_own_terms_at_any_instant() {
    let loaded = load("raft/leader-crash", &[]).expect("it is in the library");
    let at = |ms: u64| inspect(&loaded, 1, Time::ZERO + SimDuration::ms(ms));
    // The first leader is down from second 3 to second 4.
    let before = at(2_900);
    let leader =
        before.nodes.iter().position(|node| node.view.contains(" leader in term 1")).expect("one leads");
    assert!(before.faults.is_empty() && before.nodes.iter().all(|node| node.is_up));
    let during = at(3_500);
    assert!(!during.nodes[leader].is_up && during.nodes[leader].json.is_none());
    assert_eq!((during.faults.len(), during.at), (1, Time::ZERO + SimDuration::ms(3_500)));
    let after = at(4_500);
    let view = after.nodes[leader].json.as_ref().expect("it is up again");
    assert_eq!((view["role"].as_str(), after.nodes[leader].boots), (Some("follower"), 2));
    assert_eq!(view["configuration"]["voters"].as_array().map(Vec::len), Some(5));
    let log = &view["log"];
    assert_eq!(log["entries"].as_array().map(Vec::len), log["last_index"].as_u64().map(|n| n as usize));
    assert!(after.to_string().contains("configuration {n0 n1 n2 n3 n4}"), "{after}");
    // Inspecting state has no side effects, and a time past the end gives the final state.
    assert_eq!(after.json(), at(4_500).json());
    assert_eq!(at(1_000_000).events, run(&loaded, 1, &RunOptions::default()).record.events);
}

#[test]
fn the_disk_of_a_node_that_is_down_tells_what_it_comes_back_with() {
    let joins = ["model.Raft.voters=4", "model.Raft.admin=[(at: \"1s\", do: AddServer(4))]"];
    for (set, members) in [(&joins[..0], None), (&joins, Some("{n0 n1 n2 n3 n4}"))] {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let loaded = load("raft/leader-crash", &set).expect("it is in the library");
        let seen = inspect(&loaded, 1, Time::ZERO + SimDuration::ms(3_500));
        let down = seen.nodes.iter().find(|node| !node.is_up).expect("the leader is down");
        let disk = down.stored.as_ref().expect("it has a disk");
        assert!(disk["term"].as_u64() >= Some(1) && disk["log"]["last_index"].as_u64() > Some(1), "{disk}");
        assert_eq!(disk["configuration"]["members"].as_str(), members, "{disk}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_leaders_lease_is_seen_by_its_own_clock_and_by_true_time() {
    let loaded = load("raft/lease-clock-drift", &[]).expect("it is in the library");
    let look = |at: Time| inspect(&loaded, 1, at);
    let lease = |at: Time, node: usize| look(at).nodes[node].json.clone().expect("it is up")["lease"].clone();
    // Before any fault, the clock is accurate. The lease is the minimum election timeout, reduced by the drift bound.
    let early = Time::ZERO + SimDuration::ms(2_900);
    let seen = look(early);
    let leader = seen.nodes.iter().position(|node| node.view.contains(" leader in term")).expect("one leads");
    let good = lease(early, leader);
    let number = |lease: &serde_json::Value, name: &str| {
        lease[name].as_u64().unwrap_or_else(|| panic!("{name}: {lease}"))
    };
    let length = 150_000_000.0 * (1.0 - 200e-6) / (1.0 + 200e-6);
    assert!((number(&good, "length_ns") as f64 - length).abs() <= 1.0, "{good}");
    assert_eq!(
        (number(&good, "clock_ns"), number(&good, "until_ns")),
        (early.0, number(&good, "ends_at_ns"))
    );
    assert!(
        number(&good, "until_ns") > early.0 && number(&good, "until_ns") <= early.0 + length as u64,
        "{good}"
    );
    assert_eq!((good["runs"].as_bool(), good["within_bound"].as_bool()), (Some(true), Some(true)));
    assert!((0..5).filter(|node| *node != leader).all(|node| lease(early, node).is_null()));
    // The leader's clock has run at a fifth of the true rate since 3 s, and its lease has not been renewed since 4 s.
    let late = Time::ZERO + SimDuration::ms(4_200);
    let slow = lease(late, leader);
    assert_eq!(number(&slow, "clock_ns"), 3_240_000_000);
    assert_eq!(
        (slow["clock_drift_ppm"].as_f64(), slow["within_bound"].as_bool()),
        (Some(-800_000.0), Some(false))
    );
    let ends = number(&slow, "ends_at_ns");
    assert_eq!(ends - late.0, 5 * (number(&slow, "until_ns") - 3_240_000_000));
    for (at, runs) in [(ends - 5, true), (ends, false)] {
        let then = lease(Time(at), leader);
        assert_eq!((then["runs"].as_bool(), &then["until_ns"]), (Some(runs), &slow["until_ns"]), "{then}");
    }
    let view = look(late).nodes[leader].view.clone();
    assert!(view.contains("on its own clock, which reads 3.24s and runs 800000 ppm slow"), "{view}");
    assert!(
        view.contains("safe while no clock drifts by more than 200 ppm, which the leader's clock exceeds"),
        "{view}"
    );
    // The partitioned leader serves lease reads until the lease expires, and no longer.
    let mut text = Vec::new();
    write_trace(&loaded, 1, &ReplayOptions::whole(TraceFormat::Text), &mut text).expect("memory takes all");
    let name = format!("n{leader}");
    let reads: Vec<f64> = String::from_utf8(text)
        .expect("text")
        .lines()
        .filter(|line| line.contains("read under lease") && line.split_whitespace().nth(1) == Some(&name))
        .filter_map(|line| line.split_whitespace().next()?.parse().ok())
        .filter(|at| (4.0..6.0).contains(at))
        .collect();
    let (last, ends) = (reads.last().copied().expect("it answers"), ends as f64 / 1e9);
    assert!(last < ends && last > ends - 0.05, "the last of {} at {last}, the end at {ends}", reads.len());
}

/// With overrides, a run counts as expected even if the expected violation disappears, but not if another check fails.
/// If `expect` itself is overridden, the run must match it exactly.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_cure_is_no_surprise() {
    let judge = |set: &[&str]| {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let loaded = load("raft/local-reads", &set).unwrap_or_else(|error| panic!("{error}"));
        let stop = AtomicBool::new(false);
        let found = explore(&loaded, &Seeds::all(1..4), &mut Campaign::new(2, &(), &stop));
        let one = run(&loaded, 1, &RunOptions::default());
        (found.failed(), found.as_expected, one.as_expected, loaded.expectation(found.as_expected))
    };
    let written =
        "as expected with the changes; without them, \"linearizable\" fails on 99% to 100% of seeds";
    assert_eq!(judge(&[]), (3, true, true, "as expected".into()));
    assert_eq!(judge(&["model.Raft.reads=ReadIndex"]), (0, true, true, written.into()));
    // An override that leaves the scenario unchanged.
    assert_eq!(judge(&["model.Raft.reads=LeaderLocal"]), (3, true, true, "as expected".into()));
    let slow = ["checks[2]=Latency(share: \"50%\", below: \"1us\")"];
    assert_eq!(judge(&slow), (3, false, false, "as written, only \"linearizable\" fails".into()));
    let stated = ["model.Raft.reads=LeaderLocal", "expect=Holds"];
    assert_eq!(judge(&stated), (3, false, false, "not what the scenario expects".into()));
}

/// Each payment times out once and is retried on the other instance.
#[test]
fn an_effect_that_another_instance_repeats_is_counted() {
    let text = "(about: \"Payments at two instances\", cluster: (nodes: 3), network: (link: (latency: \"1ms\")),
        model: Service(users: (calls: [(to: \"pay\", policies: [Retry((attempts: 2)), Timeout(\"50ms\")], balancer: (choose: RoundRobin))]),
                       services: {\"pay\": (instances: 2, workers: 100, steps: [Effect, Work(\"60ms\")])}),
        clients: [(count: 1, load: Open(rate: \"10/s\", arrivals: Even), mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Node(0),
                   retry: (timeout: \"100s\", attempts: 1))],
        run: (duration: \"3s\", drain: \"2s\"), checks: [])";
    let loaded = scenarios::format::validated::ValidScenario::parse("inline", text, &[]).expect("a scenario");
    let marks = run(&loaded, 1, &RunOptions::default()).record.marks;
    assert!(marks["effect"] > 20 && marks["effect"] == marks["effect repeated"], "{marks:?}");
}

/// The seeds span two batches of the campaign, and several blocks of the exploration's temporary file.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_long_exploration_keeps_every_run_in_order() {
    let loaded = load("raft/two-operations", &[]).unwrap_or_else(|error| panic!("{error}"));
    let found = explore(&loaded, &Seeds::all(1..1_301), &mut Campaign::new(2, &(), &AtomicBool::new(false)));
    assert!(found.runs.iter().map(|run| run.seed).eq(1..1_301));
    for streamed in found.runs.iter().step_by(100) {
        let alone = run(&loaded, streamed.seed, &RunOptions::default());
        let summary = streamed.result.as_ref().expect("no panic");
        assert_eq!((summary.fingerprint, &summary.metrics), (alone.record.fingerprint, &alone.metrics));
    }
    assert_eq!((found.metrics["operations"].runs, found.metrics["operations"].mean), (1_300, 2.0));
}
