//! The formulas of SWIM (Das et al., DSN'02), Lifeguard (Dadgar et al., DSN'18) and memberlist, which implements both.
//!
//! They are pure functions, so that they are easy to compare with their sources.

use sim_core::SimDuration;

/// Returns the expected number of periods until a given member of `n` is probed, with synchronised periods and random
/// targets: 1/(1−(1−1/(n−1))^(n−1)) (SWIM §3.1).
#[must_use]
pub fn periods_to_first_probe(n: u32) -> f64 {
    let others = f64::from(n) - 1.0;
    1.0 / (1.0 - libm::pow(1.0 - 1.0 / others, others))
}

/// Returns the expected number of periods until a given member of `n` is probed, with unsynchronised periods.
///
/// Each of the m = n−1 other nodes probes the member with probability 1/m per period. So the probability of no probe by
/// fraction t of a period is (1−t/m)^m. Periods are independent, so the probability of no probe in several periods is
/// the product of theirs.
#[must_use]
pub fn periods_to_first_probe_unsynchronised(n: u32) -> f64 {
    let m = f64::from(n) - 1.0;
    let none = 1.0 - 1.0 / m;
    let within = m / (m + 1.0) * (1.0 - libm::pow(none, m + 1.0));
    within / (1.0 - libm::pow(none, m))
}

/// Returns the number of times that a node sends each update: `multiplier` · ⌈log10(n+1)⌉.
#[must_use]
pub fn transmissions(multiplier: u32, n: u32) -> u32 {
    multiplier.saturating_mul(libm::ceil(libm::log10(f64::from(n) + 1.0)) as u32)
}

/// Returns the minimum suspicion timeout: `multiplier` · max(1, log10 n) · the probe interval.
#[must_use]
pub fn suspicion_min(multiplier: f64, n: u32, interval: SimDuration) -> SimDuration {
    let scale = libm::log10(f64::from(n.max(1))).max(1.0);
    interval.times(multiplier * scale)
}

/// Returns the suspicion timeout after c `confirmations` out of k `expected`: max − (max−min)·ln(c+1)/ln(k+1), at least
/// min (Lifeguard §IV-B). Returns min if k is 0.
#[must_use]
pub fn suspicion_after(min: SimDuration, max: SimDuration, confirmations: u32, expected: u32) -> SimDuration {
    if expected == 0 {
        return min;
    }
    let share = libm::log(f64::from(confirmations) + 1.0) / libm::log(f64::from(expected) + 1.0);
    let time = max.0 as f64 - share * (max.0 as f64 - min.0 as f64);
    SimDuration::from_ns_f64(time).max(min)
}

/// Returns memberlist's time between full state exchanges: `interval` for up to 32 members, twice that for up to 64,
/// three times for up to 128, and so on.
#[must_use]
pub fn push_pull(interval: SimDuration, n: u32) -> SimDuration {
    let doublings = n.div_ceil(32).max(1).next_power_of_two().ilog2();
    SimDuration(interval.0.saturating_mul(u64::from(doublings + 1)))
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;

    use super::{
        periods_to_first_probe, periods_to_first_probe_unsynchronised, push_pull, suspicion_after,
        suspicion_min, transmissions,
    };

    #[test]
    fn first_probes() {
        for (n, periods) in [(10, 1.530), (100, 1.577), (1_000_000, 1.582)] {
            assert!((periods_to_first_probe(n) - periods).abs() < 5e-4, "{n}");
        }
        for (n, periods) in [(10, 0.953), (100, 0.996), (1_000_000, 1.0)] {
            assert!((periods_to_first_probe_unsynchronised(n) - periods).abs() < 5e-4, "{n}");
        }
    }

    #[test]
    fn memberlist_exchanges() {
        // The values from memberlist's own test, plus a cluster of 128.
        let ours =
            [1, 32, 33, 64, 65, 128, 129].map(|n| push_pull(SimDuration::secs(1), n).0 / 1_000_000_000);
        assert_eq!(ours, [1, 1, 2, 2, 3, 3, 4]);
    }

    #[test]
    fn memberlist_transmissions() {
        assert_eq!(transmissions(u32::MAX, 1000), u32::MAX);
        let ours: Vec<u32> = [0, 1, 9, 10, 99, 100, 999, 1000].map(|n| transmissions(4, n)).to_vec();
        assert_eq!(ours, [0, 4, 4, 8, 8, 12, 12, 16]);
    }

    #[test]
    fn memberlist_suspicion() {
        let second = SimDuration::secs(1);
        let min: Vec<u64> =
            [1, 5, 10, 50, 100, 1000].map(|n| suspicion_min(4.0, n, second).0 / 1_000_000).to_vec();
        assert_eq!(min, [4000, 4000, 4000, 6795, 8000, 12000]);
        // Values from memberlist's own test: a timeout of 2 s to 30 s with three expected confirmations.
        let after = |confirmations, expected| {
            suspicion_after(SimDuration::secs(2), SimDuration::secs(30), confirmations, expected).0
                / 1_000_000_000
        };
        assert_eq!([0, 1, 2, 3, 4].map(|c| after(c, 3)), [30, 16, 7, 2, 2]);
        assert_eq!(after(0, 0), 2);
    }
}
