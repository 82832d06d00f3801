//! Converts panics into results. A caught panic fails the check [`CHECK`] and records its source line.
//!
//! The source line is only available to a panic hook, so the first call of `catch` installs one. The hook forwards
//! panics outside `catch` to the previous hook.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};

use checks::verdict::{Verdict, Witness};
use sim_core::__private::{Abort, Record, source_line};
use sim_core::Peer;

use crate::format::escape::{panic_message, shortened};
use crate::runner::verdicts::CheckResult;

/// The name of the check that a panic fails. The failure's `anomaly` is the source line, such as `src/main.rs:14`.
pub const CHECK: &str = "panic";

/// Maximum length of a panic message, in characters. A failed `assert_eq!` can print a whole log.
const MESSAGE_MAX: usize = 400;

/// A caught panic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Panic {
    /// Source location, as `file:line`.
    line: String,
    /// The message, on one line.
    message: String,
}

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// Source line of the latest panic inside [`catch`].
    static LINE: Cell<Option<String>> = const { Cell::new(None) };
}

/// Number of [`quietly`] calls in progress.
static QUIET: AtomicUsize = AtomicUsize::new(0);

/// Runs `work` with panic messages suppressed on all threads.
pub fn quietly<T>(work: impl FnOnce() -> T) -> T {
    install_hook();
    QUIET.fetch_add(1, Ordering::Relaxed);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    QUIET.fetch_sub(1, Ordering::Relaxed);
    result.unwrap_or_else(|payload| panic::resume_unwind(payload))
}

/// Runs `work`, and returns its panic instead of printing it.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook();
    let was_catching = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(was_catching);
    let line = LINE.take();
    result.map_err(|payload| {
        let message = panic_message(&*payload).split_whitespace().collect::<Vec<_>>().join(" ");
        Panic {
            // The location is unknown if the program replaced the hook or resumed a panic from elsewhere.
            line: line.unwrap_or_else(|| "unknown line".into()),
            message: shortened(&message, MESSAGE_MAX).into_owned(),
        }
    })
}

/// A function that calls its argument once, perhaps on another thread.
type Isolate<'a> = &'a dyn Fn(&mut dyn FnMut());

/// Runs `work` through `isolate`. A panic on another thread counts as one on this.
pub(crate) fn isolated(isolate: Isolate<'_>, work: &mut dyn FnMut()) {
    let (is_catching, mut ended) = (IS_CATCHING.get(), (Ok(()), None));
    isolate(&mut || {
        IS_CATCHING.set(is_catching);
        ended = (panic::catch_unwind(AssertUnwindSafe(&mut *work)), LINE.take());
    });
    if let (Err(payload), line) = ended {
        LINE.set(line);
        panic::resume_unwind(payload);
    }
}

/// Installs the hook that notes the line of a panic, once.
#[doc(hidden)]
pub fn install_hook() {
    static INSTALLED: Once = Once::new();
    // If panics abort, as in the player, they cannot be caught. Install no hook, so that the existing hook still gets
    // the message.
    if !cfg!(panic = "unwind") {
        return;
    }
    INSTALLED.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if IS_CATCHING.get() {
                LINE.set(info.location().map(source_line));
            } else if QUIET.load(Ordering::Relaxed) == 0 {
                previous(info);
            }
        }));
    });
}

/// Continues on this thread a panic that another thread has had at `line`, without a hook.
pub fn resume(line: String, message: String) -> ! {
    if IS_CATCHING.get() {
        LINE.set(Some(line));
    } else if QUIET.load(Ordering::Relaxed) == 0 {
        eprintln!("a task panicked at {line}:\n{message}");
    }
    panic::resume_unwind(Box::new(message))
}

impl Panic {
    /// Returns the panic that ended the recorded run, if any.
    pub(crate) fn of(record: &Record) -> Option<Panic> {
        let Some(Abort::Panic(line)) = &record.abort else { return None };
        Some(Panic { line: line.clone(), message: record.violation.as_ref()?.detail.clone() })
    }

    /// Notes in a record that this panic in `node` ended the run.
    pub(crate) fn end(self, mut record: Record, node: Peer) -> Record {
        record.set_abort(Abort::Panic(self.line), record.ended, node, self.message);
        record
    }

    /// Converts the panic to a failed check result. Includes the time and node if the panic ended the recorded run. A
    /// panic inside a check has neither.
    pub(crate) fn result(&self, record: &Record) -> CheckResult {
        let ended = record
            .violation
            .as_ref()
            .filter(|_| Panic::of(record).is_some_and(|panic| panic.line == self.line));
        let context =
            ended.map(|violation| format!(" (at {}, {})", violation.at, record.name_of(violation.node)));
        let headline = format!("{}{}", self.message, context.unwrap_or_default());
        let detail = format!("{}: {headline}", self.line);
        let witness = Witness { anomaly: self.line.clone(), headline, ..Witness::default() };
        CheckResult { name: CHECK.into(), verdict: Verdict::Fail(Box::new(witness)), detail }
    }
}
