//! The progress that Zab promises: a connected majority commits transactions, and its servers deliver them.

use sim_core::Peer;
use sim_core::records::progress::{LogProgress, MemberProgress};

use super::config::Zab;
use super::server::Server;
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};

impl ProgressProbe<Server> for Zab {
    fn promise(&self) -> Promise {
        Promise::Log
    }

    fn progress(&self, nodes: &[(Peer, &Server)], _: &Scope<'_>) -> Observed {
        observe(nodes)
    }
}

pub(super) fn observe(nodes: &[(Peer, &Server)]) -> Observed {
    if nodes.first().is_none_or(|(_, server)| nodes.len() < server.majority()) {
        return Observed::NO_QUORUM;
    }
    let leaders = nodes.iter().map(|(_, server)| *server).filter(|server| server.is_active_leader());
    let leader = leaders.max_by_key(|server| server.log.last());
    let progress = |(node, server): &(Peer, &Server)| MemberProgress {
        node: *node,
        applied: server.delivered,
        due: leader.map_or(0, |leader| leader.delivered),
        needs_snapshot: false,
    };
    Observed::Log(LogProgress {
        is_waiting: leader.is_none_or(|leader| leader.log.end() > leader.delivered),
        members: nodes.iter().map(progress).collect(),
    })
}
