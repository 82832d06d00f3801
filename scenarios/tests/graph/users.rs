//! Tests that the users are no part of the system.

use super::yaml::{assert_near, outcome};

const GRAPH: &str = "
model:
  Service:
    users: {calls: [{to: api, policies: [Retry: {attempts: 5}, Timeout: 100ms]}]}
    services: {api: {instances: 6, workers: 8, steps: [Work: 10ms]}}
load: {api: 50/s}
run: {duration: 20s, drain: 3s}
";

fn with_fault(target: &str, fault: &str) -> String {
    format!(
        "{GRAPH}
network: {{topology: {{regions: {{east: [a, b, c]}}, within_zone: {{latency: 100us}}, within_region: {{latency: 1ms}}}}}}
faults: [{{when: {{At: 5s}}, target: {target}, fault: {fault}, duration: 10s}}]"
    )
}

#[test]
fn a_request_crosses_one_link_under_the_users_policies() {
    let metrics = outcome(&format!("{GRAPH}network: {{link: {{latency: 20ms, loss: 2%}}}}"), &[]).metrics;
    assert_eq!((metrics["latency_ms_p50"], metrics["availability"]), (50.0, 1.0));
}

#[test]
fn the_loss_of_any_zone_spares_the_users() {
    for zone in ["a", "b", "c"] {
        for fault in ["{Crash: LoseUnsynced}", "Pause", "{Partition: {shape: Isolate}}"] {
            let metrics = outcome(&with_fault(&format!("{{Zone: east/{zone}}}"), fault), &[]).metrics;
            assert!(
                metrics["availability_during"] > 0.98,
                "{zone} {fault}: {}",
                metrics["availability_during"]
            );
        }
    }
}

#[test]
fn users_in_a_stated_zone_fail_with_it() {
    let text = with_fault("{Zone: east/b}", "{Crash: LoseUnsynced}");
    let during = |zones: &str| outcome(&text, &[&format!("model.Service.users.zones={zones}")]).metrics["availability_during"];
    assert_near(during(r#"["east/b"]"#), 0.0, 0.01);
    assert_near(during(r#"["east/a"]"#), 1.0, 0.01);
}

#[test]
fn a_fault_hits_the_users_only_by_name() {
    let hit = |target: &str| {
        let record = outcome(&with_fault(target, "Pause"), &[]).record;
        record.faults.iter().flat_map(|fault| &fault.targets).map(|node| node.index()).collect::<Vec<_>>()
    };
    assert_eq!(hit("All"), [1, 2, 3, 4, 5, 6]);
    assert_eq!(hit("{Group: users}"), [0]);
    assert_eq!(hit("{Nodes: [users0]}"), [0]);
}

#[test]
fn users_near_an_isolated_zone_reach_it() {
    let text = with_fault("{Zone: east/a}", "{Partition: {shape: Isolate}}");
    let set = [
        "model.Service.window=1s",
        "model.Service.users.nodes=3",
        r#"cluster.zones=["east/a","east/b","east/c"]"#,
        "model.Service.users.calls[0].balancer.zone_aware=true",
    ];
    assert_eq!(outcome(&text, &set).metrics["amplification_users→api"], 1.0);
}

#[test]
fn time_passes_for_a_closed_loop_that_fails_at_once() {
    let text = "
model:
  Service:
    users: {calls: [{to: api, policies: [Bulkhead: {concurrency: 1, max_queued: 0}]}]}
    services: {api: {workers: 4, steps: [Work: 10s]}}
load: {api: {count: 2, pattern: {Closed: {think: 0ms}}}}
run: {duration: 3s}";
    assert_near(outcome(text, &[]).metrics["operations_failed"], 3_000.0, 1.0);
}
