//! Tests of the partitioned log: each safety setting must fix the seeds that fail without it.

use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

/// Runs scenario `name` and returns the verdict and detail of `check`.
fn told(check: &str, name: &str, set: &[&str], seed: u64) -> (&'static str, String) {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    let checks = run(&loaded, seed, &RunOptions::default()).checks;
    let found = checks.into_iter().find(|result| result.name == check).expect("the check");
    (found.verdict.word(), found.detail)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_setting_keeps_its_promise_where_logs_break_without_it() {
    let lost_batches = "faults[0].fault=Partition(shape:Inbound,share:\"10%\",only:Some(\"produce\"))";
    let cases: [(&str, &[&str], &str, &str); 7] = [
        ("log/acks-one-loses-writes", &[], "model.PartitionedLog.acks=All", "lost record"),
        ("log/min-isr", &[], "model.PartitionedLog.min_insync_replicas=2", "lost record"),
        ("log/min-isr", &[], "model.PartitionedLog.flush=true", "lost record"),
        ("log/unclean-election", &[], "model.PartitionedLog.unclean_leader_election=false", "lost record"),
        ("log/idempotent-producer", &[], "model.PartitionedLog.idempotence=true", "duplicated record"),
        (
            "log/idempotent-producer",
            &[lost_batches],
            "model.PartitionedLog.idempotence=true",
            "reordered records",
        ),
        ("log/order-per-key", &[], "clients[1].mix.keys=4", "reordered records"),
    ];
    for (name, set, cure, anomaly) in cases {
        for seed in 1..=5 {
            let (word, detail) = told("delivery", name, set, seed);
            assert!(word == "fail" && detail.starts_with(anomaly), "{name}, seed {seed}: {word}: {detail}");
            let cured = told("delivery", name, &[set, &[cure]].concat(), seed);
            assert_eq!(cured.0, "pass", "{name} with {cure}, seed {seed}: {}", cured.1);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn consumers_and_read_models_make_mistakes_that_a_setting_cures() {
    let cases = [
        ("consumed", "log/random-key-loses-order", "partitioner=Key", "reordered effects"),
        ("consumed", "log/rebalance-storm", "groups[0].max_poll_records=100", "late effect"),
        ("consumed", "log/exactly-once-effects", "groups[0].commit=Transaction", "repeated effect"),
        ("consumed", "log/retention-outruns-consumer", "cleanup.Some.retention=2min", "lost effect"),
        ("consumed", "log/zombie-consumer", "groups[0].commit=Transaction", "repeated effect"),
        ("read your writes", "events/projection-lag", "projection.reads=Session", "read your writes"),
    ];
    for (check, name, cure, anomaly) in cases {
        let cure = format!("model.PartitionedLog.{cure}");
        for seed in 1..=3 {
            let (word, detail) = told(check, name, &[], seed);
            assert!(word == "fail" && detail.starts_with(anomaly), "{name}, seed {seed}: {word}: {detail}");
            let cured = told(check, name, &[&cure], seed);
            assert_eq!(cured.0, "pass", "{name} with {cure}, seed {seed}: {}", cured.1);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn brokers_lose_only_what_they_may_remove() {
    let name = "log/retention-outruns-consumer";
    let records =
        "model.PartitionedLog.cleanup.Some=(retention_records:Some(300),segment_records:20,interval:\"1s\")";
    let compaction =
        "model.PartitionedLog.cleanup.Some=(compaction:Some(()),segment_time:\"2s\",interval:\"1s\")";
    for (cleanup, promise, word) in [
        (None, "retention:Some(\"30s\")", "pass"),
        (None, "retention:Some(\"2min\")", "fail"),
        (None, "pipelined:false", "fail"),
        (Some(records), "retention_records:Some(300)", "pass"),
        (Some(records), "retention_records:Some(2000)", "fail"),
        (Some(compaction), "compacted:true", "pass"),
        (Some(compaction), "retention:Some(\"30s\")", "fail"),
    ] {
        let check = format!("checks[1]=Delivery(after:\"2s\",{promise})");
        let set: Vec<&str> = cleanup.into_iter().chain([check.as_str()]).collect();
        let (found, detail) = told("delivery", name, &set, 1);
        assert_eq!(found, word, "{cleanup:?} with {promise}: {detail}");
        assert!(word == "pass" || detail.starts_with("lost record"), "{promise}: {detail}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_state_store_needs_the_latest_event_of_each_key_and_each_deletion() {
    let name = "log/compaction";
    let setting = |field: &str| format!("model.PartitionedLog.{field}");
    // Rebuild the store after the last event.
    let rebuild = setting("projection.Some.rebuild.Some.at=79s");
    let retention = setting("cleanup.Some=(retention:Some(\"10s\"),segment_time:\"2s\",interval:\"1s\")");
    let forgotten = setting("cleanup.Some.compaction.Some.delete_retention=1s");
    for seed in 1..=3 {
        let judged = |check: &str, set: &[&str]| told(check, name, set, seed).0;
        assert_eq!(judged("durable", &["faults=[]", &rebuild]), "pass", "seed {seed}");
        assert_eq!(judged("durable", &["faults=[]", &rebuild, &retention]), "fail", "seed {seed}");
        assert_eq!(judged("converges", &[]), "pass", "seed {seed}");
        assert_eq!(judged("converges", &[&forgotten]), "fail", "seed {seed}");
    }
}
