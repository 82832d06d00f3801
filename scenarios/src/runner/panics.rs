//! Converts panics into results. A caught panic fails the check [`CHECK`] and records its source line.
//!
//! The source line is only available to a panic hook, so the first call of `catch` installs one. The hook forwards
//! panics outside `catch` to the previous hook. It returns to its place if the program replaces it.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Once, OnceLock};

use checks::verdict::{Verdict, Witness};
use sim_core::Peer;
use sim_core::nodes::tasks::source_line;
use sim_core::records::{Abort, Record};

use crate::format::escape::panic_message;
use crate::runner::verdicts::CheckResult;

/// The name of the check that a panic fails. The failure's `anomaly` is the source line, such as `src/main.rs:14`.
pub const CHECK: &str = "panic";

/// Maximum length of a panic message, in characters. A failed `assert_eq!` can print a whole log.
const MESSAGE_MAX: usize = 400;

/// A caught panic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// Source location, as `file:line`.
    line: String,
    /// The message, on one line.
    message: String,
}

/// The part of the hook for nodes that catch their own panics, as an async runtime does.
pub trait Filter: Sync {
    /// Handles a panic first. `next` is the rest of the hook.
    fn on_panic(&self, info: &PanicHookInfo<'_>, next: &dyn Fn());
    /// Returns whether this thread runs a node's code.
    fn is_in_node(&self) -> bool;
}

type AnyHook = Box<dyn Fn(&PanicHookInfo<'_>) + Send + Sync>;

/// Squall's panic hook. The process has at most one.
struct Hook {
    previous: Option<AnyHook>,
}

static FILTER: OnceLock<&dyn Filter> = OnceLock::new();
/// Whether the hook was dropped and could not install itself again.
static IS_MISSING: AtomicBool = AtomicBool::new(false);

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// Source line of the latest panic inside [`catch`].
    static LINE: Cell<Option<String>> = const { Cell::new(None) };
}

/// Number of [`quietly`] calls in progress.
static QUIET: AtomicUsize = AtomicUsize::new(0);

/// Runs `work` with panic messages suppressed on all threads.
pub fn quietly<T>(work: impl FnOnce() -> T) -> T {
    install_hook(None);
    QUIET.fetch_add(1, Ordering::Relaxed);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    QUIET.fetch_sub(1, Ordering::Relaxed);
    result.unwrap_or_else(|payload| panic::resume_unwind(payload))
}

/// Runs `work`, and returns its panic instead of printing it.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook(None);
    let was_catching = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(was_catching);
    let line = LINE.take();
    result.map_err(|payload| {
        let message = panic_message(&*payload).split_whitespace().collect::<Vec<_>>().join(" ");
        Panic {
            // The location is unknown if the program has taken the hook away, or resumed a panic from elsewhere.
            line: line.unwrap_or_else(|| "unknown line".into()),
            message: files::shortened(&message, MESSAGE_MAX),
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

/// Installs the hook that notes the line of a panic, unless it is in place. The first `filter` applies from then on.
pub fn install_hook(filter: Option<&'static dyn Filter>) {
    static INSTALLED: Once = Once::new();
    // If panics abort, as in the player, they cannot be caught. Install no hook, so that the existing hook still gets
    // the message.
    if !cfg!(panic = "unwind") || std::thread::panicking() {
        return;
    }
    if let Some(filter) = filter {
        FILTER.get_or_init(|| filter);
    }
    INSTALLED.call_once(|| Hook::install(None));
    if IS_MISSING.load(Ordering::Relaxed) && IS_MISSING.swap(false, Ordering::Relaxed) {
        Hook::install(None);
    }
}

impl Hook {
    /// Without `previous`, panics outside a run go to the hook that this one replaces.
    fn install(previous: Option<AnyHook>) {
        let hook = Hook { previous: previous.or_else(|| Some(panic::take_hook())) };
        panic::set_hook(Box::new(move |info| match FILTER.get() {
            Some(filter) => filter.on_panic(info, &|| hook.on_panic(info)),
            None => hook.on_panic(info),
        }));
    }

    fn on_panic(&self, info: &PanicHookInfo<'_>) {
        if IS_CATCHING.get() {
            LINE.set(info.location().map(source_line));
        } else if let Some(previous) = self.previous.as_ref().filter(|_| QUIET.load(Ordering::Relaxed) == 0) {
            previous(info);
        }
    }
}

/// The program has replaced the hook, which therefore installs itself again.
impl Drop for Hook {
    fn drop(&mut self) {
        // A thread that panics may not set a hook.
        if std::thread::panicking() {
            return IS_MISSING.store(true, Ordering::Relaxed);
        }
        // A node's hook is for its simulated process. In the real one, it might exit at the panic of any other test.
        let is_simulated = IS_CATCHING.get() || FILTER.get().is_some_and(|filter| filter.is_in_node());
        Hook::install(self.previous.take().filter(|_| is_simulated));
    }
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
