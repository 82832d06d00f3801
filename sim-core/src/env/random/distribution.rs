//! Probability distributions of durations, used in scenario files for latencies, service times and timeouts.
//!
//! Sampling uses the inverse transform with `libm`, so values are equal on every platform. Each distribution consumes a
//! fixed number of random draws, so one sample's value never shifts later draws. The tests compare samples with
//! recorded values.

use serde::{Deserialize, Serialize};

use super::{Rng, fast, normal};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// A distribution of durations. Samples below zero count as zero.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Distribution {
    /// Constant duration.
    Fixed(SimDuration),
    /// Uniform distribution from `min` to `max`.
    Uniform {
        /// Shortest duration.
        min: SimDuration,
        /// Longest duration.
        max: SimDuration,
    },
    /// Normal distribution, with negative samples set to zero.
    Normal {
        /// Mean before negative samples are set to zero.
        mean: SimDuration,
        /// Standard deviation before negative samples are set to zero.
        deviation: SimDuration,
    },
    /// Folded normal distribution: the absolute value of a normal sample.
    FoldedNormal {
        /// Mean before folding.
        mean: SimDuration,
        /// Standard deviation before folding.
        deviation: SimDuration,
    },
    /// Log-normal distribution, by its median and the standard deviation of its logarithm.
    LogNormal {
        /// Median duration.
        median: SimDuration,
        /// Standard deviation of the natural logarithm: 0.5 gives a light tail, 2 a heavy one.
        sigma: f64,
    },
    /// Exponential distribution.
    Exponential {
        /// Mean duration.
        mean: SimDuration,
    },
    /// Pareto distribution (type I): P(X > x) = (scale/x)^shape for x ≥ scale.
    Pareto {
        /// Shortest duration.
        scale: SimDuration,
        /// Tail exponent, above 0. At 1 and below, the mean is infinite.
        shape: f64,
    },
    /// Mixture of distributions: (weight, distribution).
    Mixture(Vec<(f64, Distribution)>),
    /// Measured quantiles with linear interpolation: (share, duration). Shares must increase, and durations must not
    /// decrease. Outside the given shares, the nearest duration applies.
    Quantiles(Vec<(Ratio, SimDuration)>),
    /// A fixed duration plus a random one, such as propagation delay plus jitter.
    Shifted {
        /// Fixed part.
        by: SimDuration,
        /// Random part.
        of: Box<Distribution>,
    },
}

impl Distribution {
    /// Zero duration.
    pub const ZERO: Distribution = Distribution::Fixed(SimDuration::ZERO);

    /// Samples a duration. A mixture consumes two random draws, `Shifted` as many as its inner distribution, and every
    /// other distribution one.
    #[inline(always)]
    pub fn sample(&self, rng: &mut Rng) -> SimDuration {
        match self {
            Distribution::Fixed(span) => {
                rng.bits();
                *span
            }
            Distribution::Uniform { min, max } => {
                SimDuration(min.0 + rng.below(max.0.saturating_sub(min.0).saturating_add(1)))
            }
            Distribution::Exponential { mean } => fast::exponential(*mean, rng.open_unit()),
            Distribution::LogNormal { median, sigma } => fast::log_normal(*median, *sigma, rng.open_unit()),
            _ => {
                // Pass a copy, so that the other cases can keep the generator in registers.
                let mut copy = rng.clone();
                let sample = self.sample_rest(&mut copy);
                *rng = copy;
                sample
            }
        }
    }

    /// Samples the less common distributions, which are kept out of the fast path of `sample`.
    fn sample_rest(&self, rng: &mut Rng) -> SimDuration {
        match self {
            Distribution::Fixed(_)
            | Distribution::Uniform { .. }
            | Distribution::Exponential { .. }
            | Distribution::LogNormal { .. } => SimDuration::ZERO,
            Distribution::Normal { mean, deviation } => SimDuration::from_ns_f64(
                mean.0 as f64 + deviation.0 as f64 * normal::quantile(rng.open_unit()),
            ),
            Distribution::FoldedNormal { mean, deviation } => SimDuration::from_ns_f64(
                (mean.0 as f64 + deviation.0 as f64 * normal::quantile(rng.open_unit())).abs(),
            ),
            Distribution::Pareto { scale, shape } => scale.times(libm::pow(rng.open_unit(), -1.0 / shape)),
            Distribution::Mixture(parts) => {
                let choice = rng.unit();
                // Sample the component from a separate generator, seeded with one draw. `rng` then advances equally
                // whichever component is picked.
                let mut inner = Rng::from_key(rng.bits());
                pick(parts, choice).map_or(SimDuration::ZERO, |part| part.sample(&mut inner))
            }
            Distribution::Quantiles(points) => interpolate(points, rng.open_unit()),
            Distribution::Shifted { by, of } => by.saturating_add(of.sample(rng)),
        }
    }

    /// Returns the smallest possible sample. Zero for normal, log-normal and exponential distributions.
    #[must_use]
    pub fn least(&self) -> SimDuration {
        match self {
            Distribution::Fixed(span) => *span,
            Distribution::Uniform { min, .. } => *min,
            Distribution::Pareto { scale, .. } => *scale,
            Distribution::Quantiles(points) => points.first().map_or(SimDuration::ZERO, |(_, span)| *span),
            Distribution::Shifted { by, of } => by.saturating_add(of.least()),
            Distribution::Mixture(parts) => {
                let possible = parts.iter().filter(|(weight, _)| *weight > 0.0);
                possible.map(|(_, part)| part.least()).min().unwrap_or(SimDuration::ZERO)
            }
            Distribution::Normal { .. }
            | Distribution::FoldedNormal { .. }
            | Distribution::LogNormal { .. }
            | Distribution::Exponential { .. } => SimDuration::ZERO,
        }
    }

    /// Returns the mean, or `None` if it is infinite (`Pareto` with a shape of 1 or less). For `Normal`, this is the
    /// mean before negative samples are set to zero. For `Quantiles`, it is the mean of the interpolation.
    #[must_use]
    pub fn mean(&self) -> Option<SimDuration> {
        Some(match self {
            Distribution::Fixed(span) | Distribution::Exponential { mean: span } => *span,
            Distribution::Uniform { min, max } => {
                SimDuration::from_ns_f64((min.0 as f64 + max.0 as f64) / 2.0)
            }
            Distribution::Normal { mean, .. } => *mean,
            Distribution::FoldedNormal { mean, deviation } => {
                let (m, s) = (mean.0 as f64, deviation.0 as f64);
                let spread = s * libm::sqrt(2.0 / std::f64::consts::PI) * libm::exp(-m * m / (2.0 * s * s));
                SimDuration::from_ns_f64(if s == 0.0 {
                    m
                } else {
                    spread + m * libm::erf(m / (s * std::f64::consts::SQRT_2))
                })
            }
            Distribution::LogNormal { median, sigma } => median.times(libm::exp(sigma * sigma / 2.0)),
            Distribution::Pareto { scale, shape } if *shape > 1.0 => scale.times(shape / (shape - 1.0)),
            Distribution::Pareto { .. } => return None,
            Distribution::Mixture(parts) => {
                let total: f64 = parts.iter().map(|(weight, _)| weight).sum();
                let mut sum = 0.0;
                for (weight, part) in parts {
                    sum += part.mean()?.0 as f64 * weight / total;
                }
                SimDuration::from_ns_f64(sum)
            }
            Distribution::Quantiles(points) => quantiles_mean(points),
            Distribution::Shifted { by, of } => by.saturating_add(of.mean()?),
        })
    }

    /// Returns this distribution with all samples multiplied by `factor`.
    #[must_use]
    pub fn times(&self, factor: f64) -> Distribution {
        match self {
            Distribution::Fixed(span) => Distribution::Fixed(span.times(factor)),
            Distribution::Uniform { min, max } => {
                Distribution::Uniform { min: min.times(factor), max: max.times(factor) }
            }
            Distribution::Normal { mean, deviation } => {
                Distribution::Normal { mean: mean.times(factor), deviation: deviation.times(factor) }
            }
            Distribution::FoldedNormal { mean, deviation } => {
                Distribution::FoldedNormal { mean: mean.times(factor), deviation: deviation.times(factor) }
            }
            Distribution::LogNormal { median, sigma } => {
                Distribution::LogNormal { median: median.times(factor), sigma: *sigma }
            }
            Distribution::Exponential { mean } => Distribution::Exponential { mean: mean.times(factor) },
            Distribution::Pareto { scale, shape } => {
                Distribution::Pareto { scale: scale.times(factor), shape: *shape }
            }
            Distribution::Mixture(parts) => Distribution::Mixture(
                parts.iter().map(|(weight, part)| (*weight, part.times(factor))).collect(),
            ),
            Distribution::Quantiles(points) => Distribution::Quantiles(
                points.iter().map(|(share, span)| (*share, span.times(factor))).collect(),
            ),
            Distribution::Shifted { by, of } => {
                Distribution::Shifted { by: by.times(factor), of: Box::new(of.times(factor)) }
            }
        }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        match self {
            Distribution::Uniform { min, max } if min > max => {
                Err(ConfigError::new("Uniform", format!("min ({min}) is greater than max ({max})")))
            }
            Distribution::LogNormal { sigma, .. } if !(sigma.is_finite() && *sigma >= 0.0) => Err(
                ConfigError::new("LogNormal", format!("sigma is a finite number, 0 or more, found {sigma}")),
            ),
            Distribution::Pareto { shape, .. } if !(shape.is_finite() && *shape > 0.0) => {
                Err(ConfigError::new("Pareto", format!("shape is a finite number above 0, found {shape}")))
            }
            Distribution::Mixture(parts) => {
                if parts.is_empty() {
                    return Err(ConfigError::new("Mixture", "it has no parts"));
                }
                for (index, (weight, part)) in parts.iter().enumerate() {
                    if !(weight.is_finite() && *weight >= 0.0) {
                        return Err(ConfigError::new(
                            "Mixture",
                            format!("a weight is a finite number, 0 or more, found {weight}"),
                        ));
                    }
                    part.validate().map_err(|error| error.within(&format!("Mixture[{index}][1]")))?;
                }
                let total: f64 = parts.iter().map(|(weight, _)| weight).sum();
                if total > 0.0 && total.is_finite() {
                    Ok(())
                } else {
                    Err(ConfigError::new("Mixture", "the weights add up to 0"))
                }
            }
            Distribution::Quantiles(points) => {
                if points.is_empty() {
                    return Err(ConfigError::new("Quantiles", "no points are given"));
                }
                let rising = points.windows(2).all(|pair| pair[0].0 < pair[1].0 && pair[0].1 <= pair[1].1);
                if rising {
                    Ok(())
                } else {
                    Err(ConfigError::new(
                        "Quantiles",
                        "shares must increase, and durations must not decrease",
                    ))
                }
            }
            Distribution::Shifted { of, .. } => of.validate().map_err(|error| error.within("Shifted.of")),
            _ => Ok(()),
        }
    }
}

/// Selects a mixture's component by weight, given a uniform `choice` in 0..1.
fn pick(parts: &[(f64, Distribution)], choice: f64) -> Option<&Distribution> {
    let total: f64 = parts.iter().map(|(weight, _)| weight).sum();
    let mut left = choice * total;
    for (weight, part) in parts {
        if left < *weight {
            return Some(part);
        }
        left -= weight;
    }
    parts.last().map(|(_, part)| part)
}

/// Returns the duration at quantile `u`, by linear interpolation.
fn interpolate(points: &[(Ratio, SimDuration)], u: f64) -> SimDuration {
    let after = points.partition_point(|(share, _)| share.get() <= u);
    let Some(&(_, last)) = points.last() else { return SimDuration::ZERO };
    if after == 0 {
        return points[0].1;
    }
    if after == points.len() {
        return last;
    }
    let ((s0, l0), (s1, l1)) = (points[after - 1], points[after]);
    let along = (u - s0.get()) / (s1.get() - s0.get());
    SimDuration::from_ns_f64(l0.0 as f64 + along * (l1.0 - l0.0) as f64)
}

/// Returns the mean of the interpolated quantile function: trapezoids between the points, constants outside them.
fn quantiles_mean(points: &[(Ratio, SimDuration)]) -> SimDuration {
    let (Some(first), Some(last)) = (points.first(), points.last()) else { return SimDuration::ZERO };
    let ends = first.0.get() * first.1.0 as f64 + (1.0 - last.0.get()) * last.1.0 as f64;
    let middle: f64 = points
        .windows(2)
        .map(|pair| (pair[1].0.get() - pair[0].0.get()) * (pair[0].1.0 as f64 + pair[1].1.0 as f64) / 2.0)
        .sum();
    SimDuration::from_ns_f64(ends + middle)
}

#[cfg(test)]
mod tests {
    use super::Distribution;
    use crate::env::random::Rng;
    use crate::types::time::SimDuration;
    use crate::types::units::Ratio;

    fn ratio(value: f64) -> Ratio {
        Ratio::new(value).expect("a ratio")
    }

    fn one_of_each() -> Vec<Distribution> {
        vec![
            Distribution::Fixed(SimDuration::ms(5)),
            Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(10) },
            Distribution::Normal { mean: SimDuration::ms(10), deviation: SimDuration::ms(2) },
            Distribution::FoldedNormal { mean: SimDuration::ms(10), deviation: SimDuration::ms(2) },
            Distribution::LogNormal { median: SimDuration::ms(10), sigma: 0.5 },
            Distribution::Exponential { mean: SimDuration::ms(10) },
            Distribution::Pareto { scale: SimDuration::ms(1), shape: 3.0 },
            Distribution::Mixture(vec![
                (0.9, Distribution::Exponential { mean: SimDuration::ms(1) }),
                (0.1, Distribution::Fixed(SimDuration::ms(50))),
            ]),
            Distribution::Quantiles(vec![
                (ratio(0.5), SimDuration::ms(2)),
                (ratio(0.99), SimDuration::ms(20)),
                (Ratio::ONE, SimDuration::ms(100)),
            ]),
            Distribution::Shifted {
                by: SimDuration::ms(3),
                of: Box::new(Distribution::Exponential { mean: SimDuration::ms(1) }),
            },
        ]
    }

    /// Golden vectors: three samples of each distribution, equal on every platform.
    #[test]
    fn samples_are_what_they_always_were() {
        let samples: Vec<[u64; 3]> = one_of_each()
            .iter()
            .map(|d| {
                let mut rng = Rng::from_key(11);
                [d.sample(&mut rng).0, d.sample(&mut rng).0, d.sample(&mut rng).0]
            })
            .collect();
        insta::assert_compact_debug_snapshot!(samples, @"[[5000000, 5000000, 5000000], [1352511, 5629543, 2932667], [6479152, 10072175, 8419842], [6479152, 10072175, 8419842], [4146950, 10182074, 6736534], [32398962, 6647665, 15383236], [2944578, 1248058, 1669918], [321026, 109020, 2523889], [2000000, 2528745, 2000000], [6239896, 3664766, 4538324]]");
    }

    #[test]
    fn the_mean_of_many_samples_is_the_mean() {
        for distribution in one_of_each() {
            distribution.validate().expect("valid");
            let mut rng = Rng::from_key(3);
            let n = 200_000;
            let sum: f64 = (0..n).map(|_| distribution.sample(&mut rng).0 as f64).sum();
            let expected = distribution.mean().expect("finite").0 as f64;
            let error = (sum / f64::from(n) / expected - 1.0).abs();
            assert!(error < 0.02, "{distribution:?}: off by {error}");
        }
    }

    #[test]
    fn every_distribution_draws_a_fixed_number_of_times() {
        for distribution in one_of_each() {
            let mut counts = indexmap::IndexSet::new();
            for key in 0..200 {
                let (mut rng, mut probe) = (Rng::from_key(key), Rng::from_key(key));
                distribution.sample(&mut rng);
                let mut draws = 0;
                while probe != rng && draws < 10 {
                    probe.bits();
                    draws += 1;
                }
                counts.insert(draws);
            }
            assert_eq!(counts.len(), 1, "{distribution:?}: {counts:?}");
        }
    }

    #[test]
    fn nonsense_is_refused_in_words() {
        let bad = [
            Distribution::Uniform { min: SimDuration::ms(2), max: SimDuration::ms(1) },
            Distribution::LogNormal { median: SimDuration::ms(1), sigma: f64::NAN },
            Distribution::Pareto { scale: SimDuration::ms(1), shape: 0.0 },
            Distribution::Mixture(vec![]),
            Distribution::Mixture(vec![(0.0, Distribution::ZERO)]),
            Distribution::Mixture(vec![(f64::INFINITY, Distribution::ZERO)]),
            Distribution::Quantiles(vec![]),
            Distribution::Quantiles(vec![(ratio(0.9), SimDuration::ms(1)), (ratio(0.5), SimDuration::ms(2))]),
        ];
        for distribution in bad {
            assert!(distribution.validate().is_err(), "{distribution:?}");
        }
        assert_eq!(Distribution::Pareto { scale: SimDuration::ms(1), shape: 1.0 }.mean(), None);
    }

    #[test]
    fn a_distribution_times_a_factor_has_all_samples_times_it() {
        for distribution in one_of_each() {
            let double = distribution.times(2.0);
            let (mut one, mut other) = (Rng::from_key(7), Rng::from_key(7));
            for _ in 0..100 {
                let (expected, found) = (2 * distribution.sample(&mut one).0, double.sample(&mut other).0);
                assert!(found.abs_diff(expected) <= 4, "{distribution:?}: {found}, not {expected}");
            }
        }
    }
}
