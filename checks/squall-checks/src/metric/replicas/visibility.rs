//! Metrics for t-visibility in Probabilistically Bounded Staleness (Bailis et al., VLDB'12, §3.3): how long after a
//! write's acknowledgement a read must start to be sure to see it. Nodes record this delay for each write.

use sim_core::__private::Record;

use crate::metric::{MetricDescriptor, Metrics};
use crate::stats::summary::percentile;

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::neutral(
        "consistent_at_once",
        "share of measuring reads, started when a write was acknowledged, that saw the write",
    )
    .share(),
    MetricDescriptor::neutral(
        "visibility_ms_p50",
        "median time after a write until a new read is sure to see it",
    ),
    MetricDescriptor::neutral(
        "visibility_ms_p99",
        "99th percentile of the time after a write until a new read is sure to see it",
    ),
    MetricDescriptor::neutral(
        "visibility_ms_p999",
        "99.9th percentile of the time after a write until a new read is sure to see it (t-visibility in PBS)",
    ),
];

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let Some(list) = record.measures.get("visibility_ns") else { return };
    let mut late: Vec<i64> = list.iter().map(|measure| measure.value).collect();
    // A probe read still open at the end of the run has an unknown delay. Count it as the length of the run.
    let begun = record.marks.get("measuring read").copied().unwrap_or(0) as usize;
    late.resize(late.len().max(begun), record.ended.0 as i64);
    late.sort_unstable();
    let at_once = late.partition_point(|ns| *ns == 0);
    metrics.insert("consistent_at_once".into(), at_once as f64 / late.len().max(1) as f64);
    for (name, share) in [("p50", 0.5), ("p99", 0.99), ("p999", 0.999)] {
        if let Some(ns) = percentile(&late, share) {
            metrics.insert(format!("visibility_ms_{name}"), ns as f64 / 1e6);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::__private::Record;
    use sim_core::{Measure, Peer, Time};

    use super::measure;
    use crate::metric::Metrics;

    #[test]
    fn those_that_are_still_open_count_as_late() {
        let mut record = Record::default();
        record.ended = Time(5_000_000_000);
        let seen = Measure { at: Time::ZERO, node: Peer::node(0), value: 0 };
        record.measures.insert("visibility_ns".into(), vec![seen; 90]);
        record.marks.insert("measuring read".into(), 100);
        let mut metrics = Metrics::new();
        measure(&record, &mut metrics);
        assert!((metrics["consistent_at_once"] - 0.9).abs() < 1e-12);
        assert!((metrics["visibility_ms_p99"] - 5_000.0).abs() < 1e-9, "{metrics:?}");
    }

    #[test]
    fn quantiles_of_what_nodes_kept() {
        let mut record = Record::default();
        let keep = |value| Measure { at: Time::ZERO, node: Peer::node(0), value };
        let list = (0..1_000).map(|i| keep(if i < 970 { 0 } else { i64::from(i) * 1_000_000 })).collect();
        record.measures.insert("visibility_ns".into(), list);
        let mut metrics = Metrics::new();
        measure(&record, &mut metrics);
        assert!((metrics["consistent_at_once"] - 0.97).abs() < 1e-12);
        assert!((metrics["visibility_ms_p999"] - 998.0).abs() < 1.5, "{metrics:?}");
        assert!(metrics["visibility_ms_p50"].abs() < 1e-12);
    }
}
