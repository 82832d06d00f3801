//! The phi accrual failure detector (Hayashibara et al., SRDS'04, §4). Suspicion grows with the time t since the last
//! heartbeat: φ(t) = −log10 P(a heartbeat arrives later than t), under a distribution fitted to the observed intervals.
//!
//! φ reaches a fixed threshold at the mean plus a constant number of standard deviations. That constant is computed
//! once, so a deadline needs no logarithm.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, SimDuration};

use super::presets::{Akka, Cassandra};

/// Settings of a phi accrual failure detector.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Phi {
    /// Value of φ at which a node is suspected. If the distribution fits, one suspicion in ten is wrong at 1, and one
    /// in a thousand at 3. Default: 8.
    pub threshold: f64,
    /// Number of recent heartbeat intervals used to fit the distribution. Default: 1,000.
    pub window: u32,
    /// Initial estimate of the mean heartbeat interval. The initial standard deviation is a quarter of this. The
    /// estimate is discarded after twenty real samples. Default: 1 s.
    #[serde(alias = "first")]
    pub first_heartbeat_estimate: SimDuration,
    /// Lower bound on the fitted standard deviation. Default: 100 ms.
    #[serde(alias = "deviation_min")]
    pub min_std_deviation: SimDuration,
    /// Extra time added to the fitted mean, for example to tolerate garbage collection pauses.
    #[serde(default, alias = "pause")]
    pub acceptable_pause: SimDuration,
    /// Distribution fitted to the heartbeat intervals. Default: `Normal`.
    #[serde(alias = "law")]
    pub distribution: IntervalDistribution,
    /// Whether the detector also learns from heartbeat intervals that were long enough to cause a suspicion. If so, the
    /// next crash after an outage is detected late. Default: true only for `Normal`, as in the paper; real products
    /// exclude these intervals.
    #[serde(default, skip_serializing_if = "Option::is_none", alias = "outages")]
    pub learn_from_outages: Option<bool>,
}

impl Default for Phi {
    fn default() -> Phi {
        Phi {
            threshold: 8.0,
            window: 1_000,
            first_heartbeat_estimate: SimDuration::secs(1),
            min_std_deviation: SimDuration::ms(100),
            acceptable_pause: SimDuration::ZERO,
            distribution: IntervalDistribution::Normal,
            learn_from_outages: None,
        }
    }
}

/// Assumed distribution of the intervals between heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum IntervalDistribution {
    /// Normal, as in the paper.
    Normal,
    /// Logistic approximation of the normal distribution, as in Akka.
    Logistic,
    /// Exponential with the observed mean, as in Cassandra.
    Exponential,
}

impl Phi {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the name of the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if !(self.threshold > 0.0 && self.threshold <= 300.0) {
            return Err(ConfigError::new(
                "threshold",
                format!("above 0 and at most 300, found {}", self.threshold),
            ));
        }
        if self.window == 0 {
            return Err(ConfigError::new("window", "at least 1 gap"));
        }
        if self.first_heartbeat_estimate == SimDuration::ZERO {
            return Err(ConfigError::new("first_heartbeat_estimate", "more than 0"));
        }
        Ok(())
    }
}

/// Selects the heartbeat intervals that enter the sample window.
#[derive(Clone, Copy, Debug)]
enum SampleFilter {
    All,
    /// Only intervals too short to cause a suspicion.
    Trusted,
    /// Only intervals up to this length.
    UpTo(SimDuration),
}

/// A sliding window of heartbeat intervals, and the distribution fitted to it.
#[derive(Clone, Debug)]
pub(crate) struct Intervals {
    distribution: IntervalDistribution,
    window: usize,
    deviation_min: f64,
    pause: f64,
    /// The point at which φ reaches the threshold, in standard deviations above the mean. For the exponential
    /// distribution, in multiples of the mean.
    threshold_y: f64,
    gaps: VecDeque<u64>,
    filter: SampleFilter,
    /// Number of initial estimates at the front of `gaps` that will be discarded once there are enough real samples.
    assumed: usize,
    sum: u128,
    squares: u128,
}

/// Cap on an interval, about one year in nanoseconds, so that the sum of squares cannot overflow.
const GAP_MAX: u64 = 1 << 55;

/// Number of real samples after which the initial estimates are discarded. In a long window they would otherwise keep
/// inflating the variance.
const WARM_UP_SAMPLES: usize = 20;

impl Intervals {
    pub(crate) fn new(phi: &Phi) -> Intervals {
        let mut intervals = Intervals::empty(phi.distribution, phi.threshold, phi.window);
        intervals.deviation_min = phi.min_std_deviation.0 as f64;
        intervals.pause = phi.acceptable_pause.0 as f64;
        if !phi.learn_from_outages.unwrap_or(phi.distribution == IntervalDistribution::Normal) {
            intervals.filter = SampleFilter::Trusted;
        }
        intervals.seed(phi.first_heartbeat_estimate);
        intervals.assumed = intervals.gaps.len();
        intervals
    }

    /// Creates a window that behaves like Akka's detector.
    pub(crate) fn akka(akka: &Akka) -> Intervals {
        let mut intervals =
            Intervals::empty(IntervalDistribution::Logistic, akka.threshold, akka.max_sample_size);
        intervals.deviation_min = akka.min_std_deviation.0 as f64;
        intervals.pause = akka.acceptable_heartbeat_pause.0 as f64;
        intervals.filter = SampleFilter::Trusted;
        intervals.seed(akka.heartbeat_interval);
        intervals
    }

    /// Creates a window that behaves like Cassandra's detector.
    pub(crate) fn cassandra(cassandra: &Cassandra) -> Intervals {
        let mut intervals =
            Intervals::empty(IntervalDistribution::Exponential, cassandra.phi_convict_threshold, 1000);
        intervals.filter = SampleFilter::UpTo(cassandra.fd_max_interval);
        intervals.add(cassandra.fd_initial_value);
        intervals
    }

    fn empty(law: IntervalDistribution, threshold: f64, window: u32) -> Intervals {
        Intervals {
            distribution: law,
            window: window as usize,
            deviation_min: 0.0,
            pause: 0.0,
            threshold_y: inverse_phi(law, threshold),
            gaps: VecDeque::new(),
            filter: SampleFilter::All,
            assumed: 0,
            sum: 0,
            squares: 0,
        }
    }

    /// Seeds the window with two samples whose mean is `mean` and whose standard deviation is `mean / 4`.
    fn seed(&mut self, mean: SimDuration) {
        let quarter = mean.0 / 4;
        self.add(SimDuration(mean.0 - quarter));
        self.add(mean.saturating_add(SimDuration(quarter)));
    }

    /// Records the interval before a heartbeat, unless the sample filter rejects it.
    pub(crate) fn observe(&mut self, gap: SimDuration) {
        let learns = match self.filter {
            SampleFilter::All => true,
            SampleFilter::Trusted => gap < self.timeout(),
            SampleFilter::UpTo(longest) => gap <= longest,
        };
        if learns {
            self.add(gap);
        }
    }

    fn add(&mut self, gap: SimDuration) {
        while self.gaps.len() >= self.window
            || (self.assumed > 0 && self.gaps.len() >= WARM_UP_SAMPLES + self.assumed)
        {
            let Some(old) = self.gaps.pop_front() else { break };
            self.assumed = self.assumed.saturating_sub(1);
            self.sum -= u128::from(old);
            self.squares -= u128::from(old) * u128::from(old);
        }
        let gap = gap.0.min(GAP_MAX);
        self.gaps.push_back(gap);
        self.sum += u128::from(gap);
        self.squares += u128::from(gap) * u128::from(gap);
    }

    /// Returns (mean interval + tolerated pause, standard deviation), in nanoseconds.
    fn fit(&self) -> (f64, f64) {
        let n = self.gaps.len() as u128;
        // Compute in integers, so that no rounding error builds up as samples leave the window. Fall back to floats if
        // the product overflows; rounding is negligible at that size.
        let spread = n.checked_mul(self.squares).map_or_else(
            || (n as f64 * self.squares as f64 - self.sum as f64 * self.sum as f64).max(0.0),
            |product| (product - self.sum * self.sum) as f64,
        );
        let deviation = libm::sqrt(spread) / n as f64;
        (self.sum as f64 / n as f64 + self.pause, deviation.max(self.deviation_min))
    }

    /// Returns the time without a heartbeat after which φ reaches the threshold.
    pub(crate) fn timeout(&self) -> SimDuration {
        let (mean, deviation) = self.fit();
        SimDuration::from_ns_f64(match self.distribution {
            IntervalDistribution::Normal | IntervalDistribution::Logistic => {
                mean + deviation * self.threshold_y
            }
            IntervalDistribution::Exponential => mean * self.threshold_y,
        })
    }

    /// The definition that `timeout` inverts.
    #[cfg(test)]
    fn phi(&self, silence: SimDuration) -> f64 {
        let (mean, deviation) = self.fit();
        match self.distribution {
            IntervalDistribution::Exponential => phi_at(self.distribution, silence.0 as f64 / mean),
            IntervalDistribution::Normal | IntervalDistribution::Logistic if deviation > 0.0 => {
                phi_at(self.distribution, (silence.0 as f64 - mean) / deviation)
            }
            IntervalDistribution::Normal | IntervalDistribution::Logistic if silence.0 as f64 > mean => {
                f64::INFINITY
            }
            IntervalDistribution::Normal | IntervalDistribution::Logistic => 0.0,
        }
    }
}

/// Returns φ at `y` standard deviations above the mean. For the exponential distribution, `y` is in multiples of the
/// mean.
#[must_use]
pub fn phi_at(law: IntervalDistribution, y: f64) -> f64 {
    match law {
        IntervalDistribution::Normal => -libm::log10(0.5 * libm::erfc(y / std::f64::consts::SQRT_2)),
        IntervalDistribution::Logistic => {
            let e = libm::exp(-y * (1.5976 + 0.070566 * y * y));
            if y > 0.0 { -libm::log10(e / (1.0 + e)) } else { -libm::log10(1.0 - 1.0 / (1.0 + e)) }
        }
        IntervalDistribution::Exponential => y * std::f64::consts::LOG10_E,
    }
}

/// Returns the `y` at which φ reaches `threshold`. Inverts [`phi_at`] by bisection.
#[must_use]
pub fn inverse_phi(law: IntervalDistribution, threshold: f64) -> f64 {
    let (mut low, mut high) = (-40.0_f64, 1000.0_f64);
    for _ in 0..100 {
        let middle = (low + high) / 2.0;
        // If the probability underflows to zero, φ is infinite and so exceeds any threshold.
        if phi_at(law, middle) < threshold { low = middle } else { high = middle }
    }
    (low + high) / 2.0
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;

    use super::{IntervalDistribution, Intervals, Phi, inverse_phi, phi_at};

    #[test]
    fn thresholds_are_quantiles_of_the_normal() {
        for (phi, z) in [(1.0, 1.2816), (3.0, 3.0902), (8.0, 5.6120), (12.0, 7.0345)] {
            let ours = inverse_phi(IntervalDistribution::Normal, phi);
            assert!((ours - z).abs() < 5e-5, "phi {phi}: ours {ours}, published {z}");
        }
        // With an exponential distribution, φ reaches 8 after 8 × ln 10 mean intervals.
        assert!((inverse_phi(IntervalDistribution::Exponential, 8.0) - 18.4207).abs() < 1e-4);
        let (normal, logistic) = (
            inverse_phi(IntervalDistribution::Normal, 3.0),
            inverse_phi(IntervalDistribution::Logistic, 3.0),
        );
        assert!((normal - logistic).abs() < 0.05, "{normal} {logistic}");
    }

    #[test]
    fn what_was_assumed_is_forgotten() {
        let settings = Phi {
            threshold: 1.0,
            window: 1000,
            first_heartbeat_estimate: SimDuration::secs(1),
            min_std_deviation: SimDuration::ZERO,
            acceptable_pause: SimDuration::ZERO,
            distribution: IntervalDistribution::Normal,
            learn_from_outages: None,
        };
        let mut intervals = Intervals::new(&settings);
        for (seen, ms) in [400, 600].into_iter().cycle().take(200).enumerate() {
            intervals.add(SimDuration::ms(ms));
            let assumed =
                intervals.gaps.iter().filter(|gap| [750_000_000, 1_250_000_000].contains(*gap)).count();
            assert_eq!(assumed, if seen < 20 { 2 } else { 0 }, "after {} gaps", seen + 1);
        }
        assert_eq!(intervals.gaps.len(), 200);
        let (mean, deviation) = intervals.fit();
        assert!((mean - 5e8).abs() < 1.0 && (deviation - 1e8).abs() < 1.0, "{mean} {deviation}");
    }

    #[test]
    fn an_outage_is_learnt_from_in_the_paper_and_not_in_products() {
        for (distribution, learn_from_outages, seen_after_ms) in [
            (IntervalDistribution::Normal, None, 10_000..30_000),
            (IntervalDistribution::Normal, Some(false), 1_400..1_600),
            (IntervalDistribution::Logistic, None, 1_400..1_600),
            (IntervalDistribution::Logistic, Some(true), 10_000..30_000),
            (IntervalDistribution::Exponential, None, 18_000..19_000),
        ] {
            let (window, first_heartbeat_estimate, acceptable_pause) =
                (1000, SimDuration::secs(1), SimDuration::ZERO);
            let settings = Phi {
                threshold: 8.0,
                window,
                first_heartbeat_estimate,
                min_std_deviation: SimDuration::ms(100),
                acceptable_pause,
                distribution,
                learn_from_outages,
            };
            let mut intervals = Intervals::new(&settings);
            for gap in std::iter::repeat_n(1, 1000).chain([100]).chain(std::iter::repeat_n(1, 600)) {
                intervals.observe(SimDuration::secs(gap));
            }
            let patience = intervals.timeout().0 / 1_000_000;
            assert!(
                seen_after_ms.contains(&patience),
                "{distribution:?} {learn_from_outages:?}: {patience} ms"
            );
        }
    }

    #[test]
    fn phi_and_patience_are_inverse() {
        for distribution in
            [IntervalDistribution::Normal, IntervalDistribution::Logistic, IntervalDistribution::Exponential]
        {
            let settings = Phi {
                threshold: 5.0,
                window: 3,
                first_heartbeat_estimate: SimDuration::secs(1),
                min_std_deviation: SimDuration::ms(10),
                acceptable_pause: SimDuration::ms(100),
                distribution,
                learn_from_outages: None,
            };
            let mut intervals = Intervals::new(&settings);
            for ms in [900, 1000, 1100, 1300] {
                intervals.add(SimDuration::ms(ms));
            }
            assert_eq!(intervals.gaps.len(), 3);
            let phi = intervals.phi(intervals.timeout());
            assert!((phi - 5.0).abs() < 1e-4, "{distribution:?}: {phi}");
        }
        assert!(phi_at(IntervalDistribution::Normal, 0.0) < 0.302);
    }
}
