//! Curves of a service graph: its services, edges, pools and locks. Instances report once per window, and an interval
//! without a report has no value.

use std::collections::{BTreeMap, BTreeSet};

use checks::metric::services::resources::resources;
use checks::metric::services::{edges, measures_named, service_of, window, window_at};
use indexmap::IndexSet;
use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Measure, Peer, Time};

use super::{Curves, Grid, Values, max, mean};

/// The way in which the reports of several instances and windows become one value.
#[derive(Clone, Copy)]
enum Reduce {
    /// The sum over the instances, per second.
    Rate,
    /// The highest report, divided by this number.
    Max(f64),
    /// The mean report, divided by this number.
    Mean(f64),
}

/// The measures of a service, each with the name of its curve.
const OF_SERVICES: [(&str, &str, Reduce); 7] = [
    ("requests", "requests_per_s", Reduce::Rate),
    ("errors", "errors_per_s", Reduce::Rate),
    ("turned away", "turned_away_per_s", Reduce::Rate),
    ("latency p99 us", "latency_ms_p99", Reduce::Max(1e3)),
    ("utilisation %", "utilisation_percent", Reduce::Mean(1.0)),
    ("queue", "queue_max", Reduce::Max(1.0)),
    ("lag", "lag_max", Reduce::Max(1.0)),
];

/// The measures of an edge. A breaker reports 0 if it is closed, 1 if it is half-open and 2 if it is open.
const OF_EDGES: [(Series, &str, Reduce); 4] = [
    (Series::Calls, "calls_per_s", Reduce::Rate),
    (Series::Attempts, "attempts_per_s", Reduce::Rate),
    (Series::Failures, "failures_per_s", Reduce::Rate),
    (Series::Breaker, "breaker_open_share", Reduce::Mean(2.0)),
];

pub(super) fn add(record: &Record, grid: &Grid, curves: &mut Curves) {
    let Some(window_ns) = window(record) else { return };
    let window = &|at| window_at(at, window_ns, record.ended);
    let reports = OF_SERVICES.iter().flat_map(|(measure, ..)| measures_named(record, measure));
    let nodes: BTreeSet<Peer> = reports.map(|report| report.node).collect();
    let services: IndexSet<&str> = nodes.into_iter().map(|node| service_of(record, node)).collect();
    let by_service = OF_SERVICES.map(|(measure, ..)| {
        let mut reports: BTreeMap<&str, Vec<Measure>> = BTreeMap::new();
        for report in measures_named(record, measure) {
            reports.entry(service_of(record, report.node)).or_default().push(*report);
        }
        reports
    });
    for service in services {
        for ((_, name, reduce), reports) in OF_SERVICES.iter().zip(&by_service) {
            let Some(reports) = reports.get(service) else { continue };
            curves.add_if_any(&format!("service {service} {name}"), reduced(reports, *reduce, window, grid));
        }
    }
    for (edge, ..) in edges(record) {
        for (measure, name, reduce) in OF_EDGES {
            let reports = measures_named(record, &measure.of(edge));
            curves.add_if_any(&format!("edge {edge} {name}"), reduced(reports, reduce, window, grid));
        }
    }
    for resource in resources(record) {
        let waiting = grid.group_samples(resource.waiting.iter().map(|(at, waiting)| (*at, *waiting as f64)));
        curves.add_if_any(
            &format!("waiting {}", resource.name),
            waiting.iter().map(|values| max(values)).collect(),
        );
    }
}

/// Reduces the reports of each interval. `window` returns the end and the length of a report's window.
fn reduced(reports: &[Measure], reduce: Reduce, window: &dyn Fn(Time) -> (Time, u64), grid: &Grid) -> Values {
    let samples = reports.iter().map(|report| (window(report.at).0, report.value as f64));
    let each = |groups: Vec<Vec<f64>>, of: fn(&[f64]) -> Option<f64>, unit: f64| -> Values {
        groups.iter().map(|values| Some(of(values)? / unit)).collect()
    };
    match reduce {
        Reduce::Max(unit) => each(grid.group_samples(samples), max, unit),
        Reduce::Mean(unit) => each(grid.group_samples(samples), mean, unit),
        Reduce::Rate => {
            let lengths: BTreeMap<Time, u64> = reports.iter().map(|report| window(report.at)).collect();
            let lengths = grid.group_samples(lengths.into_iter().map(|(end, length)| (end, length as f64)));
            let rate = |(counts, lengths): (&Vec<f64>, &Vec<f64>)| {
                (!counts.is_empty()).then(|| counts.iter().sum::<f64>() * 1e9 / lengths.iter().sum::<f64>())
            };
            grid.group_samples(samples).iter().zip(&lengths).map(rate).collect()
        }
    }
}
