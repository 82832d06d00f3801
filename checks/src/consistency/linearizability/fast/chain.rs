//! Data types of the register algorithm in the `zones` module: each value's time bounds, chains of compare-and-sets,
//! and failed compare-and-sets.

/// Sentinel for a missing value index.
pub(super) const NONE: u32 = u32::MAX;

/// The time bounds of the write and reads of one register value. Positions are shifted by 1, so that the initial value
/// is written at 0.
#[derive(Clone, Copy, Debug)]
pub(super) struct Zone {
    /// Invocation position of the value's write; `PENDING` if no write has been seen.
    pub written: u64,
    /// Completion position of the value's write.
    pub write_end: u64,
    /// The earliest completion position among the value's reads.
    pub read_end: u64,
    pub read_start: u64,
    /// The value that a compare-and-set replaced with this value, or `NONE`.
    pub from: u32,
    /// The value with which a compare-and-set replaced this value, or `NONE`.
    pub next: u32,
    /// Whether the register must have held the value. This is so if the value was read, if its write succeeded, or if a
    /// compare-and-set replaced it with a value that is itself `certain`.
    pub certain: bool,
}

impl Zone {
    /// Returns the earliest completion among the value's write and reads. If the write takes effect, it does so by
    /// then.
    #[inline]
    pub fn visible_by(&self) -> u64 {
        // Clamp to 1, so that the initial value counts as written before all operations.
        self.write_end.max(1).min(self.read_end)
    }
}

/// A written value, followed by the values with which successive compare-and-sets replaced it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chain {
    pub root: u32,
    pub first_end: u64,
    pub last_start: u64,
}

impl Chain {
    pub fn is_forward(&self) -> bool {
        self.first_end < self.last_start
    }
}

/// A compare-and-set that failed.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailedCas {
    /// The expected value, which the register did not hold.
    pub value: u32,
    pub invoked: u64,
    pub returned: u64,
}
