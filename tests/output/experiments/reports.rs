//! Tests that the report of many runs says what the terminal says, and that its command repeats the study.

use std::path::Path;

use super::{read, text_in};
use crate::common::folder;

/// Returns the words of a page outside its charts, with one space between them.
fn words_of(page: &str) -> String {
    let body = page.split_once("<main>").expect("a body").1;
    let outside = body.split("<svg").map(|part| part.split_once("</svg>").map_or(part, |(_, after)| after));
    let texts = outside
        .flat_map(|part| part.split('<'))
        .map(|part| part.split_once('>').map_or(part, |(_, text)| text));
    let words = Vec::from_iter(texts.flat_map(str::split_whitespace)).join(" ");
    words.replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">").replace("&#39;", "'")
}

/// Runs a study, and requires each line of its text on its page. Returns the page's words.
fn assert_same_words(dir: &Path, line: &str) -> String {
    let printed = text_in(dir, &format!("{line} --out out"));
    let words = words_of(&read(dir, "out/report.html"));
    let is_plot = |text: &str| text.contains(['│', '┤', '┬']);
    let blocks = Vec::from_iter(printed.split("\n\n").filter(|block| !is_plot(block)));
    // The last block has the suggestions, some of which are for a terminal alone.
    for text in blocks[..blocks.len() - 1].iter().flat_map(|block| block.lines()) {
        let text = Vec::from_iter(text.trim_start_matches("caveat:").split_whitespace()).join(" ");
        assert!(words.contains(&text), "{line}: the page lacks {text:?}:\n{words}");
    }
    let answer =
        read(dir, "out/report.html").split_once("</h1>").map(|(_, rest)| words_of(&format!("<main>{rest}")));
    assert!(answer.expect("a title").starts_with(printed.lines().next().expect("an answer")), "{line}");
    words
}

/// Requires that the command on the page gives the same page.
fn assert_repeats(dir: &Path) {
    let page = read(dir, "out/report.html");
    let command =
        page.split_once("Reproduce: <code>squall ").expect("a command").1.split_once("</code>").unwrap().0;
    let command =
        command.replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">").replace("&#39;", "'");
    let words = shlex::split(&command).expect("a command for a shell");
    let squall = env!("CARGO_BIN_EXE_squall");
    let again = std::process::Command::new(squall)
        .args(words)
        .args(["--out", "again"])
        .current_dir(dir)
        .output()
        .unwrap();
    assert!(!command.contains("9999"), "{command}");
    assert!(again.status.code() < Some(2), "{command}: {again:?}");
    assert_eq!(words_of(&read(dir, "again/report.html")), words_of(&page), "{command}");
}

#[test]
fn a_report_has_the_words_of_the_terminal_and_the_command_that_repeats_it() {
    const QUORUM: &str = "sweep quorum/r1w1-stale --set duration=1s --seeds 2";
    for (index, line) in [
        "explore lesson/quorum-stale-read --seeds 2".into(),
        "compare lesson/retry-helps --vary attempts=1,2 --metric availability --seeds 2".into(),
        "compare lesson/cap-refuse lesson/cap-stale-read --seeds 2".into(),
        format!("{QUORUM} --vary r=1,2 --vary w=1,2 --metric least:p99,messages --require availability>50%"),
        format!("{QUORUM} --vary loss=0%..9% --vary r=1,2 --latin 3 --pareto p99,messages --minimize p99 --halving"),
        format!("{QUORUM} --vary r=1..3 --threshold"),
        format!("{QUORUM} --vary latency=1ms..90ms:3 --threshold p99<80ms --tolerance 29%"),
        "metastable lesson/retry-storm --seeds 1 --load rate=3/s --tolerance 90%".into(),
        "hunt lesson/raft-election --set bug=IgnoresLogs --runs 1".into(),
    ]
    .iter()
    .enumerate()
    {
        let dir = folder(&format!("experiments/report-{index}"));
        assert!(!assert_same_words(&dir, line).contains("fault: ."), "{line}");
        assert_repeats(&dir);
    }
}

#[test]
fn a_hunt_has_a_picture_of_each_failure_and_the_table_of_what_was_tried() {
    let dir = folder("experiments/report-hunt");
    let words = assert_same_words(&dir, "hunt lesson/quorum-stale-read --runs 1");
    let page = read(&dir, "out/report.html");
    let capsules =
        dir.join("out").read_dir().unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let capsules = Vec::from_iter(capsules.filter(|name| name.ends_with(".capsule")));
    assert!(!capsules.is_empty() && words.contains("longest stop"), "{words}");
    for (index, name) in capsules.iter().enumerate() {
        assert!(words.contains(&format!("squall play {name}")), "{words}");
        assert!(page.contains(&format!("id=\"timeline-{index}-title\"")), "{name} has no picture");
    }
}

#[test]
fn a_comparison_without_a_difference_has_no_empty_chart() {
    let dir = folder("experiments/report-alike");
    let words =
        assert_same_words(&dir, "compare lesson/cap-latency --vary r=1,2 --metric availability --seeds 2");
    assert!(words.contains("2 candidates · seeds 1 to 2"), "{words}");
    assert!(!dir.join("out/effect.svg").exists() && !dir.join("out/candidates.svg").exists());
}
