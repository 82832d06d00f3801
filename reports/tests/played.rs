//! Tests of the player page: it must be self-contained, and its explanation must start with the failure.

use reports::data::Run;
use reports::data::summary::story;
use reports::pages::player::{Player, PlayerData};
use reports::pages::write_reports::write_player;
use sim_core::observers::recording::{Annotations, Recording};
use sim_core::{Call, Outcome, Reason, Value};

use crate::made::{findings, record, stale_read};

#[test]
fn a_violation_is_told_first() {
    let (record, findings) = (stale_read(), findings("stale-read"));
    let summary = story(&Run { findings: &findings, ..Run::of(&record) }, None);
    assert!(summary.sentence.starts_with("Stale read: A read of x3 answered 6"), "{}", summary.sentence);
    assert!((3..=6).contains(&summary.moments.len()), "{:?}", summary.moments);
    assert!(summary.moments.is_sorted_by_key(|moment| moment.at));
    let violation = summary.moments.iter().find(|moment| moment.kind == "violation").expect("the violation");
    assert!(violation.text.starts_with("stale read: "), "{}", violation.text);
}

#[test]
fn a_single_request_is_told_in_plain_words() {
    let mut entry = stale_read().history.entries.into_iter().find(|entry| entry.is_ok()).expect("a success");
    entry.operation.call = Call::Invoke { method: 0, payload: Value::Int(85) };
    let mut record = record("", 1, vec![entry]);
    let sentence = story(&Run::of(&record), None).sentence;
    assert!(sentence.contains("the only operation succeeded"), "{sentence}");
    record.history.entries[0].outcome = Outcome::Failed(Reason::Rejected);
    let moments = story(&Run::of(&record), None).moments;
    assert!(moments.iter().any(|moment| moment.text.contains("failure: \"request 85\" of ")), "{moments:?}");
}

#[test]
fn an_empty_run_has_a_story() {
    let summary = story(&Run::of(&record("", 0, Vec::new())), Some(&Recording::default()));
    assert_eq!((summary.sentence.as_str(), summary.moments.len()), ("0 nodes.", 0));
}

#[test]
fn the_page_is_one_file_and_the_same_each_time() {
    let folder = std::env::temp_dir().join(format!("squall-played-{}", std::process::id()));
    let mut record = stale_read();
    record.scenario = "</script><script>alert(1)</script>".into();
    let recording = Recording::default();
    let write = || {
        let played =
            PlayerData { recording: &recording, fault_lines: &[], duration: sim_core::SimDuration::secs(1) };
        let annotations = Annotations::default();
        let paths =
            write_player(&Run::of(&record), &Player::new(played, &annotations), &folder).expect("written");
        std::fs::read_to_string(&paths[0]).expect("the page")
    };
    let page = write();
    assert_eq!(page, write());
    std::fs::remove_dir_all(&folder).expect("removed");
    assert!(page.contains("default-src 'none'") && page.contains("id=\"player\""));
    // These namespaces are only identifiers; browsers do not fetch them.
    let namespaces = ["2000/svg", "1998/Math/MathML", "1999/xhtml"];
    let page =
        namespaces.iter().fold(page, |page, name| page.replace(&format!("http://www.w3.org/{name}"), ""));
    for outside in ["http://", "https://", "@import", "url(h", "src=\"", "<script>alert"] {
        assert!(!page.contains(outside), "{outside}");
    }
}
