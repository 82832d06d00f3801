//! Tests the full names of selections. `scenarios/tests/metric_words.rs` tests their values.

use super::{Selection, Statistic};
use crate::metric::declaration::Kind;

#[test]
fn a_percentile_has_one_name() {
    for (word, name, share) in [
        ("p5", "p5", 0.05),
        ("p50", "p50", 0.5),
        ("p500", "p50", 0.5),
        ("p99.9", "p999", 0.999),
        ("p9999", "p9999", 0.9999),
        ("p2.5", "p025", 0.025),
        ("p100", "max", 1.0),
    ] {
        let statistic = Statistic::parse(word).expect(word);
        assert_eq!((statistic.to_string().as_str(), statistic.share()), (name, Some(share)), "{word}");
    }
    for word in ["p", "p0", "p1000", "p100.5", "p250.1", "p9x", "pop", "p-5", "p9.9.9"] {
        assert_eq!(Statistic::parse(word), None, "{word}");
    }
}

#[test]
fn a_full_name_reads_back_and_has_a_kind() {
    for (name, kind) in [
        ("latency_ms_p95", Kind::Latency),
        ("latency_read_ms_mean_during", Kind::Latency),
        ("latency_of_shop/buy_now_max_after", Kind::Latency),
        ("availability_of_write_before", Kind::Availability),
        ("error_rate_of_cart", Kind::ErrorRate),
        ("errors_of_web→cart", Kind::Operations),
        ("throughput_per_s_during", Kind::Throughput),
        ("retries", Kind::Calls),
    ] {
        assert_eq!(Selection::parse(name).expect(name).name(), name);
        assert_eq!(crate::metric::kind(name), Some(kind), "{name}");
    }
    for name in ["latency_ms_p9x", "latency_p99", "errors_cart", "throughput"] {
        assert!(!crate::metric::is_known(name), "{name}");
    }
}
