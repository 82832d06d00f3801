//! The inputs, hints and state of policies, against hand calculations.

use squall::sim::Sim;

use super::{assert_metric, graph, text};
use crate::common::{folder, out, squall};

const OBEYS: &str = "policies: [RetryBy: {decide: [retry = rejected, wait = hint]}]";
const OPENS_LATE: &str =
    "workers: 1, steps: [Work: 100ms], admit_by: {decide: [admit = now >= 4, hint = 4.5 - now]}";
const ONCE: &str = "{Replay: [1s]}";

#[test]
fn a_hint_reaches_the_caller_even_through_a_proxy() {
    for call in [OBEYS.into(), format!("sidecar: {{}}, {OBEYS}")] {
        let sim = graph(&call, OPENS_LATE, ONCE);
        assert_metric(&sim, "latency_ms_p50", 3_590.0..=3_610.0);
    }
}

#[test]
fn a_retry_knows_its_call() {
    // The attempts last 0.2 s each, and wait 1 s and 2 s. A false input ends them.
    let call = "policies: [Timeout: 9s, RetryBy: {state: {spent: 0}, observe: [spent = spent + latency], decide: [\
        'retry = timed_out and not (rejected or refused or local or hint) and abs(spent - 0.2 * attempt) < 1e-6', \
        'retry = retry and abs(elapsed + time_left - 9) + abs(now - elapsed - 1) < 1e-6', \
        wait = previous_wait + 1]}, Timeout: 200ms]";
    let sim = graph(call, "workers: 9, steps: [Work: 100ms]", ONCE)
        .set(r#"faults=[(when: At(500ms), target: Group("api"), fault: Pause, duration: 3s)]"#);
    assert_metric(&sim, "latency_ms_p50", 3_490.0..=3_510.0);
    assert_metric(&sim.set("users->api.failures.idempotent=false"), "availability", 0.0..=0.0);
}

#[test]
fn a_server_can_count_its_requests_and_limit_each_caller() {
    // Erlang's loss formula for one place at the load 1.
    let counts =
        "{state: {open: 0}, decide: [admit = open < 1, open = open + admit], observe: [open = open - 1]}";
    let sim = graph("", &format!("workers: 9, steps: [Work: 10ms], admit_by: {counts}"), "100/s");
    assert_metric(&sim, "availability", 0.46..=0.54);
    let quota = r#"services.api.admit_by=(peer_state: {"used": 0}, decide: ["used = used + 1", "admit = used <= 7"])"#;
    let sim = sim.set(quota).set("users.nodes=3");
    assert_metric(&sim, "operations_ok", 21.0..=21.0);
    let restart = r#"faults=[(when: At(5s), target: Group("api"), fault: Restart)]"#;
    assert_metric(&sim.set(restart), "operations_ok", 42.0..=42.0);
}

#[test]
fn a_balancer_learns_from_replies_and_their_hints() {
    let api = "instances: 3, workers: 9, steps: [Work: 1ms], admit_by: {decide: [admit = 1], observe: [hint = latency]}";
    let with = |policy: &str, fault: &str| {
        graph(&format!("balance_by: {{{policy}}}"), api, "{rate: 10/s, arrivals: Even}").set(format!(
            r#"faults=[(when: At(0s), target: Nodes(["api1"]), fault: {fault}, duration: 10s)]"#
        ))
    };
    let avoids = "peer_state: {bad: 0}, observe: [bad = not ok], decide: [score = picks + 999 * bad]";
    assert_metric(&with(avoids, "Errors(100%)"), "operations_failed", 1.0..=1.0);
    let weighs = "decide: [score = picks / (8 if instance == 1 else 1)]";
    assert_metric(&with(weighs, "Errors(100%)"), "availability", 0.19..=0.21);
    let listens = "peer_state: {told: 0}, observe: [told = hint], decide: [score = told]";
    assert_metric(&with(listens, "Slow(factor: 50)"), "latency_ms_p90", 0.9..=1.1);
}

#[test]
fn a_policys_random_numbers_move_no_other_draw() {
    let sim = graph("", "workers: 1, steps: [Work: {Exponential: {mean: 10ms}}]", "20/s");
    let drawing = sim.clone().set(r#"services.api.admit_by=(decide: ["admit = random() + random() > 0"])"#);
    assert_eq!(
        sim.run(1).unwrap().metric("latency_ms_p90"),
        drawing.run(1).unwrap().metric("latency_ms_p90")
    );
}

#[test]
fn a_parameter_varies_by_its_name_and_with_its_unit() {
    let call = "policies: [RetryBy: {params: {pause: 4s}, decide: [retry = 1, wait = pause]}]";
    let found = graph(call, OPENS_LATE, ONCE)
        .seeds(2)
        .sweep(["--vary=pause=4s..6s:3", "--metric=latency_ms_p50"])
        .unwrap();
    let means = found.points().into_iter().map(|point| found.mean(point, "latency_ms_p50").unwrap().round());
    assert_eq!(Vec::from_iter(means), [4_100.0, 5_100.0, 6_100.0]);
}

#[test]
fn a_capsule_has_the_policies_and_a_replay_their_state() {
    let call = "policies: [RetryBy: {state: {told: 0}, decide: [retry = 1, wait = hint, told = hint]}]";
    let scaler = "autoscale: {max: 1, interval: 1s, report_interval: 5s, rule: {ScaleBy: {state: {littles: 0}, \
                  decide: [replicas = 1, littles = rate * latency + busy + errors]}}}";
    let scenario = text(call, &format!("{OPENS_LATE}, {scaler}"), ONCE);
    let dir = folder("policy-state").display().to_string();
    std::fs::create_dir_all(&dir).unwrap();
    std::fs::write(format!("{dir}/mine.yaml"), scenario + "\nchecks: [Latency: {share: 50%, below: 1s}]")
        .unwrap();
    squall(&["run", &format!("{dir}/mine.yaml"), "--out", &format!("{dir}/out")]);
    let shown = out(&squall(&["replay", &format!("{dir}/out"), "--at=8s"]));
    assert!(shown.contains("policy told to api: 3.5") && shown.contains("policy littles: 0.54"), "{shown}");
    assert_eq!(Sim::open(format!("{dir}/out/run.capsule")).run(1).unwrap().verdict(), "fail");
}

#[test]
fn explain_lists_the_inputs() {
    for (name, input) in [("inputs", "queue_time"), ("RetryBy", "previous_wait"), ("balance_by", "same_zone")]
    {
        assert!(out(&squall(&["explain", name])).contains(input), "{name}");
    }
}

#[test]
fn a_background_job_is_no_request_in_flight() {
    let api = "workers: 9, steps: [Work: 1ms], jobs: {sweep: {every: 1s, steps: [Work: 900ms]}}, \
               admit_by: {decide: [admit = in_flight == 0]}";
    assert_metric(&graph("", api, "{rate: 10/s, arrivals: Even}"), "availability", 1.0..=1.0);
}

/// The worker never catches up.
const CONSUMER: &str = "model:
  Service:
    topics: {jobs: {subscriptions: [deliver: {to: worker}]}}
    services:
      api: {workers: 9, steps: [Publish: {to: jobs}]}
      worker: {workers: 1, steps: [Work: 1s]}
load: {api: 10/s}
run: {duration: 10s}";

#[test]
fn a_scaler_waits_for_its_first_lag() {
    let scaler = r#"services.worker.autoscale=(max: 2, interval: 4s, report_interval: 1s, delay: 1s,
        rule: ScaleBy(decide: ["replicas = lag / 0"]))"#;
    let said = super::reasons(&Sim::from_text(CONSUMER).set(scaler).run(1).unwrap());
    assert!(said.contains("lag = ") && !said.contains("lag = 0"), "{said}");
}

#[test]
fn messages_that_bypass_admission_are_a_caveat() {
    let has_caveat = |sim: &Sim| sim.run(1).unwrap().caveats().concat().contains("without admission");
    let sim = Sim::from_text(CONSUMER).set(r#"services.worker.admit_by=(decide: ["admit = 1"])"#);
    assert!(!has_caveat(&sim));
    assert!(has_caveat(&sim.set("topics.jobs.broker=Kafka()")));
}

#[test]
fn one_warning_of_a_graph_hides_no_other() {
    let worker = r#"(workers: 1, steps: [Work(1s)], admit_by: (decide: ["admit = 1"]))"#;
    let sim = Sim::from_text(CONSUMER)
        .set("topics.jobs.broker=Kafka()")
        .set(format!("model.Service.services.worker={worker}"))
        .set(format!(r#"model.Service.services["mailer"]={worker}"#))
        .set(r#"model.Service.topics.jobs.subscriptions+=(deliver: (to: "mailer"))"#);
    let said = sim.run(1).unwrap().caveats().concat();
    assert!(said.contains("worker fetches") && said.contains("mailer fetches"), "{said}");
}

#[test]
fn the_calls_of_an_edge_share_the_balancer_of_an_override() {
    // Only a balancer that sees both calls sends them to different instances.
    let sim = Sim::from_text(
        "model:
  Service:
    services:
      web: {workers: 9, steps: [], routes: {a: [Call: {to: api}], b: [Call: {to: api}]}}
      api: {workers: 1, instances: 2, steps: [Work: 1s]}
load: {web/a: {Replay: [1s]}, web/b: {Replay: [1.1s]}}
run: {duration: 10s}",
    );
    let sim = sim.set(r#"web->api.balance_by=(decide: ["score = 2 * in_flight + instance"])"#);
    assert_metric(&sim, "latency_ms_p99", 1_000.0..=1_050.0);
}

#[test]
fn a_file_of_overrides_can_hold_a_policy() {
    let dir = folder("policy-overrides");
    std::fs::create_dir_all(&dir).unwrap();
    std::fs::write(dir.join("closed"), "services.api.admit_by=(\n  decide: [\"admit = now > 5\"])").unwrap();
    let sim = graph("", "workers: 1, steps: [Work: 1ms]", "{rate: 10/s, arrivals: Even}");
    assert_metric(&sim.set(format!("@{}", dir.join("closed").display())), "availability", 0.48..=0.52);
}
