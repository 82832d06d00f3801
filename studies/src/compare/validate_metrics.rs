//! Checks that the requested metrics exist, so that a misspelled name fails before the campaign starts.

use std::collections::BTreeSet;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use checks::metric::failure_rate::FailureRate;
use checks::metric::is_known;
use checks::metric::served::Served;
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use scenarios::campaigns::{Candidate, RunSummary, Summarize};
use scenarios::catalog::{self, Kind};
use scenarios::format::error::ScenarioError;
use scenarios::metrics::Unresolved;
use scenarios::runner::{RunOptions, run};
use scenarios::syntax::nearest;

use crate::options::metric_names::TypedNames;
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
    typed_names: &TypedNames,
) -> Result<(), ScenarioError> {
    let known = |name: &String| catalog::list(Kind::Metrics).iter().any(|item| item.name == *name);
    let seed = seeds.start;
    let mut available: BTreeSet<String> = BTreeSet::new();
    let mut failure_rates = BTreeSet::new();
    for check in candidates.iter().flat_map(|candidate| candidate.loaded.scenario.all_checks()) {
        failure_rates.extend([FailureRate::AnyCheck.metric(), FailureRate::Check(&check.name()).metric()]);
    }
    let words = Vec::from_iter(candidates.iter().map(|candidate| candidate.loaded.scenario.metric_words()));
    // A declared mark that never occurs counts as 0.
    let is_given = |name: &String| failure_rates.contains(name) || words.iter().any(|own| own.has_mark(name));
    let missing = |available: &BTreeSet<String>| {
        wanted.iter().find(|name| !available.contains(*name) && !is_given(name))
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
        available.extend(world.iter().flat_map(|run| &run.served).flat_map(Served::metric_names));
        let run_metrics = world.map(|world| world.metrics).unwrap_or_default();
        let rates = run_metrics
            .keys()
            .filter_map(|name| Some(format!("{ERROR_RATE}{}", name.strip_prefix(AVAILABILITY)?)));
        available.extend(rates.collect::<Vec<_>>());
        available.extend(run_metrics.keys().cloned());
        if missing(&available).is_none() {
            return Ok(());
        }
    }
    let Some(missing) = missing(&available).filter(|_| !available.is_empty()) else { return Ok(()) };
    let typed = typed_names.get(missing).unwrap_or(missing);
    let hinted = |hint: &str, meant: Option<&str>| {
        let name = &candidates[0].loaded.name;
        let message =
            format!("{name} has no metric \"{typed}\" in its first runs (from seed {seed}); {hint}");
        Unresolved { message, meant: meant.map(String::from) }
    };
    let near_rate = nearest(missing, failure_rates.iter().map(String::as_str));
    let Unresolved { message, meant } =
        if let Some((_, name)) = missing.split_once(':').filter(|_| !is_known(missing)) {
            hinted(&format!("use least:{name} or most:{name}, which only compare and --pareto accept"), None)
        } else if let Some(warning) = lost_randomness(candidates).filter(|_| known(missing)) {
            hinted(&warning.to_string(), None)
        } else if let Some(rate) = near_rate.filter(|_| FailureRate::of_metric(missing).is_some()) {
            hinted(&format!("did you mean \"{rate}\"?"), Some(rate))
        } else {
            words[0].clone().with_seen(available.iter().cloned().collect()).absent(typed, missing)
        };
    Err(ScenarioError::Word { message, typed: typed.clone(), meant })
}

/// Maximum number of trial runs used to discover the available metrics.
const MAX_TRIAL_RUNS: usize = 20;
