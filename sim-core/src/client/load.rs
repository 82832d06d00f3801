//! Arrival patterns of operations: closed and open loops, rate curves and recorded arrivals. [`super::workload`]
//! defines the operations themselves.

use serde::{Deserialize, Serialize};

use crate::client::script::Scripted;
use crate::describe::Describe;
use crate::random::Rng;
use crate::random::distribution::Distribution;
use crate::time::Span;
use crate::units::Rate;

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
        /// Points of the curve: (time, arrivals per second of each client). Times start at 0 and must not fall. The
        /// rate is linear between points, and jumps where two points have the same time. After the last point it stays
        /// constant.
        points: Vec<(Span, f64)>,
        /// Whether the curve starts again after its last point, as for a daily cycle. Default: false.
        #[serde(default)]
        repeats: bool,
        /// Spacing of arrivals. Default: `Poisson`.
        #[serde(default)]
        arrivals: Arrivals,
    },
    /// Recorded arrivals, as times since the start of the clients. Each client replays all of them.
    Replay(Vec<Span>),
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
    /// Reads recorded arrivals from the first column of a table, in seconds since the start, as [`files::seconds`]
    /// finds them. Sorts the times.
    ///
    /// # Errors
    /// The line and column without a valid time, and their content.
    pub fn replay_csv(text: &str) -> Result<Load, String> {
        let found = files::seconds(text).map_err(|why| why.to_string())?;
        let mut instants: Vec<Span> = found.values.into_iter().map(Span::from_secs_f64).collect();
        instants.sort_unstable();
        Ok(Load::Replay(instants))
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        match self {
            Load::Closed { think } => think.validate().map_err(|why| format!("think: {why}")),
            Load::Open { .. } => Ok(()),
            Load::Curve { points, repeats, .. } => super::curve::validate(points, *repeats),
            Load::Replay(instants) if instants.windows(2).any(|pair| pair[0] > pair[1]) => {
                Err("Replay: instants must not fall".into())
            }
            // The group's size decides whether a script is valid.
            Load::Replay(_) | Load::Script(_) => Ok(()),
            Load::ReplayCsv(_) => Err("ReplayCsv: only a scenario's file can name one".into()),
        }
    }

    /// Approximate number of operations that a client issues in this time; 0 for closed loops and changing rates.
    pub(crate) fn expected(&self, asking: Span) -> f64 {
        match self {
            Load::Open { rate, .. } => rate.get() * asking.as_secs_f64(),
            Load::Replay(instants) => instants.partition_point(|instant| *instant <= asking) as f64,
            Load::Closed { .. } | Load::Curve { .. } | Load::ReplayCsv(_) | Load::Script(_) => 0.0,
        }
    }

    /// Time to the next arrival in an open loop, or think time after an operation in a closed one. `asked` is the
    /// number of operations so far, `since_start` the time since the client's start.
    pub(crate) fn gap(&self, rng: &mut Rng, asked: u64, since_start: Span) -> Span {
        match self {
            Load::Curve { points, repeats, arrivals } => {
                let u = rng.open_unit();
                let amount = if *arrivals == Arrivals::Even { 1.0 } else { -libm::log(u) };
                super::curve::time_for(points, *repeats, since_start, amount)
            }
            // `ReplayCsv` has become `Replay`, or was refused; `session` reads the times of a script.
            Load::ReplayCsv(_) | Load::Script(_) => Span::FOREVER,
            Load::Replay(instants) => {
                rng.bits();
                let next = instants.get(asked as usize).copied().unwrap_or(Span::FOREVER);
                Span(next.0.saturating_sub(since_start.0))
            }
            Load::Closed { think } => think.sample(rng),
            Load::Open { rate, arrivals: Arrivals::Even } => {
                rng.bits();
                rate.interval()
            }
            Load::Open { rate, arrivals: Arrivals::Poisson } => {
                Distribution::Exponential { mean: rate.interval() }.sample(rng)
            }
        }
    }

    /// Time from the client's start to its first operation.
    pub(crate) fn first(&self, rng: &mut Rng) -> Span {
        match self {
            Load::Open { rate, arrivals: Arrivals::Even } => rate.interval().times(rng.unit()),
            _ => self.gap(rng, 0, Span::ZERO),
        }
    }
}
