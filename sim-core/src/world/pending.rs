//! Pending events, and how a queue entry encodes its source, target and kind.
//!
//! The leading bits of an entry's `slot` give its kind. The meaning of the remaining bits depends on the kind:
//!
//! | bits | kind | remaining bits | `target` |
//! |---|---|---|---|
//! | `10` | message | slab slot | receiver |
//! | `01` | timer | arming number | node |
//! | `110` | sync | failure flag, and the low 28 bits of the sync ID | the node's boot count |
//! | `1110` | request | slab slot | receiving node |
//! | `1111` | reply | slab slot | |
//! | `00` | anything rarer | slot in a slab of [`Event`]s | |
//!
//! Timers and syncs therefore need no slab, and the message slab stores only the messages.

use crate::disk::{SyncId, SyncResult};
use crate::machine::Machine;
use crate::peer::Peer;
use crate::queue::Entry;
use crate::random::{mix, unmix};
use crate::slab;
use crate::time::Time;
use crate::world::World;
use crate::world::clients;

/// Tag of a queue entry that delivers a message to the entry's target.
pub(super) const MESSAGE: u32 = 0b10 << 30;
/// Tag of a queue entry that fires a timer at the entry's target.
pub(super) const TIMER: u32 = 0b01 << 30;
/// Tag of a queue entry that completes a disk sync at the entry's source.
const SYNC: u32 = 0b110 << 29;
/// Tag of a queue entry that delivers a client request to the entry's target.
const REQUEST: u32 = 0b1110 << 28;
/// Tag of a queue entry that delivers a reply from the entry's source.
const REPLY: u32 = 0b1111 << 28;

/// Flag bit that marks a sync as failing.
const FAILS: u32 = 1 << 28;
/// Mask for the bits of a sync ID that a queue entry stores.
const SYNCS: u32 = FAILS - 1;
/// Mask for the slab slot of a request or reply.
const SLOT: u32 = FAILS - 1;
const _: () = assert!(slab::MOST <= SLOT as usize + 1, "a slot fits beside its kind");

/// Placeholder for queue entries without a target.
const NOBODY: u32 = u32::MAX;

/// The decoded form of a queue entry that is neither a message nor a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Told {
    /// A sync completes. `low` holds the low bits of its ID.
    Sync { low: u32, result: SyncResult },
    /// A request arrives. Holds its slab slot.
    Request(u32),
    /// A reply arrives. Holds its slab slot.
    Reply(u32),
    /// An `Event` is due. Holds its slab slot.
    Event(u32),
}

impl Told {
    /// Decodes a queue entry's `slot`, which must not belong to a message or a timer.
    #[inline(always)]
    pub(super) fn of(slot: u32) -> Told {
        if slot & MESSAGE == 0 {
            Told::Event(slot)
        } else if slot < REQUEST {
            let result = if slot & FAILS == 0 { SyncResult::Durable } else { SyncResult::Failed };
            Told::Sync { low: slot & SYNCS, result }
        } else if slot < REPLY {
            Told::Request(slot & SLOT)
        } else {
            Told::Reply(slot & SLOT)
        }
    }

    /// Encodes this value as a queue entry's `slot`.
    #[inline(always)]
    fn slot(self) -> u32 {
        match self {
            Told::Sync { low, result } => {
                SYNC | low & SYNCS | if result == SyncResult::Failed { FAILS } else { 0 }
            }
            Told::Request(slot) => REQUEST | slot,
            Told::Reply(slot) => REPLY | slot,
            Told::Event(slot) => slot,
        }
    }
}

/// Reconstructs a full sync ID from its low bits: the most recent matching ID up to `latest`.
#[inline]
pub(super) fn sync_of(low: u32, latest: SyncId) -> SyncId {
    SyncId(latest.0.wrapping_sub(latest.0.wrapping_sub(low) & SYNCS))
}

/// A pending event that does not fit in a queue entry. Like [`clients::Due`], it has a 32-bit tag so that it is copied
/// in whole words.
#[repr(u32)]
pub(super) enum Event {
    Done {
        node: Peer,
        boot: u32,
        slot: u32,
    },
    Client(clients::Due),
    Strike {
        line: u32,
        cause: Option<Peer>,
    },
    EndFault {
        id: u32,
    },
    EndLine {
        line: u32,
    },
    Heal,
    Reseed {
        place: u32,
    },
    /// A node's next timer fires early.
    Timeout {
        place: u32,
    },
}

impl<N: Machine> World<N> {
    /// Schedules an event with sequence number `seq` of its source.
    #[inline(always)]
    pub(super) fn schedule(&mut self, at: Time, source: Peer, seq: u32, event: impl FnOnce() -> Event) {
        if at != Time::NEVER {
            let slot = self.events.insert(event);
            self.schedule_told(at, source, seq, Told::Event(slot), NOBODY);
        }
    }

    /// Encodes `what` and schedules it with sequence number `seq` of its source.
    #[inline(always)]
    fn schedule_told(&mut self, at: Time, source: Peer, seq: u32, what: Told, target: u32) {
        self.enqueue_told(at, source, seq, what.slot(), target);
    }

    /// Enqueues any entry other than a message or a timer. All such entries share this function, because inlining it
    /// everywhere would overflow the instruction cache.
    #[inline(never)]
    fn enqueue_told(&mut self, at: Time, source: Peer, seq: u32, slot: u32, target: u32) {
        self.enqueue(at, source, seq, slot, target);
    }

    /// Pushes a queue entry with sequence number `seq` of its source.
    #[inline(always)]
    fn enqueue(&mut self, at: Time, source: Peer, seq: u32, slot: u32, target: u32) {
        let tie = self.tie(source, seq);
        self.queue.push(Entry { at, tie, slot, target });
    }

    /// Returns the key that orders simultaneous events. It combines the source and its sequence number, scrambled if
    /// tie-breaking is randomized.
    #[inline(always)]
    pub(super) fn tie(&self, source: Peer, seq: u32) -> u64 {
        let plain = (u64::from(source.raw()) << 32) | u64::from(seq);
        self.tie_break.map_or(plain, |seed| mix(plain ^ seed))
    }

    /// Returns the tie-break key of the last event that a node scheduled.
    pub(super) fn latest_tie(&self, node: Peer) -> u64 {
        self.tie(node, self.slots[node.index()].seq)
    }

    /// Returns a node's pending sync completions (if `of_syncs`) or task completions, in time order. Scans the whole
    /// queue.
    #[cold]
    pub(super) fn ends(&self, node: Peer, of_syncs: bool) -> Vec<Entry> {
        let boot = self.rests[node.index()].boot;
        let is_end = |entry: &Entry| {
            if entry.slot & MESSAGE != 0 || entry.slot & TIMER != 0 {
                return of_syncs && entry.slot & !(FAILS | SYNCS) == SYNC && entry.target == boot;
            }
            let event = (!of_syncs).then(|| self.events.get(entry.slot)).flatten();
            matches!(event, Some(Event::Done { boot: own, .. }) if *own == boot)
        };
        let own = |entry: &&Entry| entry.at > self.now && self.source(entry.tie) == node && is_end(entry);
        let mut ends: Vec<Entry> = self.queue.iter().filter(own).copied().collect();
        ends.sort_unstable();
        ends
    }

    /// Returns the peer that scheduled the queue entry with this tie-break key.
    #[inline]
    pub(super) fn source(&self, tie: u64) -> Peer {
        let plain = self.tie_break.map_or(tie, |seed| unmix(tie) ^ seed);
        Peer::from_raw((plain >> 32) as u32)
    }

    /// Allocates the sequence number for the next event that a node schedules.
    #[inline]
    fn node_seq(&mut self, node: Peer) -> u32 {
        let seq = &mut self.slots[node.index()].seq;
        *seq = seq.wrapping_add(1);
        *seq
    }

    /// Schedules an event on behalf of a node.
    #[inline(always)]
    pub(super) fn schedule_node(&mut self, at: Time, node: Peer, event: impl FnOnce() -> Event) {
        let seq = self.node_seq(node);
        self.schedule(at, node, seq, event);
    }

    /// Schedules the arrival of a message.
    #[inline(always)]
    pub(super) fn schedule_message(&mut self, at: Time, from: Peer, to: Peer, message: N::Message) {
        let seq = self.node_seq(from);
        if at != Time::NEVER {
            let slot = self.messages.insert(|| message);
            self.enqueue(at, from, seq, MESSAGE | slot, to.raw());
        }
    }

    /// Schedules a timer to fire.
    #[inline(always)]
    pub(super) fn schedule_timer(&mut self, at: Time, node: Peer, arming: u32) {
        let seq = self.node_seq(node);
        if at != Time::NEVER {
            self.enqueue(at, node, seq, TIMER | arming, node.raw());
        }
    }

    /// Schedules the completion of a sync. `boot` is the node's boot count, so a restart invalidates the entry.
    #[inline(always)]
    pub(super) fn schedule_sync(
        &mut self,
        at: Time,
        node: Peer,
        boot: u32,
        sync: SyncId,
        result: SyncResult,
    ) {
        let seq = self.node_seq(node);
        if at != Time::NEVER {
            self.schedule_told(at, node, seq, Told::Sync { low: sync.0, result }, boot);
        }
    }

    /// Schedules the arrival of a request, with sequence number `seq` of its client.
    #[inline(always)]
    pub(super) fn schedule_request(&mut self, at: Time, (client, seq): (Peer, u32), to: Peer, slot: u32) {
        if at != Time::NEVER {
            self.schedule_told(at, client, seq, Told::Request(slot), to.raw());
        }
    }

    /// Schedules the arrival of a node's reply.
    #[inline(always)]
    pub(super) fn schedule_reply(&mut self, at: Time, node: Peer, slot: u32) {
        let seq = self.node_seq(node);
        if at != Time::NEVER {
            self.schedule_told(at, node, seq, Told::Reply(slot), NOBODY);
        }
    }

    /// Schedules an event on behalf of the engine itself.
    pub(super) fn schedule_engine(&mut self, at: Time, event: Event) {
        self.engine_seq = self.engine_seq.wrapping_add(1);
        self.schedule(at, Peer::ENGINE, self.engine_seq, || event);
    }
}

#[cfg(test)]
mod tests {
    use super::{MESSAGE, SLOT, SYNCS, TIMER, Told, sync_of};
    use crate::disk::{SyncId, SyncResult};

    proptest::proptest! {
        #[test]
        fn what_is_told_is_understood(number in 0..=SLOT) {
            for told in [
                Told::Sync { low: number, result: SyncResult::Durable },
                Told::Sync { low: number, result: SyncResult::Failed },
                Told::Request(number),
                Told::Reply(number),
                Told::Event(number),
            ] {
                let slot = told.slot();
                assert_eq!(Told::of(slot), told);
                assert!(slot >> 30 != MESSAGE >> 30 && slot >> 30 != TIMER >> 30, "{told:?}");
            }
        }

        #[test]
        fn a_sync_is_known_by_its_last_bits(latest in 1u32.., ago in 0..1000u32) {
            let sync = latest.saturating_sub(ago);
            assert_eq!(sync_of(sync & SYNCS, SyncId(latest)), SyncId(sync));
        }
    }
}
