//! Settings of Zab, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

/// A key-value store replicated with Zab, ZooKeeper's atomic broadcast protocol. Clients may contact any server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Zab {
    /// Handling of reads. Default: `Local`.
    pub reads: Reads,
    /// Interval between a leader's heartbeats, and between retransmissions of lost messages. Default: 50 ms.
    pub heartbeat: SimDuration,
    /// Time without contact from the leader after which a follower starts a new election. A leader also starts one
    /// after this long without contact from a majority. A killed process closes its connections, so nobody waits for
    /// it. Default: 200 ms.
    pub timeout: SimDuration,
    /// Time for which a server waits for a better candidate once a majority agrees on one. ZooKeeper calls this
    /// `finalizeWait` and does not let you configure it. Default: 200 ms.
    pub election_wait: SimDuration,
}

/// Handling of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// The contacted server reads its own state. The result may be stale, but is never older than what the session has
    /// seen, under any key.
    #[default]
    Local,
    /// A local read after a `sync`: the server first catches up with the leader. A deposed leader that has not noticed
    /// yet can still return stale data.
    Sync,
    /// The read goes through the log as a transaction, like a write.
    Log,
}

impl Default for Zab {
    /// Returns the defaults that are documented on the fields.
    fn default() -> Zab {
        Zab {
            reads: Reads::Local,
            heartbeat: SimDuration::ms(50),
            timeout: SimDuration::ms(200),
            election_wait: SimDuration::ms(200),
        }
    }
}

/// Minimum heartbeat interval, which bounds the number of messages.
const MIN_HEARTBEAT: SimDuration = SimDuration::ms(1);

impl Zab {
    /// Checks the settings.
    ///
    /// # Errors
    /// Returns the invalid field and the reason.
    pub fn check(&self) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if self.heartbeat < MIN_HEARTBEAT {
            return fail("heartbeat", format!("{MIN_HEARTBEAT} at least, found {}", self.heartbeat));
        }
        let min_timeout = self.heartbeat + self.heartbeat;
        if self.timeout < min_timeout {
            return fail(
                "timeout",
                format!("2 * heartbeat = {min_timeout} at least, found {}", self.timeout),
            );
        }
        Ok(())
    }
}
