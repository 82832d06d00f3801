//! `ReadIndex` reads, which bypass the log. The leader replies from its local state once a majority confirms that there
//! is no higher ballot.

use sim_core::node::Reply;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;

use super::message::{Ballot, Instance, Message};
use super::proposer::Role;
use super::server::{Ask, Ctx, Server};

/// A read that waits for a majority to confirm the leader.
#[derive(Debug)]
pub(super) struct Reading {
    number: u64,
    /// The last instance that may have been chosen before the read.
    after: Instance,
    pub(super) ask: Ask,
    confirmed: SortedSet<Peer>,
}

impl Server {
    /// Starts a read on the leader, and asks all acceptors to confirm its ballot.
    pub(super) fn read(&mut self, ask: Ask, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { unreachable!("only the leader reads") };
        leading.latest_read += 1;
        let (ballot, number) = (leading.ballot, leading.latest_read);
        let after = self.chosen.max(leading.adopted);
        leading.reads.push(Reading { number, after, ask, confirmed: SortedSet::new() });
        self.broadcast(Message::Confirm { ballot, read: number }, ctx);
    }

    /// Replies to a leader's `Confirm`: confirms its ballot, or refuses if a higher ballot is known.
    pub(super) fn on_confirm(&mut self, from: Peer, ballot: Ballot, read: u64, ctx: &mut Ctx<'_>) {
        if ballot < self.seen {
            ctx.send(from, Message::Refused { ballot: self.seen });
        } else if from == self.me {
            self.on_confirmed(from, ballot, read, ctx);
        } else {
            ctx.send(from, Message::Confirmed { ballot, read });
        }
    }

    /// Counts an acceptor's confirmation for a read.
    pub(super) fn on_confirmed(&mut self, from: Peer, ballot: Ballot, read: u64, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { return };
        if ballot == leading.ballot
            && let Some(reading) = leading.reads.iter_mut().find(|reading| reading.number == read)
        {
            reading.confirmed.insert(from);
            self.answer_reads(ctx);
        }
    }

    /// Replies to each read that a majority has confirmed, once all earlier instances are applied.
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

    /// Resends `Confirm` to the acceptors that have not replied.
    pub(super) fn repeat_reads(&self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &self.role else { return };
        for reading in &leading.reads {
            for peer in self.others().filter(|peer| !reading.confirmed.contains(peer)) {
                ctx.send(peer, Message::Confirm { ballot: leading.ballot, read: reading.number });
            }
        }
    }
}
