//! Counts instructions per event in small fixed runs and compares them with the baseline in `instructions.json`. Counts
//! come from `valgrind --tool=callgrind`, so machine load does not affect them.
//!
//! Each workload runs at two lengths. The difference in instructions is divided by the difference in events, which
//! cancels out startup and shutdown.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use sim_core::env::network::LinkRngScope;

use crate::squall;

/// Allowed relative difference from the baseline. A large improvement fails too, because it may mean that work is being
/// skipped.
const TOLERANCE: f64 = 0.03;

/// The runs to count: name, workload, size and two lengths. Lengths are simulated milliseconds, or numbers of runs for
/// workloads S and R.
const RUNS: [(&str, &str, &str, [&str; 2]); 10] = [
    ("H 100", "H", "100", ["20000", "80000"]),
    ("H 10000", "H", "10000", ["1000", "2500"]),
    ("P 10", "P", "10", ["2000", "12000"]),
    ("P 1000 by link", "P", "1000", ["40", "120"]),
    ("P 1000 by sender", "P-sender", "1000", ["40", "120"]),
    ("P 100000 by sender", "P-sender", "100000", ["11", "13"]),
    ("S, a delivery", "S", "5", ["1", "4"]),
    ("S, a world's start and end", "S-empty", "5", ["10", "40"]),
    ("R 100 keys", "R", "100", ["1", "2"]),
    ("R 1000 keys", "R", "1000", ["1", "2"]),
];

/// Runs a workload for a fixed length and prints the number of events.
///
/// # Errors
/// Fails if the workload is not in `RUNS`.
pub fn fixed(workload: &str, size: u32, amount: u64) -> Result<(), String> {
    let span_ns = amount * 1_000_000;
    let events = match workload {
        "H" => squall::advance(&mut squall::hold_world(size), span_ns),
        "P" => squall::advance(&mut squall::ping_world(1, size, u32::MAX, LinkRngScope::PerLink), span_ns),
        "P-sender" => {
            squall::advance(&mut squall::ping_world(1, size, u32::MAX, LinkRngScope::PerSender), span_ns)
        }
        "S" => (0..amount).map(squall::seed).sum(),
        "S-empty" => (0..amount).map(squall::short_seed).count() as u64,
        "R" => {
            let loaded = squall::raft::scenario(size)?;
            (1..=amount).map(|seed| squall::raft::simulate(&loaded, seed).1).sum()
        }
        _ => return Err(format!("no fixed run {workload}")),
    };
    println!("{events}");
    Ok(())
}

/// Measures instructions per event for each entry of `RUNS`.
fn figures() -> Result<BTreeMap<String, f64>, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut figures = BTreeMap::new();
    for (name, workload, size, amounts) in RUNS {
        let [short, long] = amounts.map(|amount| run(&program, &["fixed", workload, size, amount]));
        let ((i0, e0), (i1, e1)) = (short?, long?);
        let figure = (i1 - i0) / (e1 - e0);
        eprintln!("{name:<28} {figure:>9.1}");
        figures.insert(name.to_string(), (figure * 10.0).round() / 10.0);
    }
    Ok(figures)
}

/// Runs `program` under callgrind and returns its instruction and event counts.
fn run(program: &Path, arguments: &[&str]) -> Result<(f64, f64), String> {
    let mut command = Command::new("valgrind");
    command.args(["--tool=callgrind", "--callgrind-out-file=/dev/null"]).arg(program).args(arguments);
    let output = command.output().map_err(|error| format!("valgrind: {error}"))?;
    let (out, log) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    let counted = log.lines().find_map(|line| line.split("Collected :").nth(1)?.trim().parse().ok());
    let events = out.trim().parse().ok();
    counted.zip(events).ok_or_else(|| format!("valgrind counted nothing: {log}"))
}

/// Prints each instruction count and compares it with the baseline.
///
/// # Errors
/// Fails if a count is outside the tolerance, is missing on either side, or cannot be measured.
pub fn compare(home: &Path) -> Result<(), String> {
    let path = home.join("instructions.json");
    let text = std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let mut baseline: BTreeMap<String, f64> =
        serde_json::from_str(&text).map_err(|error| error.to_string())?;
    let mut different = Vec::new();
    println!("{:<28} {:>9} {:>9}", "instructions an event", "baseline", "now");
    for (name, now) in figures()? {
        let Some(before) = baseline.remove(&name) else {
            different.push(format!("{name} is not in it"));
            continue;
        };
        println!("{name:<28} {before:>9.1} {now:>9.1}  {:+.1}%", (now / before - 1.0) * 100.0);
        if (now / before - 1.0).abs() > TOLERANCE {
            different.push(name);
        }
    }
    different.extend(baseline.keys().map(|name| format!("{name} is only in it")));
    if different.is_empty() {
        Ok(())
    } else {
        Err(format!("the baseline is another (where that is meant, count --write): {}", different.join(", ")))
    }
}

/// Regenerates the baseline.
///
/// # Errors
/// Fails if a count cannot be measured or the file cannot be written.
pub fn write(home: &Path) -> Result<(), String> {
    let text = serde_json::to_string_pretty(&figures()?).map_err(|error| error.to_string())?;
    std::fs::write(home.join("instructions.json"), text + "\n").map_err(|error| error.to_string())
}
