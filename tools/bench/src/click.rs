//! Measures a click in the sandbox, at its start and after 50 simulated minutes. A lecture uses the dev build.

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::process::Command;

use serde_json::json;

use crate::child;
use crate::report::median_and_range;

const ROUNDS: usize = 7;
const SCENARIO: &str = "lesson/raft-sandbox";

/// The run's duration and the start of the shown part at each click, in seconds.
const CLICKS: [(u64, u64); 2] = [(20, 0), (3_020, 2_990)];

/// Prints the CPU time of both clicks, and their ratio.
///
/// # Errors
/// Fails if the build fails or the binary refuses a request.
pub fn compare(tree: &Path) -> Result<(), String> {
    let mut build = Command::new("cargo");
    child::build_step(build.args(["build", "--quiet", "--target-dir", "target"]).current_dir(tree))?;
    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        rounds.push([click(tree, CLICKS[0])?, click(tree, CLICKS[1])?]);
    }
    let [first, late] = [0, 1].map(|click| median_and_range(rounds.iter().map(|round| round[click]))[0]);
    let [ratio, low, high] = median_and_range(rounds.iter().map(|[first, late]| late / first));
    crate::print(&format!(
        "the first click: {first:.3} s; after 50 minutes: {late:.3} s, {ratio:.1} times that ({low:.1} to {high:.1})"
    ))
}

/// Sends the request of the player after a server has timed out on a click.
fn click(tree: &Path, (duration, from): (u64, u64)) -> Result<f64, String> {
    let file = tree.join(format!("scenarios/library/{SCENARIO}.ron"));
    let text = fs::read_to_string(&file).map_err(|error| format!("{}: {error}", file.display()))?;
    let set = [
        format!("run.duration={duration}s"),
        format!(r#"changes=[Timeout(node: "n1", at: "{}s")]"#, from + 5),
    ];
    let world = json!({ "name": SCENARIO, "text": text, "set": set });
    let request = json!({ "play": { "world": world, "from": from * 1_000_000_000 } });
    // The engine stops when its input ends, so the pipe stays open. It has room for the request.
    let (input, mut pipe) = io::pipe().map_err(|error| error.to_string())?;
    writeln!(pipe, "{request}").map_err(|error| error.to_string())?;
    let mut squall = Command::new(tree.join("target/debug/squall"));
    let finished = child::run_with(squall.args(["play", "--answer-request"]), input.into())?;
    if !finished.stdout.trim_start().starts_with(r#"{"about""#) {
        return Err(format!("no run: {:.200} {}", finished.stdout, finished.complaint()));
    }
    Ok(finished.usage.cpu_s)
}
