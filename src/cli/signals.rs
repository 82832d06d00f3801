//! Handles Ctrl-C, and the SIGTERM with which a scheduler ends a job. The first signal stops the command gracefully
//! with the results so far; the second exits immediately.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::cli::error::{CliError, cli_error};

pub use scenarios::__private::quietly;

static STOP: AtomicBool = AtomicBool::new(false);
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);

/// Installs the signal handler, unless it is installed, and returns the flag that it sets.
pub fn on_ctrl_c() -> Result<&'static AtomicBool, CliError> {
    on_ctrl_c_with("finishing the current runs")
}

/// Like `on_ctrl_c`, but prints `what` on the first signal.
pub fn on_ctrl_c_with(what: &'static str) -> Result<&'static AtomicBool, CliError> {
    if IS_INSTALLED.swap(true, Ordering::Relaxed) {
        return Ok(&STOP);
    }
    ctrlc::set_handler(move || {
        if STOP.swap(true, Ordering::Relaxed) {
            std::process::exit(130);
        }
        say!("squall: {what}; press Ctrl-C again to stop now");
    })
    .map_err(|error| cli_error(format!("cannot handle Ctrl-C: {error}")))?;
    Ok(&STOP)
}

/// Prints how to resume an interrupted command, and returns exit code 1.
pub fn stopped_code() -> ExitCode {
    say!("squall: stopped early; with --out, the same command resumes from here");
    ExitCode::from(1)
}
