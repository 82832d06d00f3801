//! Per-window metrics of a service node: RED (rate, errors, duration) for its requests, USE (utilisation, saturation)
//! for its workers, and traffic on its edges.
//!
//! Readers of the run's record rely on these names: `requests`, `errors`, `latency p50 us`, `latency p99 us`,
//! `utilisation %`, `queue`, `turned away` (rejected), `taken back` (cancelled). For the edge from `a` to `b`, the name
//! is `calls`, `attempts`, `failures`, `lesser` (degraded), `breaker` or `hosts open`, followed by `a→b`.

use sim_core::{SimDuration, Time};

/// Receives the name and the value of each sample of a window.
pub(in crate::services) type Emit<'a> = &'a mut dyn FnMut(&'static str, i64);

/// Request metrics (rate, errors, duration) of an instance in the current window.
#[derive(Clone, Debug, Default)]
pub(in crate::services) struct RequestMetrics {
    pub(in crate::services) requests: u64,
    pub(in crate::services) errors: u64,
    pub(in crate::services) rejected: u64,
    /// Requests cancelled by their caller or by a tied copy that started first. They count as neither successes nor
    /// failures.
    pub(in crate::services) cancelled: u64,
    /// Whether metrics are disabled. If so, latencies are not stored.
    pub(in crate::services) silent: bool,
    latencies_us: Vec<u64>,
    /// Errors and rejections in earlier windows.
    earlier_errors: u64,
}

impl RequestMetrics {
    #[inline]
    pub(in crate::services) fn ended(&mut self, ok: bool, took: SimDuration) {
        self.requests += 1;
        self.errors += u64::from(!ok);
        if self.silent {
            return;
        }
        self.latencies_us.push(took.0 / 1_000);
    }

    /// Returns whether no request has ended in the current window.
    pub(in crate::services) fn is_empty(&self) -> bool {
        self.requests + self.rejected + self.cancelled == 0
    }

    /// Returns the number of requests that failed or were rejected in any window.
    pub(in crate::services) fn errors_since_boot(&self) -> u64 {
        self.earlier_errors + self.errors + self.rejected
    }

    /// Emits the window's metrics and resets the counters.
    pub(in crate::services) fn emit(&mut self, mut measure: impl FnMut(&'static str, i64)) {
        measure("requests", self.requests as i64);
        measure("errors", self.errors as i64);
        if self.rejected > 0 {
            measure("turned away", self.rejected as i64);
        }
        if self.cancelled > 0 {
            measure("taken back", self.cancelled as i64);
        }
        if !self.latencies_us.is_empty() {
            // Nearest-rank percentile: p99 of 100 samples is the 99th, not the last.
            let mut at = |percent: usize| {
                let rank = (self.latencies_us.len() * percent).div_ceil(100).max(1);
                i64::try_from(*self.latencies_us.select_nth_unstable(rank - 1).1).unwrap_or(i64::MAX)
            };
            measure("latency p50 us", at(50));
            measure("latency p99 us", at(99));
        }
        self.earlier_errors = self.errors_since_boot();
        (self.requests, self.errors) = (0, 0);
        (self.rejected, self.cancelled) = (0, 0);
        self.latencies_us.clear();
    }
}

/// Worker metrics (utilisation, saturation) of an instance in the current window.
#[derive(Clone, Debug, Default)]
pub(in crate::services) struct WorkerMetrics {
    busy: u32,
    since: Time,
    last_report: Time,
    /// Busy time summed over all workers, in nanoseconds. `u128` fits a million workers over years.
    busy_ns: u128,
    queue_max: u32,
}

impl WorkerMetrics {
    /// Creates the metrics of an instance that starts at `now`.
    pub(in crate::services) fn new(now: Time) -> WorkerMetrics {
        WorkerMetrics { since: now, last_report: now, ..WorkerMetrics::default() }
    }
    /// Records that `workers` workers are busy from `now` on.
    #[inline]
    pub(in crate::services) fn busy(&mut self, workers: u32, now: Time) {
        self.busy_ns += u128::from(self.busy) * u128::from(now.since(self.since).0);
        (self.busy, self.since) = (workers, now);
    }
    /// Records the current queue length.
    #[inline]
    pub(in crate::services) fn record_queue(&mut self, waiting: u32) {
        self.queue_max = self.queue_max.max(waiting);
    }
    /// Emits the metrics since the previous report and resets them. If the process was paused, they cover more than one
    /// window.
    pub(in crate::services) fn emit(
        &mut self,
        workers: u32,
        waiting: u32,
        now: Time,
        mut measure: impl FnMut(&'static str, i64),
    ) {
        self.busy(self.busy, now);
        let whole = (f64::from(workers) * now.since(self.last_report).0 as f64).max(1.0);
        measure("utilisation %", (self.busy_ns as f64 * 100.0 / whole + 0.5) as i64);
        measure("queue", i64::from(self.queue_max));
        (self.busy_ns, self.queue_max, self.last_report) = (0, waiting, now);
    }
}

/// Call counts of an edge in the current window.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::services) struct EdgeCounters {
    pub(in crate::services) calls: u64,
    pub(in crate::services) attempts: u64,
    pub(in crate::services) failures: u64,
    /// Calls whose result the caller no longer needed before they had one.
    pub(in crate::services) abandoned: u64,
    /// Calls that got a degraded response from a fallback, here or downstream.
    pub(in crate::services) degraded: u64,
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use sim_core::{SimDuration, Time};

    use super::{RequestMetrics, WorkerMetrics};

    fn told(red: &mut RequestMetrics) -> BTreeMap<&'static str, i64> {
        let mut emitted = BTreeMap::new();
        red.emit(|name, value| {
            emitted.insert(name, value);
        });
        emitted
    }

    #[test]
    fn percentiles_are_nearest_ranks_of_whole_latencies() {
        let mut red = RequestMetrics::default();
        (1..=100).for_each(|ms| red.ended(true, SimDuration::ms(ms)));
        let found = told(&mut red);
        assert_eq!((found["latency p50 us"], found["latency p99 us"]), (50_000, 99_000));
        // Two hours do not fit into 32 bits of microseconds.
        red.ended(true, SimDuration::secs(7_200));
        assert_eq!(told(&mut red)["latency p50 us"], 7_200_000_000);
    }

    #[test]
    fn many_workers_over_years_have_a_utilisation() {
        let mut usage = WorkerMetrics::new(Time::ZERO);
        usage.busy(500_000, Time::ZERO);
        let mut emitted = Vec::new();
        let year = Time::ZERO + SimDuration::secs(365 * 86_400);
        usage.emit(1_000_000, 0, year, |name, value| emitted.push((name, value)));
        assert_eq!(emitted[0], ("utilisation %", 50));
    }
}
