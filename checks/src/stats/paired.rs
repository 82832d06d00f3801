//! Paired comparison of two candidates that ran with the same seeds.
//!
//! Paired runs share their random streams, so common noise cancels: the variance of a difference is Var a + Var b − 2
//! Cov(a, b) (common random numbers; Law, *Simulation Modeling and Analysis*, 11.2).
//!
//! The confidence interval uses Student's t. A significant difference must also pass the sign-flip test
//! ([`permutation_test`]), which keeps its 5% level for any distribution. If one side wins every pair that differs, the
//! exact sign test alone decides, because a few extreme runs can hide the effect from the t-test. Comparisons of
//! several candidates with one baseline use Holm's correction (1979).

use serde::Serialize;

use super::{half_width, mean_variance, permutation_test, t_distribution};

/// The paired difference in one metric between a candidate and the baseline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Difference {
    /// Number of paired runs.
    pub worlds: u64,
    /// The mean of candidate − baseline.
    pub mean: f64,
    /// Half-width of the 95% confidence interval of the mean.
    pub ci95: f64,
    /// Half-width that the interval would have without pairing, for comparison with `ci95`.
    pub ci95_unpaired: f64,
    /// Number of pairs in which the candidate's value was smaller.
    pub smaller: u64,
    /// Number of pairs in which the candidate's value was greater.
    pub greater: u64,
    /// Two-sided p-value for "no difference": the larger of the t-test's and the sign-flip test's. If one side wins
    /// every pair that differs, it is the sign test's.
    pub p_value: f64,
}

impl Difference {
    /// Compares values paired by index. Extra values in the longer slice are ignored.
    #[must_use]
    pub fn of(candidate: &[f64], baseline: &[f64]) -> Difference {
        let pairs = || candidate.iter().zip(baseline);
        let differences: Vec<f64> = pairs().map(|(a, b)| a - b).collect();
        let count = differences.len();
        let (mean, variance) = mean_variance(&differences);
        let (_, of_candidate) = mean_variance(&candidate[..count]);
        let (_, of_baseline) = mean_variance(&baseline[..count]);
        Difference {
            worlds: count as u64,
            mean,
            ci95: half_width(variance, count),
            ci95_unpaired: half_width(of_candidate + of_baseline, count),
            smaller: pairs().filter(|(a, b)| a < b).count() as u64,
            greater: pairs().filter(|(a, b)| a > b).count() as u64,
            p_value: combined_p_value(p_value(mean, variance, count), &differences),
        }
    }

    /// Returns true if the difference is significant at the 5% level.
    #[must_use]
    pub fn is_significant(&self) -> bool {
        self.p_value < LEVEL
    }

    /// Recomputes the interval and p-value for Stein's two-stage stopping rule. Uses the variance of the first stage or
    /// of all differences, whichever is larger. The first stage's variance alone makes the interval too narrow for
    /// skewed differences.
    #[must_use]
    pub fn stopped(self, differences: &[f64], first_stage: usize) -> Difference {
        let (stage, worlds) = (&differences[..first_stage.min(differences.len())], differences.len() as u64);
        let std_dev = |sample: &[f64]| libm::sqrt(mean_variance(sample).1);
        let (first, all) = (std_dev(stage), std_dev(differences));
        let scale = if first > 0.0 && all > first { all / first } else { 1.0 };
        let p_value = combined_p_value(stein_p_value(stage, self.mean / scale, worlds), differences);
        Difference { ci95: scale * stein_half_width(stage, worlds), p_value, ..self }
    }
}

/// Significance level: two candidates differ if the p-value is below this.
pub const LEVEL: f64 = 0.05;

/// If all nonzero differences have the same sign, returns the exact sign test's p-value. Otherwise returns the larger
/// of `p_value` and the sign-flip test's p-value, or just `p_value` if that test does not apply.
fn combined_p_value(p_value: f64, differences: &[f64]) -> f64 {
    let (up, down) = permutation_test::count(differences);
    if up.min(down) == 0 && up + down > 0 {
        return permutation_test::sign_test(up, down);
    }
    permutation_test::p_value(differences).map_or(p_value, |signs| signs.max(p_value))
}

fn p_value(mean: f64, variance: f64, count: usize) -> f64 {
    if count < 2 || mean == 0.0 {
        return 1.0;
    }
    if variance == 0.0 {
        return 0.0;
    }
    let t = mean / libm::sqrt(variance / count as f64);
    2.0 * t_distribution::cdf(-t.abs(), (count - 1) as f64)
}

/// Applies Holm's step-down correction for multiple comparisons. Returns the adjusted p-values in input order.
#[must_use]
pub fn holm(p_values: &[f64]) -> Vec<f64> {
    let mut order: Vec<usize> = (0..p_values.len()).collect();
    order.sort_by(|a, b| p_values[*a].total_cmp(&p_values[*b]));
    let mut adjusted = vec![1.0; p_values.len()];
    let mut floor: f64 = 0.0;
    for (rank, &index) in order.iter().enumerate() {
        floor = floor.max((p_values[index] * (p_values.len() - rank) as f64).min(1.0));
        adjusted[index] = floor;
    }
    adjusted
}

/// Returns the number of runs that Stein's two-stage procedure (1945) needs for a half-width of at most `target`, but
/// no fewer than the first stage had. The first stage's variance determines both this number and the final interval, so
/// the interval keeps its 95% coverage although the number depends on the data.
#[must_use]
pub fn stein_sample_size(first_stage: &[f64], target: f64) -> u64 {
    let (_, variance) = mean_variance(first_stage);
    let count = first_stage.len();
    if count < 2 || target <= 0.0 {
        return count as u64;
    }
    let t = t_distribution::quantile(0.975, (count - 1) as f64);
    let needed = libm::ceil(t * t * variance / (target * target));
    (needed as u64).max(count as u64)
}

/// Returns the half-width of Stein's 95% interval for the given total number of runs.
#[must_use]
pub fn stein_half_width(first_stage: &[f64], worlds: u64) -> f64 {
    let (_, variance) = mean_variance(first_stage);
    if first_stage.len() < 2 || worlds == 0 {
        return 0.0;
    }
    t_distribution::quantile(0.975, (first_stage.len() - 1) as f64) * libm::sqrt(variance / worlds as f64)
}

/// Returns the two-sided p-value that matches Stein's interval: it is below 0.05 exactly when the interval excludes
/// zero.
#[must_use]
pub fn stein_p_value(first_stage: &[f64], mean: f64, worlds: u64) -> f64 {
    let (_, variance) = mean_variance(first_stage);
    if first_stage.len() < 2 || worlds == 0 || mean == 0.0 {
        return 1.0;
    }
    if variance == 0.0 {
        return 0.0;
    }
    let t = mean / libm::sqrt(variance / worlds as f64);
    2.0 * t_distribution::cdf(-t.abs(), (first_stage.len() - 1) as f64)
}

#[cfg(test)]
mod tests {
    use sim_core::{Distribution, Rng, SimDuration};

    use super::{Difference, holm, stein_half_width, stein_sample_size};
    use crate::stats::mean_variance;

    fn samples(rng: &mut Rng, count: usize, mean_ms: u64) -> Vec<f64> {
        let skewed = Distribution::Exponential { mean: SimDuration::ms(mean_ms) };
        (0..count).map(|_| skewed.sample(rng).as_ms_f64()).collect()
    }

    #[test]
    fn what_both_suffer_alike_cancels() {
        let mut rng = Rng::from_key(1);
        let shared = samples(&mut rng, 200, 100);
        let better: Vec<f64> =
            shared.iter().zip(samples(&mut rng, 200, 1)).map(|(s, sample)| s - 5.0 + sample).collect();
        let difference = Difference::of(&better, &shared);
        assert!(difference.is_significant() && (difference.mean + 4.0).abs() < 0.5, "{difference:?}");
        assert!(difference.ci95 * 20.0 < difference.ci95_unpaired, "{difference:?}");
        assert!(difference.p_value < 1e-6 && difference.smaller > 190);
        assert!(!Difference::of(&shared, &shared).is_significant());
    }

    /// Runs 1,000 comparisons of skewed samples whose true difference is 10. The confidence interval must have its
    /// stated coverage, both with a fixed number of runs and with the stopping rule. Equal policies must rarely be
    /// reported as different.
    #[test]
    fn intervals_cover_as_often_as_they_say() {
        let mut rng = Rng::from_key(77);
        let (mut fixed, mut stopped, mut false_alarms) = (0, 0, 0);
        for _ in 0..1_000 {
            let (a, b) = (samples(&mut rng, 400, 30), samples(&mut rng, 400, 20));
            let difference = Difference::of(&a[..60], &b[..60]);
            fixed += i32::from((difference.mean - 10.0).abs() <= difference.ci95);
            let differences: Vec<f64> = a.iter().zip(&b).map(|(a, b)| a - b).collect();
            let worlds = stein_sample_size(&differences[..40], 5.0).min(400);
            let (mean, _) = mean_variance(&differences[..worlds as usize]);
            stopped += i32::from((mean - 10.0).abs() <= stein_half_width(&differences[..40], worlds));
            let same = samples(&mut rng, 60, 20);
            false_alarms += i32::from(Difference::of(&same, &b[..60]).is_significant());
        }
        assert!((930..=970).contains(&fixed), "{fixed}");
        assert!((930..=970).contains(&stopped), "{stopped}");
        // The limit is 5% of 1,000, plus two standard errors.
        assert!(false_alarms <= 63, "{false_alarms}");
    }

    #[test]
    fn who_wins_in_every_world_is_different_however_much_that_varies() {
        let mut differences = vec![1.0; 19];
        differences.push(1_000.0);
        let won = Difference::of(&differences, &[0.0; 20]);
        assert!(won.is_significant() && won.mean < won.ci95, "{won:?}");
        // One loss as large as all gains together makes the means indistinguishable.
        differences[19] = -19.0;
        assert!(!Difference::of(&differences, &[0.0; 20]).is_significant());
        assert!(!Difference::of(&[1.0; 5], &[0.0; 5]).is_significant(), "five heads in a row can be chance");
    }

    #[test]
    fn many_candidates_are_adjusted() {
        assert_eq!(holm(&[0.01, 0.04, 0.03]), [0.03, 0.06, 0.06]);
        assert_eq!(holm(&[0.9, 0.5]), [1.0, 1.0]);
    }
}
