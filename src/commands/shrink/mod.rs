//! `squall shrink`: reduces a failing run to the smallest scenario that still fails the same check.

mod background;

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use bugs::regressions::failing_nearby;
use bugs::shrink::{LATENCIES, Shrunk, Size};
use checks::verdict::Verdict;
use clap::{Args, ValueHint};
use output::{Kind, Target};
use scenarios::format::build_id::program;
use scenarios::format::capsule::Capsule;
use scenarios::format::escape::{file_argument, visible};
use sim_core::SimDuration;
use sim_core::types::number::{counted, number};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::determinism_guard;
use crate::cli::error::{CliError, cli_error};
use crate::out_dir::{deferred_errors, target};
use crate::terminal;
use crate::terminal::progress_format::now;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use background::{Ended, shrink_in_background};

/// Options of `shrink`.
#[derive(Debug, Args)]
pub struct ShrinkArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Seed that fails [default: the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Check that must keep failing, or `panic` [default: the first that fails]
    #[arg(long, value_name = "NAME")]
    pub check: Option<String>,
    /// Write the smallest run to FILE, a capsule that every command accepts as a scenario
    #[arg(short, long = "out", value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub out: Option<PathBuf>,
    /// Stop after this much wall-clock time, as in 60s, with the smallest run so far
    #[arg(long = "max-time", value_name = "TIME")]
    pub time: Option<SimDuration>,
    /// Print a Rust test that repeats the smallest run, ready to paste
    #[arg(long, conflicts_with = "json")]
    pub test: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// Runs `squall shrink`.
pub fn run(args: &ShrinkArgs) -> Result<ExitCode, CliError> {
    let started = now();
    let loaded = scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?;
    if args.test && loaded.scenario.model.external().is_some() {
        return Err(cli_error(
            "--test is for models in Rust; save the run with -o FILE, and replay that in your tests",
        ));
    }
    let seed = args.seed.unwrap_or(loaded.seed());
    let out = target::check(args.out.as_deref(), Kind::Capsule)?;
    say!("squall: {} with seed {seed}", loaded.name);
    if let Some(code) = determinism_guard::check_sample([&loaded], seed) {
        return Ok(code);
    }
    let save = |shrunk: &Shrunk| {
        // A pipe or a device gets only the last write, which also reports any error.
        let file = out.as_ref().filter(|file| !file.is_appended());
        let _ = file.map(|file| file.write(&shrunk.capsule.to_text()));
    };
    let (shrunk, is_interrupted) = match shrink_in_background(args, loaded, seed, started, &save)? {
        Ended::Shrunk { shrunk, is_interrupted } => (shrunk, is_interrupted),
        Ended::NoFailure(reason) => return determinism_guard::no_failure(&args.scenario, seed, &reason),
        Ended::TooEarly => {
            say!("squall: stopped before the first run ended, so there is no result");
            return Ok(ExitCode::FAILURE);
        }
    };
    // The user is waiting for a stopped command to end, and a run can take long.
    if let Some(code) = determinism_guard::confirm((!shrunk.is_stopped).then_some(&shrunk.capsule)) {
        return Ok(code);
    }
    say!("squall: {} runs in {:.1} s", shrunk.runs, started.elapsed().as_secs_f64());
    let text = shrunk.capsule.to_text();
    let out =
        out.as_ref().filter(|file| deferred_errors::defer(file.write(&text)).is_some()).map(Target::path);
    if args.json {
        terminal::print_json(&document(&shrunk, &text))?;
    } else if args.test {
        terminal::print(&regression_test(&shrunk, &text))?;
        if !shrunk.is_stopped {
            say!("squall: {}", describe_reach(&shrunk.capsule));
        }
    } else {
        terminal::print(&summary(&shrunk, &text, out))?;
    }
    if shrunk.is_stopped {
        say!("squall: stopped early: this is the smallest run so far; shrink it to go on");
    }
    Ok(if shrunk.is_stopped && is_interrupted { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// Returns the components of a run's size, with their labels.
fn parts(size: &Size) -> [(&'static str, u64); 5] {
    [
        ("nodes", u64::from(size.nodes)),
        ("operations", size.operations as u64),
        ("faults", size.faults as u64),
        ("lost messages", size.messages),
        ("events", size.events),
    ]
}

fn document(shrunk: &Shrunk, text: &str) -> serde_json::Value {
    let size = |size: &Size| {
        let named = parts(size).map(|(name, count)| (name.replace(' ', "_"), count.into()));
        serde_json::Value::Object(named.into_iter().collect())
    };
    serde_json::json!({
        "schema": 1,
        "scenario": shrunk.capsule.loaded.name,
        "seed": shrunk.capsule.seed,
        "check": shrunk.check,
        "before": size(&shrunk.before),
        "after": size(&shrunk.after),
        "fails_with_latencies": { "of": LATENCIES, "count": shrunk.survived },
        "runs": shrunk.runs,
        "stopped": shrunk.is_stopped,
        "capsule": text,
    })
}

/// Says whether the regression test of a capsule is likely to find its bug again after a change of timing.
fn describe_reach(capsule: &Capsule) -> String {
    let (failing, runs) = failing_nearby(capsule);
    let advice = if failing == 0 { "; a change of timing is likely to make it stale" } else { "" };
    format!(
        "if its fingerprint moves, the test tries {} nearby, of which {failing} fail now{advice}",
        counted(runs, "run")
    )
}

/// Generates the Rust source of a regression test, which fails until the check passes.
fn regression_test(shrunk: &Shrunk, capsule: &str) -> String {
    let detail = shrunk.outcome.checks.iter().find(|check| check.name == shrunk.check);
    let detail =
        detail.map_or(String::new(), |check| check.detail.split_whitespace().collect::<Vec<_>>().join(" "));
    let name: String = shrunk
        .check
        .to_lowercase()
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '_' })
        .collect();
    let (seed, model) = (shrunk.capsule.seed, shrunk.capsule.loaded.scenario.model.type_path());
    // Drop the capsule's header comment, which only explains how to replay the file.
    let capsule: String =
        capsule.lines().skip_while(|line| line.starts_with("//")).map(|line| format!("{line}\n")).collect();
    let mut hashes = "#".to_string();
    while capsule.contains(&format!("\"{hashes}")) {
        hashes.push('#');
    }
    format!(
        "/// {detail}\n#[test]\nfn {name}_with_seed_{seed}() {{\n    \
         squall::testing::check_capsule::<{model}>(\n        r{hashes}\"\n{capsule}\"{hashes},\n    );\n}}\n"
    )
}

fn summary(shrunk: &Shrunk, capsule: &str, out: Option<&Path>) -> String {
    let mut text = String::new();
    let failed = shrunk.outcome.checks.iter().find(|check| check.name == shrunk.check);
    // Writing to a string does not fail.
    if let Some(check) = failed {
        let _ = writeln!(text, "{}: {}", check.name, check.detail);
        if let Verdict::Fail(witness) = &check.verdict {
            witness.story.iter().for_each(|step| text.push_str(&format!("  {step}\n")));
        }
    }
    let mut table = Table::new(0, &[Left(14), Right(11)]);
    table.row(["", "before", "after"]);
    for ((name, before), (_, after)) in parts(&shrunk.before).into_iter().zip(parts(&shrunk.after)) {
        table.row([name, &number(before as f64), &number(after as f64)]);
    }
    let _ = write!(text, "\n{}", table.render());
    if !shrunk.is_stopped {
        let (latencies, of) =
            (LATENCIES.map(|factor| format!("{}%", factor * 100.0)).join(", "), LATENCIES.len());
        let _ =
            writeln!(text, "\nwith {latencies} of the latencies, {} of {of} runs fail too", shrunk.survived);
    }
    match out {
        Some(path) => {
            let file = file_argument(&path.display().to_string());
            let _ = writeln!(text, "\nWritten: {}", visible(&path.display().to_string()));
            for (what, command) in [("step by step", "replay"), ("why it fails", "diagnose")] {
                let _ = writeln!(text, "{what} {} {command} {file}", program());
            }
            if shrunk.capsule.loaded.scenario.model.external().is_none() {
                let _ = writeln!(text, "as a test    {} shrink {file} --test", program());
            }
        }
        None => text.push_str(&format!("\n{capsule}")),
    }
    text
}
