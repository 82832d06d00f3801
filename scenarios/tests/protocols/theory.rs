//! Tests of services against Little's law, the utilisation law and Gunther's Universal Scalability Law. Single queues
//! are tested in the models crate, and processor sharing in `cores`.

use checks::metric::services::measures_named;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

fn outcome(set: &[&str]) -> Outcome {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = ValidScenario::parse("inline", CLOSED, &set).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, 1, &RunOptions { unchecked: true })
}

/// A closed system: users with think time, and a service with two workers.
const CLOSED: &str = r#"(
    about: "A closed system",
    model: Service(
        users: (calls: [(to: "app")]),
        services: { "app": (workers: 2, steps: [Work(Exponential(mean: "10ms"))]) },
        window: "1s",
    ),
    cluster: (nodes: 2),
    network: (link: (latency: "0")),
    clients: [(count: 30, load: Closed(think: Exponential(mean: "100ms")), mix: (operations: [(Invoke(0), 1)], keys: 0),
               routing: Node(0), retry: (timeout: "100s", attempts: 1))],
    run: (duration: "400s"),
    checks: [],
)"#;

fn close(what: &str, found: f64, expected: f64, tolerance: f64) {
    assert!((found / expected - 1.0).abs() < tolerance, "{what}: {found} instead of {expected}");
}

/// Checks Little's law for a closed system, N = X·(R + Z), below, near and beyond saturation.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn users_wait_or_think() {
    for users in [5, 30, 60] {
        let found = outcome(&[&format!("clients[0].count={users}")]).metrics;
        let (rate, wait) = (found["throughput_per_s"], found["latency_ms_mean"]);
        close("users", rate * (wait + 100.0) / 1e3, f64::from(users), 0.02);
    }
}

/// Checks the utilisation law: U = X·S / c.
#[test]
fn workers_are_busy_for_as_long_as_their_work_takes() {
    let found = outcome(&["clients[0].count=15"]);
    let busy = measures_named(&found.record, "utilisation %");
    let mean = busy.iter().map(|measure| measure.value as f64).sum::<f64>() / busy.len() as f64;
    close("utilisation", mean / 100.0, found.metrics["throughput_per_s"] * 0.01 / 2.0, 0.03);
}

/// The speedup of n instances is n / (1 + σ(n − 1) + κn(n − 1)), which peaks at n = √((1 − σ)/κ) = 22.
#[test]
fn instances_that_coordinate_scale_by_gunthers_law() {
    let rate = |n: u32| {
        let instances = format!("model.Service.services.app.instances={n}");
        let work = "model.Service.services.app.steps=[Work(Fixed(\"100ms\"))]";
        let scaling = "model.Service.services.app.scaling=(contention: 0.03, coherence: 0.002)";
        let busy =
            ["clients[0].count=400", "clients[0].load=Closed(think: Fixed(\"0\"))", "run.duration=30s"];
        outcome(&[&busy[..], &[&instances, work, scaling]].concat()).metrics["throughput_per_s"]
    };
    let one = rate(1);
    for n in [4, 22, 40] {
        let (count, others) = (f64::from(n), f64::from(n - 1));
        close(
            &format!("{n} instances"),
            rate(n) / one,
            count / (1.0 + 0.03 * others + 0.002 * count * others),
            0.04,
        );
    }
    assert!(rate(22) > rate(40), "more than 22 are slower");
}
