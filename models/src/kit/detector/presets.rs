//! Presets for the phi accrual detectors of Akka and Cassandra, with each product's setting names and defaults.
//!
//! Sources: Akka's `PhiAccrualFailureDetector.scala` and the `failure-detector` section of its cluster
//! `reference.conf`, and Cassandra's `FailureDetector.java`. Both exclude outages from their samples, by different
//! rules. In this model, monitoring starts when a node boots, as if a first heartbeat had arrived then.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, SimDuration};

/// The failure detector of Akka and Pekko, with the cluster defaults.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Akka {
    /// Value of φ at which a node is suspected. Default: 8.
    pub threshold: f64,
    /// Number of recent heartbeat intervals used to fit the distribution. Default: 1000.
    pub max_sample_size: u32,
    /// Lower bound on the fitted standard deviation. Default: 100 ms.
    pub min_std_deviation: SimDuration,
    /// Extra time without a heartbeat that is tolerated beyond the fitted mean. Default: 3 s.
    pub acceptable_heartbeat_pause: SimDuration,
    /// Interval between heartbeats, also used as the initial estimate. Default: 1 s.
    pub heartbeat_interval: SimDuration,
}

impl Default for Akka {
    fn default() -> Akka {
        Akka {
            threshold: 8.0,
            max_sample_size: 1000,
            min_std_deviation: SimDuration::ms(100),
            acceptable_heartbeat_pause: SimDuration::secs(3),
            heartbeat_interval: SimDuration::secs(1),
        }
    }
}

/// Cassandra's failure detector, without its protection against pauses of the monitoring node.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Cassandra {
    /// Value of φ at which a node is suspected. Default: 8.
    pub phi_convict_threshold: f64,
    /// Initial estimate of the heartbeat interval. Default: 2 s, twice the time between gossip rounds.
    pub fd_initial_value: SimDuration,
    /// Longest heartbeat interval that is used as a sample. Default: 2 s.
    pub fd_max_interval: SimDuration,
}

impl Default for Cassandra {
    fn default() -> Cassandra {
        Cassandra {
            phi_convict_threshold: 8.0,
            fd_initial_value: SimDuration::secs(2),
            fd_max_interval: SimDuration::secs(2),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{Akka, Cassandra};
    use crate::kit::detector::{Detector, PeerMonitor};

    /// Returns heartbeat intervals in ms. Each is one second with up to 50 ms of jitter, except the 21st (100 s) and
    /// the 31st (2.5 s).
    fn gaps() -> impl Iterator<Item = u64> {
        (0..40).map(|i| match i {
            20 => 100_000,
            30 => 2_500,
            _ => 950 + (i * 37) % 101,
        })
    }

    /// Returns the detector's effective timeout in ms after each heartbeat listed in `after`.
    fn patience(detector: &Detector, after: &[u64]) -> Vec<u64> {
        let mut watch = PeerMonitor::new(detector, Time::ZERO);
        let (mut now, mut seen) = (1000, Vec::new());
        for (number, gap) in (1..).zip(gaps().chain([0])) {
            let at = Time(now * 1_000_000);
            watch.heartbeat(number, at);
            if after.contains(&(number - 1)) {
                seen.push(watch.deadline().since(at).0.div_ceil(1_000_000));
            }
            now += gap;
        }
        seen
    }

    /// The expected values were recorded by running this trace through phi-accrual-failure-detector 0.3.3, a port of
    /// Akka's detector.
    #[test]
    fn akka_suspects_when_the_port_of_its_own_detector_does() {
        let check = |akka: Akka, recorded: [u64; 8]| {
            let ours = patience(&Detector::Akka(akka), &[0, 1, 10, 20, 21, 22, 31, 40]);
            assert_eq!(ours, recorded, "{akka:?}");
        };
        let akka = Akka::default();
        check(akka, [5307, 5058, 4549, 4522, 4522, 4523, 5457, 5289]);
        let impatient = Akka { acceptable_heartbeat_pause: SimDuration::ZERO, ..akka };
        check(impatient, [2307, 2058, 1549, 1522, 1522, 1523, 1522, 1522]);
        check(Akka { threshold: 3.0, ..impatient }, [1765, 1612, 1320, 1305, 1305, 1306, 1305, 1305]);
        let short = Akka { max_sample_size: 10, min_std_deviation: SimDuration::ms(10), ..impatient };
        check(short, [2307, 2058, 1153, 1160, 1160, 1161, 1160, 1139]);
    }

    /// φ = silence / mean interval / ln 10. The mean covers an initial 2 s sample and all intervals of at most 2 s.
    #[test]
    fn cassandra_learns_nothing_from_gaps_that_are_too_long() {
        let after = [0, 10, 20, 21, 31, 40];
        let expected = after.map(|count| {
            let counted: Vec<u64> = gaps().take(count as usize).filter(|gap| *gap <= 2000).collect();
            let mean = (2000 + counted.iter().sum::<u64>()) as f64 / (counted.len() + 1) as f64;
            (8.0 * std::f64::consts::LN_10 * mean).ceil() as u64
        });
        assert_eq!(patience(&Detector::Cassandra(Cassandra::default()), &after), expected);
        assert_eq!((expected[0], expected[2] == expected[3]), (36842, true));
    }
}
