//! Checks that the requested metrics exist, so that a misspelled name fails before the campaign starts.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use checks::metric::failure_rate::FailureRate;
use checks::metric::is_per_client;
use checks::metric::served::Served;
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use scenarios::campaigns::{Candidate, RunSummary, Summarize};
use scenarios::catalog::{self, Kind};
use scenarios::format::error::ScenarioError;
use scenarios::format::schema::CheckSpec;
use scenarios::runner::{RunOptions, run};
use scenarios::syntax::nearest;

use crate::varied::caveats::lost_randomness;

/// Checks that each metric in `wanted` appears in one of the first runs of some candidate.
///
/// Tries several seeds for metrics in the catalogue, because some appear only in some runs (detection time, for
/// example). A run that panics has no metrics. A run that hits a limit may lack some, so this function then returns
/// `Ok` and leaves it to the results to report the limit.
///
/// # Errors
/// Names the first missing metric and suggests the closest match.
pub(crate) fn check_metrics(
    candidates: &[Candidate],
    seeds: Range<u64>,
    wanted: &[String],
) -> Result<(), ScenarioError> {
    let known = |name: &String| catalog::list(Kind::Metrics).iter().any(|item| item.name == *name);
    let seed = seeds.start;
    let mut available: BTreeSet<String> = BTreeSet::new();
    let mut failure_rates = BTreeSet::new();
    for check in candidates.iter().flat_map(|candidate| candidate.loaded.scenario.all_checks()) {
        failure_rates.extend([FailureRate::AnyCheck.metric(), FailureRate::Check(&check.name()).metric()]);
    }
    let missing = |available: &BTreeSet<String>| {
        wanted.iter().find(|name| !available.contains(*name) && !failure_rates.contains(*name))
    };
    // Some metrics occur only at one end of a range, so the trials alternate between the ends.
    let from_both_ends =
        candidates.iter().zip(candidates.iter().rev()).flat_map(<[_; 2]>::from).take(candidates.len());
    let worlds = seeds.flat_map(|seed| from_both_ends.clone().map(move |candidate| (seed, candidate)));
    for (seed_now, candidate) in worlds.take(MAX_TRIAL_RUNS) {
        if seed_now > seed && !missing(&available).is_some_and(known) {
            break;
        }
        let outcome =
            catch_unwind(AssertUnwindSafe(|| run(&candidate.loaded, seed_now, &RunOptions::default())));
        let world = outcome.map(RunSummary::of);
        if world.as_ref().is_ok_and(|world| world.limit.is_some()) {
            return Ok(());
        }
        available
            .extend(world.iter().flat_map(|run| &run.served).flat_map(Served::metrics).map(|(name, _)| name));
        let run_metrics = world.map_or_else(|_| BTreeMap::new(), |world| world.metrics);
        let rates = run_metrics
            .keys()
            .filter_map(|name| Some(format!("{ERROR_RATE}{}", name.strip_prefix(AVAILABILITY)?)));
        available.extend(rates.collect::<Vec<_>>());
        available.extend(run_metrics.into_keys());
        if missing(&available).is_none() {
            return Ok(());
        }
    }
    let Some(missing) = missing(&available).filter(|_| !available.is_empty()) else { return Ok(()) };
    let hint = match missing.split_once(':') {
        Some((_, name)) => {
            format!("use least:{name} or most:{name}, which only compare and --pareto accept")
        }
        None => match lost_randomness(candidates).filter(|_| known(missing)) {
            Some(warning) => warning.to_string(),
            None => {
                let checks = candidates[0].loaded.scenario.checks.iter().map(CheckSpec::name);
                suggestion(
                    missing,
                    &available.iter().cloned().chain(checks).chain(failure_rates.clone()).collect(),
                )
            }
        },
    };
    let name = &candidates[0].loaded.name;
    let message = format!("{name} has no metric \"{missing}\" in its first runs (from seed {seed}); {hint}");
    Err(ScenarioError::Comparison(message))
}

/// Names the metric with the nearest spelling, or else those that share the most words with `missing`.
fn suggestion(missing: &str, available: &BTreeSet<String>) -> String {
    const NAMED_MAX: usize = 6;
    let names = || available.iter().map(String::as_str).filter(|name| !is_per_client(name));
    let shared =
        |name: &str| missing.split(['_', ' ']).filter(|word| word.len() > 2 && name.contains(word)).count();
    let most = names().map(shared).max().unwrap_or(0).max(1);
    let near: Vec<&str> = match nearest(missing, names()) {
        Some(name) => vec![name],
        None => names().filter(|name| shared(name) == most).take(NAMED_MAX).collect(),
    };
    if near.is_empty() {
        return "run `squall list metrics` for all names".into();
    }
    format!("did you mean \"{}\"?", near.join("\", \""))
}

/// Maximum number of trial runs used to discover the available metrics.
const MAX_TRIAL_RUNS: usize = 20;
