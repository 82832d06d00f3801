//! Searches for the value of a sweep's first parameter at which a check begins to fail.
//!
//! A point fails if any of its seeds does. The search starts from the grid, once for each combination of the other
//! parameters. Each value that it tries becomes a point of the sweep.

use checks::metric::failure_rate::FailureRate;
use indexmap::IndexMap;
use scenarios::campaigns::failures::Failures;
use scenarios::campaigns::{Campaign, RunTable};
use scenarios::format::error::ScenarioError;

use super::design::{self, numbers};
use super::{Plan, refuse};
use crate::bisection::{self, Bracket};
use crate::options::parameter::{Parameter, Range, Unit, Values, quantity};

/// The result of a search, as indexes of points. A side is `None` if no value is on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Onset {
    /// The last point at which no seed fails.
    pub passes: Option<usize>,
    /// The next point, at which some seed fails. If all points fail, the one that fails least often.
    pub fails: Option<usize>,
}

/// A search for the onset of failures.
#[derive(Clone, Debug)]
pub(super) struct ThresholdSearch {
    /// `None` for any check.
    check: Option<String>,
    overrides: Vec<String>,
    /// The parameters with the user's names, from which the points have their labels.
    parameters: Vec<Parameter>,
    range: Range,
    tolerance: f64,
}

impl ThresholdSearch {
    /// `overrides` are those of the plan.
    ///
    /// # Errors
    /// The values of the first parameter are no numbers.
    pub fn new(
        plan: &Plan,
        overrides: &[String],
        checks: FailureRate<'_>,
        tolerance: f64,
    ) -> Result<ThresholdSearch, ScenarioError> {
        let parameters = plan.spec.parameters.iter().map(|text| text.parse());
        let parameters: Vec<Parameter> = parameters.collect::<Result<_, String>>().or_else(refuse)?;
        let Some(mut range) = range_of(&parameters[0].values) else {
            return refuse(format!(
                "--threshold requires numbers in the first --vary, found {}",
                parameters[0].text
            ));
        };
        // The ends of `loss=0..1` are whole numbers, but the setting takes fractions.
        let fraction = format!("{}={}", plan.parameters[0].path, range.text(range.low + 0.5));
        range.whole &= plan.candidates[0].loaded.with(&[fraction]).is_err();
        let check = match checks {
            FailureRate::AnyCheck => None,
            FailureRate::Check(name) => Some(name.into()),
        };
        Ok(ThresholdSearch { check, overrides: overrides.to_vec(), parameters, range, tolerance })
    }

    pub fn checks(&self) -> FailureRate<'_> {
        self.check.as_deref().map_or(FailureRate::AnyCheck, FailureRate::Check)
    }

    /// Adds points to a plan whose grid has run, and their runs to `runs`.
    ///
    /// # Errors
    /// A value between two points gives an invalid scenario.
    pub fn run(
        &self,
        plan: &mut Plan,
        runs: &mut RunTable,
        campaign: &mut Campaign,
    ) -> Result<Vec<Onset>, ScenarioError> {
        let value = |point: usize| plan.points[point].coordinates[0];
        let bracket = |onset: Onset| {
            Some((onset.fails?, Bracket { good: value(onset.passes?), bad: value(onset.fails?) }))
        };
        let (origins, mut brackets): (Vec<usize>, Vec<Bracket>) =
            self.onsets(plan, runs).into_iter().filter_map(bracket).unzip();
        bisection::narrow::<ScenarioError>(&mut brackets, &self.range, self.tolerance, |trials| {
            let added: Vec<usize> = (plan.points.len()..).take(trials.len()).collect();
            for (index, value) in trials {
                let mut point = plan.points[origins[*index]].clone();
                point.coordinates[0] = *value;
                point.values[0] = self.range.text(*value);
                let (points, candidates) =
                    design::candidates(&plan.scenario, &self.overrides, &self.parameters, vec![point])?;
                plan.points.extend(points);
                plan.candidates.extend(candidates);
            }
            plan.run_stage(&added, plan.seeds.clone(), runs, campaign);
            let failures = Failures::of(runs, self.checks(), plan.points.len());
            let rates = added.iter().map(|point| failures[*point].rate);
            Ok(rates.map(|rate| (rate.runs > 0 && !campaign.is_stopped()).then_some(rate.hits > 0)).collect())
        })?;
        Ok(self.onsets(plan, runs))
    }

    fn onsets(&self, plan: &Plan, runs: &RunTable) -> Vec<Onset> {
        let failures = Failures::of(runs, self.checks(), plan.points.len());
        let mut lines: IndexMap<&[String], Vec<usize>> = IndexMap::new();
        for (index, point) in
            plan.points.iter().enumerate().filter(|(index, _)| failures[*index].rate.runs > 0)
        {
            lines.entry(&point.values[1..]).or_default().push(index);
        }
        let of_line = |mut line: Vec<usize>| {
            line.sort_by(|a, b| plan.points[*a].coordinates[0].total_cmp(&plan.points[*b].coordinates[0]));
            edges(&line, |point| failures[point].rate.share())
        };
        lines.into_values().flat_map(of_line).collect()
    }
}

/// Returns the edges of the stretches without a failure: of those at the line's ends, or else of the longest one.
fn edges(line: &[usize], share: impl Fn(usize) -> f64) -> Vec<Onset> {
    let passes = |point: &usize| share(*point) == 0.0;
    let stretches: Vec<&[usize]> = line.chunk_by(|a, b| passes(a) == passes(b)).collect();
    if let [only] = stretches[..] {
        let mildest = only.iter().copied().min_by(|a, b| share(*a).total_cmp(&share(*b)));
        return vec![Onset { passes: mildest.filter(passes), fails: mildest.filter(|point| !passes(point)) }];
    }
    let passing = (0..stretches.len()).filter(|index| passes(&stretches[*index][0]));
    let mut chosen: Vec<usize> =
        passing.clone().filter(|index| [0, stretches.len() - 1].contains(index)).collect();
    if chosen.is_empty() {
        chosen.extend(passing.max_by_key(|index| stretches[*index].len()));
    }
    let mut found = Vec::new();
    for index in chosen {
        if index > 0 {
            found.push(Onset {
                passes: stretches[index].first().copied(),
                fails: stretches[index - 1].last().copied(),
            });
        }
        if let Some(next) = stretches.get(index + 1) {
            found.push(Onset { passes: stretches[index].last().copied(), fails: next.first().copied() });
        }
    }
    found
}

/// Returns the range that the values span, if they are numbers.
fn range_of(values: &Values) -> Option<Range> {
    let list = match values {
        Values::Range(range) => return Some(range.clone()),
        Values::List(list) => list,
    };
    let numbers = numbers(list)?;
    let (_, unit) = list
        .iter()
        .filter_map(|value| quantity(value.trim_matches('"')).ok())
        .find(|(number, _)| *number != 0.0)?;
    Some(Range {
        low: numbers.iter().copied().reduce(f64::min)?,
        high: numbers.iter().copied().reduce(f64::max)?,
        whole: unit == Unit::Suffix(String::new()) && !list.iter().any(|value| value.contains('.')),
        unit,
        log: false,
        levels: list.len(),
    })
}

#[cfg(test)]
mod tests {
    use super::edges;

    #[test]
    fn a_lucky_point_among_failing_ones_is_no_threshold() {
        let found = |shares: &[f64]| -> Vec<_> {
            let line: Vec<usize> = (0..shares.len()).collect();
            edges(&line, |point| shares[point]).iter().map(|onset| (onset.passes, onset.fails)).collect()
        };
        assert_eq!(found(&[0.0, 0.1, 0.0, 0.0, 1.0]), [(Some(0), Some(1))]);
        assert_eq!(found(&[1.0, 0.0, 0.0]), [(Some(1), Some(0))]);
        assert_eq!(found(&[1.0, 0.0, 1.0]), [(Some(1), Some(0)), (Some(1), Some(2))]);
        assert_eq!(found(&[0.0, 0.0]), [(Some(0), None)]);
        assert_eq!(found(&[1.0, 0.5]), [(None, Some(1))]);
    }
}
