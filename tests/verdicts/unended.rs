//! Nothing passes or wins by a duration whose event never ended.

use super::{assert_says, document};

const FANOUTS: &str =
    "lossy-rumor.yaml --set cluster.nodes=100 --set run.duration=20s --vary fanout=6,1 --seeds 20";

/// At 60% loss, a node with a fanout of 1 informs 0.8 others, so its rumor dies out after a few rounds.
#[test]
fn a_rumor_that_dies_out_is_not_the_fastest() {
    assert_says(&format!("compare {FANOUTS} --metric rounds_mean"), 0, "fanout=1: its news never reaches");
    let weighed = format!("compare {FANOUTS} --metric residue,rounds_mean");
    assert_says(&weighed, 0, "rounds_mean: stay with fanout=6");
    let all = document(&format!("compare {FANOUTS}"));
    assert_eq!(all["metrics"]["delay_ms_last"]["best"], "fanout=6");
    assert_says(&format!("compare {FANOUTS} --gate rounds_mean<=+50%"), 1, "fanout=1 FAILS");
    assert_says(&format!("sweep {FANOUTS} --minimize rounds_mean"), 0, "such as fanout=1, leave work undone");
}

#[test]
fn no_candidate_wins_if_no_election_ends() {
    let compare =
        "compare raft/first-election --set loss=100% --set run.duration=2s --vary nodes=3,5 --seeds 6";
    assert_says(
        &format!("{compare} --metric leader_first_ms"),
        0,
        "No candidate finishes what the metrics measure",
    );
}

#[test]
fn an_exploration_counts_its_lower_bounds() {
    let explore = "explore lossy-rumor.yaml --seeds 3";
    assert_eq!(document(explore)["unbounded"]["delay_ms_last"], 3);
    assert_says(&format!("{explore} --all"), 0, "delay_ms_last is only a lower bound in 3 of 3 runs");
}

#[test]
fn a_metric_is_explained_with_its_declaration() {
    let declared = "kind: outage or recovery unit: ms if it never ends: it counts at its age";
    assert_says("explain failover_ms_max", 0, declared);
}
