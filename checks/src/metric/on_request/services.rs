//! Computes the load and the utilization of services, from their reports.

use sim_core::records::Record;

use crate::metric::services::{ServiceStats, graph_stats};

/// Returns `None` for another metric, or a service without reports.
pub(super) fn of(name: &str, record: &Record) -> Option<f64> {
    let (word, service) = name.split_once("_of_").map_or((name, None), |(word, own)| (word, Some(own)));
    let figure: fn(&ServiceStats) -> Option<f64> = match word {
        "requests" => |own| Some(own.requests as f64),
        "load_per_s" => |own| Some(own.rate),
        "utilization" => |own| own.utilisation.map(|(percent, _)| percent / 100.0),
        _ => return None,
    };
    let all = graph_stats(record)?.services;
    all.iter().filter(|own| service.is_none_or(|name| own.name == name)).filter_map(figure).reduce(f64::max)
}
