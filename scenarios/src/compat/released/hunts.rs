//! The released results of a hunt.

use std::collections::BTreeMap;

use super::{Capsule, Scenario};
use crate::search::hunt::coverage::Coverage;
use crate::search::hunt::{Cause, Changed, ListedRun, Strategy, Unjudged};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::__private::compat::{Frozen, frozen_struct};

frozen_struct! {
    /// A distinct failure that a hunt found in one or more runs.
    #[derive(Clone, Debug)]
    Bug = crate::search::hunt::Bug {
        /// The check that fails, or `panic`.
        pub check: String,
        /// The kind of violation, or the source line of the panic.
        pub anomaly: String,
        /// Failure message of the shortest run.
        pub detail: String,
        /// Number of runs with this failure.
        pub count: u64,
        /// One-based number of the first run with this failure.
        pub first: u64,
        /// Capsule that replays the failing run with the fewest events.
        pub capsule: Capsule as frozen,
        events: u64,
        strategy: Option<Strategy>,
    }
}

frozen_struct! {
    /// The results of a hunt: failures, run counts and coverage.
    #[derive(Clone, Debug, Default)]
    Hunt = crate::search::hunt::Hunt {
        /// The seed of the first run.
        pub seed: u64,
        /// Distinct failures, in order of discovery.
        pub bugs: Vec<Bug> as frozen,
        /// Total number of runs.
        pub runs: u64,
        /// Number of distinct coverage features seen.
        pub behaviours: usize,
        /// Estimated probability that the next run shows a new coverage feature.
        pub chance_of_new: f64,
        /// For each setting that the hunt changed, the number of runs in which it differed from the scenario.
        pub changed: BTreeMap<String, u64>,
        /// The runs that neither passed nor failed, by cause.
        pub unjudged: BTreeMap<Cause, Unjudged>,
        /// Every run, in order, if `HuntOptions::lists_runs` was set.
        #[doc(hidden)]
        pub listed: Option<Vec<ListedRun>>,
        seen: Coverage,
        by: Option<Strategy>,
        keeps_settings: bool,
    } added { caveats, properties, undecided, advice, tried, broken }
}

macro_rules! stored_like_living {
    ($($name:ident),*) => {$(
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.thaw().serialize(serializer)
            }
        }
        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Deserialize::deserialize(deserializer).map(|living| $name::freeze(&living))
            }
        }
    )*};
}

stored_like_living!(Bug, Hunt);

impl Bug {
    /// Returns the event count of the shortest failing run.
    #[must_use]
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the settings in which the shortest failing run differs from the original scenario.
    #[must_use]
    pub fn changed(&self, hunted: &Scenario) -> Vec<Changed> {
        self.thaw().changed(&hunted.thaw())
    }
}

impl Hunt {
    /// Merges the results of a hunt's shards. `seed` is the first seed of the first shard.
    #[must_use]
    pub fn of_parts(seed: u64, parts: impl IntoIterator<Item = Hunt>) -> Hunt {
        Hunt::freeze(&crate::search::hunt::Hunt::of_parts(seed, parts.into_iter().map(|part| part.thaw())))
    }
}

frozen_struct! {
    #[derive(Clone, Debug, Default)]
    Search = crate::search::hunt::exhaustive::Search {
        pub found: Hunt as frozen,
        pub orders: usize,
        pub is_complete: bool,
    } added { never_restarted }
}
