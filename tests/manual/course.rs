//! Tests that the course's runs, charts and puzzles agree with the text of its lessons.

use std::fs;
use std::path::{Path, PathBuf};

use scenarios::format::library;
use scenarios::teaching::Referee;

use crate::common::{code, err, folder, json, out, squall};

fn lessons_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("book/src/lessons")
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// The long test in `tests/commands/puzzles.rs` solves each variant.
#[test]
fn every_lesson_has_a_puzzle_with_variants() {
    let has_variants = |name: &str| {
        let referee = library::text(name).and_then(|text| Referee::of(name, text).expect(name));
        referee.is_some_and(|referee| referee.variant_count() > 0)
    };
    for entry in fs::read_dir(lessons_dir()).expect("a folder") {
        let path = entry.expect("an entry").path();
        let text = read(&path);
        let mut played = text.lines().filter_map(|line| line.strip_prefix("squall play "));
        assert!(played.any(has_variants), "{}", path.display());
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_curves_of_the_lessons_are_the_output_of_their_commands() {
    for lesson in ["quorums", "gossip", "retries"] {
        let text = read(&lessons_dir().join(lesson).with_extension("md")).replace(" \\\n    ", " ");
        let section = text.split("\n## ").find(|section| section.contains("$ squall sweep ")).expect(lesson);
        let command = section.lines().find_map(|line| line.strip_prefix("$ squall ")).expect(lesson);
        let dir = folder(&format!("course/{lesson}"));
        let mut arguments = Vec::from_iter(command.strip_suffix(" out").expect("--out out").split(' '));
        arguments.push(dir.to_str().expect("a UTF-8 path"));
        let output = squall(&arguments);
        assert!(code(&output) < 2, "{command}: {}", err(&output));

        let charts = ["curve.svg", "curve-2.svg"].map(|name| dir.join(name));
        let charts = Vec::from_iter(charts.iter().filter(|chart| chart.exists()));
        let images = section.lines().filter_map(|line| line.strip_prefix("![")?.rsplit_once("]("));
        let figures = Vec::from_iter(images.map(|(_, link)| lessons_dir().join(link.trim_end_matches(')'))));
        assert_eq!(figures.len(), charts.len(), "{lesson}");
        for (figure, chart) in figures.iter().zip(charts) {
            assert!(read(figure) == read(chart), "replace {} by {}", figure.display(), chart.display());
        }
    }
}

/// The lesson's rule: a server that sees a higher term adopts it.
#[test]
fn a_follower_that_times_out_wins_the_next_term() {
    for scenario in ["lesson/raft-sandbox", "lesson/raft-membership"] {
        let link = format!(r#"#scenario={scenario}&changes=Timeout(node: "n2", at: "1.1s")"#);
        let printed = out(&squall(&["run", &link]));
        assert!(printed.contains("n2 becomes leader of term 2\n"), "{printed}");
    }
    for name in library::names() {
        let text = library::text(name).expect("a scenario");
        if (name.starts_with("lesson/") || name.starts_with("puzzle/")) && text.contains("model: Raft(") {
            assert!(text.contains("leader_stickiness: false"), "{name} ignores higher terms");
        }
    }
}

#[test]
fn each_service_of_a_transaction_answers_a_read() {
    for (scenario, operations) in [("lesson/commit-all", 2), ("lesson/commit-saga", 4)] {
        for service in ["orders0", "payments0", "stock0"] {
            let link = format!("#scenario={scenario}&requests=2.5s {service} read");
            let metrics = |link: &str| json(&squall(&["run", link, "--json"]))["metrics"].clone();
            let (before, after) = (metrics(&format!("#scenario={scenario}")), metrics(&link));
            let succeeded = |metrics: &serde_json::Value| metrics["operations_ok"].as_f64().expect("a count");
            assert_eq!(after["operations"].as_f64(), Some(f64::from(operations)), "{link}");
            assert!(succeeded(&after) > succeeded(&before), "{link}");
        }
    }
}
