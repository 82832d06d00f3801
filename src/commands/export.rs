//! `squall export`: converts a run to the format of another tool, such as Perfetto or ShiViz.

use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::{Args, ValueHint};
use scenarios::exports::{self, Format, INTERVALS_MAX, SampledFormat, min_step};
use scenarios::format::escape::visible;
use scenarios::format::validated::ValidScenario;
use sim_core::{SimDuration, Time};

use crate::cli::arguments::OverrideArgs;
use crate::cli::error::{CliError, cli_error};
use crate::commands::replay::{load_run, parse_time};
use crate::out_dir::{self, deferred_errors, sharing};
use crate::terminal::{IgnoreBrokenPipe, stdout_error};

/// Options of `export`.
#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Scenario, capsule file, or directory written by `run --out`
    #[arg(value_name = "SCENARIO|CAPSULE|DIR", value_hint = ValueHint::FilePath)]
    pub scenario: String,
    /// Format: perfetto, otlp, shiviz, mermaid, itf, prometheus (totals), openmetrics (Prometheus with timestamps),
    /// csv (events), timeseries (curves as CSV) or jepsen
    #[arg(long = "format", value_name = "FORMAT", value_parser = target)]
    pub to: Target,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Seed [default: the capsule's or the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Leave out events, operations and traces that begin before this time, as in 2.5s
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Stop at this time
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
    /// Time between two samples of timeseries or openmetrics, as in 100ms [default: for at most 150 intervals]
    #[arg(long, value_name = "TIME")]
    pub step: Option<SimDuration>,
    /// Date at which the run starts in openmetrics: now, now-4h, 2026-03-01T12:00:00Z or Unix seconds [default: 0,
    /// which is 1970]. With --start or --step, prometheus means openmetrics
    #[arg(long, value_name = "DATE", value_parser = start_ms)]
    pub start: Option<u64>,
    /// Write to FILE instead of standard output
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub out: Option<PathBuf>,
}

/// A value of `--format`.
#[derive(Clone, Copy, Debug)]
pub enum Target {
    Whole(Format),
    Sampled(SampledFormat),
}

fn target(name: &str) -> Result<Target, String> {
    let whole = Format::ALL.map(|(name, format)| (name, Target::Whole(format)));
    let sampled = SampledFormat::ALL.map(|(name, format)| (name, Target::Sampled(format)));
    let all = || whole.iter().chain(&sampled);
    all().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, target)| *target).ok_or_else(|| {
        let names: Vec<&str> = all().map(|(name, _)| *name).collect();
        format!("there is no format \"{name}\"; use one of {}", names.join(", "))
    })
}

/// The Unix time at which the year 9999 ends.
const START_MAX: Duration = Duration::from_secs(253_402_300_800);

/// Parses `--start` as Unix time in milliseconds.
fn start_ms(text: &str) -> Result<u64, String> {
    let since_1970 = if let Some(offset) = text.strip_prefix("now") {
        let ago = match offset.strip_prefix('-') {
            Some(ago) => humantime::parse_duration(ago).ok(),
            None => offset.is_empty().then_some(Duration::ZERO),
        };
        #[expect(clippy::disallowed_methods, reason = "the user asks for the present time")]
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        ago.and_then(|ago| Duration::from_secs(now.as_secs()).checked_sub(ago))
    } else if let Ok(seconds) = text.parse() {
        Some(Duration::from_secs(seconds))
    } else {
        let date = [text, &format!("{text}T00:00:00Z")].map(humantime::parse_rfc3339_weak);
        date.into_iter().flatten().find_map(|date| date.duration_since(UNIX_EPOCH).ok())
    };
    since_1970.filter(|time| *time < START_MAX).map(|time| time.as_millis() as u64).ok_or_else(|| {
        "expected now, now-4h, a date from 1970 in UTC such as 2026-03-01T12:00:00Z, or Unix seconds".into()
    })
}

/// Returns the format that `--format`, `--start` and `--step` select together.
fn selected(args: &ExportArgs) -> Result<Target, CliError> {
    let dated = Target::Sampled(SampledFormat::OpenMetrics { start_ms: args.start.unwrap_or(0) });
    match args.to {
        Target::Sampled(SampledFormat::OpenMetrics { .. }) => Ok(dated),
        Target::Whole(Format::Prometheus) if args.start.is_some() || args.step.is_some() => Ok(dated),
        _ if args.start.is_some() => Err(cli_error("--start requires --format openmetrics")),
        Target::Whole(_) if args.step.is_some() => {
            Err(cli_error("--step requires --format timeseries or --format openmetrics"))
        }
        target => Ok(target),
    }
}

/// Rejects a step that the format cannot write, or that gives too many samples.
fn check_step(
    step: SimDuration,
    format: SampledFormat,
    loaded: &ValidScenario,
    (from, until): (Time, Time),
) -> Result<(), CliError> {
    let end = Time(loaded.scenario.run.schedule().end_at.0).min(until);
    let min = min_step(end.since(from.min(end))).max(format.step_min());
    if step >= min {
        return Ok(());
    }
    let reason = if min > format.step_min() {
        format!("gives more than {INTERVALS_MAX} intervals")
    } else {
        "is too short for this format".into()
    };
    Err(cli_error(format!("--step {step} {reason}; use --step {min} or longer")))
}

/// Runs `squall export`.
pub fn export(args: &ExportArgs) -> Result<ExitCode, CliError> {
    let capsule = load_run(&args.scenario, &args.overrides.set)?;
    let seed = args.seed.unwrap_or(capsule.seed);
    let from = args.from.as_deref().map_or(Ok(Time::ZERO), parse_time)?;
    let until = args.until.as_deref().map_or(Ok(Time::NEVER), parse_time)?;
    if from > until {
        return Err(cli_error(format!("--from {from} is after --until {until}")));
    }
    let (target, window) = (selected(args)?, (from, until));
    if let (Target::Sampled(format), Some(step)) = (target, args.step) {
        check_step(step, format, &capsule.loaded, window)?;
    }
    let file = out_dir::target::check(args.out.as_deref(), output::Kind::Export)?;
    let mut notes = Vec::new();
    let mut write = |out: &mut dyn Write| {
        notes = sharing::runs(|| match target {
            Target::Whole(format) => exports::write(&capsule.loaded, seed, window, format, out),
            Target::Sampled(format) => {
                exports::write_sampled(&capsule.loaded, seed, window, (format, args.step), out)
            }
        })?;
        Ok(())
    };
    let written = file.and_then(|file| deferred_errors::defer(file.write_with(&mut write)));
    if written.is_none() {
        print(write).map_err(stdout_error)?;
    }
    for note in notes {
        say!("squall: {note}");
    }
    if let Target::Whole(Format::Prometheus) = target {
        say!("squall: these are the run's totals; for samples with timestamps, use --format openmetrics");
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
