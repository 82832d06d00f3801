//! A check with little evidence is unknown, and background errors fail no run.

use serde_json::json;

use super::{assert_says, document};

#[test]
fn a_fault_after_which_nothing_is_read_is_unknown() {
    let run = document("run wiped-cluster.yaml");
    let caveat = &run["caveats"][0];
    assert_eq!((&caveat["kind"], &caveat["faults"]), (&json!("no_read_after_fault"), &json!([0])));
    assert_says(
        "explore wiped-cluster.yaml --seeds 2",
        1,
        "no operation read the earlier data after faults[0]",
    );
    assert_eq!(document("run wiped-cluster.yaml --set faults=[]")["caveats"], json!([]));
    assert_eq!(document("run wiped-cluster.yaml --set faults[0].target=One")["caveats"], json!([]));
}

/// The clients overwrite their only key before they read it, on some seeds.
#[test]
fn a_wiped_cluster_never_passes() {
    let runs = (1..=8).map(|seed| {
        document(&format!(
            "run wiped-cluster.yaml --seed {seed} --set faults[0].duration=100ms --set clients[0].workload.keys=1"
        ))
    });
    let (failed, open): (Vec<_>, Vec<_>) = runs.partition(|run| run["verdict"] == "fail");
    assert!(!open.is_empty() && !failed.is_empty());
    for run in open {
        assert_eq!(run["verdict"], "unknown");
        assert_eq!(run["caveats"][0]["kind"], "no_read_after_fault", "seed {}", run["seed"]);
    }
}

#[test]
fn wipes_of_single_nodes_add_up() {
    let wipe = |node| format!(r#"(when:At(3s),target:Nodes(["n{node}"]),fault:Crash(Wipe),duration:100ms)"#);
    let faults = [0, 1, 2].map(wipe).join(",");
    let run = document(&format!(
        "run wiped-cluster.yaml --seed 4 --set faults=[{faults}] --set clients[0].workload.keys=1"
    ));
    assert_eq!(
        (&run["verdict"], &run["caveats"][0]["kind"]),
        (&json!("unknown"), &json!("no_read_after_fault"))
    );
}

#[test]
fn a_fault_that_delays_the_first_election_is_no_start_up() {
    let early = "run wiped-cluster.yaml --set faults=[(when:At(50ms),target:All,fault:Pause,duration:4s)]";
    assert!((0.8..0.9).contains(&super::metric(&document(early), "leaderless_share")));
}

/// Two of five servers leave, so the leader and one follower are a majority.
#[test]
fn former_members_stall_no_leader() {
    let run = document(
        "run wiped-cluster.yaml --set cluster.nodes=5 --set clients[0].workload.operations=[(Read,1)] \
         --set model=Raft(initial_leader:0,admin:[(at:1s,do:RemoveServer(4)),(at:2s,do:RemoveServer(3))]) \
         --set faults=[(when:At(3s),target:Nodes([\"n2\",\"n3\",\"n4\"]),fault:Crash(KeepAll))]",
    );
    assert!(super::metric(&run, "leaderless_share") < 0.01, "{}", run["metrics"]);
}

#[test]
fn another_model_skips_only_the_files_checks_of_progress() {
    let chain = "run laws/raft.ron --set model=Chain(length:2) --set faults=[(when:At(1s),target:Nodes([\"n1\"]),fault:Pause,duration:50ms)] --set checks";
    assert_says(&format!("{chain}+=NoStaleReads"), 0, "does not declare that progress: commits, catches up");
    assert_says(&format!("{chain}+=Learns(1s)"), 2, "declares no progress");
    assert!(!super::said(&super::squall(&format!("{chain}=[Linearizable]"))).contains("skipped"));
}

#[test]
fn a_share_of_few_operations_is_unknown() {
    let run = "run healthy-service.yaml --set load.api=5/s --set checks=";
    assert_says(&format!("{run}[Available(99%)]"), 1, "to get at least 100");
    assert_eq!(document(&format!("{run}[Available(90%)]"))["caveats"], json!([]));
}

#[test]
fn recovery_without_a_fault_is_unknown() {
    assert_says(
        "run healthy-service.yaml --set faults=[]",
        1,
        "recovers UNKNOWN `recovers` has tested nothing",
    );
}

#[test]
fn background_errors_delay_no_recovery() {
    let noisy = "explore healthy-service.yaml --seeds 10 --set model.Service.services.api.steps=[Fail(2%)] \
                 --set faults[0].when=At(2500ms) --set faults[0].fault=Crash(KeepAll) --set run.quiet_period=15s";
    assert_says(noisy, 0, "10 runs, 0 failed");
}

#[test]
fn an_earlier_pause_excuses_no_waiting_message() {
    let run = |more: &str| {
        document(&format!(
            "run paused-consumer.yaml --set run.duration=30s --set faults[0].duration=10s {more}"
        ))
    };
    assert_eq!(run("")["caveats"], json!([]));
    let paused = run(r#"--set faults+=(when:At(29s),target:Group("mail"),fault:Pause)"#);
    assert_eq!(paused["caveats"][0]["subscription"], "orders/mail");
}

/// Requests waited for 4 s in the first pause. The second one holds them for up to 500 ms when the run ends.
#[test]
fn an_earlier_pause_excuses_no_wait_at_the_end() {
    let run = |more: &str| {
        document(&format!(
            "run healthy-service.yaml --set run=(duration:20s) --set checks=[Available(100%)] \
             --set faults[0].duration=4s {more}"
        ))
    };
    assert_eq!(run("")["verdict"], "pass");
    let paused = run(r#"--set faults+=(when:At(19.5s),target:Group("api"),fault:Pause)"#);
    assert_eq!(
        (&paused["verdict"], &paused["caveats"][0]["kind"]),
        (&json!("unknown"), &json!("unfinished_work"))
    );
}
