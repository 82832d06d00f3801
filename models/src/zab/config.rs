//! Settings of Zab, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

/// Servers of a key-value store that copy the transactions of one leader after another, as ZooKeeper's do. Clients may ask any of
/// them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Zab {
    /// Handling of reads. Default: `Local`.
    pub reads: Reads,
    /// Interval between a leader's heartbeats. Servers repeat what was lost for as long. Default: 50 ms.
    pub heartbeat: Span,
    /// Time after which a follower that does not hear of its leader looks for another one. A leader that does not hear of a
    /// majority does the same. Default: 200 ms.
    pub timeout: Span,
    /// Time for which a server waits for a better candidate once a majority agrees on one: `finalizeWait` in ZooKeeper, where
    /// it is fixed. Default: 200 ms.
    pub election_wait: Span,
}

/// Handling of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// By the server that the client asks. What it returns may be stale, but never older than what the session has seen
    /// under the same key.
    #[default]
    Local,
    /// The same after a `sync`: the server first asks the leader for everything up to now. A leader that does not know that it has
    /// been replaced may be stale itself.
    Sync,
    /// As a transaction, like a write.
    Log,
}

impl Default for Zab {
    /// The defaults that the fields document.
    fn default() -> Zab {
        Zab {
            reads: Reads::Local,
            heartbeat: Span::ms(50),
            timeout: Span::ms(200),
            election_wait: Span::ms(200),
        }
    }
}

/// Minimum of the interval between heartbeats, which bounds the number of messages.
const SHORTEST: Span = Span::ms(1);

impl Zab {
    /// Checks the settings.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if self.heartbeat < SHORTEST {
            return fail("heartbeat", format!("{SHORTEST} at least, found {}", self.heartbeat));
        }
        let least = self.heartbeat + self.heartbeat;
        if self.timeout < least {
            return fail("timeout", format!("2 * heartbeat = {least} at least, found {}", self.timeout));
        }
        Ok(())
    }
}
