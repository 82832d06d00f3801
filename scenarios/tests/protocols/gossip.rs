//! Tests the settings of epidemic protocols. The root's `tests/figures/gossip.rs` tests their results.

/// Contradictory or ineffective settings are rejected with the field name and a reason.
#[test]
fn contradictions_are_refused() {
    let table: [(&str, &[&str], &str, &str); 17] = [
        ("detector/chen", &["model.Detectors.interval=\"2s\""], "detector.NfdS.interval", "must know that"),
        (
            "detector/phi-accrual",
            &["model.Detectors.detector.Phi.window=0"],
            "detector.Phi.window",
            "at least 1",
        ),
        (
            "gossip/rumor-variants",
            &["network.link.latency=Fixed(\"3s\")"],
            "Rumor.schedule",
            "network.link.latency",
        ),
        ("gossip/demers-table-3", &["network.link.latency=Fixed(\"400ms\")"], "Rumor.schedule", "3 messages"),
        (
            "gossip/rumor-variants",
            &["model.Rumor.hunts=5"],
            "Rumor.hunt_limit",
            "requires `connection_limit`",
        ),
        ("gossip/rumor-variants", &["model.Rumor.fanout=5000"], "Rumor.fanout", "1 to 999"),
        (
            "gossip/demers-table-1",
            &["model.Rumor.feedback=Blind"],
            "Rumor.stop_rule.Counter.resets",
            "without feedback",
        ),
        (
            "gossip/rumor-variants",
            &["model.Rumor.interest=Coin(k: 0.5)"],
            "Rumor.stop_rule.Coin.k",
            "1 or more",
        ),
        ("gossip/plumtree-repair", &["model.Plumtree.origins=1000"], "Plumtree.origins", "number of nodes"),
        ("gossip/plumtree-repair", &["model.Plumtree.tree.threshold=0"], "tree.threshold", "at least 1"),
        ("gossip/plumtree-repair", &["model.Plumtree.tree.walk_passive=9"], "tree.walk_passive", "at most"),
        ("gossip/plumtree-repair", &["model.Plumtree.until=\"1s\""], "Plumtree.until", "from"),
        (
            "swim/crash-detection",
            &["model.Swim.transmissions=0"],
            "Swim.transmissions",
            "updates never spread",
        ),
        ("swim/crash-detection", &["model.Swim.join=100"], "Swim.join", "fewer"),
        ("gossip/ten-vs-thousand", &["run.stop=All(\"herd\")"], "run.stop", "heard"),
        ("gossip/rumor-variants", &["checks=[Sometimes(\"lost intrest\")]"], "checks[0]", "lost interest"),
        ("gossip/rumor-variants", &["checks=[Metric(\"residu\", 0, 1)]"], "checks[0]", "residue"),
    ];
    for (name, set, path, reason) in table {
        let set: Vec<String> = set.iter().map(|text| (*text).to_string()).collect();
        let error =
            scenarios::resolve::load(name, &set).err().map(|error| error.to_string()).unwrap_or_default();
        assert!(error.contains(path) && error.contains(reason), "{name} {set:?}: {error:?}");
    }
}
