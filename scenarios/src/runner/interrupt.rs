//! Runs that Ctrl-C or a time limit ends at once. A search drops their results.

use std::sync::{Arc, LazyLock};

use sim_core::engine::limits::ProgressHandle;

/// The pulse of all such runs.
pub static SHARED_PULSE: LazyLock<Arc<ProgressHandle>> = LazyLock::new(Arc::default);

/// Ends the present and future runs with [`SHARED_PULSE`] at their next check of the limits.
pub fn interrupt_runs() {
    SHARED_PULSE.stop();
}
