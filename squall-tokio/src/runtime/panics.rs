//! Makes a panic in any task fail the run. tokio would only hand it to whoever awaits the task.

use std::any::Any;
use std::cell::OnceCell;
use std::io::Write as _;
use std::panic::{self, PanicHookInfo};
use std::sync::{Arc, Weak};

use scenarios::runner::panics::Filter;
use sim_core::Peer;
use sim_core::nodes::tasks::{TaskOrigin, source_line};

use super::ambient;
use super::escapes::Kind;
use super::process::Process;
use super::watchdog::EXIT_CODE;

/// The advice for tokio's panic in a runtime without I/O, after a real socket and without one.
const SOCKETS: &str = "tokio's own sockets do not work under simulation; use `squall_tokio::net`";
const SIGNALS: &str = "tokio's own signals and I/O do not work under simulation; use `squall_tokio::signal` or \
                       `Node::stopping` for signals, and `squall_tokio::net` for I/O";
const UNKNOWN_LINE: &str = "unknown line";

/// The first panic of a run. Later ones are its consequences.
pub(crate) struct Panic {
    pub(crate) node: Peer,
    /// The place, unless Squall's hook has seen it on the run's own thread.
    line: Option<String>,
    message: String,
}

/// Squall's hook for the panics of tasks.
struct TaskFilter;

thread_local! {
    /// The process that has started this real thread.
    static STARTER: OnceCell<Weak<Process>> = const { OnceCell::new() };
}

pub(super) fn install_hook() {
    scenarios::runner::panics::install_hook(Some(&TaskFilter));
}

/// Makes a panic on this real thread fail the run of the process that has started it, while that process lives.
pub(crate) fn adopt_thread(starter: Weak<Process>) {
    STARTER.with(|own| _ = own.set(starter));
}

/// Fails the run with a panic that no hook has reported, because a node has taken Squall's hook away. A payload without
/// a message may be no panic: some libraries unwind to cancel work.
pub(crate) fn on_unwinding(payload: &(dyn Any + Send)) {
    let message = payload.downcast_ref::<&str>().copied().or_else(|| Some(payload.downcast_ref::<String>()?));
    if let (Some(message), Some(process)) = (message, Process::try_current().or_else(starter)) {
        fail(&process, Some(UNKNOWN_LINE.into()), advice(&process, message).unwrap_or(message));
    }
}

/// Explains that a node ends the real process, as its panic hook may. Returns the exit code, which is never a success.
pub(crate) fn on_exit(code: i32) -> i32 {
    let process = Process::current();
    let panic = process.run.panic.peek(|panic| Some(format!(", after a panic: {}", panic.as_ref()?.message)));
    // Unlike `eprintln!`, this is not captured by a test that will never end.
    let _ = writeln!(
        std::io::stderr(),
        "error: {} calls `exit({code})` with seed {}{}\nThat ends all nodes and tests; do not exit under simulation",
        process.name(),
        process.run.seed,
        panic.flatten().unwrap_or_default(),
    );
    if code == 0 { EXIT_CODE } else { code }
}

/// Fails the run as a panic at this place would.
pub(crate) fn fail_at(place: &panic::Location<'_>, message: &str) {
    fail(&Process::current(), Some(source_line(place)), message);
}

/// Ends the run. Returns false if it had ended before, or if the process is dead.
fn fail(process: &Process, line: Option<String>, message: &str) -> bool {
    // A real thread runs beside the engine, which must not see the end without its panic.
    let mut panic = process.run.panic.lock();
    let is_first = !process.is_dead() && process.run.end();
    if is_first {
        *panic = Some(Panic { node: process.me, line, message: message.into() });
    }
    is_first
}

/// Returns the process that has started this real thread, directly or through another.
pub(crate) fn starter() -> Option<Arc<Process>> {
    STARTER.try_with(|starter| starter.get()?.upgrade()).ok()?
}

fn advice(process: &Process, message: &str) -> Option<&'static str> {
    let has_socket = || process.run.escapes.lock().contains(&(process.me, Kind::Socket));
    message.contains("IO is disabled").then(|| if has_socket() { SOCKETS } else { SIGNALS })
}

impl Filter for TaskFilter {
    fn on_panic(&self, info: &PanicHookInfo<'_>, next: &dyn Fn()) {
        let message = info.payload_as_str().unwrap_or("a panic without a message");
        let line = info.location().map(source_line);
        if let Some(process) = Process::try_current() {
            let advice = advice(&process, message);
            let line = line.filter(|_| ambient::task().origin == TaskOrigin::Blocking || advice.is_some());
            let needs_line = line.is_none();
            if fail(&process, line, advice.unwrap_or(message)) && needs_line {
                ambient::outside(next);
            }
        } else if !starter().is_some_and(|process| fail(&process, line, message)) {
            next();
        }
    }

    fn is_in_node(&self) -> bool {
        Process::try_current().or_else(starter).is_some()
    }
}

impl Panic {
    /// Continues the panic on the run's thread.
    pub(crate) fn raise(self) -> ! {
        match self.line {
            Some(line) => scenarios::runner::panics::resume(line, self.message),
            None => panic::resume_unwind(Box::new(self.message)),
        }
    }
}
