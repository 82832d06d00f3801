//! Nothing passes or wins on the strength of work that it left undone.

use serde_json::json;

use super::{assert_says, document, metric};

const WORKERS: &str = "model.Service.services.api.workers";

/// Two workers serve 20 of 60 requests a second, so the oldest open request has waited for two thirds of the run.
#[test]
fn an_overloaded_service_has_the_availability_of_its_capacity_and_bounds() {
    let run = document("run overloaded-service.yaml");
    let (availability, longest) = (metric(&run, "availability"), metric(&run, "latency_ms_max"));
    assert!((0.3..0.37).contains(&availability), "{availability}");
    assert!((12_500.0..14_200.0).contains(&longest), "{longest}");
    assert_eq!(run["bounds"]["availability"], json!({"min": availability, "max": 1.0}));
    assert_eq!(run["bounds"]["latency_ms_max"], json!({"min": longest, "max": null}));
    assert_eq!(run["caveats"][0]["overload"], true);
}

#[test]
fn a_healthy_service_with_requests_in_flight_stays_available() {
    for seed in 1..=5 {
        let run = document(&format!(
            "run overloaded-service.yaml --seed {seed} --set {WORKERS}=8 --set checks=[Available(100%)]"
        ));
        assert!(metric(&run, "operations_in_flight") > 0.0);
        assert_eq!((metric(&run, "availability"), &run["caveats"]), (1.0, &json!([])));
        assert_eq!(run["verdict"], "pass");
    }
}

#[test]
fn a_metric_check_passes_only_if_it_holds_throughout_the_bounds() {
    let verdict = |check: &str| {
        document(&format!("run overloaded-service.yaml --set checks=[Metric({check})]"))["verdict"].take()
    };
    assert_eq!(verdict(r#""latency_ms_p99",0,1000"#), "fail");
    assert_eq!(verdict(r#""latency_ms_p99",0,19900"#), "unknown");
    assert_eq!(verdict(r#""availability",0.99,1"#), "unknown");
    assert_eq!(verdict(r#""availability",0.2,1"#), "pass");
}

#[test]
fn a_stalled_consumer_misses_its_latency() {
    let run = document("run poisoned-consumer.yaml");
    assert_eq!(run["verdict"], "fail");
    assert!(metric(&run, "done_ms_orders/billing_p99") > 100_000.0);
    assert_eq!(run["caveats"][0]["subscription"], "orders/billing");
}

#[test]
fn an_overloaded_candidate_fails_a_gate() {
    for gate in ["availability>=-0.1%", "latency_ms_p99<=+50%"] {
        let compare = format!("compare overloaded-service.yaml --vary {WORKERS}=8,2 --seeds 6 --gate {gate}");
        assert_says(&compare, 1, "workers=2 FAILS");
    }
}

#[test]
fn among_overloaded_candidates_none_is_chosen() {
    for metrics in ["--all", "--metric latency_ms_p99"] {
        let compare = format!("compare overloaded-service.yaml --vary {WORKERS}=3,4 --seeds 14 {metrics}");
        assert_says(&compare, 0, "Every candidate leaves work unfinished: none is recommended");
    }
}

#[test]
fn the_timeouts_of_one_route_excuse_no_stuck_request_of_another() {
    let run = document("run stuck-route.yaml");
    assert!(metric(&run, "operations_unknown") > 50.0 && metric(&run, "latency_ms_max") > 10_000.0);
    assert_eq!(run["caveats"][0]["kind"], "unfinished_work");
}

/// An instance serves 20 of 100 requests a second.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_sweep_chooses_the_least_capacity_that_keeps_up() {
    let sweep =
        "sweep priced-service.yaml --seeds 3 --minimize cost --vary model.Service.services.api.instances";
    assert_says(
        &format!("{sweep}=3,4,8 --require availability>=99.9%"),
        0,
        "availability>=99.9%: instances=8",
    );
    assert_says(&format!("{sweep}=3,4,8"), 0, "least cost: instances=8");
    assert_says(&format!("{sweep}=3,4,8 --set run.drain=60s"), 0, "least cost: instances=8");
    assert_says(&format!("{sweep}=2,3"), 1, "leave work undone; they are not recommended");
}

#[test]
fn a_ranking_by_latency_shows_failures() {
    let compare = "compare healthy-service.yaml --seeds 5 --metric latency_ms_p50 --set checks=[] \
                   --vary model.Service.services.api.steps=[Work(20ms)],[Fail(20%),Work(1ms)]";
    assert_says(compare, 0, "it leaves out failed operations");
}

/// The service handles 100 requests a second.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_load_above_the_capacity_is_not_stable() {
    let metastable = "metastable paused-service.yaml --seeds 2 --load load.api=110/s..130/s:2";
    for drain in ["0s", "120s"] {
        assert_says(
            &format!("{metastable} --set run.drain={drain}"),
            1,
            "overloaded: unhealthy without any trigger — 110/s to 130/s",
        );
    }
}

#[test]
fn a_trigger_without_an_effect_makes_no_system_vulnerable() {
    let slow = "metastable healthy-service.yaml --seeds 1 --set faults[0].fault=Slow(factor:2) --load load.api=4/s,5/s \
                --duration faults[0].duration=1us..2us --recovered availability_after>=0.95";
    assert_says(slow, 1, "load 4/s: unknown the trigger had no effect");
}

#[test]
fn a_trigger_may_state_its_duration_in_the_short_form() {
    let fault = "faults=[(when:At(1s),target:One,fault:Pause,duration:100ms)]";
    assert_says(
        &format!("metastable healthy-service.yaml --seeds 1 --set {fault} --set faults[0].duration=1s"),
        0,
        "stable",
    );
    let fingerprint =
        |set: &str| document(&format!("run solo/restart --set {fault} --set {set}"))["fingerprint"].take();
    assert_eq!(fingerprint("faults[0].duration.Fixed=1s"), fingerprint("faults[0].duration=1s"));
}

/// `api` gets twice its capacity, beside a busy route and a slow one.
#[test]
fn other_routes_hide_no_overload() {
    let run = document("run two-routes.yaml");
    assert!((0.4..0.7).contains(&metric(&run, "availability_of_api")), "{}", run["metrics"]);
    assert_eq!((metric(&run, "availability_of_report"), &run["caveats"][0]["overload"]), (1.0, &json!(true)));
    assert_eq!(metric(&document(&format!("run two-routes.yaml --set {WORKERS}=4")), "availability"), 1.0);
}

#[test]
fn a_run_that_ends_with_most_of_its_work_in_flight_says_so() {
    let slow = format!("--set {WORKERS}=10000 --set model.Service.services.api.steps=[Work(15s)]");
    let run = document(&format!("run overloaded-service.yaml {slow}"));
    assert_eq!(
        (&run["caveats"][0]["kind"], &run["caveats"][0]["overload"]),
        (&json!("unfinished_work"), &json!(false))
    );
}

#[test]
fn a_slow_route_that_starts_late_is_no_overload() {
    let late = |workers: u32| {
        let set = format!("--set {WORKERS}=4 --set model.Service.services.report.workers={workers}");
        let load =
            "--set load.report=(rate:10/s,start:45s) --set run.drain=1000s --set checks=[Available(100%)]";
        document(&format!("run two-routes.yaml {set} {load}"))["caveats"].take()
    };
    assert_eq!(late(1_000), json!([]));
    assert_eq!(late(10)[0]["overload"], true);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn closed_loop_clients_that_hang_prove_no_availability() {
    let run = document("run closed-loop.yaml");
    assert!(metric(&run, "availability") > 0.99);
    assert_eq!((&run["verdict"], &run["caveats"][0]["kind"]), (&json!("unknown"), &json!("clients_blocked")));
    assert_eq!(document("run closed-loop.yaml --set faults=[]")["verdict"], "pass");
    let compare =
        "compare closed-loop.yaml --seeds 6 --vary faults[0].probability=0%,100% --gate availability>=-1%";
    assert_says(compare, 1, "probability=100%: leaves work unfinished");
}

#[test]
fn a_stuck_request_of_an_open_loop_blocks_no_closed_loop_client() {
    let run = document(
        "run stuck-route.yaml --set load.busy=(pattern:Closed(think:10ms),count:2) --set checks=[Available(99%)]",
    );
    assert_eq!((&run["verdict"], &run["caveats"][0]["kind"]), (&json!("pass"), &json!("unfinished_work")));
}

#[test]
fn messages_that_no_broker_took_are_not_stuck() {
    let run = document("run failed-publishes.yaml");
    assert!(metric(&run, "done_ms_orders/mail_p99") < 1_000.0, "{}", run["caveats"]);
}

#[test]
fn messages_that_a_topic_loses_in_a_crash_stay_unfinished() {
    let run = document(
        r#"run paused-consumer.yaml --set faults+=(when:At(59.9s),target:Group("orders"),fault:Crash(KeepAll))"#,
    );
    assert_eq!(
        (&run["verdict"], &run["caveats"][0]["subscription"]),
        (&json!("unknown"), &json!("orders/mail"))
    );
}

#[test]
fn a_ranking_by_delivery_time_shows_dead_letters() {
    let compare = "compare paused-consumer.yaml --seeds 3 --metric done_ms_orders/mail_p99 --set checks=[] --set faults=[] \
                   --set model.Service.topics.orders.subscriptions[0].attempts=1 \
                   --vary model.Service.services.mail.steps=[Work(5ms)],[Fail(90%),Work(1ms)]";
    assert_says(compare, 0, "it leaves out dead letters");
}
