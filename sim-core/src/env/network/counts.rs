//! The totals of a run's messages.

use serde::{Deserialize, Serialize};

/// Counts of messages by delivery outcome, including client requests and replies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkCounts {
    /// Messages sent.
    pub sent: u64,
    /// Messages delivered to a running node or a client.
    pub delivered: u64,
    /// Total bytes sent.
    pub bytes: u64,
    /// Messages lost on a link.
    pub lost: u64,
    /// Messages delivered a second time.
    pub duplicated: u64,
    /// Messages blocked by a partition.
    pub blocked: u64,
    /// Messages dropped because a link's queue was full or they exceeded its MTU.
    pub overflowed: u64,
    /// Messages dropped because a checksum detected corruption.
    pub corrupted: u64,
    /// Messages that arrived at a node that was down.
    pub to_dead: u64,
    /// Messages rejected because a node's inbox was full.
    pub inbox_full: u64,
}
