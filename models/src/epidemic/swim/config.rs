//! Settings of SWIM and Lifeguard, and their validation. The defaults of memberlist are in `memberlist.rs`.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

use crate::epidemic::swim::formulas;
use crate::interface::Cluster;

/// Settings of SWIM.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Swim {
    /// Protocol period. Each node probes one member per period.
    pub period: SimDuration,
    /// Time to wait for a direct reply before a node sends indirect probes. Above 0 and less than `period`.
    pub timeout: SimDuration,
    /// Number of members that probe on a node's behalf. If there are fewer members, all of them do.
    pub indirect: u32,
    /// Whether the nodes start their protocol periods together or at random offsets.
    #[serde(alias = "phases")]
    pub period_offset: Phases,
    /// Choice of the next member to probe.
    #[serde(alias = "choice")]
    pub probe_order: Choice,
    /// Time that a suspect has to refute the suspicion.
    pub suspicion: Suspicion,
    /// Number of times that a node sends each update, as a multiple of ⌈log10(n+1)⌉. At least 1.
    pub transmissions: u32,
    /// Whether a node pings a member directly once more after a timeout, as memberlist does over TCP. If so, a node
    /// that detects its own slowness (Lifeguard) lengthens only its period, not its timeout, as in memberlist. Default:
    /// false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tcp_ping: bool,
    /// Maximum number of updates in one message, at least 1.
    pub piggyback: u32,
    /// Settings for extra messages that carry only membership updates. Default: none, so only probes and their replies
    /// carry updates.
    #[serde(default)]
    pub gossip: Option<Gossip>,
    /// Interval at which a node exchanges its full state with a random member, even one that it believes is down.
    /// Default: never.
    #[serde(default)]
    pub sync: Option<SimDuration>,
    /// Number of random members from which a booting node requests the full state. A restarted node needs this.
    /// Default: 0.
    #[serde(default)]
    pub join: u32,
    /// Lifeguard extensions. Default: none.
    #[serde(default)]
    pub lifeguard: Option<Lifeguard>,
}

/// Time at which each node starts its protocol periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Phases {
    /// Synchronised: all nodes start at multiples of the period.
    Together,
    /// Unsynchronised: each node starts at a random instant of the first period.
    Random,
}

/// Choice of the next member to probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Choice {
    /// A random member; all are equally likely (SWIM §3.1).
    Random,
    /// All members in turn, in an order shuffled for each round (SWIM §4.3).
    RoundRobin,
}

/// Time that a suspect has to refute the suspicion.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Suspicion {
    /// None: a member that does not reply is declared dead at once (SWIM §3).
    None,
    /// Constant time (SWIM §4.2).
    Fixed(SimDuration),
    /// `multiplier` · max(1, log10 n) periods for n members. With Lifeguard's dynamic suspicion, this is the minimum,
    /// and the timeout starts at `max` times the minimum.
    Scaled {
        /// Number of periods per power of ten of the cluster size, at least 1. With Lifeguard, the timeout falls to its
        /// minimum once `multiplier` − 2 other members have confirmed the suspicion.
        multiplier: u32,
        /// Maximum time, as a multiple of the minimum. At least 1.
        max: f64,
    },
}

/// Messages that carry only updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Gossip {
    /// Interval between these messages, while there are updates to send.
    pub interval: SimDuration,
    /// Number of members that receive each message.
    pub fanout: u32,
}

/// Lifeguard extensions (Dadgar et al., DSN'18, §IV).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Lifeguard {
    /// Self-awareness: a node that detects signs of its own slowness probes less often and waits longer.
    pub probe: bool,
    /// Maximum factor by which self-awareness slows probing, at least 1; memberlist uses 8.
    pub awareness_max: u32,
    /// Dynamic suspicion: the timeout starts long, and shortens with each independent confirmation.
    pub suspicion: bool,
    /// Buddy system: a probe of a suspected member always tells that member about the suspicion.
    pub buddy: bool,
}

impl Swim {
    /// Returns the minimum and maximum suspicion timeout for `n` members, and the number of confirmations that reduce
    /// the timeout to the minimum.
    #[must_use]
    pub fn suspicion(&self, n: u32) -> (SimDuration, SimDuration, u32) {
        match self.suspicion {
            Suspicion::None => (SimDuration::ZERO, SimDuration::ZERO, 0),
            Suspicion::Fixed(span) => (span, span, 0),
            Suspicion::Scaled { multiplier, max } => {
                let min = formulas::suspicion_min(f64::from(multiplier), n, self.period);
                if !self.lifeguard.is_some_and(|lifeguard| lifeguard.suspicion) {
                    return (min, min, 0);
                }
                let expected = multiplier.saturating_sub(2);
                // With too few members to confirm, use the minimum timeout from the start, as memberlist does.
                let expected = if n < expected + 2 { 0 } else { expected };
                (min, min.times(max), expected)
            }
        }
    }

    /// Checks the settings against the cluster. Returns the invalid field, and why it is invalid.
    pub(super) fn check(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: &str| Err(ConfigError::new(path, reason));
        if cluster.nodes < 2 {
            return fail("", "membership needs at least 2 nodes");
        }
        if self.period == SimDuration::ZERO {
            return fail("period", "more than 0");
        }
        if self.timeout == SimDuration::ZERO || self.timeout >= self.period {
            return fail("timeout", "more than 0 and less than the period");
        }
        if self.piggyback == 0 {
            return fail("piggyback", "at least 1 update per message");
        }
        if self.transmissions == 0 {
            return fail("transmissions", "at least 1, or updates never spread");
        }
        if self.gossip.is_some_and(|gossip| gossip.interval == SimDuration::ZERO) {
            return fail("gossip.interval", "more than 0");
        }
        if self.gossip.is_some_and(|gossip| gossip.fanout == 0 || gossip.fanout >= cluster.nodes) {
            return fail("gossip.fanout", "at least 1, and fewer than there are nodes");
        }
        if self.join >= cluster.nodes {
            return fail("join", "fewer than there are nodes");
        }
        if self.sync == Some(SimDuration::ZERO) {
            return fail("sync", "more than 0; leave it out for never");
        }
        if self.lifeguard.is_some_and(|lifeguard| lifeguard.awareness_max == 0) {
            return fail("lifeguard.awareness_max", "at least 1, which is no slow-down");
        }
        match self.suspicion {
            Suspicion::Scaled { max, .. } if !(max.is_finite() && max >= 1.0) => {
                fail("suspicion.Scaled.max", "a finite number, 1 or more")
            }
            Suspicion::Scaled { multiplier: 0, .. } => {
                fail("suspicion.Scaled.multiplier", "at least 1; without suspicion it is None")
            }
            _ => Ok(()),
        }
    }
}
