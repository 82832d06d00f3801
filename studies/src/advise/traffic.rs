//! Client traffic for each candidate's load test and failure test.
//!
//! The load test uses the required request rates and has no failures. The failure test uses rates high enough to
//! measure an outage precisely, and low enough to simulate minutes. So neither the advice nor its running time depends
//! much on the required rates.

use sim_core::clients::ClientConfig;
use sim_core::clients::load::Arrivals;
use sim_core::clients::retry::RetryConfig;
use sim_core::clients::workload::{KeyDistribution, OperationKind};
use sim_core::policy::backoff::{Backoff, Jitter};
use sim_core::{Load, Rate, Routing, SimDuration, WorkloadConfig};

use super::candidates::START;
use super::requirements_file::Requirements;
use super::sites::Sites;

/// Maximum number of simulated keys. More keys would only make conflicts rarer.
pub(super) const KEYS_MAX: u64 = 100_000;
/// Maximum request rate of the failure test, in operations per second.
pub(super) const FAILURE_RATE_MAX: f64 = 250.0;
/// Target number of reads, and of writes, for estimating a 99th percentile.
const SAMPLES: f64 = 500.0;
/// Target number of operations for one load test.
const OPERATIONS_ENOUGH: f64 = 10_000.0;
/// Operation budget for all load tests of one candidate. Fewer seeds run if it would be exceeded.
const OPERATIONS_MAX: f64 = 250_000.0;

/// The combined request rates of all clients, and the number of keys.
#[derive(Clone, Copy, Debug)]
pub(super) struct Traffic {
    /// Reads per second.
    reads: f64,
    /// Writes per second.
    pub(super) writes: f64,
    keys: u64,
}

/// The traffic and timing of a load test.
#[derive(Clone, Copy, Debug)]
pub(super) struct LoadTest {
    pub(super) traffic: Traffic,
    /// Initial period in which clients discover their nodes. Its operations are not measured.
    pub(super) warm_up: SimDuration,
    /// Length of the measured period.
    pub(super) window: SimDuration,
}

impl LoadTest {
    /// Plans the load test. If reads or writes are too rare to estimate a percentile, raises their rate, but only as
    /// far as the extra load stays negligible.
    pub(super) fn of(requirements: &Requirements) -> LoadTest {
        let (stated, rtt) = (Traffic::stated(requirements), Sites::of(requirements).rtt_max());
        let idle_window = (SAMPLES * 100.0 * requirements.service_time.as_secs_f64()).clamp(20.0, 600.0);
        let window = SimDuration::from_secs_f64((OPERATIONS_ENOUGH / stated.total()).min(idle_window));
        let window = window.max(SimDuration::ms(250)).max(rtt.times(4.0));
        let negligible = (SAMPLES / idle_window).max(stated.total() / 200.0);
        let traffic = stated.at_least((SAMPLES / window.as_secs_f64()).min(negligible));
        LoadTest { traffic, warm_up: window.times(0.1).max(rtt.times(4.0)), window }
    }

    /// Returns the maximum number of seeds worth running. A long run already has as many operations as many short ones.
    pub(super) fn seeds_max(&self) -> u64 {
        let operations = self.traffic.total() * (self.warm_up + self.window).as_secs_f64();
        if operations < 2.0 * OPERATIONS_ENOUGH {
            u64::MAX
        } else {
            (OPERATIONS_MAX / operations).ceil() as u64
        }
    }
}

impl Traffic {
    /// Returns the traffic that the requirements specify.
    pub(super) fn stated(requirements: &Requirements) -> Traffic {
        let Requirements { reads, writes, keys, .. } = requirements;
        Traffic { reads: reads.get(), writes: writes.get(), keys: KEYS_MAX.min(*keys) }
    }

    /// Returns the traffic of the failure test. It uses many keys, because a later write to the same key hides a lost
    /// write.
    pub(super) fn during_failures(requirements: &Requirements) -> Traffic {
        let stated = Traffic::stated(requirements);
        let share = (FAILURE_RATE_MAX / stated.total()).min(1.0);
        let of_a_client = if requirements.downtime < SimDuration::secs(5) { 25.0 } else { 10.0 };
        Traffic { reads: stated.reads * share, writes: stated.writes * share, keys: KEYS_MAX }
            .at_least(of_a_client * f64::from(Sites::of(requirements).clients()))
    }

    fn at_least(self, rate: f64) -> Traffic {
        Traffic { reads: self.reads.max(rate), writes: self.writes.max(rate), ..self }
    }

    /// Returns the total operations per second.
    pub(super) fn total(self) -> f64 {
        self.reads + self.writes
    }

    /// Returns the load on the nodes, in read equivalents per second. A write counts as three reads, because of its
    /// replication messages.
    pub(super) fn weight(self) -> f64 {
        self.reads + 3.0 * self.writes
    }

    /// Returns client configurations that share the traffic equally.
    pub(super) fn clients(self, requirements: &Requirements) -> Vec<ClientConfig> {
        let sites = Sites::of(requirements);
        let count = sites.clients();
        let rate = Rate::per_second(self.total() / f64::from(count)).unwrap_or(requirements.reads);
        let mix = WorkloadConfig {
            key_distribution: KeyDistribution::Zipf(1.0),
            value_bytes: requirements.value_bytes,
            ..WorkloadConfig::new(
                vec![(OperationKind::Read, self.reads), (OperationKind::Write, self.writes)],
                self.keys,
            )
        };
        let backoff = Backoff::Exponential {
            base: SimDuration::ms(50),
            cap: SimDuration::secs(1),
            jitter: Jitter::Full,
            factor: None,
        };
        let retry = RetryConfig { backoff, ..RetryConfig::new(timeout(&sites), 4) };
        let load = Load::Open { rate, arrivals: Arrivals::default() };
        let mut all = ClientConfig::new(count, load, mix);
        all.routing = Routing::StickyLocal;
        all.retry = retry;
        all.start = START;
        if sites.topology().is_none() {
            return vec![all];
        }
        (0..count)
            .map(|slot| {
                let mut group = all.clone();
                group.count = 1;
                group.zone = Some(sites.zone(slot));
                group
            })
            .collect()
    }
}

/// Returns the clients' request timeout.
pub(super) fn timeout(sites: &Sites) -> SimDuration {
    sites.rtt_max().times(4.0).max(SimDuration::ms(500))
}
