//! One rule judges entry points, degraded replies and waits in comparisons, gates, pages and sweeps.

use super::{Workbench, assert_heading, assert_says, assert_within, compare, graph, with_fallback};
use crate::common::{err, out};

const BROWSING_HEALS: &str = "--change=services.web.routes.browse=[Work(20ms)]";
const BUYING_BREAKS: &str = "--change=services.web.routes.buy=[Fail(100%)]";

fn shop(name: &str) -> Workbench {
    let web =
        "web: {workers: 50, steps: [], routes: {browse: [{Work: 20ms}, {Fail: 6%}], buy: [{Work: 20ms}]}}";
    graph(name, web, "web/browse: 20/s, web/buy: 0.3/s")
}

fn calling(name: &str, policies: &str, step: &str) -> Workbench {
    let web = format!("web: {{workers: 99, steps: [{{Call: {{to: api, policies: {policies}}}}}]}}");
    graph(name, &format!("{web}, api: {{workers: 99, steps: [{step}]}}"), "web: 10/s")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_broken_entry_point_outweighs_a_better_total() {
    let bench = shop("entry");
    let ask = |more: &[&str]| {
        compare(&bench, &[&[BROWSING_HEALS, BUYING_BREAKS, "--metric=availability"], more].concat())
    };
    let (code, found) = ask(&[]);
    assert_eq!((code, &found["metrics"]["availability"]["best"]), (0, &"before".into()));
    assert_says(&found, "after lowers availability_of_web/buy from 100% to 0%");
    assert_heading(&bench, "Regression: after is worse in availability_of_web/buy");
    assert_says(&ask(&["--require=availability>=97%"]).1, "no recommendation within the bounds");
    for gate in ["availability>=-1%", "error_rate<=+0.01", "throughput_per_s>=-1%", "latency_ms_p99<=+9%"] {
        let (code, found) = ask(&[&format!("--gate={gate}"), "--gate=availability_of_web/browse>=-1%"]);
        assert!(code == 1 && found["gates"][0]["passes"] == true, "{gate}: {found}");
        assert_heading(&bench, "Fails: after breaks the gate availability_of_web/buy>=");
    }
    assert_eq!(compare(&bench, &[BROWSING_HEALS, "--gate=availability>=-1%"]).0, 0);
}

#[test]
fn a_slow_entry_point_is_named_and_gated() {
    let bench = shop("slow-entry");
    let (code, found) =
        compare(&bench, &["--change=services.web.routes.buy=[Work(4s)]", "--gate=latency_ms_p50<=+5%"]);
    assert_says(&found, "after raises wait_of_web/buy_p50");
    assert_eq!((code, &found["gates"][1]["gate"]), (1, &"wait_of_web/buy_p50<=+5%".into()));
}

#[test]
fn neither_a_fallback_nor_an_error_wins_by_its_speed() {
    for (policies, index, metric) in
        [("[Fallback, {Timeout: 2s}]", 1, "full_availability"), ("[{Timeout: 2s}]", 0, "availability")]
    {
        let bench = calling(metric, policies, "{Work: {Exponential: {mean: 100ms}}}");
        let vary = format!("--vary=web->api.policies[{index}].Timeout=2s,100ms");
        let (code, found) = compare(&bench, &[&vary, "--gate=latency_ms_p99<=+5%"]);
        assert_eq!((code, &found["metrics"]["latency_ms_p99"]["best"]), (1, &found["baseline"]));
        assert_says(&found, &format!("only looks better: its {metric} "));
        // The timeout ends the share 1/e of the calls.
        assert_within(&found["gates"][1]["difference"], -0.40..=-0.34);
        for (more, best) in [("--halving".into(), "=2s"), (format!("--require={metric}>=50%"), "=100ms")] {
            let sweep =
                bench.json(&["sweep", "model.yaml", &vary, "--minimize=latency_ms_p99", "--seeds=4", &more]);
            assert!(sweep["best"].as_str().unwrap().ends_with(best), "{more}: {sweep}");
        }
    }
}

#[test]
fn a_user_who_timed_out_has_waited() {
    let bench = calling("waits", "[{Timeout: 3s}]", "{Wait: {Mixture: [[95, 200ms], [5, 20s]]}}");
    let retry = "--change=web->api=[Retry((attempts: 4)), Timeout(500ms)]";
    let (_, found) = compare(&bench, &[retry, "--metric=latency_ms_p99"]);
    assert_says(&found, "after lowers wait_ms_p99 from 3.0 s to 7");
    assert_heading(&bench, "No regression found");
    assert!(bench.read("page.md").contains("No bad days were tried"));
    assert!(out(&bench.squall(&["compare", "model.yaml", retry, "--seeds=1"])).contains("none were tried"));
    // A history has no time for an operation that its client gave up.
    let (_, found) = compare(&bench, &["--vary=clients[0].retry.timeout=1s,2s", "--metric=wait_ms_p99"]);
    assert_within(&found["metrics"]["wait_ms_p99"]["pairs"][0]["difference"], 1000.0..=1000.0);
}

#[test]
fn fewer_errors_excuse_only_as_many_slow_replies() {
    let bench = calling("excuse", "[]", "{Fail: 2%}");
    for (share, is_worse) in [("1.5%", false), ("7%", true)] {
        let change = format!("--change=services.api.steps=[Maybe({share}, [Wait(3s)])]");
        compare(&bench, &[&change, "--set=load.web=50/s"]);
        assert_eq!(bench.read("page.md").contains("worse: 3.0 s"), is_worse, "{}", bench.read("page.md"));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_gate_counts_fallbacks_across_a_range() {
    let bench = with_fallback("range", "workers: 99, ranges: {workers: [4, 99]}");
    let (code, found) =
        compare(&bench, &["--change=services.api.steps=[Work(100ms)]", "--gate=availability>=-1%"]);
    assert_says(&found, "after passes with api.workers at 5, but not at 4");
    assert_eq!(code, 1);
}

#[test]
fn a_check_cannot_read_the_metric_of_a_study() {
    let run = shop("check").squall(&["run", "model.yaml", r#"--set=checks=[Metric("wait_ms_p99", 0, 1)]"#]);
    assert!(err(&run).contains("use the check `Objective`"), "{}", err(&run));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_dearer_candidate_with_a_worse_mean_gains_nothing() {
    let found = Workbench::new("decisions-dearer").json(&["compare", "compare/canary-or-blue-green"]);
    assert_says(&found, "outage_ms_longest: choose canary; rolling costs more and gains nothing");
}

#[test]
fn a_candidate_that_wins_by_its_checks_is_not_called_the_best_in_every_metric() {
    let web = "web: {workers: 200, steps: [{Call: {to: stock}}]}";
    let stock = "stock: {instances: 2, workers: 2, steps: [{Work: {Exponential: {mean: 50ms}}}]}";
    let bench = graph("wins-by-checks", &format!("{web}, {stock}"), "web: 20/s");
    let (_, found) = compare(
        &bench,
        &[
            "--set=checks=[Metric(\"latency_ms_p50\", 100.0, 9000.0)]",
            "--vary=stock.steps[0]=Work(10ms),Work(120ms)",
            "--metric=latency_ms_p50,latency_ms_p99",
        ],
    );
    assert_says(
        &found,
        "among those that may be recommended; in latency_ms_p50, better candidates fail their checks",
    );
}
