//! Collects the output of `tracing` and `log` for the run's trace. `RUST_LOG` selects it; the default level is `info`.

use std::cell::Cell;
use std::io;
use std::sync::LazyLock;

use sim_core::nodes::Effect;
use tracing::dispatcher::DefaultGuard;
use tracing::{Dispatch, Level};
use tracing_subscriber::filter::{Targets, dynamic_filter_fn};
use tracing_subscriber::layer::SubscriberExt as _;

use super::process::Process;

thread_local! {
    /// Whether the run has a trace. Without one, no event is formatted.
    static IS_OBSERVED: Cell<bool> = const { Cell::new(false) };
}

/// All runs use this one, because `tracing` caches for the whole process whether a subscriber wants an event.
static DISPATCH: LazyLock<Dispatch> = LazyLock::new(|| {
    let chosen = std::env::var_os("RUST_LOG").and_then(|text| text.to_str()?.parse::<Targets>().ok());
    let targets = chosen.unwrap_or_else(|| Targets::new().with_default(Level::INFO));
    let format = tracing_subscriber::fmt::layer().without_time().with_writer(|| Lines);
    let is_observed = dynamic_filter_fn(|_, _| IS_OBSERVED.get());
    // This fails if the program has a logger of its own, which then keeps the output of `log`.
    let _ = tracing_log::LogTracer::init();
    Dispatch::new(tracing_subscriber::registry().with(format).with(is_observed).with(targets))
});

/// Gets each event in one piece.
struct Lines;

impl io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if let Some(process) =
            Process::try_current().filter(|process| !process.is_dead() && !process.run.has_ended())
        {
            let text = String::from_utf8_lossy(bytes);
            process.run.notes.lock().extend(text.trim().lines().map(|line| Effect::Log(line.into())));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Collects the output of this thread until the result is dropped.
pub(super) fn collect(is_observed: bool) -> DefaultGuard {
    IS_OBSERVED.set(is_observed);
    tracing::dispatcher::set_default(&DISPATCH)
}
