//! Parameter sweeps: run one scenario at many points of a parameter space, all with the same seeds.
//!
//! [`study`] takes a request and returns the [`Findings`].
//! `options::parameter` defines what varies, `design` chooses the points, `options::goal` defines the objective and
//! bounds, `analyze` analyzes the results, and `conclusions` words them. `bounds` proves that the best point meets
//! the bounds. `threshold` adds points where a check begins to fail,
//! and `onsets` words those.
//!
//! With successive halving (Karnin, Koren and Somekh 2013; Jamieson and Talwalkar 2016), every point first runs on a
//! few seeds. The better half continues with twice as many seeds, until one point is left.

pub mod analyze;
mod bounds;
mod conclusions;
pub(crate) mod design;
pub mod document;
mod findings;
pub mod onsets;
mod reproduction;
mod sensitivity;
pub mod study;
pub mod threshold;

use std::ops::Range;

use checks::metric;
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::campaigns::{Campaign, Candidate, RunTable};
use scenarios::format::error::ScenarioError;
use serde::{Deserialize, Serialize};

use crate::compare::grid::validate_varied;
use crate::compare::validate_metrics::check_metrics;
use crate::compare::variants;
use crate::options::goal::{Objective, Requirement};
use crate::options::metric_names::TypedNames;
use crate::options::parameter::Parameter;
use crate::refuse;
pub use analyze::Sweep;
use bounds::Proof;
use design::Point;
pub use findings::Findings;

/// A sweep's options as the user gave them, in the form that a shard's manifest stores.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spec {
    /// The fields to vary, each as `path=low..high` or `path=v1,v2`.
    pub parameters: Vec<String>,
    /// Number of points in a Latin hypercube, or `None` for a full grid.
    pub latin: Option<usize>,
    /// Seed for sampling the Latin hypercube.
    pub design_seed: u64,
    /// Additional metrics to report.
    pub metrics: Vec<String>,
    /// The metric to minimize or maximize.
    pub objective: Option<Objective>,
    /// Bounds that the best point must satisfy.
    pub requirements: Vec<String>,
    /// Two metrics for which to compute the Pareto front.
    pub pareto: Option<(String, String)>,
}

/// A validated sweep, ready to run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Name or path of the scenario.
    pub scenario: String,
    /// The options as the user gave them.
    pub spec: Spec,
    /// The parsed parameters.
    pub parameters: Vec<Parameter>,
    /// The parsed bounds.
    pub requirements: Vec<Requirement>,
    /// The two objectives of the Pareto front.
    pub pareto: Option<(Objective, Objective)>,
    /// The parameter combinations to run.
    pub points: Vec<Point>,
    /// The scenario for each point, in the same order as `points`.
    pub candidates: Vec<Candidate>,
    /// Seeds to run. With `halving`, these are the first round's seeds.
    pub seeds: Range<u64>,
    /// True to use successive halving: after each round, the worse half of the points is dropped and the rest run on
    /// twice as many seeds.
    pub halving: bool,
    /// Number of fresh seeds on which to compare the best point with the runner-up afterwards.
    pub confirm: u64,
    /// The part of the seeds that this process runs, when a sweep is split over several processes.
    pub part: SeedShard,
    /// The user's words for the metrics, which errors quote.
    pub typed_names: TypedNames,
}

impl Plan {
    /// Builds a plan from `spec`, with no halving, confirmation or sharding. Set those fields afterwards.
    ///
    /// # Errors
    /// The spec is malformed or incomplete, there are no seeds, or a point gives an invalid scenario.
    pub fn new(
        scenario: &str,
        overrides: &[String],
        spec: Spec,
        seeds: Range<u64>,
    ) -> Result<Plan, ScenarioError> {
        if seeds.is_empty() {
            return refuse("`sweep` requires at least one seed");
        }
        let read = |text: &String| text.parse::<Parameter>();
        let mut parameters: Vec<Parameter> =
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
        if let Some(first) = candidates.first() {
            for parameter in &mut parameters {
                parameter.path = first.loaded.full_path(&parameter.path).into();
            }
        }
        validate_varied(&parameters.iter().map(|parameter| parameter.path.as_str()).collect::<Vec<_>>())?;
        let (halving, confirm, part) = (false, 0, SeedShard::WHOLE);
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
            typed_names: TypedNames::new(),
        };
        if plan.metrics().is_empty() {
            return refuse("`sweep` requires --metric, --minimize or --maximize, or --threshold");
        }
        Ok(plan)
    }

    /// Returns all metrics that the sweep uses, without duplicates, starting with the objective.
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

    /// Returns the metrics that decide which points are recommended.
    fn decisive_metrics(&self) -> Vec<String> {
        let front = self.pareto.iter().flat_map(|(a, b)| [a, b]);
        let goals = self.spec.objective.iter().chain(front).map(|objective| &objective.metric);
        goals.chain(self.requirements.iter().map(|requirement| &requirement.metric)).cloned().collect()
    }

    /// Returns the metrics that each point lists. A latency leaves out failures, so it has the error rate beside it.
    #[must_use]
    pub fn listed_metrics(&self, runs: &RunTable) -> Vec<String> {
        let mut names = self.metrics();
        let has_failures =
            runs.iter().any(|(_, run, _)| run.value(ERROR_RATE).is_some_and(|rate| rate > 0.0));
        let shows_failures = names.iter().any(|name| name == ERROR_RATE || name == AVAILABILITY);
        if has_failures && !shows_failures && names.iter().any(|name| metric::is_latency(name)) {
            names.push(ERROR_RATE.into());
        }
        names
    }

    /// Checks that the sweep's metrics exist by making a few trial runs.
    ///
    /// # Errors
    /// Names a missing metric and suggests the closest match.
    pub fn check_metrics(&self) -> Result<(), ScenarioError> {
        check_metrics(&self.candidates, self.seeds.clone(), &self.metrics(), &self.typed_names)
    }

    /// Executes the runs and analyzes them. If the campaign is interrupted, analyzes the runs finished so far.
    pub fn run(&self, campaign: &mut Campaign) -> (Sweep, RunTable) {
        let mut runs = RunTable::default();
        let mut left: Vec<usize> = self.all_indexes();
        let mut until = self.seeds.end;
        self.run_stage(&left, self.seeds.clone(), &mut runs, campaign);
        while self.halving && left.len() > 1 && !campaign.is_stopped() {
            let keep = left.len().div_ceil(2);
            left = analyze::ranked(self, &runs, &left, self.seeds.start..until);
            left.truncate(keep);
            if left.len() == 1 {
                break;
            }
            let more = until..until.saturating_add(until - self.seeds.start);
            until = more.end;
            self.run_stage(&left, more, &mut runs, campaign);
        }
        let is_whole = self.part == SeedShard::WHOLE;
        let Proof { unproven, end, errors } = if is_whole {
            bounds::prove(self, &runs, until, Some(campaign))
        } else {
            Proof { unproven: Vec::new(), end: until, errors: Vec::new() }
        };
        runs.add(errors);
        let fresh = end..end.saturating_add(self.confirm);
        if self.confirm > 0 && !campaign.is_stopped() {
            let order = analyze::ranked(self, &runs, &self.all_indexes(), self.seeds.start..until);
            let finalists: Vec<usize> = order
                .into_iter()
                .filter(|point| unproven.iter().all(|own| own.point != *point))
                .take(2)
                .collect();
            self.run_stage(&finalists, fresh.clone(), &mut runs, campaign);
        }
        // Skip seeds that never ran.
        let end = runs.end().max(self.seeds.start);
        let fresh = fresh.start.min(end)..fresh.end.min(end);
        (analyze::judge(self, &runs, (until.min(end), fresh), &unproven, campaign.is_stopped()), runs)
    }

    /// Analyzes the finished runs within the plan's seed range.
    #[must_use]
    pub fn judge(&self, runs: &RunTable) -> Sweep {
        let until = self.seeds.end;
        let proof = bounds::prove(self, runs, until, None);
        analyze::judge(self, runs, (until, until..until), &proof.unproven, false)
    }

    /// Returns the indexes of all candidates.
    pub(crate) fn all_indexes(&self) -> Vec<usize> {
        (0..self.candidates.len()).collect()
    }

    fn run_stage(&self, which: &[usize], seeds: Range<u64>, runs: &mut RunTable, campaign: &mut Campaign) {
        let all = variants(&self.candidates);
        let chosen: Vec<_> = which.iter().map(|index| all[*index]).collect();
        runs.add(campaign.run_all(&chosen, &Seeds::of(self.part, self.seeds.start, seeds)));
    }
}

#[cfg(test)]
mod tests {
    use super::{Plan, Spec};

    #[test]
    fn an_empty_range_of_seeds_is_rejected() {
        let error = Plan::new("service/metastable", &[], Spec::default(), 0..0).expect_err("no seeds");
        assert!(error.to_string().contains("at least one seed"), "{error}");
    }
}
