//! Estimates the total cost of a run or campaign by extrapolating from the work done so far, for progress messages.

use std::time::Duration;

use sim_core::types::number::{rough_bytes, rough_count, rough_duration};

use crate::cli::memory_guard;

/// When standard error is not a terminal, only work estimated to take at least this many seconds is announced.
const ANNOUNCE_MIN_SECS: f64 = 30.0;

/// Estimated total events, memory and wall-clock time.
pub struct Estimate {
    pub events: f64,
    pub bytes: f64,
    pub seconds: f64,
}

/// Returns whether `runs`, which may be a fraction of one, say enough about the rest. The start of a run is often its
/// slowest part by far, as when servers boot.
pub fn has_grounds(runs: f64, elapsed: Duration) -> bool {
    runs >= 0.25 || runs > 0.0 && elapsed.as_secs_f64() >= ANNOUNCE_MIN_SECS
}

impl Estimate {
    /// Returns true if the estimate should be printed.
    pub fn should_print(&self, terminal: bool) -> bool {
        terminal || self.seconds >= ANNOUNCE_MIN_SECS
    }

    /// Formats the estimate: `about 40 million events, 2.0 GB, 3 minutes`.
    pub fn describe(&self) -> String {
        // The estimate misses the nodes' heap memory, so report at least the process's actual usage.
        let bytes = self.bytes.max(memory_guard::resident_bytes().unwrap_or(0.0));
        format!(
            "about {} events, {}, {}",
            rough_count(self.events),
            rough_bytes(bytes),
            rough_duration(self.seconds)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, has_grounds};

    #[test]
    fn a_slow_start_gives_no_estimate() {
        assert!(!has_grounds(0.0001, Duration::from_secs(7)));
        assert!(has_grounds(1.0, Duration::from_secs(2)));
        assert!(has_grounds(0.0001, Duration::from_secs(60)));
    }
}
