//! Tests of error budget attribution, on scenarios where each cause's share is known.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::objectives::objectives;
use scenarios::runner::{RunOptions, run};

/// Ten requests a second for 100 s. The database is down for 5 s, and an instance of the service is replaced later.
const SHOP: &str = r#"(
    about: "A shop",
    model: Service(
        users: (calls: [(to: "web", policies: [Timeout("1s")])]),
        services: {
            "web": (workers: 100, steps: [Call((to: "db"))],
                    deploy: Some((from: "60s", gap: "1s", linger: "0", grace: "0", down: "10s"))),
            "db": (workers: 100, steps: [Work("1ms")]),
        },
        window: "1s",
    ),
    cluster: (nodes: 3),
    network: (link: (latency: "100us")),
    clients: [(count: 1, load: Open(rate: "10/s", arrivals: Even), mix: (operations: [(Invoke(0), 1)], keys: 0),
               routing: Node(0), retry: (timeout: "100s", attempts: 1))],
    faults: [(when: At("20s"), target: Nodes(["db0"]), fault: Crash(LoseUnsynced), lasts: Fixed("5s"))],
    run: (duration: "100s", drain: "2s"),
    checks: [Objective(share: "80%", within: "500ms", period: "204s")],
    expect: Holds,
)"#;

#[test]
fn the_crash_and_the_deployment_have_their_shares() {
    let loaded = ValidScenario::parse("inline", SHOP, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let outcome = run(&loaded, 1, &RunOptions::default());
    let [item] = &objectives(&loaded.scenario, &outcome.record)[..] else { panic!("one objective") };
    // The run makes 1,000 requests in half a period, so the budget for a whole period is 400 failures. The deployment
    // causes 100 failures and the crash 50.
    let found: Vec<(&str, u64)> =
        item.account.causes.iter().map(|item| (item.name.as_deref().unwrap_or(""), item.missed)).collect();
    let [("deployment of web", replaced), ("Crash of db0", crashed)] = found[..] else { panic!("{found:?}") };
    assert!(replaced.abs_diff(100) <= 2 && crashed.abs_diff(50) <= 2, "{found:?}");
    assert!((item.account.budget.spent - 0.375).abs() < 0.01, "{:?}", item.account.budget);
    assert!((item.account.causes[1].spent - 0.125).abs() < 0.006, "{:?}", item.account.causes);
    assert!(
        outcome.checks[0].detail.contains("of the error budget of 204s spent"),
        "{}",
        outcome.checks[0].detail
    );
}
