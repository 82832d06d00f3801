//! Standard output: text and JSON that cannot control the terminal, and closed pipes.

use std::io::Write;

use scenarios::plain::{escaped_json, visible};

use crate::colour;
use crate::trouble::Trouble;

/// Prints to standard output, neutralizing all control sequences except the verdict colors.
pub fn print(text: &str) -> Result<(), Trouble> {
    if colour::is_enabled() {
        write_out(&colour::visible_with_verdicts(text))
    } else {
        write_out(&visible(text))
    }
}

fn write_out(text: &str) -> Result<(), Trouble> {
    let mut out = Out(std::io::stdout().lock());
    out.write_all(text.as_bytes()).and_then(|()| out.flush()).map_err(trouble_of)
}

/// A writer that ignores broken pipes, so that a command still writes its files and returns its exit code after the
/// reader exits.
pub struct Out<W>(pub W);

impl<W: Write> Write for Out<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        or_gone(self.0.write(bytes), bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        or_gone(self.0.flush(), ())
    }
}

fn or_gone<T>(result: std::io::Result<T>, gone: T) -> std::io::Result<T> {
    match result {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(gone),
        result => result,
    }
}

/// Converts a failed write to standard output into a command error.
pub fn trouble_of(error: std::io::Error) -> Trouble {
    Trouble::CannotRun(anyhow::Error::new(error).context("cannot write to standard output"))
}

/// Pretty-prints a JSON document. Terminal control characters are JSON-escaped, which does not change the value.
pub fn print_json(document: &serde_json::Value) -> Result<(), Trouble> {
    write_out(&escaped_json(&format!("{document:#}\n")))
}
