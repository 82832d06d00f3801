//! The sweep: one scenario at many points of its parameters' space, all on the same seeds.
//!
//! [`parameter`] says what is varied, [`design`] which points are run, [`goal`] what is looked for, [`verdict`] what
//! follows. With successive halving (Karnin, Koren and Somekh 2013; Jamieson and Talwalkar 2016) every point runs on a
//! few seeds, the better half goes on with twice as many, until one is left.

pub mod design;
pub mod verdict;

use std::ops::Range;

use serde::{Deserialize, Serialize};
use sim_core::lists::CollectVec as _;

use self::design::Point;
use self::goal::{Objective, Requirement};
use self::parameter::Parameter;
use crate::campaign::part::{Part, Seeds};
use crate::campaign::{Campaign, Candidate, Worlds};
use crate::compare::available::check_metrics;
use crate::compare::variants;
use crate::error::ScenarioError;

pub use self::verdict::Sweep;
pub use crate::options::{goal, parameter};

/// What a sweep is, as it was asked for: what a shard's manifest keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spec {
    /// The fields and what they may be.
    pub parameters: Vec<String>,
    /// The number of points of a Latin hypercube; a full grid if absent.
    pub latin: Option<usize>,
    /// The seed of the hypercube.
    pub design_seed: u64,
    /// The metrics to report besides.
    pub metrics: Vec<String>,
    /// What is to be made small or great.
    pub objective: Option<Objective>,
    /// Bounds to keep.
    pub requirements: Vec<String>,
    /// Two metrics whose front of compromises is wanted.
    pub pareto: Option<(String, String)>,
}

/// A sweep that can be run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The scenario as it was named.
    pub scenario: String,
    /// What was asked for.
    pub spec: Spec,
    /// The parameters, read.
    pub parameters: Vec<Parameter>,
    /// The bounds, read.
    pub requirements: Vec<Requirement>,
    /// The two objectives of the front.
    pub pareto: Option<(Objective, Objective)>,
    /// The points.
    pub points: Vec<Point>,
    /// The scenarios at the points, in the same order.
    pub candidates: Vec<Candidate>,
    /// The seeds; with halving, those of the first round.
    pub seeds: Range<u64>,
    /// Whether the worse half is dropped, round after round.
    pub halving: bool,
    /// How many fresh seeds the best and its runner-up are held against each other with afterwards.
    pub confirm: u64,
    /// Which part of the seeds is run here.
    pub part: Part,
}

fn refuse<T>(message: impl Into<String>) -> Result<T, ScenarioError> {
    Err(ScenarioError::Comparison(message.into()))
}

impl Plan {
    /// A plan with nothing but what was asked for; rounds and parts are set afterwards.
    ///
    /// # Errors
    /// What keeps it from being run.
    pub fn new(
        scenario: &str,
        overrides: &[String],
        spec: Spec,
        seeds: Range<u64>,
    ) -> Result<Plan, ScenarioError> {
        let read = |text: &String| text.parse::<Parameter>();
        let parameters: Vec<Parameter> =
            spec.parameters.iter().map(read).collect::<Result<_, _>>().or_else(refuse)?;
        let requirements: Vec<Requirement> =
            spec.requirements.iter().map(|text| text.parse()).collect::<Result<_, _>>().or_else(refuse)?;
        let pareto = match &spec.pareto {
            None => None,
            Some((a, b)) => Some((Objective::of(a).or_else(refuse)?, Objective::of(b).or_else(refuse)?)),
        };
        if parameters.is_empty() {
            return refuse("`sweep` requires --vary path=low..high or --vary path=v1,v2");
        }
        let points = match spec.latin {
            Some(count) => design::latin(&parameters, count, spec.design_seed),
            None => design::grid(&parameters),
        };
        let (points, candidates) = design::candidates(scenario, overrides, &parameters, points)?;
        let (halving, confirm, part) = (false, 0, Part::WHOLE);
        let scenario = scenario.to_string();
        let plan = Plan {
            scenario,
            spec,
            parameters,
            requirements,
            pareto,
            points,
            candidates,
            seeds,
            halving,
            confirm,
            part,
        };
        if plan.metrics().is_empty() {
            return refuse("`sweep` requires --metric, --minimize or --maximize");
        }
        Ok(plan)
    }

    /// Every metric that is asked about, each once: the objective first.
    #[must_use]
    pub fn metrics(&self) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        let objective = self.spec.objective.iter().map(|objective| &objective.metric);
        let front = self.pareto.iter().flat_map(|(a, b)| [&a.metric, &b.metric]);
        let bounds = self.requirements.iter().map(|requirement| &requirement.metric);
        for name in objective.chain(&self.spec.metrics).chain(front).chain(bounds) {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        names
    }

    /// Whether the metrics are there, by one world run for it.
    ///
    /// # Errors
    /// A metric that is not, with the nearest that is.
    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        check_metrics(&self.candidates, self.seeds.clone(), &self.metrics())
    }

    /// Runs the worlds and judges them. A campaign that is stopped ends early with what is finished.
    pub fn run(&self, campaign: &mut Campaign) -> (Sweep, Worlds) {
        let mut known = Worlds::default();
        let mut left: Vec<usize> = self.everyone();
        let mut until = self.seeds.end;
        self.stage(&left, self.seeds.clone(), &mut known, campaign);
        while self.halving && left.len() > 1 && !campaign.is_stopped() {
            let keep = left.len().div_ceil(2);
            left = verdict::ranked(self, &known, &left, self.seeds.start..until);
            left.truncate(keep);
            if left.len() == 1 {
                break;
            }
            let more = until..until.saturating_add(until - self.seeds.start);
            until = more.end;
            self.stage(&left, more, &mut known, campaign);
        }
        let fresh = until..until.saturating_add(self.confirm);
        if self.confirm > 0 && !campaign.is_stopped() {
            let order = verdict::ranked(self, &known, &self.everyone(), self.seeds.start..until);
            let finalists: Vec<usize> = order.into_iter().take(2).collect_vec();
            self.stage(&finalists, fresh.clone(), &mut known, campaign);
        }
        // Seeds that never ran are not looked for.
        let end = known.end().max(self.seeds.start);
        let fresh = fresh.start.min(end)..fresh.end.min(end);
        (verdict::judge(self, &known, until.min(end), fresh, campaign.is_stopped()), known)
    }

    /// Judges what is known of the plan's own seeds.
    #[must_use]
    pub fn judge(&self, known: &Worlds) -> Sweep {
        verdict::judge(self, known, self.seeds.end, self.seeds.end..self.seeds.end, false)
    }

    /// All candidates by place.
    pub(super) fn everyone(&self) -> Vec<usize> {
        (0..self.candidates.len()).collect_vec()
    }

    fn stage(&self, which: &[usize], seeds: Range<u64>, known: &mut Worlds, campaign: &mut Campaign) {
        let all = variants(&self.candidates);
        let chosen = which.iter().map(|place| all[*place]).collect_vec();
        known.extend(campaign.run(&chosen, &Seeds::of(self.part, self.seeds.start, seeds)));
    }
}
