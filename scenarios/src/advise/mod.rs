//! An architecture from requirements: `squall advise`.
//!
//! [`needs`] is the vocabulary of the file, `architectures.ron` the list of architectures, `candidates` makes a scenario of each,
//! and `requirements` turns the file into checks. A paired comparison runs all candidates with the same seeds. [`answer`] chooses
//! the cheapest that meets every requirement in every run, and finds the requirements that decide.

pub mod answer;
mod candidates;
pub mod needs;
pub mod requirements;
pub mod words;

use std::ops::Range;

use sim_core::lists::{CollectVec as _, Order as _};

use crate::campaign::part::{Part, Seeds};
use crate::campaign::{Campaign, Candidate, WorldKey, Worlds};
use crate::compare::size::MARGIN;
use crate::compare::{Metric, Plan, variants};
use crate::error::ScenarioError;
use crate::schema::{CheckSpec, Scenario};

pub use self::answer::Advice;
pub use self::candidates::Architecture;
pub use self::needs::Needs;

use self::candidates::{architectures, counted, loaded};
use self::requirements::{LOST, Names, OUTAGE, Subject, check, is_met};

/// A file to start from.
pub const STARTER: &str = include_str!("starter.ron");

/// The candidates for some requirements.
#[derive(Clone, Debug)]
pub struct Study {
    /// The requirements.
    pub needs: Needs,
    /// The architecture and the number of nodes of each candidate of the plan.
    pub designs: Vec<(Architecture, u32)>,
    /// The comparison that runs them.
    pub plan: Plan,
}

impl Study {
    /// Makes a candidate of each architecture, with the fewest nodes and with all.
    ///
    /// # Errors
    /// A model that cannot be configured for these requirements.
    pub fn new(needs: Needs, seeds: Range<u64>) -> Result<Study, ScenarioError> {
        let mut designs = Vec::new();
        for architecture in architectures()? {
            let sizes = architecture.sizes(&needs);
            designs.extend(sizes.into_iter().map(|size| (architecture.clone(), size)));
        }
        let mut candidates = Vec::new();
        for (architecture, size) in &designs {
            // The one check that needs the whole history; all others are bounds on metrics.
            let checks = vec![CheckSpec::Linearizable];
            let scenario = Scenario { checks, ..architecture.scenario(&needs, *size)? };
            let label = format!("{}, {}", architecture.name, counted(*size, "node"));
            candidates.push(Candidate { loaded: loaded(&label, &scenario)?, label });
        }
        let names = Names::of(&needs);
        let metrics = [names.mean, names.reads, names.writes, OUTAGE, LOST].map(Metric::known);
        let plan = Plan {
            candidates,
            baseline: 0,
            metrics: metrics.to_vec(),
            bounds: Vec::new(),
            seeds_max: seeds.end - seeds.start,
            seeds,
            precision: None,
            part: Part::WHOLE,
            margin: MARGIN,
        };
        Ok(Study { needs, designs, plan })
    }

    /// Runs each architecture with its fewest nodes, and with all where those miss a requirement that more nodes may meet.
    /// Answers the study of the candidates that ran, with their runs.
    pub fn run(self, campaign: &mut Campaign) -> (Study, Advice, Worlds) {
        let seeds = Seeds::all(self.plan.seeds.clone());
        let variants = variants(&self.plan.candidates);
        let is_larger =
            |place: &usize| *place > 0 && self.designs[*place].0.name == self.designs[*place - 1].0.name;
        let (larger, mut kept): (Vec<usize>, Vec<usize>) = (0..self.designs.len()).partition(is_larger);
        let of = |places: &[usize]| places.iter().map(|place| variants[*place]).collect_vec();
        let mut worlds = Worlds::default();
        worlds.extend(campaign.run(&of(&kept), &seeds));
        let falls_short = |place: &usize| {
            let has_leader = self.designs[*place].0.has_leader();
            let checks = SIZED.into_iter().filter_map(|own| check(&self.needs, own, has_leader));
            let checks: Vec<CheckSpec> = checks.collect_vec();
            let mut own = self
                .plan
                .seeds
                .clone()
                .filter_map(|seed| worlds.get(WorldKey { seed, candidate: *place - 1 }));
            own.any(|world| checks.iter().any(|check| !is_met(world, check)))
        };
        let larger: Vec<usize> = larger.into_iter().filter(falls_short).collect_vec();
        worlds.extend(campaign.run(&of(&larger), &seeds));
        kept.extend(larger);
        kept.order();
        let (study, worlds) = self.only(&kept, &worlds);
        let advice = study.judge(&worlds, campaign.is_stopped());
        (study, advice, worlds)
    }

    /// The study of some of its candidates, with their runs.
    fn only(&self, kept: &[usize], worlds: &Worlds) -> (Study, Worlds) {
        let candidates = kept.iter().map(|place| self.plan.candidates[*place].clone()).collect_vec();
        let plan = Plan { candidates, ..self.plan.clone() };
        let mut own = Worlds::default();
        for seed in plan.seeds.clone() {
            let worlds = kept.iter().enumerate().filter_map(|(candidate, before)| {
                let world = worlds.get(WorldKey { seed, candidate: *before })?;
                Some((WorldKey { seed, candidate }, world.clone()))
            });
            own.extend(worlds.collect_vec());
        }
        let designs = kept.iter().map(|place| self.designs[*place].clone()).collect_vec();
        (Study { needs: self.needs.clone(), designs, plan }, own)
    }

    /// The answer that finished runs give, by seed and by the candidates' places.
    #[must_use]
    pub fn judge(&self, worlds: &Worlds, stopped: bool) -> Advice {
        Advice::of(self, worlds, stopped)
    }

    /// The candidates as files, and a comparison of them: a name and a text each, the comparison first. Their checks are the
    /// requirements.
    ///
    /// # Errors
    /// As of [`Study::new`].
    pub fn files(&self) -> Result<Vec<(String, String)>, ScenarioError> {
        let (mut scenarios, mut list) = (Vec::new(), String::new());
        // Runs cannot prove a guarantee, so a comparison would recommend what has none. With fewer than two, there is no comparison.
        let guarantees = |design: &&(Architecture, u32)| design.0.guarantees >= self.needs.consistency;
        let is_choice = self.designs.iter().filter(guarantees).count() > 1;
        for ((architecture, size), candidate) in self.designs.iter().zip(&self.plan.candidates) {
            let has_leader = architecture.has_leader();
            let checks =
                Subject::ALL.into_iter().filter_map(|subject| check(&self.needs, subject, has_leader));
            let scenario =
                Scenario { checks: checks.collect_vec(), ..architecture.scenario(&self.needs, *size)? };
            let name = format!("{}-{size}.ron", slug(&architecture.name));
            let opening = format!("// {}: {}.\n", candidate.label, architecture.about);
            if !is_choice || architecture.guarantees >= self.needs.consistency {
                list.push_str(&format!("        (label: {:?}, scenario: {name:?}),\n", candidate.label));
            }
            scenarios.push((name, opening + &scenario.to_brief_text() + "\n"));
        }
        let metrics: Vec<&str> = self.plan.metrics.iter().map(|metric| metric.name.as_str()).collect_vec();
        let about = if self.needs.about.is_empty() { "Architectures" } else { &self.needs.about };
        let seeds = self.plan.seeds.end - self.plan.seeds.start;
        let comparison = format!(
            "// Architectures for the same requirements, as `squall advise` made them.\n(\n    about: {about:?},\n    \
             candidates: [\n{list}    ],\n    metrics: {metrics:?},\n    seeds: {seeds},\n)\n"
        );
        Ok([("compare.ron".to_string(), comparison)].into_iter().chain(scenarios).collect_vec())
    }
}

/// What more nodes may change: neither the consistency nor the loss of writes.
const SIZED: [Subject; 4] = [Subject::Load, Subject::Reads, Subject::Writes, Subject::Downtime];

/// A name as files have it: `primary-read-replicas`.
fn slug(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect_vec().join("-")
}
