//! Generates the faults for a random scenario. The model is expected to survive all of them.

use std::fmt::Write;

use super::Draw;

/// Returns a random fault list in RON, drawn from all kinds of fault. Every parameter is drawn even if its fault is not
/// used.
pub(super) fn faults(draw: &mut Draw, family: &str, drift_ppm_max: Option<u64>) -> String {
    let mut text = String::new();
    for kind in &kinds(draw, drift_ppm_max) {
        let wanted = draw.chance(0.2);
        let rate = draw.one(&["0.3/s", "0.7/s", "2/s"]);
        let targets: &[&str] = match family {
            "groups" => &[
                "OneOf([\"n\", \"billing\"])",
                "Group(\"billing\")",
                "Role(\"leader\")",
                "OneOf([\"billing\"])",
                "Role(\"controller\")",
            ],
            "log" | "events" => &["One", "One", "Role(\"leader\")", "All", "Role(\"controller\")"],
            "raft" | "lock" | "paxos" | "zab" | "queue" | "tx" => {
                &["One", "One", "Minority", "All", "Role(\"leader\")"]
            }
            "chain" => &["One", "Role(\"head\")", "Role(\"middle\")", "All", "Role(\"tail\")"],
            "replication" | "pbft" => &["One", "One", "Minority", "All", "Role(\"primary\")"],
            _ => &["One", "One", "Minority", "All"],
        };
        let target = draw.one(targets);
        let lasts = draw.one(&["100ms", "500ms", "2s", "20s"]);
        if wanted {
            writeln!(
                text,
                "        (when: Randomly(rate: \"{rate}\"), target: {target}, fault: {kind}, lasts: Some(Uniform(min: \"1ms\", max: \"{lasts}\"))),"
            )
            .expect("a string");
        }
    }
    text
}

/// Returns every kind of fault in RON, with random parameters.
pub(super) fn kinds(draw: &mut Draw, drift_ppm_max: Option<u64>) -> Vec<String> {
    let drift = drift_ppm_max.unwrap_or(1_000_000);
    let (slow, lost, twice) = (draw.between(2, 100), draw.between(5, 90), draw.between(10, 90));
    let (late, jump) = (draw.between(5, 500), draw.between(1, 20_000));
    vec![
        "Crash(LoseUnsynced)".to_string(),
        "Crash(KeepAll)".into(),
        "Crash(Torn)".into(),
        "Restart".into(),
        "Pause".into(),
        format!("Slow(factor: {slow}, extra: \"1ms\")"),
        "Partition(shape: Isolate)".into(),
        "Partition(shape: Isolate, clients: true)".into(),
        "Partition(shape: Shatter)".into(),
        "Partition(shape: Halves)".into(),
        "Partition(shape: Minority)".into(),
        "Partition(shape: Bridge)".into(),
        "Partition(shape: MajoritiesRing)".into(),
        "Partition(shape: Outbound)".into(),
        "Partition(shape: Inbound)".into(),
        "Partition(shape: Clients)".into(),
        format!("Loss(\"{lost}%\")"),
        format!("Delay(Uniform(min: \"1ms\", max: \"{late}ms\"))"),
        format!("Duplicate(\"{twice}%\")"),
        format!("Reorder(share: \"{twice}%\", by: \"{late}ms\")"),
        "Bandwidth(\"25KB/s\")".into(),
        format!("ClockForward(\"{jump}ms\")"),
        format!("ClockBack(\"{jump}ms\")"),
        format!("ClockDrift(ppm: -{drift})"),
        format!("ClockDrift(ppm: {})", drift / 2),
        format!("SlowDisk(factor: {slow})"),
        "SyncFails(\"10%\")".into(),
        "BurstLoss((to_bad: \"5%\", to_good: \"20%\", loss_bad: \"90%\"))".into(),
        format!("Corrupt(\"{lost}%\")"),
        "Buggify(\"20%\")".into(),
    ]
}
