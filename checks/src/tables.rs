//! CSV exports for a service graph: services and edges per window, trace spans, and load and error budget over time.
//!
//! Times are seconds since the start of the run, with nine decimals.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Outcome, Peer, Time};

use crate::metric::critical_path;
use crate::metric::services::{SERVICE_MEASURES, edges, measures_named, service_of};
use crate::properties::bounds::{self, BurnWindow, Goal};

/// Escapes text as a CSV cell. Prefixes `'` if a spreadsheet would treat the text as a formula.
#[must_use]
pub fn cell(text: &str) -> String {
    if text.starts_with(['=', '+', '-', '@', '\t', '\r']) {
        return cell(&format!("'{text}"));
    }
    if text.contains([',', '"', '\n', '\r']) {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text.into()
    }
}

fn node_name(record: &Record, node: Peer) -> String {
    record.nodes.get(node.index()).map_or_else(String::new, |node| cell(&node.name))
}

/// Pivots the named measures into rows keyed by (time, node), with one optional value per name.
fn windows(record: &Record, names: &[String]) -> BTreeMap<(Time, usize), Vec<Option<i64>>> {
    let mut rows: BTreeMap<(Time, usize), Vec<Option<i64>>> = BTreeMap::new();
    for (column, name) in names.iter().enumerate() {
        let is_count = Series::is_count(name);
        for measure in measures_named(record, name) {
            let row =
                rows.entry((measure.at, measure.node.index())).or_insert_with(|| vec![None; names.len()]);
            // Each place from which a node calls on an edge has its own measure, and so has each of its processes.
            let join = |known: i64| if is_count { known + measure.value } else { known.max(measure.value) };
            row[column] = Some(row[column].map_or(measure.value, join));
        }
    }
    rows
}

fn cells(row: &[Option<i64>]) -> String {
    row.iter()
        .map(|value| value.map_or_else(String::new, |value| value.to_string()))
        .collect::<Vec<_>>()
        .join(",")
}

/// Returns a CSV of the RED and USE metrics of every instance, one row per window.
#[must_use]
pub fn services(record: &Record) -> String {
    let mut text =
        "window_end_s,node,service,requests,errors,turned_away,taken_back,latency_p50_us,latency_p99_us,\
                    utilisation_percent,queue_max\n"
            .to_string();
    for ((at, node), row) in windows(record, &SERVICE_MEASURES.map(String::from)) {
        let peer = Peer::node(node as u32);
        let (name, service) = (node_name(record, peer), cell(service_of(record, peer)));
        let _ = writeln!(text, "{:.9},{name},{service},{}", at.as_secs_f64(), cells(&row));
    }
    text
}

/// Returns a CSV of the traffic on every edge, one row per window and calling node.
#[must_use]
pub fn edge_windows(record: &Record) -> String {
    let mut text =
        "window_end_s,node,from,to,calls,attempts,failures,lesser,breaker,hosts_open,abandoned\n".to_string();
    for (edge, from, to) in edges(record) {
        for ((at, node), row) in windows(record, &Series::OF_EDGES.map(|series| series.of(edge))) {
            let name = node_name(record, Peer::node(node as u32));
            let (from, to) = (cell(from), cell(to));
            let _ = writeln!(text, "{:.9},{name},{from},{to},{}", at.as_secs_f64(), cells(&row));
        }
    }
    text
}

/// Returns a CSV of the spans of all complete traces, with each span's self time on the critical path.
#[must_use]
pub fn traces(record: &Record) -> String {
    let mut text = "trace,span,parent,node,name,begin_s,end_s,ok,critical_ns\n".to_string();
    for (trace, spans) in critical_path::traces(record) {
        let path = critical_path::path(&spans);
        for span in spans {
            let critical_ns: u64 =
                path.iter().filter(|piece| piece.span == span.span).map(|piece| piece.own.0).sum();
            let _ = writeln!(
                text,
                "{trace},{},{},{},{},{:.9},{:.9},{},{critical_ns}",
                span.span,
                span.parent,
                node_name(record, span.node),
                cell(&span.name),
                span.begin.as_secs_f64(),
                span.end.as_secs_f64(),
                span.ok
            );
        }
    }
    text
}

/// Offered load and goodput in one interval of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Load {
    /// Start of the interval.
    pub from: Time,
    /// Operations invoked per second.
    pub offered: f64,
    /// Operations per second that were invoked in this interval and eventually succeeded.
    pub goodput: f64,
}

/// Returns offered load and goodput for up to 100 equal intervals, ending at the last invocation.
#[must_use]
pub fn loads(record: &Record) -> Vec<Load> {
    let Some(last) = record.history.entries.iter().map(|entry| entry.invoked).max() else {
        return Vec::new();
    };
    let width = last.0 / 100 + 1;
    let mut list: Vec<Load> = (0..100)
        .map(|i| Load { from: Time(i * width), ..Load::default() })
        .take_while(|l| l.from <= last)
        .collect();
    let one = 1e9 / width as f64;
    for entry in &record.history.entries {
        let load = &mut list[(entry.invoked.0 / width) as usize];
        load.offered += one;
        load.goodput += if matches!(entry.outcome, Outcome::Ok(_)) { one } else { 0.0 };
    }
    list
}

/// Returns the result of `loads` as CSV.
#[must_use]
pub fn goodput(record: &Record) -> String {
    let mut text = "from_s,offered_per_s,goodput_per_s\n".to_string();
    for load in loads(record) {
        let _ = writeln!(text, "{:.9},{:.6},{:.6}", load.from.as_secs_f64(), load.offered, load.goodput);
    }
    text
}

/// Returns a CSV of an objective's burn rate and remaining error budget over time.
#[must_use]
pub fn objective(record: &Record, goal: &Goal) -> String {
    let mut text = "from_s,operations,missed,burn_rate,budget_left\n".to_string();
    let stretches: Vec<BurnWindow> = bounds::burn_windows(record, goal);
    let all: f64 = stretches.iter().map(|stretch| stretch.operations).sum();
    let budget = (all * bounds::allowed(goal.share)).max(1e-9);
    let mut spent = 0.0;
    for stretch in stretches {
        spent += stretch.missed;
        let left = 1.0 - spent / budget;
        let (from, burn) = (stretch.from.as_secs_f64(), stretch.burn);
        let _ = writeln!(text, "{from:.9},{},{},{burn:.6},{left:.6}", stretch.operations, stretch.missed);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::{cell, edge_windows, services};
    use crate::metric::services::tests::record;

    #[test]
    fn a_row_a_window_and_a_node() {
        let text = services(&record());
        assert_eq!(text.lines().count(), 1 + 2 * 3);
        assert_eq!(text.lines().nth(1), Some("1.000000000,users0,users,100,10,,,,,,"));
        assert_eq!(text.lines().nth(2), Some("1.000000000,db0,db,75,,,,,,40,1"));
        let text = edge_windows(&record());
        assert_eq!(text.lines().nth(2), Some("2.000000000,users0,users,db,100,150,15,,2,,"));
    }

    #[test]
    fn a_cell_with_a_comma_is_quoted() {
        assert_eq!((cell("a"), cell("a,\"b\"")), ("a".to_string(), "\"a,\"\"b\"\"\"".to_string()));
    }
}
