//! The sign-flip permutation test for paired differences (Fisher 1935, *The Design of Experiments*, 21). The null
//! distribution is computed, not sampled.
//!
//! If two candidates are equivalent, each difference is equally likely to have either sign. The p-value is the share of
//! sign assignments whose sum is at least as far from zero as the observed sum. The false-positive rate is therefore at
//! most 5% for any distribution and sample size. Student's t guarantees this only for normal differences.

/// Maximum number of nonzero differences for this test. With more differences, the t-test gives practically the same
/// result.
pub const PAIRS_MAX: usize = 400;

/// Differences are rounded to whole steps, and their mean magnitude equals this many steps.
const STEPS_PER_MEAN: f64 = 64.0;

/// Returns the two-sided p-value of the sign-flip test, ignoring zero differences. Returns `None` if more than
/// [`PAIRS_MAX`] are nonzero.
#[must_use]
pub fn p_value(differences: &[f64]) -> Option<f64> {
    let differ: Vec<f64> = differences.iter().copied().filter(|difference| *difference != 0.0).collect();
    if differ.len() > PAIRS_MAX {
        return None;
    }
    let unit = unit(&differ);
    let steps: Vec<usize> = differ.iter().map(|size| libm::round(size.abs() / unit) as usize).collect();
    let total: usize = steps.iter().sum();
    let up: usize = differ.iter().zip(&steps).filter(|(size, _)| **size > 0.0).map(|(_, steps)| steps).sum();
    // The distribution is symmetric, so compute the lower tail, which needs the smaller table.
    let tail: f64 = subset_sum_pmf(&steps, up.min(total - up)).iter().sum();
    Some((2.0 * tail).min(1.0))
}

/// Counts the positive and the negative differences.
#[must_use]
pub fn count(differences: &[f64]) -> (u64, u64) {
    let of = |sign: fn(f64) -> bool| differences.iter().filter(|value| sign(**value)).count() as u64;
    (of(|value| value > 0.0), of(|value| value < 0.0))
}

/// Returns the two-sided p-value of the exact sign test (Dixon and Mood 1946). It considers only how often each side
/// wins, not by how much.
#[must_use]
pub fn sign_test(up: u64, down: u64) -> f64 {
    let (all, max) = (up + down, up.max(down));
    let log_factorial = |n: u64| libm::lgamma(n as f64 + 1.0);
    let chance = |heads: u64| {
        let ways = log_factorial(all) - log_factorial(heads) - log_factorial(all - heads);
        libm::exp(ways - all as f64 * std::f64::consts::LN_2)
    };
    (2.0 * (max..=all).map(chance).sum::<f64>()).min(1.0)
}

/// Returns the step size for rounding differences: their greatest common divisor if that is large enough, as for
/// counts, and otherwise a small fraction of their mean magnitude.
fn unit(differ: &[f64]) -> f64 {
    let sizes = || differ.iter().map(|size| size.abs());
    let fine = sizes().sum::<f64>() / (STEPS_PER_MEAN * differ.len().max(1) as f64);
    let rounding = 1e-9 * sizes().fold(0.0, f64::max);
    let mut whole = 0.0;
    for size in sizes() {
        whole = approximate_gcd(whole, size, rounding);
        if whole < fine {
            return fine;
        }
    }
    whole
}

/// Euclid's algorithm for floats. Remainders up to `rounding` count as zero.
fn approximate_gcd(mut large: f64, mut small: f64, rounding: f64) -> f64 {
    while small > rounding {
        let rest = large % small;
        (large, small) = (small, if small - rest > rounding { rest } else { 0.0 });
    }
    large
}

/// Returns the probability of each subset sum from 0 to the given limit, where each step is included with probability
/// ½. Uses two buffers so that the loop vectorizes.
fn subset_sum_pmf(steps: &[usize], max: usize) -> Vec<f64> {
    let (mut chances, mut next) = (vec![0.0; max + 1], vec![0.0; max + 1]);
    chances[0] = 1.0;
    let mut reached = 0;
    for &step in steps {
        reached = (reached + step).min(max);
        let first = step.min(reached + 1);
        for (sum, without) in next[..first].iter_mut().zip(&chances) {
            *sum = 0.5 * without;
        }
        for ((sum, without), with) in next[first..=reached].iter_mut().zip(&chances[first..]).zip(&chances) {
            *sum = 0.5 * (without + with);
        }
        std::mem::swap(&mut chances, &mut next);
    }
    chances
}

#[cfg(test)]
mod tests {
    use sim_core::Rng;

    use super::{PAIRS_MAX, p_value, sign_test};

    /// Computes the exact p-value by enumerating all sign assignments.
    fn twin(differences: &[f64]) -> f64 {
        let sum = |signs: u32| {
            let signed = differences.iter().enumerate();
            signed.map(|(i, d)| if signs >> i & 1 == 1 { d.abs() } else { -d.abs() }).sum::<f64>().abs()
        };
        let seen = differences.iter().sum::<f64>().abs() * (1.0 - 1e-12);
        let count = 1u32 << differences.len();
        (0..count).filter(|signs| sum(*signs) >= seen).count() as f64 / f64::from(count)
    }

    #[test]
    fn it_is_what_counting_all_signs_gives() {
        let mut rng = Rng::from_key(5);
        for round in 0..40 {
            let few: Vec<f64> = (0..10).map(|_| (rng.unit() * 9.0).floor() - 3.0).collect();
            let p = p_value(&few).expect("few");
            assert!((p - twin(&few)).abs() < 1e-12, "{round}: whole numbers are exact: {few:?} {p}");
            let fine: Vec<f64> = (0..12).map(|_| rng.unit() - 0.3).collect();
            let (p, counted) = (p_value(&fine).expect("few"), twin(&fine));
            assert!((p - counted).abs() < 0.02, "{round}: {p} {counted}");
        }
    }

    #[test]
    fn the_sign_test_is_the_sign_flip_test_of_equal_sizes() {
        for (up, down) in [(5, 0), (6, 0), (9, 1), (30, 12), (7, 7), (0, 0), (0, 8)] {
            let mut ones = vec![1.0; up];
            ones.resize(up + down, -1.0);
            let (p, exact) = (sign_test(up as u64, down as u64), p_value(&ones).expect("few"));
            assert!((p - exact).abs() < 1e-9, "{up} {down}: {p} {exact}");
        }
        assert!(sign_test(100_000, 0) < 1e-300);
    }

    #[test]
    fn few_worlds_can_say_little() {
        assert_eq!(p_value(&[]), Some(1.0));
        assert_eq!(p_value(&[0.0; 50]), Some(1.0));
        assert_eq!(p_value(&[1.0; 5]), Some(0.0625));
        assert_eq!(p_value(&[-2.0; 6]), Some(0.03125));
        assert_eq!(p_value(&vec![1.0; PAIRS_MAX + 1]), None);
        assert!(p_value(&vec![0.1; PAIRS_MAX]).expect("at most") < 1e-100);
    }
}
