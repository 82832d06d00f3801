//! A test that cannot fail does not pass, and a sound system that is only slow does not fail.

use super::{assert_says, document, metric};

#[test]
fn a_role_is_one_of_its_targets_model_or_the_products_own_word() {
    let availability = |role: &str| {
        metric(
            &document(&format!(r#"run patroni-store.yaml --set faults[0].target=Role("db/{role}")"#)),
            "availability",
        )
    };
    assert!(availability("primary") < 0.2);
    assert_eq!(availability("leader"), availability("primary"));
    assert_eq!(availability("standby"), availability("replica"));
    let other = r#"run patroni-store.yaml --set faults[0].target=Role("db/candidate")"#;
    assert_says(other, 2, r#"no node of "db" has the role "candidate"; there are: primary, replica"#);
}

#[test]
fn a_store_without_a_vocabulary_has_the_roles_of_its_terminology() {
    let pause = |role: &str| {
        format!(r#"run slow-outbox.yaml --set faults=[(when:At(5s),target:Role("db/{role}"),fault:Pause)]"#)
    };
    assert!(metric(&document(&pause("primary")), "availability") < 0.3);
    assert_says(&pause("leader"), 2, "there are: primary");
}

#[test]
fn linearizability_without_a_read_after_a_write_is_unknown() {
    let run = "run solo/restart --set checks=[Linearizable] --set clients[0].workload";
    for workload in ["operations=[(Read,1)]", "keys=1000000000"] {
        assert_says(
            &format!("{run}.{workload}"),
            1,
            "linearizable UNKNOWN no operation could see an update of its key",
        );
    }
    assert_eq!(document(&format!("{run}.keys=2"))["caveats"], serde_json::json!([]));
}

#[test]
fn transactions_whose_reads_all_failed_are_not_judged() {
    assert_says("check failed-reads.edn", 1, "no transaction that reads ended ok");
}

#[test]
fn a_hunt_that_judged_no_run_fails_and_names_a_check_that_decides() {
    let hunt = "hunt no-invariants.yaml --runs 1";
    assert_says(
        hunt,
        1,
        "this hunt has tested nothing: add to `checks` what the system promises; its plain run passes Linearizable",
    );
    assert_eq!(
        document(&format!("{hunt} --set checks=[Linearizable] --by seeds"))["unjudged"],
        serde_json::json!({})
    );
}

#[test]
fn a_check_that_decides_hides_none_that_does_not() {
    let hunt = "hunt no-invariants.yaml --runs 1 --by seeds --set run.recovery=2s --set checks+=";
    assert_says(&format!("{hunt}Recovers(1s)"), 1, "this hunt has tested nothing");
    assert_says(&format!("{hunt}Linearizable"), 0, "invariants has no verdict in any run");
    assert_says("run no-invariants.yaml", 1, "invariants UNKNOWN nothing to check");
}

#[test]
fn a_hunt_without_time_for_a_run_fails() {
    assert_says("hunt healthy-service.yaml --max-time 0s", 1, "no new runs");
}

#[test]
fn a_hunt_judges_recovery() {
    let found = document(
        "hunt healthy-service.yaml --runs 1 --by seeds --set model.Service.services.api.steps=[Work(500ms)]",
    );
    assert_eq!(found["failures"][0]["check"], "recovers", "{found}");
}

/// The hunt's latencies reach the election timeout, so that some of its clusters never keep a leader.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn settings_that_break_a_system_without_any_fault_are_no_failure_to_recover() {
    assert_says("hunt raft/figure-8 --runs 48", 0, "0 kinds of failure");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn slow_recovery_is_no_failure_and_gets_a_verdict() {
    for scenario in ["slow-kafka.yaml", "../../../tools/devtools/src/scoreboard/ordinary/queue.ron"] {
        let found = document(&format!("hunt {scenario} --runs 48"));
        assert_eq!(found["failures"], serde_json::json!([]), "{scenario}");
        let causes = found["unjudged"].as_object().into_iter().flat_map(|causes| causes.values());
        let unjudged: u64 = causes.filter_map(|cause| cause["runs"].as_u64()).sum();
        assert!(unjudged < 12, "{scenario}: {}", found["unjudged"]);
    }
}

#[test]
fn the_lessons_grading_command_rejects_a_link_that_is_no_puzzle() {
    assert!(include_str!("../../book/src/lessons.md").contains("`squall run 'LINK' --puzzle NAME`"));
    assert_says("run #scenario=solo/restart --puzzle puzzle/cap-old-value", 1, "is not puzzle/cap-old-value");
}
