//! A model of services under load: a graph of services with workers and queues, whose calls go through resilience
//! policies and load balancers.
//!
//! Every instance is an engine node, so the engine provides links, partitions, crashes, pauses, slow nodes and clocks.
//! Nodes are ordered as users, then each service's instances, then proxies, sidecars and topics.
//!
//! Each layer uses only those above it:
//!
//! | layer | contents |
//! |---|---|
//! | `policy` | queues, caches and shedding, which know nothing of graphs |
//! | `settings` | what a scenario states, and its validation |
//! | `messages` | what crosses a link |
//! | `plan` | the graph compiled for a run, and the state that its nodes share |
//! | `runtime` | the state and behaviour of each role |
//! | `steady` | the state that a constant load leads to, in which a warm graph starts |
//! | `node` | the engine's node, which passes each event to a role |

pub mod messages;
pub mod node;
pub(crate) mod plan;
pub mod policy;
pub mod runtime;
pub mod settings;
mod steady;

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::clients::ClientConfig;
use sim_core::engine::nodes::any_node::{AnyMessage, AnyNode};
use sim_core::env::fingerprint::content_hash;
use sim_core::records::audit::{Contract, Fact};
use sim_core::{
    ConfigError, NetworkConfig, NodeGroup, Peer, RoleClass, SimDuration, Terminology, Time, TraceSpan,
};

use crate::interface::capabilities::{
    AuditProbe, Capabilities, ClientRules, DeadlockProbe, LiveNodes, Parts as _, Probes, QueueProbe,
    RoleWords, Tracing, own_names,
};
use crate::interface::deadlock::Deadlocks;
use crate::interface::exchanges::{Exchanges, Turn, Wait};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::spans::{SpanKind, TraceDetails};
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Cluster, CommonQuantity, Delays, Model, NodeState, StateView, Vocabulary};
use messages::vocabulary;
use node::ServiceNode;
use plan::names::intern;
use plan::{NodePlan, Part, Plan, audit, spans};
use runtime::database::Database;
use runtime::{database, server};
pub use settings::Service;
use settings::{Edge, ServiceSpec, broker, store};

impl Model for Service {
    type Node = ServiceNode;
    type Invariants = ();

    const NAME: &'static str = "Service";
    const VALUES: bool = false;
    const SUMMARY: &'static str =
        "a graph of services with queues, policies and balancers; RED, USE and traces are measured";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[
            (CommonQuantity::LostWrites, "lost_writes"),
            (CommonQuantity::Duplicates, "mark_effect repeated"),
            (CommonQuantity::Lag, "lag_max"),
        ]
    }

    const WORDS: Option<Vocabulary> = Some(vocabulary::WORDS);
    const HOOKS: ModelHooks<Self> = ModelHooks {
        capabilities: Self::capabilities,
        probes: Self::probes,
        check_network: Self::check_network,
        ..built_in_hooks!(Service)
    };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster)
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        let (path, reason) = self.warnings().into_iter().next()?;
        Some((intern(&path), reason))
    }

    fn has_planned_stops(&self) -> bool {
        true
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<NodePlan>> {
        let graph = self.with_proxies_as_services();
        let plan = Arc::new(steady::compile(&graph, cluster));
        let group = |(number, part): (usize, &Part)| {
            let configured = graph.services.get(part.name).map(|spec| &spec.zones);
            let configured = configured.or(self.stores.get(part.name).map(|spec| &spec.zones));
            let configured = configured.or(self.topics.get(part.name).map(|spec| &spec.zones));
            let configured = configured.or((number == 0).then_some(&self.users.zones));
            // The remaining parts are the autoscalers and the controllers.
            let zones = configured.map_or(self.control_plane_zone.as_slice(), Vec::as_slice);
            NodeGroup {
                name: part.name.to_string(),
                count: part.count,
                config: NodePlan { plan: Arc::clone(&plan), part: number as u16 },
                processor: cluster.processor.clone(),
                disk: cluster.disk.clone(),
                clock: cluster.clock,
                places: if zones.is_empty() { cluster.places.clone() } else { zones.to_vec() },
            }
        };
        plan.parts.iter().enumerate().map(group).collect()
    }

    fn validate_versions(&self) -> Result<(), ConfigError> {
        if let Some((name, _)) = self.services.iter().find(|(_, spec)| spec.shares_resources()) {
            let reason =
                "has a pool or a lock with `scope: Service`; only its `rollout` can deploy another version";
            return Err(ConfigError::new(format!("services[\"{name}\"]"), reason));
        }
        match self.services.iter().find_map(|(name, spec)| Some((name, spec.kubelet_setting()?))) {
            Some((name, setting)) => {
                let reason = format!(
                    "has a kubelet because of `{setting}`; only its `rollout` can deploy another version"
                );
                Err(ConfigError::new(format!("services[\"{name}\"]"), reason))
            }
            None => Ok(()),
        }
    }

    fn size(&self) -> Option<u32> {
        Some(self.nodes())
    }

    fn time_passes(&self, delays: &Delays) -> bool {
        self.takes_time() || delays.waits
    }

    fn span_kinds(&self, cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind> {
        let plan = Plan::compile(&self.with_proxies_as_services(), &cluster.places);
        spans.iter().map(|span| spans::kind(&plan, span)).collect()
    }

    fn planned(&self) -> Vec<(String, SimDuration, SimDuration)> {
        let replaced = |(name, spec): (&String, &ServiceSpec)| {
            let (name, deploy) = (format!("deployment of {name}"), spec.deploy);
            let instance = move |i: u32| {
                let deploy = deploy?;
                let from = deploy.from + deploy.gap.times(f64::from(i));
                Some((name.clone(), from, from + deploy.linger + deploy.grace + deploy.downtime))
            };
            (0..spec.instances).filter_map(instance).collect::<Vec<_>>()
        };
        self.services.iter().flat_map(replaced).collect()
    }

    fn cost<'n>(mut nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>, at: Time) -> Option<f64> {
        // Usage is shared by all nodes, so any node can report the total.
        nodes.next().and_then(|(_, node)| node.cost(at))
    }

    fn survivors<'n>(
        nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>,
        at: Time,
    ) -> Option<SurvivingWrites> {
        let mut databases: BTreeMap<u16, Vec<(Peer, &Database)>> = BTreeMap::new();
        for (part, item, database) in nodes.filter_map(|(peer, node)| node.database(peer)) {
            databases.entry(part).or_default().push((item, database));
        }
        let all = databases.values().filter_map(|nodes| database::lost_writes::survivors(nodes, at));
        all.reduce(|mut all, mut next| {
            all.writes.extend(next.writes);
            all.acknowledged
                .iter_mut()
                .for_each(|item| item.extend(next.acknowledged.take().unwrap_or_default()));
            all
        })
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>) -> Option<Vec<(Peer, i64)>> {
        let mut nodes = nodes.peekable();
        let rows = nodes.peek().map(|(peer, node)| (*peer, node.outbox_rows()));
        let held: Vec<(Peer, u64)> = nodes.filter_map(|(peer, node)| Some((peer, node.backlog()?))).collect();
        // The backlog lists each item by a client's value. Queued messages and deferred writes have none, so report 0
        // for each.
        let jobs = held.iter().chain(&rows).flat_map(|(peer, count)| (0..*count).map(|_| (*peer, 0)));
        (!held.is_empty()).then(|| jobs.collect())
    }

    fn terminology() -> Terminology {
        let base = crate::consensus::raft::with_replies(Terminology::new())
            .mark_phrases(vocabulary::ACTIONS, vocabulary::MEANINGS)
            .role("empty", RoleClass::Idle)
            .role("idle", RoleClass::Idle)
            .role("starting", RoleClass::Starting)
            .role("serving", RoleClass::Follower)
            .role("leaving", RoleClass::Leaving)
            .role("rollout", RoleClass::Deploying)
            .role("rollback", RoleClass::Deploying)
            .role("unready", RoleClass::Other)
            .label("call", "request")
            .label("return", "reply")
            .label("ask", "forwarded request")
            .label("told", "forwarded reply")
            .label("probe", "health check")
            .label("health", "health check reply")
            .label("twin", "tied request sent")
            .label("begun", "tied request started");
        let guests = [store::terminologies(), broker::terminologies()];
        guests.iter().flatten().fold(base, Terminology::embedding)
    }

    fn methods(&self) -> Vec<String> {
        let name = |call: &Edge| match &call.route {
            Some(route) => format!("{}/{route}", call.to),
            None => call.to.clone(),
        };
        self.users.calls.iter().map(name).collect()
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        node.show_facts(out);
    }
}

impl Service {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            clients: Some(self),
            infrastructure: Some(self),
            parts: Some(self),
            ignores: Some(self),
            is_on_tcp: self.tcp,
            is_diskless: self.is_diskless(),
            tracing: Some(self),
            exchanges: Some(self),
            roles: Some(self),
            ranges: Some(self),
            // A page runs no studies.
            #[cfg(not(target_arch = "wasm32"))]
            planning: Some(self),
            ..Capabilities::default()
        }
    }

    fn probes(&self) -> Probes<'_, ServiceNode> {
        Probes {
            deadlocks: self.can_deadlock().then_some(self),
            audit: Some(self),
            queues: Some(self),
            ..Probes::default()
        }
    }

    fn check_network(&self, network: &NetworkConfig) -> Result<(), ConfigError> {
        self.check_zones(network)
    }
}

impl ClientRules for Service {
    fn user_nodes(&self) -> u32 {
        self.users.nodes
    }

    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        settings::validation::clients::validate(self, cluster.nodes, clients)
    }
}

impl RoleWords for Service {
    fn role_words(&self, group: Option<&str>) -> Vec<(&'static str, &'static str)> {
        let is_meant = |name: &String| group.is_none_or(|group| group == name);
        let stores =
            self.stores.iter().filter(|(name, _)| is_meant(name)).map(|(_, store)| store.model.role_words());
        let brokers = self.topics.iter().filter(|(name, _)| is_meant(name));
        let brokers = brokers.filter_map(|(_, topic)| Some(topic.broker.as_ref()?.role_words()));
        let mut guests: Vec<_> = stores.chain(brokers).collect();
        if group.is_none() || guests.is_empty() {
            guests.push(own_names(Some(vocabulary::GRAPH_VOCABULARY)));
        }
        let mut words = guests.concat();
        words.sort_by_key(|(word, role)| word != role);
        words
    }
}

impl QueueProbe<ServiceNode> for Service {
    fn open_messages(
        &self,
        nodes: LiveNodes<'_, '_, ServiceNode>,
        at: Time,
    ) -> Vec<(String, Vec<SimDuration>)> {
        let nodes: Vec<&ServiceNode> = nodes.map(|(_, node)| node).collect();
        nodes.iter().for_each(|node| node.assert_conserved());
        node::open_messages::collect(&nodes, at)
    }
}

impl Tracing for Service {
    fn tracing(&self) -> Option<String> {
        (self.trace_every.is_none()).then(|| "model.Service.trace_every=1".into())
    }

    fn trace_details(&self, cluster: &Cluster, spans: &[TraceSpan]) -> TraceDetails {
        spans::details(
            &Plan::compile(&self.with_proxies_as_services(), &cluster.places),
            spans,
            self.sidecars(),
        )
    }
}

impl Exchanges for Service {
    fn turn(&self, message: &AnyMessage) -> Option<Turn> {
        match message.get()? {
            messages::Message::Call { attempt, edge, .. } => Some(Turn::Call(content_hash(&(attempt, edge)))),
            messages::Message::Return { attempt, edge, outcome, .. } => {
                Some(Turn::Reply { call: content_hash(&(attempt, edge)), is_error: !outcome.is_ok() })
            }
            _ => None,
        }
    }

    fn requests(&self, sender: &AnyNode, message: &AnyMessage) -> Vec<u64> {
        let (Some(node), Some(messages::Message::Broker(envelope))) =
            (sender.get::<ServiceNode>(), message.get())
        else {
            return Vec::new();
        };
        envelope
            .numbers()
            .into_iter()
            .filter_map(|number| node.publisher_of(envelope.topic, number))
            .collect()
    }

    fn waits(&self, node: &AnyNode) -> Vec<Wait> {
        node.get().and_then(ServiceNode::instance).map_or_else(Vec::new, |instance| instance.waits())
    }
}

impl DeadlockProbe<ServiceNode> for Service {
    fn deadlocks(&self, nodes: LiveNodes<'_, '_, ServiceNode>) -> Deadlocks {
        server::deadlocks::find(nodes.filter_map(|(peer, node)| Some((peer, node.instance()?))))
    }
}

impl AuditProbe<ServiceNode> for Service {
    fn contract(&self) -> Contract {
        audit::contract(self)
    }

    fn applied_requests(&self, nodes: LiveNodes<'_, '_, ServiceNode>) -> Vec<u64> {
        node::applied::requests(nodes.map(|(_, node)| node))
    }

    fn hides_losses(&self) -> bool {
        self.stores.values().any(|store| !store.model.lists_its_log())
    }

    fn audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<NodePlan>> {
        Service { is_audited: true, ..self.clone() }.groups(cluster)
    }

    fn final_facts(&self, nodes: LiveNodes<'_, '_, ServiceNode>, at: Time) -> Vec<Fact> {
        node::final_facts::collect(nodes.collect(), at)
    }
}
