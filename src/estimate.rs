//! What a run or many will take, estimated from a part of the work, and its words on standard error.

use scenarios::sim_core::number::{rough_bytes, rough_count, rough_duration};

use crate::room;

/// Where there is no terminal, only work of at least so many seconds is announced.
const LONG_S: f64 = 30.0;

/// What work will take.
pub struct Estimate {
    pub events: f64,
    pub bytes: f64,
    pub seconds: f64,
}

impl Estimate {
    /// Whether it is told.
    pub fn is_told(&self, terminal: bool) -> bool {
        terminal || self.seconds >= LONG_S
    }

    /// `about 40 million events, 2.0 GB, 3 minutes`.
    pub fn words(&self) -> String {
        // What nodes keep on the heap only the system counts.
        let bytes = self.bytes.max(room::taken().unwrap_or(0.0));
        format!(
            "about {} events, {}, {}",
            rough_count(self.events),
            rough_bytes(bytes),
            rough_duration(self.seconds)
        )
    }
}
