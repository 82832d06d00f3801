//! Link settings, classified once in advance so that simple links skip most per-message work.

use crate::env::network::NetworkConfig;
use crate::env::network::link::LinkConfig;
use crate::env::random::Rng;
use crate::env::random::distribution::Distribution;
use crate::env::random::fast::LogNormalTable;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// The code path that a link's settings require, computed once.
#[derive(Clone, Copy, Debug)]
pub(super) enum CompiledLink {
    /// The link only adds latency.
    Delay,
    /// The link adds latency, and also loses or duplicates messages. Each decision uses a random 53-bit integer. The
    /// message survives if its integer is below `keep`, and is not duplicated if another is below `single`.
    Loss { keep: u64, single: u64 },
    /// The link adds latency, and keeps its messages in order.
    Ordered,
    /// The link has other impairments and needs the slow path.
    Impaired,
}

impl CompiledLink {
    pub(super) fn of(link: &LinkConfig) -> CompiledLink {
        let lossy = LinkConfig { loss: Ratio::ZERO, duplicate: Ratio::ZERO, ..link.clone() };
        if !link.impaired() {
            CompiledLink::Delay
        } else if !lossy.impaired() {
            CompiledLink::Loss {
                keep: draw_threshold(1.0 - link.loss.get()),
                single: draw_threshold(1.0 - link.duplicate.get()),
            }
        } else if !(LinkConfig { in_order: false, ..link.clone() }).impaired() {
            CompiledLink::Ordered
        } else {
            CompiledLink::Impaired
        }
    }
}

/// Converts a probability to a threshold for 53-bit integer draws. Comparing with it gives exactly the same result as
/// comparing [`Rng::peek_unit`] with the probability.
fn draw_threshold(number: f64) -> u64 {
    libm::ceil(number * 9_007_199_254_740_992.0) as u64
}

/// Precomputed settings for the fast path, used when all links are identical and simple.
#[derive(Debug)]
pub(super) struct FastPath {
    pub(super) latency: LatencySampler,
    /// The thresholds `keep` and `single` of [`CompiledLink::Loss`]. `None` if links neither lose nor duplicate.
    pub(super) loss: Option<(u64, u64)>,
}

/// A latency distribution, specialized for fast sampling.
#[derive(Debug)]
pub(super) enum LatencySampler {
    /// A uniform distribution: the minimum in nanoseconds, and the number of possible values.
    Uniform(u64, u64),
    /// A log-normal distribution, sampled from a table.
    LogNormal(LogNormalTable),
    /// Any other distribution, sampled from the link's settings.
    Other,
}

impl LatencySampler {
    fn of(latency: &Distribution) -> LatencySampler {
        match *latency {
            Distribution::Fixed(span) => LatencySampler::Uniform(span.0, 1),
            Distribution::Uniform { min, max } => {
                LatencySampler::Uniform(min.0, max.0.saturating_sub(min.0).saturating_add(1))
            }
            Distribution::LogNormal { median, sigma } => {
                LogNormalTable::new(median, sigma).map_or(LatencySampler::Other, LatencySampler::LogNormal)
            }
            _ => LatencySampler::Other,
        }
    }

    /// Returns the sampler of the default latency, if all links are identical and neither lose nor duplicate messages.
    pub(super) fn if_reliable(config: &NetworkConfig, compiled: CompiledLink) -> Option<LatencySampler> {
        let is_reliable = matches!(compiled, CompiledLink::Delay | CompiledLink::Ordered);
        (is_reliable && config.topology.is_none()).then(|| LatencySampler::of(&config.link.latency))
    }

    /// Samples `latency`, which must be the distribution that this sampler was made from.
    #[inline(always)]
    pub(super) fn sample(&self, latency: &Distribution, rng: &mut Rng) -> SimDuration {
        match self {
            LatencySampler::Uniform(min, lengths) => SimDuration(min + rng.below(*lengths)),
            LatencySampler::LogNormal(table) => table.sample(rng),
            LatencySampler::Other => latency.sample(rng),
        }
    }
}

impl FastPath {
    pub(super) fn of(config: &NetworkConfig, compiled: CompiledLink) -> Option<FastPath> {
        if config.topology.is_some() || !config.link.latency_by_kind.is_empty() {
            return None;
        }
        let loss = match compiled {
            CompiledLink::Delay => None,
            CompiledLink::Loss { keep, single } => Some((keep, single)),
            CompiledLink::Ordered | CompiledLink::Impaired => return None,
        };
        Some(FastPath { latency: LatencySampler::of(&config.link.latency), loss })
    }
}

#[cfg(test)]
mod tests {
    use super::draw_threshold;

    #[test]
    fn a_draw_is_below_a_share_as_a_whole_number_if_it_is_as_a_fraction() {
        let unit = 1.0 / 9_007_199_254_740_992.0;
        for share in [0.0, 1e-300, unit, 1.5 * unit, 1e-12, 0.1, 0.5, 0.9, 1.0 - 1e-12, 1.0 - unit, 1.0] {
            let bound = draw_threshold(share);
            for draw in
                [0, 1, 2, bound.saturating_sub(2), bound.saturating_sub(1), bound, bound + 1, (1 << 53) - 1]
            {
                let draw = draw.min((1 << 53) - 1);
                assert_eq!(draw < bound, (draw as f64 * unit) < share, "{draw} {share}");
            }
        }
    }
}
