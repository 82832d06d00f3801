//! The released strategies of a hunt.

use serde::{Deserialize, Serialize};

use crate::search::hunt::{self, ROUND};

/// A way to generate the next run of a hunt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Strategy {
    /// The unmodified scenario with a different seed.
    Seeds,
    /// Random faults, triggered by the system's own events.
    Chaos,
    /// Random node priorities, which delay some nodes' messages more than others (PCT).
    Order,
    /// Continuation of an earlier run from a rare state, or that run with one fault changed.
    Guided,
}

impl Strategy {
    pub const ALL: [Strategy; 4] = [Strategy::Seeds, Strategy::Chaos, Strategy::Order, Strategy::Guided];

    /// Returns the strategy's command-line name and description.
    #[must_use]
    #[doc(hidden)]
    pub const fn name_and_help(self) -> (&'static str, &'static str) {
        self.thaw().name_and_help()
    }

    pub(super) const fn thaw(self) -> hunt::Strategy {
        match self {
            Strategy::Seeds => hunt::Strategy::Seeds,
            Strategy::Chaos => hunt::Strategy::Chaos,
            Strategy::Order => hunt::Strategy::Order,
            Strategy::Guided => hunt::Strategy::Guided,
        }
    }

    /// Returns the strategy of run `number` (one-based) in a mix of these four. A hunt's own mix depends on its system.
    #[must_use]
    pub fn of_run(number: u64) -> Strategy {
        let index = number.saturating_sub(1) % ROUND;
        match index % 16 {
            _ if index == 0 => Strategy::Seeds,
            0..=5 => Strategy::Chaos,
            6 => Strategy::Order,
            _ => Strategy::Guided,
        }
    }
}
