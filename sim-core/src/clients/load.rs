//! Arrival patterns of operations: closed and open loops, rate curves and recorded arrivals. [`super::workload`]
//! defines the operations themselves.

use serde::{Deserialize, Serialize};

use crate::clients::script::Scripted;
use crate::env::random::distribution::Distribution;
use crate::env::random::{Rng, fast};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::Rate;

/// Arrival pattern of operations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Load {
    /// Closed loop: one operation at a time, with a think time after each.
    Closed {
        /// Think time.
        think: Distribution,
    },
    /// Open loop: arrivals do not wait for replies, as from many independent users.
    Open {
        /// Arrival rate of each client.
        rate: Rate,
        /// Spacing of arrivals. Default: `Poisson`.
        #[serde(default)]
        arrivals: Arrivals,
    },
    /// Open loop with a changing rate: ramps, bursts, daily cycles.
    Curve {
        /// Points of the curve: (time, arrivals per second per client). Times start at 0 and must not decrease. The
        /// rate is linear between points, and jumps where two points have the same time. After the last point it stays
        /// constant.
        points: Vec<(SimDuration, f64)>,
        /// Restart the curve after its last point, as for a daily cycle. Default: false.
        #[serde(default)]
        repeats: bool,
        /// Spacing of arrivals. Default: `Poisson`.
        #[serde(default)]
        arrivals: Arrivals,
    },
    /// Recorded arrivals, as times since the start of the clients. Each client replays all of them.
    Replay(Vec<SimDuration>),
    /// Recorded arrivals from a CSV file, with seconds in the first column and an optional header. The path is relative
    /// to the scenario file. Loading a scenario copies the times into it, so a run does not depend on the file.
    ReplayCsv(String),
    /// Scripted operations, in the order of their times.
    Script(Vec<Scripted>),
}

/// Spacing of arrivals in an open loop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Arrivals {
    /// Poisson process: exponential gaps.
    #[default]
    Poisson,
    /// Equal gaps, with the first arrival at a random phase.
    Even,
}

impl Load {
    /// Parses recorded arrival times from a table with [`files::parse_arrival_times`], and sorts them.
    ///
    /// # Errors
    /// Returns the line, column and text of the first invalid time.
    pub fn replay_csv(text: &str) -> Result<Load, String> {
        let found = files::parse_arrival_times(text).map_err(|reason| reason.to_string())?;
        let mut instants: Vec<SimDuration> =
            found.values.into_iter().map(SimDuration::from_secs_f64).collect();
        instants.sort_unstable();
        Ok(Load::Replay(instants))
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        match self {
            Load::Closed { think } => think.validate().map_err(|error| error.within("think")),
            Load::Open { .. } => Ok(()),
            Load::Curve { points, repeats, .. } => super::rate_curve::validate(points, *repeats),
            Load::Replay(instants) if instants.windows(2).any(|pair| pair[0] > pair[1]) => {
                Err(ConfigError::new("Replay", "times must not decrease"))
            }
            // Scripts are validated elsewhere, against the size of the client group.
            Load::Replay(_) | Load::Script(_) => Ok(()),
            Load::ReplayCsv(_) => {
                Err(ConfigError::new("ReplayCsv", "allowed only in a scenario file; use `Replay` here"))
            }
        }
    }

    /// Estimates how many operations one client issues in the given time. Returns 0 unless the load is `Open` or
    /// `Replay`.
    pub(crate) fn expected_operations(&self, duration: SimDuration) -> f64 {
        match self {
            Load::Open { rate, .. } => rate.get() * duration.as_secs_f64(),
            Load::Replay(instants) => instants.partition_point(|instant| *instant <= duration) as f64,
            Load::Closed { .. } | Load::Curve { .. } | Load::ReplayCsv(_) | Load::Script(_) => 0.0,
        }
    }

    /// Returns the time to the next arrival (open loop) or the think time (closed loop). `issued` is the number of
    /// operations issued so far, and `since_start` the time since the client started.
    pub(crate) fn gap(&self, rng: &mut Rng, issued: u64, since_start: SimDuration) -> SimDuration {
        match self {
            Load::Curve { points, repeats, arrivals } => {
                let u = rng.open_unit();
                let amount = if *arrivals == Arrivals::Even { 1.0 } else { -libm::log(u) };
                super::rate_curve::time_for(points, *repeats, since_start, amount)
            }
            // Neither case arrives here: the loader turns `ReplayCsv` into `Replay` or rejects it, and `session`
            // schedules scripted operations.
            Load::ReplayCsv(_) | Load::Script(_) => SimDuration::FOREVER,
            Load::Replay(instants) => {
                rng.bits();
                let next = instants.get(issued as usize).copied().unwrap_or(SimDuration::FOREVER);
                SimDuration(next.0.saturating_sub(since_start.0))
            }
            Load::Closed { think } => think.sample(rng),
            Load::Open { rate, arrivals: Arrivals::Even } => {
                rng.bits();
                rate.interval()
            }
            Load::Open { rate, arrivals: Arrivals::Poisson } => {
                fast::exponential(rate.interval(), rng.open_unit())
            }
        }
    }

    /// Returns the time from the client's start to its first operation.
    pub(crate) fn first_gap(&self, rng: &mut Rng) -> SimDuration {
        match self {
            Load::Open { rate, arrivals: Arrivals::Even } => rate.interval().times(rng.unit()),
            _ => self.gap(rng, 0, SimDuration::ZERO),
        }
    }
}
