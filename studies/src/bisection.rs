//! Narrows down the values at which a system turns from good to bad, several thresholds at a time.

use crate::options::parameter::{Range, three_digits};

/// Two values on either side of a threshold. Either may be the greater one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Bracket {
    pub(super) good: f64,
    pub(super) bad: f64,
}

/// The share of its range below which a bracket at zero ends. It has no relative width.
const NEAR_ZERO: f64 = 1e-3;

impl Bracket {
    /// Returns the next value to try, or `None` if the ends are within `tolerance` of each other.
    fn middle(self, range: &Range, tolerance: f64) -> Option<f64> {
        let low = self.good.min(self.bad);
        let high = self.good.max(self.bad);
        let is_narrow = if low <= 0.0 && high >= 0.0 {
            high - low <= NEAR_ZERO * (range.high - range.low)
        } else {
            (high / low).max(low / high) <= 1.0 + tolerance
        };
        let raw = if range.log { libm::sqrt(low * high) } else { (low + high) / 2.0 };
        let middle = if range.whole { libm::round(raw) } else { three_digits(raw) };
        (!is_narrow && middle > low && middle < high).then_some(middle)
    }
}

/// A value to try for the bracket with this index.
pub(super) type Trial = (usize, f64);

/// Bisects all brackets, in rounds. `are_bad` runs the trials of a round. A trial without a result, as after an
/// interrupt, ends the search of its bracket.
pub(super) fn narrow<E>(
    brackets: &mut [Bracket],
    range: &Range,
    tolerance: f64,
    mut are_bad: impl FnMut(&[Trial]) -> Result<Vec<Option<bool>>, E>,
) -> Result<(), E> {
    let mut open: Vec<usize> = (0..brackets.len()).collect();
    loop {
        let trial = |index: usize| Some((index, brackets[index].middle(range, tolerance)?));
        let trials: Vec<Trial> = open.drain(..).filter_map(trial).collect();
        if trials.is_empty() {
            return Ok(());
        }
        for (is_bad, (index, value)) in are_bad(&trials)?.into_iter().zip(trials) {
            match is_bad {
                Some(true) => brackets[index].bad = value,
                Some(false) => brackets[index].good = value,
                None => continue,
            }
            open.push(index);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Bracket, Range, narrow};
    use crate::options::parameter::Unit;

    fn search(good: f64, bad: f64, whole: bool, is_bad: fn(f64) -> Option<bool>) -> [f64; 2] {
        let unit = Unit::Suffix(String::new());
        let range = Range { low: good.min(bad), high: good.max(bad), unit, whole, log: false, levels: 2 };
        let mut brackets = [Bracket { good, bad }];
        narrow::<()>(&mut brackets, &range, 0.05, |trials| {
            Ok(trials.iter().map(|(_, at)| is_bad(*at)).collect())
        })
        .expect("no trial has an error");
        [brackets[0].good, brackets[0].bad]
    }

    #[test]
    fn a_bracket_closes_on_its_threshold_from_either_side() {
        assert_eq!(search(0.0, 64.0, false, |value| Some(value > 20.5)), [20.0, 21.0]);
        assert_eq!(search(0.0, -64.0, false, |value| Some(value < -20.5)), [-20.0, -21.0]);
        assert_eq!(search(9.0, 1.0, true, |value| Some(value < 3.0)), [3.0, 2.0]);
    }

    #[test]
    fn a_search_ends_near_zero_and_without_a_result() {
        assert_eq!(search(0.0, 1024.0, false, |_| Some(true)), [0.0, 1.0]);
        assert_eq!(search(0.0, 64.0, false, |_| None), [0.0, 64.0]);
    }
}
