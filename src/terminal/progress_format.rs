//! The wall clock, and progress on standard error: a line on a terminal, or JSON lines with `SQUALL_PROGRESS=json`.

use std::io::{IsTerminal as _, Write as _};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use scenarios::format::escape::escaped_json;

/// Interval between progress updates.
pub const REFRESH_INTERVAL: Duration = Duration::from_millis(100);
/// Wall-clock time after which a run's total cost is estimated.
pub const ESTIMATE_AFTER: Duration = Duration::from_secs(2);

/// The state of some long work.
pub struct Update<'a> {
    pub done: u64,
    /// `None` if the amount of work is not known in advance.
    pub total: Option<u64>,
    /// Plural noun for the things that `done` and `total` count.
    pub unit: &'a str,
    /// The line for a person to read.
    pub text: &'a str,
}

impl Update<'_> {
    /// Writes the update as a JSON line if those are enabled, and otherwise as the progress line.
    pub fn show(&self) {
        if is_json() { self.emit_json() } else { show(self.text) }
    }

    /// Writes the update as a JSON line, if those are enabled. Ignores write errors.
    pub fn emit_json(&self) {
        if is_json() {
            let Update { done, total, unit, text } = self;
            let progress = serde_json::json!({ "done": done, "total": total, "unit": unit, "text": text });
            let line = format!("{}\n", serde_json::json!({ "progress": progress }));
            let _ = std::io::stderr().write_all(escaped_json(&line).as_bytes());
        }
    }
}

/// Returns whether the environment asks for progress as JSON lines.
pub fn is_json() -> bool {
    static IS_JSON: LazyLock<bool> =
        LazyLock::new(|| std::env::var_os("SQUALL_PROGRESS").is_some_and(|value| value == "json"));
    *IS_JSON
}

/// Returns whether there is a progress line, which requires a terminal. JSON lines replace it.
pub fn has_line() -> bool {
    !is_json() && std::io::stderr().is_terminal()
}

/// Returns the current wall-clock time.
#[expect(clippy::disallowed_methods, reason = "wall-clock figures go to standard error only")]
pub fn now() -> Instant {
    Instant::now()
}

/// Replaces the progress line. Ignores write errors.
fn show(line: &str) {
    static WIDTH: AtomicUsize = AtomicUsize::new(0);
    let width = WIDTH.swap(line.chars().count(), Ordering::Relaxed);
    let erase = if super::colour::has_escapes() { "\u{1b}[K".into() } else { format!("{:width$}\r", "") };
    let _ = write!(std::io::stderr(), "\r{erase}{line}");
}

/// Clears the progress line, if standard error is a terminal.
pub fn clear(terminal: bool) {
    if terminal {
        show("");
    }
}
