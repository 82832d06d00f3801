//! The texts of `squall list metrics` and `squall explain` about metrics and their words.

use checks::metric;
use checks::metric::on_request::{MARK_PREFIX, Selection};
use indexmap::IndexMap;
use models::interface::CommonQuantity;

use super::{MetricWords, OF_CLIENTS, all_declared};

const GRAMMAR: (&str, &str) = (
    "<whom>_<quantity>_<statistic>_<when>",
    "any of these words in any order, as in write_p99, cart_errors or read_latency_p95_during",
);

/// The common quantities whose metrics have other names.
const COMMON: [(&str, &str); 7] = [
    ("latency", "time of successful operations: p99, unless the name has mean, max or another percentile"),
    ("throughput", "successful operations per second"),
    ("downtime", "longest outage of the reads, the updates or one entry point"),
    ("stale_reads", "share of reads that missed a completed write"),
    ("lag", "how far copies trail the writers: ms for replicas, records for consumers"),
    ("convergence_time", "time until all nodes agree, in ms"),
    ("detection_time", "time until a crash is noticed, in ms"),
];

/// Returns each name with its description, the common quantities first.
pub(crate) fn listing() -> IndexMap<&'static str, &'static str> {
    let mut all = IndexMap::from([GRAMMAR]);
    all.extend(CommonQuantity::ALL.iter().map(|quantity| (quantity.name(), "")));
    all.extend(COMMON);
    for metric in all_declared() {
        let about = all.entry(metric.name).or_default();
        if about.is_empty() {
            *about = metric.text;
        }
    }
    all
}

/// Returns the definition of a metric with this full name.
#[must_use]
pub fn definition(name: &str) -> Option<String> {
    if let Some(mark) = name.strip_prefix(MARK_PREFIX) {
        return Some(format!("number of occurrences of the mark \"{mark}\""));
    }
    match Selection::parse(name).filter(|_| metric::quantity(name).is_some()) {
        Some(selection) => Some(selection.definition()),
        None => metric::descriptor(name).map(|metric| metric.text.into()),
    }
}

/// Describes a full name, a common quantity, or words that mean the same in every model.
pub(crate) fn explain(name: &str) -> Option<String> {
    let described = |title: &str, about: &str, full: &str| {
        let declared = metric::quantity(full).map(|quantity| format!("\n\n{quantity}")).unwrap_or_default();
        format!("metric {title}: {about}{declared}")
    };
    let listed = || all_declared().find(|metric| metric.name == name);
    if let Some(metric) = metric::descriptor(name).or_else(listed) {
        return Some(match metric::family(name) {
            Some(_) => described(metric.name, metric.text, name),
            None => described(name, definition(name).as_deref().unwrap_or(metric.text), name),
        });
    }
    if let Some((_, about)) = COMMON.iter().chain(&[GRAMMAR]).find(|(own, _)| *own == name) {
        return Some(format!("metric {name}: {about}. A study prints the definition that its model uses."));
    }
    if !name.contains('_') || name.contains(['.', '/']) {
        return None;
    }
    let words = MetricWords { quantities: OF_CLIENTS.to_vec(), ..MetricWords::default() };
    let full = words.resolve(name).ok()?;
    Some(described(&full, &definition(&full)?, &full))
}
