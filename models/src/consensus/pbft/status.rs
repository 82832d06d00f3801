//! Recovery from lost messages: a stalled replica reports its progress, and the other replicas resend what it lacks.

use sim_core::Peer;

use super::message::{Message, Sequence, Timer, Value, View};
use super::replica::{Ctx, Replica};

/// Maximum number of values or requests that one replica resends to another at a time.
const MAX_BATCH: usize = 64;

impl Replica {
    /// Sends a status message if this replica has been waiting for the same sequence number since the previous check.
    pub(super) fn check_progress(&mut self, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Look, self.shared.settings.client_timeout);
        let next = self.executed + 1;
        let is_waiting = self.is_changing || !self.waiting.is_empty() || self.highest_seen >= next;
        let awaited = is_waiting.then_some(next);
        if std::mem::replace(&mut self.last_awaited, awaited) == awaited && is_waiting {
            self.send_status(ctx);
        }
    }

    /// Reports this replica's progress to the others, and resends its view-change vote or its waiting requests.
    pub(super) fn send_status(&self, ctx: &mut Ctx<'_>) {
        let Replica { view, is_changing, executed, .. } = *self;
        let status = Message::Status { view, is_changing, stable: self.checkpoints.stable, executed };
        self.others().for_each(|peer| self.send(peer, status.clone(), ctx));
        if is_changing {
            if let Some(vote) = self.changes.get(&self.me) {
                self.others().for_each(|peer| self.send(peer, Message::ViewChange(vote.clone()), ctx));
            }
        } else if !self.is_primary() {
            let primary = self.shared.primary(view);
            for pending in self.waiting.iter().take(MAX_BATCH) {
                self.send(primary, Message::Submit(pending.request.clone()), ctx);
            }
        }
    }

    /// Sends a stalled replica what it lacks. The arguments describe the stalled replica: `view` is its view and
    /// whether that view has started, `stable` its last stable checkpoint, and `executed` its last executed request.
    pub(super) fn on_status(
        &mut self,
        from: Peer,
        view: (View, bool),
        stable: Sequence,
        executed: Sequence,
        ctx: &mut Ctx<'_>,
    ) {
        let current = (self.view, !self.is_changing);
        if let Some(begun) = self.new_view.clone().filter(|_| current.1 && view < current) {
            self.send_durably(from, Message::NewView(begun), ctx);
        }
        if executed < self.executed {
            let first = executed + 1;
            let known = self.slots.iter_from(first).zip(first..=self.executed).take(MAX_BATCH);
            let known = known.map_while(|((at, slot), due)| slot.decided.clone().filter(|_| at == due));
            let values: Vec<Value> = known.collect();
            let state = self.checkpoints.states.get(&self.checkpoints.stable);
            if !values.is_empty() {
                self.send_durably(from, Message::Learn { first, values }, ctx);
            } else if let Some(state) = state.cloned() {
                let sequence = self.checkpoints.stable;
                self.send_durably(from, Message::State { sequence, state }, ctx);
            }
        }
        let latest = self.checkpoints.latest();
        if let Some(message) = self.checkpoints.message(latest).filter(|_| latest > stable) {
            self.send_durably(from, message, ctx);
        }
        if view == current && current.1 {
            self.retransmit(from, executed.max(self.executed) + 1, ctx);
        }
    }

    /// Resends this replica's pre-prepare, prepare and commit messages, from sequence number `first` onward.
    fn retransmit(&mut self, to: Peer, first: Sequence, ctx: &mut Ctx<'_>) {
        let (view, is_primary) = (self.view, self.is_primary());
        let mut messages = Vec::new();
        for (sequence, slot) in self.slots.iter_from(first).take(MAX_BATCH) {
            let Some(accepted) = slot.accepted_in(view) else { continue };
            let digest = accepted.digest;
            messages.push(if is_primary {
                Message::PrePrepare { view, sequence, value: accepted.value.clone() }
            } else {
                Message::Prepare { view, sequence, digest }
            });
            if slot.prepared_in(view).is_some() {
                messages.push(Message::Commit { view, sequence, digest });
            }
        }
        messages.into_iter().for_each(|message| self.send_durably(to, message, ctx));
    }

    /// Stores and executes committed values received from another replica.
    pub(super) fn on_learn(&mut self, first: Sequence, values: Vec<Value>, ctx: &mut Ctx<'_>) {
        for (sequence, value) in (first..).zip(values).filter(|(sequence, _)| *sequence > self.executed) {
            self.slots.entry(sequence).get_or_insert_default().decided.get_or_insert(value);
        }
        self.execute(ctx);
    }
}
