//! The course of latency and availability in one run of each candidate of a comparison.

use sim_core::Entry;
use sim_core::records::Record;

const WINDOWS_MAX: usize = 60;
/// The mean number of operations that a window needs.
const OPERATIONS_MIN: usize = 20;

/// One run. Each point is the middle of a window of time in nanoseconds, and the value of the operations that began in it.
#[derive(Clone, Debug)]
pub struct Course {
    pub label: String,
    pub(crate) availability: Vec<(f64, f64)>,
    /// The p99 of the operations that succeeded, in nanoseconds, if any did.
    pub(crate) latency: Vec<(f64, Option<f64>)>,
    pub(crate) faults: Vec<(u64, u64)>,
    pub(crate) end: u64,
}

/// The runs of all candidates with one seed.
#[derive(Clone, Debug)]
pub struct Courses {
    pub title: String,
    pub runs: Vec<Course>,
}

impl Course {
    /// Returns `None` if the run has no operations.
    #[must_use]
    pub fn of(label: &str, record: &Record) -> Option<Course> {
        // An operation that the end of the run cut off has not failed.
        let entries: Vec<&Entry> = record
            .history
            .entries
            .iter()
            .filter(|entry| !checks::metric::availability::in_flight::is_open(entry))
            .collect();
        let end = record.history.entries.iter().map(|entry| entry.invoked.0).max()? + 1;
        let count = (entries.len() / OPERATIONS_MIN).clamp(1, WINDOWS_MAX);
        let width = end.div_ceil(count as u64);
        let mut windows: Vec<(usize, Vec<u64>)> = vec![(0, Vec::new()); count];
        for entry in entries {
            let (all, times) = &mut windows[(entry.invoked.0 / width) as usize];
            *all += 1;
            times.extend(entry.is_ok().then(|| entry.completed.0 - entry.invoked.0));
        }
        let faults = record
            .faults
            .iter()
            .map(|fault| (fault.at.0.min(end), fault.until.unwrap_or(fault.at).0.min(end)))
            .collect();
        let mut course =
            Course { label: label.into(), availability: Vec::new(), latency: Vec::new(), faults, end };
        for (index, (all, mut times)) in windows.into_iter().enumerate().filter(|(_, (all, _))| *all > 0) {
            let at = (index as f64 + 0.5) * width as f64;
            times.sort_unstable();
            course.availability.push((at, times.len() as f64 / all as f64));
            course.latency.push((
                at,
                times
                    .get((99 * times.len()).div_ceil(100).saturating_sub(1))
                    .map(|ns| (*ns).max(1_000) as f64),
            ));
        }
        Some(course)
    }
}
