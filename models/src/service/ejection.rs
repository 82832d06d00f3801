//! Outlier ejection: when a caller excludes a failing instance, and for how long.
//!
//! The rules are Envoy's (`source/common/upstream/outlier_detection_impl.cc`). Each ejection of an instance lasts
//! longer than the last, up to a limit, and each healthy interval undoes one increase.
//! `models/tests/service_recovery.rs` replays a recorded run of Envoy.

use sim_core::time::{Span, Time};

use super::balance_config::{OutlierDetection, Outliers, RateOutliers};

/// Ejection rules, normalised from either the `outliers` or the `outlier_detection` setting.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ejection {
    /// Number of consecutive failures that ejects an instance.
    pub(super) failures: u32,
    /// Maximum share of the instances ejected at the same time.
    at_most: f64,
    /// Whether one instance may be ejected regardless of `at_most`.
    one_always: bool,
    base: Span,
    most: Span,
    interval: Span,
    /// Whether ejections end only at interval boundaries.
    in_steps: bool,
    /// Whether a successful health check ends an ejection.
    pub(super) heeds_health: bool,
    pub(super) rate: Option<RateOutliers>,
}

impl From<Outliers> for Ejection {
    fn from(config: Outliers) -> Ejection {
        Ejection {
            failures: config.failures,
            at_most: config.at_most.get(),
            one_always: false,
            base: config.eject_for,
            most: config.eject_for_most.max(config.eject_for),
            interval: config.forgives_every,
            in_steps: false,
            heeds_health: false,
            rate: config.rate,
        }
    }
}

impl From<OutlierDetection> for Ejection {
    fn from(config: OutlierDetection) -> Ejection {
        Ejection {
            failures: config.consecutive_5xx,
            at_most: config.max_ejection_percent.get(),
            one_always: config.always_eject_one_host,
            base: config.base_ejection_time,
            most: config.max_ejection_time,
            interval: config.interval,
            in_steps: true,
            heeds_health: config.successful_active_health_check_uneject_host,
            rate: Some(RateOutliers {
                every: config.interval,
                least: config.success_rate_request_volume,
                deviations: f64::from(config.success_rate_stdev_factor) / 1000.0,
                hosts: config.success_rate_minimum_hosts,
            }),
        }
    }
}

impl Ejection {
    /// Returns whether another instance may be ejected when `ejected` of `all` instances already are.
    pub(super) fn has_room(&self, ejected: usize, all: usize) -> bool {
        (self.one_always && ejected == 0) || (ejected + 1) as f64 <= self.at_most * all as f64 + 1e-9
    }
}

/// Ejection history of one instance.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Standing {
    /// End of the latest ejection.
    until: Time,
    /// Multiplier of the base ejection time used for the latest ejection.
    steps: u32,
}

impl Standing {
    /// Returns whether the instance is currently ejected.
    pub(super) fn is_out(&self, now: Time) -> bool {
        now < self.until
    }

    /// Ejects the instance and returns the time at which the ejection ends.
    pub(super) fn eject(&mut self, rules: &Ejection, now: Time) -> Time {
        let interval = rules.interval.0.max(1);
        // Count the full intervals for which the instance has been back; each lowers the multiplier by 1.
        let first = (self.until + rules.interval).0.div_ceil(interval);
        let healthy = (now.0 / interval + 1).saturating_sub(first);
        self.steps = self.steps.saturating_sub(u32::try_from(healthy).unwrap_or(u32::MAX));
        if rules.base.times(f64::from(self.steps)) < rules.most.saturating_add(rules.base) {
            self.steps += 1;
        }
        self.until = now + rules.base.times(f64::from(self.steps)).min(rules.most);
        if rules.in_steps {
            self.until = Time(self.until.0.div_ceil(interval).saturating_mul(interval));
        }
        self.until
    }

    /// Ends the current ejection early.
    pub(super) fn end(&mut self, now: Time) {
        self.until = self.until.min(now);
    }
}

#[cfg(test)]
mod tests {
    use super::{Ejection, Standing};
    use crate::service::balance_config::Outliers;
    use sim_core::time::Time;

    /// Ejects an instance at each time in `at` and returns the ejection durations, all in seconds.
    fn lasts(text: &str, at: &[u64]) -> Vec<u64> {
        let rules = Ejection::from(ron::from_str::<Outliers>(text).expect("outliers"));
        let (mut standing, second) = (Standing::default(), 1_000_000_000);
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
