//! The load of an autoscaled instance or pod, as it reports it to the autoscaler.

use std::hint::cold_path;

use sim_core::{Peer, SimDuration, Time};

use super::{Env, Server};
use crate::services::messages::{Load, Message};

/// Resource usage since the last load report.
#[derive(Default)]
pub(super) struct Meter {
    since: Time,
    at: Time,
    cores: u32,
    computing: u32,
    busy: u32,
    /// Busy cores integrated over time, in core-nanoseconds. It includes the time in which a quota throttles them.
    cores_ns: f64,
    workers_ns: f64,
    requests: u64,
    failures: u64,
    pub(super) turned_away: u64,
    /// Sum of the times of the requests.
    took: SimDuration,
}

impl Meter {
    pub(super) fn new(cores: u32) -> Meter {
        Meter { cores, ..Meter::default() }
    }

    /// Counts a finished request.
    pub(super) fn count(&mut self, is_ok: bool, took: SimDuration) {
        self.requests += 1;
        self.failures += u64::from(!is_ok);
        self.took = self.took.saturating_add(took);
    }

    /// Begins the interval of the next report.
    pub(super) fn begin(&mut self, now: Time) {
        (self.since, self.at) = (now, now);
    }

    #[inline(never)]
    fn advance(&mut self, now: Time) {
        let passed = now.since(self.at).0 as f64;
        self.cores_ns += passed * f64::from(self.computing.min(self.cores));
        self.workers_ns += passed * f64::from(self.busy);
        self.at = now;
    }
}

impl Server {
    /// Sends the load since the last report.
    pub(super) fn send_load(&mut self, scaler: Peer, life: u32, env: &mut Env<'_, '_>) {
        if let Some(load) = self.take_load(env) {
            env.ctx.send(scaler, Message::Report { life, load });
        }
    }

    /// Returns the load since the last report, and resets the meter.
    pub(super) fn take_load(&mut self, env: &Env<'_, '_>) -> Option<Load> {
        let (meter, now) = (&mut self.scaled.as_mut()?.meter, env.ctx.now());
        meter.advance(now);
        let granted_ns = self.workers.take_cpu_time(now);
        let cpu_ns = if env.spec.cpu_limit().is_some() { granted_ns } else { meter.cores_ns };
        let passed = (now.since(meter.since).0 as f64).max(1.0);
        let ppm = |used: f64, all: f64| (used / passed / all * 1e6 + 0.5) as u32;
        let served = self.pod.as_ref().map_or(0, |pod| pod.served);
        let memory_bytes = env.spec.memory.map_or(0, |memory| memory.used(self.jobs.live_count(), served).0);
        let memory_share =
            env.spec.memory_request().map_or(0.0, |request| memory_bytes as f64 / request.0 as f64);
        let load = Load {
            memory_bytes,
            memory_ppm: (memory_share * 1e6 + 0.5) as u32,
            cpu_ppm: ppm(cpu_ns, env.spec.cpu_request()),
            workers_ppm: ppm(meter.workers_ns, f64::from(env.spec.workers)),
            requests: (meter.requests as f64 * 1e3 / (passed / 1e9) + 0.5) as u64,
            queue: self.queue.len(),
            in_flight: self.jobs.request_count(),
            latency: SimDuration(std::mem::take(&mut meter.took).0 / meter.requests.max(1)),
            replies: meter.requests + meter.turned_away,
            failures: std::mem::take(&mut meter.failures) + std::mem::take(&mut meter.turned_away),
        };
        (meter.since, meter.cores_ns, meter.workers_ns, meter.requests) = (now, 0.0, 0.0, 0);
        Some(load)
    }

    /// Updates the CPU meter when a job starts or ends a step that uses the CPU.
    #[inline]
    pub(in crate::services) fn meter_cpu(&mut self, slot: u32, uses_cpu: bool, now: Time) {
        let Some(scaled) = &mut self.scaled else { return };
        cold_path();
        let job = self.jobs.get_mut(slot);
        if std::mem::replace(&mut job.on_cpu, uses_cpu) != uses_cpu {
            scaled.meter.advance(now);
            scaled.meter.computing =
                scaled.meter.computing.saturating_add_signed(if uses_cpu { 1 } else { -1 });
        }
    }

    /// Updates the meter with the current number of busy workers.
    #[inline]
    pub(super) fn meter_busy(&mut self, now: Time) {
        if let Some(scaled) = &mut self.scaled {
            scaled.meter.advance(now);
            scaled.meter.busy = self.workers.busy();
        }
    }
}
