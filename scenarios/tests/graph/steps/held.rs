//! Tests of pools, locks and deadlocks.

use checks::verdict::Verdict;
use scenarios::runner::Outcome;

use super::{ONCE, check, marks, replies, simulate, spans};

const THRICE: &str = r#""app": Replay(["100ms", "101ms", "102ms"])"#;

/// Returns the report of the run's first deadlock.
pub(super) fn deadlock(outcome: &Outcome) -> Option<String> {
    let check = outcome.checks.iter().find(|check| check.name == "deadlock")?;
    let Verdict::Fail(witness) = &check.verdict else { panic!("{check:?}") };
    assert!(!outcome.as_expected);
    Some(format!("{}\n{}", witness.headline, witness.story.join("\n")))
}

/// Runs an M/M/3 system with an offered load of 2 erlangs, whose servers are the units of a pool.
fn erlang(pool: &str, hold: &str) -> Outcome {
    let app = format!(
        r#"workers: 1, threads: Released, pools: {{"p": (size: 3, {pool})}},
        steps: [Hold(pool: "p", steps: [Wait({hold})])]"#
    );
    simulate(&app, r#""app": "200/s""#, &["run.duration=100s"])
}

#[track_caller]
fn assert_near(found: f64, expected: f64, tolerance: f64) {
    assert!((found / expected - 1.0).abs() < tolerance, "{found}, not {expected}");
}

#[test]
fn a_pool_obeys_erlang_c_and_littles_law() {
    let outcome = erlang("", r#"Exponential(mean: "10ms")"#);
    let requests = outcome.record.history.entries.len() as f64;
    let seconds =
        |name| spans(&outcome, name).map(|span| span.end.since(span.begin).0 as f64 / 1e9).sum::<f64>();
    // C(3, 2) = 4/9, and the mean wait is C / (cμ − λ).
    assert_near(marks(&outcome, "pool wait") as f64 / requests, 4.0 / 9.0, 0.06);
    assert_near(seconds("wait for p") / requests, 4.0 / 9.0 / 100.0, 0.15);
    assert_near(seconds("hold p") / 100.0, 2.0, 0.03);
}

#[test]
fn a_pool_without_a_queue_obeys_erlang_b() {
    // B(3, 2) = 4/19, for any distribution of the holding time.
    let outcome = erlang("queue_capacity: 0", r#""10ms""#);
    assert_near(1.0 - outcome.metrics["availability"], 4.0 / 19.0, 0.05);
}

#[test]
fn two_calls_share_one_pool() {
    let hold = r#"Hold(pool: "db", steps: [Call((to: "db"))])"#;
    let app = format!(r#"workers: 50, pools: {{"db": (size: 4)}}, steps: [{hold}, {hold}]"#);
    let outcome = simulate(&app, r#""app": (pattern: Closed(think: "1ms"), count: 10)"#, &[]);
    assert_near(outcome.metrics["throughput_per_s"], 200.0, 0.03);
    assert_eq!(outcome.record.measures["held db"].iter().map(|window| window.value).max(), Some(4));
}

#[test]
fn waiters_follow_the_order_and_the_timeout() {
    let app = |pool: &str| {
        format!(
            r#"workers: 9, pools: {{"p": (size: 1, {pool})}}, steps: [Hold(pool: "p", steps: [Wait("50ms")])]"#
        )
    };
    check(&app(""), THRICE, &[(50, true), (99, true), (148, true)]);
    check(&app("order: Lifo"), THRICE, &[(50, true), (149, true), (98, true)]);
    check(&app(r#"timeout: "60ms""#), THRICE, &[(50, true), (99, true), (60, false)]);
    check(&app("queue_capacity: 1"), THRICE, &[(50, true), (99, true), (0, false)]);
    let ranked =
        format!(r#"{}, routes: {{"vip": [Hold(pool: "p", steps: [Wait("50ms")])]}}"#, app("order: Priority"));
    let users =
        r#"model.Service.users=(calls: [(to: "app", priority: 1), (to: "app", route: "vip", priority: 0)])"#;
    let load = r#""app": Replay(["100ms", "101ms"]), "app/vip": Replay(["102ms"])"#;
    assert_eq!(replies(&simulate(&ranked, load, &[users])), [(50, true), (149, true), (98, true)]);
}

#[test]
fn a_waiting_writer_blocks_later_readers() {
    let app = |lock: &str, write: &str| {
        format!(
            r#"workers: 9, locks: {{"t": ({lock})}}, steps: [Lock(name: "t", mode: Shared, steps: [Wait("50ms")])],
            routes: {{"write": [Lock(name: "t", {write} steps: [Wait("10ms")])]}}"#
        )
    };
    let load = r#""app": Replay(["100ms", "101ms", "120ms"]), "app/write": Replay(["110ms"])"#;
    check(&app("", ""), load, &[(50, true), (50, true), (51, true), (91, true)]);
    check(&app("order: SharedFirst", ""), load, &[(50, true), (50, true), (70, true), (50, true)]);
    check(&app("", r#"timeout: "20ms","#), load, &[(50, true), (50, true), (20, false), (60, true)]);
}

#[test]
fn instances_share_a_lock_per_key() {
    let slowest = |lock: &str, keys: u32| {
        let app = format!(
            r#"instances: 3, workers: 9, locks: {{"t": ({lock})}}, steps: [Lock(name: "t", steps: [Wait("50ms")])]"#
        );
        let users = r#"model.Service.users=(calls: [(to: "app", balancer: (algorithm: RoundRobin))])"#;
        let load = format!(r#""app": (pattern: Replay(["100ms", "100ms", "100ms"]), keys: {keys})"#);
        replies(&simulate(&app, &load, &[users])).into_iter().max()
    };
    assert_eq!(slowest("", 1), Some((50, true)));
    assert_eq!(slowest("scope: Service", 100_000), Some((150, true)));
    assert_eq!(slowest("scope: Service, per_key: true", 1), Some((150, true)));
    assert_eq!(slowest("scope: Service, per_key: true", 100_000), Some((50, true)));
}

#[test]
fn a_crash_of_its_holder_frees_a_shared_lock() {
    let app = r#"instances: 2, workers: 9, locks: {"t": (scope: Service)}, steps: [Lock(name: "t", steps: [Wait("1s")])]"#;
    let users = r#"model.Service.users=(calls: [(to: "app", balancer: (algorithm: RoundRobin))])"#;
    let survivor = |node: u32| {
        let fault = format!(
            r#"faults=[(when: At("150ms"), target: Nodes(["app{node}"]), fault: Crash(LoseUnsynced))]"#
        );
        let all = replies(&simulate(app, r#""app": Replay(["100ms", "110ms"])"#, &[users, &fault]));
        all.into_iter().find(|(_, is_ok)| *is_ok).map(|(ms, _)| ms)
    };
    let mut latencies = [survivor(0), survivor(1)];
    latencies.sort_unstable();
    assert_eq!(latencies, [Some(1000), Some(1100)]);
}

#[test]
fn a_request_never_waits_for_its_own_lock() {
    let upgrade = r#"workers: 9, locks: {"t": ()}, steps: [Lock(name: "t", mode: Shared, steps: [Wait("10ms"),
        Parallel([[Lock(name: "t", steps: [Lock(name: "t", mode: Shared, steps: [Wait("10ms")])])]]),
    ])]"#;
    assert_eq!(deadlock(&check(upgrade, ONCE, &[(20, true)])), None);
    let report = deadlock(&simulate(upgrade, THRICE, &[])).expect("three upgrades wait for each other");
    assert!(
        report.contains(r#"3 requests on app0 hold shared lock "t" and wait for exclusive lock "t""#),
        "{report}"
    );
}

#[test]
fn opposite_lock_orders_deadlock_across_instances() {
    let app = |timeout: &str| {
        format!(
            r#"instances: 2, workers: 9, locks: {{"a": (scope: Service, {timeout}), "b": (scope: Service)}}, steps: [], routes: {{
                "ab": [Lock(name: "a", steps: [Wait("10ms"), Lock(name: "b", steps: [])])],
                "ba": [Lock(name: "b", steps: [Wait("10ms"), Lock(name: "a", steps: [])])],
            }}"#
        )
    };
    let load = r#""app/ab": Replay(["100ms"]), "app/ba": Replay(["101ms"])"#;
    let report = deadlock(&simulate(&app(""), load, &[])).expect("a deadlock");
    assert!(report.contains(r#"holds exclusive lock "b" and waits for exclusive lock "a""#), "{report}");
    assert!(report.ends_with("until the end of the run"), "{report}");
    let broken = simulate(&app(r#"timeout: "1s""#), load, &[]);
    assert_eq!((replies(&broken), marks(&broken, "deadlock")), (vec![(1011, true), (1010, false)], 1));
    assert!(deadlock(&broken).is_some_and(|report| report.ends_with("broke it before 1.200 s")));
    let allowed = simulate(&app(r#"timeout: "1s""#), load, &[r#"checks=[Count("deadlock", 0, 1)]"#]);
    assert_eq!(allowed.verdict(), "pass");
}

#[test]
fn a_callback_deadlocks_on_held_workers() {
    let found = |app: &str| {
        let app = format!(r#"{app}, steps: [Call((to: "db"))], routes: {{"back": [Work("1ms")]}}"#);
        let callback = r#"model.Service.services.db.steps=[Work("10ms"), Call((to: "app", route: "back"))]"#;
        deadlock(&simulate(&app, THRICE, &[callback]))
    };
    let report = found("workers: 3").expect("a deadlock");
    assert!(report.contains("3 requests on app0 hold a worker and wait for a reply from db"), "{report}");
    assert_eq!(found("workers: 4"), None);
    assert_eq!(found("workers: 1, threads: Released"), None);
}

#[test]
fn a_slow_holder_is_no_deadlock() {
    // Two requests hold a unit and wait for another, but the third holder will free its unit.
    let app = r#"workers: 9, pools: {"p": (size: 3)}, routes: {"slow": [Hold(pool: "p", steps: [Wait("2s")])]},
        steps: [Hold(pool: "p", steps: [Wait("10ms"), Hold(pool: "p", steps: [])])]"#;
    let load = r#""app/slow": Replay(["90ms"]), "app": Replay(["100ms", "101ms"])"#;
    assert_eq!(deadlock(&check(app, load, &[(2000, true), (1990, true), (1989, true)])), None);
}
