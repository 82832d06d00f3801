//! Runs the frozen `Service`. Its node wraps the living node, and converts messages and timers.

use std::any::Any;
use std::sync::Arc;

use sim_core::__private::{Contract, Fact};
use sim_core::{
    ClientConfig, Context, Node, NodeGroup, PayloadItem, Peer, Request, SimDuration, SyncId, SyncResult,
    Terminology, Time, TraceSpan,
};

use super::compiled::{NodePlan, Plan};
use super::frozen::Frozen;
use super::messages::{Message, Reminder};
use super::settings::Service;
use crate::interface::deadlock::Deadlocks;
use crate::interface::spans::SpanKind;
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Cluster, Delays, Model, NodeState, StateView, Vocabulary};
use crate::services::config::Service as Living;
use crate::services::database::embedded::DbTimer;
use crate::services::graph::compile;
use crate::services::message;
use crate::services::node::ServiceNode as LivingNode;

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
    fn audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<NodePlan>> {
        freeze_groups(self.thaw().audited_groups(cluster))
    }
    fn validate_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), (String, String)> {
        self.thaw().validate_clients(cluster, clients)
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
    fn contract(&self) -> Option<Contract> {
        self.thaw().contract()
    }
    fn may_deadlock(&self) -> bool {
        self.thaw().may_deadlock()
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
    fn deadlocks<'n>(nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>) -> Deadlocks {
        Living::deadlocks(nodes.map(living_node))
    }
    fn final_facts<'n>(nodes: impl Iterator<Item = (Peer, &'n ServiceNode)>, at: Time) -> Vec<Fact> {
        Living::final_facts(nodes.map(living_node), at)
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
    fn has_connections(config: &NodePlan) -> bool {
        LivingNode::has_connections(&config.living())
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
    let mut effects = Vec::new();
    let result = ctx.host(ctx.me(), &mut effects, handler);
    for effect in effects {
        ctx.pass(effect.map(|message| Message::freeze(&message), |timer| Reminder::freeze(&timer)));
    }
    result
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
