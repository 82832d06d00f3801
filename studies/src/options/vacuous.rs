//! Refuses the bounds that no run can fail or none can meet. A metric's declared unit gives its range.

use scenarios::format::error::ScenarioError;

use super::goal::Requirement;
use crate::looks::BOUND_SEEDS_MIN;
use crate::refuse;

/// Checks the bounds of one study. Their metrics must have their full names.
pub(crate) fn check(bounds: &[Requirement]) -> Result<(), ScenarioError> {
    for bound in bounds {
        let excludes = |other: &&Requirement| {
            other.metric == bound.metric
                && bound.below
                && !other.below
                && other.bound >= bound.bound
                && !(other.holds(bound.bound) && bound.holds(bound.bound))
        };
        if let Some(reason) = bound.vacuity() {
            return refuse(reason);
        }
        if let Some(other) = bounds.iter().find(excludes) {
            return refuse(format!("no run can meet both {} and {}; change one", bound.text, other.text));
        }
    }
    Ok(())
}

/// Checks that shards, which cannot add seeds, have enough for the bounds.
pub(crate) fn check_shards(bounds: &[Requirement], seeds: u64) -> Result<(), ScenarioError> {
    if !bounds.is_empty() && seeds < BOUND_SEEDS_MIN {
        return refuse(format!("shards add no seeds, so a bound requires --seeds {BOUND_SEEDS_MIN} or more"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    fn check(texts: &str) -> String {
        let bounds = Vec::from_iter(texts.split(' ').map(|text| text.parse().expect(text)));
        super::check(&bounds).err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_bound_must_divide_the_range_of_its_metric() {
        for (texts, says) in [
            ("error_rate<5", "no run can fail error_rate<5, because error_rate is a share from 0 to 1"),
            ("error_rate<1", "did you mean 'error_rate<1%'?"),
            ("availability>=99", "did you mean 'availability>=99%'?"),
            ("availability>100%", "no run can meet"),
            ("availability_of_web/buy>=0", "no run can fail"),
            ("check_failure_rate<=100%", "no run can fail"),
            ("latency_ms_p99>=0", "no run can fail"),
            ("latency_ms_p99<0", "no run can meet"),
            ("throughput_per_s>-5", "no run can fail"),
            ("latency_ms_p99<5 latency_ms_p99>=5", "no run can meet both"),
        ] {
            assert!(check(texts).contains(says), "{texts}: {}", check(texts));
        }
        for texts in [
            "availability>=1",
            "availability>0",
            "error_rate<100%",
            "stale_share<=0",
            "my_balance>=0",
            "messages<=5 messages>=5",
        ] {
            assert_eq!(check(texts), "");
        }
    }
}
