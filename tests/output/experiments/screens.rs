//! Tests that a command's default text is short, and that its next step works.

use super::{suggested, text, text_in};
use crate::common::{err, folder};

#[test]
fn explore_has_its_verdict_first_and_its_details_behind_a_flag() {
    let line = "explore raft/leader-crash --seeds 3";
    let brief = text(line);
    assert!(brief.lines().take(3).any(|line| line.contains("failure rate is below 71%")), "{brief}");
    assert!(brief.lines().count() <= 24 && !brief.contains("squall replay"), "{brief}");
    assert!(text(&format!("{line} --all")).lines().count() > 50);
}

#[test]
fn a_hunt_prints_the_command_that_keeps_its_find() {
    let dir = folder("experiments/hunt");
    let first = text_in(&dir, "hunt lesson/quorum-stale-read --seed 5 --first");
    assert!(first.lines().count() <= 24, "{first}");
    let again = text_in(&dir, suggested(&first, "keep it"));
    assert!(first.lines().skip(1).take(2).eq(again.lines().skip(1).take(2)), "{first}\n{again}");
    let capsule = suggested(&again, "smaller").strip_prefix("shrink ").unwrap();
    assert!(text_in(&dir, &format!("run {capsule}")).contains("FAIL"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_commands_of_the_readme_print_no_warning() {
    let lines = include_str!("../../../README.md").lines();
    let commands =
        lines.filter_map(|line| line.strip_prefix("squall ").or(line.strip_prefix("cargo run -- ")));
    // The others need a program or a browser.
    let commands: Vec<&str> = commands.filter(|line| !line.contains("--bin") && *line != "play").collect();
    assert_eq!(commands.len(), 7);
    for line in commands {
        // The odd parts stand in quotes.
        let parts = line.split('"').enumerate();
        let words = parts
            .flat_map(|(at, part)| if at % 2 == 1 { vec![part] } else { part.split_whitespace().collect() });
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_squall"));
        let output = command.args(words).current_dir(folder("experiments/quiet")).output().unwrap();
        let printed = crate::common::out(&output) + &err(&output);
        assert!(
            ["warning", "caveat", "error:"].iter().all(|word| !printed.contains(word)),
            "{line}\n{printed}"
        );
    }
}
