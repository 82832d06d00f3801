//! Input data for the report of a paired comparison, in which all candidates run with the same seeds.

use checks::metric::descriptor::Better;
use checks::metric::is_per_client;
use checks::stats::summary::percentile;
use sim_core::types::number::difference_with_interval;

use crate::data::phases::PhaseTable;
use crate::draw::number::{percent, short, unit_of, unit_suffix, whole};
use crate::pages::table::Table;

/// Maximum number of metrics in a chart. The report's tables list all of them.
pub(crate) const METRICS_MAX: usize = 12;

/// Results of a paired comparison, prepared for the report.
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    pub title: String,
    /// Candidate names, in order.
    pub labels: Vec<String>,
    /// Index of the baseline in `labels`.
    pub baseline: usize,
    /// Number of runs per candidate.
    pub worlds: u64,
    /// The metrics, the most important first: a chart holds only the first twelve.
    pub metrics: Vec<ComparedMetric>,
    /// Provenance of the results: seeds and version.
    pub origin: String,
    /// Per-phase results of each candidate, present if the comparison shows a trade-off.
    pub phases: Option<PhaseTable>,
}

/// One metric's results for all candidates.
#[derive(Clone, Debug, PartialEq)]
pub struct ComparedMetric {
    /// Metric name, including its unit as in [`crate::data::Run::metrics`].
    pub name: String,
    /// Whether higher or lower values are better.
    pub better: Better,
    /// One entry per candidate.
    pub policies: Vec<ComparedPolicy>,
}

/// One candidate's statistics for one metric.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ComparedPolicy {
    /// The metric's value in each run.
    pub values: Vec<f64>,
    pub mean: f64,
    /// Mean difference from the baseline.
    pub difference: f64,
    /// Half-width of the 95% confidence interval of `difference`.
    pub ci95: f64,
    /// Half-width that the confidence interval would have if runs were not paired by seed.
    pub ci95_unpaired: f64,
    /// Number of runs in which the value was below the baseline's.
    pub smaller: u64,
    /// Number of runs in which the value was above the baseline's.
    pub greater: u64,
    /// The p-value of "no difference", adjusted for the number of candidates.
    pub p_adjusted: f64,
}

impl Comparison {
    /// Returns the metrics to chart: those that vary between candidates or runs. Omits per-client metrics if there are
    /// more metrics than a chart holds.
    pub fn shown(&self) -> impl Iterator<Item = &ComparedMetric> {
        let all_fit = self.metrics.len() <= METRICS_MAX;
        self.metrics.iter().filter(move |metric| {
            let mut values = metric.policies.iter().flat_map(|policy| policy.values.iter());
            let first = values.next();
            (all_fit || !is_per_client(&metric.name)) && values.any(|value| Some(value) != first)
        })
    }

    pub(crate) fn table(&self, metric: &ComparedMetric) -> Table {
        let greatest = metric.policies.iter().fold(0.0, |max: f64, p| max.max(p.mean.abs()));
        let (name, unit, size) = unit_of(&metric.name, greatest);
        let unit = unit_suffix(unit);
        let base = metric.policies[self.baseline].mean;
        let row = |(index, policy): (usize, &ComparedPolicy)| {
            let mut sorted = policy.values.clone();
            sorted.sort_by(f64::total_cmp);
            let at = |share| {
                let value = percentile(&sorted, share);
                value.map_or("–".to_string(), |value| format!("{}{unit}", short(value / size)))
            };
            let mean = format!("{}{unit}", short(policy.mean / size));
            let cells = vec![self.labels[index].clone(), mean, at(0.5), at(0.99)];
            let rest = if index == self.baseline {
                vec!["baseline".into(), String::new(), String::new(), String::new(), String::new()]
            } else {
                let share = if base == 0.0 { "–".into() } else { percent(policy.difference / base.abs()) };
                vec![
                    difference_with_interval(policy.difference / size, policy.ci95 / size, self.worlds)
                        + &unit,
                    share,
                    format!("± {}{unit}", short(policy.ci95_unpaired / size)),
                    format!("{} / {}", whole(policy.smaller), whole(policy.greater)),
                    if policy.p_adjusted < 1e-4 {
                        "< 0.0001".into()
                    } else {
                        format!("{:.4}", policy.p_adjusted)
                    },
                ]
            };
            cells.into_iter().chain(rest).collect::<Vec<_>>()
        };
        let head = [
            "candidate",
            "mean",
            "p50",
            "p99",
            "difference, 95%",
            "share",
            "if unpaired",
            "less / more",
            "p (Holm)",
        ];
        Table {
            title: name,
            head: head.map(str::to_string).into(),
            rows: metric.policies.iter().enumerate().map(row).collect(),
            numbers: (1..9).collect(),
        }
    }
}
