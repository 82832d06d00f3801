//! Runs the frozen `Service`. Its node wraps the living node, and converts messages and timers.

use sim_core::__private::{Hosting, Tcp, Transit, UserNodes};
use std::any::Any;
use std::sync::Arc;

use sim_core::__private::{ClientConfig, Connections, Contract, Fact};
use sim_core::{
    Context, Node, NodeGroup, PayloadItem, Peer, Request, SimDuration, SyncId, SyncResult, Terminology, Time,
    TraceSpan,
};

use super::compiled::{NodePlan, Plan};
use super::frozen::Frozen;
use super::messages::{Message, Reminder};
use super::settings::Service;
use crate::interface::capabilities::{
    AuditProbe, Capabilities, ClientRules, DeadlockProbe, Infrastructure, LiveNodes, Probes,
};
use crate::interface::deadlock::Deadlocks;
use crate::interface::spans::SpanKind;
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Cluster, Delays, Model, NodeState, StateView, Vocabulary};
use crate::kit::embedding::embed;
use crate::services::messages::store::DbTimer;
use crate::services::node::ServiceNode as LivingNode;
use crate::services::settings::Service as Living;
use crate::services::{messages as message, plan as compile};

pub struct ServiceNode(LivingNode);

type Ctx<'a> = Context<'a, Message, Reminder>;

impl Model for Service {
    type Node = ServiceNode;
    type Invariants = ();

    const NAME: &'static str = Living::NAME;
    const VALUES: bool = Living::VALUES;
    const SUMMARY: &'static str = Living::SUMMARY;
    const WORDS: Option<Vocabulary> = Living::WORDS;
    const FREEZE: Option<fn(&dyn Any) -> Option<Service>> =
        Some(|living| Service::freeze_whole(living.downcast_ref()?));

    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.thaw().validate(cluster)
    }
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<NodePlan>> {
        freeze_groups(self.thaw().groups(cluster))
    }
    fn validate_versions(&self) -> Result<(), (String, String)> {
        self.thaw().validate_versions()
    }
    fn has_planned_stops(&self) -> bool {
        self.thaw().has_planned_stops()
    }
    fn size(&self) -> Option<u32> {
        self.thaw().size()
    }
    fn time_passes(&self, delays: &Delays) -> bool {
        self.thaw().time_passes(delays)
    }
    fn span_kinds(&self, cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind> {
        self.thaw().span_kinds(cluster, spans)
    }
    fn planned(&self) -> Vec<(String, SimDuration, SimDuration)> {
        self.thaw().planned()
    }
    fn methods(&self) -> Vec<String> {
        self.thaw().methods()
    }
    fn cost<'n>(nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>, at: Time) -> Option<f64> {
        Living::cost(nodes.map(living_node), at)
    }
    fn survivors<'n>(
        nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>,
        at: Time,
    ) -> Option<SurvivingWrites> {
        Living::survivors(nodes.map(living_node), at)
    }
    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>) -> Option<Vec<(Peer, i64)>> {
        Living::backlog(nodes.map(living_node))
    }
    fn terminology() -> Terminology {
        Living::terminology()
    }
    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        if let NodeState::Up(node) = state {
            Living::inspect(NodeState::Up(&node.0), view);
        }
    }

    crate::compat::views::deprecated_views!();

    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { clients: Some(self), infrastructure: Some(self), ..Capabilities::default() }
    }

    fn probes(&self) -> Probes<'_, ServiceNode> {
        Probes {
            deadlocks: self.thaw().probes().deadlocks.is_some().then_some(self),
            audit: Some(self),
            ..Probes::default()
        }
    }
}

impl Infrastructure for Service {
    fn hosting(&self, cluster: &Cluster) -> Hosting {
        self.thaw().hosting(cluster)
    }
}

impl ClientRules for Service {
    fn user_nodes(&self) -> u32 {
        self.users.nodes
    }

    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), (String, String)> {
        self.thaw().check_clients(cluster, clients)
    }
}

impl DeadlockProbe<ServiceNode> for Service {
    fn deadlocks(&self, nodes: LiveNodes<'_, '_, ServiceNode>) -> Deadlocks {
        self.thaw().deadlocks(&mut nodes.map(living_node))
    }
}

impl AuditProbe<ServiceNode> for Service {
    fn contract(&self) -> Contract {
        self.thaw().contract()
    }

    fn audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<NodePlan>> {
        freeze_groups(self.thaw().audited_groups(cluster))
    }

    fn final_facts(&self, nodes: LiveNodes<'_, '_, ServiceNode>, at: Time) -> Vec<Fact> {
        self.thaw().final_facts(&mut nodes.map(living_node), at)
    }
}

impl Node for ServiceNode {
    type Config = NodePlan;
    type Message = Message;
    type Timer = Reminder;

    const MESSAGE_KINDS: &'static [&'static str] = LivingNode::MESSAGE_KINDS;
    const OWN_WORK: bool = LivingNode::OWN_WORK;
    const CONNECTED: bool = LivingNode::CONNECTED;

    fn boot(config: &NodePlan, ctx: &mut Ctx<'_>) -> ServiceNode {
        ServiceNode(host(ctx, |ctx| LivingNode::boot(&config.living(), ctx)))
    }
    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_message(from, message.thaw(), ctx));
    }
    fn on_timer(&mut self, timer: Reminder, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_timer(timer.thaw(), ctx));
    }
    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_request(request, ctx));
    }
    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_synced(sync, result, ctx));
    }
    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_faster(ctx));
    }
    fn on_slower(&mut self, paused_for: SimDuration, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_slower(paused_for, ctx));
    }
    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        host(ctx, |ctx| self.0.on_disconnect(peer, ctx));
    }
    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        host(ctx, |ctx| self.0.on_stop(ctx))
    }
    fn on_silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(Reminder, SimDuration)> {
        self.0.on_silence(me, now, silent, stopped).map(|(timer, after)| (Reminder::freeze(&timer), after))
    }
    fn connections(config: &NodePlan) -> Connections {
        LivingNode::connections(&config.living())
    }
    fn user_nodes(config: &NodePlan) -> UserNodes {
        LivingNode::user_nodes(&config.living())
    }
    fn locate_clients(config: &NodePlan, zones: &[Option<&str>]) {
        LivingNode::locate_clients(&config.living(), zones);
    }
    fn transit(config: &NodePlan, link: (Peer, Peer), message: &Message) -> Transit {
        LivingNode::transit(&config.living(), link, &message.thaw())
    }
    fn tcp(config: &NodePlan, link: (Peer, Peer), message: &Message) -> Option<Tcp> {
        LivingNode::tcp(&config.living(), link, &message.thaw())
    }
    fn keeps_connection(&self, message: &Message) -> bool {
        self.0.keeps_connection(&message.thaw())
    }
    fn on_connection_lost(&mut self, to: Peer, message: &Message) -> Option<Reminder> {
        Frozen::freeze(&self.0.on_connection_lost(to, &message.thaw()))
    }
    fn watches_machines(config: &NodePlan) -> bool {
        LivingNode::watches_machines(&config.living())
    }
    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        self.0.resets(&mut |to, message| send(to, Message::freeze(&message)));
    }
    fn progress(&self) -> u64 {
        self.0.progress()
    }
    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }
    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }
    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(emit);
    }
    fn refusal(message: &Message) -> Option<Message> {
        message.refused()
    }
    fn reply_while_paused(message: &Message) -> Option<Message> {
        Frozen::freeze(&LivingNode::reply_while_paused(&message.thaw()))
    }
}

/// Runs a handler of the living node, and passes on its effects.
fn host<R>(ctx: &mut Ctx<'_>, handler: impl FnOnce(&mut Context<'_, message::Message, DbTimer>) -> R) -> R {
    embed(ctx, (|message| Message::freeze(&message), |timer| Reminder::freeze(&timer)), handler)
}

fn living_node((peer, node): (Peer, &ServiceNode)) -> (Peer, &LivingNode) {
    (peer, &node.0)
}

/// Converts the groups of one graph, which share their plan.
fn freeze_groups(groups: Vec<NodeGroup<compile::NodePlan>>) -> Vec<NodeGroup<NodePlan>> {
    let mut plan = None;
    let freeze = |group: NodeGroup<compile::NodePlan>| {
        let NodeGroup { name, count, config, processor, disk, clock, places } = group;
        let plan = Arc::clone(plan.get_or_insert_with(|| Plan::standing_for(&config.plan)));
        NodeGroup {
            name,
            count,
            config: NodePlan { plan, part: config.part },
            processor,
            disk,
            clock,
            places,
        }
    };
    groups.into_iter().map(freeze).collect()
}
