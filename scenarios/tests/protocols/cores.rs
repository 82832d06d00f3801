//! Tests of workers that share CPU cores against processor-sharing theory.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::{Call, Entry};

fn outcome(text: &str, set: &[&str]) -> Outcome {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = ValidScenario::parse("inline", text, &set).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, 1, &RunOptions { unchecked: true })
}

/// A scenario with one core at 70% utilisation and enough workers that no request queues.
const SHARED: &str = r#"(
    about: "One core, shared",
    model: Service(
        users: (calls: [(to: "app")]),
        services: { "app": (workers: 10000, cores: Some((count: 1)), steps: [Work(Exponential(mean: "10ms"))]) },
    ),
    cluster: (nodes: 2),
    network: (link: (latency: "0")),
    clients: [(count: 1, load: Open(rate: "70/s"), mix: (operations: [(Invoke(0), 1)], keys: 0), routing: Node(0),
               retry: (timeout: "100s", attempts: 1))],
    run: (duration: "3000s", drain: "20s"),
    checks: [],
)"#;

/// Mean response time is mean work / (1 − utilisation), for any distribution (Kleinrock II, §4.4).
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_mean_response_depends_on_the_mean_work_alone() {
    for work in ["Exponential(mean: \"10ms\")", "Fixed(\"10ms\")", "Uniform(min: \"0\", max: \"20ms\")"] {
        let steps = format!("model.Service.services.app.steps=[Work({work})]");
        let mean = outcome(SHARED, &[&steps]).metrics["latency_ms_mean"];
        assert!((mean / (10.0 / 0.3) - 1.0).abs() < 0.05, "{work}: {mean} ms");
    }
}

#[test]
fn a_core_for_each_worker_is_as_none_stated() {
    let alone = ["model.Service.services.app.workers=4", "run.duration=50s"];
    let [shared, stated] = ["Some((count: 4))", "None"].map(|cores| {
        let cores = format!("model.Service.services.app.cores={cores}");
        outcome(SHARED, &[&alone[..], &[&cores]].concat()).metrics["latency_ms_mean"]
    });
    assert!((shared - stated).abs() < 1e-3, "{shared} and {stated} ms");
}

/// More workers than cores slow every request down, and a fault that halves CPU speed doubles the latency again.
#[test]
fn switching_and_faults_cost_what_they_say() {
    let busy = [
        "model.Service.services.app.cores=Some((count: 8, switching: \"5%\"))",
        "model.Service.services.app.steps=[Work(\"10ms\")]",
        "clients[0].load=Closed(think: \"0\")",
        "clients[0].count=48",
        "run.duration=20s",
    ];
    // With six workers per core, each gets a sixth of the time, minus context switch overhead.
    let expected = 10.0 * 6.0 * (1.0 + 0.05 * 5.0);
    let plain = outcome(SHARED, &busy).metrics["latency_ms_p50"];
    assert!((plain / expected - 1.0).abs() < 0.02, "{plain} ms instead of {expected}");
    let slow = "faults=[(when: At(\"0\"), target: Nodes([\"app0\"]), fault: Slow(factor: 2))]";
    let slowed = outcome(SHARED, &[&busy[..], &[slow]].concat()).metrics["latency_ms_p50"];
    assert!((slowed / (2.0 * expected) - 1.0).abs() < 0.02, "{slowed} ms instead of {}", 2.0 * expected);
}

/// Short and long requests slow down equally: work x takes x / (1 − utilisation) (Kleinrock II, §4.4).
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_response_is_in_proportion_to_its_work() {
    let routes = "model.Service.users.calls=[(to: \"app\"), (to: \"app\", route: \"long\")]";
    let works = [
        "model.Service.services.app.steps=[Work(\"5ms\")]",
        "model.Service.services.app.routes={\"long\": [Work(\"25ms\")]}",
        "clients[0].mix.operations=[(Invoke(0), 0.75), (Invoke(1), 0.25)]",
    ];
    let found = outcome(SHARED, &[&[routes], &works[..]].concat());
    for (method, expected) in [(0, 5.0 / 0.3), (1, 25.0 / 0.3)] {
        let is_own = |entry: &&Entry| {
            matches!(entry.operation.call, Call::Invoke { method: invoked, .. } if invoked == method)
                && entry.is_ok()
        };
        let invoked = found.record.history.entries.iter().filter(is_own);
        let took: Vec<f64> = invoked.map(|entry| entry.completed.since(entry.invoked).as_ms_f64()).collect();
        let mean = took.iter().sum::<f64>() / took.len() as f64;
        assert!((mean / expected - 1.0).abs() < 0.05, "{mean} ms instead of {expected}");
    }
}
