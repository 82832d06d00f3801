//! Finds the number of cores that requests share, if their own time grows with the number of requests at work.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use xxhash_rust::xxh3::xxh3_64;

use super::replay::{Evidence, Job, smallest};
use crate::statistics::peak_overlap;

/// The stretches of own time on each instance.
pub(super) struct Shared<'a> {
    instances: &'a [Vec<Job>],
    /// For each instance, its events in order, as (time, whether the stretch begins, its index).
    events: Vec<Vec<(i64, bool, u32)>>,
}

impl<'a> Shared<'a> {
    pub(super) fn new(instances: &'a [Vec<Job>]) -> Shared<'a> {
        let events = |jobs: &Vec<Job>| {
            let both = |(index, job): (u32, &Job)| [(job.arrival, true, index), (job.end, false, index)];
            let mut events: Vec<_> = (0..).zip(jobs).flat_map(both).collect();
            events.sort_unstable();
            events
        };
        Shared { instances, events: instances.iter().map(events).collect() }
    }

    /// Returns the number of cores under which work does not depend on the load, if there is one.
    pub(super) fn cores(&self) -> Option<u32> {
        let peak = |jobs: &Vec<Job>| peak_overlap(jobs.iter().map(|job| (job.arrival, job.end)));
        let cores =
            smallest(self.instances.iter().map(peak).max()?, |cores| !self.evidence(cores).overcorrects());
        let evidence = self.evidence(cores);
        // Independent arrivals find the cores busy as often as they are. Bursts, as from a fan-out, differ in their work.
        let found_busy = evidence.contended.count / (evidence.contended.count + evidence.free.count);
        let is_plausible = evidence.free.count >= 50.0 && found_busy <= 2.0 * self.busy_share(cores);
        (is_plausible && evidence.explains(8.0) && self.reproduces(cores)).then_some(cores)
    }

    /// Returns whether the recorded arrivals take as long as they did, if each gets the work of another. Slow periods and
    /// queues also tie times to the load, but fail this test.
    fn reproduces(&self, cores: u32) -> bool {
        let (mut works, mut recorded, mut simulated) = (Vec::new(), 0.0, 0.0);
        self.replay(cores, |job, _, work| {
            works.push(work as u64);
            recorded += (job.end - job.arrival) as f64;
        });
        let mut draws =
            (0u64..).map(|index| works[(xxh3_64(&index.to_le_bytes()) % works.len() as u64) as usize]);
        for events in &self.events {
            // Each stretch at work, as the value of `served` at which it ends.
            let mut ends: BinaryHeap<Reverse<u64>> = BinaryHeap::new();
            let (mut served, mut now) = (0.0, events.first().map_or(0, |event| event.0));
            for (arrival, ..) in events.iter().filter(|(_, begins, _)| *begins) {
                let mut left = (arrival - std::mem::replace(&mut now, *arrival)) as f64;
                while let Some(Reverse(end)) = ends.peek().filter(|_| left > 0.0) {
                    let slowdown = (ends.len() as f64 / f64::from(cores)).max(1.0);
                    let step = ((*end as f64 - served) * slowdown).clamp(0.0, left);
                    (served, simulated, left) =
                        (served + step / slowdown, simulated + step * ends.len() as f64, left - step);
                    if left > 0.0 {
                        ends.pop();
                    }
                }
                ends.extend(draws.next().map(|work| Reverse(served as u64 + work)));
            }
        }
        (simulated / recorded - 1.0).abs() < 0.12
    }

    /// Returns the share of the time in which all cores are busy.
    fn busy_share(&self, cores: u32) -> f64 {
        let (mut busy, mut total) = (0.0, 0.0_f64);
        for events in &self.events {
            let mut active = 0;
            for pair in events.windows(2) {
                active = if pair[0].1 { active + 1 } else { active - 1 };
                total += (pair[1].0 - pair[0].0) as f64;
                busy += if active >= cores { (pair[1].0 - pair[0].0) as f64 } else { 0.0 };
            }
        }
        busy / total.max(1.0)
    }

    fn evidence(&self, cores: u32) -> Evidence {
        let mut evidence = Evidence::default();
        self.replay(cores, |job, was_full, work| {
            if was_full {
                evidence.contended.add((job.end - job.arrival) as f64);
                evidence.corrected.add(work);
            } else {
                evidence.free.add((job.end - job.arrival) as f64);
                evidence.baseline.add(work);
            }
        });
        evidence
    }

    /// Passes each stretch to `visit`, with whether all cores were busy at its start, and with its CPU time.
    pub(super) fn replay(&self, cores: u32, mut visit: impl FnMut(&Job, bool, f64)) {
        for (jobs, events) in self.instances.iter().zip(&self.events) {
            // `served` is the CPU time of a stretch that has been at work since the beginning.
            let (mut served, mut active, mut before) = (0.0, 0u32, events.first().map_or(0, |event| event.0));
            let mut at_start = vec![(0.0, false); jobs.len()];
            for &(time, begins, index) in events {
                served += (time - before) as f64 * (f64::from(cores) / f64::from(active.max(cores)));
                before = time;
                if begins {
                    at_start[index as usize] = (served, active >= cores);
                    active += 1;
                } else {
                    let (earlier, was_full) = at_start[index as usize];
                    visit(&jobs[index as usize], was_full, served - earlier);
                    active -= 1;
                }
            }
        }
    }
}
