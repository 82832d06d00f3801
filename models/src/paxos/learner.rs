//! The learner: it applies chosen commands in their order, and answers clients (§2.3, §3).
//!
//! In each instance, a leader proposes one value under a number. So a server that has accepted a value under the leader's
//! number needs to hear only that the instance is chosen.

use sim_core::lists::CollectVec as _;
use sim_core::node::Reply;
use sim_core::peer::Peer;

use super::message::{Ballot, Instance, Message, Value, Vote};
use super::server::{Ctx, Server};

/// Most values of a message.
const BATCH: usize = 256;

impl Server {
    /// All instances up to this one are chosen. Answers whether this server knows their values.
    pub(super) fn learn(&mut self, ballot: Ballot, chosen: Instance, ctx: &mut Ctx<'_>) -> bool {
        let before = self.chosen;
        while self.chosen < chosen
            && let Some(vote) = self.votes.get(&(self.chosen + 1)).filter(|vote| vote.ballot == ballot)
        {
            self.choose(vote.value.clone(), ctx);
        }
        if self.chosen > before {
            self.attend(ctx);
        }
        self.chosen >= chosen
    }

    /// The value of the next instance is chosen.
    pub(super) fn choose(&mut self, value: Value, ctx: &mut Ctx<'_>) {
        let instance = self.chosen + 1;
        if self.votes.get(&instance).is_none_or(|vote| vote.value != value) {
            self.vote(instance, Vote { ballot: self.promised, value: value.clone() }, ctx);
        }
        self.chosen = instance;
        let asked = self.asked.remove(&instance);
        let answer = value.as_ref().and_then(|command| self.machine.apply(command, asked.is_some()));
        let Some(asked) = asked else { return };
        let own = (asked.id.process, asked.id.serial);
        if value.is_none_or(|command| (command.process, command.serial) != own) {
            // Another command took the place of this one, which was proposed nowhere else.
            self.ask(asked, ctx);
        } else if let Some(answer) = answer {
            ctx.reply(asked.id, Reply::Done(answer));
        }
    }

    /// The leader is alive.
    pub(super) fn on_heartbeat(&mut self, from: Peer, ballot: Ballot, chosen: Instance, ctx: &mut Ctx<'_>) {
        if ballot < self.seen {
            return ctx.send(from, Message::Refused { ballot: self.seen });
        }
        self.follow(from, ballot, ctx);
        if !self.learn(ballot, chosen, ctx) {
            ctx.send(from, Message::Missing { first: self.chosen + 1 });
        }
    }

    /// A server lacks chosen values.
    pub(super) fn on_missing(&mut self, from: Peer, first: Instance, ctx: &mut Ctx<'_>) {
        if first <= self.chosen {
            let votes = self.votes.range(first..=self.chosen).take(BATCH);
            let values = votes.map(|(_, vote)| vote.value.clone()).collect_vec();
            ctx.send(from, Message::Learn { first, values });
        }
    }

    /// Chosen values arrive.
    pub(super) fn on_learn(&mut self, first: Instance, values: Vec<Value>, ctx: &mut Ctx<'_>) {
        for (instance, value) in (first..).zip(values) {
            if instance == self.chosen + 1 {
                self.choose(value, ctx);
            }
        }
        self.attend(ctx);
    }
}
