//! Tests of the stories of outages, and of values that are lost, repeated or reordered.

use bugs::explain::{Budget, Narrative, STEPS_MAX, narrate};
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::replay::{ReplayOptions, TraceFormat, write_trace};
use scenarios::runner::{RunOptions, run};
use serde_json::{Value, json};

/// Three Raft servers under a light load. The tests add faults and checks.
const RAFT: &str = r#"(
    model: Raft(check_quorum: false, initial_leader: Some(0)),
    cluster: (nodes: 3),
    clients: [(count: 1, load: Open(rate: "20/s"), workload: (operations: [(Write, 1)], keys: 3),
        retry: (timeout: "100ms", attempts: 2), start: "200ms")],
    run: (duration: "3s", drain: "1s"),
    checks: [Available("90%")],
)"#;

/// A service that calls another.
const GRAPH: &str = r#"(
    model: Service(
        services: {
            "shop": (workers: 50, steps: [Call((to: "db", policies: [Retry((attempts: 3)), Timeout("200ms")]))]),
            "db": (workers: 1, steps: [Work(Fixed("30ms"))]),
        },
        window: "500ms",
    ),
    load: {"shop": "20/s"},
    run: (duration: "8s", drain: "1s"),
    checks: [Available("95%")],
)"#;

fn parse(text: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test.ron", text, &set).unwrap_or_else(|reason| panic!("{reason}"))
}

fn library(name: &str) -> ValidScenario {
    load(name, &[]).unwrap_or_else(|reason| panic!("{reason}"))
}

fn tell(loaded: &ValidScenario) -> Narrative {
    let outcome = run(loaded, 1, &RunOptions::default());
    let failed = outcome.checks.iter().find(|check| check.verdict.is_fail()).expect("a check fails");
    let story = narrate(loaded, &outcome, failed, Budget { trials: 0, events: 0 }, &|_| true);
    assert!(story.causes.len() + story.events.len() <= STEPS_MAX, "{story:#?}");
    assert!(story.events.is_sorted_by_key(|step| step.at), "{story:#?}");
    story
}

/// Checks that the causes of a story contain the phrases, in this order.
fn check(loaded: &ValidScenario, phrases: &[&str]) {
    let causes: Vec<String> = tell(loaded).causes.into_iter().map(|step| step.text).collect();
    let causes = causes.join("\n");
    phrases.iter().fold(causes.as_str(), |rest, phrase| {
        rest.split_once(phrase).unwrap_or_else(|| panic!("{}: no {phrase:?} in\n{causes}", loaded.name)).1
    });
}

#[test]
fn a_leader_that_hears_nobody_leads_the_story() {
    let deaf = r#"faults=[(when: At("1s"), target: Nodes(["n0"]), fault: Partition(shape: Inbound), duration: Fixed("2s"))]"#;
    let phrases = [
        "n0 stays leader",
        "hears from none",
        "none of these stands for election",
        "n0 hears from no node, but",
    ];
    check(&parse(RAFT, &[deaf]), &phrases);
}

#[test]
fn a_candidate_that_deposes_leaders_is_named() {
    let set = [
        r#"faults=[(when: At("1s"), target: Nodes(["n2"]), fault: Partition(shape: Inbound), duration: Fixed("2s"))]"#,
        "model.Raft.pre_vote=false",
        "model.Raft.leader_stickiness=false",
        "checks=[StableLeader(1)]",
    ];
    check(&parse(RAFT, &set), &["n2 stands for election", "0 wins", "to n2, and 0 of them arrive"]);
}

#[test]
fn failed_elections_show_their_answers_and_the_views_that_differ() {
    check(
        &library("raft/learner-without-vote"),
        &["nobody has won", "n2 answers", "denied", "learners {n2} for n2"],
    );
}

#[test]
fn an_overload_shows_its_place_and_its_repeats_after_the_fault() {
    let slow =
        r#"faults=[(when: At("2s"), target: Group("db"), fault: Slow(factor: 10.0), duration: Fixed("1s"))]"#;
    let phrases =
        ["leads back to db0", "wait for a worker", "shop0 sends the same", "after the last fault has ended"];
    check(&parse(GRAPH, &[slow]), &phrases);
}

#[test]
fn slow_operations_show_where_they_wait() {
    check(
        &parse(GRAPH, &[r#"checks=[Latency(share: "50%", below: "10ms")]"#]),
        &["the longest wait is at db0"],
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn lost_messages_show_their_reason() {
    check(&library("service/mtu-black-hole"), &["is lost", "1,500 bytes, more than the MTU of 1,400"]);
    check(
        &library("service/keep-alive-race"),
        &["\"connection reset\"", "5 s after the last message", "cross"],
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_lost_value_shows_who_had_it_last() {
    check(
        &library("tx/dual-write"),
        &["each message is lost", "No node sends it again", "never gets from orders0"],
    );
    check(
        &library("tx/key-stored-before-work"),
        &["receives a retry", "sends it to no node", "\"order refused\""],
    );
    check(&library("product/rabbitmq"), &["n1 is the last node to receive", "\"unroutable\""]);
    check(&library("log/acks-one-loses-writes"), &["only n0 has received it", "it has not received"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_repeated_or_reordered_value_shows_the_lost_message() {
    check(
        &library("log/idempotent-producer"),
        &["again", "leaves for n0", "it is lost: the network is split"],
    );
    check(&library("log/retries-out-of-order"), &["it is lost", "which arrives first", "again"]);
}

#[test]
fn replicas_that_stay_behind_show_what_never_reaches_them() {
    check(&library("swim/mass-restart"), &["= dead, where other nodes have alive", "its last \"gossip\""]);
    check(
        &library("quorum/never-repaired"),
        &["is the last acknowledged write of its key", "No node sends it there again"],
    );
}

#[test]
fn a_story_of_one_request_has_no_mark_of_another() {
    let set = [
        r#"model.Service.services.shop.steps=[Apply(effect: "order"), Call((to: "db", policies: [Timeout("50ms")]))]"#,
        r#"model.Service.services.db.steps=[Work(Fixed("1ms")), Apply(effect: "payment")]"#,
        r#"faults=[(when: At("2s"), target: Group("db"), fault: Crash(KeepAll), duration: Fixed("1s")),
            (when: At("4s"), target: Group("db"), fault: Pause, duration: Fixed("1s"))]"#,
        r#"checks=[Effects(after: "1s")]"#,
    ];
    let story = tell(&parse(GRAPH, &set));
    let text: Vec<&str> = story.causes.iter().chain(&story.events).map(|step| step.text.as_str()).collect();
    let text = text.join("\n");
    assert!(text.contains("the receiver is down") && text.contains("db0 is killed"), "{text}");
    // Only the requests of the later pause time out and get late answers.
    assert!(!text.contains("timeout") && !text.contains("late answer") && !text.contains("paused"), "{text}");
}

#[test]
fn the_lines_of_a_story_are_those_of_the_trace() {
    for name in ["tx/dual-write", "lesson/retry-storm"] {
        let loaded = library(name);
        let (story, mut text) = (tell(&loaded), Vec::new());
        write_trace(&loaded, 1, &ReplayOptions::whole(TraceFormat::JsonLines), &mut text).expect("a trace");
        // The first line is a heading, so a line's id is its index.
        let trace: Vec<&[u8]> = text.split(|byte| *byte == b'\n').collect();
        let line = |id: u64| serde_json::from_slice::<Value>(trace[id as usize]).expect("JSON");
        assert!(!story.lines.is_empty(), "{name}");
        story.lines.iter().for_each(|own| assert_eq!(json!(own), line(own.id)));
        for step in story.causes.iter().chain(&story.events) {
            assert_eq!(json!(step.at), line(step.events[0])["at"], "{step:?}");
        }
    }
}
