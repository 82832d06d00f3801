//! Settings of the steps that repeat or compensate other steps.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Rng, SimDuration};

use super::Step;

/// Maximum of a drawn count.
pub(super) const COUNT_MAX: u32 = 100_000;

/// A distribution of counts. A draw is at most 100,000.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Times {
    /// Constant count. A bare number means the same.
    Fixed(u32),
    /// Uniform distribution from `min` to `max`, both included.
    Uniform {
        /// Smallest count.
        min: u32,
        /// Largest count.
        max: u32,
    },
    /// Poisson distribution: 0 or more, close to the mean.
    Poisson {
        /// Mean count.
        mean: f64,
    },
    /// Geometric distribution: 1 or more, with a long tail, like the pages of a result.
    Geometric {
        /// Mean count, at least 1.
        mean: f64,
    },
    /// Measured histogram, as (weight, count).
    Weighted(Vec<(f64, u32)>),
}

/// A stage of a saga: a local transaction, and the steps that undo it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct SagaStage {
    /// Steps of the stage.
    pub steps: Vec<Step>,
    /// Steps that undo the stage. They have no deadline. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub compensate: Vec<Step>,
    /// Whether the stage is also compensated if it fails itself. A call that timed out may have taken effect. Default:
    /// true.
    #[serde(default = "yes")]
    pub compensate_if_failed: bool,
    /// Maximum number of attempts of `compensate`, from 1 to 1,000. Default: 3.
    #[serde(default = "three")]
    pub attempts: u32,
    /// Delay between the attempts of `compensate`. Default: 100 ms.
    #[serde(default = "retry_delay")]
    pub retry_delay: SimDuration,
}

impl Times {
    /// Draws a count. Every distribution consumes one random draw.
    pub(crate) fn sample(&self, rng: &mut Rng) -> u32 {
        let unit = rng.open_unit();
        let count = match self {
            Times::Fixed(count) => *count,
            Times::Uniform { min, max } => (min + (unit * f64::from(max - min + 1)) as u32).min(*max),
            Times::Poisson { mean } => poisson(*mean, unit),
            Times::Geometric { mean } => (1.0 + libm::log(unit) / libm::log1p(-1.0 / mean)) as u32,
            Times::Weighted(counts) => *pick(counts, unit),
        };
        count.min(COUNT_MAX)
    }

    pub(crate) fn mean(&self) -> f64 {
        match self {
            Times::Fixed(count) => f64::from(*count),
            Times::Uniform { min, max } => f64::midpoint(f64::from(*min), f64::from(*max)),
            Times::Poisson { mean } | Times::Geometric { mean } => *mean,
            Times::Weighted(counts) => {
                counts.iter().map(|(weight, count)| weight / total(counts) * f64::from(*count)).sum()
            }
        }
    }

    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        let in_range = |name: &str, min: u32, value: f64| {
            let is_valid = (f64::from(min)..=f64::from(COUNT_MAX)).contains(&value);
            if is_valid {
                Ok(())
            } else {
                Err(ConfigError::new(name, format!("{min} to {COUNT_MAX}, found {value}")))
            }
        };
        match self {
            Times::Fixed(count) => in_range("", 0, f64::from(*count)),
            Times::Uniform { min, max } if min > max => {
                Err(ConfigError::new("min", format!("at most max ({max}), found {min}")))
            }
            Times::Uniform { max, .. } => in_range("max", 0, f64::from(*max)),
            Times::Poisson { mean } => in_range("mean", 0, *mean),
            Times::Geometric { mean } => in_range("mean", 1, *mean),
            Times::Weighted(counts) => {
                validate_weights(counts)?;
                let mut counts = counts.iter().enumerate();
                counts.try_for_each(|(i, (_, count))| {
                    in_range(&format!("Weighted[{i}][1]"), 0, f64::from(*count))
                })
            }
        }
    }
}

/// Returns the sum of the weights.
pub(crate) fn total<T>(weighted: &[(f64, T)]) -> f64 {
    weighted.iter().map(|(weight, _)| weight).sum()
}

/// Returns the item that a uniform draw from 0 to 1 selects. The weights must be valid.
pub(crate) fn pick<T>(weighted: &[(f64, T)], unit: f64) -> &T {
    let mut left = unit * total(weighted);
    let mut chosen = &weighted[0].1;
    for (weight, item) in weighted.iter().filter(|(weight, _)| *weight > 0.0) {
        (chosen, left) = (item, left - weight);
        if left < 0.0 {
            break;
        }
    }
    chosen
}

pub(super) fn validate_weights<T>(weighted: &[(f64, T)]) -> Result<(), ConfigError> {
    if let Some((weight, _)) = weighted.iter().find(|(weight, _)| !(0.0..=1e18).contains(weight)) {
        return Err(ConfigError::new("", format!("a weight is from 0 to 1e18, found {weight}")));
    }
    if total(weighted) > 0.0 {
        Ok(())
    } else {
        Err(ConfigError::new("", "at least one weight must be above 0"))
    }
}

/// Inverts the Poisson distribution. Probabilities are kept as logarithms, because e^−mean underflows for large means.
fn poisson(mean: f64, unit: f64) -> u32 {
    let (mut count, mut log_probability, mut left) = (0, -mean, unit);
    loop {
        left -= libm::exp(log_probability);
        // Rounding may leave a remainder that the tail never uses up.
        if left <= 0.0 || (f64::from(count) > mean && log_probability < -40.0) {
            return count;
        }
        count += 1;
        log_probability += libm::log(mean / f64::from(count));
    }
}

pub(in crate::services) fn yes() -> bool {
    true
}

fn three() -> u32 {
    3
}

fn retry_delay() -> SimDuration {
    SimDuration::ms(100)
}
