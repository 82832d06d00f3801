//! Tests of mixed versions: nodes with their own model settings, from the start or after a restart.

use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};
use sim_core::records::Record;

fn record(set: &[&str]) -> Record {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load("raft/healthy", &set).unwrap_or_else(|reason| panic!("{set:?}: {reason}"));
    run(&loaded, 3, &RunOptions::default()).record
}

fn first_leader(record: &Record) -> &str {
    let status = record.statuses.iter().find(|status| status.role == "leader").expect("a leader");
    &record.nodes[status.node.index()].name
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn one_node_has_another_timeout() {
    let versions = "cluster.versions=[(nodes:[\"n3\"],model:Raft(election_timeout:Uniform(min:\"20ms\",max:\"25ms\"),heartbeat:\"10ms\"))]";
    assert_ne!(first_leader(&record(&["faults=[]"])), "n3");
    assert_eq!(first_leader(&record(&["faults=[]", versions])), "n3", "the least patient server leads first");
    let same = "cluster.versions=[(nodes:[\"n3\"],model:Raft())]";
    assert_eq!(record(&["model=Raft()"]).fingerprint, record(&["model=Raft()", same]).fingerprint);
}

#[test]
fn an_upgrade_takes_effect_at_the_next_boot() {
    let mistake = "cluster.versions=[(nodes:[\"n0\",\"n1\",\"n2\",\"n3\",\"n4\"],from:\"1s\",model:Raft(pre_vote:false))]";
    let crash = "faults=[(when:At(\"3s\"),target:All,fault:Crash(KeepAll),lasts:Fixed(\"100ms\"))]";
    let before = |set: &[&str]| record(set).marks.get("pre-vote started").copied().unwrap_or(0);
    let (old, new) = (
        before(&["model=Raft(pre_vote:true)", crash]),
        before(&["model=Raft(pre_vote:true)", crash, mistake]),
    );
    assert!(
        new >= 1 && new < old,
        "the first election has a pre-vote, that after the restart has none: {new} of {old}"
    );
}

#[test]
fn what_is_no_version_is_refused() {
    let reason =
        |set: &str| load("raft/healthy", &[set.to_string()]).map(|_| ()).expect_err("invalid").to_string();
    assert!(reason("cluster.versions=[(nodes:[\"n9\"],model:Raft())]").contains("there is no node \"n9\""));
    let other = reason("cluster.versions=[(nodes:[\"n1\"],model:Solo(durable:true))]");
    assert!(other.contains("all nodes run Raft"), "{other}");
    let probed = r#"Service(users: (calls: [(to: "db")]), services: {
        "db": (instances: 4, workers: 50, liveness: (check: TcpSocket), steps: []) })"#;
    let version = format!("cluster.versions=[(nodes: [\"db1\"], model: {probed})]");
    let message =
        load("service/graceful-shutdown", &[version]).map(|_| ()).expect_err("one version").to_string();
    assert!(message.contains("services[\"db\"] has a kubelet"), "{message}");
}

/// Returns a graph in which users call `app` and `app` calls `db`. Only the route `good` of `db` succeeds.
fn service(calls: &str) -> String {
    format!(
        r#"Service(users: (calls: [(to: "app")]), services: {{ "app": (workers: 9, steps: [{calls}]),
        "db": (workers: 9, steps: [Fail("100%")], routes: {{ "good": [Work(Fixed("1ms"))] }}) }})"#
    )
}

/// Returns the success rate when `app` runs a different version, whose steps are `calls`.
fn answered(calls: &str) -> f64 {
    let text = format!(
        r#"(about: "versions", model: {}, cluster: (nodes: 3, versions: [(nodes: ["app0"], model: {})]),
        network: (link: (latency: "1ms")), clients: [(count: 1, load: Open(rate: "100/s"),
        mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Node(0), retry: (timeout: "1s", attempts: 1))],
        run: (duration: "1s"), checks: [])"#,
        service(r#"Call((to: "db", route: "good"))"#),
        service(calls)
    );
    let loaded = ValidScenario::parse("versions", &text, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    run(&loaded, 1, &RunOptions::default()).metrics["availability"]
}

#[test]
fn a_call_reaches_its_route_in_another_version() {
    // This version makes an extra call first.
    let again = answered(r#"Call((to: "db", chance: "0%")), Call((to: "db", route: "good"))"#);
    assert_eq!(again, 1.0);
    assert_eq!(answered(r#"Call((to: "db"))"#), 0.0);
}
