//! Finds the highest step of a ladder of rates that passes, and the interval of the median of several such searches.

use checks::stats::paired::LEVEL;
use checks::stats::permutation_test::sign_test;

/// The ratio of neighbouring rates.
pub(super) const STEP: f64 = 1.02;
/// The longest stride of a search: it doubles the rate.
const STRIDE_MAX: i32 = 35;
/// The distances below a failing guess that are tried before a light load.
const NEAR: [i32; 3] = [1, 3, 7];
/// If this many searches end within one step of each other, the median is within one more step.
pub(super) const FIRST_SEEDS: usize = 3;

pub(super) fn rate(step: i32) -> f64 {
    libm::pow(STEP, step.into())
}

/// Returns the highest step up to `rate`.
pub(super) fn step(rate: f64) -> i32 {
    libm::floor(libm::log(rate.max(1e-9)) / libm::log(STEP) + 1e-6) as i32
}

/// The result of a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trial {
    Passes,
    Fails,
    /// It ended at a limit of the run, or was not tried.
    Undecided,
}

/// The highest step that passes, and the result above it.
pub(super) type Reach = (i32, Trial);

/// Finds the highest step from `light` to `top` that passes, or `None` if no load does. Searches outwards from `guess`.
pub(super) fn highest<E>(
    [light, guess, top]: [i32; 3],
    trial: &mut dyn FnMut(i32) -> Result<Trial, E>,
) -> Result<Option<Reach>, E> {
    let guess = guess.max(light).min(top);
    let first = trial(guess)?;
    let (mut low, mut high, mut above) = (guess, top + 1, Trial::Undecided);
    let mut stride = 1;
    if first != Trial::Passes {
        (high, above) = (guess, first);
        let near = NEAR.map(|distance| guess - distance).into_iter().filter(|step| *step > light);
        // A light load has few operations, so it can miss the objective by chance.
        let mut lower = near.chain([light, light.midpoint(guess)]);
        loop {
            let Some(next) = lower.find(|step| *step < high) else { return Ok(None) };
            match trial(next)? {
                Trial::Passes => {
                    low = next;
                    break;
                }
                other if next > light => (high, above) = (next, other),
                _ => {}
            }
            stride *= 2;
        }
    }
    // Trials near a limit of the run are costly, and its exact place tells nothing about the system.
    while high - low > if above == Trial::Undecided && high <= top { STRIDE_MAX } else { 1 } {
        let distance = match above {
            Trial::Undecided if high > top => stride.min(top - low),
            Trial::Undecided => (high - low) / 2,
            _ => stride.min((high - low) / 2),
        };
        let next = if first == Trial::Passes { low + distance } else { high - distance };
        match trial(next)? {
            Trial::Passes => low = next,
            other => (high, above) = (next, other),
        }
        stride = (2 * stride).min(STRIDE_MAX);
    }
    Ok(Some((low, above)))
}

/// Returns the indexes, among `count` sorted values, of the median's 95% interval by the sign test. With fewer than six
/// values, they are the least and the greatest.
pub(super) fn median_interval(count: usize) -> (usize, usize) {
    let is_rare = |below: &usize| sign_test(*below as u64, (count - below) as u64) < LEVEL;
    let outside = (1..count / 2).take_while(is_rare).last().unwrap_or(0);
    (outside, count - 1 - outside)
}

/// Returns whether the first of `count` searches, which have ended at these steps, make the others needless. That spends
/// the part of the 5% that the interval from the least to the greatest leaves.
pub(super) fn is_settled(steps: &[Option<i32>], count: usize) -> bool {
    let is_near = |a: &Option<i32>, b: &Option<i32>| a.zip(*b).map_or(a == b, |(a, b)| (a - b).abs() <= 1);
    count > FIRST_SEEDS
        && median_interval(count).0 == 0
        && steps.iter().all(|a| steps.iter().all(|b| is_near(a, b)))
}

#[cfg(test)]
mod tests {
    use super::{FIRST_SEEDS, STRIDE_MAX, Trial, highest, is_settled, median_interval};

    #[test]
    fn a_search_finds_the_last_step_that_passes_from_any_guess() {
        for (limit, guess) in
            (-5..300).step_by(7).flat_map(|limit| (0..260).step_by(13).map(move |guess| (limit, guess)))
        {
            let search = |beyond| {
                highest([0, guess, 250], &mut |step| {
                    Ok::<_, ()>(if step <= limit { Trial::Passes } else { beyond })
                })
            };
            let expected = if limit < 250 { (limit, Trial::Fails) } else { (250, Trial::Undecided) };
            assert_eq!(search(Trial::Fails), Ok((limit >= 0).then_some(expected)), "{limit} from {guess}");
            if let Ok(Some((step, above))) = search(Trial::Undecided) {
                assert!((0..STRIDE_MAX).contains(&(expected.0 - step)) && above == Trial::Undecided);
            }
        }
    }

    /// Sums over all results of the first searches, whose thresholds are normal around the median.
    #[test]
    fn an_interval_covers_95_percent_although_seeds_are_saved() {
        for (deviation, median) in
            [0.3, 1.0, 2.0, 3.0, 5.0].into_iter().flat_map(|own| [(own, 0.0), (own, 0.5)])
        {
            let below = |step: i32| libm::erfc((median - f64::from(step)) / deviation / 2_f64.sqrt()) / 2.0;
            let mut misses = 0.0;
            for index in 0..41 * 41 * 41 {
                let steps: [i32; FIRST_SEEDS] = [1, 41, 41 * 41].map(|place| index / place % 41 - 20);
                let are_beyond = |side: i32, distance: i32| steps.iter().all(|step| side * step > distance);
                let miss = |(side, tail): (i32, f64)| match is_settled(&steps.map(Some), 6) {
                    true => f64::from(are_beyond(side, 1)),
                    false => f64::from(are_beyond(side, 0)) * tail * tail * tail,
                };
                let chance: f64 = steps.iter().map(|step| below(step + 1) - below(*step)).product();
                misses += chance * (miss((1, 1.0 - below(1))) + miss((-1, below(0))));
            }
            assert!(misses < 0.05, "{misses} with the deviation {deviation}");
        }
    }

    /// By the binomial distribution, the 2nd to the 9th of 10 values, the 6th to the 15th of 20.
    #[test]
    fn the_interval_of_a_median_covers_95_percent() {
        assert_eq!([1, 6, 10, 20].map(median_interval), [(0, 0), (0, 5), (1, 8), (5, 14)]);
    }
}
