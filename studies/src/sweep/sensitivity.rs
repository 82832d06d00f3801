//! How strongly a metric depends on each parameter of a sweep, beside the noise between seeds.

use checks::stats::mean_variance;
use checks::stats::paired::LEVEL;
use checks::stats::sensitivity::{first_order, regression};
use checks::stats::t_distribution::f_test;
use scenarios::campaigns::RunTable;
use serde::Serialize;

use super::Plan;
use super::design::numbers;
use crate::options::parameter::Values;

/// How strongly a metric depends on each parameter. All fractions are of the variance between all runs.
#[derive(Clone, Debug, Serialize)]
pub struct Sensitivity {
    /// Standardized regression coefficient of each parameter. `None` for non-numeric parameters or if no regression
    /// could be fitted.
    pub coefficients: Vec<Option<f64>>,
    /// Fraction of the variance that the linear regression explains.
    pub r_squared: Option<f64>,
    /// First-order effect of each parameter: the fraction of the variance that it explains alone.
    pub first_order: Vec<Option<f64>>,
}

/// Maximum number of bins for a many-valued parameter when estimating its first-order effect.
const LEVELS_MAX: usize = 8;

/// Returns each point's values from the first round's seeds, which every point has run.
fn values(plan: &Plan, known: &RunTable, metric: &str) -> Vec<Vec<f64>> {
    // Skip seeds that never ran.
    let seeds = plan.seeds.start..plan.seeds.end.min(known.end());
    let of_point =
        |point| seeds.clone().filter_map(|seed| known.values(&[seed], point, metric)).flatten().collect();
    (0..plan.points.len()).map(of_point).collect()
}

/// Returns the fraction of the variance that lies between the points' means. The rest is noise.
fn between_points(values: &[Vec<f64>]) -> f64 {
    let points: Vec<usize> =
        values.iter().enumerate().flat_map(|(point, runs)| vec![point; runs.len()]).collect();
    first_order(&points, &values.concat(), true).unwrap_or(0.0)
}

/// Names the most important of several parameters, if its effect stands out from the noise.
pub(super) fn sentence(plan: &Plan, known: &RunTable, metric: &str, effects: &Sensitivity) -> Option<String> {
    let shares = effects.first_order.iter().enumerate().filter_map(|(index, share)| Some((index, (*share)?)));
    let (index, share) = shares.max_by(|a, b| a.1.total_cmp(&b.1)).filter(|_| plan.parameters.len() > 1)?;
    let values = values(plan, known, metric);
    let repeats = values.iter().map(|runs| runs.len().saturating_sub(1)).sum::<usize>();
    let column: Vec<f64> = plan.points.iter().map(|point| point.coordinates[index]).collect();
    let degrees = levels(&column, plan.spec.latin.is_none()).into_iter().max()?;
    let by_chance = (1.0 - between_points(&values)).max(0.0) * degrees as f64 / repeats as f64;
    let path = &plan.parameters[index].path;
    // Each parameter had the chance to be the greatest.
    let is_significant =
        || f_test(share / by_chance, degrees as f64, repeats as f64) * (plan.parameters.len() as f64) < LEVEL;
    (repeats > 0 && share > 0.0 && is_significant()).then(|| {
        format!("{metric} depends most on {path}, which explains {:.0}% of its variance", 100.0 * share)
    })
}

/// Fits the points' means, and scales the result to the variance of all runs.
pub(super) fn sensitivity(plan: &Plan, known: &RunTable, metric: &str) -> Option<Sensitivity> {
    let values = values(plan, known, metric);
    let mean = |runs: &Vec<f64>| (!runs.is_empty()).then(|| mean_variance(runs).0);
    let outcome: Vec<f64> = values.iter().map(mean).collect::<Option<_>>()?;
    let signal = between_points(&values);
    let column = |i: usize| plan.points.iter().map(|point| point.coordinates[i]).collect::<Vec<_>>();
    let is_number = |i: &usize| match &plan.parameters[*i].values {
        Values::Range(_) => true,
        Values::List(list) => numbers(list).is_some(),
    };
    let balanced = plan.spec.latin.is_none();
    let indexes: Vec<usize> = (0..plan.parameters.len()).filter(is_number).collect();
    let line = regression(&indexes.iter().map(|i| column(*i)).collect::<Vec<_>>(), &outcome);
    let mut coefficients = vec![None; plan.parameters.len()];
    if let Some(line) = &line {
        for (index, coefficient) in indexes.iter().zip(&line.coefficients) {
            coefficients[*index] = Some(coefficient * libm::sqrt(signal));
        }
    }
    Some(Sensitivity {
        coefficients,
        r_squared: line.map(|line| line.r_squared * signal),
        first_order: (0..plan.parameters.len())
            .map(|i| {
                first_order(&levels(&column(i), balanced), &outcome, balanced).map(|share| share * signal)
            })
            .collect(),
    })
}

/// Groups a parameter's values and returns the group (level) of each. In a grid, or with few distinct values, each
/// distinct value is a level. Otherwise values go into equal-frequency bins.
fn levels(column: &[f64], grid: bool) -> Vec<usize> {
    let mut distinct = column.to_vec();
    distinct.sort_by(f64::total_cmp);
    let sorted = distinct.clone();
    distinct.dedup();
    let few = grid || distinct.len() * 2 <= column.len();
    let parts = LEVELS_MAX.min((column.len() / 3).max(1));
    let level = |value: &f64| {
        if few {
            distinct.partition_point(|other| other < value)
        } else {
            sorted.partition_point(|other| other < value) * parts / sorted.len()
        }
    };
    column.iter().map(level).collect()
}
