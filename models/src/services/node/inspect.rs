//! Read-only views of a service node, for metrics and the player.

use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::custom::decider::Decider;
use sim_core::types::number::trimmed;
use sim_core::types::peer::with_group_name;
use sim_core::{Peer, Time};

use super::{Role, ServiceNode};
use crate::services::plan::{Part, PartKind};
use crate::services::runtime::database::Database;
use crate::services::runtime::platform::manager::ManagedService;
use crate::services::runtime::server::deadlocks::Instance;

impl ServiceNode {
    /// Returns the whole graph's cost up to `at`, if it has prices.
    pub(crate) fn cost(&self, at: Time) -> Option<f64> {
        self.plan.as_ref()?.cost(at)
    }

    /// Returns this node's state for the search for deadlocks, if it is a service instance.
    pub(in crate::services) fn instance(&self) -> Option<Instance<'_>> {
        let plan = self.plan.as_deref()?;
        let part = &plan.parts[usize::from(self.part)];
        let (Role::Server(server), PartKind::Service(spec, _)) = (&self.role, &part.kind) else {
            return None;
        };
        Some(Instance { plan, part, spec, server, caller: &self.caller })
    }

    /// Returns the ID of the request that has published a topic's message with this number.
    pub(in crate::services) fn publisher_of(&self, topic: u16, number: i64) -> Option<u64> {
        let cluster = self.plan.as_ref()?.parts[usize::from(topic)].topic.as_ref()?.cluster.as_ref()?;
        Some(cluster.message(number)?.baggage.request)
    }

    /// For a database node, returns the database's index in `Plan::parts`, the node's ID within the database, and its
    /// state.
    pub(crate) fn database(&self, me: Peer) -> Option<(u16, Peer, &Database)> {
        let Role::Store(database) = &self.role else { return None };
        let first = self.plan.as_ref()?.parts[usize::from(self.part)].first;
        Some((self.part, Peer::node(me.index() as u32 - first), database))
    }

    /// Returns the number of messages that a topic has not delivered or that only this consumer has, and of keys that
    /// an instance has not written back. Returns `None` if this node can have neither.
    pub(crate) fn backlog(&self) -> Option<u64> {
        let own = match (&self.role, &self.plan.as_ref()?.parts[usize::from(self.part)].kind) {
            (Role::Topic(topic), _) => Some(topic.lag()),
            (Role::Broker, _) => self.broker_backlog(),
            (Role::Server(server), PartKind::Service(_, program)) if !program.write_backs.is_empty() => {
                Some(server.dirty_key_count())
            }
            _ => None,
        };
        let held = self.guests.iter().flat_map(|guests| guests.host.held_messages());
        held.map(|held| held.count).chain(own).reduce(|sum, count| sum + count)
    }

    /// Returns the number of rows in all outboxes of the graph.
    pub(crate) fn outbox_rows(&self) -> u64 {
        self.plan.as_ref().map_or(0, |plan| super::final_facts::outbox_rows(plan).len() as u64)
    }

    /// Adds the node's role-specific state and its circuit breakers to a state snapshot.
    pub(crate) fn glance(&self, snapshot: &mut StateSnapshot) {
        let Some(plan) = &self.plan else { return };
        let part = &plan.parts[usize::from(self.part)];
        snapshot.put("service", part.name);
        match &self.role {
            Role::Users(_) | Role::Broker => {}
            Role::Server(server) => server.glance(snapshot),
            Role::Proxy(relay) => relay.glance(snapshot),
            Role::Topic(topic) => snapshot.put("not delivered", topic.lag()),
            Role::Store(database) => with_group_name(part.name, || database.node.glance(snapshot)),
            Role::Manager(_) => ManagedService::of(plan, part).iter().for_each(|of| of.glance(snapshot)),
        }
        self.guests.iter().for_each(|guests| with_group_name(part.name, || guests.host.glance(snapshot)));
        self.caller.glance(part, snapshot);
        self.glance_at_policies(part, snapshot);
    }

    /// Adds the state of the user's own policies.
    fn glance_at_policies(&self, part: &Part, snapshot: &mut StateSnapshot) {
        let own = match &self.role {
            Role::Server(server) => server.admit_by.as_ref(),
            Role::Manager(manager) => manager.decider(),
            _ => None,
        };
        for (name, value) in own.into_iter().flat_map(Decider::state) {
            snapshot.item("policy", name, trimmed(value, 6));
        }
        for (index, edge) in (0..).zip(&part.edges) {
            for (name, value) in self.caller.deciders(index).flat_map(Decider::state) {
                let earlier =
                    part.edges[..usize::from(index)].iter().filter(|other| other.to == edge.to).count();
                let call = if earlier > 0 { format!(", call {}", earlier + 1) } else { String::new() };
                snapshot.item("policy", format_args!("{name} to {}{call}", edge.spec.to), trimmed(value, 6));
            }
        }
    }
}
