//! Accumulates billed instance time, weighted by time-of-day price factors.

use sim_core::{SimDuration, Time};

use crate::services::settings::price::DAY;

/// Price factors by time of day, as (start time, factor).
#[derive(Clone, Debug, Default)]
pub struct PriceSchedule(Vec<(SimDuration, f64)>);

impl PriceSchedule {
    /// Creates a schedule from `by_day`. An empty schedule has the factor 1 at all times.
    #[must_use]
    pub fn new(by_day: &[(SimDuration, f64)]) -> PriceSchedule {
        PriceSchedule(by_day.to_vec())
    }

    /// Returns the price factor at `time`.
    #[must_use]
    pub fn at(&self, time: Time) -> f64 {
        let within = SimDuration(time.0 % DAY.0);
        let latest = self.0.iter().take_while(|(from, _)| *from <= within).last();
        // Before the day's first entry, the previous day's last factor applies.
        latest.or(self.0.last()).map_or(1.0, |(_, factor)| *factor)
    }

    /// Integrates the factor from the start of the run to `time`, in nanoseconds.
    fn integral(&self, time: Time) -> f64 {
        if self.0.is_empty() {
            return time.0 as f64;
        }
        let (days, rest) = (time.0 / DAY.0, time.0 % DAY.0);
        let part = |end: u64| {
            let starts = std::iter::once(0).chain(self.0.iter().map(|(from, _)| from.0));
            let ends = self.0.iter().map(|(from, _)| from.0).chain([DAY.0]);
            let length = |(from, until): (u64, u64)| {
                (until.min(end).saturating_sub(from)) as f64 * self.at(Time(from))
            };
            starts.zip(ends).map(length).sum::<f64>()
        };
        days as f64 * part(DAY.0) + part(rest)
    }
}

/// Total billed time of all instances of a service.
#[derive(Clone, Debug, Default)]
pub struct InstanceHours {
    tariff: PriceSchedule,
    /// Number of instances being billed from the time `since` on.
    count: u32,
    since: Time,
    before_ns: f64,
}

impl InstanceHours {
    /// Starts billing `count` instances at the start of the run.
    #[must_use]
    pub fn new(tariff: PriceSchedule, count: u32) -> InstanceHours {
        InstanceHours { tariff, count, since: Time::ZERO, before_ns: 0.0 }
    }

    /// Sets the number of billed instances from `now` on.
    pub fn set_count(&mut self, count: u32, now: Time) {
        self.before_ns = self.until_ns(now);
        self.since = self.since.max(now);
        self.count = count;
    }

    fn until_ns(&self, at: Time) -> f64 {
        let length = self.tariff.integral(at.max(self.since)) - self.tariff.integral(self.since);
        self.before_ns + f64::from(self.count) * length
    }

    /// Returns the billed time up to `at`. An hour at half price counts as half an hour.
    #[must_use]
    pub fn until(&self, at: Time) -> SimDuration {
        SimDuration::from_ns_f64(self.until_ns(at))
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{InstanceHours, PriceSchedule};

    #[test]
    fn an_hour_costs_what_its_time_of_day_says() {
        let hours = |hours: u64| SimDuration::secs(hours * 3_600);
        let at = |count: u64| Time::ZERO + hours(count);
        // Half price from 01:00 to 05:00, double from 18:00 to 01:00.
        let tariff = PriceSchedule::new(&[(hours(1), 0.5), (hours(5), 1.0), (hours(18), 2.0)]);
        assert_eq!(
            [0, 1, 4, 12, 23, 24, 26].map(|hour| tariff.at(at(hour))),
            [2.0, 0.5, 0.5, 1.0, 2.0, 2.0, 0.5]
        );
        let mut paid = InstanceHours::new(tariff, 1);
        assert_eq!(paid.until(at(3)), hours(3), "one hour at 2, two at 0.5");
        assert_eq!(paid.until(at(24)), hours(2 + 2 + 13 + 12));
        paid.set_count(3, at(25));
        assert_eq!(paid.until(at(27)), hours(29 + 2 + 3));
    }
}
