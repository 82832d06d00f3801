//! The publisher node: a client library that publishes each request once.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Call, Node, Peer, Reply, Request, RequestId, Value};

use super::NodeConfig;
use super::connection::{Connection, Notice};
use super::message::{Confirmation, Ctx, Frame, Message, Timer};

/// An application that publishes its clients' tasks.
#[derive(Debug)]
pub struct Publisher {
    pub(super) connection: Connection,
    /// Requests that wait for the first connection. `None` once that has opened.
    early: Option<Vec<(RequestId, Value)>>,
    pub(super) unconfirmed: BTreeMap<u64, RequestId>,
    published: u64,
}

impl Node for Publisher {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Publisher {
        let connection = Connection::open(shared, &shared.settings.publisher_addresses, ctx);
        Publisher { connection, early: Some(Vec::new()), unconfirmed: BTreeMap::new(), published: 0 }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.connection
            .on_message(from, message, ctx)
            .into_iter()
            .for_each(|notice| self.on_notice(&notice, ctx));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        self.connection.on_timer(timer, ctx).into_iter().for_each(|notice| self.on_notice(&notice, ctx));
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match (request.operation.call, &mut self.early) {
            (Call::Enqueue(value), Some(early)) => early.push((request.id, value)),
            (Call::Enqueue(value), None) => self.publish(request.id, value, ctx),
            _ => ctx.reply(request.id, Reply::Redirect(Some(self.connection.shared.queue.store()))),
        }
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        self.connection.resets(send);
    }
}

impl Publisher {
    fn publish(&mut self, id: RequestId, value: Value, ctx: &mut Ctx<'_>) {
        // The libraries do not buffer messages while they reconnect.
        if self.connection.broker().is_none() {
            return ctx.reply(id, Reply::Rejected);
        }
        self.published += 1;
        self.connection.send(Frame::Publish(self.published, value), ctx);
        if self.connection.shared.settings.confirm_select {
            self.unconfirmed.insert(self.published, id);
        } else {
            ctx.reply(id, Reply::done());
        }
    }

    fn on_notice(&mut self, notice: &Notice, ctx: &mut Ctx<'_>) {
        match notice {
            Notice::Frame(Frame::Open) => {
                self.early.take().into_iter().flatten().for_each(|(id, value)| self.publish(id, value, ctx));
            }
            Notice::Frame(Frame::Confirm(number, confirmation)) => {
                let Some(id) = self.unconfirmed.remove(number) else { return };
                let reply = match confirmation {
                    Confirmation::Ack => Reply::done(),
                    Confirmation::Nack => Reply::Reset,
                    Confirmation::Returned => Reply::Rejected,
                };
                ctx.reply(id, reply);
            }
            Notice::Lost => {
                std::mem::take(&mut self.unconfirmed)
                    .into_values()
                    .for_each(|id| ctx.reply(id, Reply::Reset));
            }
            Notice::Frame(_) => {}
        }
    }
}
