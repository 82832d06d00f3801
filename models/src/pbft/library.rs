//! The PBFT client library, which sends requests to the replicas and accepts a result once f + 1 of them agree (§4.1).
//!
//! In the paper, the client does this itself. Squall's clients accept the first reply, so a separate node on the
//! client's machine compares the replies.

use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::history::Answer;
use sim_core::node::{Context, Node, Reply, Request as Ask, RequestId};
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::message::{Message, Request, Timer, View};
use super::replica::Shared;
use crate::kit::{Command, KvStore};

/// A node that submits requests for clients and waits for f + 1 matching replies.
#[derive(Debug)]
pub struct Library {
    shared: Arc<Shared>,
    /// The latest known view.
    pub(super) view: View,
    /// The pending operation of each client process.
    pub(super) calls: SortedMap<u32, Call>,
}

/// An operation that awaits f + 1 matching replies.
#[derive(Debug)]
pub(super) struct Call {
    id: RequestId,
    request: Arc<Request>,
    /// Each replica's latest reply, with its view.
    answers: SortedMap<Peer, (View, Answer)>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Library {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> Library {
        ctx.status("library", 0);
        Library { shared: shared.clone(), view: 0, calls: SortedMap::new() }
    }

    fn on_request(&mut self, ask: Ask, ctx: &mut Ctx<'_>) {
        let Ask { id, operation, .. } = ask;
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
        ctx.arm(Timer::Unanswered(id.process), self.shared.settings.resend);
        self.calls.insert(id.process, Call { id, request, answers: SortedMap::new() });
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Unanswered(process) = timer
            && let Some(call) = self.calls.get(&process)
        {
            self.shared.replicas().for_each(|peer| ctx.send(peer, Message::Submit(call.request.clone())));
            ctx.arm(timer, self.shared.settings.resend);
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Result { view, process, serial, answer } = message else { return };
        let Some(call) = self.calls.get_mut(&process).filter(|call| call.id.serial == serial) else { return };
        call.answers.insert(from, (view, answer.clone()));
        let equal = call.answers.values().filter(|(_, other)| *other == answer);
        if equal.clone().count() > self.shared.settings.faulty as usize {
            // At least one of these f + 1 replicas is honest.
            self.view = equal.map(|(view, _)| *view).max().unwrap_or(view);
            ctx.reply(call.id, Reply::Done(answer));
            ctx.disarm(Timer::Unanswered(process));
            self.calls.remove(&process);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, tell: &mut dyn FnMut(Carried<'_>)) {
        message.carries(tell);
    }
}
