//! Shrinks a failing run to the smallest scenario that still fails the same check: fewer nodes, clients, operations,
//! faults, lost messages and epochs, weaker faults, shorter times and simpler settings.
//!
//! Every step is verified by running it. `stages` has the order of the steps. `passes` has the reductions that keep the
//! seed, which use `materialize` and `ddmin`. Where they get stuck, `walk` tries the random `edits`, and `reseed`
//! searches for other runs. `causes` and `robustness` make the result robust to latency changes.

mod causes;
mod ddmin;
mod edits;
mod found;
pub(crate) mod materialize;
mod numbers;
mod passes;
mod reseed;
mod robustness;
mod smallest;
mod stages;
pub(crate) mod task_order;
mod timeline;
mod trigger_log;
mod walk;

use std::sync::atomic::AtomicBool;

use scenarios::format::capsule::Capsule;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::failure::oracle::FailureOracle;

use found::Found;
pub use robustness::LATENCIES;
use smallest::Origin;
pub use smallest::SmallestSoFar;
use stages::Shrinker;

/// The size of a failing run, in terms of what a person must read to understand it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    pub nodes: u32,
    /// Number of client operations.
    pub operations: usize,
    /// Number of injected faults that had an effect.
    pub faults: usize,
    /// Number of messages that the network dropped, duplicated or corrupted.
    pub messages: u64,
    pub events: u64,
}

impl Size {
    fn of(outcome: &Outcome) -> Size {
        let record = &outcome.record;
        let network = &record.network;
        Size {
            nodes: record.own_nodes(),
            operations: record.history.entries.len(),
            faults: record.effective_faults().count(),
            messages: network.lost + network.duplicated + network.corrupted + network.overflowed,
            events: record.events,
        }
    }
}

/// The result of shrinking a failing run.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smallest failing run found.
    pub capsule: Capsule,
    /// Outcome of the shrunk run.
    pub outcome: Outcome,
    /// Name of the check that fails in both the original and the shrunk run.
    pub check: String,
    /// Size of the original run.
    pub before: Size,
    /// Size of the shrunk run.
    pub after: Size,
    /// Number of latency factors in [`LATENCIES`] under which the shrunk run still fails. 0 if shrinking was
    /// interrupted.
    pub survived: usize,
    /// Number of runs that shrinking took.
    pub runs: u64,
    /// True if shrinking was interrupted before it finished.
    pub is_stopped: bool,
}

/// A progress notification from the shrinker.
#[derive(Clone, Copy, Debug)]
pub enum ShrinkProgress<'a> {
    /// The step with this index in [`STEPS`] has begun.
    Step(usize),
    /// A smaller scenario was found.
    Smaller(&'a Scenario),
}

/// Descriptions of the shrinker's steps, for progress output.
pub const STEPS: [&str; 5] = [
    "a shorter run",
    "fewer operations, faults and lost messages",
    "a smaller cluster",
    "the same failure with fewer steps",
    "a failure that survives other latencies",
];

/// Shrinks a run that fails `check`, or its first failing check if `check` is `None`. Reports progress to
/// `on_progress`. Set `stop` from another thread to end early with the smallest run so far.
///
/// # Errors
/// No check fails, or the named check does not fail.
pub fn shrink(
    loaded: &ValidScenario,
    seed: u64,
    check: Option<&str>,
    on_progress: &dyn Fn(ShrinkProgress<'_>),
    stop: &AtomicBool,
) -> Result<Shrunk, String> {
    shrink_into(loaded, seed, check, on_progress, stop, &SmallestSoFar::default())
}

/// Like [`shrink`], but also stores each smaller run in `so_far`. Another thread can take a result from there without
/// waiting for the runs in progress.
///
/// # Errors
/// No check fails, or the named check does not fail.
pub fn shrink_into(
    loaded: &ValidScenario,
    seed: u64,
    check: Option<&str>,
    on_progress: &dyn Fn(ShrinkProgress<'_>),
    stop: &AtomicBool,
    so_far: &SmallestSoFar,
) -> Result<Shrunk, String> {
    let (mut judge, outcome) = FailureOracle::of(loaded, seed, check, stop)?;
    judge.require_named_anomaly();
    judge.keep_clear_of_faults(&loaded.scenario, &outcome);
    let origin = Origin::of(loaded, &judge, &outcome);
    so_far.begin(&origin, &loaded.scenario, seed, &outcome);
    let keep =
        |scenario: &Scenario, seed, outcome: &Outcome, runs| so_far.offer(scenario, seed, outcome, runs);
    let mut judge = FailureOracle { on_reproduced: Some(&keep), ..judge };
    let start = Found::new(&judge, loaded.scenario.clone(), seed, outcome);
    let finished = Shrinker::new(&mut judge, on_progress).shrink(start);
    let runs = judge.runs.into_inner();
    let shrunk = match finished {
        Some((Found { scenario, seed, outcome, .. }, survived)) => {
            Shrunk { survived, is_stopped: false, ..origin.result(scenario, seed, outcome) }
        }
        None => so_far.get().expect("it holds at least the original run"),
    };
    Ok(Shrunk { runs, ..shrunk })
}
