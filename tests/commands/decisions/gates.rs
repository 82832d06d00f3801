//! Tests of `squall compare --gate`: the exit code depends only on the gates, and an invalid gate gives a helpful
//! message.

use crate::common::{code, err, folder, squall};

/// Compares `solo/restart` at the given link latencies, with `gates`.
fn gated(latencies: &str, gates: &[&str], more: &[&str]) -> std::process::Output {
    let vary = format!("network.link.latency={latencies}");
    let mut arguments = vec!["compare", "solo/restart", "--vary", &vary, "--seeds", "6"];
    gates.iter().for_each(|gate| arguments.extend(["--gate", gate]));
    arguments.extend(more);
    squall(&arguments)
}

/// The scenario expects stale reads, but a comparison must still not recommend the read mode that causes them.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_breaks_a_promise_that_another_keeps_is_not_chosen() {
    let ways = "model.Raft.reads=ReadIndex,LeaderLocal";
    let metric = "latency_read_ms_p50";
    let compared =
        squall(&["compare", "raft/local-reads", "--vary", ways, "--seeds", "8", "--metric", metric]);
    let text = String::from_utf8_lossy(&compared.stdout).into_owned();
    assert!(text.contains("but in none of reads=ReadIndex; not recommended"), "{text}");
    assert!(!text.contains("choose reads=LeaderLocal"), "{text}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_exit_code_says_worse() {
    for (latencies, gates, expected) in [
        ("1ms,2ms", &["latency_ms_p50<=+5%"][..], 1),
        ("2ms,1ms", &["latency_ms_p50<=+5%"], 0),
        ("1ms,2ms", &["latency_ms_p50<=+150%"], 0),
        ("1ms,2ms", &["latency_ms_p50<=+1ms"], 1),
        ("1ms,2ms", &["latency_ms_p50<=+150%", "latency_ms_p50<=+1ms"], 1),
        ("2ms,1ms,3ms", &["latency_ms_p50<=+5%"], 1),
        ("2ms,1ms", &["latency_ms_p50<=-10%", "availability>=-1%"], 0),
        // Two identical candidates pass a +0% gate.
        ("1ms,1000us", &["latency_ms_p50<=+0%"], 0),
    ] {
        let output = gated(latencies, gates, &[]);
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(code(&output), expected, "{latencies} {gates:?}: {text} {}", err(&output));
        assert_eq!(text.contains("FAILS"), expected == 1, "{text}");
    }
}

/// Local reads are faster, and stale.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_gate_fails_a_candidate_that_breaks_a_safety_check() {
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/verdicts/cases/laws/raft.ron");
    let gated = |ways: &str, expect: &str| {
        let vary = format!("model.Raft.reads={ways}");
        let checks = "checks=[Linearizable]";
        let gate = "latency_read_ms_p50<=+1s";
        squall(&[
            "compare", scenario, "--vary", &vary, "--seeds", "2", "--gate", gate, "--set", checks, "--set",
            expect,
        ])
    };
    let broken = gated("Log,Local", "expect=Holds");
    let text = String::from_utf8_lossy(&broken.stdout);
    assert!(code(&broken) == 1 && text.contains("linearizable<=+0: reads=Local FAILS"), "{text}");
    assert_eq!(code(&gated("Local,Log", "expect=Holds")), 0, "a repair passes");
    let expected = r#"expect=Violates(check: "linearizable", share: ("0%", "100%"))"#;
    assert_eq!(code(&gated("Log,Local", expected)), 0, "the scenario expects the failure");
}

#[test]
fn what_fails_its_own_checks_may_still_be_better() {
    // Every run of every candidate fails this check, so the exit code without a gate is 1.
    let broken = ["--set", "checks=[Latency(share: \"50%\", below: \"1us\")]", "--set", "expect=Holds"];
    assert_eq!(code(&gated("2ms,1ms", &[], &broken)), 1);
    assert_eq!(code(&gated("2ms,1ms", &["latency_ms_p50<=+5%"], &broken)), 0);
}

/// If the baseline has no successful operations, every candidate passes the gate. If only the candidate has none, it
/// fails the gate.
#[test]
fn whoever_answers_at_all_passes() {
    for (losses, expected, says) in
        [("100%,0%", 0, "and none of the baseline's"), ("0%,100%", 1, "lack the metric")]
    {
        let vary = format!("network.link.loss={losses}");
        let output = squall(&[
            "compare",
            "solo/restart",
            "--vary",
            &vary,
            "--seeds",
            "2",
            "--gate",
            "latency_ms_p99<=+5%",
        ]);
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(code(&output) == expected && text.contains(says), "{losses}: {text} {}", err(&output));
    }
}

#[test]
fn a_document_has_the_gates() {
    let dir = folder("gates");
    let output = gated("1ms,2ms", &["latency_ms_p50<=+5%"], &["--json", "--out", &dir.to_string_lossy()]);
    let found: serde_json::Value = serde_json::from_slice(&output.stdout).expect("a document");
    let kept = std::fs::read(dir.join("compare.json")).expect("the same in a file");
    assert_eq!(serde_json::from_slice::<serde_json::Value>(&kept).expect("a document"), found);
    let gate = &found["gates"][0];
    assert_eq!((gate["passes"].as_bool(), gate["sure"].as_bool()), (Some(false), Some(true)), "{gate}");
    assert!(gate["relative"].as_f64().is_some_and(|share| share > 0.5), "{gate}");
}

#[test]
fn integration_systems_read_the_gates() {
    let file = folder("junit").join("gates.xml");
    let path = file.to_string_lossy().into_owned();
    let output = gated("1ms,2ms", &["latency_ms_p50<=+5%", "availability>=-1%"], &["--junit", &path]);
    assert_eq!(code(&output), 1);
    let text = std::fs::read_to_string(&file).expect("a file");
    assert!(text.contains("<testsuites tests=\"2\" failures=\"1\">"), "{text}");
    assert!(
        text.contains("name=\"latency_ms_p50&lt;=+5%\"><failure message=\"gate latency_ms_p50"),
        "{text}"
    );
    assert_eq!(code(&squall(&["compare", "solo/restart", "--junit", &path])), 2, "it needs gates");
}

#[test]
fn a_bad_gate_is_refused() {
    for (gate, says) in [
        ("latency_ms_p50<=5%", "latency_ms_p50<=+5%"),
        ("latency_ms_p50", "such as p99<=+5%"),
        ("latncy_p50<=+5%", "latency_p50"),
    ] {
        let output = gated("1ms,2ms", &[gate], &[]);
        assert_eq!(code(&output), 2, "{gate}");
        assert!(err(&output).contains(says), "{gate}: {}", err(&output));
    }
    assert!(err(&gated("1ms,1000us", &[], &[])).contains("are the same candidate"));
    let one = squall(&["compare", "solo/restart", "--gate", "latency_ms_p50<=+5%"]);
    assert_eq!(code(&one), 2);
    assert!(err(&one).contains("squall compare BASELINE CANDIDATE"), "{}", err(&one));
}

/// Prints the figures of the book. Without queues, the work's median scales every percentile, so the truth is known.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn gates_rarely_err_on_simulated_systems() {
    let bench = super::Workbench::new("decisions-error-rates");
    let web = "web: {workers: 99, steps: [Call: {to: api}]}";
    let api = "api: {workers: 99, steps: [Work: {LogNormal: {median: 100ms, sigma: 0.2}}]}";
    let graph = |first: &str, second: &str| {
        format!(
            "model: {{Service: {{users: {{calls: [{{to: web}}]}}, services: {{{first}, {second}}}}}}}\n\
             network: {{link: {{latency: 1us}}}}\nload: {{web: 20/s}}\nrun: {{duration: 3s, drain: 2s}}\n"
        )
    };
    bench.write("before.yaml", graph(web, api));
    for (median, wrong) in [("100ms", "fail"), ("105.5ms", "pass")] {
        bench.write("after.yaml", graph(&api.replace("100ms", median), web));
        let verdict = |trial: u32| {
            let seeds = format!("--seeds={trial}000..{trial}020");
            let found =
                bench.json(&["compare", "before.yaml", "after.yaml", "--gate=latency_ms_p99<=+5%", &seeds]);
            found["gates"][0]["verdict"].clone()
        };
        let all = Vec::from_iter((1..=20).map(verdict));
        let count = |verdict: &str| all.iter().filter(|own| *own == verdict).count();
        println!("{median}: {} pass, {} fail, {} undecided", count("pass"), count("fail"), count("unknown"));
        assert_eq!(count(wrong), 0, "{median}");
    }
}
