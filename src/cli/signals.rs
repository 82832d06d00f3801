//! Handles Ctrl-C, and the SIGTERM with which a scheduler ends a job. The first signal stops the command gracefully
//! with the results so far; the second exits immediately. So does the first, if the runs take too long to end.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use scenarios::runner::interrupt::{SHARED_PULSE, interrupt_runs};

use crate::cli::error::{CliError, cli_error};

pub use scenarios::runner::panics::quietly;

static STOP: AtomicBool = AtomicBool::new(false);
static IS_SIGNALLED: AtomicBool = AtomicBool::new(false);
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);
/// What to say if a signal ends the process, while it may.
static WAITING: Mutex<Option<String>> = Mutex::new(None);

/// The time that runs get to end. A checker or the start of a process does not notice a signal.
const GRACE: Duration = Duration::from_millis(1_500);

/// While this exists, ending the process loses nothing that cannot be computed again.
pub struct Waiting(());

/// Declares that the command only waits for runs, and has stored what it can.
pub fn waiting() -> Waiting {
    waiting_with("the current runs do not end, so stopping now; --out keeps what has finished".into())
}

/// Like `waiting`, but prints `last_words` if a signal ends the process.
pub fn waiting_with(last_words: String) -> Waiting {
    *WAITING.lock().unwrap_or_else(PoisonError::into_inner) = Some(last_words);
    Waiting(())
}

impl Drop for Waiting {
    fn drop(&mut self) {
        *WAITING.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

pub fn is_stopped() -> bool {
    STOP.load(Ordering::Relaxed)
}

fn stop() {
    STOP.store(true, Ordering::SeqCst);
    interrupt_runs();
}

/// Stops the runs after a time, as a signal does. Once it is dropped, the command can make runs again.
pub struct Deadline(Option<(Sender<()>, JoinHandle<()>)>);

impl Deadline {
    /// Has no effect if no thread can start.
    pub fn after(time: Duration) -> Deadline {
        let (sender, receiver) = mpsc::channel();
        let wait = move || {
            if receiver.recv_timeout(time) == Err(RecvTimeoutError::Timeout) {
                stop();
            }
        };
        Deadline(std::thread::Builder::new().spawn(wait).ok().map(|thread| (sender, thread)))
    }
}

impl Drop for Deadline {
    fn drop(&mut self) {
        let Some((sender, thread)) = self.0.take() else { return };
        drop(sender);
        let _ = thread.join();
        STOP.store(false, Ordering::SeqCst);
        SHARED_PULSE.resume();
        if IS_SIGNALLED.load(Ordering::SeqCst) {
            stop();
        }
    }
}

fn exit_after_grace() {
    std::thread::sleep(GRACE);
    loop {
        if let Some(last_words) = &*WAITING.lock().unwrap_or_else(PoisonError::into_inner) {
            say!("squall: {last_words}");
            std::process::exit(130);
        }
        std::thread::sleep(GRACE / 30);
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
        if IS_SIGNALLED.swap(true, Ordering::SeqCst) {
            std::process::exit(130);
        }
        stop();
        say!("squall: {what}; press Ctrl-C again to stop now");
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
