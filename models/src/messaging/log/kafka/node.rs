//! The node of the preset: a node of a partitioned log that boots with Kafka's further options.

use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Node, PayloadItem, Peer, Request, SimDuration, SyncId, SyncResult};

use crate::messaging::log::application::Ctx;
use crate::messaging::log::options::Options;
use crate::messaging::log::{Member, MemberConfig, Message, Timer};

/// A node of a Kafka cluster, or one of its clients.
pub struct KafkaNode(pub(super) Member);

/// Boot configuration of a [`KafkaNode`].
pub struct KafkaNodeConfig {
    pub(super) member: MemberConfig,
    pub(super) options: Options,
    /// Whether the node is a guest of a service graph.
    pub(super) is_hosted: bool,
}

impl Node for KafkaNode {
    type Config = KafkaNodeConfig;
    type Message = Message;
    type Timer = Timer;

    const MESSAGE_KINDS: &'static [&'static str] = Member::MESSAGE_KINDS;
    const OWN_WORK: bool = Member::OWN_WORK;
    const CONNECTED: bool = Member::CONNECTED;
    const CONNECTIONS: bool = Member::CONNECTIONS;
    const HOOKS: NodeHooks<Self> = NodeHooks { heap_bytes: Self::heap_bytes, ..NodeHooks::NONE };

    fn boot(config: &KafkaNodeConfig, ctx: &mut Ctx<'_>) -> KafkaNode {
        let mut member = Member::boot(&config.member, ctx);
        match &mut member {
            Member::Broker(broker) => broker.set_options(config.options, ctx),
            Member::Controller(controller) => controller.set_options(config.options, ctx),
            Member::Application(application) => application.options = config.options,
            Member::Consumer(consumer) => consumer.is_hosted = config.is_hosted,
            Member::View(_) => {}
        }
        KafkaNode(member)
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.0.on_message(from, message, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        self.0.on_timer(timer, ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        self.0.on_request(request, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.0.on_synced(sync, result, ctx);
    }

    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        self.0.on_faster(ctx);
    }

    fn on_slower(&mut self, paused_for: SimDuration, ctx: &mut Ctx<'_>) {
        self.0.on_slower(paused_for, ctx);
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        self.0.on_disconnect(peer, ctx);
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        self.0.on_stop(ctx)
    }

    fn progress(&self) -> u64 {
        self.0.progress()
    }

    fn message_bytes(message: &Message) -> u32 {
        Member::message_bytes(message)
    }

    fn message_kind(message: &Message) -> &'static str {
        Member::message_kind(message)
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        Member::carries(message, emit);
    }

    fn refusal(message: &Message) -> Option<Message> {
        Member::refusal(message)
    }
}

impl KafkaNode {
    fn heap_bytes(&self) -> usize {
        (Member::HOOKS.heap_bytes)(&self.0)
    }
}
