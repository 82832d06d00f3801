//! The share of runs in which something happened, with its exact binomial interval (Clopper and Pearson 1934).

use std::fmt;

use sim_core::types::number::{trimmed, whole};

use super::t_distribution::incomplete_beta;

/// A count of hits among independent runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Proportion {
    pub hits: u64,
    pub runs: u64,
}

impl Proportion {
    /// Returns the observed share, or 0 without runs.
    #[must_use]
    pub fn share(self) -> f64 {
        self.hits as f64 / self.runs.max(1) as f64
    }

    /// Returns the ends of the two-sided 95% interval.
    #[must_use]
    pub fn interval(self) -> [f64; 2] {
        let misses = Proportion { hits: self.runs - self.hits, ..self };
        [self.lower_bound(), 1.0 - misses.lower_bound()]
    }

    /// Returns the probability at which at least `hits` hits have a chance of 2.5%.
    fn lower_bound(self) -> f64 {
        if self.hits == 0 {
            return 0.0;
        }
        let mut low = 0.0;
        let mut high = self.share();
        for _ in 0..50 {
            let middle = f64::midpoint(low, high);
            let chance = incomplete_beta(middle, self.hits as f64, (self.runs - self.hits + 1) as f64);
            if chance < 0.025 { low = middle } else { high = middle }
        }
        low
    }

    /// Formats the interval, rounded outwards: `below 17%`, `3.2 to 38%` or `above 83%`.
    #[must_use]
    pub fn bounds(self) -> String {
        let [low, high] = self.interval();
        let percent = |share: f64, round: fn(f64) -> f64| {
            let distance = 100.0 * share.min(1.0 - share).min(high - low);
            let decimals = (1.0 - libm::floor(libm::log10(distance))).clamp(0.0, 9.0);
            let scale = libm::pow(10.0, decimals);
            trimmed(round(100.0 * share * scale) / scale, decimals as usize)
        };
        // An exact end such as 2.5% stays, despite the error of its search.
        let from = percent(low + 1e-12, libm::floor);
        let to = percent(high - 1e-12, libm::ceil);
        match self.hits {
            _ if self.runs == 0 => "unknown".into(),
            0 => format!("below {to}%"),
            hits if hits == self.runs => format!("above {from}%"),
            _ => format!("{from} to {to}%"),
        }
    }
}

/// `0 of 20 runs (below 17%)`.
impl fmt::Display for Proportion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {} runs ({})", whole(self.hits), whole(self.runs), self.bounds())
    }
}

#[cfg(test)]
mod tests {
    use super::Proportion;

    /// Sums the binomial distribution from 0 to `hits`.
    fn at_most(hits: u64, runs: u64, p: f64) -> f64 {
        let mut term = libm::pow(1.0 - p, runs as f64);
        let mut sum = term;
        for count in 0..hits {
            term *= (runs - count) as f64 / (count + 1) as f64 * p / (1.0 - p);
            sum += term;
        }
        sum
    }

    #[test]
    fn each_end_leaves_a_tail_of_two_and_a_half_percent() {
        for (hits, runs) in [(1, 2), (3, 20), (19, 20), (19, 300), (5, 100_000)] {
            let [low, high] = Proportion { hits, runs }.interval();
            assert!((at_most(hits, runs, high) - 0.025).abs() < 1e-6, "{hits} of {runs}");
            assert!((at_most(hits - 1, runs, low) - 0.975).abs() < 1e-6, "{hits} of {runs}");
        }
    }

    #[test]
    fn bounds_are_rounded_outwards() {
        let texts = [(0, 20), (3, 20), (20, 20), (0, 100), (0, 0)]
            .map(|(hits, runs)| Proportion { hits, runs }.bounds());
        assert_eq!(texts, ["below 17%", "3.2 to 38%", "above 83%", "below 3.7%", "unknown"]);
    }
}
