//! Settings of Multi-Paxos, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;

/// Servers that choose one command after another for a replicated key-value store. Each is proposer, acceptor and learner. §
/// refers to Lamport, "Paxos Made Simple" (2001).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Paxos {
    /// Servers that propose commands. Default: `Leader`.
    pub proposers: Proposers,
    /// Time without a leader after which a server stands for election, and time after which a candidate tries again. Drawn
    /// anew each time. Default: uniform from 150 ms to 300 ms.
    pub election_timeout: Distribution,
    /// Interval between a leader's heartbeats. A leader repeats what has not been accepted for as long. Default: 50 ms.
    pub heartbeat: Span,
    /// Time for which a proposer with work waits after another has outbid it, with `proposers: Any`. Default: uniform from 0
    /// to 50 ms.
    pub backoff: Distribution,
    /// The leader announces each chosen command to all servers at once (§2.3). Without it, they learn of it with the next
    /// proposal or heartbeat. Default: true.
    #[serde(alias = "broadcast_commit")]
    #[describe(prefer_alias)]
    pub announce: bool,
    /// Handling of reads. Default: `Log`.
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
    /// Every server, for its own clients. A server outbids the others whenever it has a command, so they can keep each other
    /// from completing a proposal (§2.4).
    Any,
}

/// Handling of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// As a command of the log, like a write.
    #[default]
    Log,
    /// By the leader, after a majority confirms that nobody has outbid it. Raft's option of this name does the same.
    ReadIndex,
}

/// A deliberate bug, and the rule that it breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Bug {
    /// A new leader proposes new commands where acceptors have accepted others (against P2c, §2.2).
    IgnoresAccepted,
    /// An acceptor that accepts a proposal without its prepare request goes on to accept lower numbers, as a reader of §2.2
    /// may understand it.
    KeepsPromise,
}

impl Default for Paxos {
    /// The defaults that the fields document.
    fn default() -> Paxos {
        Paxos {
            proposers: Proposers::Leader,
            election_timeout: Distribution::Uniform { min: Span::ms(150), max: Span::ms(300) },
            heartbeat: Span::ms(50),
            backoff: Distribution::Uniform { min: Span::ZERO, max: Span::ms(50) },
            announce: true,
            reads: Reads::Log,
            bug: None,
        }
    }
}

/// Minimum of the interval between heartbeats, which bounds the number of messages.
const SHORTEST: Span = Span::ms(1);

impl Paxos {
    /// Checks the settings.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        for (field, length) in [("election_timeout", &self.election_timeout), ("backoff", &self.backoff)] {
            if let Err(why) = length.validate() {
                return fail(field, why);
            }
        }
        if self.backoff.mean() == Some(Span::ZERO) {
            return fail("backoff", "a length above 0: duels without a pause never end".into());
        }
        if self.heartbeat < SHORTEST {
            return fail("heartbeat", format!("{SHORTEST} at least, found {}", self.heartbeat));
        }
        if self.election_timeout.least() <= self.heartbeat {
            let why = format!(
                "above heartbeat = {} at any time, or followers outbid a leader that works",
                self.heartbeat
            );
            return fail("election_timeout", why);
        }
        Ok(())
    }
}
