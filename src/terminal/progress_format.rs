//! The wall clock, and the progress line on standard error.

use std::io::Write as _;
use std::time::{Duration, Instant};

/// Interval between progress updates.
pub const REFRESH_INTERVAL: Duration = Duration::from_millis(100);
/// Wall-clock time after which a run's total cost is estimated.
pub const ESTIMATE_AFTER: Duration = Duration::from_secs(2);

/// Returns the current wall-clock time.
#[expect(clippy::disallowed_methods, reason = "wall-clock figures go to standard error only")]
pub fn now() -> Instant {
    Instant::now()
}

/// Replaces the progress line. Ignores write errors.
pub fn show(line: &str) {
    let _ = write!(std::io::stderr(), "\r\u{1b}[K{line}");
}

/// Clears the progress line, if standard error is a terminal.
pub fn clear(terminal: bool) {
    if terminal {
        show("");
    }
}
