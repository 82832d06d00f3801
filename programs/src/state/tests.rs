//! Histories of state lines, and their verdicts.

use std::collections::BTreeMap;

use super::{Breach, ReportedState, Reports};

fn run(script: &str) -> Result<(), Breach> {
    run_with("raft", Reports::default(), script)
}

fn run_rules(script: &str) -> Result<(), Breach> {
    run_with("raft-rules", Reports::default().of_nodes(&["a", "b", "c"].map(String::from), false), script)
}

/// Each line of a script is a node's name, and then `restarts`, `tells NODE` or the fields of a state line.
fn run_with(check: &str, mut reports: Reports, script: &str) -> Result<(), Breach> {
    let mut nodes = BTreeMap::<&str, ReportedState>::new();
    for (node, fields) in script.lines().filter_map(|line| line.trim().split_once(' ')) {
        if fields == "restarts" {
            nodes.remove(node);
        } else if let Some(receiver) = fields.strip_prefix("tells ") {
            reports.sent(node, receiver);
        } else {
            let line = format!(r#"12:00 @squall {{"check": "{check}", {fields}}}"#);
            nodes.entry(node).or_default().read(&line, node, &mut reports, |_, _| ())?;
        }
    }
    Ok(())
}

const START: &str = r#"a "role": "Leader", "term": 1, "log": [[1, "x"], [1, "y"]], "commit": 1"#;

#[test]
fn each_property_has_a_history_that_breaks_it() {
    for (next, property) in [
        (r#"b "role": "leader", "term": 1"#, "election safety"),
        (r#"a "from": 2, "log": []"#, "leader append-only"),
        (r#"b "log": [[1, "z"]]"#, "log matching"),
        (r#"b "log": [[0, "w"], [1, "y"]]"#, "log matching"),
        (r#"b "role": "leader", "term": 2, "log": null"#, "leader completeness"),
        ("a restarts\na \"role\": \"leader\", \"term\": 2, \"log\": []", "leader completeness"),
        (r#"b "term": 2, "log": [[2, "z"]], "commit": 1"#, "state machine safety"),
        (r#"a "role": "follower", "term": 2, "log": [[2, "z"]]"#, "state machine safety"),
        (r#"b "assert": {"one": true, "two": false}"#, "assertion: two"),
        ("a \"agree\": {\"k\": 1}\na restarts\nb \"agree\": {\"k\": 2}", "agreement"),
    ] {
        assert_eq!(run(&format!("{START}\n{next}")).expect_err(next).property, property, "{next}");
        assert!(Breach::is_bug(property));
    }
}

#[test]
fn a_sound_history_passes() {
    let script = r#"
        b "role": "leader", "term": 2, "log": [[1, "x"], {"Term": 2, "p": 1, "q": 2}], "commit": 2
        a "from": 3, "log": [[1, "of a deposed leader"]]
        a "term": 2
        a "from": 2, "log": [{"q": 2, "p": 1, "term": 2}], "commit": 9
        b "snapshot": 1
        b "log": [{"term": 2, "p": 1, "q": 2}, [2, null]]
        c "term": 2, "snapshot": 2, "commit": 2
        c "role": "leader", "term": 3, "from": 3, "log": [[3, "z"]], "agree": {"k": [1]}
        a restarts
        a "role": "leader", "term": 4, "agree": {"k": [1.0], "other": 2}"#;
    run(&format!("{START}{script}")).unwrap();
}

/// The vote of b has made a the leader of term 1, and both have its first entry.
const ELECTED: &str = r#"
    a "role": "candidate", "term": 1, "vote": "a", "log": []
    a tells b
    b "term": 1, "vote": "a", "log": []
    b tells a
    a "role": "leader", "log": [[1, "x"]]
    b "log": [[1, "x"]]
"#;

/// The paper's Figure 8, with three nodes. It ends when a and b have the entry "y", of term 1.
const FIGURE_8: &str = r#"
    c "term": 1, "vote": null, "log": [[1, "x"]]
    a "from": 2, "log": [[1, "y"]]
    c "role": "candidate", "term": 2, "vote": "c"
    b "term": 2, "vote": "c"
    c "role": "leader", "from": 2, "log": [[2, "z"]]
    a "role": "candidate", "term": 3, "vote": "a"
    b "term": 3, "vote": "a"
    a "role": "leader"
    b "from": 2, "log": [[1, "y"]]
"#;

#[test]
fn each_rule_has_a_history_that_breaks_it() {
    let campaign = r#"c "role": "candidate", "term": 2, "vote": "c", "log": []"#;
    for (next, rule) in [
        (r#"b "term": 0"#.into(), "term rule"),
        ("b \"vote\": null\nb \"vote\": \"c\"".into(), "one-vote rule"),
        (format!("{campaign}\nc \"role\": \"leader\""), "majority rule"),
        (format!("{campaign}\nb \"term\": 2, \"vote\": \"c\""), "election restriction"),
        (r#"a "from": 2, "log": [[1, "y"]], "commit": 2"#.into(), "commit rule"),
        ("a \"commit\": 1\nb \"log\": []".into(), "commit rule"),
        (format!("{FIGURE_8}a \"commit\": 2"), "commit rule"),
        ("b restarts\nb \"term\": 0".into(), "persistence rule"),
        ("b restarts\nb \"term\": 1, \"vote\": \"\"".into(), "persistence rule"),
        (
            "a \"commit\": 1\nb restarts\nb \"term\": 1, \"vote\": \"a\", \"log\": []".into(),
            "persistence rule",
        ),
    ] {
        assert_eq!(run_rules(&format!("{ELECTED}{next}")).expect_err(&next).property, rule, "{next}");
        assert!(Breach::is_bug(rule));
    }
}

#[test]
fn the_rules_allow_other_designs() {
    for next in [
        // An entry of the leader's own term makes the old one safe, and so does a copy on every node.
        format!("{FIGURE_8}a \"from\": 3, \"log\": [[3, null]]\nb \"from\": 3, \"log\": [[3, null]]\na \"commit\": 3"),
        format!("{FIGURE_8}c \"role\": \"follower\", \"term\": 3, \"from\": 2, \"log\": [[1, \"y\"]]\na \"commit\": 2"),
        // A snapshot replaces a conflicting entry that its node has never reported as replaced.
        format!(
            "{FIGURE_8}a \"from\": 3, \"log\": [[3, null]]\nb \"from\": 3, \"log\": [[3, null]]\na \"commit\": 2\n\
             c \"role\": \"follower\", \"term\": 3, \"snapshot\": 2, \"log\": [[3, null]]"
        ),
        // A loser keeps the leader in place of its vote.
        "c \"term\": 1, \"vote\": \"c\", \"log\": []\nc tells a\nc \"vote\": \"a\"".into(),
        // A crash erases a vote that waited for the disk.
        "c \"term\": 2, \"vote\": \"c\"\nc restarts\nc \"term\": 0, \"vote\": null\nc \"term\": 2, \"vote\": \"b\"".into(),
        "a \"commit\": 1\nb restarts\nb \"term\": 1, \"vote\": \"a\", \"snapshot\": 1, \"log\": []".into(),
    ] {
        run_rules(&format!("{ELECTED}{next}")).expect(&next);
    }
}

#[test]
fn a_malformed_line_gets_its_reason_and_proves_no_bug() {
    for (fields, reason) in [
        (r#""comit": 1"#, r#"did you mean "commit"?"#),
        (r#""vote": 1"#, "a node's name, or null"),
        (r#""voted_for": 1"#, r#"put it into "values""#),
        (r#""commit": -1"#, "a whole number from 0"),
        (r#""snapshot": 18446744073709551615"#, "a whole number from 0"),
        (r#""from": 0, "log": []"#, "a whole number from 1"),
        (r#""from": 2, "log": []"#, "the log ends at 0"),
        (r#""log": ["x"]"#, "[term, command]"),
        (r#""role": 2"#, "a short name"),
        (r#""role": "leader""#, r#"lacks "term""#),
        (r#""assert": {"a": 0}"#, "true or false"),
        ("'role': 1", "not JSON (column 33)"),
    ] {
        let breach = run(&format!("a {fields}")).expect_err(fields);
        assert!(breach.what.contains(reason) && !Breach::is_bug(breach.property), "{breach:?}");
    }
}

#[test]
fn a_mention_is_no_state_line() {
    for text in [
        r#"    log("@squall " + text)"#,
        "root@squall {",
        "@squalls {",
        "see @squall",
        "sending @squall state",
        r#"    print(f"[{me}] @squall {json.dumps(s)}")"#,
    ] {
        ReportedState::default().read(text, "a", &mut Reports::default(), |_, _| ()).expect(text);
    }
}

#[test]
fn a_logger_hides_no_state_line() {
    for text in [
        r#"DEBUG:root:@squall {"assert": {"a": false}}"#,
        r#"[n0]@squall: {"assert": {"a": false}} (main.go:7)"#,
        r#"@squall {"values": {"a": "@squall {"}}torn@squall {"assert": {"a": false}}"#,
        r#"{"msg": "@squall {\"term\": 1}"}"#,
        r#"can't vote @squall { "assert": {"a": false}}"#,
        "12:00 @squall role=leader",
    ] {
        let breach =
            ReportedState::default().read(text, "a", &mut Reports::default(), |_, _| ()).expect_err(text);
        assert_eq!(Breach::is_bug(breach.property), text.contains("assert"), "{breach:?}");
    }
}
