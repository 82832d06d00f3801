//! Per-node counters of activities that faults can affect, such as reading the clock. If the relevant counters do not
//! change during a fault, the fault had no effect.
//!
//! The counters are allocated by the first fault that needs them, so runs without faults pay nothing.

use std::sync::atomic::{AtomicU32, Ordering};

/// An activity of a node that a fault can affect.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Activity {
    /// A handler read the wall clock.
    WallClock,
    /// A handler read the monotonic clock.
    MonotonicClock,
    /// The engine scheduled a timer on the node's clock.
    Timer,
    /// A handler called `Context::unusual`.
    Buggify,
    /// A handler started work with a non-zero duration that the node schedules itself, outside the engine's CPU model.
    OwnWork,
    /// Work had to wait for the end of a pause.
    Waiting,
}

const KINDS: usize = Activity::Waiting as usize + 1;

/// The counters of one node. Only one thread uses them. They are atomic because handlers read clocks through a shared
/// reference, and a `Context` is `Sync`.
#[derive(Debug, Default)]
pub(crate) struct ActivityCounters([AtomicU32; KINDS]);

impl ActivityCounters {
    #[cold]
    pub(crate) fn count(&self, kind: Activity) {
        let counter = &self.0[kind as usize];
        counter.store(counter.load(Ordering::Relaxed).wrapping_add(1), Ordering::Relaxed);
    }

    /// Returns the sum of the counters for `kinds`.
    pub(crate) fn total(&self, kinds: &[Activity]) -> u64 {
        kinds.iter().map(|kind| u64::from(self.0[*kind as usize].load(Ordering::Relaxed))).sum()
    }
}

/// Increments the counter for `kind`, if the node has counters.
#[inline(always)]
pub(crate) fn count(usage: Option<&ActivityCounters>, kind: Activity) {
    if let Some(usage) = usage {
        usage.count(kind);
    }
}
