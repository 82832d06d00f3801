//! Reusable failure detectors. A [`PeerMonitor`] tracks the heartbeats that one node receives from another.
//!
//! All detectors have the same interface: from the heartbeats so far, each computes the time at which it will suspect
//! the peer ([`PeerMonitor::deadline`]). A model arms a timer for that time and calls [`PeerMonitor::suspects`] when
//! the timer fires. [`crate::epidemic::detector_benchmark`] benchmarks the detectors.
//! [`crate::epidemic::gossip::plumtree`] uses them to drop failed neighbours, and [`crate::stores::quorum`] to avoid
//! failed replicas.

pub(crate) mod phi;
pub(crate) mod presets;

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration, Time};

use phi::{Intervals, Phi};
use presets::{Akka, Cassandra};

/// A failure detector and its settings.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Detector {
    /// Suspects a node after this much time without a heartbeat.
    Timeout(SimDuration),
    /// Phi accrual (Hayashibara et al., SRDS'04).
    Phi(Phi),
    /// Akka's phi accrual detector. `Akka()` uses the defaults of an Akka cluster.
    Akka(Akka),
    /// Cassandra's phi accrual detector. `Cassandra()` uses its defaults.
    Cassandra(Cassandra),
    /// NFD-S (Chen, Toueg & Aguilera, IEEE ToC 2002, §3), for synchronised clocks. Heartbeat i is sent at i times
    /// `interval`. The detector suspects a node if neither that heartbeat nor a later one has arrived `shift` after
    /// that time.
    NfdS {
        /// Interval between heartbeats.
        interval: SimDuration,
        /// Time to wait for a heartbeat after its scheduled send time (δ).
        shift: SimDuration,
    },
    /// NFD-E (Chen, Toueg & Aguilera, §6), for unsynchronised clocks. Estimates the next heartbeat's arrival time from
    /// earlier arrivals, and suspects the node `margin` after that time.
    NfdE {
        /// Interval between heartbeats.
        interval: SimDuration,
        /// Time to wait for a heartbeat after its expected arrival (α).
        margin: SimDuration,
        /// Number of recent heartbeats used to estimate the next arrival.
        window: u32,
    },
}

impl Detector {
    /// Validates the settings for heartbeats sent at the interval `heartbeats`.
    ///
    /// # Errors
    /// Returns the path of the first invalid field and the reason.
    pub fn validate(&self, heartbeats: SimDuration) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: String| Err(ConfigError::new(path, reason));
        match self {
            Detector::Timeout(SimDuration::ZERO) => fail("Timeout", "more than 0".into()),
            Detector::Phi(phi) => phi.validate().map_err(|error| error.within("Phi")),
            Detector::Akka(Akka { threshold: phi, .. })
            | Detector::Cassandra(Cassandra { phi_convict_threshold: phi, .. })
                if !(*phi > 0.0 && *phi <= 300.0) =>
            {
                let field = if matches!(self, Detector::Akka(_)) {
                    "Akka.threshold"
                } else {
                    "Cassandra.phi_convict_threshold"
                };
                fail(field, format!("above 0 and at most 300, found {phi}"))
            }
            Detector::Akka(Akka { max_sample_size: 0, .. }) => {
                fail("Akka.max_sample_size", "at least 1 gap".into())
            }
            Detector::Akka(Akka { heartbeat_interval, .. }) if *heartbeat_interval != heartbeats => fail(
                "Akka.heartbeat_interval",
                format!("heartbeats are sent every {heartbeats}; found {heartbeat_interval}"),
            ),
            Detector::Cassandra(Cassandra { fd_initial_value: SimDuration::ZERO, .. }) => {
                fail("Cassandra.fd_initial_value", "more than 0".into())
            }
            Detector::NfdS { interval, .. } if *interval != heartbeats => fail(
                "NfdS.interval",
                format!(
                    "heartbeats are sent every {heartbeats}, and the detector must know that; found {interval}"
                ),
            ),
            Detector::NfdE { interval, .. } if *interval != heartbeats => fail(
                "NfdE.interval",
                format!(
                    "heartbeats are sent every {heartbeats}, and the detector must know that; found {interval}"
                ),
            ),
            Detector::NfdE { window: 0, .. } => fail("NfdE.window", "at least 1 heartbeat".into()),
            _ => Ok(()),
        }
    }
}

/// A failure detector for one peer. All times are on the monitoring node's monotonic clock.
#[derive(Clone, Debug)]
pub struct PeerMonitor {
    /// Highest heartbeat number received. Numbers start at 1.
    latest: u64,
    /// Arrival time of the latest heartbeat, or the time at which monitoring began if none has arrived.
    at: Time,
    kind: Kind,
}

#[derive(Clone, Debug)]
enum Kind {
    Timeout(SimDuration),
    Phi(Box<Intervals>),
    NfdS {
        interval: SimDuration,
        shift: SimDuration,
    },
    /// `offsets` holds, for each heartbeat in the window, its arrival time minus (number × interval). An offset may be
    /// negative.
    NfdE {
        interval: SimDuration,
        margin: SimDuration,
        window: usize,
        offsets: VecDeque<i64>,
    },
}

impl PeerMonitor {
    /// Starts monitoring at `now`, initially trusting the peer. NFD-S treats all earlier heartbeats as received.
    #[must_use]
    pub fn new(detector: &Detector, now: Time) -> PeerMonitor {
        let mut latest = 0;
        let kind = match detector {
            Detector::Timeout(timeout) => Kind::Timeout(*timeout),
            Detector::Phi(phi) => Kind::Phi(Box::new(Intervals::new(phi))),
            Detector::Akka(akka) => Kind::Phi(Box::new(Intervals::akka(akka))),
            Detector::Cassandra(cassandra) => Kind::Phi(Box::new(Intervals::cassandra(cassandra))),
            Detector::NfdS { interval, shift } => {
                latest = now.0 / interval.0;
                Kind::NfdS { interval: *interval, shift: *shift }
            }
            Detector::NfdE { interval, margin, window } => Kind::NfdE {
                interval: *interval,
                margin: *margin,
                window: *window as usize,
                offsets: VecDeque::new(),
            },
        };
        PeerMonitor { latest, at: now, kind }
    }

    /// Records the arrival of a heartbeat. Duplicate and outdated heartbeats are ignored.
    pub fn heartbeat(&mut self, number: u64, now: Time) {
        if number <= self.latest {
            return;
        }
        match &mut self.kind {
            Kind::Timeout(_) | Kind::NfdS { .. } => {}
            Kind::Phi(intervals) => {
                if self.latest > 0 {
                    intervals.observe(now.since(self.at));
                }
            }
            Kind::NfdE { interval, window, offsets, .. } => {
                if offsets.len() == *window {
                    offsets.pop_front();
                }
                offsets.push_back(now.0 as i64 - (number * interval.0) as i64);
            }
        }
        self.latest = number;
        self.at = now;
    }

    /// Returns the time at which the peer becomes suspected, unless another heartbeat arrives first.
    #[must_use]
    pub fn deadline(&self) -> Time {
        match &self.kind {
            Kind::Timeout(timeout) => self.at + *timeout,
            Kind::Phi(intervals) => self.at + intervals.timeout(),
            Kind::NfdS { interval, shift } => Time((self.latest + 1) * interval.0) + *shift,
            Kind::NfdE { interval, margin, offsets, .. } if offsets.is_empty() => {
                self.at + *interval + *margin
            }
            Kind::NfdE { interval, margin, offsets, .. } => {
                let sum: i128 = offsets.iter().map(|offset| i128::from(*offset)).sum();
                let mean = sum / offsets.len() as i128;
                let due = mean + i128::from((self.latest + 1) * interval.0);
                Time(due.max(0) as u64) + *margin
            }
        }
    }

    /// Returns whether the peer is suspected at `now`.
    #[must_use]
    pub fn suspects(&self, now: Time) -> bool {
        now >= self.deadline()
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{Detector, PeerMonitor};

    fn at(ms: u64) -> Time {
        Time(ms * 1_000_000)
    }

    /// Feeds heartbeats (number, arrival in ms) to `detector`. Checks the initial deadline and the deadline after each
    /// heartbeat.
    fn check(detector: &Detector, heartbeats: &[(u64, u64)], deadlines_ms: &[u64]) {
        let mut watch = PeerMonitor::new(detector, Time::ZERO);
        let mut seen = vec![watch.deadline().0 / 1_000_000];
        for &(number, ms) in heartbeats {
            watch.heartbeat(number, at(ms));
            seen.push(watch.deadline().0 / 1_000_000);
        }
        assert_eq!(seen, deadlines_ms, "{detector:?}");
    }

    #[test]
    fn each_waits_as_its_paper_says() {
        let second = SimDuration::secs(1);
        check(&Detector::Timeout(SimDuration::secs(3)), &[(1, 1020), (2, 2500)], &[3000, 4020, 5500]);
        // NFD-S fixes its deadlines in advance: a late heartbeat does not move the next deadline.
        let nfd_s = Detector::NfdS { interval: second, shift: SimDuration::ms(50) };
        check(&nfd_s, &[(1, 1040), (3, 3020), (2, 3030)], &[1050, 2050, 4050, 4050]);
        // The arrival offsets are 20, 40 and 0 ms. The deadline is the next send time plus the mean offset plus the
        // margin.
        let nfd_e = Detector::NfdE { interval: second, margin: SimDuration::ms(100), window: 2 };
        check(&nfd_e, &[(1, 1020), (2, 2040), (3, 3000)], &[1100, 2120, 3130, 4120]);
    }
}
