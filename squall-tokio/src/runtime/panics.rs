//! Makes a panic in any task fail the run. tokio would only hand it to whoever awaits the task.

use std::panic;
use std::sync::Once;

use sim_core::__private::{TaskOrigin, source_line};
use sim_core::Peer;

use super::ambient;
use super::escapes::Kind;
use super::process::Process;

/// The advice for tokio's panic in a runtime without I/O, after a real socket and without one.
const SOCKETS: &str = "tokio's own sockets do not work under simulation; use `squall_tokio::net`";
const SIGNALS: &str = "tokio's own signals and I/O do not work under simulation; use `squall_tokio::signal` or \
                       `Node::stopping` for signals, and `squall_tokio::net` for I/O";

/// The first panic of a run. Later ones are its consequences.
pub(crate) struct Panic {
    pub(crate) node: Peer,
    /// The place, unless Squall's hook has seen it on the run's own thread.
    line: Option<String>,
    message: String,
}

pub(super) fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        // Squall's hook notes the line of a panic, and calls no earlier hook. So it must come first.
        scenarios::__private::install_hook();
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let Some(process) = Process::try_current() else { return previous(info) };
            if process.is_dead() || !process.run.end() {
                return;
            }
            let message = info.payload_as_str().unwrap_or("a panic without a message");
            let has_socket = process.run.escapes.lock().contains(&(process.me, Kind::Socket));
            let advice =
                message.contains("IO is disabled").then_some(if has_socket { SOCKETS } else { SIGNALS });
            let line = info
                .location()
                .filter(|_| ambient::task().origin == TaskOrigin::Blocking || advice.is_some());
            if line.is_none() {
                ambient::outside(|| previous(info));
            }
            let (line, message) = (line.map(source_line), advice.unwrap_or(message).into());
            *process.run.panic.lock() = Some(Panic { node: process.me, line, message });
        }));
    });
}

/// Fails the run as a panic at this place would.
pub(crate) fn fail_at(place: &panic::Location<'_>, message: String) {
    let process = Process::current();
    if process.run.end() {
        *process.run.panic.lock() = Some(Panic { node: process.me, line: Some(source_line(place)), message });
    }
}

impl Panic {
    /// Continues the panic on the run's thread.
    pub(crate) fn raise(self) -> ! {
        match self.line {
            Some(line) => scenarios::__private::panics::resume(line, self.message),
            None => panic::resume_unwind(Box::new(self.message)),
        }
    }
}
