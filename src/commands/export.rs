//! `squall export`: converts a run to the format of another tool, such as Perfetto or ShiViz.

use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::debug::export;
use scenarios::format::escape::visible;
use sim_core::Time;

use crate::cli::arguments::LimitArgs;
use crate::cli::error::{CliError, cli_error};
use crate::commands::replay::{load_run, parse_time};
use crate::out_dir::{atomic_write, deferred_errors};
use crate::terminal::{IgnoreBrokenPipe, stdout_error};

/// Options of `export`.
#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Scenario, capsule file, or directory written by `run --out`
    #[arg(value_name = "SCENARIO|CAPSULE|DIR", value_hint = ValueHint::FilePath)]
    pub scenario: String,
    /// Format: perfetto, otlp, shiviz, mermaid, itf, prometheus, csv or jepsen
    #[arg(long, value_name = "FORMAT")]
    pub to: scenarios::debug::export::Format,
    /// Override a field, as in cluster.nodes=7; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE", add = crate::cli::complete::fields())]
    pub set: Vec<String>,
    /// Resource limits for the run.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Seed [default: the capsule's or the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Leave out events, operations and traces that begin before this time, as in 2.5s
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Stop at this time
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
    /// Write to FILE instead of standard output
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub out: Option<PathBuf>,
}

/// Runs `squall export`.
pub fn export(args: &ExportArgs) -> Result<ExitCode, CliError> {
    let capsule = load_run(&args.scenario, &args.set)?;
    let seed = args.seed.unwrap_or(capsule.seed);
    let from = args.from.as_deref().map_or(Ok(Time::ZERO), parse_time)?;
    let until = args.until.as_deref().map_or(Ok(Time::NEVER), parse_time)?;
    if from > until {
        return Err(cli_error(format!("--from {from} is after --until {until}")));
    }
    let mut notes = Vec::new();
    let mut write = |out: &mut dyn Write| {
        notes = export::write(&capsule.loaded, seed, (from, until), args.to, out)?;
        Ok(())
    };
    let written = args
        .out
        .as_ref()
        .and_then(|path| deferred_errors::defer(atomic_write::write_atomic_with(path, &mut write)));
    if written.is_none() {
        print(write).map_err(stdout_error)?;
    }
    for note in notes {
        say!("squall: {note}");
    }
    Ok(ExitCode::SUCCESS)
}

/// Streams a document to standard output.
fn print(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
    let mut out = BufWriter::new(IgnoreBrokenPipe(io::stdout().lock()));
    if io::stdout().is_terminal() { write(&mut SanitizingWriter(&mut out)) } else { write(&mut out) }?;
    out.flush()
}

/// A writer that replaces control characters, so that names in a scenario cannot inject terminal escape sequences. Each
/// write must contain whole UTF-8 characters.
struct SanitizingWriter<W>(W);

impl<W: Write> Write for SanitizingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(visible(&String::from_utf8_lossy(bytes)).as_bytes())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
