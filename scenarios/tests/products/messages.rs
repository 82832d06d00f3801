//! Errors and warnings lead from a product's habits to the right setting.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};

fn load(model: &str, fault: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let text = format!(
        r#"(description: "", model: {model}, cluster: (nodes: 3), network: (link: (latency: "70ms")),
        clients: [(count: 1, load: Open(rate: "2/s"), workload: (operations: [(Write, 1)], keys: 9), start: "4s",
            retry: (timeout: "100ms", attempts: 20))],
        faults: [{fault}], run: (duration: "10s"), checks: [])"#
    );
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test", &text, &set).map_err(|error| error.to_string())
}

#[test]
fn a_products_spelling_or_unit_gets_a_hint() {
    for (model, set, hint) in [
        ("Kafka(min.insync.replicas: 2)", None, "write `min_insync_replicas`"),
        ("Etcd(pre_vote: true, election-timeout: 500)", None, "write `election_timeout`"),
        ("Kafka()", Some("model.Kafka.min.insync.replicas=1"), "did you mean `min_insync_replicas`?"),
        (r#"Etcd(election_timeout: "1500us")"#, None, "milliseconds"),
        ("Patroni(ttl: 1500ms)", None, "seconds"),
    ] {
        let error = load(model, "", set.as_slice()).expect_err(model);
        assert!(error.contains(hint), "{error}");
    }
}

#[test]
fn a_model_warns_of_a_fault_that_it_treats_unlike_a_product() {
    let warnings = |model, fault: &str| {
        let fault = format!(r#"(when: At("5s"), target: One, fault: {fault}, duration: "2s")"#);
        load(model, &fault, &[]).expect(model).notes.concat()
    };
    assert!(warnings("Replication(commit: Synchronous())", "Crash(KeepAll)").contains("model: Patroni("));
    assert_eq!(warnings("Etcd()", "Restart") + &warnings("Replication()", "Crash(KeepAll)"), "");
}

#[test]
fn the_clients_of_models_and_presets_discard_late_replies_by_default() {
    let availability = |model, set: &[&str]| {
        run(&load(model, "", set).expect(model), 1, &RunOptions::default()).metrics["availability"]
    };
    let accept = ["clients[0].failures.late_replies=Accept"];
    assert!(availability("Raft()", &accept) > 0.0 && availability("ZooKeeper()", &accept) > 0.0);
    assert_eq!(["Raft()", "Etcd()", "ZooKeeper()"].map(|model| availability(model, &[])), [0.0; 3]);
}
