//! A whole comparison: from a request, through the runs as written and on bad days, to the findings.

pub mod document;
mod doubts;
mod findings;
pub mod importance;
mod plan;
mod reproduction;

use std::ops::Range;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::campaigns::{Campaign, RunTable};
use scenarios::format::error::ScenarioError;

use super::all_days::days::Coverage;
use super::all_days::refutation::refute;
use super::all_days::review::Review;
use super::decide::Gating;
use super::judged::{Judged, has_unknowns};
use super::{Comparison, Gate, Plan, Vary};
use crate::options::goal::Requirement;
use crate::options::metric_names::Completion;
pub use findings::Findings;

/// Number of seeds on a bad day, unless the request has seeds.
const BAD_DAY_SEEDS: u64 = 20;

/// The question of a comparison. A comparison file supplies the defaults of the options that are `None` or empty.
#[derive(Clone, Debug)]
pub struct Request {
    /// Names or paths of scenarios, or of one comparison file.
    pub scenarios: Vec<String>,
    /// Overrides for every candidate.
    pub overrides: Vec<String>,
    pub vary: Vec<Vary>,
    /// Overrides that tell the candidate "after" from the scenario, in place of `vary`.
    pub change: Vec<String>,
    /// Names of metrics or checks, each with an optional `least:` or `most:`.
    pub metrics: Vec<String>,
    pub bounds: Vec<Requirement>,
    pub gates: Vec<Gate>,
    /// The baseline's label, or its position from 1.
    pub baseline: Option<String>,
    /// Not empty.
    pub seeds: Option<Range<u64>>,
    pub precision: Option<f64>,
    pub margin: Option<f64>,
    /// The most seeds for the precision, the gates and the bounds.
    pub seeds_max: Option<u64>,
    pub bad_days: bool,
    /// Whether the findings must stand alone, as in a pull request. They then have the causes of regressions.
    pub is_for_review: bool,
    pub shard: Option<SeedShard>,
}

/// A valid comparison, ready to run.
#[derive(Clone, Debug)]
pub struct Study {
    pub scenarios: Vec<String>,
    /// The request's overrides, and those that add the checks that it names.
    pub overrides: Vec<String>,
    pub vary: Vec<Vary>,
    pub change: Vec<String>,
    /// The comparison as written. A shard runs only this.
    pub plan: Plan,
    gates: Vec<Gate>,
    /// `None` without bad days.
    bad_day_seeds: Option<u64>,
    is_for_review: bool,
}

impl Study {
    /// # Errors
    /// Fails if a candidate is invalid, or the options contradict each other.
    pub fn new(mut request: Request, on_completion: &dyn Fn(Completion<'_>)) -> Result<Study, ScenarioError> {
        let plan = plan::plan(&mut request, on_completion)?;
        let Request { scenarios, overrides, vary, change, gates, seeds, bad_days, is_for_review, .. } =
            request;
        let bad_day_seeds = bad_days.then(|| seeds.map_or(BAD_DAY_SEEDS, |seeds| seeds.end - seeds.start));
        Ok(Study { scenarios, overrides, vary, change, plan, gates, bad_day_seeds, is_for_review })
    }

    /// Returns the study that shards have run. It has no gates and no bad days.
    #[must_use]
    pub fn of_shards(scenarios: Vec<String>, overrides: Vec<String>, vary: Vec<Vary>, plan: Plan) -> Study {
        let (change, gates) = (Vec::new(), Vec::new());
        Study { scenarios, overrides, vary, change, plan, gates, bad_day_seeds: None, is_for_review: false }
    }

    /// Runs the candidates, evaluates the gates, and tries the ranges and the bad days. If the campaign is interrupted,
    /// the findings cover the finished runs.
    ///
    /// # Errors
    /// Fails if a value in a range or a bad day makes a scenario invalid.
    pub fn run(&self, campaign: &mut Campaign<'_>) -> Result<Findings, ScenarioError> {
        let (plan, found, runs) =
            self.plan.decide(Gating { gates: &self.gates, has_waivers: false }, campaign);
        let mut usual = self.as_written(plan, found, runs);
        if has_unknowns(&self.plan) {
            usual = usual.gated(&self.gates, campaign)?;
        } else {
            usual.found = usual.found.gated(&self.gates, &usual.runs);
        }
        let doubt = doubts::of_gates(&mut usual);
        let mut days = vec![usual];
        let mut coverage = None;
        if let Some(seeds) = self.bad_day_seeds {
            coverage = Some(if campaign.is_stopped() {
                Coverage::default()
            } else {
                refute(&mut days, &self.gates, seeds, campaign)?
            });
            days[0].found.stopped |= campaign.is_stopped();
        }
        let mut review = Review::new(days, coverage);
        review.doubt = doubt;
        if review.has_bad_days() || self.is_for_review {
            review.explain(campaign)?;
        }
        Ok(Findings::of(review, !self.change.is_empty()))
    }

    /// Returns the findings in the runs of all shards.
    #[must_use]
    pub fn judge(&self, runs: RunTable) -> Findings {
        let (plan, _) = self.plan.scheduled(&runs, false);
        let found = plan.judge(&runs);
        let usual = self.as_written(plan, found, runs);
        Findings::of(Review::new(vec![usual], None), false)
    }

    fn as_written(&self, plan: Plan, found: Comparison, runs: RunTable) -> Judged {
        let found =
            Comparison { title: reproduction::title(self), command: reproduction::command(self), ..found };
        Judged::plain(plan, found, runs)
    }
}
