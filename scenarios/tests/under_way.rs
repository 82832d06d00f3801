//! Tests that a fault affects work already in progress: a disk sync, a CPU task or a service step.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};

/// Returns the latency in ms of an operation whose 2 s of work start 0.5 s before a 2 s fault.
fn takes(model: &str, cluster: &str, ask: &str, fault: &str) -> f64 {
    let text = format!(
        "(about: \"A fault strikes while work is under way\", model: {model}, cluster: ({cluster}),
          network: (link: (latency: \"0s\")),
          clients: [(count: 1, load: Replay([\"500ms\"]), mix: (operations: [({ask}, 1)], keys: 1), routing: Node(0),
                     retry: (timeout: \"100s\", attempts: 1))],
          faults: [(when: At(\"1s\"), target: All, fault: {fault}, lasts: \"2s\")],
          run: (duration: \"20s\", drain: \"20s\"), checks: [Available(\"100%\")])"
    );
    let loaded = ValidScenario::parse("inline", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    let outcome = run(&loaded, 1, &RunOptions::default());
    assert_eq!(outcome.metrics["availability"], 1.0, "{:?}", outcome.checks);
    let entry = &outcome.record.history.entries[0];
    entry.completed.since(entry.invoked).0 as f64 / 1e6
}

#[test]
fn what_is_left_of_the_work_takes_longer() {
    let service =
        "Service(users: (calls: [(to: \"s\")]), services: { \"s\": (workers: 1, steps: [Work(\"2s\")]) })";
    // 0.5 s of work is done before the fault. During the fault, 1 s more is done at half speed, or none if paused.
    for (model, cluster, ask, fault, expected) in [
        ("Solo(durable: true)", "nodes: 1, disk: (sync: \"2s\")", "Write", "SlowDisk(factor: 2)", 3_000.0),
        (
            "Solo(durable: false)",
            "nodes: 1, processor: (request: \"2s\")",
            "Write",
            "Slow(factor: 2)",
            3_000.0,
        ),
        ("Solo(durable: false)", "nodes: 1, processor: (request: \"2s\")", "Write", "Pause", 4_000.0),
        (service, "nodes: 2", "Invoke(0)", "Slow(factor: 2)", 3_000.0),
        (service, "nodes: 2", "Invoke(0)", "Pause", 4_000.0),
    ] {
        let took = takes(model, cluster, ask, fault);
        assert!((took - expected).abs() < 0.01, "{fault} on {model}: {took} ms");
    }
}
