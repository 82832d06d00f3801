//! Errors in policies, on loading and during a run.

use squall::sim::Sim;

use super::{graph, reasons};

const API: &str = "instances: 2, workers: 1, steps: [Work: 1ms, Fail: 50%]";

/// Returns the text above the carets of a message.
fn underlined(message: &str) -> String {
    let lines = Vec::from_iter(message.lines());
    let carets = lines.iter().position(|line| line.ends_with('^')).expect(message);
    lines[carets - 1]
        .chars()
        .zip(lines[carets].chars())
        .filter(|pair| pair.1 == '^')
        .map(|pair| pair.0)
        .collect()
}

#[test]
fn an_error_on_loading_has_a_caret_and_the_nearest_name() {
    for (fields, culprit, advice) in [
        ("decide: [retry = attempt > 0 and attemp < 3]", "attemp", r#"did you mean "attempt"?"#),
        ("decide: [retry = 1, wiat = 2]", "wiat", r#"did you mean "wait"?"#),
        ("decide: ['retry = rejected || refused']", "|| refused", "write `or`"),
        ("decide: [attempt = 2, retry = 1]", "attempt", "cannot change"),
        ("decide: [retry = 1], observe: [seen = ok]", "seen", "declare it in `state`"),
        ("decide: [retry == 1]", "retry == 1", "expected an assignment"),
        ("decide: [wait = 1]", "[wait = 1]", "`retry = …`"),
        ("params: {now: 1}, decide: [retry = 1]", "now", "already has a meaning"),
        ("params: {base: soon}, decide: [retry = 1]", "soon", "a duration such as"),
        ("sample: 2, decide: [retry = 1]", "2", "only `balance_by`"),
        ("rust: Mine", "Mine", "the crate that registers it"),
    ] {
        let error =
            graph(&format!("policies: [RetryBy: {{{fields}}}]"), API, "9/s").run(1).unwrap_err().to_string();
        assert!(underlined(&error) == culprit && error.contains(advice), "{error}");
    }
}

#[test]
fn a_balancer_that_would_never_choose_is_refused() {
    let sim = graph("balance_by: {decide: [score = 1]}", API, "9/s");
    for other in
        ["users->api.balancer.algorithm=Random", "services.api.autoscale=(max: 3, rule: OnDemand(idle: 1s))"]
    {
        assert!(sim.clone().set(other).run(1).unwrap_err().to_string().contains("balance_by"), "{other}");
    }
}

#[test]
fn a_bad_value_ends_the_run_with_its_expression_and_inputs() {
    let scaler = r#"services.api.autoscale=(max: 3, interval: 1s, report_interval: 1s,
        rule: ScaleBy(decide: ["replicas = current / queue"]))"#;
    let spins = r#"users->api=[RetryBy(decide: ["retry = 1"]), TokenBucket(rate: 1/s, burst: 1)]"#;
    for (setting, words) in [
        (
            r#"users->api=[RetryBy(decide: ["retry = 1", "wait = -attempt"])]"#,
            "`wait = -attempt` is negative with attempt = 1",
        ),
        (
            r#"users->api.balance_by=(decide: ["score = 1 / picks"])"#,
            "in balance_by: `score = 1 / picks` is undefined with picks = 0",
        ),
        (
            r#"users->api.balance_by=(state: {"x": 0}, decide: ["score = 1"], observe: ["x = log(ok)"])"#,
            "is infinite with ok = 0",
        ),
        (
            r#"services.api.admit_by=(decide: ["admit = 1 / queue > 2"])"#,
            "in admit_by: `admit = 1 / queue > 2`",
        ),
        (r#"services.api.admit_by=(decide: ["admit = 1"], observe: ["hint = 1 / ok"])"#, "`hint = 1 / ok`"),
        (
            r#"users->api=[RetryBy(decide: ["retry = 1", "wait = 1", "wait = wait - 3"])]"#,
            "`decide` ends with wait = -2",
        ),
        (scaler, "with current = 2, queue = 0"),
        (spins, "add a wait"),
        (r#"users->api=[Timeout(1s), RetryBy(decide: ["retry = 1"]), Deadline(margin: 2s)]"#, "add a wait"),
    ] {
        let run = graph("", API, "9/s").set(setting).run(1).unwrap();
        assert!(
            !run.as_expected() && run.verdict() == "unknown" && reasons(&run).contains(words),
            "{words}: {}",
            reasons(&run)
        );
    }
    let client = r#"clients=[(count: 1, load: Open(rate: 9/s), workload: (operations: [(Read, 1)], keys: 1),
        policies: [RetryBy(decide: ["retry = 1 / hint"]), Timeout(1us)])]"#;
    let said = reasons(&Sim::open("solo/restart").set(client).run(1).unwrap());
    assert!(said.contains("a policy of c0 has an error in RetryBy"), "{said}");
}

#[test]
fn no_study_succeeds_despite_an_error() {
    let sim = graph("policies: [RetryBy: {params: {n: 0}, decide: [retry = 1 / n]}]", API, "9/s").seeds(2);
    let swept = sim.sweep(["--vary=params.n=1,0", "--metric=availability"]).unwrap();
    assert!(!swept.as_expected() && swept.caveats().concat().contains("with n = 0"), "{swept:?}");
    assert!(!sim.compare(["--vary=params.n=1,0"]).unwrap().as_expected());
    assert!(sim.capacity(["--healthy"]).unwrap_err().to_string().contains("with n = 0"));
}

#[test]
fn an_error_in_some_seeds_fails_a_gate_and_is_one_caveat() {
    let api = format!("{API}, admit_by: {{decide: [admit = 1 / (random() > 0.01)]}}");
    let found = graph("", &api, "9/s")
        .seeds(12)
        .compare(["--vary=api.queue_capacity=50,60", "--gate=availability>=-1%"])
        .unwrap();
    assert!(found.mean(found.candidates()[0], "availability").is_some(), "some runs are whole");
    assert!(found.conclusions().concat().contains("FAILS"), "{:?}", found.conclusions());
    assert_eq!(found.caveats().iter().filter(|caveat| caveat.contains("admit_by")).count(), 1);
}

#[test]
fn a_run_that_ends_early_within_a_range_is_reported() {
    let compare = |admit: &str| {
        let api = format!(
            "workers: 9, ranges: {{workers: [2, 9]}}, steps: [Work: 1ms], admit_by: {{decide: [admit = {admit}]}}"
        );
        graph("policies: [Retry: {attempts: 99, backoff: {Fixed: 1ms}}]", &api, "9/s")
            .set("run.limits.events=5000")
            .seeds(2)
            .compare(["--change=services.api.steps=[Work(2ms)]"])
    };
    assert!(compare("1 / (workers > 3)").unwrap_err().to_string().contains("with workers = 2"));
    let has_caveat =
        |admit| compare(admit).unwrap().caveats().concat().contains("within the range ended early");
    assert!(has_caveat("workers > 3") && !has_caveat("1"));
}

#[test]
fn a_scaler_reads_no_memory_that_the_service_lacks() {
    let api = "workers: 1, steps: [Work: 1ms], autoscale: {max: 3, rule: {ScaleBy: {decide: [replicas = 3 * memory]}}}";
    let sim = graph("", api, "9/s");
    assert!(sim.run(1).unwrap_err().to_string().contains("requests: (memory"));
    let sim = sim.set("model.Service.services.api.requests=(memory: 256MiB)");
    assert!(sim.run(1).unwrap_err().to_string().contains("requires the memory use"));
    sim.set("model.Service.services.api.memory=(base: 200MiB, per_request: 1MiB)").run(1).unwrap();
}

#[test]
fn the_state_of_peers_counts_towards_the_memory_limit() {
    let stops = |names: usize| {
        let state = Vec::from_iter((0..names).map(|index| format!("v{index}: 0"))).join(", ");
        let policy = format!("{{sample: 1, peer_state: {{{state}}}, decide: [score = 1]}}");
        let sim = Sim::from_text(&format!(
            "model:
  Service:
    services:
      web: {{instances: 60, workers: 9, steps: [Call: {{to: api, balance_by: {policy}}}]}}
      api: {{instances: 200, workers: 1, steps: [Work: 1ms]}}
load: {{web: 1000/s}}
run: {{duration: 10s, limits: {{memory: 2MB}}}}"
        ));
        reasons(&sim.run(1).unwrap()).contains("memory limit")
    };
    assert!(stops(32) && !stops(0));
}

#[test]
fn a_short_name_hides_no_error_of_the_file() {
    let sim = graph("policies: [RetryBy: {params: {most: 3}, decide: [retry = attemp < most]}]", API, "9/s");
    assert_eq!(underlined(&sim.set("most=4").run(1).unwrap_err().to_string()), "attemp");
}

#[test]
fn an_error_that_an_override_has_repaired_hides_no_other() {
    let sim = graph("", "workers: 0, steps: []", "9/s").set("model.Service.services.api.workers=2");
    assert_eq!(underlined(&sim.set("rnu.duration=2s").run(1).unwrap_err().to_string()), "rnu");
}

#[test]
fn a_parameter_that_nothing_reads_is_refused() {
    let of_clients = r#"clients=[(count: 1, load: Open(rate: "5/s"), workload: (operations: [(Read, 1)], keys: 1),
        policies: [RetryBy(params: {"k1": 2, "k2": 3}, decide: ["retry = attempt < k1"]), Timeout(1s)])]"#;
    let policy = |output| format!("{{params: {{k1: 1, k2: 2}}, decide: [{output} = k1]}}");
    for sim in [
        Sim::open("raft/minority-partition").set(of_clients),
        graph(&format!("balance_by: {}", policy("score")), API, "9/s"),
        graph("", &format!("{API}, admit_by: {}", policy("admit")), "9/s"),
    ] {
        let said = sim.run(1).unwrap_err().to_string();
        assert!(
            said.contains("no line of the policy reads the parameter `k2`; did you mean `k1`?"),
            "{said}"
        );
    }
}
