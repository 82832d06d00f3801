//! Finds the highest step of a ladder of rates that passes, and the interval of the median of several such searches.

use checks::__private::{LEVEL, sign_test};

/// The ratio of neighbouring rates.
pub(super) const STEP: f64 = 1.02;
/// The longest stride of a search: it doubles the rate.
const STRIDE_MAX: i32 = 35;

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
    /// It fails, and a queue grows.
    Overloads,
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
    let (mut low, mut high, mut above) = if first == Trial::Passes {
        (guess, top + 1, Trial::Undecided)
    } else if guess > light && trial(light)? == Trial::Passes {
        (light, guess, first)
    } else if guess > light + 1 && trial(light.midpoint(guess))? == Trial::Passes {
        // A light load has few operations, so it can miss the objective by chance.
        (light.midpoint(guess), guess, first)
    } else {
        return Ok(None);
    };
    let mut stride = 1;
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

#[cfg(test)]
mod tests {
    use super::{STRIDE_MAX, Trial, highest, median_interval};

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

    /// By the binomial distribution, the 2nd to the 9th of 10 values, the 6th to the 15th of 20.
    #[test]
    fn the_interval_of_a_median_covers_95_percent() {
        assert_eq!([1, 6, 10, 20].map(median_interval), [(0, 0), (0, 5), (1, 8), (5, 14)]);
    }
}
