//! Checks that the requested metrics exist, so that a misspelled name fails before the campaign starts.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use sim_core::lists::CollectVec as _;
use sim_core::sorted::{SortedMap, SortedSet};

use crate::campaign::world::{AVAILABILITY, ERROR_RATE};
use crate::campaign::{Candidate, Kept, World};
use crate::catalogue::{self, Kind};
use crate::error::ScenarioError;
use crate::run::{RunOptions, run};
use crate::text::nearest;

/// Checks that each metric in `wanted` appears in one of the first runs of some candidate.
///
/// Tries several seeds for metrics in the catalogue, because some appear only in some runs (detection time, for
/// example). A run that panics has no metrics. A run that hits a limit may lack some, so the check passes and the
/// results report the problem.
///
/// # Errors
/// Names the first missing metric and suggests the closest match.
pub(crate) fn check_metrics(
    candidates: &[Candidate],
    seeds: Range<u64>,
    wanted: &[String],
) -> Result<(), ScenarioError> {
    let known = |name: &String| catalogue::list(Kind::Metrics).iter().any(|item| item.name == *name);
    let seed = seeds.start;
    let mut there: SortedSet<String> = SortedSet::new();
    let missing = |there: &SortedSet<String>| wanted.iter().find(|name| !there.contains(*name));
    let worlds = seeds.flat_map(|seed| candidates.iter().map(move |candidate| (seed, candidate)));
    for (seed_now, candidate) in worlds.take(CHECKED) {
        if seed_now > seed && !missing(&there).is_some_and(known) {
            break;
        }
        let outcome =
            catch_unwind(AssertUnwindSafe(|| run(&candidate.loaded, seed_now, &RunOptions::default())));
        let world = outcome.map(World::of);
        if world.as_ref().is_ok_and(|world| world.limit.is_some()) {
            return Ok(());
        }
        let own = world.map_or_else(|_| SortedMap::new(), |world| world.metrics);
        let rates =
            own.keys().filter_map(|name| Some(format!("{ERROR_RATE}{}", name.strip_prefix(AVAILABILITY)?)));
        there.extend(rates.collect_vec());
        there.extend(own.into_keys());
        if missing(&there).is_none() {
            return Ok(());
        }
    }
    let Some(missing) = missing(&there).filter(|_| !there.is_empty()) else { return Ok(()) };
    let near = nearest(missing, there.iter().map(String::as_str));
    let hint = near.map_or("run `squall list metrics` for all names".to_string(), |near| {
        format!("did you mean \"{near}\"?")
    });
    let hint = match missing.split_once(':') {
        Some((_, name)) => {
            format!("use least:{name} or most:{name}, which only compare and --pareto accept")
        }
        None => hint,
    };
    let name = &candidates[0].loaded.name;
    let message = format!("{name} has no metric \"{missing}\" in its first runs (from seed {seed}); {hint}");
    Err(ScenarioError::Comparison(message))
}

/// Maximum number of trial runs used to discover the available metrics.
const CHECKED: usize = 20;
