//! Checkpoints: replicas compare their states now and then, and forget the messages before (§4.3).

use std::sync::Arc;

use sim_core::fingerprint::content;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::message::{Message, Sequence};
use super::record::Record;
use super::replica::{Ctx, Replica};
use crate::kit::KvStore;

/// What a replica knows of checkpoints.
#[derive(Debug, Default)]
pub(super) struct Checkpoints {
    /// Number of the last stable one: 2f + 1 replicas have the same state.
    pub(super) stable: Sequence,
    /// Its own states, from the last stable one on.
    pub(super) states: SortedMap<Sequence, Arc<Vec<u8>>>,
    /// The latest checkpoint of each replica, with the digest of its state.
    votes: SortedMap<Peer, (Sequence, u64)>,
}

impl Checkpoints {
    pub(super) fn take(&mut self, sequence: Sequence, machine: &KvStore) {
        let mut state = Vec::new();
        machine.save(&mut state);
        self.states.insert(sequence, Arc::new(state));
    }

    /// Number of its own last one.
    pub(super) fn latest(&self) -> Sequence {
        self.states.last_key_value().map_or(0, |(latest, _)| *latest)
    }

    /// The message about a checkpoint of its own.
    pub(super) fn message(&self, sequence: Sequence) -> Option<Message> {
        let state = self.states.get(&sequence)?;
        Some(Message::Checkpoint { sequence, digest: content(&**state) })
    }
}

impl Replica {
    /// Whether a number is at most so many checkpoints ahead of the last stable one: between the paper's water marks. The
    /// primary assigns numbers up to 2 checkpoints ahead. Others may hear of a stable checkpoint later than the primary, so they
    /// accept numbers up to 4 ahead.
    pub(super) fn is_in_window(&self, sequence: Sequence, checkpoints: u64) -> bool {
        let most = self.shared.settings.checkpoint.saturating_mul(checkpoints);
        (1..=most).contains(&sequence.saturating_sub(self.checkpoints.stable))
    }

    /// Tells the others if it has just taken a checkpoint.
    pub(super) fn announce_checkpoint(&mut self, sequence: Sequence, ctx: &mut Ctx<'_>) {
        if let Some(message) = self.checkpoints.message(sequence) {
            self.multicast(message, ctx);
        }
    }

    /// A replica has taken a checkpoint.
    pub(super) fn on_checkpoint(&mut self, from: Peer, sequence: Sequence, digest: u64, ctx: &mut Ctx<'_>) {
        self.heard = self.heard.max(sequence);
        let votes = &mut self.checkpoints.votes;
        if votes.get(&from).is_some_and(|(latest, _)| *latest > sequence) {
            return;
        }
        votes.insert(from, (sequence, digest));
        let equal = votes.values().filter(|vote| **vote == (sequence, digest)).count();
        if equal > 2 * self.faulty() {
            self.stabilise(sequence, ctx);
        }
    }

    /// 2f + 1 replicas have the same state after this number.
    pub(super) fn stabilise(&mut self, sequence: Sequence, ctx: &mut Ctx<'_>) {
        if sequence > self.checkpoints.stable {
            self.keep(&Record::Stable { sequence }, ctx);
            self.forget(sequence);
            self.propose(ctx);
        }
    }

    /// Forgets what came before a stable checkpoint, except for the values since the one before. A replica that is a little
    /// late can still learn these one by one.
    pub(super) fn forget(&mut self, sequence: Sequence) {
        let before = std::mem::replace(&mut self.checkpoints.stable, sequence);
        self.slots = self.slots.split_off(&(before + 1));
        self.checkpoints.states = self.checkpoints.states.split_off(&sequence);
    }

    /// The state at a stable checkpoint arrives.
    pub(super) fn on_state(&mut self, sequence: Sequence, state: Arc<Vec<u8>>, ctx: &mut Ctx<'_>) {
        if sequence > self.executed && self.load(sequence, state.clone()) {
            ctx.mark("state copied");
            self.keep(&Record::State { sequence, state }, ctx);
            // The state may have what it waited for. Clients ask again for the rest.
            self.waiting.clear();
            self.watch(ctx);
            self.execute(ctx);
        }
    }

    /// Takes over the state at a stable checkpoint. Returns false if the bytes are no state.
    pub(super) fn load(&mut self, sequence: Sequence, state: Arc<Vec<u8>>) -> bool {
        let Some(machine) = KvStore::load(true, &state) else { return false };
        (self.machine, self.executed) = (machine, sequence);
        if sequence > self.checkpoints.stable {
            self.forget(sequence);
        }
        self.checkpoints.states.insert(sequence, state);
        true
    }
}
