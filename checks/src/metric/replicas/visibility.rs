//! Metrics for t-visibility in Probabilistically Bounded Staleness (Bailis et al., VLDB'12, §3.3): how long after a
//! write's acknowledgement a read must start to be sure to see it. Nodes record this delay for each write.

use sim_core::records::Record;

use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::unfinished::Measured;
use crate::stats::summary::percentile;

const SHARE: Quantity = Quantity::new(Kind::Consistency, Unit::Share);
const VISIBILITY: Quantity = Quantity::new(Kind::Convergence, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    SHARE.neutral(
        "consistent_at_once",
        "share of measuring reads, started when a write was acknowledged, that saw the write",
    ),
    VISIBILITY.neutral(
        "visibility_ms_p50",
        "median time after a write until a new read is sure to see it",
    ),
    VISIBILITY.neutral(
        "visibility_ms_p99",
        "99th percentile of the time after a write until a new read is sure to see it",
    ),
    VISIBILITY.neutral(
        "visibility_ms_p999",
        "99.9th percentile of the time after a write until a new read is sure to see it (t-visibility in PBS)",
    ),
];

pub(crate) fn measure(record: &Record, measured: &mut Measured) {
    let list = record.measures.get("visibility_ns").map_or(&[][..], Vec::as_slice);
    let mut late: Vec<i64> = list.iter().map(|measure| measure.value).collect();
    // A probe read still open at the end of the run has an unknown delay. Count it as the length of the run.
    let begun = record.marks.get("measuring read").copied().unwrap_or(0) as usize;
    late.resize(late.len().max(begun), record.ended.0 as i64);
    if late.is_empty() {
        return;
    }
    late.sort_unstable();
    let at_once = late.partition_point(|ns| *ns == 0);
    measured.put("consistent_at_once", at_once as f64 / late.len() as f64, true);
    // A probe that gives up records its age, which is among the longest.
    let given_up = record.marks.get("not visible in time").copied().unwrap_or(0) as usize;
    let mut upper = late[..list.len().saturating_sub(given_up)].to_vec();
    upper.resize(late.len(), i64::MAX);
    for (name, share) in [("p50", 0.5), ("p99", 0.99), ("p999", 0.999)] {
        if let Some(ns) = percentile(&late, share) {
            measured.put(
                &format!("visibility_ms_{name}"),
                ns as f64 / 1e6,
                percentile(&upper, share) == Some(ns),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Measure, Peer, Time};

    use super::measure;
    use crate::metric::unfinished::Measured;

    #[test]
    fn those_that_are_still_open_count_as_late() {
        let mut record = Record::default();
        record.ended = Time(5_000_000_000);
        let seen = Measure { at: Time::ZERO, node: Peer::node(0), value: 0 };
        record.measures.insert("visibility_ns".into(), vec![seen; 90]);
        record.marks.insert("measuring read".into(), 100);
        let mut measured = Measured::default();
        measure(&record, &mut measured);
        let metrics = &measured.metrics;
        assert!((metrics["consistent_at_once"] - 0.9).abs() < 1e-12);
        assert!((metrics["visibility_ms_p99"] - 5_000.0).abs() < 1e-9, "{metrics:?}");
        assert_eq!(Vec::from_iter(measured.upper_bounds.keys()), ["visibility_ms_p99", "visibility_ms_p999"]);
    }

    #[test]
    fn quantiles_of_what_nodes_kept() {
        let mut record = Record::default();
        let keep = |value| Measure { at: Time::ZERO, node: Peer::node(0), value };
        let list = (0..1_000).map(|i| keep(if i < 970 { 0 } else { i64::from(i) * 1_000_000 })).collect();
        record.measures.insert("visibility_ns".into(), list);
        let mut measured = Measured::default();
        measure(&record, &mut measured);
        let metrics = &measured.metrics;
        assert!((metrics["consistent_at_once"] - 0.97).abs() < 1e-12);
        assert!((metrics["visibility_ms_p999"] - 998.0).abs() < 1.5, "{metrics:?}");
        assert!(metrics["visibility_ms_p50"].abs() < 1e-12);
    }
}
