//! Settings of prices.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, SimDuration};

use crate::interface::prices::check_prices;

/// Length of a simulated day. The first day starts with the run.
pub(crate) const DAY: SimDuration = SimDuration::secs(86_400);

/// Prices of a service, topic or database, in any currency. The metric `cost` is the sum of all charges over the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Price {
    /// Price per instance-hour. An autoscaled instance is billed from start to stop. With `OnDemand`, instances beyond
    /// `min` are billed only while they have work. Default: 0.
    pub instance_hour: f64,
    /// Price per core-hour. An instance pays for `requests.cpu`, `limits.cpu` or `cores`, whichever it has first, or
    /// else for one core per worker. Default: 0.
    pub core_hour: f64,
    /// Price of a million requests that reach an instance. Default: 0.
    pub million_requests: f64,
    /// Multipliers for all prices by time of day, as (start time, factor): for example a night tariff, or the carbon
    /// intensity of electricity. The first day starts with the run. Default: always 1.
    pub by_day: Vec<(SimDuration, f64)>,
}

impl Price {
    /// Checks every field.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let all = [
            ("instance_hour", self.instance_hour),
            ("core_hour", self.core_hour),
            ("million_requests", self.million_requests),
        ];
        if let Some((from, factor)) =
            self.by_day.iter().find(|entry| !(entry.1.is_finite() && entry.1 >= 0.0))
        {
            return Err(ConfigError::new(
                "by_day",
                format!("a finite factor of 0 or more, found {factor} from {from} on"),
            ));
        }
        let is_in_order = self.by_day.windows(2).all(|pair| pair[0].0 < pair[1].0);
        if !is_in_order || self.by_day.last().is_some_and(|(from, _)| *from >= DAY) {
            return Err(ConfigError::new("by_day", "times must be ascending and below 24 h"));
        }
        check_prices(&all)
    }
}
