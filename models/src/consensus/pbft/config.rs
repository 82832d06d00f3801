//! Settings of PBFT, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, SimDuration};

/// A replicated key-value store that tolerates Byzantine replicas. The first nodes are the replicas. Each
/// further node is a client library, which compares the replicas' replies. § refers to Castro and Liskov, "Practical
/// Byzantine Fault Tolerance" (1999).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Pbft {
    /// Number of Byzantine replicas tolerated (f in the paper). Default: 1, so nodes 0 to 3 are replicas.
    #[describe(size)]
    #[serde(alias = "f")]
    #[describe(prefer_alias)]
    pub faulty: u32,
    /// Number of replicas, n. With fewer than 3f + 1, no quorum is both safe and live. Default: 3f + 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,
    /// Number of replicas that must agree to prepare, commit, take a checkpoint or change the view. It is safe above
    /// (n + f) / 2, and live up to n − f. Default: the smallest safe quorum, which is 2f + 1 of 3f + 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<u32>,
    /// Number of matching replies that a client waits for. It is safe above f. Default: f + 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replies: Option<u32>,
    /// Byzantine replicas: `[(replica: 0, behavior: Silence)]`. The list may have more than the `f` replicas that the
    /// protocol tolerates. No replica can forge another's messages, because all messages are signed. Default: none.
    #[serde(alias = "byzantine")]
    #[describe(prefer_alias)]
    pub liars: Vec<Liar>,
    /// Time without a reply after which a client sends its request to all replicas. Stalled replicas also request
    /// missing messages at this interval. Default: 100 ms.
    #[serde(alias = "client_timeout")]
    #[describe(prefer_alias)]
    pub resend: SimDuration,
    /// Time for which a backup waits for a request to be executed before it suspects the primary. A new view gets the
    /// same time to execute a request, and each view that fails doubles it. Default: 200 ms.
    pub timeout: SimDuration,
    /// Number of requests between two checkpoints, at least 8. Up to twice as many requests can be in progress.
    /// Default: 128.
    #[serde(alias = "checkpoint_period")]
    #[describe(prefer_alias)]
    pub checkpoint: u64,
}

/// A Byzantine replica and its behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct Liar {
    /// Index of the replica.
    pub replica: u32,
    /// The way in which the replica misbehaves.
    #[serde(alias = "behavior")]
    #[describe(prefer_alias)]
    pub lie: ByzantineBehavior,
}

/// A Byzantine behaviour. In all other respects, the replica follows the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
#[serde(rename = "Lie")]
pub enum ByzantineBehavior {
    /// Sends nothing.
    Silence,
    /// Replies to clients as if the store were empty.
    WrongAnswers,
    /// As the primary, assigns one sequence number to two requests: odd-numbered replicas receive an old request, the
    /// others the new one. When voting, tells each replica that it supports the request that this receiver has.
    Equivocation,
}

impl Default for Pbft {
    fn default() -> Pbft {
        Pbft {
            faulty: 1,
            replicas: None,
            quorum: None,
            replies: None,
            liars: Vec::new(),
            resend: SimDuration::ms(100),
            timeout: SimDuration::ms(200),
            checkpoint: 128,
        }
    }
}

/// Lower bound for `resend` and `timeout`, which bounds the number of messages.
const MIN_DURATION: SimDuration = SimDuration::ms(1);
/// Maximum value of `faulty` (f). It is limited because each request takes more than 18 f² messages.
const FAULTY_MAX: u32 = 33;
/// Minimum of `checkpoint`.
const CHECKPOINT_MIN: u64 = 8;

impl Pbft {
    /// Returns the number of replicas (|R| in the paper).
    #[must_use]
    pub fn replicas(&self) -> u32 {
        self.replicas.unwrap_or(self.faulty.saturating_mul(3).saturating_add(1))
    }

    /// Returns the size of a quorum (2f + 1 in the paper).
    pub(super) fn quorum(&self) -> u32 {
        self.quorum.unwrap_or(self.replicas().midpoint(self.faulty).saturating_add(1))
    }

    /// Returns the number of matching replies that a client waits for (f + 1 in the paper).
    pub(super) fn replies(&self) -> u32 {
        self.replies.unwrap_or(self.faulty.saturating_add(1))
    }

    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, reason: String| Err((field.to_string(), reason));
        if !(1..=FAULTY_MAX).contains(&self.faulty) {
            return fail("faulty", format!("1 to {FAULTY_MAX}, found {}", self.faulty));
        }
        let replicas = self.replicas();
        let (min, max) = (self.faulty + 1, 3 * FAULTY_MAX + 1);
        if !(min..=max).contains(&replicas) {
            return fail("replicas", format!("f + 1 = {min} to {max}, found {replicas}"));
        }
        for (field, min, count) in [("quorum", 2, self.quorum()), ("replies", 1, self.replies())] {
            if !(min..=replicas).contains(&count) {
                return fail(field, format!("{min} to {replicas}, the number of replicas; found {count}"));
            }
        }
        if nodes <= replicas {
            let (field, formula) =
                if self.replicas.is_some() { ("replicas", "") } else { ("faulty", "3 * f + 1 = ") };
            let reason = format!(
                "a cluster of {} nodes at least: {formula}{replicas} replicas, and the libraries of clients; \
                 found {nodes}",
                replicas + 1
            );
            return fail(field, reason);
        }
        for (i, liar) in self.liars.iter().enumerate() {
            let field = format!("liars[{i}].replica");
            if liar.replica >= replicas {
                return fail(&field, format!("a replica, 0 to {}, found {}", replicas - 1, liar.replica));
            }
            if self.liars[..i].iter().any(|other| other.replica == liar.replica) {
                return fail(
                    &field,
                    format!("replica {} is listed twice; give each replica one lie", liar.replica),
                );
            }
        }
        for (field, length) in [("resend", self.resend), ("timeout", self.timeout)] {
            if length < MIN_DURATION {
                return fail(field, format!("{MIN_DURATION} at least, found {length}"));
            }
        }
        if self.checkpoint < CHECKPOINT_MIN {
            let reason = format!(
                "{CHECKPOINT_MIN} at least, or replicas wait for checkpoints all the time; found {}",
                self.checkpoint
            );
            return fail("checkpoint", reason);
        }
        Ok(())
    }
}
