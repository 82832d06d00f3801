//! The workloads Q and storm as a hand-written event loop. It simulates each arrival, timeout and end of work, and
//! computes the same answers as the simulators.

use std::collections::VecDeque;
use std::time::Instant;

use crate::bare::queues::Queue;
use crate::jobs::{ARRIVAL_RATE, Answers, DRAIN_NS, Job, Sample, WORK_MEAN_NS};
use crate::random::Random;
use crate::worker::{Measured, cpu_s};

// An event is a kind in its low two bits, and the index of an attempt in the others.
const ARRIVAL: u32 = 0;
const WORK_ENDS: u32 = 1;
const TIMEOUT: u32 = 2;

#[derive(Clone, Copy, Debug)]
struct Attempt {
    request_start_ns: u64,
    /// 1 for the first attempt of a request.
    number: u32,
    /// Whether the user still waits for this attempt.
    is_awaited: bool,
}

#[derive(Debug)]
struct Service<Q> {
    job: Job,
    events: Q,
    random: Random,
    now: u64,
    idle_servers: u32,
    attempts: Vec<Attempt>,
    waiting: VecDeque<u32>,
    latencies_ns: Vec<u64>,
}

/// Measures `job` in user requests, with the seeds from `first_seed`.
#[must_use]
pub fn measure<Q: Queue>(job: Job, budget_s: f64, first_seed: u64) -> Measured {
    let (start, mut requests, mut sample) = (Instant::now(), 0, Sample::default());
    let cpu = cpu_s(start);
    while sample.runs == 0 || start.elapsed().as_secs_f64() < budget_s {
        let (count, means) = simulate::<Q>(job, first_seed + sample.runs);
        requests += count;
        sample.merge(Sample { runs: 1, means });
    }
    Measured { sample: Some(sample), ..Measured::new(requests, cpu_s(start) - cpu) }
}

/// Performs one run, and returns the number of user requests and the answers.
#[must_use]
pub fn simulate<Q: Queue>(job: Job, seed: u64) -> (u64, Answers) {
    // Either the servers' work or the timeouts are most of the pending events.
    let (pending, span_ns) = job.storm.map_or((job.servers as usize, WORK_MEAN_NS as u64), |storm| {
        (ARRIVAL_RATE as usize * storm.attempts as usize, storm.timeout_ns)
    });
    let mut service = Service {
        job,
        events: Q::tuned(pending, span_ns),
        // Mixing the seed keeps the streams of neighbouring seeds apart.
        random: Random(Random(seed).bits()),
        now: 0,
        idle_servers: job.servers,
        attempts: Vec::new(),
        waiting: VecDeque::new(),
        latencies_ns: Vec::new(),
    };
    let mut requests = 0;
    service.schedule_arrival();
    while let Some((now, event)) = service.events.pop(job.duration_ns + DRAIN_NS) {
        service.now = now;
        match event & 3 {
            ARRIVAL => {
                requests += 1;
                service.send(now, 1);
                service.schedule_arrival();
            }
            WORK_ENDS => service.end_work(event >> 2),
            _ => service.time_out(event >> 2),
        }
    }
    let latencies = &mut service.latencies_ns;
    let successes = latencies.len();
    let mean_ns = latencies.iter().sum::<u64>() as f64 / successes as f64;
    let (_, p99_ns, _) = latencies.select_nth_unstable((successes * 99).div_ceil(100) - 1);
    (requests, [mean_ns / 1e6, *p99_ns as f64 / 1e6, successes as f64 / requests as f64])
}

impl<Q: Queue> Service<Q> {
    fn schedule_arrival(&mut self) {
        let at = self.now + self.random.exponential_ns(1e9 / ARRIVAL_RATE);
        if at < self.job.duration_ns {
            self.events.push((at, ARRIVAL));
        }
    }

    fn send(&mut self, request_start_ns: u64, number: u32) {
        let index = self.attempts.len() as u32;
        self.attempts.push(Attempt { request_start_ns, number, is_awaited: true });
        if let Some(storm) = self.job.storm {
            self.events.push((self.now + storm.timeout_ns, index << 2 | TIMEOUT));
        }
        if self.idle_servers > 0 {
            self.idle_servers -= 1;
            self.begin_work(index);
        } else {
            self.waiting.push_back(index);
        }
    }

    fn begin_work(&mut self, index: u32) {
        let slow =
            self.job.storm.filter(|storm| (storm.slow_from_ns..storm.slow_until_ns).contains(&self.now));
        let work_ns = self.random.exponential_ns(WORK_MEAN_NS * slow.map_or(1.0, |storm| storm.slow_factor));
        self.events.push((self.now + work_ns, index << 2 | WORK_ENDS));
    }

    fn end_work(&mut self, index: u32) {
        let attempt = &mut self.attempts[index as usize];
        if std::mem::take(&mut attempt.is_awaited) {
            self.latencies_ns.push(self.now - attempt.request_start_ns);
        }
        match self.waiting.pop_front() {
            Some(next) => self.begin_work(next),
            None => self.idle_servers += 1,
        }
    }

    fn time_out(&mut self, index: u32) {
        let attempt = &mut self.attempts[index as usize];
        let may_retry = self.job.storm.is_some_and(|storm| attempt.number < storm.attempts);
        if std::mem::take(&mut attempt.is_awaited) && may_retry {
            let Attempt { request_start_ns, number, .. } = *attempt;
            self.send(request_start_ns, number + 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::simulate;
    use crate::bare::queues::{Calendar, Heap, Radix};
    use crate::jobs::{Job, Storm};

    #[test]
    fn every_queue_gives_the_same_run() {
        for workload in ["Q", "storm"] {
            let job = Job::of(workload, 10).expect("a job");
            let run = simulate::<Heap>(job, 1);
            assert_eq!((simulate::<Radix>(job, 1), simulate::<Calendar>(job, 1)), (run, run), "{workload}");
        }
    }

    #[test]
    fn the_retries_make_the_collapse_last() {
        let job = Job::of("storm", 10).expect("a job");
        let success = |attempts| {
            let storm = job.storm.map(|storm| Storm { attempts, ..storm });
            simulate::<Heap>(Job { duration_ns: 4 * job.duration_ns, storm, ..job }, 1).1[2]
        };
        assert!(success(3) < 0.1, "{}", success(3));
        assert!(success(1) > 0.8, "{}", success(1));
    }
}
