//! Strategies that generate the next run of a hunt.

use serde::{Deserialize, Serialize};

use super::ROUND;
use super::system::System;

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
    /// The obvious faults of each group and link, at moments of a run without them.
    Checklist,
    /// Late, lost and duplicated messages on all links.
    Rough,
    /// Crashes, pauses and partitions, one after another.
    Outages,
}

impl Strategy {
    pub const ALL: [Strategy; 7] = [
        Strategy::Seeds,
        Strategy::Chaos,
        Strategy::Order,
        Strategy::Guided,
        Strategy::Checklist,
        Strategy::Rough,
        Strategy::Outages,
    ];

    /// Returns the strategy's command-line name and description.
    #[must_use]
    pub const fn name_and_help(self) -> (&'static str, &'static str) {
        match self {
            Strategy::Seeds => ("seeds", "the scenario as it is, with another seed"),
            Strategy::Checklist => {
                ("checklist", "pause, stop and restart each group; hold and reset each link")
            }
            Strategy::Rough => ("rough", "late, lost and duplicated messages on all links"),
            Strategy::Outages => ("outages", "crashes, pauses and partitions, one after another"),
            Strategy::Chaos => ("chaos", "random faults, aimed at what the system does"),
            Strategy::Order => {
                ("order", "random priorities of nodes, which decide whose messages are late (PCT)")
            }
            Strategy::Guided => {
                ("guided", "earlier runs, continued from their rare states with other faults")
            }
        }
    }

    /// Returns the strategy of run `number`, from 0, in a hunt that mixes all.
    pub(super) fn of_run(number: u64, system: System) -> Strategy {
        use Strategy::{Chaos, Checklist, Guided, Outages, Rough};
        let mix = match system {
            System::StateMachines => [
                Chaos, Chaos, Chaos, Rough, Checklist, Chaos, Outages, Outages, Guided, Rough, Guided,
                Guided, Guided, Guided, Guided, Guided,
            ],
            System::Async => [
                Chaos, Checklist, Outages, Chaos, Checklist, Chaos, Outages, Guided, Outages, Rough, Outages,
                Guided, Checklist, Guided, Rough, Outages,
            ],
            System::Programs => [
                Outages, Rough, Checklist, Outages, Outages, Chaos, Outages, Rough, Outages, Outages, Chaos,
                Outages, Rough, Checklist, Outages, Guided,
            ],
            System::Servers => [
                Chaos, Checklist, Outages, Chaos, Checklist, Chaos, Guided, Rough, Checklist, Chaos, Rough,
                Outages, Checklist, Chaos, Outages, Guided,
            ],
        };
        // Only once per round, because it has the scenario's whole load.
        if number.is_multiple_of(ROUND) { Strategy::Seeds } else { mix[number as usize % mix.len()] }
    }
}
