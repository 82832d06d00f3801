//! A study decides, or exits with 1 and says why it cannot.

use serde_json::Value;

use super::{Workbench, assert_heading, assert_says, compare};
use crate::common::{code, err, json};

const P99: &str = "--gate=latency_ms_p99<=+5%";
const AVAILABLE: &str = "--gate=availability>=-1%";
const NEVER: &str =
    r#"--set=faults=[(when: On(event: Mark("rejected")), target: Group("web"), fault: Pause)]"#;

/// Writes a graph whose runs have about 20 operations.
fn small(name: &str) -> Workbench {
    let bench = Workbench::new(&format!("unknown-{name}"));
    bench.write(
        "model.yaml",
        "model: {Service: {users: {calls: [{to: web, policies: [Timeout: 1s]}]}, \
         services: {web: {workers: 9, steps: [Work: {Exponential: {mean: 20ms}}, Fail: 0%]}}}}\n\
         load: {web: 10/s}\nrun: {duration: 2s, drain: 2s}\n",
    );
    bench
}

fn ask(bench: &Workbench, command: &str, more: &[&str]) -> (i32, Value) {
    let output = bench.squall(&[&[command, "model.yaml", "--json"], more].concat());
    assert!(code(&output) < 2, "{more:?}: {}", err(&output));
    (code(&output), json(&output))
}

fn gate(found: &Value) -> (&str, u64) {
    let gate = &found["gates"][0];
    (gate["verdict"].as_str().unwrap(), gate["worlds"].as_u64().unwrap())
}

#[test]
fn a_gate_within_the_noise_is_undecided_however_it_runs() {
    let bench = small("noise");
    // Another user node shifts the random streams of the service.
    let twin = ["--change=model.Service.users.nodes=2", "--gate=latency_ms_p99<=+1%", "--seeds-max=60"];
    let (exit, found) = compare(&bench, &[&twin[..], &["--jobs=1", "--junit=gates.xml"]].concat());
    assert_eq!((exit, gate(&found)), (1, ("unknown", 60)));
    assert_says(&found, "is UNDECIDED");
    let command = ask(&bench, "compare", &[&twin[..], &["--seeds=8"]].concat()).1["command"].to_string();
    assert!(command.contains("--seeds-max 60") && command.contains("--gate"), "{command}");
    assert_heading(&bench, "Undecided: after neither passes nor fails");
    assert!(bench.read("gates.xml").contains("Use --seeds-max 600"));
    for _ in ["store", "resume"] {
        assert_eq!(compare(&bench, &[&twin[..], &["--jobs=3", "--out=out"]].concat()).1, found);
    }
}

#[test]
fn a_gate_adds_the_seeds_that_it_needs() {
    let bench = small("seeds");
    bench.write("copy.yaml", bench.read("model.yaml"));
    for (change, expected) in [
        ("copy.yaml", (0, ("pass", 8))),
        ("--change=web.workers=10", (0, ("pass", 60))),
        ("--change=network.link.latency=50ms", (1, ("fail", 8))),
    ] {
        let (exit, found) = compare(&bench, &[change, P99]);
        assert_eq!((exit, gate(&found)), expected, "{change}");
    }
    // The first two seeds do not have this loss.
    let rare = r#"--change=faults=[(when: At(0s), target: Group("web"), fault: Pause, probability: 20%)]"#;
    let (exit, found) = ask(&bench, "compare", &[rare, AVAILABLE, "--seeds=2"]);
    assert_eq!((exit, gate(&found).0), (1, "fail"));
}

#[test]
fn a_bound_counts_beside_a_gate_and_for_the_changed_candidate() {
    let bench = small("bounds");
    let worse = ["--change=fail=30%", "--require=availability>=99%", "--metric=availability"];
    assert_eq!(compare(&bench, &worse).0, 1);
    assert_eq!(compare(&bench, &[&worse[..], &["--gate=availability>=-90%"]].concat()).0, 1);
    let (exit, found) = compare(&bench, &[&worse[..], &["--baseline=after"]].concat());
    assert_eq!((exit, &found["worlds"]), (1, &20.into()));
}

#[test]
fn a_sweep_recommends_only_a_point_that_surely_meets_its_bounds() {
    let bench = small("sweep");
    let sweep = |more: &[&str]| ask(&bench, "sweep", &[&["--vary=fail=10%,50%", "--seeds=1"], more].concat());
    // The mean of the first seed is 100%, and the true one is 90%.
    let (exit, found) = sweep(&["--maximize=availability", "--require=availability>=97%"]);
    assert_eq!((exit, &found["best"]), (1, &Value::Null));
    assert_eq!(sweep(&["--maximize=availability", "--require=availability>=70%"]).0, 0);
    assert_eq!(sweep(&["--metric=availability", "--require=availability>=97%"]).0, 1);
}

#[test]
fn a_bound_that_decides_nothing_is_refused() {
    let bench = small("refused");
    for (line, says) in [
        ("compare --change=fail=30% --gate=availability>=-2", "'availability>=-2%'"),
        ("compare --change=fail=30% --gate=throughput>=-100%", "no run can fail"),
        ("compare --change=fail=30% --metric=availability --require=error_rate<5", "'error_rate<5%'"),
        ("compare --change=fail=30% --gate=availability>=-2% --seeds=9 --seeds-max=9", "--seeds-max 60"),
        ("compare --change=fail=30% --seeds-max=500", "--seeds-max requires"),
        ("sweep --vary=fail=0%,9% --metric=availability --require=availability>=99", "no run can meet"),
        ("capacity --require=error_rate_during<5", "no run can fail"),
    ] {
        let output = bench.squall(&Vec::from_iter(line.split(' ').chain(["model.yaml"])));
        assert!(code(&output) == 2 && err(&output).contains(says), "{line}: {}", err(&output));
    }
}

#[test]
fn the_changed_candidate_decides_the_exit_code() {
    let bench = small("cure");
    let broken = ["--set=checks=[Available(80%)]", "--set=fail=50%", "--set=load.web=50/s"];
    for (change, expected) in [("--change=fail=0%", 0), ("--change=fail=45%", 1)] {
        assert_eq!(compare(&bench, &[&broken[..], &[change]].concat()).0, expected, "{change}");
    }
    bench.squall(&[&["run", "model.yaml", "--out=run"], &broken[..]].concat());
    for (more, expected) in [
        (&["--change=fail=0%"][..], 0),
        (&["--change=web.workers=8"], 1),
        (&["--change=fail=45%", AVAILABLE], 1),
    ] {
        let output = bench.squall(&[&["compare", "run/run.capsule", "--seeds=6"], more].concat());
        assert_eq!(code(&output), expected, "{more:?}: {}", err(&output));
    }
}

#[test]
fn a_study_of_nothing_is_unknown() {
    let bench = small("nothing");
    let faster = "--change=network.link.latency=Fixed(1us)";
    for (command, more, says) in [
        ("compare", &[NEVER, faster, AVAILABLE][..], "never injected"),
        ("compare", &[NEVER, faster], "never injected"),
        ("compare", &["--set=fail=100%", faster, AVAILABLE], "no operation succeeded"),
        ("compare", &["--change=web.workers=10"], "the same runs"),
        ("sweep", &["--vary=web.workers=9,10", "--minimize=latency_ms_p99"], "the same runs"),
        ("sweep", &["--vary=fail=0%,9%", "--metric=availability", "--max-events=50"], "cut short"),
    ] {
        let (exit, found) = ask(&bench, command, &[more, &["--seeds=2"]].concat());
        assert!(exit == 1 && found["doubt"].to_string().contains(says), "{more:?}: {found}");
    }
    let (exit, found) = ask(&bench, "compare", &[faster, "--seeds=2"]);
    assert_eq!((exit, &found["caveats"]), (0, &Value::Array(Vec::new())));
}

#[test]
fn a_trigger_without_an_effect_gives_no_region() {
    let bench = small("trigger");
    for (fault, expected) in [("SlowDisk(factor: 50)", (1, "unknown")), ("Pause", (0, "stable"))] {
        let faults =
            format!(r#"--set=faults=[(when: At(1s), target: Group("web"), fault: {fault}, duration: 0.1s)]"#);
        let more = [&faults, "--set=run.recovery=2s", "--load=load.web=10/s", "--seeds=1"];
        let (exit, found) = ask(&bench, "metastable", &more);
        assert_eq!((exit, found["regions"][0]["region"].as_str().unwrap()), expected);
    }
}

#[test]
fn a_baseline_earns_no_pass_for_the_candidate() {
    let bench = small("baseline");
    let model = bench.read("model.yaml");
    bench.write("cut.yaml", model.replace("drain: 2s", "drain: 2s, limits: {events: 40}"));
    bench.write("worse.yaml", model.replace("Fail: 0%", "Fail: 30%"));
    for (line, expected) in [
        ("cut.yaml model.yaml --gate=latency_ms_p99<=+5%", 1),
        ("model.yaml worse.yaml --gate=availability>=-90% --require=availability>=99%", 1),
        ("model.yaml worse.yaml --gate=availability>=-1% --set=fail=0%", 2),
        ("model.yaml ./model.yaml --gate=availability>=-1%", 2),
    ] {
        let output =
            bench.squall(&Vec::from_iter(["compare", "--seeds=8"].into_iter().chain(line.split(' '))));
        assert_eq!(code(&output), expected, "{line}: {}", err(&output));
    }
}

#[test]
fn a_point_that_meets_its_bounds_must_pass_its_checks() {
    let bench = small("checks");
    let common = ["--set=checks=[Available(80%)]", "--set=load.web=60/s", "--metric=messages", "--seeds=1"];
    for (vary, says) in [
        // The first seed passes, and one of the added seeds fails.
        ("--vary=fail=15%,16%", "but its run with seed"),
        ("--vary=fail=50%,60%", "every point that meets the bounds"),
    ] {
        let (exit, found) = ask(&bench, "sweep", &[&common[..], &[vary, "--require=messages<9999"]].concat());
        assert_eq!(exit, 1, "{vary}");
        assert_says(&found, says);
    }
}

#[test]
fn a_winner_needs_its_own_evidence() {
    let bench = small("winner");
    for (command, goal) in [("sweep", "--minimize=messages"), ("compare", "--metric=least:messages")] {
        let more = ["--set=checks=[Available(99%)]", "--vary=load.web=10/s,80/s", "--seeds=12", goal];
        let (exit, found) = ask(&bench, command, &more);
        assert!(exit == 1 && found["doubt"].to_string().contains("rests on only"), "{command}: {found}");
    }
}

#[test]
fn a_search_for_a_trigger_must_be_able_to_find_one() {
    let bench = small("overloaded");
    let fault = r#"--set=faults=[(when: At(1s), target: Group("web"), fault: Pause, duration: 0.1s)]"#;
    let common = [fault, "--set=run.recovery=2s", "--load=load.web=10/s", "--seeds=1"];
    let (exit, found) = ask(&bench, "metastable", &[&common[..], &["--set=fail=50%"]].concat());
    assert_eq!(exit, 1);
    assert_says(&found, "lower the load");
    let reversed = ["metastable", "model.yaml", "--recovered=availability_after<=0.95"];
    let output = bench.squall(&[&reversed[..], &common[..]].concat());
    assert!(code(&output) == 2 && err(&output).contains("'availability_after>=0.95'"), "{}", err(&output));
}

#[test]
fn a_run_that_serves_nothing_breaks_a_bound_on_latency() {
    let bench = small("nothing");
    let often =
        r#"--change=faults=[(when: At(0s), target: Group("web"), fault: Crash(KeepAll), probability: 50%)]"#;
    let bound =
        ["--metric=latency_ms_p99", "--require=latency_ms_p99<900", "--set=run.drain=0s", "--seeds=60"];
    let (exit, found) = ask(&bench, "compare", &[&[often], &bound[..]].concat());
    assert_eq!(
        (exit, &found["verdict"], &found["bounds"][0]["broken"][0]),
        (1, &"fail".into(), &"after".into())
    );
}

#[test]
fn an_open_bound_is_unknown() {
    let bench = small("open");
    let bound = ["--metric=availability", "--require=availability>=90%"];
    let (exit, found) = ask(
        &bench,
        "compare",
        &[&["--change=fail=10%", "--seeds=20", "--seeds-max=60"], &bound[..]].concat(),
    );
    assert_eq!((exit, &found["verdict"]), (1, &"unknown".into()));
    let (exit, found) = ask(&bench, "sweep", &[&["--vary=fail=0%,50%"], &bound[..]].concat());
    assert_eq!((exit, &found["verdict"]), (0, &"pass".into()));
}

#[test]
fn a_point_that_leaves_work_undone_meets_no_bound() {
    let bench = small("undone");
    let overloaded = ["--vary=web.workers=1,2", "--set=load.web=300/s", "--set=run.drain=0s"];
    let patient = "--set=model.Service.users.calls[0].policies=[Timeout(60s)]";
    let bound = ["--metric=latency_ms_p99", "--require=latency_ms_p99<60000", patient];
    assert_eq!(ask(&bench, "sweep", &[&overloaded[..], &bound[..]].concat()).0, 1);
}

#[test]
fn a_stored_run_that_is_no_failure_needs_evidence() {
    let bench = small("stored");
    bench.squall(&["run", "model.yaml", NEVER, "--out=run"]);
    let output =
        bench.squall(&["compare", "run/run.capsule", "--change=web.workers=10", AVAILABLE, "--json"]);
    assert_eq!((code(&output), &json(&output)["verdict"]), (1, &"unknown".into()));
}

#[test]
fn candidates_that_are_all_down_pass_no_gate() {
    let (exit, found) = ask(&small("down"), "compare", &["--set=fail=97%", "--change=web.workers=10", P99]);
    assert_eq!(exit, 1);
    assert!(found.to_string().contains("almost no operation succeeded"), "{found}");
}
