//! Handles Ctrl-C, and the SIGTERM with which a scheduler ends a job. The first signal stops the command gracefully
//! with the results so far; the second exits immediately. So does the first, if the runs take too long to end.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::cli::error::{CliError, cli_error};

pub use scenarios::__private::quietly;

static STOP: AtomicBool = AtomicBool::new(false);
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);
static IS_WAITING: AtomicBool = AtomicBool::new(false);

/// The time that runs get to end. A checker or the start of a process does not notice a signal.
const GRACE: Duration = Duration::from_millis(1_500);

/// While this exists, the command only waits for runs, and has stored what it can.
pub struct Waiting(());

pub fn waiting() -> Waiting {
    IS_WAITING.store(true, Ordering::Relaxed);
    Waiting(())
}

impl Drop for Waiting {
    fn drop(&mut self) {
        IS_WAITING.store(false, Ordering::Relaxed);
    }
}

pub fn is_stopped() -> bool {
    STOP.load(Ordering::Relaxed)
}

fn exit_after_grace() {
    std::thread::sleep(GRACE);
    if IS_WAITING.load(Ordering::Relaxed) {
        say!("squall: the current runs do not end, so stopping now; --out keeps what has finished");
        std::process::exit(130);
    }
}

/// Installs the signal handler, unless it is installed, and returns the flag that it sets.
pub fn on_ctrl_c() -> Result<&'static AtomicBool, CliError> {
    on_ctrl_c_with("stopping with the finished runs")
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
        scenarios::__private::interrupt_runs();
        // Without this thread, the second signal still works.
        let _ = std::thread::Builder::new().spawn(exit_after_grace);
    })
    .map_err(|error| cli_error(format!("cannot handle Ctrl-C: {error}")))?;
    Ok(&STOP)
}

/// Prints how to resume an interrupted command, and returns exit code 1.
pub fn stopped_code() -> ExitCode {
    say!("squall: stopped early; with --out, the same command resumes from here");
    ExitCode::from(1)
}
