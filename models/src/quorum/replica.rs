//! A node as a replica: taking versions in, answering what it holds, keeping hints for others, forgetting tombstones,
//! and handing keys over when membership changes.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::time::Time;

use super::attempts::{Attempt, Latest};
use super::message::{Cause, Message, Number, Timer};
use super::node::{Ctx, QuorumNode};
use super::versions::{Cell, Object, Versions};

/// What is held under a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Held {
    /// The versions.
    pub cell: Cell,
    /// Since when, by the node's own clock.
    pub since: Time,
}

/// What is kept for another replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hint {
    /// The versions.
    pub cell: Cell,
    /// Names the present state of it, so that an acknowledgement of an earlier one is told apart.
    pub number: Number,
}

impl QuorumNode {
    #[expect(clippy::too_many_arguments, reason = "a message's fields, and where it comes from")]
    pub(super) fn on_write(
        &mut self,
        from: Peer,
        number: Number,
        object: Object,
        cell: &Cell,
        home: Option<Peer>,
        (cause, of): (Cause, Option<Attempt>),
        ctx: &mut Ctx<'_>,
    ) {
        self.see(cell);
        match home {
            Some(home) if home != self.me => self.keep_hint(home, object, cell, ctx),
            _ => {
                let latest = of.map(|of| self.attempts.hear(object, of, true));
                if latest == Some(None) {
                    return ctx.mark("earlier attempt ignored");
                }
                if self.take_in(object, cell, latest.flatten(), ctx) {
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
            self.storage.send(from, Message::Ack { number, object, home, cause }, ctx);
        }
    }

    /// Takes versions in, with the attempt that brought them; whether anything was new.
    pub(super) fn take_in(
        &mut self,
        object: Object,
        cell: &Cell,
        latest: Option<Latest>,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let rule = self.shared.quorum.versions;
        let since = ctx.now();
        // A tombstone that would be forgotten at once must not go round among replicas for ever.
        if !self.held.contains_key(&object) && self.is_expired(cell, since, ctx) {
            return false;
        }
        let held = self.held.entry(object).or_insert_with(|| Held { cell: Cell::default(), since });
        let changed = held.cell.merge(cell, rule);
        if changed || latest.is_some() {
            self.storage.keep_with(None, object, &held.cell, latest, ctx);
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
        let cell = held.cell.clone();
        self.note_arrival(object, &cell, ctx);
        true
    }

    fn keep_hint(&mut self, home: Peer, object: Object, cell: &Cell, ctx: &mut Ctx<'_>) {
        assert_ne!(home, self.me);
        let (rule, number) = (self.shared.quorum.versions, self.number());
        let hint = self.hints.entry((home, object)).or_insert_with(|| Hint { cell: Cell::default(), number });
        if hint.cell.merge(cell, rule) {
            hint.number = number;
            self.storage.keep(Some(home), object, &hint.cell, ctx);
            ctx.mark("hint kept");
        }
    }

    pub(super) fn on_read(
        &mut self,
        from: Peer,
        number: Number,
        object: Object,
        again: Option<Attempt>,
        ctx: &mut Ctx<'_>,
    ) {
        let rule = self.shared.quorum.versions;
        let mut arrived = false;
        if let Some(again) = again {
            let Some(latest) = self.attempts.hear(object, again, false) else { return };
            let nothing = Cell::default();
            let cell = self.held.get(&object).map_or(&nothing, |held| &held.cell);
            self.storage.keep_with(None, object, cell, Some(latest), ctx);
            arrived = latest.arrived;
        }
        let mut cell = self.held.get(&object).map(|held| held.cell.clone()).unwrap_or_default();
        if !self.hints.is_empty() {
            for (_, hint) in self.hints.iter().filter(|((_, key), _)| *key == object) {
                cell.merge(&hint.cell, rule);
            }
        }
        // What is told must not be undone by a crash: it waits for the disk like an acknowledgement.
        self.storage.send(from, Message::Response { number, cell, arrived }, ctx);
    }

    /// Offers what is kept for others to those that are thought up, or to this one.
    pub(super) fn offer_hints(&self, to: Option<Peer>, ctx: &mut Ctx<'_>) {
        let epoch = self.epoch;
        for ((home, object), hint) in &self.hints {
            if to.is_some_and(|to| to != *home) || !self.trusts(*home, ctx) {
                continue;
            }
            let (object, cell, number) = (*object, hint.cell.clone(), hint.number);
            let (cause, of) = (Cause::Handoff, None);
            ctx.send(*home, Message::Write { number, object, cell, home: None, cause, epoch, of });
        }
    }

    /// It is time to offer all hints again.
    pub(super) fn on_handoff(&self, ctx: &mut Ctx<'_>) {
        self.offer_hints(None, ctx);
        if let Some(sloppy) = self.shared.quorum.sloppy {
            ctx.arm(Timer::Handoff, sloppy.handoff);
        }
    }

    /// A home has what was kept for it.
    pub(super) fn hint_arrived(&mut self, home: Peer, object: Object, number: Number, ctx: &mut Ctx<'_>) {
        if self.hints.get(&(home, object)).is_some_and(|hint| hint.number == number) {
            self.hints.remove(&(home, object));
            self.storage.keep(Some(home), object, &Cell::default(), ctx);
        }
    }

    /// Whether there is nothing but tombstones whose time is over. It runs from the deletion on, which the tombstone tells,
    /// by the own wall clock, as Cassandra's `gc_grace_seconds` from its `localDeletionTime`. Numbered versions tell no
    /// time; there it runs from when the tombstone came.
    fn is_expired(&self, cell: &Cell, since: Time, ctx: &Ctx<'_>) -> bool {
        let Some(age) = self.shared.quorum.purge else { return false };
        let numbered = self.shared.quorum.versions == Versions::Numbered;
        cell.0.iter().all(|version| {
            let passed =
                if numbered { ctx.now().since(since) } else { ctx.wall().since(Time(version.stamp.at)) };
            version.value.is_none() && passed >= age
        })
    }

    /// Forgets tombstones that are old enough.
    pub(super) fn purge(&mut self, ctx: &mut Ctx<'_>) {
        let Some(age) = self.shared.quorum.purge else { return };
        let old = |held: &Held| self.is_expired(&held.cell, held.since, ctx);
        let gone: Vec<Object> =
            self.held.iter().filter(|(_, held)| old(held)).map(|(object, _)| *object).collect_vec();
        for object in gone {
            self.held.remove(&object);
            self.storage.keep(None, object, &Cell::default(), ctx);
            ctx.mark("tombstone purged");
        }
        ctx.arm(Timer::Purge, sim_core::time::Span(age.0 / 4 + 1));
    }

    /// Sends what it holds to those that are to hold it from now on, until they have it.
    pub(super) fn hand_over(&mut self, change: usize, ctx: &mut Ctx<'_>) {
        let number = self.number();
        let shared = self.shared.clone();
        for object in self.held.keys() {
            for newcomer in shared.newcomers(change, *object, self.me) {
                self.moving.insert((newcomer, *object), number);
            }
        }
        self.move_keys(ctx);
    }

    /// Sends the keys that move and have not arrived.
    pub(super) fn move_keys(&mut self, ctx: &mut Ctx<'_>) {
        for ((newcomer, object), number) in &self.moving {
            let Some(held) = self.held.get(object) else { continue };
            let (number, object, cell) = (*number, *object, held.cell.clone());
            let (cause, epoch, of) = (Cause::Transfer, self.epoch, None);
            ctx.send(*newcomer, Message::Write { number, object, cell, home: None, cause, epoch, of });
        }
        if !self.moving.is_empty() {
            ctx.arm(Timer::Move, self.shared.quorum.move_again);
        }
    }

    /// A newcomer has a key.
    pub(super) fn key_arrived(&mut self, newcomer: Peer, object: Object, number: Number, ctx: &mut Ctx<'_>) {
        if self.moving.get(&(newcomer, object)) == Some(&number) {
            self.moving.remove(&(newcomer, object));
            self.follow(ctx);
        }
    }
}
