//! Terminal output. This module prints text and JSON with control characters escaped, and handles closed pipes.
//!
//! Submodules format run summaries, tables, sequence diagrams and progress lines.

pub(crate) mod block;
pub mod colour;
pub(crate) mod dev_build;
mod error_budgets;
mod estimate;
pub(crate) mod phrases;
pub(crate) mod plot;
pub(crate) mod progress;
pub(crate) mod progress_format;
pub(crate) mod run_progress;
pub(crate) mod screen;
pub(crate) mod sequence_diagram;
mod services;
pub(crate) mod story;
pub(crate) mod summary;
pub(crate) mod table;

use std::io::{BufWriter, Write};
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::format::escape::{escaped_json, visible};
use serde::Serialize;

use crate::cli::error::CliError;

static HAS_PRINTED: AtomicBool = AtomicBool::new(false);

/// Prints to standard output, neutralizing all control sequences except the verdict colors.
pub fn print(text: &str) -> Result<(), CliError> {
    if colour::is_enabled() {
        write_out(&colour::visible_with_verdicts(text))
    } else {
        write_out(&visible(text))
    }
}

fn write_out(text: &str) -> Result<(), CliError> {
    let mut out = stdout();
    out.write_all(text.as_bytes()).and_then(|()| out.flush()).map_err(stdout_error)
}

/// Locks standard output for a command's result.
pub fn stdout() -> impl Write {
    ResultWriter(IgnoreBrokenPipe(std::io::stdout().lock()))
}

/// Returns whether the command has begun to print its result.
pub fn has_printed() -> bool {
    HAS_PRINTED.load(Ordering::Relaxed)
}

/// A writer that sets `HAS_PRINTED`.
struct ResultWriter<W>(W);

impl<W: Write> Write for ResultWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        HAS_PRINTED.store(true, Ordering::Relaxed);
        self.0.write(bytes)
    }
    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// A writer that ignores broken pipes, so that a command still writes its files and returns its exit code after the
/// reader exits.
pub struct IgnoreBrokenPipe<W>(pub W);

impl<W: Write> Write for IgnoreBrokenPipe<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        ignore_broken_pipe(self.0.write(bytes), bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        ignore_broken_pipe(self.0.flush(), ())
    }
}

fn ignore_broken_pipe<T>(result: std::io::Result<T>, gone: T) -> std::io::Result<T> {
    match result {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(gone),
        result => result,
    }
}

/// Converts a failed write to standard output into a command error.
pub fn stdout_error(error: std::io::Error) -> CliError {
    CliError::CannotRun(anyhow::Error::new(error).context("cannot write to standard output"))
}

/// Pretty-prints a JSON document. Terminal control characters are JSON-escaped, which does not change the value.
pub fn print_json(document: &impl Serialize) -> Result<(), CliError> {
    let mut out = BufWriter::new(stdout());
    write_json(&mut EscapedJson(&mut out), document).and_then(|()| out.flush()).map_err(stdout_error)
}

/// Writes a JSON document with indentation and a final newline.
pub fn write_json(out: &mut dyn Write, document: &impl Serialize) -> std::io::Result<()> {
    serde_json::to_writer_pretty(&mut *out, document)?;
    writeln!(out)
}

/// Escapes the control characters of JSON. `serde_json` writes only whole characters.
struct EscapedJson<W>(W);

impl<W: Write> Write for EscapedJson<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.write_all(escaped_json(&String::from_utf8_lossy(bytes)).as_bytes()).map(|()| bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}
