//! The released methods that take or return a frozen type, of types that are not frozen.

use std::io;
use std::ops::Range;

use super::{Capsule, Outcome, Plan, ReplayResult, Study, SweepPlan, ValidScenario};
use crate::campaigns::manifest::RunManifest;
use crate::campaigns::seeds::{SeedShard, Seeds};
use crate::campaigns::{self, Campaign, RunKey, RunSummary};
use crate::decide::advise::Advice;
use crate::decide::advise::result::Change;
use crate::decide::compare::Comparison;
use crate::decide::metastable::Search;
use crate::decide::options::vary::Vary;
use crate::decide::sweep::Sweep;
use crate::format::error::ScenarioError;
use crate::search::explore::SeedSummary;
use crate::search::regressions::Regressions;
use crate::shards::Manifest;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim_core::__private::compat::Frozen;

/// The part of a run that a campaign keeps.
pub trait Summarize: Serialize + DeserializeOwned + Send {
    fn of(outcome: Outcome) -> Self;
    fn panicked(message: String) -> Self;
    fn is_failure(&self) -> bool;
}

/// Adapts a summary of the released trait to the living one.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct Released<T>(T);

impl<T: Summarize> campaigns::Summarize for Released<T> {
    const READS_VALUES: bool = true;
    fn of(outcome: crate::runner::Outcome) -> Self {
        Released(T::of(outcome.into()))
    }
    fn panicked(message: String) -> Self {
        Released(T::panicked(message))
    }
    fn is_failure(&self) -> bool {
        self.0.is_failure()
    }
}

impl Summarize for RunSummary {
    fn of(outcome: Outcome) -> Self {
        campaigns::Summarize::of(outcome.thaw())
    }
    fn panicked(message: String) -> Self {
        campaigns::Summarize::panicked(message)
    }
    fn is_failure(&self) -> bool {
        campaigns::Summarize::is_failure(self)
    }
}

impl Campaign<'_> {
    /// Runs each scenario with each seed, reusing logged runs. `scenarios` pairs each scenario with an index; the
    /// results are sorted by seed, then by that index. If the campaign is stopped, the results are partial.
    pub fn run<T: Summarize>(
        &mut self,
        scenarios: &[(usize, &ValidScenario)],
        seeds: &Seeds,
    ) -> Vec<(RunKey, T)> {
        let living = Vec::from_iter(scenarios.iter().map(|(index, loaded)| (*index, loaded.thaw())));
        let living = Vec::from_iter(living.iter().map(|(index, loaded)| (*index, loaded)));
        self.run_all(&living, seeds).into_iter().map(|(key, Released(summary))| (key, summary)).collect()
    }
}

impl Search<'_, '_> {
    /// The search holds no frozen scenario to borrow, so each item leaks one.
    pub fn panics(&self) -> impl Iterator<Item = (&ValidScenario, u64, &str)> {
        self.panicked_runs()
            .map(|(loaded, seed, reason)| (&*Box::leak(Box::new(loaded.into())), seed, reason))
    }
}

impl RunManifest {
    pub fn add(&mut self, loaded: &ValidScenario) -> bool {
        self.insert(&loaded.thaw())
    }

    pub fn load(&self, hash: &str) -> Result<ValidScenario, ScenarioError> {
        self.scenario(hash).map(|it| Frozen::freeze(&it))
    }
}

impl Advice {
    #[must_use]
    pub fn change(&self, study: &Study, change: &Change) -> String {
        self.describe_change(&study.thaw(), change)
    }

    #[must_use]
    pub fn reasons(&self, study: &Study, candidate: usize) -> Vec<String> {
        self.reasons_against(&study.thaw(), candidate)
    }

    #[must_use]
    pub fn to_json(&self, study: &Study) -> Value {
        self.document(&study.thaw())
    }
}

impl SeedSummary {
    #[must_use]
    pub fn of(outcome: Outcome) -> SeedSummary {
        SeedSummary::new(outcome.thaw())
    }
}

impl Regressions {
    pub fn beside(loaded: &ValidScenario) -> Result<Option<Regressions>, ScenarioError> {
        Regressions::of_scenario(&loaded.thaw())
    }

    #[must_use]
    pub fn changed_settings(&self, loaded: &ValidScenario) -> String {
        self.changes_from(&loaded.thaw())
    }

    pub fn keep(&mut self, capsule: Capsule) -> io::Result<String> {
        self.add(capsule.thaw())
    }

    #[must_use]
    pub fn repeat(&self) -> ReplayResult {
        Frozen::freeze(&self.replay())
    }
}

impl Manifest {
    #[must_use]
    pub fn compare(scenarios: &[String], overrides: &[String], vary: &[Vary], plan: &Plan) -> Manifest {
        Manifest::of_comparison(scenarios, overrides, vary, &plan.thaw())
    }

    #[must_use]
    pub fn explore(scenario: &str, loaded: &ValidScenario, seeds: Range<u64>, part: SeedShard) -> Manifest {
        Manifest::of_exploration(scenario, &loaded.thaw(), seeds, part)
    }

    #[must_use]
    pub fn hunt(scenario: &str, loaded: &ValidScenario, seeds: Range<u64>, part: SeedShard) -> Manifest {
        Manifest::of_hunt(scenario, &loaded.thaw(), seeds, part)
    }

    #[must_use]
    pub fn sweep(overrides: &[String], plan: &SweepPlan) -> Manifest {
        Manifest::of_sweep(overrides, &plan.thaw())
    }

    #[must_use]
    pub fn named(&self, plan: &Plan, found: Comparison) -> Comparison {
        self.name_comparison(&plan.thaw(), found)
    }
}

impl Sweep {
    #[must_use]
    pub fn to_json(&self, plan: &SweepPlan) -> Value {
        self.document(&plan.thaw())
    }
}
