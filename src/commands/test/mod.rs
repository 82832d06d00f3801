//! `squall test`: runs a program under one of Maelstrom's workloads.
//!
//! `options` describe a `scenario`, which is saved to a file so that all other commands work on it. A `trial` runs it,
//! and a `suite` grades several.

mod brief;
mod logs;
mod nemesis;
mod options;
mod scenario;
mod solutions;
mod suite;
mod trial;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use programs::consent::Consent;
use scenarios::runner::replay::command;

use crate::cli::error::{CliError, cli_error};
use crate::terminal;
use options::TestOptions;
use scenario::Additions;
use trial::{Story, Trial, Wishes};

/// Options of `test`.
#[derive(Debug, Args)]
#[command(args_override_self = true, after_help = EXAMPLE)]
pub struct TestArgs {
    /// Print the lines that programs write to standard error, at their simulated times
    #[arg(long, conflicts_with_all = ["seeds", "suite"], display_order = 100)]
    log_stderr: bool,
    /// Print messages as they are sent
    #[arg(long, conflicts_with_all = ["seeds", "suite"], display_order = 100)]
    log_net_send: bool,
    /// Print messages as they are received
    #[arg(long, conflicts_with_all = ["seeds", "suite"], display_order = 100)]
    log_net_recv: bool,
    /// Write the test's scenario to FILE and exit [default: write it to store/ and run it]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with = "suite", display_order = 100)]
    write_scenario: Option<PathBuf>,
    /// Grade the program with a file of named tests and their points, or with raft-lab or gossip-glomers. --bin may then be a folder
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, display_order = 100)]
    suite: Option<String>,
    /// Run only the suite's tests whose names begin with these words, as in 3c,4
    #[arg(long, value_name = "NAMES", value_delimiter = ',', requires = "suite", display_order = 100)]
    only: Vec<String>,
    /// Write the suite's results to FILE, in the JUnit format of CI systems
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "suite", display_order = 100)]
    junit: Option<PathBuf>,
    /// Write the report and each node's log to DIR; with --seeds, those of the first seed that fails
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath, conflicts_with = "write_scenario", display_order = 100)]
    out: Option<PathBuf>,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, display_order = 100)]
    jobs: usize,
    /// Print one JSON document
    #[arg(long, display_order = 100)]
    json: bool,
    #[command(flatten)]
    options: TestOptions,
}

const EXAMPLE: &str = "Example:\n  squall test -w broadcast --bin ./node --node-count 5 --time-limit 20 --rate 10 --nemesis partition";

/// Runs `squall test`.
pub fn test(args: &TestArgs) -> Result<ExitCode, CliError> {
    let mut consent = Consent::granted();
    let bin = consent.bin.clone().ok_or_else(|| cli_error("name the program to test with --bin FILE"))?;
    consent.args.clone_from(&args.options.args);
    consent.grant();
    if let Some(path) = &args.suite {
        return suite::grade(path, &bin, args);
    }
    let trial = Trial::new(&args.options, &bin, &Additions::default()).map_err(cli_error)?;
    if let Some(path) = &args.write_scenario {
        trial.write_to(path)?;
        say!(
            "squall: wrote the scenario; run it with: {}",
            command("run", &path.display().to_string(), &[], None)
        );
        return Ok(ExitCode::SUCCESS);
    }
    let logs = [
        (args.log_stderr, &["log"][..]),
        (args.log_net_send, &["send", "attempt", "reply"]),
        (args.log_net_recv, &["message", "request", "complete"]),
    ];
    let logs: Vec<&str> =
        logs.into_iter().filter(|(is_on, _)| *is_on).flat_map(|(_, kinds)| kinds).copied().collect();
    let report = match trial.run(&Wishes {
        jobs: args.jobs,
        shown: &logs,
        story: if args.json { Story::Omitted } else { Story::AfterVerdict },
        out: args.out.as_deref(),
    })? {
        Ok(report) => report,
        Err(nondeterminism) => {
            return Ok(
                crate::cli::determinism_guard::report(Err(nondeterminism)).unwrap_or(ExitCode::FAILURE)
            );
        }
    };
    if args.json {
        terminal::print_json(&report.document)?;
    } else {
        terminal::print(&report.text)?;
    }
    Ok(report.code)
}
