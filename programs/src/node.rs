//! The node type of the model: the host of a program, or of the services.

use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::types::vocabulary::ANY_KIND;
use sim_core::{Context, Node, PayloadItem, Peer, Reply, Request, Value};

use crate::host::{Ctx, Host, Timer};
use crate::message::{self, Envelope, Message};
use crate::services::{Remark, Service, Services};
use crate::session::Session;
use crate::workload::MaelstromWorkload;

/// A node of a cluster of programs.
pub enum ProgramNode {
    Host(Box<Host>),
    Services(Box<ServiceHost>),
}

/// The node that answers for all services.
pub struct ServiceHost {
    pub(crate) session: Arc<Session>,
    services: Services,
}

impl Node for ProgramNode {
    type Config = Arc<Session>;
    type Message = Message;
    type Timer = Timer;

    const MESSAGE_KINDS: &'static [&'static str] = &[ANY_KIND];
    const HOOKS: NodeHooks<Self> = NodeHooks {
        // See `latency-for` in Maelstrom's net.clj.
        delays_loopback: true,
        managed_nodes: Self::managed_nodes,
        ..NodeHooks::NONE
    };

    fn boot(session: &Arc<Session>, ctx: &mut Context<'_, Message, Timer>) -> ProgramNode {
        if ctx.me() == session.services() {
            ProgramNode::Services(Box::new(ServiceHost {
                session: session.clone(),
                services: Services::default(),
            }))
        } else {
            ProgramNode::Host(Box::new(Host::boot(session, ctx)))
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Context<'_, Message, Timer>) {
        match self {
            ProgramNode::Host(host) => host.on_message(&message.line, ctx),
            ProgramNode::Services(host) => host.answer(from, &message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Message, Timer>) {
        if let ProgramNode::Host(host) = self {
            host.on_timer(timer, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, Message, Timer>) {
        match self {
            ProgramNode::Host(host) => host.on_request(request, ctx),
            ProgramNode::Services(_) => ctx.reply(request.id, Reply::Rejected),
        }
    }

    fn progress(&self) -> u64 {
        if let ProgramNode::Host(host) = self { host.state.progress() } else { 0 }
    }

    fn message_bytes(message: &Message) -> u32 {
        u32::try_from(message.line.len()).unwrap_or(u32::MAX)
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.for_each_number(&mut |number| emit(PayloadItem::Value(&Value::Int(number))));
    }
}

impl ProgramNode {
    fn managed_nodes(_: &Arc<Session>) -> u32 {
        1
    }
}

impl ServiceHost {
    /// Replies through the node that sent the request, which hands the reply to its program.
    fn answer(&mut self, from: Peer, request: &Message, ctx: Ctx<'_, '_>) {
        let Ok(Envelope { src, dest, body, .. }) = Envelope::parse(&request.line) else { return };
        let Some(service) = Service::named(&dest) else { return };
        if !self.services.seen.insert(request.id) {
            return;
        }
        let (mut reply, remark) = self.services.serve(service, &src, &body, ctx.rng());
        match remark {
            Some(Remark::Stale(latest)) => {
                ctx.mark("stale answer");
                let line = format!("{dest} answers from an old state; the latest value is {latest}");
                ctx.log(crate::secrets::masked(&line));
            }
            // The clients of a register overwrite each other on purpose.
            Some(Remark::Overwrites(writer))
                if self.session.settings.workload != MaelstromWorkload::LinKv =>
            {
                ctx.mark("unseen value overwritten");
                ctx.log(format!("{writer} has changed this key since {src} read it"));
            }
            _ => {}
        }
        reply["in_reply_to"] = body.get("msg_id").cloned().unwrap_or_default();
        let mut shared = self.session.shared();
        shared.server_messages += 1;
        let (id, kind) = (shared.next_id(), shared.kind(reply["type"].as_str().unwrap_or_default()));
        ctx.send(from, Message { id, kind, line: message::line(id, &dest, &src, &reply).into() });
    }
}
