//! Tests that traces and the states of nodes use words, not Rust's syntax.

use scenarios::resolve::load;
use scenarios::runner::replay::{ReplayOptions, TraceFormat, write_trace};
use sim_core::{SimDuration, Time};

use super::sample;

/// Returns whether user-facing text contains Rust syntax such as `Some(3)`, `Write { key: 1 }` or `None`.
fn holds_rust(line: &str) -> bool {
    let word = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let opens = |at: usize| {
        let name = line[..at].trim_end_matches(' ').rsplit(|c| !word(c)).next().unwrap_or("");
        name.starts_with(|c: char| c.is_ascii_uppercase())
    };
    line.split(|c| !word(c)).any(|word| word == "None")
        || line.contains("::")
        || line.match_indices('(').any(|(at, _)| !line[..at].ends_with(' ') && opens(at))
        || line.match_indices(" { ").any(|(at, _)| opens(at))
}

#[test]
fn people_are_told_in_words() {
    assert!(
        ["reply Value(Nil)", "  arm Tree(Join)", "send Write { key: 3 }", "home None"]
            .iter()
            .all(|l| holds_rust(l))
    );
    assert!(!holds_rust("fault Crash on n1: n1 (of 5), {n0 n1}, process 3: read x1: ok [(1, none)]"));
    let mut complaints = Vec::new();
    for name in sample::names() {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        if loaded.scenario.cluster.nodes > 1000 {
            continue;
        }
        let mut trace = Vec::new();
        let until = Time::ZERO + SimDuration::ms(1200);
        let options = ReplayOptions { until, ..ReplayOptions::whole(TraceFormat::Text) };
        write_trace(&loaded, loaded.seed(), &options, &mut trace).expect("written");
        let nodes = scenarios::traces::inspect::inspect(&loaded, loaded.seed(), until).to_string();
        let trace = String::from_utf8(trace).expect("text");
        complaints.extend(
            trace.lines().chain(nodes.lines()).find(|l| holds_rust(l)).map(|l| format!("{name}: {l}")),
        );
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}
