//! The part of the audit trail that the final state shows: the work that remains, and the contents of the databases.

use std::collections::BTreeMap;

use sim_core::records::audit::{Fact, FactKind, Subject};
use sim_core::{Peer, Time};

use super::{Role, ServiceNode};
use crate::services::messages::Message;
use crate::services::plan::{Part, PartKind, Plan};
use crate::services::runtime::database::{Database, lost_writes};
use crate::services::runtime::server::pause_buffer::BufferedEvent;

/// Returns the facts of the running nodes.
pub(in crate::services) fn collect(nodes: Vec<(Peer, &ServiceNode)>, at: Time) -> Vec<Fact> {
    let Some(plan) = nodes.first().and_then(|(_, node)| node.plan.as_deref()) else { return Vec::new() };
    let requests = nodes.iter().flat_map(|(_, node)| node.requests_in_progress()).chain(outbox_rows(plan));
    let in_progress = |request| Fact::new(FactKind::InProgress, Subject::default(), request, 0);
    // Probes have no request.
    let mut facts: Vec<Fact> = requests.filter(|request| *request != Fact::NONE).map(in_progress).collect();
    for part in &plan.parts {
        let running =
            nodes.iter().filter(|(peer, _)| (part.first..part.first + part.count).contains(&peer.raw()));
        facts.extend(broker_backlog(part, running.count()));
    }
    let mut databases: BTreeMap<u16, Vec<(Peer, &Database)>> = BTreeMap::new();
    for (peer, node) in nodes {
        if let Role::Topic(topic) = &node.role {
            let name = Subject::named(plan.parts[usize::from(node.part)].name);
            let queued = |(subscription, request): (u16, u64)| {
                Fact::new(FactKind::Queued, name, request, subscription.into())
            };
            facts.extend(topic.unfinished().map(queued));
        }
        if let Some((part, member, database)) = node.database(peer) {
            databases.entry(part).or_default().push((member, database));
        }
    }
    databases.values().for_each(|nodes| lost_writes::list_contents(nodes, at, &mut facts));
    facts
}

/// Returns a fact for each subscription that a broker may still have messages for. Its lag does not say which ones.
fn broker_backlog(part: &Part, running: usize) -> Vec<Fact> {
    let Some(topic) = part.topic.as_ref().filter(|topic| topic.cluster.is_some()) else { return Vec::new() };
    let behind =
        (0..topic.subscriptions()).filter(|index| topic.lag(*index) > 0 || running < part.count as usize);
    behind
        .map(|index| Fact::new(FactKind::Queued, Subject::named(part.name), Fact::NONE, index.into()))
        .collect()
}

/// Returns the requests whose rows are still in an outbox.
pub(super) fn outbox_rows(plan: &Plan) -> Vec<u64> {
    let external = plan.parts.iter().find_map(|part| match &part.kind {
        PartKind::Service(_, program) => Some(program.transactions.external.lock()),
        _ => None,
    });
    let outboxes = external.iter().flat_map(|external| external.outboxes.values());
    outboxes.flat_map(|outbox| outbox.rows()).map(|row| row.request).collect()
}

impl ServiceNode {
    /// Returns the requests for which an instance has work.
    fn requests_in_progress(&self) -> Vec<u64> {
        let Role::Server(server) = &self.role else { return Vec::new() };
        let unread = self.pause_buffer.iter().filter_map(|event| match event {
            BufferedEvent::Message(_, _, Message::Call { baggage, .. }) => Some(baggage.request),
            _ => None,
        });
        let jobs = server.jobs.filter_map(|job| Some(job.baggage.request));
        jobs.chain(unread).chain(server.dirty_requests()).chain(server.waiting_items()).collect()
    }
}
