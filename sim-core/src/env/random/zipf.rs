//! Sampling of Zipf-distributed ranks by searching an exact table of cumulative probabilities. Each sample takes one
//! draw, and a larger draw never gives a smaller rank.

use crate::env::random::Rng;

/// A sampler of ranks 0..n with probability proportional to 1 / (rank + 1)^exponent. Uses eight bytes per rank.
#[derive(Clone, Debug)]
pub struct Zipf {
    cumulative: Vec<f64>,
}

impl Zipf {
    /// Builds the table for `n` ranks (at least one). `exponent` must not be negative.
    #[must_use]
    pub fn new(n: u64, exponent: f64) -> Zipf {
        let mut sum = 0.0;
        let mut cumulative: Vec<f64> = (1..=n.max(1))
            .map(|rank| {
                sum += libm::pow(rank as f64, -exponent);
                sum
            })
            .collect();
        for value in &mut cumulative {
            *value /= sum;
        }
        Zipf { cumulative }
    }

    /// Samples a rank, where 0 is the most frequent. Consumes one draw.
    pub fn sample(&self, rng: &mut Rng) -> u64 {
        let u = rng.unit();
        let rank = self.cumulative.partition_point(|&c| c <= u);
        rank.min(self.cumulative.len() - 1) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::Zipf;
    use crate::env::random::Rng;

    #[test]
    fn the_first_of_three_has_its_share() {
        // With exponent 1, three ranks have the probabilities 6/11, 3/11 and 2/11.
        let zipf = Zipf::new(3, 1.0);
        let mut rng = Rng::from_key(5);
        let mut seen = [0u32; 3];
        for _ in 0..110_000 {
            seen[zipf.sample(&mut rng) as usize] += 1;
        }
        for (count, expected) in seen.iter().zip([60_000.0, 30_000.0, 20_000.0]) {
            assert!((f64::from(*count) - expected).abs() < 800.0, "{seen:?}");
        }
    }

    #[test]
    fn one_item_is_always_itself() {
        let zipf = Zipf::new(0, 2.0);
        assert_eq!(zipf.sample(&mut Rng::from_key(1)), 0);
    }
}
