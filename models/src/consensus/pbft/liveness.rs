//! The progress that PBFT promises: a connected quorum of honest replicas executes requests, if at most f replicas lie.

use sim_core::Peer;
use sim_core::records::progress::{LogProgress, MemberProgress};

use super::config::Pbft;
use super::replica::Replica;
use crate::interface::progress::Observed;

/// Returns the progress of the connected `replicas`.
pub(super) fn observe(pbft: &Pbft, mut replicas: Vec<&Replica>) -> Observed {
    let faulty = pbft.f as usize;
    if pbft.byzantine.len() > faulty {
        return Observed::NothingDue("more than f replicas lie; remove some from `byzantine`, or raise `f`");
    }
    replicas.retain(|replica| pbft.byzantine.iter().all(|liar| Peer::node(liar.replica) != replica.me));
    if replicas.len() < pbft.quorum() as usize {
        return Observed::NO_QUORUM;
    }
    let executed = replicas.iter().map(|replica| replica.executed).max().unwrap_or(0);
    // It takes f + 1 replicas to force a view change (§4.5.2).
    let waiting =
        replicas.iter().filter(|replica| replica.executed == executed && !replica.waiting.is_empty());
    let progress = |replica: &&Replica| MemberProgress {
        node: replica.me,
        applied: replica.executed,
        // There are no heartbeats, so a replica fetches only the requests that it has heard of.
        due: executed.min(replica.highest_seen),
        needs_snapshot: false,
    };
    Observed::Log(LogProgress {
        is_waiting: waiting.count() > faulty,
        members: replicas.iter().map(progress).collect(),
    })
}
