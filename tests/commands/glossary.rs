//! Tests of `squall explain` for terms, and of the book's glossary.

use crate::common::{code, err, json, out, squall};

/// `markdown.rs` then checks every link to the glossary against this page.
#[test]
fn the_book_has_the_glossary_that_explain_prints() {
    let page = include_str!("../../book/src/glossary.md").replace("\r\n", "\n");
    let printed = out(&squall(&["explain", "glossary"]));
    assert!(printed.contains("\n### stale read\n") && printed.contains("\n| G-single | "), "{printed}");
    assert!(page == printed, "run: squall explain glossary > book/src/glossary.md");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_term_has_a_definition_and_a_lesson() {
    for (name, says, lesson) in [
        ("term", "at most one leader", "lessons/raft.md"),
        ("CAP", "Gilbert and Lynch", "lessons/consistency.md"),
        ("CAP theorem", "on several servers", "lessons/consistency.md"),
        ("sequential consistency", "the order of each client", "lessons/time.md"),
        ("causal consistency", "happened before", "lessons/time.md"),
        ("FLP", "never decides", "lessons/paxos.md"),
        ("2PC", "each participant votes", "lessons/commit.md"),
        ("3f+1", "at least one is honest", "lessons/byzantine.md"),
        ("linearizable", "one copy", "lessons/consistency.md"),
        ("Stale Read", "had completed before the read began", "lessons/consistency.md"),
    ] {
        let text = out(&squall(&["explain", name]));
        assert!(text.contains(says) && text.contains(lesson), "{name}: {text}");
        let document = json(&squall(&["explain", name, "--json"]));
        let term = &document["terms"][0];
        assert!(term["definition"].as_str().is_some_and(|text| text.contains(says)), "{document}");
        assert_eq!(term["page"], lesson);
        assert_eq!(document["text"], text.trim_end());
    }
}

#[test]
fn a_name_that_is_no_term_has_only_its_text() {
    let document = json(&squall(&["explain", "cluster.nodes", "--json"]));
    assert_eq!(document["terms"], serde_json::json!([]));
    assert!(document["text"].as_str().is_some_and(|text| text.starts_with("field cluster.nodes")));
}

#[test]
fn a_term_of_two_words_requires_quotes() {
    let output = squall(&["explain", "stale", "read"]);
    assert!(code(&output) == 2 && err(&output).contains("in quotes"), "{}", err(&output));
}
