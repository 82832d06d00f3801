//! Administrative commands for a Raft cluster: adding and removing members, and transferring leadership.
//!
//! Every node knows the list of commands. The leader runs the next command once its clock reaches the command's time.
//! Each membership entry in the log stores the number of completed commands, so a new leader resumes where the old
//! leader stopped.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, SimDuration};

/// An administrative command. Commands run in the order listed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Admin {
    /// Earliest start time, on the leader's clock.
    pub at: SimDuration,
    /// Command to execute.
    #[serde(rename = "do")]
    pub action: Action,
    /// If set, the command runs only if the node with this index is the leader; any other leader skips the command.
    /// Default: any leader.
    #[serde(default)]
    pub by: Option<u32>,
}

/// Administrative action. Nodes are identified by index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Action {
    /// Adds a learner, which receives the log but does not vote (dissertation §4.2.1).
    AddLearner(u32),
    /// Adds a voter. The node is a learner until it has caught up with the leader's log. If it cannot catch up, the
    /// change is aborted (dissertation §4.2.1).
    AddServer(u32),
    /// Removes a voter or learner.
    RemoveServer(u32),
    /// Removes the current leader (dissertation §4.2.2).
    RemoveLeader,
    /// Replaces the set of voters, in one joint change (dissertation §4.3) or one server at a time, depending on
    /// `membership_change`.
    SetVoters(Vec<u32>),
    /// Transfers leadership to this node or, with `None`, to the most up-to-date follower (dissertation §3.10).
    Transfer(Option<u32>),
}

/// Method of changing the membership.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum MembershipChange {
    /// One server at a time (dissertation §4.1). Each change waits until an entry of the leader's term is committed
    /// (Ongaro's note to the raft-dev list, 2015).
    #[default]
    Single,
    /// Joint consensus: a transitional configuration needs quorums of both the old and the new voters (§6, dissertation
    /// §4.3).
    Joint,
}

impl Action {
    /// Returns whether this is a leadership transfer, which leaves the membership unchanged.
    #[must_use]
    pub fn is_transfer(&self) -> bool {
        matches!(self, Action::Transfer(_))
    }

    /// Validates the action's node indexes for a cluster of `nodes` nodes.
    pub(crate) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let named: &[u32] = match self {
            Action::AddLearner(node) | Action::AddServer(node) | Action::RemoveServer(node) => &[*node],
            Action::SetVoters(list) if list.is_empty() => {
                return Err(ConfigError::new("SetVoters", "requires at least one node"));
            }
            Action::SetVoters(list) => {
                if let Some(twice) = list.iter().enumerate().find(|(i, node)| list[..*i].contains(node)) {
                    return Err(ConfigError::new("SetVoters", format!("node {} is named twice", twice.1)));
                }
                list
            }
            Action::Transfer(node) => node.as_slice(),
            Action::RemoveLeader => &[],
        };
        match named.iter().find(|node| **node >= nodes) {
            Some(node) => {
                Err(ConfigError::new("", format!("there is no node {node}; there are 0 to {}", nodes - 1)))
            }
            None => Ok(()),
        }
    }
}
