//! A limit on the total work of many checks. It counts steps, not time, so results depend only on the history.

use std::cell::Cell;

/// Cost of reading one operation or visiting one configuration, where trying one operation as the next step costs 1.
const STEP_COST: u64 = 8;

/// The work that is left.
#[derive(Debug)]
pub(crate) struct Work(Cell<u64>);

impl Work {
    /// Allows as much work as reading `operations` operations.
    pub(super) fn of(operations: u64) -> Work {
        Work(Cell::new(operations.saturating_mul(STEP_COST)))
    }

    pub(super) fn unlimited() -> Work {
        Work::of(u64::MAX)
    }

    /// Returns how many more operations could be read.
    pub(super) fn left(&self) -> u64 {
        self.0.get() / STEP_COST
    }

    pub(super) fn is_spent(&self) -> bool {
        self.left() == 0
    }

    pub(super) fn spend_on_operations(&self, count: usize) {
        self.0.update(|left| left.saturating_sub(count as u64 * STEP_COST));
    }

    /// Charges for a configuration that the search reached after trying `tried` operations.
    pub(super) fn spend_on_configuration(&self, tried: u64) {
        self.0.update(|left| left.saturating_sub(STEP_COST + tried));
    }
}
