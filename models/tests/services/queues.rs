//! Tests of service instances against queueing theory, and of fan-out against probability formulas.

use sim_core::faults::PlannedFault;
use sim_core::records::Record;
use sim_core::{Distribution, SimDuration};

use crate::services::{Run, close, even, latencies, mark, mean, poisson, quantile};

/// Returns a graph with one service that has `workers` workers and the service time `time`.
fn one(workers: u32, time: &str, more: &str) -> String {
    format!(
        "(users: (calls: [(to: \"s\")]), services: {{ \"s\": (workers: {workers}, steps: [Work({time})], {more}) }})"
    )
}

fn run(rate: f64, seconds: u64, graph: &str) -> Record {
    Run::new(poisson(rate), seconds).record(graph)
}

const EXPONENTIAL: &str = "Exponential(mean: \"1s\")";

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_single_server_is_m_m_1() {
    for (load, expected, p99, tolerance) in [(0.8, 5_000.0, 23_030.0, 0.04), (0.9, 10_000.0, 46_050.0, 0.08)]
    {
        let record = run(load, 400_000, &one(1, EXPONENTIAL, ""));
        let list = latencies(&record, 1_000);
        close("mean", mean(&list), expected, tolerance);
        close("p99", quantile(&list, 0.99), p99, tolerance * 1.5);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_wait_of_several_workers_is_erlangs() {
    for (workers, expected) in [(2, 0.7111), (4, 0.5964), (10, 0.4092)] {
        let rate = 0.8 * f64::from(workers);
        let record = run(rate, 400_000 / u64::from(workers), &one(workers, EXPONENTIAL, ""));
        // The mean wait is C/(c·μ·(1−ρ)), so Erlang C follows from the measured mean.
        let wait = mean(&latencies(&record, 1_000)) / 1_000.0 - 1.0;
        close("Erlang C", wait * f64::from(workers) * 0.2, expected, 0.05);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_bounded_queue_loses_what_m_m_1_k_says() {
    // K, the capacity of an M/M/1/K queue, includes the request in service, so `room: 9` gives K = 10.
    for (load, expected) in [(0.8, 0.02349), (1.2, 0.19259)] {
        let record = run(load, 400_000, &one(1, EXPONENTIAL, "room: 9"));
        let (ok, failed, _) = record.history.counts();
        close("loss", failed as f64 / (ok + failed) as f64, expected, 0.06);
        assert_eq!(mark(&record, "turned away"), failed);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_wait_grows_with_the_variance_of_the_work() {
    let times = [
        ("Fixed(\"1s\")", 2.0),
        (EXPONENTIAL, 4.0),
        // A mix of two exponential distributions that contribute equally to the mean, with a squared coefficient of
        // variation of 4.
        (
            "Mixture([(0.887298, Exponential(mean: \"563.5083ms\")), (0.112702, Exponential(mean: \"4436.4917ms\"))])",
            10.0,
        ),
    ];
    for (time, expected) in times {
        let record = run(0.8, 600_000, &one(1, time, ""));
        close(time, mean(&latencies(&record, 1_000)) / 1_000.0 - 1.0, expected, 0.05);
    }
}

/// Returns the mean of `one` over `seeds` seeds, and its standard error.
fn pooled(seeds: u64, one: impl Fn(u64) -> f64) -> (f64, f64) {
    let found: Vec<f64> = (1..=seeds).map(one).collect();
    let centre = mean(&found);
    let squares: f64 = found.iter().map(|value| (value - centre) * (value - centre)).sum();
    (centre, (squares / (seeds * (seeds - 1)) as f64).sqrt())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn even_work_waits_half_as_long_as_exponential_work() {
    // Pollaczek and Khinchine: W = ρ(1 + c²)/(2μ(1 − ρ)), with c² = 0 in M/D/1 and 1 in M/M/1.
    for (load, expected, seconds) in [(0.5, 0.5, 40_000), (0.8, 2.0, 60_000), (0.9, 4.5, 150_000)] {
        let wait = |time: &str| {
            pooled(10, |seed| {
                let record = Run { seed, ..Run::new(poisson(load), seconds) }.record(&one(1, time, ""));
                mean(&latencies(&record, 1_000)) / 1_000.0 - 1.0
            })
        };
        let ((even, even_off), (random, random_off)) = (wait("Fixed(\"1s\")"), wait(EXPONENTIAL));
        println!("at {load}: {even:.4} ± {even_off:.4}, {random:.4} ± {random_off:.4}");
        assert!((even - expected).abs() < 4.0 * even_off, "M/D/1 at {load}: {even}, {expected} expected");
        assert!((random - 2.0 * expected).abs() < 4.0 * random_off, "M/M/1 at {load}: {random}");
        // Four standard errors must be small, or the bounds above would be meaningless.
        assert!(4.0 * even_off < 0.1 * expected && 4.0 * random_off < 0.2 * expected);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_shortest_queue_is_better_than_two_choices_and_those_than_one() {
    // Ten workers at load 0.9. Join-the-shortest-queue is optimal given only queue lengths (Winston 1977). A shared
    // queue is better still: 1 + C/(c(1 − ρ)), with Erlang C = 0.6687. With random choice, each instance is an M/M/1
    // queue with mean 10.
    let time = |choice: &str| {
        let graph = format!(
            "(users: (calls: [(to: \"s\", balancer: (choose: {choice}))]), \
              services: {{ \"s\": (instances: 10, workers: 1, steps: [Work({EXPONENTIAL})]) }})"
        );
        let found = pooled(10, |seed| {
            let run = Run { seed, drain: 200, ..Run::new(poisson(9.0), 6_200) };
            mean(&latencies(&run.record(&graph), 500)) / 1_000.0
        });
        println!("{choice}: {:.4} ± {:.4}", found.0, found.1);
        found
    };
    let (random, two, shortest) = (time("Random"), time("PowerOfTwo"), time("LeastConnections"));
    assert!((random.0 - 10.0).abs() < 4.0 * random.1, "M/M/1: {random:?}");
    let under = |a: (f64, f64), b: (f64, f64)| a.0 + 4.0 * a.1 < b.0 - 4.0 * b.1;
    assert!(under(two, random) && under(shortest, two), "{shortest:?} {two:?} {random:?}");
    assert!(under((1.6687, 0.0), shortest), "one queue for all is better still: {shortest:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn two_choices_are_as_good_as_mitzenmacher_says() {
    // At load 0.95, warm-up takes longer (1/(1 − ρ)² service times) and runs vary more. Eight runs of 3,000 s range
    // from 3.37 to 3.45, with mean 3.400 ± 0.02. The remaining difference comes from the finite number of servers.
    for (choice, load, expected, seconds, seeds) in [
        // The expected mean response time is Σ ρ^(2ⁱ − 2) over i ≥ 1, at load ρ.
        ("PowerOfTwo", 0.5, 1.2657, 400, 1),
        ("PowerOfTwo", 0.7, 1.6145, 700, 1),
        ("PowerOfTwo", 0.9, 2.6141, 700, 1),
        ("PowerOfTwo", 0.95, 3.3830, 1500, 4),
        // The expected mean response time is Σ ρ^((dⁱ − d)/(d − 1)) over i ≥ 1, with d = 3 choices.
        ("BestOf(3)", 0.9, 2.0279, 700, 1),
    ] {
        let graph = format!(
            "(users: (calls: [(to: \"s\", balancer: (choose: {choice}))]), \
              services: {{ \"s\": (instances: 500, workers: 1, steps: [Work({EXPONENTIAL})]) }})"
        );
        let one = |seed| {
            // Let the last requests finish. Counting only completed ones would bias the mean towards short requests.
            let run = Run { seed, drain: 60, ..Run::new(poisson(load * 500.0), seconds + 60) };
            let record = run.record(&graph);
            mean(&latencies(&record, seconds / 3)) / 1_000.0
        };
        let found = (1..=seeds).map(one).sum::<f64>() / seeds as f64;
        println!("{choice} at {load}: {found:.4} ({expected})");
        close("mean time", found, expected, 0.02);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn at_a_fan_out_of_a_hundred_most_requests_meet_a_slow_leaf() {
    // 1% of calls take a second, so 1 − 0.99^100 = 63.4% of requests do.
    let graph = "(users: (calls: [(to: \"root\")]), services: {
        \"root\": (workers: 1000, steps: [Spread(call: (to: \"leaf\"), copies: 100)]),
        \"leaf\": (instances: 10, workers: 10000, steps: [Work(Mixture([(0.99, Fixed(\"10ms\")), (0.01, Fixed(\"1s\"))]))]) })";
    let record = Run::new(even(100.0), 400).record(graph);
    let list = latencies(&record, 0);
    let slow = list.iter().filter(|ms| **ms > 500.0).count() as f64 / list.len() as f64;
    assert!((slow - 0.634).abs() < 0.005, "{slow}");
}

#[test]
fn a_quota_stops_work_until_the_next_period() {
    // `expected` maps a request's offset within the 100 ms quota period to its latency, both in ms.
    let check = |service: &str, expected: fn(f64) -> f64| {
        let text = format!("(users: (calls: [(to: \"app\")]), services: {{ \"app\": ({service}) }})");
        let record = Run { drain: 2, ..Run::new(even(1.0), 20) }.record(&text);
        assert!(record.history.entries.len() > 10);
        for entry in &record.history.entries {
            let (after, took) =
                ((entry.invoked.0 % 100_000_000) as f64 / 1e6, entry.completed.since(entry.invoked));
            assert!((took.as_ms_f64() - expected(after)).abs() < 0.01, "{service}: {took} at {after} ms");
        }
    };
    // The quota allows 50 ms of CPU per period.
    check("workers: 1, cores: (count: 1, quota: 0.5), steps: [Work(Fixed(\"250ms\"))]", |_| 450.0);
    check("workers: 1, cores: (count: 1, quota: 1.0), steps: [Work(Fixed(\"250ms\"))]", |_| 250.0);
    // Four cores use up a one-core quota in 25 ms, and need another 25 ms in the next period.
    let spread = "Spread(call: (to: \"app\", route: \"part\"), copies: 4)";
    let parts = "routes: {\"part\": [Work(Fixed(\"50ms\"))]}";
    let four = format!("workers: 5, cores: (count: 4, quota: 1.0), steps: [{spread}], {parts}");
    check(&four, |after| 100.0 - after + 25.0);
}

/// A long FIFO queue packs its calls. A priority queue with one class serves in the same order, and packs nothing.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn packed_calls_behave_like_any_others() {
    let record = |queue: &str| {
        let graph = format!(
            r#"(users: (calls: [(to: "s", policies: [Retry((attempts: 2)), Timeout("3s")])]), trace_every: 7, window: "1s",
            services: {{
                "s": (workers: 2, queue: {queue}, threads: Released, steps: [
                    Work(Exponential(mean: "1ms")), Spread(call: (to: "db"), copies: 2, need: 1), Work(Fixed("1ms")),
                ], deploy: (from: "5s", gap: "1s", linger: "0s", grace: "0s", down: "100ms")),
                "db": (workers: 4, steps: [Work(Exponential(mean: "500us"))]),
            }})"#
        );
        let kill =
            r#"(when: At("10s"), target: Group("s"), fault: Crash(KeepAll), duration: Some(Fixed("100ms")))"#;
        let faults = vec![ron::from_str::<PlannedFault>(kill).expect("a fault")];
        let latency = Distribution::Fixed(SimDuration::us(100));
        Run { faults, latency, drain: 25, ..Run::new(poisson(3_000.0), 39) }.record(&graph)
    };
    let packed = record("Fifo");
    let longest = packed.measures["queue"].iter().map(|measure| measure.value).max();
    assert!(longest > Some(10_000) && mark(&packed, "cut off") > 10_000, "{longest:?}");
    assert!(packed == record("Priority"), "the records differ");
}
