//! The guard: measures the size of the machine code, instructions per event and peak memory, and compares them with the
//! baselines in `code_size.json`, `instructions.json` and `memory.json`. The load of the machine affects none of them.

mod code_size;
pub mod instructions;
mod verdict;

use std::path::Path;

use crate::binary::{Binary, Scenario};
use verdict::{Figures, judge};

/// A kind of figure.
struct Guarded {
    title: &'static str,
    baseline: &'static str,
    /// The share of growth at which a figure fails.
    limit: f64,
    measure: fn(&Binary) -> Result<Figures, String>,
    /// The way to find the cause of growth.
    advice: &'static str,
}

/// Memory comes first. A child's peak is at least that of this process, which later reads the whole binary.
const GUARDED: [Guarded; 3] = [
    Guarded {
        title: "peak memory, MiB",
        baseline: "memory.json",
        limit: 0.10,
        measure: peak_memory,
        advice: "profile the run with `valgrind --tool=massif`",
    },
    Guarded {
        title: "machine code, KiB",
        baseline: "code_size.json",
        limit: 0.03,
        measure: code_size::measure,
        advice: "compare `nm --demangle --print-size --size-sort` of the binaries before and after the change",
    },
    Guarded {
        title: "instructions an event",
        baseline: "instructions.json",
        limit: 0.03,
        measure: instructions::measure,
        advice: "profile the run with `valgrind --tool=callgrind`",
    },
];

/// The large runs, one with many nodes and one with many operations: name, library scenario and settings.
const LARGE_RUNS: [(&str, &str, &[&str]); 2] = [
    ("gossip/million", "gossip/million", &[]),
    ("service/retry-storm, 1000 s", "service/retry-storm", &["run.duration=1000s"]),
];

/// A campaign of short runs: name, library scenario and seeds.
const CAMPAIGN: (&str, &str, u64) = ("explore --out, 20,000 runs", "raft/two-operations", 20_000);

const WRITE: &str = "cd tools/bench && cargo run --release -- count --write";

/// Prints each figure beside its baseline.
///
/// # Errors
/// Fails if a figure has grown by its limit, is missing on either side, or cannot be measured.
pub fn compare(home: &Path, squall: &Binary) -> Result<(), String> {
    let (mut failures, mut improved) = (Vec::new(), Vec::new());
    for guarded in GUARDED {
        let path = home.join(guarded.baseline);
        let text = std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let baseline = serde_json::from_str(&text).map_err(|error| format!("{}: {error}", path.display()))?;
        let verdict = judge(&baseline, &(guarded.measure)(squall)?, guarded.limit);
        println!("{:<34} {:>9} {:>9}\n{}", guarded.title, "baseline", "now", verdict.table);
        failures.extend(verdict.failures.iter().map(|failure| format!("{}: {failure}", guarded.title)));
        if !verdict.failures.is_empty() {
            failures.push(format!("  to find the cause, {}", guarded.advice));
        }
        improved.extend(verdict.improved);
    }
    if !improved.is_empty() {
        println!("Better than the baseline: {}.\nTo keep the gain, run: {WRITE}", improved.join("; "));
    }
    if failures.is_empty() {
        return Ok(());
    }
    Err(format!(
        "the guard failed\n  {}\n\
         \"The guard\" in tools/bench/README.md has the commands. If the cost is intended, or the toolchain or a scenario\n\
         has changed, write a new baseline and give the reason in the commit:\n  {WRITE}",
        failures.join("\n  ")
    ))
}

/// Regenerates the baselines.
///
/// # Errors
/// Fails if a figure cannot be measured or a file cannot be written.
pub fn write(home: &Path, squall: &Binary) -> Result<(), String> {
    for guarded in GUARDED {
        let mut figures = (guarded.measure)(squall)?;
        figures.values_mut().for_each(|figure| *figure = (*figure * 10.0).round() / 10.0);
        let text = serde_json::to_string_pretty(&figures).map_err(|error| error.to_string())? + "\n";
        let path = home.join(guarded.baseline);
        std::fs::write(&path, &text).map_err(|error| format!("{}: {error}", path.display()))?;
        print!("{}: {text}", path.display());
    }
    Ok(())
}

/// Measures the peak resident memory of each large run and of the campaign, in MiB.
fn peak_memory(squall: &Binary) -> Result<Figures, String> {
    let measure = |(name, scenario, settings): (&str, &str, _)| {
        eprintln!("measuring {name} …");
        let scenario = Scenario { settings, ..Scenario::library(crate::repository(), scenario) };
        let (run, usage) = squall.run(&scenario, 1).map_err(|why| format!("{name}: {why}"))?;
        // A run that a limit ends early has this verdict, and needs less memory.
        if run.verdict == "unknown" {
            return Err(format!("{name}: the run has no verdict"));
        }
        Ok((name.to_string(), usage.peak_kib as f64 / 1024.0))
    };
    LARGE_RUNS.into_iter().map(measure).chain([campaign_memory(squall)]).collect()
}

fn campaign_memory(squall: &Binary) -> Result<(String, f64), String> {
    let (name, scenario, seeds) = CAMPAIGN;
    eprintln!("measuring {name} …");
    let out = crate::repository().join("target/guard-campaign");
    // Stored runs would be reused.
    let _ = std::fs::remove_dir_all(&out);
    let mut command =
        squall.explore_command(&Scenario::library(crate::repository(), scenario), 1..1 + seeds, 1);
    let finished = crate::child::run(command.arg("--out").arg(&out))?;
    if !out.join("explore.json").exists() {
        return Err(format!("{name}: {}", finished.complaint()));
    }
    Ok((name.to_string(), finished.usage.peak_kib as f64 / 1024.0))
}
