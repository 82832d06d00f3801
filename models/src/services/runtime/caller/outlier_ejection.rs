//! Outlier ejection: when a caller excludes a failing instance, and for how long.
//!
//! The rules are Envoy's (`source/common/upstream/outlier_detection_impl.cc`). Each ejection of an instance lasts
//! longer than the last, up to a limit. Each interval in which the instance is not ejected undoes one such increase.
//! `models/tests/services/recovery.rs` replays a recorded run of Envoy.

use sim_core::{SimDuration, Time};

use crate::services::settings::balancer::{OutlierDetection, Outliers, RateOutliers};

/// Ejection rules, normalised from either the `outliers` or the `outlier_detection` setting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EjectionRules {
    /// Number of consecutive failures that ejects an instance.
    pub(crate) failures: u32,
    /// Maximum share of the instances ejected at the same time.
    max_share: f64,
    /// Whether one instance may be ejected regardless of `max_share`.
    always_eject_one: bool,
    base: SimDuration,
    max_duration: SimDuration,
    interval: SimDuration,
    /// Whether ejections end only at interval boundaries.
    align_to_interval: bool,
    /// Whether a successful health check ends an ejection.
    pub(crate) uneject_on_health_check: bool,
    pub(crate) rate: Option<RateOutliers>,
}

impl From<Outliers> for EjectionRules {
    fn from(config: Outliers) -> EjectionRules {
        EjectionRules {
            failures: config.consecutive_failures,
            max_share: config.max_share.get(),
            always_eject_one: false,
            base: config.base_ejection_time,
            max_duration: config.max_ejection_time.max(config.base_ejection_time),
            interval: config.decay_interval,
            align_to_interval: false,
            uneject_on_health_check: false,
            rate: config.rate,
        }
    }
}

impl From<OutlierDetection> for EjectionRules {
    fn from(config: OutlierDetection) -> EjectionRules {
        EjectionRules {
            failures: config.consecutive_5xx,
            max_share: config.max_ejection_percent.get(),
            always_eject_one: config.always_eject_one_host,
            base: config.base_ejection_time,
            max_duration: config.max_ejection_time,
            interval: config.interval,
            align_to_interval: true,
            uneject_on_health_check: config.successful_active_health_check_uneject_host,
            rate: Some(RateOutliers {
                interval: config.interval,
                minimum_calls: config.success_rate_request_volume,
                stdev_factor: f64::from(config.success_rate_stdev_factor) / 1000.0,
                minimum_hosts: config.success_rate_minimum_hosts,
            }),
        }
    }
}

impl EjectionRules {
    /// Returns whether another instance may be ejected when `ejected` of `all` instances already are.
    pub(crate) fn may_eject(&self, ejected: usize, all: usize) -> bool {
        (self.always_eject_one && ejected == 0) || (ejected + 1) as f64 <= self.max_share * all as f64 + 1e-9
    }
}

/// Whether an attempt counts against its instance, by the call's `break_on` and `eject_on`. With `None`, every failure
/// counts that is not fatal.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct HealthVerdict {
    pub(super) breaks: Option<bool>,
    pub(super) ejects: Option<bool>,
}

/// Ejection history of one instance.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct EjectionState {
    /// End of the latest ejection.
    until: Time,
    /// Multiplier of the base ejection time used for the latest ejection.
    multiplier: u32,
}

impl EjectionState {
    /// Returns whether the instance is currently ejected.
    pub(crate) fn is_ejected(&self, now: Time) -> bool {
        now < self.until
    }

    /// Ejects the instance and returns the time at which the ejection ends.
    pub(crate) fn eject(&mut self, rules: &EjectionRules, now: Time) -> Time {
        let interval = rules.interval.0.max(1);
        // Count the full intervals since the last ejection ended; each lowers the multiplier by 1.
        let first = (self.until + rules.interval).0.div_ceil(interval);
        let healthy = (now.0 / interval + 1).saturating_sub(first);
        self.multiplier = self.multiplier.saturating_sub(u32::try_from(healthy).unwrap_or(u32::MAX));
        if rules.base.times(f64::from(self.multiplier)) < rules.max_duration.saturating_add(rules.base) {
            self.multiplier += 1;
        }
        self.until = now + rules.base.times(f64::from(self.multiplier)).min(rules.max_duration);
        if rules.align_to_interval {
            self.until = Time(self.until.0.div_ceil(interval).saturating_mul(interval));
        }
        self.until
    }

    /// Ends the current ejection early.
    pub(crate) fn end(&mut self, now: Time) {
        self.until = self.until.min(now);
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Time;

    use super::{EjectionRules, EjectionState};
    use crate::services::settings::balancer::Outliers;

    /// Ejects an instance at each time in `at` and returns the ejection durations, all in seconds.
    fn lasts(text: &str, at: &[u64]) -> Vec<u64> {
        let rules = EjectionRules::from(ron::from_str::<Outliers>(text).expect("outliers"));
        let (mut standing, second) = (EjectionState::default(), 1_000_000_000);
        at.iter().map(|at| (standing.eject(&rules, Time(at * second)).0 / second) - at).collect()
    }

    #[test]
    fn ejections_grow_up_to_a_limit_and_healthy_intervals_take_that_back() {
        let text = "(failures: 1, eject_for: \"30s\", at_most: 1.0, eject_for_most: \"100s\")";
        assert_eq!(lasts(text, &[5, 36, 97, 188, 290]), [30, 60, 90, 100, 100]);
        // The instance returns at 96 s, so intervals ending at 110 s or later count as healthy.
        assert_eq!(lasts(text, &[5, 36, 109]), [30, 60, 90]);
        assert_eq!(lasts(text, &[5, 36, 110]), [30, 60, 60]);
        assert_eq!(lasts(text, &[5, 36, 120]), [30, 60, 30]);
        assert_eq!(lasts(text, &[5, 305, 605]), [30; 3]);
    }
}
