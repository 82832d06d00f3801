//! Estimates a capacity from the searches of several seeds, and confirms it in long runs.

use rayon::iter::{IntoParallelIterator, ParallelIterator};

use super::search::{self, FIRST_SEEDS, Reach, Trial};
use super::timeline::Length;
use super::trial::{Case, Miss};
use super::{End, backlog};

/// A capacity is at least this share below the load that its trials have passed, since they may have been lucky.
const MARGIN: f64 = 0.01;
/// Most steps by which a capacity lies below the search of the unluckiest long run.
const SPREAD_MAX: i32 = 2;

/// The result of one seed's search.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) seed: u64,
    pub(super) reach: Option<Reach>,
    /// The limit of a run that kept the search from going higher.
    pub(super) limit: Option<String>,
    /// The way in which the lowest failing load misses the objective.
    pub(super) miss: Option<Miss>,
}

pub(super) struct Estimate {
    pub(super) median: Found,
    /// The ends of the median's interval.
    pub(super) low: Option<Reach>,
    pub(super) high: Option<Reach>,
    pub(super) limit: Option<String>,
    /// The lowest result of a seed that has one.
    least: Option<Reach>,
    /// The step to report.
    pub(super) reach: Option<Reach>,
    /// The step at which long runs have passed.
    pub(super) confirmed: Option<i32>,
}

pub(super) fn step_of(reach: Option<Reach>) -> Option<i32> {
    reach.map(|(step, _)| step)
}

impl Case<'_> {
    /// Searches with as many seeds as it takes. The first one tells the others where to begin.
    pub(super) fn estimate(&self, guess: i32) -> Result<Estimate, End> {
        let seeds: Vec<u64> = self.testbed.runner.study.seeds.clone().collect();
        let first = self.search([guess, self.top()], seeds[0])?;
        let guess = step_of(first.reach).unwrap_or(self.testbed.light);
        let top = if first.limit.is_some() { guess } else { self.top() };
        let searches = |seeds: &[u64]| -> Result<Vec<Found>, End> {
            seeds.into_par_iter().map(|seed| self.search([guess, top], *seed)).collect()
        };
        let (early, late) = seeds.split_at(FIRST_SEEDS.min(seeds.len()));
        let mut found = [vec![first], searches(&early[1..])?].concat();
        let is_settled =
            search::is_settled(&Vec::from_iter(found.iter().map(|own| step_of(own.reach))), seeds.len());
        if !is_settled {
            found.extend(searches(late)?);
        }
        found.sort_unstable_by_key(|found| (found.reach, found.seed));
        let (low, high) = search::median_interval(found.len());
        let moved = |reach: Option<Reach>, steps: i32| reach.map(|(step, above)| (step + steps, above));
        let median = found[(found.len() - 1) / 2].clone();
        let least = median.reach.and(found.iter().find_map(|own| own.reach));
        let mut reach = median.reach;
        if self.length == Length::Long
            && let Some((middle, least)) = step_of(reach).zip(least)
        {
            // Where chance decides when a system collapses, a longer run fails below every seed.
            reach = moved(Some(least), (least.0 - middle).max(-SPREAD_MAX));
        }
        Ok(Estimate {
            low: moved(found[low].reach, -i32::from(is_settled)),
            high: moved(found[high].reach, i32::from(is_settled)),
            limit: found.iter().find_map(|found| found.limit.clone()),
            confirmed: step_of(reach).filter(|_| self.length == Length::Long),
            median,
            least,
            reach,
        })
    }

    pub(super) fn search(&self, [guess, top]: [i32; 2], seed: u64) -> Result<Found, End> {
        let light = self.testbed.light;
        let mut limit = None;
        let mut misses = Vec::new();
        let reach = search::highest::<End>([light, guess, top], &mut |step| match self.miss(step, seed) {
            Ok(None) => Ok(Trial::Passes),
            Ok(Some(miss)) => {
                misses.push((step, miss));
                Ok(Trial::Fails)
            }
            Err(End::Limit(reason)) if step > light || self.length == Length::Long => {
                limit = Some(reason);
                Ok(Trial::Undecided)
            }
            Err(end) => Err(end),
        })?;
        let miss =
            misses.into_iter().filter(|(step, _)| Some(*step) > step_of(reach)).min().map(|(_, miss)| miss);
        Ok(Found { seed, reach, limit: limit.filter(|_| !matches!(reach, Some((_, Trial::Fails)))), miss })
    }

    /// Lowers an estimate until `runs` long runs with new seeds pass, or until one of them refutes its interval.
    pub(super) fn confirm(&self, estimate: &mut Estimate, mut runs: u64) -> Result<(), End> {
        // Short trials overlook a small overload, and chance hardly moves that limit in a long run.
        if estimate.median.miss.as_ref().is_some_and(|miss| miss.is_backlog) {
            estimate.reach = estimate.least.max(estimate.low);
            runs = 1;
        }
        for seed in (0..runs).map(|index| self.testbed.runner.study.seeds.end.wrapping_add(index)) {
            let Some(step) = step_of(estimate.reach).filter(|_| !estimate.is_refuted()) else { break };
            let step = step.min(self.top());
            let found = self.search([step, step], seed)?;
            estimate.confirmed = step_of(found.reach);
            if found.limit.is_some() {
                break;
            }
            if estimate.confirmed != Some(step) {
                estimate.reach = found.reach;
                estimate.median.miss = found.miss;
            }
        }
        Ok(())
    }

    /// Returns the rate that a search has shown to be sustainable.
    pub(super) fn sustained(&self, reach: Option<Reach>) -> Option<f64> {
        let (rate, above) = reach.map(|(step, above)| (search::rate(step), above))?;
        let unseen = backlog::chance(rate * self.timeline(rate).judged.as_secs_f64());
        Some(if above == Trial::Fails { rate / (1.0 + unseen.max(MARGIN)) } else { rate })
    }
}

impl Estimate {
    /// Returns whether a long run has failed clearly below the interval.
    pub(super) fn is_refuted(&self) -> bool {
        step_of(self.reach).map(|step| step + 1) < step_of(self.low)
    }
}
