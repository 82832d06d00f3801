//! Results of models and of `advise` that a specification or arithmetic fixes.

use serde_json::Value;

use super::{assert_says, document, metric};
use crate::common::{code, out, squall};

/// A server discards a write when it rejoins, and must not find it on its disk after its next restart.
#[test]
fn the_default_chain_is_linearizable() {
    assert_eq!(document("run chain-rejoin.yaml")["verdict"], "pass");
}

/// A write that times out reaches only a node that is about to hand its key over.
#[test]
fn a_copy_on_a_former_replica_is_no_divergence() {
    assert_eq!(document("run former-replica.yaml")["verdict"], "pass");
}

#[test]
fn a_flag_selects_other_requests_with_each_seed() {
    let found = document("explore flag.yaml --seeds 200");
    let [mean, error] =
        ["mean", "ci95"].map(|key| found["metrics"]["availability"][key].as_f64().expect(key));
    assert!((mean - 0.95).abs() < error, "{mean} ± {error}");
}

/// 20 messages a second arrive for 60 s, and 5 a second are done.
#[test]
fn messages_that_are_acknowledged_but_not_done_are_backlog() {
    let run = document("run auto-ack.yaml");
    for name in ["backlog", "lag_tasks/worker_max"] {
        assert!((820.0..980.0).contains(&metric(&run, name)), "{name}: {}", metric(&run, name));
    }
}

fn candidate<'a>(advice: &'a Value, label: &str) -> &'a Value {
    let mut candidates = advice["candidates"].as_array().into_iter().flatten();
    candidates
        .find(|candidate| candidate["label"] == label)
        .unwrap_or_else(|| panic!("no {label} in {advice}"))
}

/// A standby is up to 2 s behind 50 writes a second.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn advice_counts_the_writes_that_one_failure_loses() {
    let advice = document("advise three-failures.yaml --seeds 1");
    let lost = candidate(&advice, "standby and witness, 2 nodes")["lost_writes"].as_f64().expect("a number");
    assert!((70.0..130.0).contains(&lost), "{lost}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn advice_calls_a_difference_of_two_milliseconds_a_tie() {
    let advice = document(
        "advise three-failures.yaml --seeds 1 --set nodes=3 --set consistency=Linearizable --set writes=10/s \
         --set survives=[Node] --set downtime=60s",
    );
    assert_eq!(advice["recommended"], "synchronous standby and witness, 2 nodes");
    assert!(
        advice["tied"].as_array().is_some_and(|tied| tied.contains(&"Raft, leader leases, 3 nodes".into()))
    );
}

/// Writes take about 6 ms with a synchronous standby, which wins ties, and 4 ms with Raft.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn advice_without_a_choice_names_the_least_change_that_gives_one() {
    let advise = "advise three-failures.yaml --seeds 1 --set nodes=3 --set consistency=Linearizable --set writes=10/s \
                  --set survives=[Node] --set write_p99=1ms";
    assert_says(advise, 1, "instead of 1ms: choose Raft");
}

/// One of two instances is down for a third of the run.
#[test]
fn a_restart_lasts_for_its_duration_with_or_without_an_unused_proxy() {
    let runs =
        ["", "--set model.Service.proxies={}"].map(|set| document(&format!("run unused-proxy.yaml {set}")));
    let [with, without] = runs.each_ref().map(|run| metric(run, "availability"));
    assert!(with == without && (0.8..0.87).contains(&with), "{with} and {without}");
}

#[test]
fn raft_does_not_fail_when_its_leader_is_cut_off_in_the_first_lesson() {
    let link = r#"#scenario=lesson/raft-election&requests=1.1s n0 write&faults=(id:0,when:At("1.1s"),fault:Partition(shape:Groups([["n0","n1"],["n2","n3","n4","c0"]])))&changes=End(fault:0,at:"2.5s")"#;
    let output = squall(&["run", link]);
    assert!(code(&output) == 0 && out(&output).contains("PASS"), "{}", out(&output));
}

#[test]
fn a_stale_patroni_primary_loses_writes_unless_it_checks_its_timeline() {
    let run = "run product/patroni-stale-primary";
    assert_says(run, 0, "lost write");
    assert_eq!(document(&format!("{run} --set model.Patroni.stale_primary_check=true"))["verdict"], "pass");
}

/// With this seed, a key's last write comes just after the partition begins.
#[test]
fn the_deadline_of_a_sound_scenario_outlasts_its_partition() {
    assert_eq!(document("run crdt/registers --seed 1798604112001680")["verdict"], "pass");
}

#[test]
fn a_raft_candidate_wins_only_when_its_term_is_on_disk() {
    assert_says("explore term-not-on-disk.yaml --seeds 30 --set run.recovery=1s", 0, "30 runs, 0 failed");
}
