//! The PBFT client library, which sends requests to the replicas and accepts a result once f + 1 of them agree (§4.1).
//!
//! In the paper, the client does this itself. Squall's clients accept the first reply, so a separate node on the
//! client's machine compares the replies.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::{Answer, Context, Node, PayloadItem, Peer, Reply, Request as Ask, RequestId};

use super::message::{Message, Request, Timer, View};
use super::replica::NodeConfig;
use crate::kit::{Command, KvStore};

/// A node that submits requests for clients and waits for f + 1 matching replies.
#[derive(Debug)]
pub struct ClientLibrary {
    pub(super) shared: Arc<NodeConfig>,
    /// The latest known view.
    pub(super) view: View,
    /// The pending operation of each client process.
    pub(super) calls: BTreeMap<u32, PendingCall>,
    /// The latest completed operation. Only the player reads it.
    pub(super) completed: Option<PendingCall>,
}

/// An operation that awaits f + 1 matching replies.
#[derive(Debug)]
pub(super) struct PendingCall {
    id: RequestId,
    pub(super) request: Arc<Request>,
    /// Each replica's latest reply, with its view.
    pub(super) replies: BTreeMap<Peer, (View, Answer)>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for ClientLibrary {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> ClientLibrary {
        ctx.status("library", 0);
        ClientLibrary { shared: shared.clone(), view: 0, calls: BTreeMap::new(), completed: None }
    }

    fn on_request(&mut self, incoming: Ask, ctx: &mut Ctx<'_>) {
        let Ask { id, operation, .. } = incoming;
        if !KvStore::offers(&operation.call) {
            return ctx.reply(id, Reply::Rejected);
        }
        if let Some(call) = self.calls.get_mut(&id.process)
            && call.id.serial == id.serial
        {
            // A retry of the request in progress: reply to the newest attempt.
            call.id = id;
            return;
        }
        let command = Command { process: id.process, serial: id.serial, operation };
        let request = Arc::new(Request { client: ctx.me(), command });
        ctx.send(self.shared.primary(self.view), Message::Submit(request.clone()));
        ctx.arm(Timer::Unanswered(id.process), self.shared.settings.client_timeout);
        self.calls.insert(id.process, PendingCall { id, request, replies: BTreeMap::new() });
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Unanswered(process) = timer
            && let Some(call) = self.calls.get(&process)
        {
            self.shared.replicas().for_each(|peer| ctx.send(peer, Message::Submit(call.request.clone())));
            ctx.arm(timer, self.shared.settings.client_timeout);
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Result { view, process, serial, answer } = message else { return };
        let Some(call) = self.calls.get_mut(&process).filter(|call| call.id.serial == serial) else { return };
        call.replies.insert(from, (view, answer.clone()));
        let equal = call.replies.values().filter(|(_, other)| *other == answer);
        if equal.clone().count() >= self.shared.settings.replies() as usize {
            // At least one of the f + 1 matching replies is from an honest replica, so the answer is correct.
            self.view = equal.map(|(view, _)| *view).max().unwrap_or(view);
            ctx.reply(call.id, Reply::Done(answer));
            ctx.disarm(Timer::Unanswered(process));
            self.completed = self.calls.remove(&process);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(visit);
    }
}
