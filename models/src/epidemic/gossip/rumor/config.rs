//! Scenario settings of rumor mongering, covering the variants of Demers et al., §1.4.

use serde::{Deserialize, Serialize};
use sim_core::{Bytes, ConfigError, Describe, Distribution, NetworkConfig, Rng, SimDuration};

/// Rumor mongering: one rumor spreads by random calls between nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Rumor {
    /// Direction in which a call passes the rumor.
    pub exchange: Exchange,
    /// Schedule of the calls: synchronous cycles or random intervals.
    #[serde(alias = "pace")]
    pub schedule: CallSchedule,
    /// Events that count towards the stop rule in `stop_rule`.
    pub feedback: Feedback,
    /// Condition under which a node stops spreading the rumor.
    #[serde(alias = "interest")]
    pub stop_rule: StopRule,
    /// Number of nodes that know the rumor at the start, counted from node 0. Default: 1.
    #[serde(default = "one")]
    pub origins: u32,
    /// Number of peers that a node calls in each round. Default: 1.
    #[serde(default = "one")]
    pub fanout: u32,
    /// Maximum number of calls that a node accepts in one cycle, up to 60,000. Requires `schedule: Cycles`. Default:
    /// unlimited.
    #[serde(default, alias = "connections")]
    pub connection_limit: Option<u32>,
    /// Number of other nodes that a caller tries in one cycle after a call is rejected. Requires `connection_limit`.
    /// Default: 0.
    #[serde(default, alias = "hunts")]
    pub hunt_limit: u8,
    /// Size of the rumor, from 1 B to 1 GiB. A call without the rumor is 16 B. Default: 1 KiB.
    #[serde(default = "payload")]
    pub payload: Bytes,
}

/// Direction in which a call passes the rumor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Exchange {
    /// Push: the caller passes the rumor on. Only nodes that are spreading it call.
    Push,
    /// Pull: the called node passes the rumor on. Every node calls, because no node can know whether it has missed a
    /// rumor.
    Pull,
    /// Push and pull: both directions.
    PushPull,
}

/// Schedule of a node's calls.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum CallSchedule {
    /// Synchronous cycles: each node calls at every multiple of this length on its own clock. At least 1 µs.
    Cycles(SimDuration),
    /// Asynchronous calls: before each call, a node waits for a time drawn from this distribution.
    #[serde(alias = "Freely")]
    Asynchronous(Distribution),
}

/// Events that count towards a node's decision to stop spreading the rumor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Feedback {
    /// Blind: every round in which the node spreads the rumor counts, whether or not its peers knew it.
    Blind,
    /// Feedback: every contact with a node that already knew the rumor counts.
    Contact,
    /// Feedback per cycle: a cycle counts if all its contacts already knew the rumor. The paper uses this rule for pull
    /// (table 3).
    Cycle,
}

/// Condition under which a node stops spreading a rumor.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum StopRule {
    /// Never stop.
    #[serde(alias = "Kept")]
    Never,
    /// Coin: after each counted event, the node stops with probability 1/k.
    Coin {
        /// Inverse of the probability, at least 1.
        k: f64,
    },
    /// Counter: the node stops after k counted events.
    Counter {
        /// Number of events, at least 1.
        k: u16,
        /// Whether contact with a node that lacked the rumor resets the count to 0.
        resets: bool,
    },
}

impl StopRule {
    /// Applies the stop rule to one counted event, and returns whether the node stops spreading the rumor. `count` is
    /// the running total for `Counter`.
    pub fn should_stop(self, count: &mut u16, rng: &mut Rng) -> bool {
        match self {
            StopRule::Never => false,
            StopRule::Coin { k } => rng.chance(1.0 / k),
            StopRule::Counter { k, .. } => {
                *count += 1;
                *count >= k
            }
        }
    }

    /// Records contact with a node that lacked the rumor. Resets `count` if the rule says so.
    pub fn on_useful_contact(self, count: &mut u16) {
        if let StopRule::Counter { resets: true, .. } = self {
            *count = 0;
        }
    }
}

fn one() -> u32 {
    1
}

fn payload() -> Bytes {
    Bytes(1024)
}

impl Rumor {
    /// Validates the settings for a cluster of `nodes` nodes.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: String| Err(ConfigError::new(path, reason));
        if nodes < 2 {
            return fail("", format!("a rumor needs at least 2 nodes, the cluster has {nodes}"));
        }
        if self.origins == 0 || self.origins > nodes {
            return fail(
                "origins",
                format!("must be 1 to {nodes} (the number of nodes), found {}", self.origins),
            );
        }
        if self.fanout == 0 || self.fanout >= nodes {
            let others = nodes - 1;
            return fail(
                "fanout",
                format!("must be 1 to {others} (the number of other nodes), found {}", self.fanout),
            );
        }
        if self.hunt_limit > 0 && self.connection_limit.is_none() {
            return fail("hunt_limit", "requires `connection_limit`: without it no call is rejected".into());
        }
        if self.connection_limit.is_some() && matches!(self.schedule, CallSchedule::Asynchronous(_)) {
            return fail("connection_limit", "a limit for each cycle needs schedule: Cycles(…)".into());
        }
        if self.connection_limit == Some(0) || self.connection_limit.is_some_and(|limit| limit > 60_000) {
            return fail("connection_limit", "from 1 to 60000; leave it out for any number".into());
        }
        if self.payload.0 == 0 || self.payload.0 > 1 << 30 {
            return fail("payload", "from 1B to 1GiB".into());
        }
        match self.stop_rule {
            StopRule::Coin { k } if !(k.is_finite() && k >= 1.0) => {
                return fail("stop_rule.Coin.k", format!("a finite number, 1 or more, found {k}"));
            }
            StopRule::Counter { k: 0, .. } => return fail("stop_rule.Counter.k", "1 or more".into()),
            StopRule::Counter { resets: true, .. } if self.feedback == Feedback::Blind => {
                let reason = "without feedback no contact is known to be useful, so nothing resets the count";
                return fail("stop_rule.Counter.resets", reason.into());
            }
            _ => {}
        }
        match &self.schedule {
            CallSchedule::Cycles(length) if length.0 < 1000 => {
                fail("schedule", "a cycle lasts at least 1us".into())
            }
            CallSchedule::Asynchronous(gap) => match gap.validate() {
                Err(error) => Err(error.within("schedule.Asynchronous")),
                Ok(()) if gap.mean().is_none_or(|mean| mean == SimDuration::ZERO) => {
                    fail("schedule", "the gaps have a mean above 0".into())
                }
                Ok(()) => Ok(()),
            },
            CallSchedule::Cycles(_) => Ok(()),
        }
    }

    /// Checks that a call's message exchange fits within one cycle at the mean network latency.
    pub(super) fn check_network(&self, network: &NetworkConfig) -> Result<(), ConfigError> {
        let CallSchedule::Cycles(length) = self.schedule else { return Ok(()) };
        // Count the one-way trips: the call, plus the reply and the feedback where this variant has them.
        let legs = match (self.exchange, self.feedback) {
            (Exchange::Push, Feedback::Blind) => 1,
            (Exchange::Push, _) | (_, Feedback::Blind) => 2,
            _ => 3,
        };
        let latency = network.link.latency.mean().unwrap_or(network.link.latency.least());
        if latency.0.saturating_mul(legs) < length.0 {
            return Ok(());
        }
        let reason = format!(
            "a contact takes {legs} messages of {latency} on average (network.link.latency), which is no less \
             than a cycle of {length}, so it would not finish within the cycle; use longer cycles"
        );
        Err(ConfigError::new("schedule", reason))
    }
}
