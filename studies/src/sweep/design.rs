//! Chooses the parameter points that a sweep runs: a full grid or a Latin hypercube.
//!
//! The hypercube follows McKay, Beckman and Conover (1979). Each parameter's range is cut into as many strata as there
//! are points, and each stratum is used once. Each parameter shuffles its strata with a random stream keyed by its
//! path, so adding a parameter does not change the others' values.

use scenarios::campaigns::Candidate;
use scenarios::format::error::ScenarioError;
use scenarios::resolve::load;
use sim_core::Rng;
use sim_core::env::fingerprint::content_hash;

use crate::compare::grid::{CANDIDATES_MAX, label_of, validate_varied};
use crate::options::parameter::{Parameter, Values, quantity};

/// A point in the parameter space, with one value per parameter.
#[derive(Clone, Debug, PartialEq)]
pub struct Point {
    /// The values, in override syntax.
    pub values: Vec<String>,
    /// The values as numbers in each parameter's unit, or as list indexes for non-numeric values.
    pub coordinates: Vec<f64>,
}

/// Returns the points of the full grid. The last parameter varies fastest.
#[must_use]
pub fn grid(parameters: &[Parameter]) -> Vec<Point> {
    let mut points = vec![Point { values: Vec::new(), coordinates: Vec::new() }];
    for parameter in parameters {
        let levels = levels(parameter);
        // Truncate an oversized grid to just over the limit, so that `candidates` still rejects it.
        points = points
            .iter()
            .flat_map(|point| levels.iter().map(move |level| extended(point, level)))
            .take(CANDIDATES_MAX + 1)
            .collect();
    }
    points
}

fn extended(point: &Point, (coordinate, value): &(f64, String)) -> Point {
    let mut longer = point.clone();
    longer.coordinates.push(*coordinate);
    longer.values.push(value.clone());
    longer
}

/// Returns a parameter's grid values, each as a number and as text.
fn levels(parameter: &Parameter) -> Vec<(f64, String)> {
    match &parameter.values {
        Values::Range(range) => range.grid(),
        Values::List(list) => list
            .iter()
            .cloned()
            .enumerate()
            .map(|(i, value)| (coordinate_of(list, i), value))
            .collect::<Vec<_>>(),
    }
}

/// Returns the coordinate of `list[i]`: its numeric value if all items are numbers with one unit, else `i`.
fn coordinate_of(list: &[String], i: usize) -> f64 {
    numbers(list).map_or(i as f64, |numbers| numbers[i])
}

/// Parses a list's values as numbers. Returns `None` unless all are numbers with the same unit.
#[must_use]
pub fn numbers(list: &[String]) -> Option<Vec<f64>> {
    let all: Vec<_> =
        list.iter().map(|value| quantity(value.trim_matches('"')).ok()).collect::<Option<_>>()?;
    // Zero needs no unit.
    let units: Vec<_> = all.iter().filter(|(number, _)| *number != 0.0).map(|(_, unit)| unit).collect();
    let same = units.windows(2).all(|pair| pair[0] == pair[1]);
    same.then(|| all.into_iter().map(|(number, _)| number).collect::<Vec<_>>())
}

/// Returns `count` points sampled as a Latin hypercube.
#[must_use]
pub fn latin(parameters: &[Parameter], count: usize, seed: u64) -> Vec<Point> {
    let columns: Vec<Vec<(f64, String)>> = parameters.iter().map(|p| column(p, count, seed)).collect();
    (0..count)
        .map(|i| Point {
            values: columns.iter().map(|column| column[i].1.clone()).collect(),
            coordinates: columns.iter().map(|column| column[i].0).collect(),
        })
        .collect()
}

fn column(parameter: &Parameter, count: usize, seed: u64) -> Vec<(f64, String)> {
    let mut rng = Rng::from_key(content_hash(&format!("latin hypercube {seed} {}", parameter.path)));
    let mut parts: Vec<usize> = (0..count).collect();
    rng.shuffle(&mut parts);
    let value = |part: &usize| {
        let share = (*part as f64 + rng.unit()) / count as f64;
        match &parameter.values {
            Values::Range(range) => range.at(share),
            Values::List(list) => {
                let i = ((share * list.len() as f64) as usize).min(list.len() - 1);
                (coordinate_of(list, i), list[i].clone())
            }
        }
    };
    parts.iter().map(value).collect()
}

/// Loads the scenario for each point. Drops points that are duplicates after rounding.
///
/// # Errors
/// A point gives an invalid scenario, a field is varied twice, or there are too many points.
pub fn candidates(
    scenario: &str,
    overrides: &[String],
    parameters: &[Parameter],
    points: Vec<Point>,
) -> Result<(Vec<Point>, Vec<Candidate>), ScenarioError> {
    if points.len() > CANDIDATES_MAX {
        let message = format!(
            "too many points (limit: {CANDIDATES_MAX}); use fewer levels (path=low..high:3) or --latin N"
        );
        return Err(ScenarioError::Comparison(message));
    }
    let paths: Vec<&str> = parameters.iter().map(|parameter| parameter.path.as_str()).collect();
    validate_varied(&paths)?;
    let (mut kept, mut list): (Vec<Point>, Vec<Candidate>) = (Vec::new(), Vec::new());
    for point in points {
        let mut all = overrides.to_vec();
        all.extend(paths.iter().zip(&point.values).map(|(path, value)| format!("{path}={value}")));
        let loaded = load(scenario, &all)?;
        if list.iter().any(|other| other.loaded.hash == loaded.hash) {
            continue;
        }
        let named: Vec<String> = paths
            .iter()
            .zip(&point.values)
            .map(|(path, value)| format!("{}={value}", label_of(path, &paths, &loaded)))
            .collect();
        list.push(Candidate { label: named.join(" "), loaded });
        kept.push(point);
    }
    Ok((kept, list))
}

#[cfg(test)]
mod tests {
    use super::{grid, latin};
    use crate::options::parameter::Parameter;

    fn parameters(texts: &[&str]) -> Vec<Parameter> {
        texts.iter().map(|text| text.parse().expect("sound")).collect()
    }

    #[test]
    fn a_grid_is_complete() {
        let points = grid(&parameters(&["a=1..3:3", "b=x,y"]));
        assert_eq!(points.len(), 6);
        assert_eq!(points[3].values, ["2", "y"]);
        assert_eq!(points[3].coordinates, [2.0, 1.0]);
    }

    #[test]
    fn a_hypercube_uses_every_part_once_and_parameters_do_not_disturb_each_other() {
        let points = latin(&parameters(&["a=0.0..1.0", "b=p,q"]), 20, 1);
        let mut parts: Vec<usize> =
            points.iter().map(|p| (p.coordinates[0] * 20.0 - 1e-9) as usize).collect();
        parts.sort_unstable();
        parts.dedup();
        // Rounding to three digits may move a few values into a neighbouring stratum.
        assert!(parts.len() >= 18, "{parts:?}");
        assert_eq!(points.iter().filter(|point| point.values[1] == "p").count(), 10);
        let alone = latin(&parameters(&["a=0.0..1.0"]), 20, 1);
        assert!(points.iter().zip(&alone).all(|(a, b)| a.values[0] == b.values[0]));
        assert_ne!(latin(&parameters(&["a=0.0..1.0"]), 20, 2), alone);
    }
}
