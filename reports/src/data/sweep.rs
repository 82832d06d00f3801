//! Input data for the report of a parameter sweep.

use crate::draw::number::short;
use crate::pages::table::Table;

/// Results of a parameter sweep, prepared for the report.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sweep {
    pub title: String,
    pub parameters: Vec<Parameter>,
    /// True if the points form a full grid.
    pub grid: bool,
    /// Metric names. The first is the objective: the metric that the sweep optimizes.
    pub metrics: Vec<String>,
    pub points: Vec<Point>,
    /// Index of the best point in `points`.
    pub best: Option<usize>,
    /// The two metrics of the Pareto front, each as (index in `metrics`, whether lower is better).
    pub pareto: Option<[(usize, bool); 2]>,
    /// Indexes of the points on the Pareto front, sorted by its first metric.
    pub front: Vec<usize>,
    /// Sensitivity estimates, one per metric.
    pub sensitivity: Vec<Sensitivity>,
}

/// A setting that the sweep varies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameter {
    /// Path of the setting in the scenario.
    pub path: String,
    /// True if the values are spaced logarithmically.
    pub log: bool,
}

/// One combination of parameter values, with its results.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Point {
    pub label: String,
    /// The value of each parameter, in scenario file syntax.
    pub values: Vec<String>,
    /// The value of each parameter, as a number.
    pub coordinates: Vec<f64>,
    /// Each metric's mean and the half-width of its 95% confidence interval; NaN if there is no data.
    pub means: Vec<(f64, f64)>,
    /// True if the point satisfies the sweep's bounds on metrics.
    pub keeps: bool,
    /// Number of runs at this point.
    pub worlds: u64,
}

/// Estimates of how strongly one metric depends on each parameter.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sensitivity {
    pub metric: String,
    /// Fraction of the variance that the linear regression explains.
    pub r_squared: Option<f64>,
    /// For each parameter: the standardized regression coefficient, and the first-order effect (the share of the
    /// variance that the parameter explains alone).
    pub parameters: Vec<(Option<f64>, Option<f64>)>,
}

impl Sweep {
    pub(crate) fn sensitivity_table(&self, estimate: &Sensitivity) -> Table {
        let cell = |value: Option<f64>| value.map_or("–".to_string(), short);
        let row = |(parameter, (line, share)): (&Parameter, &(Option<f64>, Option<f64>))| {
            vec![parameter.path.clone(), cell(*line), cell(*share)]
        };
        let line = estimate.r_squared.map_or(String::new(), |r| format!(" (R² {})", short(r)));
        Table {
            title: format!("{} by parameter", estimate.metric),
            head: vec![
                "parameter".into(),
                format!("standardized coefficient{line}"),
                "first-order effect".into(),
            ],
            rows: self.parameters.iter().zip(&estimate.parameters).map(row).collect(),
            numbers: vec![1, 2],
        }
    }
}
