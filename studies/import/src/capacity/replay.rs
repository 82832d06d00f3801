//! Finds the size of a pool by replaying recorded jobs through it.
//!
//! A size is right if it explains why jobs that found the pool full took longer: without their waits, they must look
//! like the other jobs. Feasibility alone is not enough, because jobs of equal length fit any size.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::statistics::{Moments, peak_overlap, sorted};

/// Fewest jobs that must have found the pool full.
const CONTENDED_MIN: f64 = 20.0;

/// One use of a pool. Its lead is the time from `arrival` to `bound`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Job {
    pub(super) arrival: i64,
    /// A time at which the job certainly had its slot.
    pub(super) bound: i64,
    pub(super) end: i64,
    /// A failed job may never have had a slot.
    pub(super) failed: bool,
    pub(super) request: u32,
    /// The call that the wait belongs to, if any.
    pub(super) call: u32,
}

/// The meaning of `Job::bound`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    /// The start is hidden, and work follows it. The queue must be first in, first out.
    Hidden,
    /// The bound is the start itself. The queue may have any order.
    Known,
}

/// The leads of the jobs that found the pool full, beside those of the others.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Evidence {
    pub(super) free: Moments,
    /// The leads of the free jobs after the correction. Only shared cores change them.
    pub(super) baseline: Moments,
    pub(super) contended: Moments,
    /// The leads of the contended jobs without their waits.
    pub(super) corrected: Moments,
    /// The same, only of the jobs that waited for most of their lead.
    handovers: Moments,
    /// Number of jobs that began before the pool had a slot for them.
    violations: f64,
}

impl Evidence {
    /// Returns the number of jobs that waited, the number of all jobs, and the mean wait in nanoseconds.
    pub(crate) fn waits(&self) -> (u64, u64, f64) {
        (self.contended.count as u64, (self.contended.count + self.free.count) as u64, self.excess())
    }

    /// Returns the mean time from the end of a job to the known start of the next, in which the slot is still busy.
    pub(super) fn handover(&self) -> i64 {
        self.handovers.mean().min(self.free.mean() / 2.0) as i64
    }

    fn excess(&self) -> f64 {
        self.contended.mean() - self.free.mean()
    }

    /// Returns whether the correction takes more from the contended jobs than they can have waited.
    pub(super) fn overcorrects(&self) -> bool {
        let slack = 3.0 * self.corrected.error_beside(&self.baseline) + 0.03 * self.baseline.mean();
        self.contended.count >= CONTENDED_MIN && self.corrected.mean() < self.baseline.mean() - slack
    }

    /// Returns whether contended jobs took longer by `sigmas` standard errors, and the waits explain most of that.
    pub(super) fn explains(&self, sigmas: f64) -> bool {
        let unexplained = self.corrected.mean() - self.baseline.mean();
        let noise = 2.0 * self.corrected.error_beside(&self.baseline);
        self.contended.count >= CONTENDED_MIN
            && self.excess() > (sigmas * self.contended.error_beside(&self.free)).max(0.05 * self.free.mean())
            && unexplained < (0.25 * self.excess()).max(noise.min(0.5 * self.excess()))
    }
}

/// The jobs of each instance of a service.
pub(super) struct Jobs {
    instances: Vec<Vec<Job>>,
    start: Start,
    /// For each job with a known start, the number of jobs that were in the pool or its queue when it arrived.
    occupied: Vec<Vec<u32>>,
    /// Mean time from `bound` to `end`.
    hold: f64,
}

impl Jobs {
    pub(super) fn new(mut instances: Vec<Vec<Job>>, start: Start) -> Jobs {
        let mut holds = Moments::default();
        for jobs in &mut instances {
            jobs.sort_by_key(|job| (if start == Start::Known { job.bound } else { job.arrival }, job.bound));
            jobs.iter().for_each(|job| holds.add((job.end - job.bound) as f64));
        }
        let occupied = |jobs: &Vec<Job>| {
            let (arrivals, ends) =
                (sorted(jobs.iter().map(|job| job.arrival)), sorted(jobs.iter().map(|job| job.end)));
            let started = |time: i64| arrivals.partition_point(|arrival| *arrival < time);
            let at = |time: i64| started(time).saturating_sub(ends.partition_point(|end| *end <= time));
            jobs.iter().map(|job| at(job.arrival) as u32).collect()
        };
        let occupied = instances.iter().filter(|_| start == Start::Known).map(occupied).collect();
        Jobs { instances, start, occupied, hold: holds.mean() }
    }

    /// Returns the size that explains the jobs' leads, if there is one.
    pub(super) fn size(&self) -> Option<(u32, Evidence)> {
        let peak = |jobs: &Vec<Job>| peak_overlap(jobs.iter().map(|job| (job.arrival, job.end)));
        let size = smallest(self.instances.iter().map(peak).max()?, |size| {
            let evidence = self.evidence(size);
            evidence.violations <= 0.02 * evidence.contended.count
                && !(self.start == Start::Hidden && evidence.overcorrects())
        });
        let evidence = self.evidence(size);
        // If jobs hardly work before their bound, all slots are past it at some time. Otherwise the limit lies further on.
        let is_reached = || evidence.free.mean() > 0.2 * self.hold || self.peak() >= size;
        // Any wait ends in the order of arrival, and so fits one slot. The time in that slot must be the usual work.
        let is_work = self.start == Start::Known
            || evidence.corrected.mean() <= 2.0 * evidence.free.mean() + 0.1 * self.hold;
        (evidence.explains(4.0)
            && evidence.contended.count >= 2.0 * f64::from(size)
            && is_work
            && is_reached())
        .then_some((size, evidence))
    }

    /// Returns the time by which a span may outlast its slot.
    fn tolerance(&self) -> i64 {
        ((self.hold * 0.02) as i64).min(2_000_000)
    }

    /// Returns the most jobs that were between their bound and their end at the same time.
    fn peak(&self) -> u32 {
        let held = |job: &Job| (job.bound, (job.end - self.tolerance()).max(job.bound + 1));
        let peak = |jobs: &Vec<Job>| peak_overlap(jobs.iter().filter(|job| job.end > job.bound).map(held));
        self.instances.iter().map(peak).max().unwrap_or(1)
    }

    /// Calls `record` for each job that waited, with its wait.
    pub(super) fn waits(&self, size: u32, mut record: impl FnMut(&Job, i64)) {
        // Work may precede a known start. The latest job that did not wait stands in for its length.
        let mut usual_lead = 0;
        self.replay(size, |job, wait| match (wait, self.start) {
            (Some(0), _) => usual_lead = job.bound - job.arrival,
            (Some(wait), Start::Hidden) => record(job, wait),
            (Some(_), Start::Known) => record(job, (job.bound - job.arrival - usual_lead).max(0)),
            (None, _) => {}
        });
    }

    fn evidence(&self, size: u32) -> Evidence {
        let mut evidence = Evidence::default();
        self.replay(size, |job, wait| {
            let lead = (job.bound - job.arrival) as f64;
            match wait {
                _ if job.failed => {}
                Some(0) => {
                    evidence.free.add(lead);
                    evidence.baseline.add(lead);
                }
                Some(wait) => {
                    evidence.contended.add(lead);
                    evidence.corrected.add(lead - wait as f64);
                    if wait as f64 > 0.75 * lead {
                        evidence.handovers.add(lead - wait as f64);
                    }
                }
                None => evidence.violations += 1.0,
            }
        });
        evidence
    }

    /// Passes each job to `visit` with its wait, or with `None` if the pool had no slot for it in time.
    fn replay(&self, size: u32, mut visit: impl FnMut(&Job, Option<i64>)) {
        let tolerance = self.tolerance();
        for (instance, jobs) in self.instances.iter().enumerate() {
            let mut ends: BinaryHeap<Reverse<i64>> = BinaryHeap::new();
            for (index, job) in jobs.iter().enumerate() {
                let is_full = ends.len() >= size as usize;
                let free_at =
                    ends.peek().filter(|_| is_full).map_or(job.arrival, |end| end.0.max(job.arrival));
                let wait = (free_at <= job.bound + tolerance).then(|| free_at.min(job.bound) - job.arrival);
                // A long lead meets a full pool by chance, so only the state at the arrival counts.
                let is_contended =
                    self.occupied.get(instance).map_or(wait != Some(0), |occupied| occupied[index] >= size);
                visit(job, wait.map(|wait| if is_contended { wait.max(1) } else { 0 }));
                if wait.is_some() || !job.failed {
                    if is_full {
                        ends.pop();
                    }
                    ends.push(Reverse(job.end));
                }
            }
        }
    }

    /// Returns the peak concurrency if it looks like a limit: many jobs start just as another leaves a full pool.
    pub(super) fn plateau(&self) -> Option<(u32, u64)> {
        let size = self.peak();
        let (mut handovers, mut near_misses) = (0u64, 0u64);
        for jobs in &self.instances {
            let mut ends: BinaryHeap<Reverse<i64>> = BinaryHeap::new();
            for job in jobs {
                if ends.len() >= size as usize {
                    let idle = ends.pop().map_or(0, |end| job.bound - end.0);
                    let window = (job.end - job.bound) / 20;
                    handovers += u64::from(idle <= window);
                    near_misses += u64::from(idle > window && idle <= 5 * window);
                }
                ends.push(Reverse(job.end));
            }
        }
        // Without a limit, the window of near misses would hold about four times as many jobs.
        (handovers >= 20 && handovers > 2 * near_misses).then_some((size, handovers))
    }
}

/// Returns the smallest number up to `max` that passes a test which all larger numbers pass too.
pub(super) fn smallest(max: u32, passes: impl Fn(u32) -> bool) -> u32 {
    let (mut low, mut high) = (1, max);
    while low < high {
        let middle = low.midpoint(high);
        if passes(middle) { high = middle } else { low = middle + 1 }
    }
    high
}
