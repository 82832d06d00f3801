//! Tests that validation and default limits let valid scenarios run to completion.

use scenarios::format::limits;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

fn loaded(name: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    load(name, &set).map_err(|reason| reason.to_string())
}

/// Runs a scenario, and checks that no limit ended it.
fn completed(name: &str, set: &[&str]) -> Outcome {
    let outcome = run(&loaded(name, set).expect("a valid scenario"), 1, &RunOptions::default());
    assert!(outcome.checks.iter().all(|check| check.name != limits::CHECK), "{set:?}: {:?}", outcome.checks);
    outcome
}

/// Builds a `clients=` override from each group's count, load and routing.
fn groups(groups: &[(u32, &str, &str)]) -> String {
    let group = |(count, load, routing): &(u32, &str, &str)| {
        format!(
            r#"(count: {count}, load: {load}, workload: (operations: [(Invoke(0), 1)], keys: 0), routing: {routing},
            retry: (timeout: "1s", attempts: 1))"#
        )
    };
    format!("clients=[{}]", groups.iter().map(group).collect::<Vec<_>>().join(", "))
}

#[test]
fn events_have_no_limit_unless_one_is_set() {
    let events =
        |set: &[&str]| limits::of(&loaded("detector/chen", set).expect("a scenario").scenario).events;
    assert_eq!(events(&["cluster.nodes=100", "run.duration=250000s"]), u64::MAX);
    assert_eq!(events(&["run.limits.events=5000"]), 5000);
}

#[test]
fn a_service_accepts_any_routing_that_sends_no_request_to_an_instance() {
    let (once, silent) = (r#"Replay(["10ms"])"#, "Replay([])");
    let script = r#"Script([(at: "10ms", client: 1)])"#;
    let (users, work) =
        ("model.Service.users.nodes=2", r#"model.Service.services.front.steps=[Work("1ms")]"#);
    for (clients, operations) in [
        (groups(&[(2, once, "Own"), (1, silent, "Own"), (2, once, "Own")]), 4),
        (groups(&[(2, once, "OwnFrom(0)")]), 2),
        (groups(&[(1, once, "OwnFrom(1)"), (1, silent, "Random")]), 1),
        (groups(&[(3, script, "Own")]), 1),
    ] {
        let entries = completed("service/m-m-1", &[users, work, &clients]).record.history.entries;
        assert_eq!(entries.iter().filter(|entry| entry.is_ok()).count(), operations, "{clients}");
    }
    for clients in [groups(&[(3, once, "Own")]), groups(&[(2, once, "OwnFrom(1)")])] {
        let reason = loaded("service/m-m-1", &[users, &clients]).map(drop).expect_err(&clients);
        assert!(reason.contains("would call a service instance"), "{reason}");
    }
}

#[test]
fn a_closed_loop_without_think_time_runs_if_anything_takes_time() {
    let busy = r#"clients=[(count: 3, load: Closed(think: Fixed("0")), workload: (operations: [(Write, 1)], keys: 1),
        routing: Own, retry: (timeout: "1s", attempts: 1), start: "1s")]"#;
    let base = [busy, r#"run=(duration: "1200ms")"#, "checks=[]", "faults=[]"];
    // Each node has one client, so no inbox overflows.
    let apart = [
        r#"cluster=(nodes: 3, processor: (request: Fixed("1ms"), inbox: Some(1), overflow: Reject))"#,
        r#"network=(link: (latency: Fixed("0")))"#,
    ];
    // Only the messages between servers take time.
    let replication = [
        "cluster=(nodes: 3)",
        r#"network=(link: (latency: Fixed("1ms"), kinds: [("request", Fixed("0")), ("reply", Fixed("0"))]))"#,
        "clients[0].routing=Sticky",
    ];
    for set in [&apart[..], &replication] {
        let outcome = completed("raft/healthy", &[&base[..], set].concat());
        assert!(outcome.record.history.entries.iter().any(|entry| entry.is_ok()), "{set:?}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_large_backlog_at_one_instant_is_no_standstill() {
    // 1,200 nodes send 1.4 million heartbeats at one instant.
    let set = [
        "cluster.nodes=1200",
        "model.Detectors.watchers=1199",
        r#"network=(link: (latency: Fixed("1ms")))"#,
        r#"run=(duration: "1100ms")"#,
        "checks=[]",
    ];
    assert!(completed("detector/chen", &set).record.events > 1_400_000);
}
