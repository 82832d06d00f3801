//! Settings of PBFT, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

/// Replicas of a key-value store that agree although some of them lie. The first 3f + 1 nodes are the replicas. Each further node
/// is the library of a client, which compares the replicas' answers. § refers to Castro and Liskov, "Practical Byzantine Fault
/// Tolerance" (1999).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Pbft {
    /// Number of liars that the replicas withstand, the paper's f. Default: 1, so nodes 0 to 3 are replicas.
    #[describe(size)]
    #[serde(alias = "f")]
    #[describe(prefer_alias)]
    pub faulty: u32,
    /// Replicas that lie: `[(replica: 0, lie: Silence)]`. There can be more than `faulty`. No replica can forge the messages of
    /// another, because all messages are signed. Default: none.
    #[serde(alias = "byzantine")]
    #[describe(prefer_alias)]
    pub liars: Vec<Liar>,
    /// Time without an answer after which a client sends its request to all replicas. Replicas that do not proceed ask each
    /// other for messages at this interval. Default: 100 ms.
    #[serde(alias = "client_timeout")]
    #[describe(prefer_alias)]
    pub resend: Span,
    /// Time for which a replica waits for the execution of a request before it suspects the primary. Each view change without
    /// progress doubles it, up to eight times this value. Default: 200 ms.
    pub timeout: Span,
    /// Number of requests between two checkpoints. The replicas agree on twice as many at a time. Default: 128, and 8 at least.
    #[serde(alias = "checkpoint_period")]
    #[describe(prefer_alias)]
    pub checkpoint: u64,
}

/// A replica that lies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Liar {
    /// Index of the replica.
    pub replica: u32,
    /// Its kind of lie.
    #[serde(alias = "behavior")]
    #[describe(prefer_alias)]
    pub lie: Lie,
}

/// A kind of lie. Apart from it, a liar follows the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Lie {
    /// Sends nothing.
    Silence,
    /// Answers clients as if nobody had ever written anything.
    WrongAnswers,
    /// As the primary, gives one sequence number to two requests: a new one, and to replicas with odd indices an old one.
    /// Confirms to each replica whatever that replica has.
    Equivocation,
}

impl Default for Pbft {
    /// The defaults that the fields document.
    fn default() -> Pbft {
        Pbft { faulty: 1, liars: Vec::new(), resend: Span::ms(100), timeout: Span::ms(200), checkpoint: 128 }
    }
}

/// Minimum of both times, which bounds the number of messages.
const SHORTEST: Span = Span::ms(1);
/// Maximum of `faulty`. A request takes more than 18 f² messages.
const FAULTY_MAX: u32 = 33;
/// Minimum of `checkpoint`.
const CHECKPOINT_MIN: u64 = 8;

impl Pbft {
    /// Number of replicas, the paper's |R|.
    #[must_use]
    pub fn replicas(&self) -> u32 {
        self.faulty.saturating_mul(3).saturating_add(1)
    }

    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if !(1..=FAULTY_MAX).contains(&self.faulty) {
            return fail("faulty", format!("1 to {FAULTY_MAX}, found {}", self.faulty));
        }
        let replicas = self.replicas();
        if nodes <= replicas {
            let why = format!(
                "a cluster of {} nodes at least: 3 * f + 1 = {replicas} replicas, and the libraries of clients; \
                 found {nodes}",
                replicas + 1
            );
            return fail("faulty", why);
        }
        for (i, liar) in self.liars.iter().enumerate() {
            let field = format!("liars[{i}].replica");
            if liar.replica >= replicas {
                return fail(&field, format!("a replica, 0 to {}, found {}", replicas - 1, liar.replica));
            }
            if self.liars[..i].iter().any(|other| other.replica == liar.replica) {
                return fail(&field, format!("one lie for each replica; {} has two", liar.replica));
            }
        }
        for (field, length) in [("resend", self.resend), ("timeout", self.timeout)] {
            if length < SHORTEST {
                return fail(field, format!("{SHORTEST} at least, found {length}"));
            }
        }
        if self.checkpoint < CHECKPOINT_MIN {
            let why = format!(
                "{CHECKPOINT_MIN} at least, or replicas wait for checkpoints all the time; found {}",
                self.checkpoint
            );
            return fail("checkpoint", why);
        }
        Ok(())
    }
}
