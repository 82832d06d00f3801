//! Tests of databases embedded in service graphs: each kind serves requests and survives the faults it should.

use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};

const CHECKOUT: &str = "service/checkout-during-failover";

fn with(set: &[&str]) -> Outcome {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(CHECKOUT, &set).unwrap_or_else(|reason| panic!("{set:?}: {reason}"));
    run(&loaded, 1, &RunOptions::default())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_kind_of_database_answers_reads_and_writes() {
    for (nodes, model) in [
        (4, "Raft()"),
        (4, "Quorum(n:3,r:Quorum,w:Quorum)"),
        (4, "Replication()"),
        (4, "Paxos()"),
        (4, "Zab()"),
        (4, "Chain()"),
        (5, "Pbft()"),
        (1, "Solo(durable:true)"),
    ] {
        let store = format!("model.Service.stores.orders=(nodes:{nodes},model:{model})");
        let cluster = format!("cluster.nodes={}", nodes + 3);
        for route in ["read", "write"] {
            let route = format!("model.Service.services.shop.steps[1].Call.route=\"{route}\"");
            let outcome = with(&[&store, &cluster, &route, "faults=[]"]);
            assert_eq!(outcome.metrics["availability"], 1.0, "{model} {route}");
            assert_eq!(outcome.metrics["operations"], 3252.0, "{model} {route}");
        }
    }
}

#[test]
fn a_failover_takes_as_long_behind_a_service_as_alone() {
    // The outage lasts until the 12 s lease expires. The lease was last renewed up to 3 s before the fault.
    let lease = with(&[]).metrics["outage_ms_longest"];
    assert!((9_000.0..12_500.0).contains(&lease), "{lease} ms");
    let vote = with(&["model.Service.stores.orders.model=Raft()", "faults[0].target=Role(\"leader\")"]);
    assert!(vote.metrics["outage_ms_longest"] < 1_000.0, "{} ms", vote.metrics["outage_ms_longest"]);
}

#[test]
fn what_a_database_cannot_do_is_refused() {
    let reason = |line: &str| {
        load(CHECKOUT, &[line.to_string()]).map(|_| ()).expect_err("an invalid scenario").to_string()
    };
    let route = reason("model.Service.services.shop.steps[1].Call.route=\"update\"");
    assert!(route.contains("\"orders\" is a database; it has read and write"), "{route}");
    let model = reason("model.Service.stores.orders.model=Replication(commit:Synchronous(replicas:9))");
    assert!(model.contains("1 to 2, the nodes besides the primary"), "{model}");
}

/// Wiping all disks of an embedded database must be reported as lost writes, for any protocol. Without the wipe, none
/// are reported.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_shop_hears_of_the_orders_that_its_database_lost() {
    let wipe = "faults=[(when:At(\"20s\"),target:Nodes([\"orders0\",\"orders1\",\"orders2\"]),fault:Crash(Wipe),\
                lasts:Fixed(\"5s\"))]";
    for (nodes, model) in [(3, "Quorum(n:3,r:One,w:One)"), (3, "Raft()"), (4, "Replication()")] {
        let store = format!("model.Service.stores.orders=(nodes:{nodes},model:{model})");
        let cluster = format!("cluster.nodes={}", nodes + 3);
        let lost = |faults: &str| with(&[&store, &cluster, faults]).metrics.get("lost_writes").copied();
        assert_eq!(lost("faults=[]"), Some(0.0), "{model}");
        assert!(lost(wipe).is_some_and(|lost| lost > 100.0), "{model}: {:?}", lost(wipe));
    }
}
