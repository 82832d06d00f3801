//! Facts about the membership: a server's configuration, and the overrides with which a viewer changes it.

use serde::Serialize;
use sim_core::Peer;
use sim_core::env::fingerprint::content_hash;

use crate::consensus::diagram::FOLLOWERS_SHOWN;
use crate::consensus::raft::membership::Membership;
use crate::consensus::raft::membership::admin::{Action, Admin};
use crate::consensus::raft::node::RaftNode;
use crate::interface::StateView;
use crate::interface::facts::Fact;

/// The latest configuration in a server's log. Servers are named by index.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Configuration {
    /// The index of its entry, or of the snapshot that holds it.
    index: u64,
    voters: Vec<usize>,
    outgoing: Vec<usize>,
    learners: Vec<usize>,
    /// The number of commands that it completes.
    commands_done: u32,
}

/// The administrator's commands, and the overrides that append one. The player fills in `{at}` and `{node}`.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct MembershipControl {
    add: &'static str,
    remove: &'static str,
    commands: Vec<Command>,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Command {
    at: u64,
    /// The verb and the server. `None` for other commands.
    change: Option<(Verb, u32)>,
}

#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "lowercase")]
enum Verb {
    Add,
    Remove,
}

impl Fact for Configuration {
    const KIND: &'static str = "configuration";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for MembershipControl {
    const KIND: &'static str = "membership control";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl RaftNode {
    pub(super) fn show_configuration(&self, view: &mut StateView<'_>) {
        let Some((index, membership)) = self.memberships.last() else { return };
        let indexes = |peers: &[Peer]| peers.iter().map(|peer| peer.index()).collect();
        view.show_of((index, membership), || Configuration {
            index: *index,
            voters: indexes(&membership.voters),
            outgoing: indexes(&membership.outgoing),
            learners: indexes(&membership.learners),
            commands_done: membership.lines_done,
        });
    }

    /// Offers membership changes. Fixed quorums forbid them, and without `no_op` they would wait for a write.
    pub(in crate::consensus::raft) fn show_control(&self, view: &mut StateView<'_>) {
        let raft = &self.shared.raft;
        let is_drawn = view.wants_facts() && self.shared.members.len() <= FOLLOWERS_SHOWN;
        if !is_drawn || !raft.no_op || raft.quorums.is_some() {
            return;
        }
        let command = |admin: &Admin| Command {
            at: admin.at.0,
            change: match admin.action {
                Action::AddServer(node) => Some((Verb::Add, node)),
                Action::RemoveServer(node) => Some((Verb::Remove, node)),
                _ => None,
            },
        };
        view.show_of((), || MembershipControl {
            add: r#"model.Raft.admin+=(at: "{at}", do: AddServer({node}))"#,
            remove: r#"model.Raft.admin+=(at: "{at}", do: RemoveServer({node}))"#,
            commands: raft.admin.iter().map(command).collect(),
        });
    }
}

/// Returns the label of a configuration's log entry.
pub(super) fn configuration_label(membership: &Membership) -> String {
    match membership.voters.len() {
        _ if membership.is_joint() => "joint".into(),
        _ if !membership.learners.is_empty() => "learner".into(),
        1 => "1 voter".into(),
        voters => format!("{voters} voters"),
    }
}

#[cfg(test)]
crate::interface::facts::test_typescript!("raft.ts": Configuration, MembershipControl);
