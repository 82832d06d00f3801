//! Reads beside the log: the leader answers from its own state once a majority has confirmed that nobody outbid it.

use sim_core::node::Reply;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;

use super::message::{Ballot, Instance, Message};
use super::proposer::Role;
use super::server::{Ask, Ctx, Server};

/// A read under way.
#[derive(Debug)]
pub(super) struct Reading {
    number: u64,
    /// The last instance that may have been chosen before the read.
    after: Instance,
    pub(super) ask: Ask,
    confirmed: SortedSet<Peer>,
}

impl Server {
    /// The leader begins a read.
    pub(super) fn read(&mut self, ask: Ask, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { unreachable!("only the leader reads") };
        leading.latest_read += 1;
        let (ballot, number) = (leading.ballot, leading.latest_read);
        let after = self.chosen.max(leading.adopted);
        leading.reads.push(Reading { number, after, ask, confirmed: SortedSet::new() });
        self.broadcast(Message::Confirm { ballot, read: number }, ctx);
    }

    /// The leader asks whether anybody has outbid it.
    pub(super) fn on_confirm(&mut self, from: Peer, ballot: Ballot, read: u64, ctx: &mut Ctx<'_>) {
        if ballot < self.seen {
            ctx.send(from, Message::Refused { ballot: self.seen });
        } else if from == self.me {
            self.on_confirmed(from, ballot, read, ctx);
        } else {
            ctx.send(from, Message::Confirmed { ballot, read });
        }
    }

    /// An acceptor knows of no higher number.
    pub(super) fn on_confirmed(&mut self, from: Peer, ballot: Ballot, read: u64, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { return };
        if ballot == leading.ballot
            && let Some(reading) = leading.reads.iter_mut().find(|reading| reading.number == read)
        {
            reading.confirmed.insert(from);
            self.answer_reads(ctx);
        }
    }

    /// Answers the reads that are confirmed, if everything before them is applied.
    pub(super) fn answer_reads(&mut self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { return };
        let (majority, chosen, machine) = (self.shared.count as usize / 2 + 1, self.chosen, &self.machine);
        leading.reads.retain(|reading| {
            let is_ready = reading.confirmed.len() >= majority && reading.after <= chosen;
            if is_ready {
                ctx.reply(reading.ask.id, Reply::Done(machine.read(&reading.ask.command.operation)));
            }
            !is_ready
        });
    }

    /// Asks again for confirmations, in case messages were lost.
    pub(super) fn repeat_reads(&self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &self.role else { return };
        for reading in &leading.reads {
            for peer in self.others().filter(|peer| !reading.confirmed.contains(peer)) {
                ctx.send(peer, Message::Confirm { ballot: leading.ballot, read: reading.number });
            }
        }
    }
}
