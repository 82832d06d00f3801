//! Finds the smallest trigger size that causes a metastable failure. Below that size, the system recovers even from the
//! longest trigger.
//!
//! For each load, the sizes already tried give a lower and an upper bound, and bisection with the longest duration
//! narrows them. Sizes given as a list of values are not bisected.

use scenarios::format::error::ScenarioError;
use serde::Serialize;

use super::setup::Setup;
use super::{Bracket, GridPoint, MAJORITY, Search, Value};
use crate::bisection;

/// Bounds on the smallest trigger size that prevents recovery at one load, using the longest duration tried.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SizeThreshold {
    /// The load, or `None` if the scenario's load was not varied.
    pub load: Option<Value>,
    /// Largest trigger size from which the system recovers.
    pub recovers: Value,
    /// Smallest trigger size from which the system does not recover.
    pub stuck: Value,
}

impl Search<'_, '_> {
    /// Bisects the trigger size for each load at which the system recovers from small sizes but not from larger ones.
    pub(super) fn size_thresholds(
        &mut self,
        brackets: &[Bracket],
    ) -> Result<Vec<SizeThreshold>, ScenarioError> {
        let setup: &Setup = self.setup;
        let Some(range) = &setup.size_range else { return Ok(Vec::new()) };
        let (mut found, thresholds): (Vec<SizeThreshold>, Vec<f64>) =
            initial_brackets(brackets).into_iter().unzip();
        let mut ends: Vec<_> =
            found.iter().map(|own| bisection::Bracket { good: own.recovers.0, bad: own.stuck.0 }).collect();
        let value = |size: f64| (size, range.text(size));
        bisection::narrow::<ScenarioError>(&mut ends, range, setup.tolerance, |trials| {
            let at = |(i, size): &(usize, f64)| {
                Bracket::at(GridPoint { load: found[*i].load.clone(), size: Some(value(*size)) })
            };
            let probes: Vec<Bracket> = trials.iter().map(at).collect();
            let longest: Vec<_> = (0..probes.len()).map(|i| (i, Some(setup.duration.high))).collect();
            let shares = self.probe(&probes, &longest)?;
            Ok(trials.iter().zip(shares).map(|((i, _), (_, share))| Some(share >= thresholds[*i])).collect())
        })?;
        for (threshold, ends) in found.iter_mut().zip(ends) {
            threshold.recovers = value(ends.good);
            threshold.stuck = value(ends.bad);
        }
        Ok(found)
    }
}

/// Returns the initial bounds for each load: the smallest grid size that prevents recovery and the next smaller size.
/// Each pair of bounds comes with the fraction of unrecovered runs at which a size counts as preventing recovery.
fn initial_brackets(brackets: &[Bracket]) -> Vec<(SizeThreshold, f64)> {
    let mut sorted: Vec<&Bracket> = brackets
        .iter()
        .filter(|bracket| bracket.site.size.is_some() && bracket.base_failure_rate < MAJORITY)
        .collect();
    let number = |bracket: &Bracket| bracket.site.size.as_ref().map_or(0.0, |(number, _)| *number);
    sorted.sort_by(|a, b| number(a).total_cmp(&number(b)));
    let mut found: Vec<(SizeThreshold, f64)> = Vec::new();
    for (i, bracket) in sorted.iter().enumerate() {
        let same = |other: &&&Bracket| other.site.load == bracket.site.load;
        let below = sorted[..i].iter().rev().find(same);
        let (Some(below), Some(stuck)) = (below, &bracket.site.size) else { continue };
        let known = found.iter().any(|(threshold, _)| threshold.load == bracket.site.load);
        if bracket.stuck.is_some()
            && below.stuck.is_none()
            && !known
            && let Some(recovers) = &below.site.size
        {
            let (load, recovers, stuck) = (bracket.site.load.clone(), recovers.clone(), stuck.clone());
            found.push((SizeThreshold { load, recovers, stuck }, bracket.threshold));
        }
    }
    found.sort_by(|a, b| {
        let number = |(threshold, _): &(SizeThreshold, f64)| {
            threshold.load.as_ref().map_or(0.0, |(number, _)| *number)
        };
        number(a).total_cmp(&number(b))
    });
    found
}

#[cfg(test)]
mod tests {
    use super::{Bracket, GridPoint, initial_brackets};

    fn bracket(load: f64, size: f64, thresholds: bool) -> Bracket {
        let value = |number: f64| Some((number, number.to_string()));
        let mut bracket = Bracket::at(GridPoint { load: value(load), size: value(size) });
        bracket.base_failure_rate = 0.0;
        if thresholds {
            bracket.stuck = Some((1.0, 1.0));
        }
        bracket
    }

    #[test]
    fn the_smallest_size_lies_between_the_last_that_never_tips_and_the_first_that_does() {
        let map = [
            bracket(1.0, 2.0, false),
            bracket(1.0, 4.0, false),
            bracket(2.0, 2.0, false),
            bracket(2.0, 4.0, true),
            bracket(2.0, 6.0, true),
            bracket(3.0, 2.0, true),
            bracket(3.0, 4.0, true),
        ];
        let found = initial_brackets(&map);
        assert_eq!(found.len(), 1, "at 1 nothing tips, at 3 all does: {found:?}");
        assert_eq!((found[0].0.recovers.0, found[0].0.stuck.0), (2.0, 4.0));
    }
}
