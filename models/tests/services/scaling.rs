//! Tests of autoscaling against the Kubernetes documentation: instance counts over time, and which calls succeed.

use sim_core::faults::PlannedFault;
use sim_core::records::Record;
use sim_core::{Distribution, Load, SimDuration};

use crate::services::{Run, even, latencies};

/// Runs the service `api`, which needs 50 ms of CPU per request, with the given autoscaling settings.
fn record(load: Load, seconds: u64, service: &str, autoscale: &str, faults: &[&str]) -> Record {
    let graph = format!(
        "(users: (calls: [(to: \"api\", policies: [Timeout(\"10s\")], balancer: (choose: LeastConnections))]), \
         services: {{ \"api\": ({service}, steps: [Work(Fixed(\"50ms\"))], autoscale: ({autoscale})) }})"
    );
    let fault =
        |text: &&str| ron::from_str::<PlannedFault>(text).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    let faults = faults.iter().map(fault).collect();
    Run { faults, drain: 15, latency: Distribution::Fixed(SimDuration::us(100)), ..Run::new(load, seconds) }
        .record(&graph)
}

/// Returns each change of the instance count as (second, count).
fn decisions(record: &Record) -> Vec<(u64, i64)> {
    let mut list: Vec<(u64, i64)> = Vec::new();
    for measure in &record.measures["instances"] {
        if list.last().is_none_or(|last| last.1 != measure.value) {
            list.push((measure.at.0 / 1_000_000_000, measure.value));
        }
    }
    list
}

/// Autoscaling settings for a steady load. 100 requests per second keep five cores busy.
const STEADY: &str = "min: 2, max: 20, start: Fixed(\"20s\"), rule: Target([Cpu(\"50%\")])";

#[test]
fn a_steady_load_settles_where_the_formula_says() {
    let record = record(even(100.0), 600, "instances: 4, workers: 2", STEADY, &[]);
    // Four instances run at 62.5% CPU, so the 50% target needs 4 · 62.5% / 50% = 5 instances.
    let found: Vec<i64> = decisions(&record).into_iter().map(|decision| decision.1).collect();
    assert_eq!(found, [4, 5]);
    assert_eq!((record.marks["scaled up"], record.marks["instance ready"]), (1, 1));
    assert!(record.history.entries.iter().all(|entry| entry.is_ok()));
}

#[test]
fn it_shrinks_five_minutes_after_the_load_without_losing_a_call() {
    let record = record(even(40.0), 900, "instances: 10, workers: 2", STEADY, &[]);
    // Ten instances run at 10% CPU (2 of 20 cores busy), so the 50% target needs 10 · 10% / 50% = 2 instances.
    let found = decisions(&record);
    assert_eq!(found.iter().map(|decision| decision.1).collect::<Vec<_>>(), [10, 2]);
    assert!((300..=345).contains(&found[1].0), "{found:?}");
    assert_eq!(record.marks["instance stops"], 8);
    assert!(record.history.entries.iter().all(|entry| entry.is_ok()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_slow_pipeline_and_slow_starts_come_late() {
    let ready = |more: &str| {
        let settings = format!("max: 20, start: Fixed(\"1s\"), rule: Target([Cpu(\"50%\")]){more}");
        let record = record(even(100.0), 300, "instances: 4, workers: 2", &settings, &[]);
        decisions(&record)[1].0
    };
    let (plain, delayed) = (ready(""), ready(", delay: \"60s\""));
    assert!((15..=31).contains(&plain) && (75..=91).contains(&delayed), "{plain} and {delayed} s");
}

#[test]
fn steps_add_what_they_say_and_then_wait() {
    let settings = "max: 20, start: Fixed(\"1s\"), up: (cooldown: \"60s\"), \
                    rule: Steps(up: [(Workers(\"60%\"), 1), (Workers(\"90%\"), 3)])";
    let record = record(even(100.0), 400, "instances: 2, workers: 2", settings, &[]);
    // At first all 4 workers are busy. After scaling, 5 of 10 are, which is below every step's threshold.
    let found = decisions(&record);
    assert_eq!(found.iter().map(|decision| decision.1).collect::<Vec<_>>(), [2, 5]);
}

#[test]
fn a_crashed_instance_reports_nothing_and_returns_after_its_start() {
    let crash =
        "(when: At(\"60s\"), target: Nodes([\"api1\"]), fault: Crash(KeepAll), lasts: Some(Fixed(\"30s\")))";
    let record = record(even(100.0), 400, "instances: 5, workers: 2", STEADY, &[crash]);
    assert_eq!(record.marks["instance starts"], record.marks["instance ready"]);
    let max = decisions(&record).iter().map(|decision| decision.1).max();
    assert!(max <= Some(7), "{:?}", decisions(&record));
}

const FUNCTION: &str = "min: 0, max: 10, start: Fixed(\"500ms\"), rule: OnDemand(idle: \"60s\")";

#[test]
fn the_first_call_of_a_function_waits_for_its_start() {
    // With a call every 20 s, one instance stays warm.
    let warm = record(even(0.05), 600, "instances: 0, workers: 1", FUNCTION, &[]);
    assert_eq!(warm.marks["cold start"], 1);
    // With a call every 100 s, every call is a cold start.
    let cold = record(even(0.01), 1_000, "instances: 0, workers: 1", FUNCTION, &[]);
    let calls = cold.history.entries.len() as u64;
    assert!(calls >= 8 && cold.marks["cold start"] == calls, "{calls} calls, {:?}", cold.marks);
    let slow = latencies(&cold, 0);
    assert!(slow.iter().all(|ms| (550.0..552.0).contains(ms)), "{slow:?}");
    // With `min: 1`, one instance is always provisioned.
    let kept = FUNCTION.replace("min: 0", "min: 1");
    let provisioned = record(even(0.01), 1_000, "instances: 0, workers: 1", &kept, &[]);
    assert!(!provisioned.marks.contains_key("cold start"));
}

#[test]
fn a_function_has_as_many_instances_as_calls_at_once() {
    // 100 calls per second of 50 ms need five instances. Five more start while the first five are still starting.
    let record = record(even(100.0), 60, "instances: 0, workers: 1", FUNCTION, &[]);
    let started = record.marks["cold start"];
    assert_eq!(started, 10);
    let refused = record.history.entries.iter().filter(|entry| !entry.is_ok()).count();
    // 55 calls arrive before the ten instances have served their first calls, and only ten of them are accepted.
    assert!((43..=47).contains(&refused), "{refused}");
    let shared = record_of_concurrency(10);
    assert!(shared.0 < 10 && shared.1 == 0, "{shared:?}");
}

/// Returns the numbers of cold starts and failures when each instance serves `workers` concurrent calls.
fn record_of_concurrency(workers: u32) -> (u64, usize) {
    let record = record(even(100.0), 60, &format!("instances: 0, workers: {workers}"), FUNCTION, &[]);
    (record.marks["cold start"], record.history.entries.iter().filter(|entry| !entry.is_ok()).count())
}

#[test]
fn a_function_goes_on_after_its_instances_have_crashed() {
    for fault in ["Crash(KeepAll)", "Crash(LoseUnsynced)"] {
        let crash = format!(
            "(when: At(\"20s\"), target: Group(\"api\"), fault: {fault}, lasts: Some(Fixed(\"5s\")))"
        );
        let record = record(even(20.0), 100, "instances: 0, workers: 2", FUNCTION, &[&crash]);
        let after = |from: u64| {
            let asked = record.history.entries.iter().filter(|entry| entry.invoked.0 >= from * 1_000_000_000);
            asked.filter(|entry| !entry.is_ok()).count()
        };
        assert_eq!(after(36), 0, "{fault}");
    }
}
