//! The rule for verdicts: a doubt makes a run unknown, and a campaign needs enough runs without one.

use scenarios::runner::verdicts::rule::{is_enough, too_many_cut_short};
use serde_json::Value;

use super::{assert_says, said, squall};

const SERVICE: &str = "healthy-service.yaml";
const NEVER: &str = r#"(when:On(event:Mark("rejected")),target:One,fault:Pause)"#;
const USELESS: &str = "(when:At(1s),target:One,fault:SlowDisk(factor:10))";

#[track_caller]
fn check(command: &str, expected: (&str, i32)) -> Value {
    let output = squall(&format!("{command} --json"));
    let found = crate::common::json(&output);
    assert_eq!(
        (found["verdict"].as_str(), output.status.code()),
        (Some(expected.0), Some(expected.1)),
        "{command}: {found}"
    );
    found
}

#[test]
fn a_campaign_needs_half_of_its_runs_or_a_hundred() {
    let cases = [
        (0, 0, false),
        (0, 1, false),
        (1, 1, true),
        (1, 3, false),
        (5, 10, true),
        (99, 999, false),
        (100, 999, true),
    ];
    for (tested, runs, expected) in cases {
        assert_eq!(is_enough(tested, runs), expected, "{tested} of {runs}");
    }
}

#[test]
fn a_fault_that_tests_nothing_leaves_every_command_undecided() {
    for command in ["run", "explore --seeds 2", "hunt --runs 1 --by seeds"] {
        check(&format!("{command} {SERVICE} --set load.api=10/s"), ("pass", 0));
        for fault in [NEVER, USELESS] {
            check(&format!("{command} {SERVICE} --set load.api=10/s --set faults+={fault}"), ("unknown", 1));
        }
    }
}

#[test]
fn an_untested_fault_is_named_once_with_a_remedy() {
    for command in ["run", "explore --seeds 2", "replay"] {
        let text = said(&squall(&format!("{command} {SERVICE} --set faults+={NEVER}")));
        assert_eq!(text.matches("faults[1] was never injected").count(), 1, "{command}");
        assert!(text.contains("change the trigger or the target"), "{command}");
    }
}

#[test]
fn a_fault_that_is_left_to_chance_may_miss_a_few_runs() {
    let rare = "(when:At(2s),target:One,fault:Pause,probability:2%)";
    let beside = format!("{SERVICE} --set load.api=10/s --set faults+={rare}");
    check(&format!("run {beside}"), ("pass", 0));
    check(&format!("explore {beside} --seeds 19"), ("pass", 0));
    check(&format!("explore {beside} --seeds 20"), ("unknown", 1));
    check(&format!("run {SERVICE} --set faults=[{rare}]"), ("unknown", 1));
}

#[test]
fn a_system_that_ignores_its_clock_passes_the_test_of_a_wrong_one() {
    check(&format!("run {SERVICE} --set faults+=(when:At(1s),target:All,fault:ClockBack(1s))"), ("pass", 0));
}

/// A share of 95% needs 20 operations. The number in 8 s has a Poisson distribution, with a mean of 24 or 16.
#[test]
fn a_campaign_passes_if_most_runs_have_evidence() {
    let explore =
        format!("explore {SERVICE} --seeds 30 --set checks=[Available(95%)] --set faults=[] --set load.api");
    for (rate, expected) in [("3/s", ("pass", 0)), ("2/s", ("unknown", 1))] {
        let found = check(&format!("{explore}={rate}"), expected);
        let undecided = found["unknown"].as_array().expect("a list").len();
        assert!((1..30).contains(&undecided), "{rate}: {undecided}");
    }
}

#[test]
fn one_run_at_a_limit_leaves_a_campaign_undecided() {
    let found = check(&format!("explore {SERVICE} --seeds 3 --max-events 700"), ("unknown", 1));
    assert_eq!(found["unknown"].as_array().map(Vec::len), Some(1));
}

#[test]
fn a_scenario_without_checks_only_measures() {
    for command in ["run", "explore --seeds 2"] {
        check(&format!("{command} {SERVICE} --set checks=[]"), ("unknown", 0));
    }
}

#[test]
fn a_verdict_must_hold_at_both_ends_of_a_range() {
    let run = "run unknown-workers.yaml";
    assert_says(run, 1, "but with stock.workers=4:");
    check("explore unknown-workers.yaml --seeds 2", ("unknown", 1));
    check(&format!("{run} --set load.stock=30/s --set checks=[Available(95%)]"), ("pass", 0));
    check(&format!("{run} --set stock.workers=10"), ("pass", 0));
    check(&format!("{run} --set stock.workers=4"), ("fail", 1));
}

#[test]
fn a_load_that_was_never_measured_gives_no_pass() {
    let unknown = format!("run {SERVICE} --set model.Service.services.api.capacity=Unknown(recorded_load");
    for window in ["None", "100ms", "60s"] {
        let window = format!("--set model.Service.window={window}");
        assert_says(&format!("{unknown}:1/s) {window}"), 1, "past the recorded load");
        check(&format!("{unknown}:50/s) {window}"), ("pass", 0));
    }
}

#[test]
fn a_fault_after_the_last_operation_tests_no_availability() {
    let run = format!("run {SERVICE} --set checks=[Available(90%)] --set faults[0].fault=Crash(KeepAll)");
    assert_says(&format!("{run} --set load.api=(rate:100/s,stop:900ms)"), 1, "no operation came after it");
}

#[test]
fn the_latency_of_a_few_successes_is_no_pass() {
    let run = format!("run {SERVICE} --set faults=[] --set checks=[Latency(share:90%,below:1s)]");
    let failing = |share| format!("{run} --set model.Service.services.api.steps=[Fail({share})]");
    check(&failing("2%"), ("pass", 0));
    check(&failing("30%"), ("unknown", 1));
    check(&format!("{} --set checks+=Count(\"rejected\",0,0)", failing("30%")), ("unknown", 1));
    check(&format!("{} --set checks+=Available(50%)", failing("30%")), ("pass", 0));
}

#[test]
fn a_mark_excuses_only_rejections() {
    let run = "run service/rate-limit-leaky-bucket --set run.duration=20s \
               --set checks=[Latency(share:50%,below:3s),Reaches(\"limited\")]";
    check(run, ("pass", 0));
    let crash = r#"faults=[(when:At(12s),target:Group("front"),fault:Crash(KeepAll))]"#;
    assert_says(&format!("{run} --set {crash}"), 1, "too many operations without a result");
}

/// A read that times out has failed for certain, and a write has an unknown outcome.
#[test]
fn a_timeout_may_be_beyond_any_latency() {
    let run = "run raft/leader-crash --set faults=[] --set checks=[Latency(share:99%,below:50ms)] \
               --set clients[0].retry=(timeout:200ms,attempts:1) --set clients[0].workload.operations=[(Read,1)]";
    check(run, ("pass", 0));
    assert_says(&format!("{run} --set network.link.loss=1.5%"), 1, "too many operations without a result");
}

#[test]
fn a_lost_reply_is_no_operation_after_a_fault() {
    let run = "run raft/leader-crash --set checks=[Available(50%)] --set clients[0].stop=3s --set network.link.loss=5% \
               --set clients[0].retry=(timeout:200ms,attempts:1) --set faults=[(when:At(4s),target:All,fault:Crash(KeepAll))]";
    assert_says(run, 1, "no operation came after it");
}

#[test]
fn a_lock_needs_a_second_contender() {
    let run = "run lock/put-without-compare --set expect=Holds --set clients[0].count=1";
    assert_says(run, 1, "nobody competed for the lock");
}

#[test]
fn a_hunt_needs_half_of_its_runs_to_end() {
    assert_eq!([50, 51].map(|cut_short| too_many_cut_short(cut_short, 100).is_some()), [false, true]);
    let hunt = format!("hunt {SERVICE} --set load.api=10/s --by seeds --runs 400 --max-events");
    assert_says(&format!("{hunt} 193"), 1, "runs short; raise");
    let untested =
        format!("hunt {SERVICE} --set load.api=10/s --by seeds --runs 20 --set faults+={NEVER} --max-events");
    assert_says(&format!("{untested} 220"), 1, "faults[1] was never injected");
}

#[test]
fn a_deadlock_at_the_tight_end_of_a_range_withdraws_a_pass() {
    assert_says("run unknown-deadlock.yaml", 1, "but with web.workers=1: requests wait in a cycle");
}

#[test]
fn a_fault_that_is_left_to_chance_needs_no_caveat() {
    for command in ["run", "explore --seeds 2"] {
        let output =
            squall(&format!("{command} {SERVICE} --set faults+=(when:At(2s),fault:Pause,probability:2%)"));
        assert!(output.status.success() && !said(&output).contains("caveat"), "{}", said(&output));
    }
}

#[test]
fn a_trigger_that_is_far_too_rare_is_not_left_to_chance() {
    for rare in ["Randomly(rate:1/h)", "Randomly(rate:1/s),probability:0.001%", "At(2s),probability:0.001%"] {
        let run = format!("run {SERVICE} --set faults+=(when:{rare},fault:Pause)");
        assert_says(&run, 1, "faults[1] was never injected");
    }
}

#[test]
fn writes_of_one_value_test_no_consistency() {
    let run = "run solo/restart --set checks=[Linearizable] --set clients[0].workload.operations=[(Read,1),(Write,1)] \
               --set clients[0].workload.values=Below";
    assert_says(&format!("{run}(1)"), 1, "all writes have the same value");
    check(&format!("{run}(2)"), ("pass", 0));
}

#[test]
fn a_gate_refuses_a_candidate_that_is_not_tested_alike() {
    let compare = format!("compare {SERVICE} --gate availability>=-1% --change");
    assert_says(&format!("{compare} api.workers=2"), 2, "changes nothing");
    assert_says(&format!("{compare} faults=[]"), 2, "fewer faults");
    let one = "[(when:At(1s),fault:Pause,duration:1s)]";
    let vary = format!("compare {SERVICE} --gate availability>=-1% --vary faults=[],{one} --baseline 2");
    assert_says(&vary, 2, "fewer faults");
}

#[test]
fn faults_before_the_load_test_no_availability() {
    let run = format!("run {SERVICE} --set checks=[Available(90%)] --set faults[0].fault=Crash(KeepAll)");
    assert_says(&format!("{run} --set load.api=(rate:20/s,start:2s)"), 1, "ended before the first operation");
}
