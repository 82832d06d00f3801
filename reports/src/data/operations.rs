//! Counts client operations in time bins: by invocation for timeline strips, by completion for rate charts.
//!
//! An operation with no meaningful completion time (it never completed, or the end of the run cut it off) counts at its
//! invocation. Operations still in flight at the end are not counted.

use checks::metric::availability::in_flight::InFlight;
use sim_core::records::Record;
use sim_core::{Entry, Time};

use crate::data::lanes::{completion_time, outcome_kind};

/// Operation counts in equal-width time bins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bins {
    /// Bin width in nanoseconds; at least 1.
    pub width_ns: u64,
    /// Counts of `[ok, failed, unknown]` for each bin.
    pub counts: Vec<[u64; 3]>,
}

impl Bins {
    /// Bins operations by completion time. Picks a round bin width (1, 2 or 5 times a power of ten) that gives at most
    /// `max_bins` bins.
    #[must_use]
    pub fn by_completion(record: &Record, end_ns: u64, max_bins: usize) -> Bins {
        let rough = end_ns.div_ceil(max_bins.max(1) as u64).max(1);
        let mut power = 1;
        while power <= rough / 10 {
            power *= 10;
        }
        let width_ns = [1, 2, 5, 10].iter().map(|f| f * power).find(|w| *w >= rough).unwrap_or(rough);
        Bins::of(record, end_ns, width_ns, completion_time)
    }

    /// Bins operations by invocation time into `many` bins.
    #[must_use]
    pub fn by_invocation(record: &Record, end_ns: u64, many: usize) -> Bins {
        Bins::of(record, end_ns, end_ns.div_ceil(many.max(1) as u64).max(1), |entry| entry.invoked)
    }

    fn of(record: &Record, end_ns: u64, width_ns: u64, at: impl Fn(&Entry) -> Time) -> Bins {
        let many = end_ns.div_ceil(width_ns).max(1) as usize;
        let mut counts = vec![[0; 3]; many];
        for entry in InFlight::of(record).others(record) {
            let bin = (at(entry).0 / width_ns).min(many as u64 - 1) as usize;
            counts[bin][outcome_kind(entry) as usize] += 1;
        }
        Bins { width_ns, counts }
    }

    /// Returns the largest count of the given outcome in any bin.
    #[must_use]
    pub fn greatest(&self, end: crate::draw::style::OutcomeKind) -> u64 {
        self.counts.iter().map(|bin| bin[end as usize]).max().unwrap_or(0)
    }

    /// Converts a bin's count to a rate per second.
    #[must_use]
    pub fn per_second(&self, count: u64) -> f64 {
        count as f64 * 1e9 / self.width_ns as f64
    }
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;

    use super::Bins;

    #[test]
    fn stretches_are_round_and_cover_the_run() {
        for end_ns in [1, 7, 999, 5_000_000, 30_000_000_000, 600_000_000_001, u64::MAX / 4] {
            let bins = Bins::by_completion(&Record::default(), end_ns, 120);
            assert!(bins.counts.len() <= 120, "{end_ns}");
            assert!(bins.width_ns * bins.counts.len() as u64 >= end_ns, "{end_ns}");
        }
        assert_eq!(Bins::by_completion(&Record::default(), 30_000_000_000, 120).width_ns, 500_000_000);
    }
}
