//! Tests of products' presets as the stores of a service graph, and of the shop that combines all parts.

use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

/// Runs writes through a service to the store `model`, whose `role` gets `fault` from 10 s to 50 s.
fn failover(model: &str, role: &str, fault: &str) -> Outcome {
    let text = format!(
        r#"(
            model: Service(
                services: {{"app": (workers: 100, steps: [Call((to: "db", policies: [Retry((attempts: 3)), Timeout("300ms")]))])}},
                stores: {{"db": (nodes: 3, model: {model})}},
            ),
            load: {{"app": (rate: "20/s", start: "5s")}},
            faults: [(when: At("10s"), target: Role("db/{role}"), fault: {fault}, duration: Fixed("40s"))],
            run: (duration: "50s", recovery: "10s", quiet_period: "3s", drain: "2s"),
            checks: [Durable("1s"), Live("99%")],
        )"#
    );
    let loaded = ValidScenario::parse("test.ron", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, 1, &RunOptions::default())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_preset_fails_over_behind_a_service_as_its_settings_say() {
    let sentinel = "Sentinel(down_after_milliseconds: 5000, appendonly: true)";
    for (model, role, fault, seconds) in [
        // The leader key expires 20 to 30 s later, because Patroni renews its `ttl` of 30 s every 10 s.
        ("Patroni(synchronous_mode: true)", "primary", "Crash(KeepAll)", 20.0..32.0),
        ("Patroni(synchronous_mode: true)", "primary", "Restart", 0.0..5.0),
        (sentinel, "primary", "Crash(KeepAll)", 5.0..8.0),
        ("Etcd()", "leader", "Crash(KeepAll)", 0.7..3.0),
        ("Etcd()", "leader", "Restart", 0.0..0.7),
        ("ZooKeeper()", "leader", "Crash(KeepAll)", 0.0..1.5),
        // Followers wait for `syncLimit`, which is 5 ticks of 2 s.
        ("ZooKeeper()", "leader", "Pause", 8.5..12.0),
    ] {
        let outcome = failover(model, role, fault);
        let outage = outcome.metrics["outage_ms_longest"] / 1e3;
        assert!(seconds.contains(&outage), "{model} {fault}: {outage} s");
        for check in &outcome.checks {
            assert_eq!(check.verdict.word(), "pass", "{model} {fault}: {}", check.detail);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_timeout_on_the_pool_keeps_the_shop_open() {
    let with = |set: &[String]| run(&load("service/shop", set).expect("the shop"), 1, &RunOptions::default());
    assert!(with(&[]).metrics["availability_of_gateway"] < 0.8);
    let fixed = with(&["model.Service.services.orders.pools.connections.timeout=200ms".into()]);
    assert_eq!(fixed.metrics["availability_of_gateway"], 1.0);
    assert!(fixed.metrics["availability_of_gateway/checkout"] < 0.8);
    assert!(fixed.metrics["latency_of_gateway/checkout_p50"] > 5.0 * fixed.metrics["latency_of_gateway_p50"]);
    assert!(fixed.checks.iter().all(|check| check.verdict.word() == "pass"));
}
