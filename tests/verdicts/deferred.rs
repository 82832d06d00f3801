//! Work that goes on after the reply, or that is given up, is work too.

use serde_json::{Value, json};

use super::{assert_says, document, metric};

/// Returns the name and the share of the work that waits in a growing queue.
#[track_caller]
fn overload(run: &Value) -> (&str, f64) {
    let caveat = &run["caveats"][0];
    assert_eq!(caveat["overload"], true, "{}", run["caveats"]);
    let count = |key: &str| caveat[key].as_f64().expect("a count");
    (caveat["subscription"].as_str().expect("a name"), count("open") / count("total"))
}

#[test]
fn a_growing_queue_behind_the_reply_is_an_overload() {
    let write_back = r#"--set model.services.api.steps=[WriteBack(after:100ms,write:[Call(to:"mail")])]"#;
    for (options, name) in [("", "api/async"), (write_back, "api/write_back")] {
        let run = document(&format!("run slow-mail.yaml {options}"));
        let (work, share) = overload(&run);
        assert!(work == name && (0.6..0.7).contains(&share), "{work}: {share}");
        let healthy = document(&format!("run slow-mail.yaml {options} --set model.services.mail.workers=8"));
        assert_eq!(healthy["caveats"], json!([]));
    }
}

#[test]
fn a_sweep_gives_deferred_work_the_capacity_that_it_needs() {
    let sweep =
        "sweep slow-mail.yaml --seeds 3 --vary model.services.mail.workers=1,2,8 --minimize latency_ms_p99";
    assert_says(sweep, 0, "least latency_ms_p99: workers=8");
}

#[test]
fn an_outbox_that_its_relay_cannot_empty_is_an_overload_and_a_backlog() {
    let run = document("run slow-outbox.yaml");
    let (work, share) = overload(&run);
    assert!(work == "db/outbox" && (0.7..0.85).contains(&share), "{work}: {share}");
    assert!((700.0..900.0).contains(&metric(&run, "backlog")));
    let batch = "model.services.shop.jobs.relay.batch";
    assert_eq!(document(&format!("run slow-outbox.yaml --set {batch}=100"))["caveats"], json!([]));
    let compare = format!(
        "compare slow-outbox.yaml --seeds 6 --vary {batch}=100,10 --gate done_ms_orders/billing_p99<=+5%"
    );
    assert_says(&compare, 1, "batch=10: leaves work unfinished");
}

#[test]
fn a_planned_delay_or_a_batch_is_no_overload() {
    let write_back =
        r#"slow-mail.yaml --set model.services.api.steps=[WriteBack(after:25s,write:[Call(to:"mail")])]"#;
    let relay = "--set model.services.shop.jobs.relay";
    for run in [
        format!("{write_back} --set model.services.mail.workers=8 --set run.drain=30s"),
        format!(
            "slow-outbox.yaml {relay}.batch=1000 {relay}.every=10s --set load.shop.start=8s --set run.duration=30s --set run.drain=5s"
        ),
    ] {
        assert_eq!(document(&format!("run {run}"))["caveats"], json!([]), "{run}");
    }
}

/// About 95 events a second arrive.
#[test]
fn a_read_model_that_falls_behind_is_an_overload() {
    let run =
        |apply: &str| document(&format!("run events/projection-lag --set model.projection.apply={apply}"));
    assert_eq!([overload(&run("100ms")).0, overload(&run("1h")).0], ["projection"; 2]);
    assert_eq!(run("1ms")["caveats"], json!([]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_candidate_that_gives_work_up_passes_no_gate_by_its_speed() {
    let compare = "compare failing-tasks.yaml --seeds 6 --vary model.attempts=10,1 --gate task_ms_p99<=+5%";
    assert_says(compare, 1, "attempts=1: gives up");
    assert_says("run failing-tasks.yaml --set model.attempts=1", 0, "it leaves out lost work");
}

/// `Latest` passes the check only because it skips the old records.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_candidate_is_not_rejected_in_favour_of_one_that_gives_work_up() {
    let compare = "compare late-consumers.yaml --seeds 6 --vary model.groups[0].offset_reset=Earliest,Latest --metric done_ms_g_p99";
    assert_says(compare, 1, "Earliest: 6 of 6 runs had an unexpected result; the first");
    assert_says(compare, 1, "stay with offset_reset=Earliest");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn an_equal_share_of_lost_work_rules_no_candidate_out() {
    let sweep = "sweep failing-tasks.yaml --seeds 3 --set model.attempts=1 --set model.failure_rate=50% --set model.work=1ms \
                 --vary clients[0].load.rate=200/s,2000/s --maximize throughput_per_s";
    assert_says(sweep, 0, ": rate=2000/s ");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_stated_bound_on_the_loss_decides_instead() {
    let sweep = "sweep failing-tasks.yaml --seeds 3 --vary model.attempts=10,1 --minimize task_ms_p99";
    assert_says(sweep, 0, ": attempts=10 ");
    assert_says(&format!("{sweep} --require jobs_lost<=200"), 0, ": attempts=1 ");
}
