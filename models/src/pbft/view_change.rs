//! View changes: replicas replace a primary that takes too long (§4.4).

use std::sync::Arc;

use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;
use sim_core::time::Span;

use super::agreement::Slot;
use super::message::{Message, NewView, Proposal, Sequence, Timer, View, ViewChange};
use super::record::Record;
use super::replica::{Ctx, Replica};

/// Most doublings of the time for which a replica waits, so that it does not wait for long after the end of a long fault.
const DOUBLINGS_MAX: u32 = 3;

impl Replica {
    /// Time for which it waits for a request, or for the beginning of a view.
    pub(super) fn patience(&self) -> Span {
        self.shared.settings.timeout.times(f64::from(1 << self.failures.min(DOUBLINGS_MAX)))
    }

    /// Leaves its view, and votes for another one.
    pub(super) fn leave(&mut self, view: View, ctx: &mut Ctx<'_>) {
        assert!(view > self.view);
        ctx.mark("view change started");
        (self.view, self.is_changing) = (view, true);
        self.failures += 1;
        ctx.disarm(Timer::Suspect);
        self.tell_role(ctx);
        self.keep(&Record::View { view, is_changing: true }, ctx);
        self.vote(ctx);
    }

    /// Sends its vote, with everything that it has prepared since the last stable checkpoint.
    pub(super) fn vote(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.is_changing);
        let (view, stable) = (self.view, self.checkpoints.stable);
        let prepared = self.slots.range(stable + 1..);
        let prepared = prepared.filter_map(|(sequence, slot)| Some((*sequence, slot.prepared.clone()?)));
        let change = ViewChange { view, replica: self.me, stable, prepared: prepared.collect_vec() };
        self.multicast(Message::ViewChange(Arc::new(change)), ctx);
    }

    /// A vote for a view arrives.
    pub(super) fn on_view_change(&mut self, change: Arc<ViewChange>, ctx: &mut Ctx<'_>) {
        if self.changes.get(&change.replica).is_some_and(|latest| latest.view >= change.view) {
            return;
        }
        self.changes.insert(change.replica, change);
        let later = || self.changes.values().map(|vote| vote.view).filter(|view| *view > self.view);
        if later().count() > self.faulty() {
            // One of them at least is no liar.
            let view = later().min().unwrap_or(self.view + 1);
            return self.leave(view, ctx);
        }
        // Who votes for a later view has given this one up.
        let ready = self.changes.values().filter(|vote| vote.view >= self.view).count();
        if !self.is_changing || ready <= 2 * self.faulty() {
            return;
        }
        let votes = self.changes.values().filter(|vote| vote.view == self.view).cloned().collect_vec();
        if self.shared.primary(self.view) == self.me && votes.len() > 2 * self.faulty() {
            let new = Arc::new(NewView { view: self.view, changes: votes });
            ctx.mark("view begun");
            self.begin(&new, ctx);
            self.multicast(Message::NewView(new), ctx);
            self.propose(ctx);
        } else {
            ctx.arm(Timer::Suspect, self.patience());
        }
    }

    /// A view has begun.
    pub(super) fn on_new_view(&mut self, new: &Arc<NewView>, ctx: &mut Ctx<'_>) {
        if new.view < self.view || (new.view == self.view && !self.is_changing) {
            return;
        }
        let view = new.view;
        for (sequence, digest) in self.begin(new, ctx) {
            self.multicast(Message::Prepare { view, sequence, digest }, ctx);
        }
        let early = |(sequence, slot): (&Sequence, &mut Slot)| Some((*sequence, slot.early.take()?));
        let early = self.slots.iter_mut().filter_map(early).collect_vec();
        for (sequence, Proposal { view, value, .. }) in early {
            self.on_pre_prepare(self.shared.primary(view), view, sequence, value, ctx);
        }
    }

    /// Enters a view, and accepts the proposals that follow from the votes for it: for each number since the last stable
    /// checkpoint, the value that was prepared in the latest view, or nothing. Returns their numbers and digests.
    fn begin(&mut self, new: &Arc<NewView>, ctx: &mut Ctx<'_>) -> Vec<(Sequence, u64)> {
        assert!(new.view >= self.view);
        // It proposes nothing before it has accepted what was prepared.
        (self.view, self.is_changing, self.begun) = (new.view, true, Some(new.clone()));
        let stable = new.changes.iter().map(|vote| vote.stable).max().unwrap_or(0);
        self.stabilise(stable, ctx);
        let mut latest: SortedMap<Sequence, &Proposal> = SortedMap::new();
        for (sequence, proposal) in new.changes.iter().flat_map(|vote| &vote.prepared) {
            let known = latest.entry(*sequence).or_insert(proposal);
            if known.view < proposal.view {
                *known = proposal;
            }
        }
        let last = latest.last_key_value().map_or(stable, |(last, _)| *last);
        let open = self.checkpoints.stable + 1..=last;
        let accepted = open.map(|sequence| {
            let value = latest.get(&sequence).and_then(|proposal| proposal.value.clone());
            (sequence, self.accept(sequence, value, ctx))
        });
        let accepted = accepted.collect_vec();
        self.heard = last;
        // The last record: without it, the view has not begun after a restart.
        self.keep(&Record::View { view: new.view, is_changing: false }, ctx);
        self.is_changing = false;
        self.tell_role(ctx);
        self.watch(ctx);
        accepted
    }
}
