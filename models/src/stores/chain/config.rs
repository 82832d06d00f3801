//! Settings of chain replication, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

/// Chain replication. The head accepts updates, and each server forwards them to the next. The tail replies to clients
/// and serves reads. The last node of the cluster is the master, which removes failed servers and adds replacements at
/// the tail. All other nodes are servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Chain {
    /// Number of servers in the chain (t in the paper). Any extra servers are spares that replace failed ones. Default: 3.
    #[describe(size)]
    pub length: u32,
    /// Interval between a server's heartbeats to the master. Also the interval at which a server resends unacknowledged
    /// updates. Default: 100 ms.
    pub heartbeat: SimDuration,
    /// Time without a heartbeat after which the master removes a server from the chain. Default: 1 s.
    pub timeout: SimDuration,
    /// Safety margin for clock drift: the tail stops serving reads this long before `timeout` expires. Default: 100 ms.
    #[serde(alias = "margin")]
    pub clock_margin: SimDuration,
    /// Time the tail needs to process a read. Default: 0.
    #[serde(alias = "query")]
    pub read_time: SimDuration,
    /// Time the head needs to process an update. Default: 0.
    #[serde(alias = "update")]
    pub write_time: SimDuration,
    /// Time each server after the head needs to process a forwarded update. Default: 0.
    #[serde(alias = "copy")]
    pub forward_time: SimDuration,
}

impl Default for Chain {
    fn default() -> Chain {
        Chain {
            length: 3,
            heartbeat: SimDuration::ms(100),
            timeout: SimDuration::secs(1),
            clock_margin: SimDuration::ms(100),
            read_time: SimDuration::ZERO,
            write_time: SimDuration::ZERO,
            forward_time: SimDuration::ZERO,
        }
    }
}

/// Minimum heartbeat interval, which bounds the number of messages.
const MIN_HEARTBEAT: SimDuration = SimDuration::ms(10);

impl Chain {
    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        let servers = nodes.saturating_sub(1);
        if !(1..=servers).contains(&self.length) {
            let reason = format!(
                "must be 1 to {servers} (the number of nodes without the master), found {}",
                self.length
            );
            return fail("length", reason);
        }
        if self.heartbeat < MIN_HEARTBEAT {
            return fail("heartbeat", format!("{MIN_HEARTBEAT} at least, found {}", self.heartbeat));
        }
        let min = self.heartbeat + self.heartbeat + self.clock_margin;
        if self.timeout < min {
            let reason = format!("2 * heartbeat + clock_margin = {min} at least, found {}", self.timeout);
            return fail("timeout", reason);
        }
        Ok(())
    }
}
