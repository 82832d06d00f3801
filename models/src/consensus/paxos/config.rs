//! Settings of Multi-Paxos, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Distribution, SimDuration};

/// Multi-Paxos: servers agree on a sequence of commands for a replicated key-value store. Each server is proposer,
/// acceptor and learner. § refers to Lamport, "Paxos Made Simple" (2001).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Paxos {
    /// Servers that propose commands. Default: `Leader`.
    pub proposers: Proposers,
    /// Time without a leader after which a server starts an election, and after which a candidate retries. A new random
    /// value is drawn for each wait. Default: uniform from 150 ms to 300 ms.
    pub election_timeout: Distribution,
    /// Interval between a leader's heartbeats, and between retransmissions of unaccepted proposals. Default: 50 ms.
    pub heartbeat: SimDuration,
    /// With `proposers: Any`, the time that a proposer with pending commands waits before it retries after being
    /// preempted by a higher ballot. Default: uniform from 0 to 50 ms.
    pub backoff: Distribution,
    /// Whether the leader announces each chosen command to all servers immediately (§2.3). If false, they learn it from
    /// the next proposal or heartbeat. Default: true.
    #[serde(alias = "announce")]
    pub broadcast_commit: bool,
    /// Method for serving reads. Default: `Log`.
    pub reads: Reads,
    /// Deliberate bug, for the checks to find. Default: none.
    pub bug: Option<Bug>,
}

/// Servers that propose commands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Proposers {
    /// A leader, to which the others redirect clients: the distinguished proposer of §2.4 and §3.
    #[default]
    Leader,
    /// Every server, for its own clients. A server starts a higher ballot whenever it has a command, so proposers can
    /// livelock (§2.4).
    Any,
}

/// Method for serving reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// A read goes through the log, like a write.
    #[default]
    Log,
    /// The leader serves a read after a majority confirms that there is no higher ballot, like Raft's `ReadIndex`.
    ReadIndex,
}

/// A deliberate bug, and the rule that it breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Bug {
    /// A new leader ignores the values that acceptors have already accepted, and proposes new commands (violates P2c,
    /// §2.2).
    IgnoresAccepted,
    /// An acceptor does not raise its promised ballot when it accepts a proposal, so it can later accept a proposal
    /// with a lower ballot. This is a plausible misreading of §2.2.
    KeepsPromise,
}

impl Default for Paxos {
    fn default() -> Paxos {
        Paxos {
            proposers: Proposers::Leader,
            election_timeout: Distribution::Uniform { min: SimDuration::ms(150), max: SimDuration::ms(300) },
            heartbeat: SimDuration::ms(50),
            backoff: Distribution::Uniform { min: SimDuration::ZERO, max: SimDuration::ms(50) },
            broadcast_commit: true,
            reads: Reads::Log,
            bug: None,
        }
    }
}

/// Minimum heartbeat interval, which bounds the number of messages.
const MIN_HEARTBEAT: SimDuration = SimDuration::ms(1);

impl Paxos {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        for (field, length) in [("election_timeout", &self.election_timeout), ("backoff", &self.backoff)] {
            length.validate().map_err(|error| error.within(field))?;
        }
        if self.backoff.mean() == Some(SimDuration::ZERO) {
            return fail("backoff", "must be above 0, or competing proposers livelock".into());
        }
        if self.heartbeat < MIN_HEARTBEAT {
            return fail("heartbeat", format!("{MIN_HEARTBEAT} at least, found {}", self.heartbeat));
        }
        if self.election_timeout.least() <= self.heartbeat {
            let reason = format!(
                "must always exceed heartbeat = {}, or followers depose a healthy leader",
                self.heartbeat
            );
            return fail("election_timeout", reason);
        }
        Ok(())
    }
}
