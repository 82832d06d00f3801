//! Tests that a hunt finds a failure of liveness.

use std::sync::atomic::AtomicBool;

use bugs::hunt::{HuntOptions, hunt};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};

const MEMBERS: &str = r#"(
    model: Swim(period: "200ms", timeout: "50ms", indirect: 3, period_offset: Random, probe_order: RoundRobin,
                suspicion: Fixed("1s"), transmissions: 4, piggyback: 8, sync: Some("1s")),
    cluster: (nodes: 6),
    network: (link: (latency: Uniform(min: "1ms", max: "5ms"))),
    run: (duration: "10s"),
    checks: [Learns("6s")],
)"#;

/// Too small for the full state of six members.
const SMALL_PACKETS: &str = "network.link.mtu=80B";

/// The plain run has no fault and passes. A member stays dead only after a long outage.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_finds_the_member_that_stays_dead_and_nothing_else() {
    let anomalies = |set: &[&str]| {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let loaded = ValidScenario::parse("test", MEMBERS, &set).expect("a scenario");
        assert_eq!(run(&loaded, 1, &RunOptions::default()).verdict(), "pass");
        let found =
            hunt(&loaded, HuntOptions::seeded(1), &AtomicBool::new(false), &mut |found| found.runs < 96)
                .expect("a hunt");
        assert!(found.unjudged.values().map(|group| group.runs).sum::<u64>() < 10, "{:?}", found.unjudged);
        found.bugs.into_iter().map(|bug| bug.anomaly).collect::<Vec<_>>()
    };
    assert_eq!(anomalies(&[SMALL_PACKETS]), ["uninformed member"]);
    assert_eq!(anomalies(&[]), [""; 0]);
}
