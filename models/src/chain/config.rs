//! Settings of chain replication, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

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
    pub heartbeat: Span,
    /// Time without a heartbeat after which the master removes a server from the chain. Default: 1 s.
    pub timeout: Span,
    /// Safety margin for clock drift: the tail stops serving reads this long before `timeout` expires. Default: 100 ms.
    #[serde(alias = "clock_margin")]
    #[describe(prefer_alias)]
    pub margin: Span,
    /// Time the tail needs to process a read. Default: 0.
    #[serde(alias = "read_time")]
    #[describe(prefer_alias)]
    pub query: Span,
    /// Time the head needs to process an update. Default: 0.
    #[serde(alias = "write_time")]
    #[describe(prefer_alias)]
    pub update: Span,
    /// Time each server after the head needs to process a forwarded update. Default: 0.
    #[serde(alias = "forward_time")]
    #[describe(prefer_alias)]
    pub copy: Span,
}

impl Default for Chain {
    fn default() -> Chain {
        Chain {
            length: 3,
            heartbeat: Span::ms(100),
            timeout: Span::secs(1),
            margin: Span::ms(100),
            query: Span::ZERO,
            update: Span::ZERO,
            copy: Span::ZERO,
        }
    }
}

/// Minimum heartbeat interval, which bounds the number of messages.
const SHORTEST: Span = Span::ms(10);

impl Chain {
    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        let servers = nodes.saturating_sub(1);
        if !(1..=servers).contains(&self.length) {
            let why = format!("must be 1 to {servers} (the number of nodes without the master), found {}", self.length);
            return fail("length", why);
        }
        if self.heartbeat < SHORTEST {
            return fail("heartbeat", format!("{SHORTEST} at least, found {}", self.heartbeat));
        }
        let least = self.heartbeat + self.heartbeat + self.margin;
        if self.timeout < least {
            let why = format!("2 * heartbeat + clock_margin = {least} at least, found {}", self.timeout);
            return fail("timeout", why);
        }
        Ok(())
    }
}
