//! `ReadIndex` reads, which bypass the log. The leader replies from its local state once a majority confirms that there
//! is no higher ballot.

use sim_core::{Peer, Reply};

use super::message::{Ballot, Instance, Message};
use super::proposer::Role;
use super::server::{Ctx, PendingCommand, Server};
use crate::kit::Voters;

/// A read that waits for a majority to confirm the leader.
#[derive(Debug)]
pub(super) struct PendingRead {
    number: u64,
    /// The last instance that may have been chosen before the read.
    read_index: Instance,
    pub(super) request: PendingCommand,
    confirmed: Voters,
}

impl Server {
    /// Starts a read on the leader, and asks all acceptors to confirm its ballot.
    pub(super) fn read(&mut self, request: PendingCommand, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { unreachable!("only the leader reads") };
        leading.latest_read += 1;
        let (ballot, number) = (leading.ballot, leading.latest_read);
        let after = self.chosen.max(leading.adopted);
        leading.reads.push(PendingRead { number, read_index: after, request, confirmed: Voters::default() });
        self.broadcast(Message::Confirm { ballot, read: number }, ctx);
    }

    /// Replies to a leader's `Confirm`: confirms its ballot, or refuses if a higher ballot is known.
    pub(super) fn on_confirm(&mut self, from: Peer, ballot: Ballot, read: u64, ctx: &mut Ctx<'_>) {
        if ballot < self.highest_seen {
            ctx.send(from, Message::Refused { ballot: self.highest_seen });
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
            self.complete_reads(ctx);
        }
    }

    /// Replies to each read that a majority has confirmed, once all earlier instances are applied.
    pub(super) fn complete_reads(&mut self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &mut self.role else { return };
        let (majority, chosen, machine) = (self.shared.count as usize / 2 + 1, self.chosen, &self.machine);
        leading.reads.retain(|reading| {
            let is_ready = reading.confirmed.len() >= majority && reading.read_index <= chosen;
            if is_ready {
                ctx.reply(reading.request.id, Reply::Done(machine.read(&reading.request.command.operation)));
            }
            !is_ready
        });
    }

    /// Resends `Confirm` to the acceptors that have not replied.
    pub(super) fn resend_confirms(&self, ctx: &mut Ctx<'_>) {
        let Role::Leader(leading) = &self.role else { return };
        for reading in &leading.reads {
            for peer in self.others().filter(|peer| !reading.confirmed.contains(*peer)) {
                ctx.send(peer, Message::Confirm { ballot: leading.ballot, read: reading.number });
            }
        }
    }
}
