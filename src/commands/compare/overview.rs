//! The one-screen summary that `compare` prints if neither `--metric` nor the comparison file selects metrics.

use checks::metric::descriptor::Better;
use scenarios::catalog::main_metrics::MainMetrics;
use sim_core::types::number::{counted, rounded_to};
use studies::compare::study::importance::{Named, most_important, partition};
use studies::compare::{Comparison, MetricComparison, Plan};

use crate::terminal::block::Block;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// With at most this many candidates, each has a column. With more, each has a row.
const CANDIDATE_COLUMNS_MAX: usize = 6;
/// Maximum number of metrics if each has a row, and if each has a column.
const METRICS_MAX: (usize, usize) = (10, 4);
/// Maximum number of warnings about unexpected results, failed checks and outages.
const WARNINGS_MAX: usize = 4;

/// Formats the means of the most important metrics that differ, the warnings, and the option that shows more.
pub(super) fn overview(plan: &Plan, result: &Comparison, answer: &[String]) -> Block {
    let main = MainMetrics::of(&plan.candidates[result.baseline].loaded);
    let has_columns = result.labels.len() <= CANDIDATE_COLUMNS_MAX;
    let (differing, alike) = partition(result);
    let shown = most_important(&differing, &main, if has_columns { METRICS_MAX.0 } else { METRICS_MAX.1 });
    let (mut table, mut lines) = (Block::default(), Vec::new());
    if !shown.is_empty() {
        table = if has_columns { by_metric(result, &shown) } else { by_candidate(result, &shown) };
        let seeds = counted(result.seeds.len() as u64, "seed");
        lines.push(format!("  means of {seeds}; * differs significantly from the baseline"));
    }
    let warnings = result.warnings();
    lines.extend((!warnings.is_empty()).then(String::new));
    lines.extend(warnings.iter().take(WARNINGS_MAX).cloned());
    if warnings.len() > WARNINGS_MAX {
        lines.push(format!(
            "({} with --all)",
            counted((warnings.len() - WARNINGS_MAX) as u64, "more warning")
        ));
    }
    lines.extend(result.few_seeds_note().filter(|note| !answer.contains(note)));
    lines.push(omitted(differing.len() - shown.len(), &alike, &main));
    lines.push(format!("For all {}: --all, or --json", counted(result.metrics.len() as u64, "metric")));
    table + lines.join("\n")
}

/// Returns the error to which a mean is rounded: its own, or the smaller one of the differences between candidates.
pub(super) fn error(metric: &MetricComparison, candidate: usize) -> f64 {
    let of_differences = metric.differences.iter().map(|difference| difference.ci95).fold(0.0, f64::max);
    let own = metric.candidates[candidate].ci95;
    if of_differences > 0.0 { own.min(of_differences) } else { own }
}

/// Formats a mean and its mark of significance. A space replaces a missing mark, to keep the digits aligned.
fn cell(metric: &MetricComparison, candidate: usize) -> String {
    let mark = if metric.is_different(candidate) { '*' } else { ' ' };
    format!("{}{mark}", rounded_to(metric.candidates[candidate].mean, error(metric, candidate)))
}

fn label(result: &Comparison, candidate: usize) -> String {
    let role = if candidate == result.baseline { " (baseline)" } else { "" };
    format!("{}{role}", result.labels[candidate])
}

/// Formats a numbered list of the candidates, and a table with a row for each metric.
fn by_metric(result: &Comparison, shown: &[Named<'_>]) -> Block {
    let candidates = 0..result.labels.len();
    let mut legend = Table::new(2, &[Left(0)]);
    candidates.clone().for_each(|c| legend.row([format!("#{}", c + 1), label(result, c)]));
    let mut table = Table::new(2, &[Left(0), Left(0), Right(10)]);
    let numbers = candidates.clone().map(|c| format!("#{} ", c + 1));
    table.head(["metric".to_string(), "better".to_string()].into_iter().chain(numbers));
    for (name, metric) in shown {
        let better = match metric.better {
            Better::Less => "less",
            Better::More => "more",
            Better::Unknown => "",
        };
        let means = candidates.clone().map(|c| cell(metric, c));
        table.row([(*name).to_string(), better.to_string()].into_iter().chain(means));
    }
    Block::from(legend) + "\n".to_string() + table
}

/// Formats a table with a row for each candidate.
fn by_candidate(result: &Comparison, shown: &[Named<'_>]) -> Block {
    let mut table = Table::new(2, &[Left(0), Right(10)]);
    let names = shown.iter().map(|(name, _)| format!("{name} "));
    table.head(std::iter::once("candidate".to_string()).chain(names));
    for candidate in 0..result.labels.len() {
        let means = shown.iter().map(|(_, metric)| cell(metric, candidate));
        table.row(std::iter::once(label(result, candidate)).chain(means));
    }
    table.into()
}

/// Counts the metrics that the table omits, and names the main ones among those that do not differ.
fn omitted(differing: usize, alike: &[Named<'_>], main: &MainMetrics) -> String {
    const NAMED_MAX: usize = 3;
    let mut named: Vec<&str> =
        alike.iter().map(|(name, _)| *name).filter(|name| main.rank(name).is_some()).collect();
    named.sort_by_key(|name| main.rank(name));
    named.truncate(NAMED_MAX);
    let among = if named.is_empty() { String::new() } else { format!(", such as {}", named.join(", ")) };
    let more = match differing {
        0 => String::new(),
        1 => "1 more metric differs. ".into(),
        count => format!("{count} more metrics differ. "),
    };
    format!("{more}No clear difference in {}{among}.", counted(alike.len() as u64, "metric"))
}
