//! `squall advise`: recommends an architecture for a file of requirements.
//!
//! [`requirements_file`] defines the file format, and `architectures.ron` lists the architectures. `candidates` builds
//! a load test and a failure test for each architecture, using `sites`, `traffic` and `failures`. `runs` runs the tests
//! with the same seeds, and [`requirements`] turns the requirements into checks. [`result`] chooses the cheapest
//! candidate that meets every requirement in every run. `audit` independently rechecks that candidate's histories, and
//! `verification` reports the result.

mod assumptions;
mod audit;
mod candidates;
mod failures;
mod files;
pub mod findings;
pub mod requirements;
pub mod requirements_file;
pub mod result;
mod runs;
mod sites;
pub mod summary;
mod traffic;
mod verification;

use std::ops::Range;
use std::sync::Arc;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::campaigns::{Campaign, Candidate, RunKey, RunTable};
use scenarios::format::error::ScenarioError;
use scenarios::format::schema::{CheckSpec, Scenario};

use crate::compare::dominance::MARGIN;
use crate::compare::{Metric, Plan};
use crate::looks::Looks;
pub use candidates::Architecture;
use candidates::{Design, architectures, loaded};
pub use findings::Findings;
use requirements::{LOST, MetricNames, OUTAGE, Subject, check, is_met};
pub use requirements_file::{BasicRequirements, Requirements};
pub use result::Advice;
use runs::Runner;
pub use verification::{AuditResult, Verification};

/// The template for a new requirements file.
pub const STARTER: &str = include_str!("starter.ron");

/// The requirements that more nodes may help to meet.
const SIZE_DEPENDENT: [Subject; 4] = [Subject::Load, Subject::Reads, Subject::Writes, Subject::Downtime];

/// The candidate designs for a set of requirements, and the plan for comparing them.
#[derive(Clone, Debug)]
pub struct Study {
    /// The basic requirements. [`Study::requirements`] returns the full set.
    pub needs: BasicRequirements,
    /// The architecture and node count of each candidate in `plan`.
    pub designs: Vec<(Architecture, u32)>,
    /// The plan for comparing the candidates' failure tests.
    pub plan: Plan,
}

impl Study {
    /// Like [`Study::of`], but takes only the basic requirements.
    ///
    /// # Errors
    /// If a model cannot be configured for these requirements.
    pub fn new(needs: BasicRequirements, seeds: Range<u64>) -> Result<Study, ScenarioError> {
        Study::of(needs.into(), seeds)
    }

    /// Creates candidates for each architecture, at its smallest and its largest node count.
    ///
    /// # Errors
    /// If a model cannot be configured for these requirements.
    pub fn of(requirements: Requirements, seeds: Range<u64>) -> Result<Study, ScenarioError> {
        let (needs, requirements) = (requirements.needs(), Arc::new(requirements));
        let (mut designs, mut candidates) = (Vec::new(), Vec::new());
        for mut architecture in architectures()? {
            architecture.requirements = Some(requirements.clone());
            for nodes in architecture.node_counts(&requirements) {
                let design = Design::new(&architecture, nodes, &requirements);
                runs::load_test(&design)?;
                // Only linearizability needs the whole history. All other requirements are bounds on metrics.
                let scenario = Scenario { checks: vec![CheckSpec::Linearizable], ..design.failure_test()? };
                candidates
                    .push(Candidate { loaded: loaded(&design.label(), &scenario)?, label: design.label() });
                designs.push((architecture.clone(), nodes));
            }
        }
        let names = MetricNames::of(&needs);
        let metrics = [names.mean, names.reads, names.writes, OUTAGE, LOST].map(Metric::known);
        let plan = Plan {
            candidates,
            baseline: 0,
            metrics: metrics.to_vec(),
            bounds: Vec::new(),
            seeds_max: seeds.end - seeds.start,
            looks: Looks::default(),
            seeds,
            precision: None,
            part: SeedShard::WHOLE,
            margin: MARGIN,
            typed_names: Default::default(),
        };
        Ok(Study { needs, designs, plan })
    }

    /// Returns the requirements that the candidates were built from.
    #[must_use]
    pub fn requirements(&self) -> Requirements {
        let stored = self.designs.first().and_then(|(architecture, _)| architecture.requirements.as_deref());
        stored.cloned().unwrap_or_else(|| self.needs.clone().into())
    }

    /// Runs the study. The findings have only the candidates that ran.
    ///
    /// Each architecture runs at its smallest size, and also at its largest if more nodes might fix a missed
    /// requirement. The best candidate is then audited. If it fails the audit, the next best is audited.
    pub fn run(self, campaign: &mut Campaign) -> Findings {
        let requirements = self.requirements();
        let is_larger =
            |index: &usize| *index > 0 && self.designs[*index].0.name == self.designs[*index - 1].0.name;
        let (mut larger, mut tested): (Vec<usize>, Vec<usize>) = (0..self.designs.len()).partition(is_larger);
        let mut runner = Runner { study: &self, requirements: &requirements, campaign };
        let mut worlds = RunTable::default();
        worlds.add(runner.test(&tested));
        larger.retain(|index| !runner.campaign.is_stopped() && self.needs_more_nodes(*index - 1, &worlds));
        worlds.add(runner.test(&larger));
        tested.extend(larger);
        tested.sort_unstable();

        let (study, mut worlds) = self.restrict_to(&tested, &worlds);
        let mut runner = Runner { study: &study, requirements: &requirements, campaign };
        let mut verified = Vec::new();
        loop {
            let advice = study.judge(&worlds, runner.campaign.is_stopped());
            match advice.choice.filter(|choice| !advice.stopped && !verified.contains(choice)) {
                Some(choice) => {
                    runner.verify(choice, &mut worlds);
                    verified.push(choice);
                }
                None => return Findings::new(study, advice, worlds),
            }
        }
    }

    /// Returns true if a candidate misses a requirement that more nodes might meet.
    fn needs_more_nodes(&self, candidate: usize, worlds: &RunTable) -> bool {
        let check =
            |subject| check(&self.needs, subject, &self.designs[candidate].0, &MetricNames::of(&self.needs));
        let checks: Vec<CheckSpec> = SIZE_DEPENDENT.into_iter().filter_map(check).collect();
        let mut runs = self.plan.seeds.clone().filter_map(|seed| worlds.get(RunKey { seed, candidate }));
        runs.any(|world| checks.iter().any(|check| !is_met(world, check)))
    }

    /// Returns the study and its runs restricted to the candidates in `kept`, renumbered.
    fn restrict_to(&self, kept: &[usize], worlds: &RunTable) -> (Study, RunTable) {
        let candidates = kept.iter().map(|index| self.plan.candidates[*index].clone()).collect();
        let plan = Plan { candidates, ..self.plan.clone() };
        let mut kept_runs = RunTable::default();
        for seed in plan.seeds.start..plan.seeds.end.min(worlds.end()) {
            let worlds = kept.iter().enumerate().filter_map(|(candidate, before)| {
                let world = worlds.get(RunKey { seed, candidate: *before })?;
                Some((RunKey { seed, candidate }, world.clone()))
            });
            kept_runs.add(worlds.collect());
        }
        let designs = kept.iter().map(|index| self.designs[*index].clone()).collect();
        (Study { needs: self.needs.clone(), designs, plan }, kept_runs)
    }

    /// Computes the advice from finished runs.
    #[must_use]
    pub fn judge(&self, worlds: &RunTable, stopped: bool) -> Advice {
        Advice::of(self, worlds, stopped)
    }
}
