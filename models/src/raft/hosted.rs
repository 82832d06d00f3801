//! A Raft server inside a node of another model. The nodes of that model agree on one order of records, and each applies
//! them to a state of its own.
//!
//! The server has the name and the disk of its host, so the host must keep nothing else there.

use std::sync::Arc;

use sim_core::disk::{SyncId, SyncResult};
use sim_core::node::{Context, Node};
use sim_core::peer::Peer;
use sim_core::value::{Call, Operation, Value};

use super::config::Raft;
use super::entry::{Index, Payload, Term};
use super::message::{Message, Timer};
use super::node::{RaftConfig, RaftNode, Role};
use crate::kit::Command;

/// The server, and how far its host has taken the records.
#[derive(Debug)]
pub(crate) struct Hosted {
    server: RaftNode,
    taken: Index,
}

/// A place in the agreed order, with the term of the leader that proposed a record for it.
pub(crate) type Place = (Index, Term);

/// Settings for these members. Records are applied by the host, so the server's own sessions have no use.
pub(crate) fn config(members: Vec<Peer>) -> Arc<RaftConfig> {
    Arc::new(RaftConfig { raft: Raft { sessions: false, ..Raft::default() }, members })
}

/// Calls the server, and asks the engine for what it asks for.
fn within<M, T, R>(ctx: &mut Context<'_, M, T>, act: impl FnOnce(&mut Context<'_, Message, Timer>) -> R) -> R
where
    M: From<Message>,
    T: From<Timer>,
{
    let (me, mut effects) = (ctx.me(), Vec::new());
    let result = ctx.host(me, &mut effects, act);
    effects.into_iter().for_each(|effect| ctx.pass(effect.turn(M::from, T::from)));
    result
}

impl Hosted {
    /// Boots the server from the host's disk. The host takes all records again.
    pub(crate) fn boot<M: From<Message>, T: From<Timer>>(
        config: &Arc<RaftConfig>,
        ctx: &mut Context<'_, M, T>,
    ) -> Hosted {
        Hosted { server: within(ctx, |ctx| RaftNode::boot(config, ctx)), taken: 0 }
    }

    /// A message of another server.
    pub(crate) fn on_message<M: From<Message>, T: From<Timer>>(
        &mut self,
        from: Peer,
        message: Message,
        ctx: &mut Context<'_, M, T>,
    ) {
        within(ctx, |ctx| self.server.on_message(from, message, ctx));
    }

    /// A timer of the server.
    pub(crate) fn on_timer<M: From<Message>, T: From<Timer>>(
        &mut self,
        timer: Timer,
        ctx: &mut Context<'_, M, T>,
    ) {
        within(ctx, |ctx| self.server.on_timer(timer, ctx));
    }

    /// The disk has synced.
    pub(crate) fn on_synced<M: From<Message>, T: From<Timer>>(
        &mut self,
        sync: SyncId,
        result: SyncResult,
        ctx: &mut Context<'_, M, T>,
    ) {
        within(ctx, |ctx| self.server.on_synced(sync, result, ctx));
    }

    /// Proposes a record, if this server leads. It is agreed on once [`Hosted::next`] returns it at this place.
    pub(crate) fn propose<M: From<Message>, T: From<Timer>>(
        &mut self,
        record: Value,
        ctx: &mut Context<'_, M, T>,
    ) -> Option<Place> {
        if self.server.role != Role::Leader {
            return None;
        }
        let operation = Operation { key: None, call: Call::Write(record) };
        let payload = Payload::Command(Command { process: 0, serial: 0, operation });
        let index = within(ctx, |ctx| {
            let index = self.server.append_own(payload, ctx);
            self.server.spread(ctx);
            index
        });
        Some((index, self.server.term))
    }

    /// The next record that the servers have agreed on, with its place.
    pub(crate) fn next(&mut self) -> Option<(Place, Value)> {
        while self.taken < self.server.commit {
            self.taken += 1;
            let entry = self.server.log.get(self.taken)?;
            if let Payload::Command(Command {
                operation: Operation { call: Call::Write(record), .. }, ..
            }) = &entry.payload
            {
                return Some(((self.taken, entry.term), record.clone()));
            }
        }
        None
    }

    /// Whether this server leads and knows every record that was agreed on before it did.
    pub(crate) fn leads(&self) -> bool {
        let Hosted { server, taken } = self;
        server.role == Role::Leader
            && server.log.term(server.commit) == Some(server.term)
            && *taken == server.commit
    }

    /// The leader, as far as this server knows.
    pub(crate) fn leader(&self) -> Option<Peer> {
        self.server.leader
    }

    /// How far its copy is.
    pub(crate) fn progress(&self) -> u64 {
        self.server.progress()
    }

    /// The current term.
    pub(crate) fn term(&self) -> Term {
        self.server.term
    }
}
