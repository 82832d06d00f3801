//! Tests failure rates and thresholds.

use super::{document, run, suggested, text};
use crate::common::{code, err};

/// Each client waits for one round trip, so the check fails if a link takes more than 10 ms.
const ROUND_TRIP: &str = r#"quorum/r1w1-stale --set run.duration=2s --set nodes=1 --set n=1 --set sync=0 --set expect=Holds
    --set checks=[Metric("latency_ms_p50",0,20)]"#;

#[test]
fn no_failure_in_twenty_runs_is_a_bound() {
    let line = "sweep quorum/r1w1-stale --set run.duration=2s --vary n=1,3 --metric linearizable";
    let printed = text(line);
    assert!(printed.contains("0 of 20 runs (below 17%)") && !printed.contains('±'), "{printed}");
    let upper = document(line)["curves"][0]["lines"][0]["points"][0]["interval"][1].as_f64().unwrap();
    // At the upper end, twenty passes have a probability of 2.5%.
    let all_pass: f64 = [1.0 - upper; 20].iter().product();
    assert!((all_pass - 0.025).abs() < 1e-6, "{upper}");
}

#[test]
fn studies_show_failures_that_the_scenario_expects() {
    for verb in ["sweep", "compare"] {
        let printed = text(&format!(
            "{verb} raft/lease-clock-drift --vary ppm=-800000,0 --metric stale_share --seeds 2"
        ));
        assert!(
            printed.contains("\"linearizable\" fails in 2 of 4 runs, only with ppm=-800000"),
            "{printed}"
        );
        assert!(!printed.contains("had no effect"), "{printed}");
        assert_eq!(document(suggested(&printed, "a failure"))["verdict"], "fail");
    }
}

#[test]
fn a_threshold_brackets_the_true_value() {
    let found = document(&format!("sweep {ROUND_TRIP} --vary link.latency=1ms..50ms --threshold --seeds 2"));
    let threshold = &found["thresholds"][0];
    let [passes, fails] = ["passes", "fails"].map(|side| {
        threshold[side]["value"].as_str().unwrap().trim_end_matches("ms").parse::<f64>().unwrap()
    });
    assert!(passes <= 10.0 && 10.0 < fails && fails < 1.06 * passes, "{threshold}");
    assert_eq!(
        [&threshold["passes"]["failed"], &threshold["passes"]["runs"], &threshold["fails"]["seed"]],
        [0, 2, 1]
    );
    assert_eq!(document(suggested(threshold["command"].as_str().unwrap(), ""))["verdict"], "fail");
}

#[test]
fn a_range_on_one_side_has_no_threshold() {
    for (range, side) in [("1ms..2ms", "fails"), ("30ms..50ms", "passes")] {
        let found =
            document(&format!("sweep {ROUND_TRIP} --vary link.latency={range}:2 --threshold --seeds 2"));
        assert!(found["thresholds"][0][side].is_null());
        assert!(
            found["conclusions"][0].as_str().unwrap().starts_with("no threshold in this range"),
            "{found}"
        );
    }
}

#[test]
fn a_threshold_needs_a_check_and_numbers() {
    for (options, advice) in [
        ("--vary loss=0..5% --threshold availability", "\"linearizable\""),
        ("--vary loss=0..5% --maximize linearizable", "use --minimize"),
        ("--vary loss=0..5% --require linearizable>=99%", "asks for more failures"),
        ("--vary loss=0..5% --pareto most:linearizable,messages", "least:linearizable"),
        ("--vary pre_vote=true,false --threshold", "requires numbers"),
    ] {
        let output = run(&format!("sweep raft/healthy {options}"));
        assert!(code(&output) == 2 && err(&output).contains(advice), "{}", err(&output));
    }
}

#[test]
fn a_run_without_a_verdict_is_no_pass() {
    let printed = text(
        "sweep quorum/r1w1-stale --set run.duration=2s --vary loss=0,100% --metric linearizable --seeds 2",
    );
    assert!(
        printed.contains("\"linearizable\" has no verdict in 2 runs")
            && printed.starts_with("2 of 4 runs have no value")
            && !printed.contains("only with loss=0"),
        "{printed}"
    );
}

#[test]
fn a_check_has_its_rate_in_gates_and_in_scenarios_that_lack_it() {
    let found = document(
        "compare raft/healthy quorum/r1w1-stale --set run.duration=2s --gate linearizable<=+0 --seeds 2",
    );
    assert_eq!(found["gates"][0]["difference"], 1.0, "{found}");
    assert_eq!(found["gates"][0]["passes"], false);
}

#[test]
fn a_search_between_whole_numbers_tries_fractions() {
    let found = document(
        "sweep quorum/r1w1-stale --set run.duration=1s --vary loss=0..1 --threshold live --tolerance 100% --seeds 1",
    );
    assert!(found["thresholds"][0]["fails"]["value"].as_str().unwrap().starts_with("0."), "{found}");
}

#[test]
fn a_value_without_a_verdict_leaves_the_threshold_unknown() {
    for w in [1, 3] {
        let printed = text(&format!(
            "sweep quorum/r1w1-stale --set w={w} --vary loss=0,100% --threshold fresh --seeds 1"
        ));
        assert!(printed.starts_with("the threshold is unknown"), "{printed}");
    }
}

#[test]
fn a_candidate_without_the_metric_leaves_a_gap_in_the_curve() {
    let found = document(
        "compare raft/leader-crash --vary faults[0].probability=0%,99%,100% --metric failover_ms_mean --seeds 2",
    );
    let points = found["curves"][0]["lines"][0]["points"].as_array().unwrap();
    assert_eq!(points.iter().map(|point| &point["value"]).collect::<Vec<_>>(), ["99%", "100%"]);
}

#[test]
fn only_a_size_of_zero_excuses_a_fault_without_effect() {
    let found = document(
        "sweep raft/lease-clock-drift --set ppm=0 --vary faults[0].id=5,6 --metric availability --seeds 1",
    );
    let caveats = found["caveats"].as_array().unwrap();
    assert_eq!(
        caveats.iter().find(|caveat| caveat["kind"] == "fault_without_effect").unwrap()["runs"],
        2,
        "{caveats:?}"
    );
}
