//! Load shedding: a server rejects work on arrival, before it costs anything. `super::queue` drops work later.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::policy::concurrency::{Limit, LimitConfig};
use sim_core::policy::concurrency_limits::ConcurrencyLimits;
use sim_core::{Describe, SimDuration, Time};

/// Condition under which a server rejects work on arrival.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ShedConfig {
    /// Queue length: reject when this many requests are already waiting.
    Depth(u32),
    /// Queue length by priority: reject when the queue has reached the limit for the request's class. The limit is
    /// `depth` for class 0, the most important, and falls by `depth / classes` with each later class.
    Priority {
        /// Maximum queue length for class 0.
        depth: u32,
        /// Number of classes, at least 1.
        classes: u32,
    },
    /// Deadline: reject when the request is not expected to complete before its deadline.
    Deadline,
    /// Adaptive concurrency limit on the requests in an instance.
    Concurrency(LimitConfig),
    /// Adaptive concurrency limit with the rules, names and defaults of Netflix's library concurrency-limits.
    ConcurrencyLimits(ConcurrencyLimits),
}

/// Runtime state of a server's load-shedding rules.
#[derive(Clone, Debug)]
pub struct Shed {
    rules: Vec<ShedConfig>,
    limit: Option<Limit>,
}

/// An arriving request, and the state of the server.
#[derive(Clone, Copy, Debug)]
pub struct Arrival {
    pub now: Time,
    /// Queue length.
    pub waiting: u32,
    /// Expected time until the request would complete, including time in the queue.
    pub expected: SimDuration,
    /// Priority class of the request.
    pub priority: u8,
    /// Deadline of the caller, if known.
    pub deadline: Option<Time>,
}

impl ShedConfig {
    /// Checks every field.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        match self {
            ShedConfig::Priority { classes: 0, .. } => {
                Err(ConfigError::new("Priority.classes", "at least 1"))
            }
            ShedConfig::Concurrency(config) => config.validate(),
            ShedConfig::ConcurrencyLimits(config) => {
                config.validate().map_err(|error| error.within("ConcurrencyLimits"))
            }
            _ => Ok(()),
        }
    }
}

impl Shed {
    /// Creates a load shedder that applies `rules` in order.
    #[must_use]
    pub fn new(rules: &[ShedConfig]) -> Shed {
        let limit = rules.iter().find_map(|rule| match rule {
            ShedConfig::Concurrency(config) => Some(Limit::new(*config)),
            ShedConfig::ConcurrencyLimits(config) => Some(Limit::of_library(config)),
            _ => None,
        });
        Shed { rules: rules.to_vec(), limit }
    }

    /// Returns whether the server accepts the request. Call [`Shed::on_complete`] when an accepted request ends.
    pub fn admit(&mut self, arrival: &Arrival) -> bool {
        let fits = self.rules.iter().all(|rule| match rule {
            ShedConfig::Depth(depth) => arrival.waiting < *depth,
            ShedConfig::Priority { depth, classes } => {
                let class = u32::from(arrival.priority).min(classes - 1);
                u64::from(arrival.waiting)
                    < u64::from(*depth) * u64::from(classes - class) / u64::from(*classes)
            }
            ShedConfig::Deadline => {
                arrival.deadline.is_none_or(|deadline| arrival.now + arrival.expected <= deadline)
            }
            ShedConfig::Concurrency(_) | ShedConfig::ConcurrencyLimits(_) => true,
        });
        fits && self.limit.as_mut().is_none_or(Limit::enter)
    }

    /// Records the outcome and latency of an accepted request.
    pub fn on_complete(&mut self, ok: bool, took: SimDuration) {
        if let Some(limit) = &mut self.limit {
            limit.ended(ok, took);
        }
    }

    /// Releases a cancelled request's slot without adjusting the adaptive limit.
    pub fn forget(&mut self) {
        if let Some(limit) = &mut self.limit {
            limit.forget();
        }
    }

    /// Current value of the adaptive limit, if there is one.
    #[must_use]
    pub fn limit(&self) -> Option<u32> {
        self.limit.as_ref().map(Limit::limit)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{Arrival, Shed, ShedConfig};

    fn arrival(waiting: u32, priority: u8) -> Arrival {
        Arrival { now: Time(100), waiting, expected: SimDuration(50), priority, deadline: Some(Time(140)) }
    }

    #[test]
    fn the_less_important_is_turned_away_first() {
        let mut shed = Shed::new(&[ShedConfig::Priority { depth: 100, classes: 4 }]);
        let admitted: Vec<u8> = (0..4).filter(|class| shed.admit(&arrival(60, *class))).collect();
        assert_eq!(admitted, [0, 1]);
    }

    #[test]
    fn what_would_be_late_is_turned_away() {
        let mut shed = Shed::new(&[ShedConfig::Deadline]);
        assert!(!shed.admit(&arrival(1, 0)));
        assert!(shed.admit(&Arrival { expected: SimDuration(40), ..arrival(1, 0) }));
        assert!(shed.admit(&Arrival { deadline: None, ..arrival(1, 0) }));
    }
}
