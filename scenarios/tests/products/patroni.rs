//! The preset `Patroni`: its reaction to each kind of failure, and the safety of synchronous mode.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

const SYNCHRONOUS: &str = "synchronous_mode: true";
const STRICT: &str = "synchronous_mode: true, synchronous_mode_strict: true";
const PRIMARY: &str = r#"Role("primary")"#;
const REPLICA: &str = r#"Role("replica")"#;
const DCS: &str = r#"Nodes(["dcs0"])"#;
const KILL: &str = "Crash(KeepAll)";
const CUT_FROM_DCS: &str = r#"Partition(shape: Isolate, message_kind: "dcs")"#;

/// Returns a cluster of `members` and the DCS, with one client that writes twice a second.
fn scenario(settings: &str, members: u32, faults: &[String]) -> Result<ValidScenario, String> {
    let text = format!(
        r#"(description: "", model: Patroni({settings}), cluster: (nodes: {}, disk: (sync: "1ms")),
        network: (link: (latency: Uniform(min: "400us", max: "600us"))),
        clients: [(count: 1, load: Open(rate: "2/s", arrivals: Even), start: "15s",
            workload: (operations: [(Write, 1)], keys: 100000), retry: (timeout: "400ms", attempts: 1),
            failures: (late_replies: Discard))],
        faults: [{}], run: (duration: "120s", recovery: "0s", quiet_period: "0s"), checks: [Durable("1s")])"#,
        members + 1,
        faults.join(", ")
    );
    ValidScenario::parse("patroni", &text, &[]).map_err(|error| error.to_string())
}

fn fault(at: u32, target: &str, fault: &str, seconds: u32) -> String {
    format!(r#"(when: At("{at}s"), target: {target}, fault: {fault}, duration: "{seconds}s")"#)
}

fn outcome(settings: &str, members: u32, faults: &[String], seed: u64) -> Outcome {
    let loaded = scenario(settings, members, faults).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, seed, &RunOptions::default())
}

fn mark(outcome: &Outcome, name: &str) -> u64 {
    outcome.record.marks.get(name).copied().unwrap_or(0)
}

fn outage(outcome: &Outcome) -> f64 {
    outcome.metrics["outage_ms_longest"] / 1000.0
}

/// Checks the longest outage, in seconds, when one fault lasts from 20 s to 100 s.
#[track_caller]
fn check_outage(settings: &str, members: u32, (target, kind): (&str, &str), min: f64, max: f64) {
    for seed in 1..=2 {
        let found = outage(&outcome(settings, members, &[fault(20, target, kind, 80)], seed));
        assert!((min..=max).contains(&found), "{settings}, {kind} of {target}, seed {seed}: {found} s");
    }
}

#[test]
fn a_planned_stop_releases_the_leader_key_and_a_kill_waits_for_it_to_expire() {
    check_outage("", 3, (PRIMARY, "Restart"), 0.4, 2.5);
    check_outage("loop_wait: 1", 3, (PRIMARY, KILL), 28.5, 31.5);
    // The candidates wait 2 s for the frozen primary's REST API.
    check_outage("loop_wait: 1", 3, (PRIMARY, "Pause"), 30.5, 34.0);
}

#[test]
fn the_loop_has_a_random_phase() {
    let faults = [fault(20, PRIMARY, KILL, 80)];
    let outages: Vec<f64> = (1..=8).map(|seed| outage(&outcome("", 2, &faults, seed))).collect();
    assert!(outages.iter().any(|found| *found < 24.0), "{outages:?}");
    assert!(outages.iter().any(|found| *found > 27.0), "{outages:?}");
}

#[test]
fn a_lost_standby_blocks_writes_until_the_primary_notices() {
    check_outage(SYNCHRONOUS, 2, (REPLICA, "Restart"), 0.0, 0.1);
    check_outage(SYNCHRONOUS, 2, (REPLICA, KILL), 0.0, 11.0);
    // The connection stays open, so the primary waits until the member key has expired.
    check_outage(SYNCHRONOUS, 2, (REPLICA, "Pause"), 19.5, 41.0);
    let cut = r#"Partition(shape: Groups([["n0"], ["n1"]]))"#;
    check_outage("synchronous_mode: true, wal_sender_timeout: 40000", 2, ("All", cut), 39.0, 51.0);
    check_outage(STRICT, 2, (REPLICA, KILL), 79.0, 82.0);
}

#[test]
fn a_primary_that_went_on_alone_has_no_successor() {
    let faults = [fault(20, REPLICA, KILL, 30), fault(45, PRIMARY, KILL, 60)];
    let found = outcome(SYNCHRONOUS, 2, &faults, 1);
    assert!(mark(&found, "not allowed to promote") > 0);
    assert!((59.0..62.0).contains(&outage(&found)), "{}", outage(&found));
    assert_eq!(found.verdict(), "pass");
    assert_eq!(outcome("", 2, &faults, 1).verdict(), "fail");
    let found = outcome("maximum_lag_on_failover: 1000", 2, &faults, 1);
    assert!(mark(&found, "lags too far to promote") > 0);
    assert_eq!(found.verdict(), "pass");
}

#[test]
fn every_one_of_several_synchronous_standbys_must_confirm() {
    let blocks = |count: u32, standby: u32| {
        let faults = [fault(20, &format!(r#"Nodes(["n{standby}"])"#), "Pause", 5)];
        let settings = format!("{SYNCHRONOUS}, synchronous_node_count: {count}");
        outage(&outcome(&settings, 3, &faults, 1)) > 4.0
    };
    assert_eq!([1, 2].map(|count| (0..3).filter(|standby| blocks(count, *standby)).count()), [2, 3]);
}

#[test]
fn the_time_to_demotion_depends_on_how_the_dcs_fails() {
    // The outage lasts from the demotion until the DCS returns, 80 s after the fault began.
    for (kind, min, max) in
        [(KILL, 7.0, 10.5), ("Partition(shape: Isolate)", 11.5, 13.5), ("Pause", 19.5, 22.0)]
    {
        let found = outcome("loop_wait: 1", 2, &[fault(20, DCS, kind, 80)], 1);
        let failed = found.record.history.entries.iter().find(|entry| !entry.is_ok()).expect("a failure");
        let demoted = failed.invoked.as_secs_f64() - 20.0;
        assert!((min..=max).contains(&demoted), "{kind}: {demoted} s");
    }
}

#[test]
fn failsafe_mode_keeps_a_primary_that_reaches_all_members() {
    let failsafe = "failsafe_mode: true";
    check_outage(failsafe, 3, (DCS, KILL), 0.0, 0.1);
    check_outage(failsafe, 3, (PRIMARY, CUT_FROM_DCS), 0.0, 0.1);
    check_outage("", 3, (PRIMARY, CUT_FROM_DCS), 7.0, 10.5);
    let isolated = outcome(failsafe, 3, &[fault(20, PRIMARY, "Partition(shape: Isolate)", 80)], 1);
    assert_eq!((mark(&isolated, "kept by failsafe"), mark(&isolated, "promoted")), (0, 2));
}

#[test]
fn synchronous_mode_loses_no_write_under_mixed_faults() {
    let kinds =
        [KILL, "Crash(LoseUnsynced)", "Pause", "Restart", "Partition(shape: Isolate)", r#"Loss("30%")"#];
    let faults = kinds.map(|kind| {
        format!(
            r#"(when: Randomly(rate: "2/min", until: "90s"), target: One, fault: {kind},
            duration: Uniform(min: "1s", max: "10s"))"#
        )
    });
    let mut promotions = 0;
    for seed in 1..=8 {
        let mode = if seed % 2 == 0 { SYNCHRONOUS } else { STRICT };
        let found = outcome(&format!("{mode}, ttl: 4, loop_wait: 2, retry_timeout: 1"), 3, &faults, seed);
        assert_eq!(found.verdict(), "pass", "seed {seed}: {:?}", found.checks);
        promotions += mark(&found, "promoted");
    }
    assert!(promotions > 16, "{promotions}");
}

#[test]
fn settings_are_checked_and_extreme_values_run() {
    for field in
        ["ttl", "loop_wait", "retry_timeout", "synchronous_node_count", "wal_retrieve_retry_interval"]
    {
        let error = scenario(&format!("{field}: 0"), 2, &[]).expect_err(field);
        assert!(error.contains(field) && error.contains("at least 1"), "{error}");
        for value in [1, u32::MAX] {
            outcome(&format!("{SYNCHRONOUS}, {field}: {value}"), 2, &[fault(20, PRIMARY, "Pause", 5)], 1);
        }
    }
    assert!(scenario(STRICT, 1, &[]).expect_err("no standby").contains("at least 3"));
    check_outage("synchronous_mode: true, wal_sender_timeout: 0", 1, (DCS, "Restart"), 60.0, 90.0);
}
