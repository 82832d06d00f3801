//! Per-edge and per-service metrics of a service graph. They are computed from counters that nodes record for each time
//! window: `calls a→b`, `attempts a→b`, `failures a→b`, `lesser a→b` (degraded replies), `requests` and `errors`.

use sim_core::Peer;
use sim_core::collections::FxIndexMap;
use sim_core::records::Record;
use sim_core::records::series::Series;

use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::services::instance::service_of;

const ATTEMPTS: Quantity = Quantity::new(Kind::Calls, Unit::Ratio);
const SHARE: Quantity = Quantity::new(Kind::Calls, Unit::Share);

pub(crate) const METRICS: &[Declared] = &[
    ATTEMPTS.less("amplification_<edge>", "attempts per call on an edge between services"),
    SHARE.neutral("failures_<edge>", "share of calls on an edge that failed"),
    SHARE.neutral("lesser_<edge>", "share of calls on an edge that got a degraded reply from a fallback"),
    SHARE.neutral("error_share_<service>", "share of a service's requests that ended in an error"),
];

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let sum = |name: &str| -> f64 {
        let list = record.measures.get(name).map_or(&[][..], Vec::as_slice);
        list.iter().map(|measure| measure.value as f64).sum()
    };
    for name in record.measures.keys() {
        let Some(edge) = Series::Calls.subject_in(name) else { continue };
        let calls = sum(name);
        if calls > 0.0 {
            metrics.insert(format!("amplification_{edge}"), sum(&Series::Attempts.of(edge)) / calls);
            metrics.insert(format!("failures_{edge}"), sum(&Series::Failures.of(edge)) / calls);
            let degraded = Series::Degraded.of(edge);
            if record.measures.contains_key(&degraded) {
                metrics.insert(format!("lesser_{edge}"), sum(&degraded) / calls);
            }
        }
    }
    let mut nodes: FxIndexMap<Peer, (f64, f64)> = FxIndexMap::default();
    for (name, first) in [("requests", true), ("errors", false)] {
        for measure in record.measures.get(name).into_iter().flatten() {
            let entry = nodes.entry(measure.node).or_default();
            *(if first { &mut entry.0 } else { &mut entry.1 }) += measure.value as f64;
        }
    }
    let mut services: FxIndexMap<&str, (f64, f64)> = FxIndexMap::default();
    for (node, (requests, errors)) in nodes {
        let sums = services.entry(service_of(record, node)).or_default();
        *sums = (sums.0 + requests, sums.1 + errors);
    }
    for (service, (requests, errors)) in services {
        if requests > 0.0 {
            metrics.insert(format!("error_share_{service}"), errors / requests);
        }
    }
}
