//! The workloads that are a user's whole job: Q, a queue with several servers, and storm, a retry storm. Each engine
//! computes the same three answers, and [`agreement`] compares them.

pub mod agreement;

use serde::{Deserialize, Serialize};

/// Mean requests per second. The gaps are exponential.
pub const ARRIVAL_RATE: f64 = 200.0;
/// Mean of the exponential service time.
pub const WORK_MEAN_NS: f64 = 40e6;
/// Time after the last arrival in which requests may end.
pub const DRAIN_NS: u64 = 4 * SECOND_NS;

const SECOND_NS: u64 = 1_000_000_000;

/// The names of the answers, which are also the names of Squall's metrics. The latencies are those of successful
/// requests, and `availability` is their share of all requests.
pub const ANSWERS: [&str; 3] = ["latency_ms_mean", "latency_ms_p99", "availability"];

/// A value for each of [`ANSWERS`].
pub type Answers = [f64; 3];

/// Users call a service whose servers share one queue. The files in `scenarios/` have the same numbers.
#[derive(Clone, Copy, Debug)]
pub struct Job {
    pub servers: u32,
    /// The time in which requests arrive.
    pub duration_ns: u64,
    pub storm: Option<Storm>,
}

/// Timeouts, retries and a slow period. An attempt that times out stays in the queue, and its work is wasted.
#[derive(Clone, Copy, Debug)]
pub struct Storm {
    pub timeout_ns: u64,
    pub attempts: u32,
    pub slow_from_ns: u64,
    pub slow_until_ns: u64,
    pub slow_factor: f64,
}

/// The answers of one engine, as means over its runs.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct Sample {
    pub runs: u64,
    pub means: Answers,
}

impl Job {
    /// Returns the job of a workload, or `None` if the workload is not Q or storm.
    #[must_use]
    pub fn of(workload: &str, servers: u32) -> Option<Job> {
        let storm = Storm {
            timeout_ns: SECOND_NS,
            attempts: 3,
            slow_from_ns: 10 * SECOND_NS,
            slow_until_ns: 15 * SECOND_NS,
            slow_factor: 5.0,
        };
        match workload {
            "Q" => Some(Job { servers, duration_ns: 120 * SECOND_NS, storm: None }),
            "storm" => Some(Job { servers, duration_ns: 30 * SECOND_NS, storm: Some(storm) }),
            _ => None,
        }
    }

    /// Returns the exact answers of the M/M/c queue in its steady state, or `None` for a storm.
    #[must_use]
    pub fn erlang_c(&self) -> Option<Answers> {
        if self.storm.is_some() {
            return None;
        }
        let (servers, service_rate) = (f64::from(self.servers), 1e9 / WORK_MEAN_NS);
        let offered = ARRIVAL_RATE / service_rate;
        let erlang_b = (1..=self.servers).fold(1.0, |b, n| offered * b / (f64::from(n) + offered * b));
        let waits = servers * erlang_b / (servers - offered * (1.0 - erlang_b));
        // A request that waits does so for an exponential time with this rate.
        let wait_rate = servers * service_rate - ARRIVAL_RATE;
        let share_above = |seconds: f64| {
            let (work, wait) = (libm::exp(-service_rate * seconds), libm::exp(-wait_rate * seconds));
            let both = (wait_rate * work - service_rate * wait) / (wait_rate - service_rate);
            (1.0 - waits) * work + waits * both
        };
        let (mut low, mut high) = (0.0, 100.0);
        while high - low > 1e-9 {
            let middle = f64::midpoint(low, high);
            if share_above(middle) > 0.01 { low = middle } else { high = middle }
        }
        Some([(waits / wait_rate + 1.0 / service_rate) * 1e3, high * 1e3, 1.0])
    }
}

impl Sample {
    /// Adds the runs of `other`.
    pub fn merge(&mut self, other: Sample) {
        self.runs += other.runs;
        for (mean, added) in self.means.iter_mut().zip(other.means) {
            *mean += (added - *mean) * other.runs as f64 / self.runs as f64;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Job, Sample};

    #[test]
    fn ten_servers_at_eight_erlangs_make_two_of_five_requests_wait() {
        // Tables of Erlang C give 0.4092, and such a request waits for 20 ms on average.
        let [mean, ..] = Job::of("Q", 10).and_then(|job| job.erlang_c()).expect("a queue");
        assert!((mean - (40.0 + 0.4092 * 20.0)).abs() < 0.001, "{mean}");
    }

    #[test]
    fn samples_are_weighted_by_their_runs() {
        let mut sample = Sample::default();
        sample.merge(Sample { runs: 1, means: [8.0, 0.0, 1.0] });
        sample.merge(Sample { runs: 3, means: [4.0, 4.0, 1.0] });
        assert_eq!((sample.runs, sample.means), (4, [5.0, 3.0, 1.0]));
    }
}
