//! The progress that Multi-Paxos promises: a connected majority chooses commands, and its servers learn them.

use sim_core::Peer;
use sim_core::records::progress::{LogProgress, MemberProgress};

use super::config::{Paxos, Proposers};
use super::proposer::Role;
use super::server::Server;
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};

impl ProgressProbe<Server> for Paxos {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &Server)], _: &Scope<'_>) -> Observed {
        if !nodes.first().is_some_and(|(_, server)| server.is_majority(nodes.len())) {
            return Observed::NO_QUORUM;
        }
        let leaders = nodes.iter().filter_map(|(_, server)| match &server.role {
            Role::Leader(leading) => Some((*server, leading)),
            _ => None,
        });
        let leader = leaders.max_by_key(|(_, leading)| leading.ballot);
        let is_waiting = match self.proposers {
            Proposers::Leader => leader.is_none_or(|(_, leading)| !leading.proposals.is_empty()),
            Proposers::Any => nodes.iter().any(|(_, server)| server.has_work()),
        };
        let due = leader.map_or(0, |(server, _)| server.chosen);
        let progress = |(node, server): &(Peer, &Server)| MemberProgress {
            node: *node,
            applied: server.chosen,
            due,
            needs_snapshot: false,
        };
        Observed::Log(LogProgress { is_waiting, members: nodes.iter().map(progress).collect() })
    }
}
