//! The table of a sweep's points, for the terminal and for the page.

use reports::data::estimate::MetricUnit;
use reports::pages::table::Table;
use studies::findings::curves::estimate;
use studies::sweep::{Findings, Spec};

/// Returns the indexes of the points in the order of a table. Those of a search stand between the grid's.
pub fn order(findings: &Findings) -> Vec<usize> {
    let mut order: Vec<usize> = (0..findings.plan.points.len()).collect();
    if findings.thresholds.is_some() {
        let reversed = |index: &usize| findings.plan.points[*index].coordinates.iter().rev();
        order.sort_by(|a, b| reversed(a).partial_cmp(reversed(b)).expect("coordinates are finite"));
    }
    order
}

/// Returns a table with a row for each of `points`.
pub fn table(findings: &Findings, points: &[usize]) -> Table {
    let all = &findings.result.points;
    let column = |metric: &String| {
        let summaries = || all.iter().map(|point| point.metrics.get(metric));
        let unit =
            MetricUnit::of(metric, summaries().flatten().map(|own| own.mean.abs()).fold(0.0, f64::max));
        let cells =
            summaries().map(|own| own.map_or("–".into(), |own| unit.estimate(estimate(metric, own))));
        (metric.clone(), cells.collect())
    };
    let mut columns: Vec<(String, Vec<String>)> = vec![
        ("point".into(), all.iter().map(|point| point.label.clone()).collect()),
        ("runs".into(), all.iter().map(|point| point.worlds.to_string()).collect()),
    ];
    columns.extend(findings.metrics.iter().map(column));
    columns.extend(findings.checks.columns(&findings.metrics));
    let numbers = (1..columns.len()).collect();
    columns.push((String::new(), (0..all.len()).map(|index| remarks(findings, index)).collect()));
    let rows =
        points.iter().map(|point| columns.iter().map(|(_, cells)| cells[*point].clone()).collect()).collect();
    Table { title: "Points".into(), head: columns.into_iter().map(|(head, _)| head).collect(), rows, numbers }
}

fn remarks(findings: &Findings, index: usize) -> String {
    let point = &findings.result.points[index];
    // The columns of the checks show the failures. Unexpected ones matter for the choice of a point.
    let Spec { objective, pareto, requirements, .. } = &findings.plan.spec;
    let is_news =
        point.unexpected > 0 && (objective.is_some() || pareto.is_some() || !requirements.is_empty());
    let remarks = [
        (findings.result.best == Some(index)).then(|| "best".to_string()),
        findings.result.front.contains(&index).then(|| "Pareto front".to_string()),
        (!point.breaks.is_empty()).then(|| format!("misses {}", point.breaks.join(", "))),
        is_news.then(|| format!("{} unexpected results", point.unexpected)),
    ];
    remarks.into_iter().flatten().collect::<Vec<String>>().join(", ")
}
