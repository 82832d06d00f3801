//! State lines, from the process to the commands.

use super::{COUNTER, Project, check, has_virtual_time};
use crate::common::{json, out};

/// Returns a node that reports these fields after each reply. They may use `$n`, `$me` and `$role`.
fn reporting(name: &str, fields: &str) -> Project {
    let role = r#"role=follower; [ "$me" = '"n1"' ] && role=leader"#;
    Project::new(
        name,
        &format!("{COUNTER}; {role}; echo \"@squall {{{}}}\" >&2", fields.replace('"', "\\\"")),
    )
}

#[test]
fn a_reported_state_shows_and_aims_faults() {
    if !has_virtual_time() {
        return;
    }
    let fields = r#""check": "raft", "role": "$role", "term": 4, "from": $n, "log": [[4, "v$n"]], "commit": 1, "values": {"me": $me}"#;
    let project = reporting("state", fields);
    let plain = json(&Project::new("state-plain", COUNTER).test("--json"));
    let run = json(&project.test("--json"));
    assert_eq!((&run["fingerprint"], &run["caveats"]), (&plain["fingerprint"], &plain["caveats"]));
    project.test(
        r#"--rate 20 --set faults+=(when:At(1s),target:Role("leader"),fault:Pause) --write-scenario s.ron"#,
    );
    let shown = out(&project.squall("replay s.ron --bin sh --allow-programs --at 1.5s"));
    for part in ["Pause since 1.000000 s: n1", "role: leader", "term: 4", "me: n0", "t4 v"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
}

#[test]
fn a_line_can_end_a_run() {
    for (fields, verdict, words) in [
        (r#""agree": {"first": $me}"#, "fail", r#"disagrees on "first""#),
        (r#""check": "raft", "role": "leader", "term": 1"#, "fail", "second leader of term 1"),
        (r#""assert": {"calm": false}"#, "fail", r#"fails its assertion "calm""#),
        (r#""trem": 1"#, "unknown", r#"did you mean "term"?"#),
    ] {
        let run = json(&reporting("state-ends", fields).test("--json"));
        let detail = check(&run, "program")["detail"].as_str().unwrap_or_default();
        assert!(run["verdict"] == verdict && detail.contains(words) && detail.contains(" s, n"), "{run}");
    }
}

#[test]
fn a_check_without_evidence_is_a_caveat() {
    let shown = out(&reporting("state-idle", r#""check": "raft", "agree": {$me: 1}"#).test("--seed 1"));
    assert!(
        ["none were compared", "no election", "no commit"].iter().all(|part| shown.contains(part)),
        "{shown}"
    );
}
