//! Settings of chain replication, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

/// A chain of servers. The head takes updates and each server passes them on to the next; the tail replies to the clients, and
/// answers queries. The last node of the cluster is the master, which removes servers that fail and appends others at the
/// tail. All other nodes are servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Chain {
    /// Number of servers in the chain, the paper's t. Further servers replace those that fail. Default: 3.
    #[describe(size)]
    pub length: u32,
    /// Interval at which servers report to the master. A server repeats what its successor has not confirmed for as long.
    /// Default: 100 ms.
    pub heartbeat: Span,
    /// Time without a report after which the master removes a server from the chain. Default: 1 s.
    pub timeout: Span,
    /// Time before the end of `timeout` from which the tail answers no more queries, for clocks that run at different
    /// rates. Default: 100 ms.
    #[serde(alias = "clock_margin")]
    #[describe(prefer_alias)]
    pub margin: Span,
    /// Time that the tail takes for a query. Default: 0.
    #[serde(alias = "read_time")]
    #[describe(prefer_alias)]
    pub query: Span,
    /// Time that the head takes for an update. Default: 0.
    #[serde(alias = "write_time")]
    #[describe(prefer_alias)]
    pub update: Span,
    /// Time that each other server takes for an update. Default: 0.
    #[serde(alias = "forward_time")]
    #[describe(prefer_alias)]
    pub copy: Span,
}

impl Default for Chain {
    /// The defaults that the fields document.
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

/// Minimum of the interval between reports, which bounds the number of messages.
const SHORTEST: Span = Span::ms(10);

impl Chain {
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        let servers = nodes.saturating_sub(1);
        if !(1..=servers).contains(&self.length) {
            let why = format!("1 to {servers}, the nodes besides the master, found {}", self.length);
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
