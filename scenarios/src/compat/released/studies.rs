//! The released plans and results of the studies that compare scenarios.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use super::{Hunt, ValidScenario};
use crate::campaigns::manifest::RunManifest;
use crate::campaigns::seeds::SeedShard;
use crate::campaigns::{Campaign, RunTable};
use crate::decide::advise::{Advice, Architecture, BasicRequirements};
use crate::decide::compare::Comparison;
use crate::decide::options::goal::{Objective, Requirement};
use crate::decide::options::metric::Metric;
use crate::decide::options::parameter::Parameter;
use crate::decide::sweep::design::Point;
use crate::decide::sweep::{Spec, Sweep};
use crate::format::error::ScenarioError;
use crate::search::explore::Exploration;
use crate::shards;
use sim_core::__private::compat::{Frozen, frozen_struct};

frozen_struct! {
    #[derive(Clone, Debug)]
    Candidate = crate::campaigns::Candidate {
        pub label: String,
        pub loaded: ValidScenario as frozen,
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    Plan = crate::decide::compare::Plan {
        pub candidates: Vec<Candidate> as frozen,
        pub baseline: usize,
        pub metrics: Vec<Metric>,
        pub bounds: Vec<Requirement>,
        pub seeds: std::ops::Range<u64>,
        pub precision: Option<f64>,
        pub seeds_max: u64,
        pub part: SeedShard,
        pub margin: f64,
    }
}

impl Plan {
    pub fn run(&self, campaign: &mut Campaign) -> (Comparison, RunTable) {
        self.thaw().run(campaign)
    }

    #[must_use]
    pub fn until(&self, runs: &RunTable) -> u64 {
        self.thaw().until(runs)
    }

    #[must_use]
    pub fn judge(&self, runs: &RunTable) -> Comparison {
        self.thaw().judge(runs)
    }

    #[must_use]
    pub fn all_metrics(&self) -> Vec<Metric> {
        self.thaw().all_metrics()
    }

    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        self.thaw().check_metrics()
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    SweepPlan = crate::decide::sweep::Plan {
        pub scenario: String,
        pub spec: Spec,
        pub parameters: Vec<Parameter>,
        pub requirements: Vec<Requirement>,
        pub pareto: Option<(Objective, Objective)>,
        pub points: Vec<Point>,
        pub candidates: Vec<Candidate> as frozen,
        pub seeds: Range<u64>,
        pub halving: bool,
        pub confirm: u64,
        pub part: SeedShard,
    }
}

impl SweepPlan {
    pub fn new(
        scenario: &str,
        overrides: &[String],
        spec: Spec,
        seeds: Range<u64>,
    ) -> Result<SweepPlan, ScenarioError> {
        crate::decide::sweep::Plan::new(scenario, overrides, spec, seeds).map(|it| Frozen::freeze(&it))
    }

    #[must_use]
    pub fn metrics(&self) -> Vec<String> {
        self.thaw().metrics()
    }

    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        self.thaw().check_metrics()
    }

    pub fn run(&self, campaign: &mut Campaign) -> (Sweep, RunTable) {
        self.thaw().run(campaign)
    }

    #[must_use]
    pub fn judge(&self, runs: &RunTable) -> Sweep {
        self.thaw().judge(runs)
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    Study = crate::decide::advise::Study {
        pub needs: BasicRequirements,
        pub designs: Vec<(Architecture, u32)>,
        pub plan: Plan as frozen,
    }
}

impl Study {
    pub fn new(needs: BasicRequirements, seeds: Range<u64>) -> Result<Study, ScenarioError> {
        crate::decide::advise::Study::new(needs, seeds).map(|it| Frozen::freeze(&it))
    }

    pub fn run(self, campaign: &mut Campaign) -> (Study, Advice, RunTable) {
        let (study, advice, runs) = self.thaw().run(campaign);
        (Study::freeze(&study), advice, runs)
    }

    #[must_use]
    pub fn judge(&self, worlds: &RunTable, stopped: bool) -> Advice {
        self.thaw().judge(worlds, stopped)
    }

    pub fn files(&self) -> Result<Vec<(String, String)>, ScenarioError> {
        self.thaw().files()
    }
}

frozen_struct! {
    #[derive(Clone, Debug)]
    Cause = crate::search::findings::Cause {
        pub detail: String,
        pub runs: u64,
        pub seed: u64,
        pub events: u64,
        pub loaded: ValidScenario as frozen,
    }
}

frozen_struct! {
    #[derive(Clone, Debug, Default)]
    RunFindings = crate::search::findings::RunFindings {
        pub runs: u64,
        pub failed: u64,
        pub causes: BTreeMap<String, Cause> as frozen,
    }
}

impl RunFindings {
    pub fn read(dir: &Path) -> Result<RunFindings, ScenarioError> {
        crate::search::findings::RunFindings::read(dir).map(|it| Frozen::freeze(&it))
    }
}

pub struct Merged {
    pub found: MergedResult,
    pub log: &'static str,
    pub lines: Vec<u8>,
    pub recipe: RunManifest,
}

pub enum MergedResult {
    Exploration(Box<ValidScenario>, Box<Exploration>),
    Comparison(Box<Plan>, Box<Comparison>, RunTable),
    Sweep(Box<SweepPlan>, Box<Sweep>, RunTable),
    Hunt(Box<ValidScenario>, Box<Hunt>),
}

impl From<shards::Merged> for Merged {
    fn from(shards::Merged { found, log, lines, recipe }: shards::Merged) -> Merged {
        use shards::MergedResult as Living;
        let found = match found {
            Living::Exploration(loaded, found) => {
                MergedResult::Exploration(Frozen::freeze(&loaded), Box::new(found.found))
            }
            Living::Comparison(plan, found, runs) => {
                MergedResult::Comparison(Frozen::freeze(&plan), found, runs)
            }
            Living::Sweep(plan, found, runs) => MergedResult::Sweep(Frozen::freeze(&plan), found, runs),
            Living::Hunt(loaded, found) => {
                MergedResult::Hunt(Frozen::freeze(&loaded), Frozen::freeze(&found))
            }
        };
        Merged { found, log, lines, recipe }
    }
}
