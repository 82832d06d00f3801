//! The effect of a call's outcome on its instance: the breaker, and ejection.

use sim_core::policy::Outcome;
use sim_core::{SimDuration, Time};

use super::{Balancer, HostState, RateOutliers};
use crate::services::runtime::caller::outlier_ejection::{EjectionRules, HealthVerdict};

impl Balancer {
    #[inline(never)]
    pub(super) fn judge_health(
        &mut self,
        instance: u32,
        outcome: Option<Outcome>,
        verdict: HealthVerdict,
        took: SimDuration,
        now: Time,
    ) {
        let seen = &mut self.hosts[instance as usize];
        let Some(outcome) = outcome.filter(|outcome| !outcome.is_neutral()) else {
            if let Some(breaker) = &mut seen.breaker {
                breaker.forget(Time(now.0.saturating_sub(took.0)));
            }
            return;
        };
        if let Some(policy) = &self.policy {
            policy.observe(instance, outcome, took, now);
        }
        if let Some(breaker) = &mut seen.breaker {
            breaker.ended(!verdict.breaks.unwrap_or(outcome.is_retryable()), took, now);
        }
        let Some(rules) = self.ejection else { return };
        let ok = !verdict.ejects.unwrap_or(outcome.is_retryable());
        seen.calls += 1;
        seen.successes += u32::from(ok);
        // Failures of an ejected instance do not count against it after it returns.
        seen.failures = if ok || seen.ejection.is_ejected(now) { 0 } else { seen.failures + 1 };
        if seen.failures >= rules.failures {
            seen.failures = 0;
            self.eject(instance, now);
        }
        if let Some(rate) = rules.rate
            && now >= self.compare_at
        {
            self.eject_by_success_rate(&rules, &rate, now);
        }
    }

    /// Ejects an instance, unless it is ejected or too many others are.
    pub(in crate::services) fn eject(&mut self, instance: u32, now: Time) {
        if let Some(rules) = self.ejection.filter(|_| !self.is_ejected(instance, now))
            && rules.may_eject(self.ejected(now), self.members().count())
        {
            self.hosts[instance as usize].eject(&rules, now);
        }
    }

    /// Returns whether outlier detection has ejected the instance.
    #[must_use]
    pub fn is_ejected(&self, instance: u32, now: Time) -> bool {
        self.hosts[instance as usize].ejection.is_ejected(now)
    }

    /// Forgets what calls have shown about the instances, as a new process does.
    pub(in crate::services) fn forget_outcomes(&mut self) {
        if let Some(policy) = &mut self.policy {
            policy.restart();
        }
        for seen in &mut self.hosts {
            seen.forget_outcomes(&self.config);
        }
    }

    /// Returns the instances without the spare machines.
    fn members(&self) -> impl Iterator<Item = &HostState> {
        self.hosts.iter().filter(|seen| seen.registered)
    }

    fn ejected(&self, now: Time) -> usize {
        self.members().filter(|seen| seen.ejection.is_ejected(now)).count()
    }

    /// Ejects the instances whose success rate is far below the mean (Envoy's success rate ejection).
    fn eject_by_success_rate(&mut self, rules: &EjectionRules, rate: &RateOutliers, now: Time) {
        let first = self.compare_at == Time::ZERO;
        self.compare_at = now + rate.interval;
        let has_enough_calls =
            |seen: &HostState| seen.calls >= rate.minimum_calls && !first && !seen.ejection.is_ejected(now);
        let share = |seen: &HostState| f64::from(seen.successes) / f64::from(seen.calls.max(1));
        let shares: Vec<f64> = self.hosts.iter().filter(|seen| has_enough_calls(seen)).map(share).collect();
        let count = shares.len().max(1) as f64;
        let mean = shares.iter().sum::<f64>() / count;
        let variance = shares.iter().map(|share| (share - mean) * (share - mean)).sum::<f64>() / count;
        let min_rate = mean - rate.stdev_factor * libm::sqrt(variance);
        let (mut ejected, all) = (self.ejected(now), self.members().count());
        for seen in &mut self.hosts {
            let is_outlier = shares.len() >= rate.minimum_hosts as usize
                && has_enough_calls(seen)
                && share(seen) < min_rate;
            if is_outlier && rules.may_eject(ejected, all) {
                seen.eject(rules, now);
                ejected += 1;
            }
            (seen.calls, seen.successes) = (0, 0);
        }
    }
}
