//! Ctrl-C, and SIGTERM, with which schedulers end a job: the first ends with what is finished, the second at once.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::trouble::{Trouble, cannot};

pub use scenarios::panics::quietly;

static STOP: AtomicBool = AtomicBool::new(false);

/// Listens for Ctrl-C from now on; answers the flag that it sets.
pub fn on_ctrl_c() -> Result<&'static AtomicBool, Trouble> {
    on_ctrl_c_saying("finishing the current runs")
}

/// The same with another word on what the first does.
pub fn on_ctrl_c_saying(what: &'static str) -> Result<&'static AtomicBool, Trouble> {
    ctrlc::set_handler(move || {
        if STOP.swap(true, Ordering::Relaxed) {
            std::process::exit(130);
        }
        say!("squall: {what}; press Ctrl-C again to stop now");
    })
    .map_err(|why| cannot(format!("cannot handle Ctrl-C: {why}")))?;
    Ok(&STOP)
}

/// The exit code of what was stopped before its end: what was wanted did not come.
pub fn stopped_code() -> ExitCode {
    say!("squall: stopped early; with --out, the same command resumes from here");
    ExitCode::from(1)
}

/// The exit code of a shard. A finding is success: a scheduler must not take it for a failure of the machine and try again.
/// A shard that was stopped before its end is none, and is to be tried again.
pub fn shard_code(stopped: bool) -> ExitCode {
    if stopped { stopped_code() } else { ExitCode::SUCCESS }
}
