//! The replica role: merging writes, serving reads, storing hints, purging tombstones, and streaming keys during
//! membership changes.

use sim_core::{Peer, Time};

use super::dedup::{Attempt, LatestAttempt};
use super::message::{Cause, Message, OpId, Timer};
use super::node::{Ctx, QuorumNode};
use super::versions::{Cell, Object, Versions};

/// A replica's stored state for one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredKey {
    /// Current versions of the key.
    pub cell: Cell,
    /// Time of the last change, on this node's clock.
    pub since: Time,
}

/// Writes stored on behalf of an unreachable replica (hinted handoff).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hint {
    /// Versions to deliver to that replica.
    pub cell: Cell,
    /// ID that changes whenever the hint does, so that stale acknowledgements are ignored.
    pub number: OpId,
}

impl QuorumNode {
    #[expect(clippy::too_many_arguments, reason = "a message's fields, and where it comes from")]
    pub(super) fn on_write(
        &mut self,
        from: Peer,
        number: OpId,
        object: Object,
        cell: &Cell,
        home: Option<Peer>,
        (cause, of): (Cause, Option<Attempt>),
        ctx: &mut Ctx<'_>,
    ) {
        self.observe_timestamps(cell);
        match home {
            Some(home) if home != self.me => self.store_hint(home, object, cell, ctx),
            _ => {
                let latest = of.map(|of| self.attempts.observe(object, of, true));
                if latest == Some(None) {
                    return ctx.mark("earlier attempt ignored");
                }
                if self.merge_versions(object, cell, latest.flatten(), ctx) {
                    match cause {
                        Cause::Repair => ctx.mark("read repaired"),
                        Cause::Handoff => ctx.mark("hint handed off"),
                        Cause::Transfer => ctx.mark("key moved"),
                        Cause::Write => {}
                    }
                }
            }
        }
        if cause != Cause::Repair {
            self.storage.send_after_sync(from, Message::Ack { number, object, home, cause }, ctx);
        }
    }

    /// Merges versions into the local copy of a key, and logs them together with the write attempt `latest`, if any.
    /// Returns whether the versions changed.
    pub(super) fn merge_versions(
        &mut self,
        object: Object,
        cell: &Cell,
        latest: Option<LatestAttempt>,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let rule = self.shared.quorum.versions;
        let since = ctx.now();
        // Reject expired tombstones, or replicas would pass them back and forth forever.
        let purges = self.shared.quorum.tombstone_ttl.is_some();
        if purges && !self.held.contains_key(&object) && self.is_expired(cell, since, ctx) {
            return false;
        }
        let held = self.held.entry(object).or_insert_with(|| StoredKey { cell: Cell::default(), since });
        let changed = held.cell.merge(cell, rule);
        if changed || latest.is_some() {
            self.storage.persist_with_attempt(None, object, &held.cell, latest, ctx);
        }
        if !changed {
            return false;
        }
        held.since = since;
        let siblings = held.cell.0.len();
        if siblings > 1 {
            ctx.mark("siblings");
            ctx.measure("siblings", siblings as i64);
        }
        self.note_arrival(object, ctx);
        true
    }

    fn store_hint(&mut self, home: Peer, object: Object, cell: &Cell, ctx: &mut Ctx<'_>) {
        assert_ne!(home, self.me);
        let (rule, number) = (self.shared.quorum.versions, self.next_id());
        let hint = self.hints.entry((home, object)).or_insert_with(|| Hint { cell: Cell::default(), number });
        if hint.cell.merge(cell, rule) {
            hint.number = number;
            self.storage.persist(Some(home), object, &hint.cell, ctx);
            ctx.mark("hint kept");
        }
    }

    pub(super) fn on_read(
        &mut self,
        from: Peer,
        number: OpId,
        object: Object,
        again: Option<Attempt>,
        ctx: &mut Ctx<'_>,
    ) {
        let rule = self.shared.quorum.versions;
        let mut arrived = false;
        if let Some(again) = again {
            let Some(latest) = self.attempts.observe(object, again, false) else { return };
            let nothing = Cell::default();
            let cell = self.held.get(&object).map_or(&nothing, |held| &held.cell);
            self.storage.persist_with_attempt(None, object, cell, Some(latest), ctx);
            arrived = latest.arrived;
        }
        let mut cell = self.held.get(&object).map(|held| held.cell.clone()).unwrap_or_default();
        if !self.hints.is_empty() {
            for (_, hint) in self.hints.iter().filter(|((_, key), _)| *key == object) {
                cell.merge(&hint.cell, rule);
            }
        }
        // Wait for the disk, as for an acknowledgement: a crash must not undo a value that was returned.
        self.storage.send_after_sync(from, Message::Response { number, cell, arrived }, ctx);
    }

    /// Sends each stored hint to its intended replica, if that replica is considered up. If `to` is set, sends only the
    /// hints for that replica.
    pub(super) fn send_hints(&self, to: Option<Peer>, ctx: &mut Ctx<'_>) {
        let epoch = self.epoch;
        for ((home, object), hint) in &self.hints {
            if to.is_some_and(|to| to != *home) || !self.considers_up(*home, ctx) {
                continue;
            }
            let (object, cell, number) = (*object, hint.cell.clone(), hint.number);
            let (cause, of) = (Cause::Handoff, None);
            ctx.send(*home, Message::Write { number, object, cell, home: None, cause, epoch, of });
        }
    }

    /// Retries all hints and re-arms the handoff timer.
    pub(super) fn on_handoff(&self, ctx: &mut Ctx<'_>) {
        self.send_hints(None, ctx);
        if let Some(sloppy) = self.shared.quorum.sloppy {
            ctx.arm(Timer::Handoff, sloppy.handoff_interval);
        }
    }

    /// Deletes a hint that its replica has acknowledged, unless the hint has changed since.
    pub(super) fn on_hint_ack(&mut self, home: Peer, object: Object, number: OpId, ctx: &mut Ctx<'_>) {
        if self.hints.get(&(home, object)).is_some_and(|hint| hint.number == number) {
            self.hints.remove(&(home, object));
            self.storage.persist(Some(home), object, &Cell::default(), ctx);
        }
    }

    /// Returns whether `cell` contains only tombstones older than `tombstone_ttl`.
    /// Age is the local wall clock minus the deletion's timestamp, like Cassandra's `gc_grace_seconds` and
    /// `localDeletionTime`. Numbered versions have no timestamp, so their age counts from arrival.
    fn is_expired(&self, cell: &Cell, since: Time, ctx: &Ctx<'_>) -> bool {
        let Some(age) = self.shared.quorum.tombstone_ttl else { return false };
        let numbered = self.shared.quorum.versions == Versions::Numbered;
        cell.0.iter().all(|version| {
            let passed =
                if numbered { ctx.now().since(since) } else { ctx.wall().since(Time(version.stamp.at)) };
            version.value.is_none() && passed >= age
        })
    }

    /// Deletes expired tombstones.
    pub(super) fn purge(&mut self, ctx: &mut Ctx<'_>) {
        let Some(age) = self.shared.quorum.tombstone_ttl else { return };
        let old = |held: &StoredKey| self.is_expired(&held.cell, held.since, ctx);
        let gone: Vec<Object> =
            self.held.iter().filter(|(_, held)| old(held)).map(|(object, _)| *object).collect();
        for object in gone {
            self.held.remove(&object);
            self.storage.persist(None, object, &Cell::default(), ctx);
            ctx.mark("tombstone purged");
        }
        ctx.arm(Timer::Purge, sim_core::SimDuration(age.0 / 4 + 1));
    }

    /// Starts streaming this node's keys to their new replicas for a membership change.
    pub(super) fn start_streaming(&mut self, change: usize, ctx: &mut Ctx<'_>) {
        let number = self.next_id();
        let shared = self.shared.clone();
        for object in self.held.keys() {
            for newcomer in shared.stream_targets(change, *object, self.me) {
                self.streaming.insert((newcomer, *object), number);
            }
        }
        self.stream_keys(ctx);
    }

    /// Sends all unacknowledged streamed keys and schedules a retry.
    pub(super) fn stream_keys(&mut self, ctx: &mut Ctx<'_>) {
        for ((newcomer, object), number) in &self.streaming {
            let Some(held) = self.held.get(object) else { continue };
            let (number, object, cell) = (*number, *object, held.cell.clone());
            let (cause, epoch, of) = (Cause::Transfer, self.epoch, None);
            ctx.send(*newcomer, Message::Write { number, object, cell, home: None, cause, epoch, of });
        }
        if !self.streaming.is_empty() {
            ctx.arm(Timer::Move, self.shared.quorum.stream_retry_interval);
        }
    }

    /// Handles a new replica's acknowledgement of a streamed key.
    pub(super) fn on_stream_ack(&mut self, newcomer: Peer, object: Object, number: OpId, ctx: &mut Ctx<'_>) {
        if self.streaming.get(&(newcomer, object)) == Some(&number) {
            self.streaming.remove(&(newcomer, object));
            self.maybe_ack_epoch(ctx);
        }
    }
}
