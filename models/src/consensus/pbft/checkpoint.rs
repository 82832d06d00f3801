//! Checkpoints: replicas periodically compare their states, and discard the messages before a stable checkpoint (§4.3).

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::Peer;
use sim_core::env::fingerprint::content_hash;

use super::message::{Message, Sequence};
use super::record::Record;
use super::replica::{Ctx, Replica};
use crate::kit::KvStore;

/// A replica's checkpoints, and the checkpoint votes that it has received.
#[derive(Debug, Default)]
pub(super) struct Checkpoints {
    /// Sequence number of the last stable checkpoint, on whose state 2f + 1 replicas agree.
    pub(super) stable: Sequence,
    /// This replica's serialised states, from the last stable checkpoint onward.
    pub(super) states: BTreeMap<Sequence, Arc<Vec<u8>>>,
    /// The latest checkpoint of each replica, with the digest of its state.
    votes: BTreeMap<Peer, (Sequence, u64)>,
}

impl Checkpoints {
    pub(super) fn take(&mut self, sequence: Sequence, machine: &KvStore) {
        let mut state = Vec::new();
        machine.save(&mut state);
        self.states.insert(sequence, Arc::new(state));
    }

    /// Returns the sequence number of this replica's latest checkpoint.
    pub(super) fn latest(&self) -> Sequence {
        self.states.last_key_value().map_or(0, |(latest, _)| *latest)
    }

    /// Returns the `Checkpoint` message for `sequence`, if this replica has that checkpoint.
    pub(super) fn message(&self, sequence: Sequence) -> Option<Message> {
        let state = self.states.get(&sequence)?;
        Some(Message::Checkpoint { sequence, digest: content_hash(&**state) })
    }
}

impl Replica {
    /// Returns whether `sequence` is between the paper's low and high water marks: after the last stable checkpoint, by
    /// at most `checkpoints` checkpoint intervals. The primary assigns numbers up to 2 intervals ahead. Backups accept
    /// up to 4, because they may learn of a stable checkpoint later than the primary.
    pub(super) fn is_in_window(&self, sequence: Sequence, checkpoints: u64) -> bool {
        let window = self.shared.settings.checkpoint_period.saturating_mul(checkpoints);
        (1..=window).contains(&sequence.saturating_sub(self.checkpoints.stable))
    }

    /// Multicasts this replica's checkpoint at `sequence`, if it has one.
    pub(super) fn announce_checkpoint(&mut self, sequence: Sequence, ctx: &mut Ctx<'_>) {
        if let Some(message) = self.checkpoints.message(sequence) {
            self.multicast(message, ctx);
        }
    }

    /// Records a replica's checkpoint vote. The checkpoint becomes stable with 2f + 1 matching votes.
    pub(super) fn on_checkpoint(&mut self, from: Peer, sequence: Sequence, digest: u64, ctx: &mut Ctx<'_>) {
        self.highest_seen = self.highest_seen.max(sequence);
        let votes = &mut self.checkpoints.votes;
        if votes.get(&from).is_some_and(|(latest, _)| *latest > sequence) {
            return;
        }
        votes.insert(from, (sequence, digest));
        let equal = votes.values().filter(|vote| **vote == (sequence, digest)).count();
        if equal >= self.shared.quorum {
            self.stabilise(sequence, ctx);
        }
    }

    /// Marks the checkpoint at `sequence` as stable and discards older state. The primary can then assign higher
    /// sequence numbers.
    pub(super) fn stabilise(&mut self, sequence: Sequence, ctx: &mut Ctx<'_>) {
        if sequence > self.checkpoints.stable {
            self.persist(&Record::Stable { sequence }, ctx);
            self.collect_garbage(sequence);
            self.propose(ctx);
        }
    }

    /// Advances the stable checkpoint and discards older state. Retains the values since the previous stable
    /// checkpoint, so a slightly lagging replica can catch up without a state transfer.
    pub(super) fn collect_garbage(&mut self, sequence: Sequence) {
        let before = std::mem::replace(&mut self.checkpoints.stable, sequence);
        self.slots.remove_through(before);
        self.checkpoints.states = self.checkpoints.states.split_off(&sequence);
    }

    /// Handles a state transfer: installs the state of a stable checkpoint if it is ahead of this replica.
    pub(super) fn on_state(&mut self, sequence: Sequence, state: Arc<Vec<u8>>, ctx: &mut Ctx<'_>) {
        if sequence > self.executed && self.install_state(sequence, state.clone()) {
            ctx.mark("state copied");
            self.persist(&Record::State { sequence, state }, ctx);
            // The new state may already reflect some of the waiting requests, so drop them all. Clients will resend
            // those that were not executed.
            self.waiting.clear();
            self.reset_view_timer(ctx);
            self.execute(ctx);
        }
    }

    /// Installs the state of a stable checkpoint. Returns false if the bytes cannot be decoded.
    pub(super) fn install_state(&mut self, sequence: Sequence, state: Arc<Vec<u8>>) -> bool {
        let Some(machine) = KvStore::load(true, &state) else { return false };
        (self.machine, self.executed) = (machine, sequence);
        if sequence > self.checkpoints.stable {
            self.collect_garbage(sequence);
        }
        self.checkpoints.states.insert(sequence, state);
        true
    }
}
