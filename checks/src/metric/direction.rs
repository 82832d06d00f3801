//! Looks up whether higher or lower values of a metric are better, so that comparisons can recommend a candidate.

pub use super::descriptor::Better;

/// Returns the preferred direction of the named metric, or `Unknown` if there is no such metric.
#[must_use]
pub fn better(name: &str) -> Better {
    super::descriptor(name).map_or(Better::Unknown, |metric| metric.better)
}

#[cfg(test)]
mod tests {
    use super::{Better, better};

    #[test]
    fn metrics_say_their_direction() {
        for (name, expected) in [
            ("availability_during", Better::More),
            ("latency_read_ms_p99", Better::Less),
            ("error_rate_calm", Better::Less),
            ("operations", Better::Unknown),
            ("measure_queue_mean", Better::Unknown),
            ("of another crate", Better::Unknown),
        ] {
            assert_eq!(better(name), expected, "{name}");
        }
    }
}
