//! Decides on which side of a bound a mean lies, with an interval that stays valid while seeds are added.
//!
//! A study looks at its runs after numbers of seeds that are fixed in advance, and that roughly double. The looks share
//! an error rate of 2.5% on each side equally (Bonferroni), so the study may stop at any of them.

use checks::stats::{mean_variance, t_distribution};

/// The most seeds that a study runs to decide a gate or a bound, unless the user sets the limit.
pub const SEEDS_MAX: u64 = 1_000;
/// The seeds that a gate needs to pass. With 95% probability, they include a loss that one seed in twenty has.
pub(crate) const GATE_SEEDS_MIN: u64 = 60;
/// The same for a bound on the value itself, and a loss that one seed in seven has.
pub(crate) const BOUND_SEEDS_MIN: u64 = 20;
/// Fewer seeds agree by chance too often, so they decide nothing.
const SEEDS_MIN: u64 = 6;
/// The error rate on each side, over all looks.
const ERROR_RATE: f64 = 0.025;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Passes,
    Fails,
    Undecided,
}

/// The looks of a study.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Looks {
    /// The seeds of the last look.
    pub seeds_max: u64,
    /// The number of looks that share the error rate.
    count: usize,
}

/// The evidence on one bound.
#[derive(Clone, Copy)]
pub(crate) struct Sample<'a> {
    /// For each seed, the distance beyond the bound. It is negative on the good side.
    pub(crate) excess: &'a [f64],
    /// The greatest excess that meets the bound.
    pub(crate) tolerance: f64,
    /// Whether a value is 0 or 1, so that the size of an event is known before one occurs.
    pub(crate) is_rate: bool,
    /// The seeds that a pass needs.
    pub(crate) seeds_min: u64,
}

impl Decision {
    /// Returns the name in JSON, which is that of a run's verdict.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Decision::Passes => "pass",
            Decision::Fails => "fail",
            Decision::Undecided => "unknown",
        }
    }
}

impl Default for Looks {
    fn default() -> Looks {
        Looks::up_to(SEEDS_MAX)
    }
}

impl Looks {
    /// Returns a single look, which [`Looks::schedule`] extends.
    #[must_use]
    pub fn up_to(seeds_max: u64) -> Looks {
        Looks { seeds_max, count: 1 }
    }

    /// Plans the looks from `first` seeds on. Also returns the seeds of each look after the first.
    pub(crate) fn schedule(self, first: u64, seeds_min: u64) -> (Looks, Vec<u64>) {
        let next = |&seeds: &u64| {
            let next = match seeds {
                ..SEEDS_MIN => SEEDS_MIN,
                _ if seeds < seeds_min => seeds_min,
                // A look shortly before the last would cost more than it tells.
                _ if seeds.saturating_mul(3) > self.seeds_max => self.seeds_max,
                _ => 2 * seeds,
            };
            (seeds < self.seeds_max).then_some(next.min(self.seeds_max))
        };
        let later: Vec<u64> = std::iter::successors(next(&first), next).collect();
        (Looks { count: later.len() + usize::from(first >= SEEDS_MIN || later.is_empty()), ..self }, later)
    }

    /// Returns the decision, and the half-width of the interval of the mean.
    pub(crate) fn decide(self, sample: Sample<'_>) -> (Decision, f64) {
        let Sample { excess, tolerance, is_rate, seeds_min } = sample;
        let seeds = excess.len() as u64;
        let (mean, variance) = mean_variance(excess);
        let worst = excess.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        // No number of seeds proves a rate of zero, so that bound only asks that no seed is beyond it.
        let lacks_events = is_rate && worst < -f64::EPSILON;
        let half = match seeds {
            0 | 1 => 0.0,
            _ if is_rate && variance == 0.0 && mean != 0.0 => {
                1.0 - libm::pow(self.level(), 1.0 / seeds as f64)
            }
            _ => self.half_width(excess),
        };
        let is_within = mean + half <= tolerance || worst <= tolerance && !lacks_events && mean.is_finite();
        let decision = if seeds >= seeds_min && is_within {
            Decision::Passes
        } else if seeds >= SEEDS_MIN && mean - half > tolerance {
            Decision::Fails
        } else {
            Decision::Undecided
        };
        (decision, half)
    }

    fn level(self) -> f64 {
        ERROR_RATE / self.count as f64
    }

    /// Student's interval is too short if a few seeds carry the mean. Like Wilson's for a proportion, this one lets the
    /// variance grow with the distance δ from the mean: δ² = t² (variance + δ · size) / n. The size is that of the
    /// deviations that make up the variance.
    fn half_width(self, values: &[f64]) -> f64 {
        let (mean, variance) = mean_variance(values);
        if variance == 0.0 {
            return 0.0;
        }
        let count = values.len() as f64;
        let cubes: f64 = values.iter().map(|value| libm::pow((value - mean).abs(), 3.0)).sum();
        let size = cubes / (variance * (count - 1.0));
        let t = t_distribution::quantile(1.0 - self.level(), count - 1.0);
        let shift = t * t * size / (2.0 * count);
        shift + libm::sqrt(shift * shift + t * t * variance / count)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Rng;

    use super::{Decision, GATE_SEEDS_MIN, Looks, Sample};

    /// Draws a value with mean 0 and variance 1.
    type Shape = fn(&mut Rng) -> f64;

    fn exponential(rng: &mut Rng) -> f64 {
        -libm::log(1.0 - rng.unit())
    }

    fn normal(rng: &mut Rng) -> f64 {
        libm::sqrt(2.0 * exponential(rng)) * libm::cos(std::f64::consts::TAU * rng.unit())
    }

    /// Each shape with the share of wrong passes that it may have. No interval holds its level for every tail (Bahadur and
    /// Savage 1956), so Pareto's is the figure in the book. The first 60 seeds miss the rare loss with probability 0.95⁶⁰.
    const SHAPES: [(&str, Shape, f64); 5] = [
        ("normal", normal, 0.025),
        ("exponential", |rng| exponential(rng) - 1.0, 0.025),
        ("exponential, mirrored", |rng| 1.0 - exponential(rng), 0.025),
        (
            "Pareto, index 2.5",
            |rng| (libm::exp(exponential(rng) / 2.5) - 5.0 / 3.0) / libm::sqrt(20.0 / 9.0),
            0.062,
        ),
        ("a loss in 1 seed of 20", |rng| (f64::from(rng.unit() < 0.05) - 0.05) / libm::sqrt(0.0475), 0.046),
    ];

    /// Runs a gate from 20 seeds on. Returns its decision and its seeds.
    fn gate(is_rate: bool, mut draw: impl FnMut() -> f64) -> (Decision, usize) {
        let (looks, later) = Looks::default().schedule(20, GATE_SEEDS_MIN);
        let mut excess = Vec::new();
        for seeds in [20].into_iter().chain(later) {
            excess.resize_with(seeds as usize, &mut draw);
            let sample = Sample { excess: &excess, tolerance: 0.0, is_rate, seeds_min: GATE_SEEDS_MIN };
            match looks.decide(sample).0 {
                Decision::Undecided => {}
                decision => return (decision, excess.len()),
            }
        }
        (Decision::Undecided, excess.len())
    }

    /// Prints and returns the shares of gates that pass and that fail, if the true excess is `mean`.
    fn rates((name, shape, _): (&str, Shape, f64), mean: f64, repetitions: u32) -> [f64; 2] {
        let mut rng = Rng::from_key(19);
        let all = Vec::from_iter((0..repetitions).map(|_| gate(false, || mean + shape(&mut rng))));
        let share =
            |wanted| all.iter().filter(|(own, _)| *own == wanted).count() as f64 / f64::from(repetitions);
        let seeds = all.iter().map(|(_, seeds)| *seeds as f64).sum::<f64>() / f64::from(repetitions);
        let [passes, fails] = [Decision::Passes, Decision::Fails].map(share);
        println!("{name}, excess {mean}: {passes} pass, {fails} fail, {seeds:.0} seeds");
        [passes, fails]
    }

    fn assert_error_rates(repetitions: u32) {
        let at_most = |rate: f64| rate + 2.0 * libm::sqrt(rate * (1.0 - rate) / f64::from(repetitions));
        for shape @ (name, _, wrong_passes) in SHAPES {
            let [passes, fails] = rates(shape, 1e-6, repetitions);
            assert!(passes <= at_most(wrong_passes) && fails <= at_most(0.025), "{name}: {passes}, {fails}");
            let [passes, fails] = rates(shape, -0.25, repetitions);
            assert!(passes >= 0.95 && fails == 0.0, "{name}: {passes}, {fails}");
        }
    }

    #[test]
    fn gates_keep_their_error_rates() {
        assert_error_rates(if cfg!(debug_assertions) { 50 } else { 1_000 });
    }

    #[test]
    fn seeds_that_do_not_differ_prove_only_so_much() {
        assert_eq!(gate(false, || 0.0), (Decision::Passes, 60));
        assert_eq!(gate(true, || 0.0), (Decision::Passes, 60));
        // Six looks have 0.42% each, and 0.99ⁿ is below that from n = 546 on.
        assert_eq!(gate(true, || -0.01), (Decision::Passes, 1_000));
        assert_eq!(gate(true, || -0.001), (Decision::Undecided, 1_000));
        assert_eq!(gate(false, || 1e-3), (Decision::Fails, 20));
        assert_eq!(gate(false, || f64::NAN).0, Decision::Undecided);
    }

    #[test]
    fn looks_double_up_to_the_limit() {
        let later = |first, limit| Looks::up_to(limit).schedule(first, GATE_SEEDS_MIN).1;
        assert_eq!(later(100, 1_000), [200, 400, 1_000]);
        assert_eq!(later(2, 500), [6, 60, 120, 240, 500]);
        assert_eq!(later(2_000, 1_000), [0; 0]);
    }
}
