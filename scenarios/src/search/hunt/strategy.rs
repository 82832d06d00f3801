//! Strategies that generate the next run of a hunt.

use serde::{Deserialize, Serialize};

use super::ROUND;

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
        match self {
            Strategy::Seeds => ("seeds", "the scenario as it is, with another seed"),
            Strategy::Chaos => ("chaos", "random faults, aimed at what the system does"),
            Strategy::Order => {
                ("order", "random priorities of nodes, which decide whose messages are late (PCT)")
            }
            Strategy::Guided => {
                ("guided", "earlier runs, continued from their rare states with other faults")
            }
        }
    }

    /// Returns the strategy that generated run `number` (one-based) in a hunt that mixes all strategies.
    #[must_use]
    pub fn of_run(number: u64) -> Strategy {
        let index = number.saturating_sub(1) % ROUND;
        match index % 16 {
            // Only once per round, because it has the scenario's whole load.
            _ if index == 0 => Strategy::Seeds,
            0..=5 => Strategy::Chaos,
            6 => Strategy::Order,
            _ => Strategy::Guided,
        }
    }
}
