//! Formats the summary tables for a run of a service graph: rate, errors and duration (RED); utilization, saturation
//! and errors (USE); the calls between services; and the critical path.

use checks::metric;
use checks::metric::declaration::Unit;
use checks::metric::services::{GraphStats, SERVICE_MEASURES, graph_stats};
use reports::data::service_tables::{FigureTable, service_tables};
use scenarios::runner::Outcome;
use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::types::number::{number, percent_fixed};

use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Maximum number of critical path segments listed.
const PARTS_SHOWN: usize = 8;

/// Formats the table of services, and apart from it those of edges, subscriptions, pools and locks, and the critical path.
/// Both are empty if the run has no services.
pub fn summary(outcome: &Outcome) -> [String; 2] {
    let Some(figures) = graph_stats(&outcome.record) else { return <_>::default() };
    let titled = |own: FigureTable| {
        let head = own.head.iter().map(|name| (*name).to_string()).collect();
        format!("\n{}\n{}", own.title, table(&[vec![head], own.rows].concat()))
    };
    let parts: String = service_tables(&outcome.record).into_iter().map(titled).collect();
    [services(&figures), [edges(&figures, &outcome.record), parts, path(&figures)].concat()]
}

/// Returns true if the service tables already show this metric.
pub fn in_tables(metric: &str) -> bool {
    let is_measure = metric::quantity(metric).is_some_and(|quantity| quantity.unit == Unit::OfMeasure);
    let Some((_, name)) = metric::family(metric).filter(|_| is_measure) else { return false };
    let is_of = |measure: &&str| {
        name.strip_prefix(measure).is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
    };
    SERVICE_MEASURES.iter().any(is_of) || Series::is_of_graph(name)
}

fn services(figures: &GraphStats) -> String {
    let head = [
        "service",
        "instances",
        "requests/s",
        "errors",
        "rejected",
        "p50 ms",
        "worst",
        "p99 ms",
        "worst",
        "busy %",
        "max",
        "queue",
        "max",
    ];
    let mut rows = vec![head.map(String::from).to_vec()];
    let ms = |us: i64| number(us as f64 / 1_000.0);
    let pair = |values: Option<(i64, i64)>| match values {
        Some((middle, worst)) => [ms(middle), ms(worst)],
        None => ["–".into(), "–".into()],
    };
    let mean = |values: Option<(f64, i64)>| match values {
        Some((mean, max)) => [format!("{mean:.1}"), number(max as f64)],
        None => ["–".into(), "–".into()],
    };
    for service in &figures.services {
        let mut row = vec![
            service.name.clone(),
            service.instances.to_string(),
            number(service.rate),
            share(service.errors, service.requests),
            number(service.turned_away as f64),
        ];
        row.extend(pair(service.p50_us));
        row.extend(pair(service.p99_us));
        row.extend(mean(service.utilisation));
        row.extend(mean(service.queue));
        rows.push(row);
    }
    format!(
        "\nservices (p50 and p99: median and worst window; busy and queue: busiest instance)\n{}",
        table(&rows)
    )
}

/// Formats `some / all` as a percentage, or `–` if `all` is 0.
fn share(some: i64, all: i64) -> String {
    if all > 0 { percent_fixed(some as f64 / all as f64, 2) } else { "–".into() }
}

fn edges(figures: &GraphStats, record: &Record) -> String {
    let abandoned = |from: &str, to: &str| -> i64 {
        let windows = record.measures.get(&Series::Abandoned.of(&Series::edge(from, to)));
        windows.into_iter().flatten().map(|window| window.value).sum()
    };
    let lesser = figures.edges.iter().any(|edge| edge.lesser > 0);
    let head = [
        "edge",
        "calls",
        "attempts",
        "per call",
        "failed",
        "degraded",
        "abandoned",
        "breaker open",
        "half-open",
    ];
    let time_share = |share: Option<f64>| share.map_or_else(|| "–".into(), |share| percent_fixed(share, 1));
    let mut rows = vec![head.map(String::from).to_vec()];
    for edge in &figures.edges {
        rows.push(vec![
            format!("{}→{}", edge.from, edge.to),
            number(edge.calls as f64),
            number(edge.attempts as f64),
            if edge.calls > 0 { format!("{:.3}", edge.amplification()) } else { "–".into() },
            share(edge.failures, edge.calls),
            share(edge.lesser, edge.calls),
            share(abandoned(&edge.from, &edge.to), edge.calls),
            time_share(edge.open),
            time_share(edge.half_open),
        ]);
    }
    if figures.edges.iter().all(|edge| edge.half_open.is_none_or(|share| share == 0.0)) {
        rows.iter_mut().for_each(|row| drop(row.remove(8)));
    }
    if figures.edges.iter().all(|edge| abandoned(&edge.from, &edge.to) == 0) {
        rows.iter_mut().for_each(|row| drop(row.remove(6)));
    }
    if !lesser {
        rows.iter_mut().for_each(|row| drop(row.remove(5)));
    }
    format!("\nedges\n{}", table(&rows))
}

fn path(figures: &GraphStats) -> String {
    if figures.path.is_empty() {
        return String::new();
    }
    let shown = figures.path.iter().take(PARTS_SHOWN);
    let parts: Vec<String> =
        shown.map(|(name, share)| format!("{name} {}", percent_fixed(*share, 1))).collect();
    let traces = number(figures.traces as f64);
    format!("\ncritical path of {traces} traces: {}\n", parts.join(", "))
}

/// Formats rows as aligned columns: the first left-aligned, the rest right-aligned.
fn table(rows: &[Vec<String>]) -> String {
    let mut table = Table::new(2, &[Left(0), Right(0)]);
    rows.iter().for_each(|row| table.row(row));
    table.render()
}

#[cfg(test)]
mod tests {
    use super::{in_tables, table};

    #[test]
    fn what_the_tables_hold_is_not_listed_again() {
        assert!(in_tables("measure_queue_max") && in_tables("measure_calls a→b_mean"));
        assert!(!in_tables("measure_lag_max") && !in_tables("availability"));
    }

    #[test]
    fn columns_are_aligned() {
        let rows = [["a", "1"], ["long", "200"]].map(|row| row.map(String::from).to_vec());
        assert_eq!(table(&rows), "  a       1\n  long  200\n");
    }
}
