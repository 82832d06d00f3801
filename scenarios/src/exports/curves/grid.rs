//! Divides a run into intervals, and reduces events and samples to one value per interval.

use checks::metric::services::window;
use sim_core::records::Record;
use sim_core::{SimDuration, Time};

use super::{Values, max};

/// Maximum number of intervals.
pub const INTERVALS_MAX: u64 = 100_000;
/// Maximum number of intervals with the default step, as in the chart of throughput.
const INTERVALS_DEFAULT: u64 = 150;

/// Returns the shortest round step that divides `length` into at most [`INTERVALS_MAX`] intervals.
#[must_use]
pub fn min_step(length: SimDuration) -> SimDuration {
    SimDuration(round_up(length.0.div_ceil(INTERVALS_MAX)))
}

/// Rounds up to 1, 2 or 5 times a power of ten.
fn round_up(number: u64) -> u64 {
    let power = 10_u64.pow(number.max(1).ilog10());
    let mut round = [1, 2, 5, 10].into_iter().map(|factor| power.saturating_mul(factor));
    round.find(|round| *round >= number).unwrap_or(number)
}

/// Consecutive intervals of one length up to the end of a run. The last may be shorter.
pub(in crate::exports) struct Grid {
    from: Time,
    end: Time,
    step_ns: u64,
}

impl Grid {
    /// Creates a grid that starts at `from`. The default step is a whole number of the windows in which services report.
    pub(in crate::exports) fn new(
        record: &Record,
        from: Time,
        step: Option<SimDuration>,
        step_min: SimDuration,
    ) -> Grid {
        let length = record.ended.0.saturating_sub(from.0);
        let default = || {
            let round = round_up(length.div_ceil(INTERVALS_DEFAULT)).max(step_min.0);
            let window = window(record).unwrap_or(1);
            round.div_ceil(window).saturating_mul(window)
        };
        let step_ns =
            step.map_or_else(default, |step| step.0).max(step_min.0).max(length.div_ceil(INTERVALS_MAX));
        Grid { from, end: record.ended, step_ns }
    }

    pub(in crate::exports) fn count(&self) -> usize {
        self.end.0.saturating_sub(self.from.0).div_ceil(self.step_ns) as usize
    }

    /// Returns the time after a number of whole steps.
    pub(in crate::exports) fn after(&self, steps: usize) -> Time {
        Time(self.from.0.saturating_add(self.step_ns.saturating_mul(steps as u64)))
    }

    pub(in crate::exports) fn end_of(&self, index: usize) -> Time {
        self.after(index + 1).min(self.end)
    }

    /// Returns the interval of an event. An interval includes its start, and the last one also its end.
    fn index(&self, at: Time) -> Option<usize> {
        let index = at.0.checked_sub(self.from.0)? / self.step_ns;
        Some((index as usize).min(self.count().checked_sub(1)?))
    }

    /// Returns the values of the events in each interval.
    pub(in crate::exports) fn group<T>(&self, events: impl Iterator<Item = (Time, T)>) -> Vec<Vec<T>> {
        let mut groups: Vec<Vec<T>> = (0..self.count()).map(|_| Vec::new()).collect();
        for (at, value) in events {
            if let Some(index) = self.index(at) {
                groups[index].push(value);
            }
        }
        groups
    }

    /// Like `group`, for samples. A sample describes the time up to it, so an interval includes its end.
    pub(super) fn group_samples(&self, samples: impl Iterator<Item = (Time, f64)>) -> Vec<Vec<f64>> {
        self.group(samples.map(|(at, value)| (Time(at.0.saturating_sub(1)), value)))
    }

    /// Counts the events in each interval.
    pub(super) fn counts(&self, times: impl Iterator<Item = Time>) -> Vec<usize> {
        self.group(times.map(|at| (at, ()))).iter().map(Vec::len).collect()
    }

    /// Converts a count for each interval to a rate.
    pub(super) fn per_second(&self, counts: &[usize]) -> Values {
        let length = |index: usize| self.end_of(index).since(self.after(index)).0 as f64;
        counts.iter().enumerate().map(|(index, count)| Some(*count as f64 * 1e9 / length(index))).collect()
    }

    /// Returns the highest sample in each interval. An interval without a sample repeats the latest one before it.
    /// `samples` are in time order.
    pub(super) fn peaks(&self, samples: impl Iterator<Item = (Time, f64)> + Clone) -> Values {
        let mut latest =
            samples.clone().take_while(|(at, _)| *at <= self.from).last().map(|(_, value)| value);
        let peak = |values: &Vec<f64>| {
            latest = values.last().copied().or(latest);
            max(values).or(latest)
        };
        self.group_samples(samples).iter().map(peak).collect()
    }

    /// Returns `initial` plus the changes before the end of each interval.
    pub(super) fn levels(&self, initial: i64, changes: impl IntoIterator<Item = (Time, i64)>) -> Values {
        let (mut level, mut sums) = (initial, vec![0; self.count()]);
        for (at, change) in changes {
            match self.index(at) {
                Some(index) => sums[index] += change,
                None => level += change,
            }
        }
        let at_end = |sum: i64| {
            level += sum;
            Some(level as f64)
        };
        sums.into_iter().map(at_end).collect()
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{SimDuration, Time};

    use super::Grid;

    fn grid(from: u64, end: u64, step: Option<u64>) -> Grid {
        let mut record = Record::default();
        record.ended = Time(end);
        Grid::new(&record, Time(from), step.map(SimDuration), SimDuration(1))
    }

    #[test]
    fn the_default_step_is_round_and_covers_the_run() {
        assert_eq!(grid(0, 30_000, None).end_of(0), Time(200));
        for end in [1, 149, 151, 999_999, u64::MAX] {
            let grid = grid(0, end, None);
            assert!(grid.count() <= 150 && grid.end_of(grid.count() - 1) == Time(end), "{end}");
        }
        assert_eq!(grid(9, 5, None).counts([Time(9)].into_iter()).len(), 0);
    }

    #[test]
    fn events_samples_and_levels_keep_to_their_intervals() {
        let grid = grid(10, 35, Some(10));
        let counts = grid.counts([9, 10, 19, 20, 35].map(Time).into_iter());
        assert_eq!(grid.per_second(&counts), [2e8, 1e8, 2e8].map(Some));
        let samples = [(5, 7.0), (21, 9.0), (30, 2.0)].map(|(at, value)| (Time(at), value));
        assert_eq!(grid.peaks(samples.into_iter()), [7.0, 9.0, 2.0].map(Some));
        let changes = [(5, 1), (19, 1), (20, -2)].map(|(at, change)| (Time(at), change));
        assert_eq!(grid.levels(3, changes), [5.0, 3.0, 3.0].map(Some));
    }
}
