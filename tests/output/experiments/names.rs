//! Tests short names, and the caveats about varied settings.

use scenarios::resolve::load;

use super::{document, run, text};
use crate::common::{code, err, folder, out};

#[test]
fn a_short_name_gives_the_scenario_of_its_path() {
    for (scenario, short, long) in [
        ("raft/healthy", "loss=5%", "network.link.loss=5%"),
        ("quorum/r1w1-stale", "r=2", "model.r=Replicas(2)"),
        ("raft/lease-clock-drift", "ppm=-5", "faults[0].fault.ClockDrift.ppm=-5"),
        (
            "raft/healthy",
            "election_timeout.mean=450ms",
            r#"model.election_timeout=Uniform(min:"300ms",max:"600ms")"#,
        ),
    ] {
        let shown = |line: &str| load(scenario, &[line.into()]).unwrap().hash;
        assert_eq!(shown(short), shown(long), "{short}");
    }
    let output = run("run raft/first-election --set loss=5%");
    assert!(err(&output).contains("loss is network.link.loss"), "{}", err(&output));
    assert!(out(&output).contains("network.link.loss=5%"), "{}", out(&output));
}

#[test]
fn an_ambiguous_or_unknown_name_lists_candidates() {
    for (name, candidates) in [
        ("max", ["is ambiguous", "election_timeout", "sync"]),
        ("heartbeet", ["has no setting", "heartbeat", "explain path"]),
        ("jitter", ["has no setting", "clients[0].retry.backoff", "Exponential"]),
    ] {
        let output = run(&format!("sweep raft/retry-storm --vary {name}=1s,2s --metric messages"));
        assert_eq!(code(&output), 2);
        assert!(candidates.iter().all(|part| err(&output).contains(part)), "{}", err(&output));
    }
}

#[test]
fn a_study_says_if_a_setting_is_idle_or_loses_its_randomness() {
    for (vary, expected) in [
        ("model.election_timeout=200ms..400ms:2", Some("not_random")),
        ("election_timeout.mean=200ms..400ms:2", None),
        ("uncertainty=1ms,2ms", Some("without_effect")),
    ] {
        for verb in ["sweep", "compare"] {
            let found =
                document(&format!("{verb} raft/first-election --vary {vary} --metric messages --seeds 2"));
            let mut problems =
                found["caveats"].as_array().unwrap().iter().filter_map(|own| own["problem"].as_str());
            assert_eq!(problems.next_back(), expected, "{verb} {vary}");
        }
    }
}

#[test]
fn a_change_that_would_be_ignored_is_refused() {
    let dir = folder("experiments/ignored");
    let scenario = "model: {Raft: {}}\ncluster: {nodes: 3}\nrun: {duration: 2s}\n\
        network: {topology: {regions: {eu: [], us: []}, within_zone: {latency: 1ms}, rtt: [[eu, us, 40ms]]}}\n";
    std::fs::write(dir.join("s.yaml"), scenario).unwrap();
    let file = dir.join("s.yaml").display().to_string();
    for option in ["--change", "--vary"] {
        let change = if option == "--vary" { "network.link.loss=0%,60%" } else { "network.link.loss=60%" };
        let output = crate::common::squall(&["compare", &file, option, change, "--seeds", "6"]);
        let message = crate::common::err(&output);
        assert!(crate::common::code(&output) == 2 && message.contains("has no effect beside"), "{message}");
    }
}

#[test]
fn words_name_a_metric_and_a_beginning_only_suggests() {
    let found = document("sweep raft/first-election --vary nodes=3,5 --metric elections_started --seeds 1");
    assert_eq!(found["curves"][0]["metric"], "mark_election started");
    let said = err(&run("sweep raft/first-election --vary nodes=3,5 --metric elections_wo"));
    assert!(said.contains("did you mean \"elections_won\""), "{said}");
}

#[test]
fn an_invalid_override_is_reported_before_the_names_that_depend_on_it() {
    let said = err(&run("run raft/healthy --set faults=[(when:At(1s),fault:Crush)] --set target=All"));
    assert!(said.contains("Crush") && !said.contains("no setting"), "{said}");
}

#[test]
fn a_study_of_load_says_if_work_is_free() {
    for (options, is_said) in [
        ("quorum/r1w1-stale --metric latency_ms_p99", true),
        ("quorum/r1w1-stale --metric latency_ms_p99 --set processor.request=1ms", false),
        ("quorum/r1w1-stale --metric stale_share", false),
        ("service/retry-three --metric latency_ms_p99", false),
    ] {
        let printed = text(&format!("sweep {options} --vary rate=2/s,4/s --seeds 1"));
        assert_eq!(
            printed.contains("caveat: cluster.processor: computing takes no time"),
            is_said,
            "{printed}"
        );
    }
}
