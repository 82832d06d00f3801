//! Searches for rare failures: first with the obvious faults, and then with random ones.
//!
//! A hunt proceeds in rounds. Each round depends only on earlier rounds, so the result is the same for any number of
//! threads. A first run gives the `survey` and the `permissions`. `planner` then generates each run by a [`Strategy`]: a
//! new run gets its `load`, a `variation` of the settings, and its `faults`. A derived run continues one from the
//! `corpus`. [`exhaustive`] instead enumerates all runs close to a base run.

mod corpus;
pub(crate) mod draws;
pub mod exhaustive;
mod faults;
mod hunter;
mod listed_run;
mod load;
mod missing_checks;
mod patience;
mod permissions;
mod planner;
mod recording;
mod settings;
pub mod shard;
mod states;
pub(crate) mod strategy;
mod survey;
mod system;
mod templates;
mod trial;
mod tried;
mod variation;
mod verdict;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::coverage::Coverage;
use scenarios::campaigns::property_tally::PropertyTally;
use scenarios::format::capsule::Capsule;
use scenarios::format::check_name;
use scenarios::format::schema::{CheckSpec, Expect, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::FailureId;
use scenarios::runner::parallel::par_map;
use serde::{Deserialize, Serialize};

pub use faults::stretch::STRETCH_MAX;
use hunter::{Finished, Hunter};
pub use listed_run::ListedRun;
pub use settings::Changed;
pub use strategy::Strategy;
pub use tried::Tried;

/// Number of runs per round.
pub const ROUND: u64 = 48;

/// A distinct failure that a hunt found in one or more runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Bug {
    /// The check that fails, or `panic`.
    #[serde(deserialize_with = "check_name::read")]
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
    #[serde(with = "shard::as_text")]
    pub capsule: Capsule,
    pub(crate) events: u64,
    /// The strategy of the first run with this failure.
    #[serde(skip)]
    pub strategy: Option<Strategy>,
}

impl Bug {
    #[must_use]
    pub fn id(&self) -> FailureId {
        FailureId::new(&self.check, &self.anomaly)
    }
}

/// The results of a hunt: failures, run counts and coverage.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hunt {
    /// The seed of the first run.
    #[serde(rename = "from")]
    pub seed: u64,
    /// Distinct failures, in order of discovery.
    pub bugs: Vec<Bug>,
    /// Total number of runs.
    pub runs: u64,
    /// Number of distinct coverage features seen.
    pub behaviours: usize,
    /// Estimated probability that the next run shows a new coverage feature.
    pub chance_of_new: f64,
    /// For each setting that the hunt changed, the number of runs in which it differed from the scenario.
    #[serde(default, deserialize_with = "settings::read_counts")]
    pub changed: BTreeMap<String, u64>,
    /// The runs that neither passed nor failed, by cause.
    #[serde(default)]
    pub unjudged: BTreeMap<Cause, Unjudged>,
    /// Every run, in order, if [`HuntOptions::lists_runs`] was set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listed: Option<Vec<ListedRun>>,
    /// The caveats of the runs, without those of the faults that the hunt added.
    #[serde(default)]
    pub caveats: CaveatTally,
    /// The properties that at least one run must satisfy.
    #[serde(default, skip_serializing_if = "PropertyTally::is_empty")]
    pub properties: PropertyTally,
    /// For each check, the number of runs in which it had no verdict.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "shard::read_by_check")]
    pub(crate) undecided: BTreeMap<String, u64>,
    /// What to add to the scenario, if no check could decide in any run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// The faults that the runs have had, and those that they have not.
    #[serde(default)]
    pub tried: Tried,
    /// The diagnosis of a process that does not run even without faults. It ends the hunt after one round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broken: Option<String>,
    pub(crate) seen: Coverage,
    /// The hunt's [`HuntOptions::by`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) by: Option<Strategy>,
    /// The hunt's [`HuntOptions::keeps_settings`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keeps_settings: bool,
}

/// The reason why a run has no verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The hunt's changes made the scenario invalid.
    Invalid,
    /// The run stopped at a limit.
    Limit,
    /// All checks were inconclusive.
    Undecided,
}

/// A group of runs that have no verdict for the same reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Unjudged {
    /// Number of runs in the group.
    pub runs: u64,
    /// One-based number of the group's first run.
    pub first: u64,
    /// Message that explains why the first run has no verdict.
    pub detail: String,
}

/// How to hunt.
#[derive(Clone, Copy, Debug)]
pub struct HuntOptions {
    /// The only strategy to use, or `None` for a mix of all.
    pub by: Option<Strategy>,
    /// The seed of the first run.
    pub seed: u64,
    /// Whether runs only add faults and changes to the scenario.
    pub keeps_settings: bool,
    /// Whether the result lists every run.
    pub lists_runs: bool,
}

impl HuntOptions {
    /// Returns the options of a hunt that mixes all strategies and varies the settings.
    #[must_use]
    pub fn seeded(seed: u64) -> HuntOptions {
        HuntOptions { by: None, seed, keeps_settings: false, lists_runs: false }
    }

    /// Names both sets of flags for a message, if they differ in more than the seed.
    #[must_use]
    pub fn difference(&self, other: &HuntOptions) -> Option<String> {
        let flags = |options: &HuntOptions| {
            let by = options.by.map(|strategy| format!("--by {}", strategy.name_and_help().0));
            let flags: Vec<String> =
                by.into_iter().chain(options.keeps_settings.then(|| "--keep-settings".into())).collect();
            if flags.is_empty() { "the defaults".into() } else { format!("`{}`", flags.join(" ")) }
        };
        let differs = (self.by, self.keeps_settings) != (other.by, other.keeps_settings);
        differs.then(|| format!("{} and {}", flags(self), flags(other)))
    }
}

/// Hunts for failures, calling `keep_going` between rounds of runs until it returns false.
///
/// The scenario's faults stay in every run. Only the liveness checks and those that must hold under any faults are
/// evaluated. Runs have less load and other settings than the scenario, except for the settings that its overrides address.
pub fn hunt(
    loaded: &ValidScenario,
    options: HuntOptions,
    stop: &AtomicBool,
    keep_going: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Hunt, String> {
    let mut hunter = Hunter::new(loaded, options, is_hunted)?;
    while hunter.found.broken.is_none() && keep_going(&hunter.found) && !stop.load(Ordering::Relaxed) {
        let runs = par_map(&hunter.begin_round(), |task| {
            let goes_on = || !stop.load(Ordering::Relaxed);
            goes_on().then(|| hunter.run(task, hunter.trial(task))).filter(|_| goes_on())
        });
        let is_whole = runs.iter().all(Option::is_some);
        let runs: Vec<Finished> = runs.into_iter().flatten().collect();
        // Only whole rounds can be repeated, so a part of one counts only if it has news.
        if is_whole || runs.iter().any(|run| run.has_new_failure(&hunter.found)) {
            runs.into_iter().for_each(|run| hunter.add(run));
        }
        hunter.end_round();
    }
    hunter.found.advise(loaded);
    Ok(hunter.found)
}

/// Returns the first failure for which `accept` returns true, within the first `runs` runs of a [`hunt`] with all
/// strategies. Runs sequentially on this thread.
///
/// # Errors
/// The scenario has no check that must hold under any faults.
pub fn find(
    loaded: &ValidScenario,
    seed: u64,
    runs: u64,
    accept: &mut dyn FnMut(&Bug) -> bool,
) -> Result<Option<Bug>, String> {
    let mut hunter = Hunter::new(
        loaded,
        HuntOptions { by: None, seed, keeps_settings: false, lists_runs: false },
        CheckSpec::holds_under_any_faults,
    )?;
    while hunter.found.runs < runs {
        let left = runs - hunter.found.runs;
        let tasks = hunter.begin_round().into_iter().take(left.min(ROUND) as usize);
        for (trial, task) in tasks.map(|task| (hunter.trial(&task), task)).collect::<Vec<_>>() {
            hunter.found.bugs.clear();
            hunter.add(hunter.run(&task, trial));
            if let Some(bug) = hunter.found.bugs.iter().find(|bug| accept(bug)) {
                return Ok(Some(bug.clone()));
            }
        }
    }
    Ok(None)
}

/// Returns the scenario with only the checks that `is_judged` selects. Fails if there are none.
fn with_checks(loaded: &ValidScenario, is_judged: fn(&CheckSpec) -> bool) -> Result<Scenario, String> {
    let mut base = loaded.scenario.clone();
    base.checks.retain(is_judged);
    base.demonstrates.clear();
    base.expect = Expect::Holds;
    // Async code may have only its own assertions.
    if base.checks.is_empty() && base.model.runtime().is_none() {
        let advice = missing_checks::advice(&base, loaded.seed());
        return Err(format!("this scenario has no check that must hold under any faults: {advice}"));
    }
    Ok(base)
}

/// Returns whether a hunt with random faults evaluates a check.
#[must_use]
pub fn is_hunted(check: &CheckSpec) -> bool {
    check.holds_under_any_faults() || check.is_liveness()
}

impl Bug {
    /// Returns the event count of the shortest failing run.
    #[must_use]
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the settings in which the shortest failing run differs from the original scenario.
    #[must_use]
    pub fn changed(&self, hunted: &Scenario) -> Vec<Changed> {
        settings::changed(hunted, &self.capsule.loaded.scenario)
    }
}

impl Hunt {
    fn new(options: HuntOptions) -> Hunt {
        let HuntOptions { by, seed, keeps_settings, lists_runs } = options;
        Hunt { seed, by, keeps_settings, listed: lists_runs.then(Vec::new), ..Hunt::default() }
    }

    /// Returns the options with which the hunt ran.
    #[must_use]
    pub fn options(&self) -> HuntOptions {
        HuntOptions {
            by: self.by,
            seed: self.seed,
            keeps_settings: self.keeps_settings,
            lists_runs: self.listed.is_some(),
        }
    }

    fn advise(&mut self, loaded: &ValidScenario) {
        if self.broken.is_none() && self.has_judged_nothing() && self.unjudged.contains_key(&Cause::Undecided)
        {
            self.advice = Some(missing_checks::advice(&loaded.scenario, self.seed));
        }
    }
}
