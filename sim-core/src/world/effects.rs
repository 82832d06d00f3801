//! Execution of the effects that a handler emitted, in order.

use std::ops::ControlFlow;

use crate::disk::SyncResult;
use crate::fault::Crash;
use crate::machine::{Machine, Manner};
use crate::network::{Fate, Network};
use crate::node::{Effect, Reply, RequestId};
use crate::observer::{Happening, Observer};
use crate::peer::Peer;
use crate::random::{Purpose, Streams};
use crate::record::{Life, Measure, StatusChange, Violation};
use crate::time::{Span, Time};
use crate::under_way::LAST;
use crate::usage::Use;
use crate::world::plan::Occurrence;
use crate::world::timers::{Armed, next_arming};
use crate::world::{Flow, World};

impl<N: Machine> World<N> {
    /// Executes all buffered effects and empties the buffer.
    #[inline(always)]
    pub(super) fn carry_out<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        if O::ACTIVE && self.tells_links {
            return self.carry_out_linked(node, observer);
        }
        match self.effects.len() {
            0 => ControlFlow::Continue(()),
            1 => self.carry_out_last(node, observer),
            _ => self.carry_out_many(node, observer),
        }
    }

    #[inline(never)]
    fn carry_out_many<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.effects.reverse();
        self.carry_out_reversed(node, observer)
    }

    /// Executes a step's effects unobserved after an observer has stopped the run, so the record still has the whole
    /// step.
    #[cold]
    pub(super) fn carry_out_unseen(&mut self, node: Peer, violation: Violation) -> Flow {
        let _ = self.carry_out(node, &mut ());
        ControlFlow::Break(violation)
    }

    /// Executes a reversed effect buffer by popping from its end.
    pub(super) fn carry_out_reversed<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let mut halted = None;
        while !self.effects.is_empty() {
            if let Some(Effect::Halt(reason)) = self.effects.last() {
                // Halt only after all other effects, wherever the halt appears among them.
                halted = Some(*reason);
                self.effects.pop();
            } else if let ControlFlow::Break(violation) = self.carry_out_last(node, observer) {
                // An observer can stop the run at a dropped message. Finish the step's remaining effects unobserved.
                let _ = self.carry_out_reversed(node, &mut ());
                return ControlFlow::Break(violation);
            }
        }
        halted.map_or(ControlFlow::Continue(()), |reason| self.halt(reason, node, observer))
    }

    /// Pops the last buffered effect and executes it.
    #[inline(never)]
    pub(super) fn carry_out_last<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        match self.effects.last() {
            Some(Effect::Send { .. }) if !self.liars.is_empty() => self.send_lies(node, observer),
            // Read effects without heap data in place, because moving one out would copy the whole enum.
            Some(Effect::Send { to, message }) if !std::mem::needs_drop::<N::Message>() => {
                let (to, message) = (*to, message.clone());
                std::mem::forget(self.effects.pop());
                self.send(node, to, message, observer)
            }
            Some(Effect::Arm { timer, after }) if !std::mem::needs_drop::<N::Timer>() => {
                let (timer, after) = (timer.clone(), *after);
                std::mem::forget(self.effects.pop());
                self.arm(node, timer, after);
                ControlFlow::Continue(())
            }
            Some(Effect::Sync(sync)) => {
                let sync = *sync;
                std::mem::forget(self.effects.pop());
                self.sync(node, sync);
                ControlFlow::Continue(())
            }
            Some(Effect::Send { to, message }) => {
                let to = *to;
                let around = (self.slots.len(), self.now);
                let fate =
                    fate::<N>(&mut self.network, &self.streams, &self.manner, around, (node, to), message);
                match self.effects.pop() {
                    Some(Effect::Send { message, .. }) => self.meet(fate, (node, to), message, observer),
                    _ => ControlFlow::Continue(()),
                }
            }
            Some(Effect::Reply { .. }) => match self.effects.pop() {
                Some(Effect::Reply { id, reply }) => {
                    if self.plan.hears && matches!(reply, Reply::Done(_) | Reply::Told(..)) {
                        self.happened(Occurrence::Answers, node);
                    }
                    self.send_reply(node, id, reply);
                    ControlFlow::Continue(())
                }
                _ => ControlFlow::Continue(()),
            },
            _ => match self.effects.pop() {
                Some(effect) => self.carry_out_rarer(node, effect, observer),
                None => ControlFlow::Continue(()),
            },
        }
    }

    #[cold]
    pub(super) fn halt<O: Observer<N>>(
        &mut self,
        reason: &'static str,
        node: Peer,
        observer: &mut O,
    ) -> Flow {
        *self.counts.marks.entry(reason).or_insert(0) += 1;
        self.crash(node, Crash::LoseUnsynced, Life::Halted, observer)
    }

    /// Executes the less common effects, outside the hot path.
    #[inline(never)]
    fn carry_out_rarer<O: Observer<N>>(
        &mut self,
        node: Peer,
        effect: Effect<N::Message, N::Timer>,
        observer: &mut O,
    ) -> Flow {
        match effect {
            Effect::Send { .. } | Effect::Sync(_) | Effect::Reply { .. } => {}
            Effect::Arm { timer, after } => self.arm(node, timer, after),
            Effect::Halt(reason) => return self.halt(reason, node, observer),
            Effect::Disarm { timer } => self.slots[node.index()].timers.disarm(timer),
            Effect::Mark(name) => {
                *self.counts.marks.entry(name).or_insert(0) += 1;
                if self.plan.listens() {
                    self.happened(Occurrence::Mark(name), node);
                }
            }
            Effect::Status(status) => self.status(node, status.role, status.epoch),
            Effect::Measure(name, value) => {
                let measure = Measure { at: self.now, node, value };
                match self.record.measures.get_mut(name) {
                    Some(list) => list.push(measure),
                    None => drop(self.record.measures.insert(name.to_string(), vec![measure])),
                }
            }
            Effect::Span(span) => self.record.spans.push(*span),
        }
        ControlFlow::Continue(())
    }

    #[inline(always)]
    pub(super) fn send<O: Observer<N>>(
        &mut self,
        from: Peer,
        to: Peer,
        message: N::Message,
        observer: &mut O,
    ) -> Flow {
        let around = (self.slots.len(), self.now);
        let fate = fate::<N>(&mut self.network, &self.streams, &self.manner, around, (from, to), &message);
        self.meet(fate, (from, to), message, observer)
    }

    /// Sends a message over the links of `from`, with `name` as its apparent sender.
    pub(super) fn send_as<O: Observer<N>>(
        &mut self,
        (from, name): (Peer, Peer),
        to: Peer,
        message: N::Message,
        observer: &mut O,
    ) -> Flow {
        let around = (self.slots.len(), self.now);
        let fate = fate::<N>(&mut self.network, &self.streams, &self.manner, around, (from, to), &message);
        self.meet(fate, (name, to), message, observer)
    }

    /// Acts on the network's decision: schedules the message's deliveries, or reports the drop.
    #[inline(always)]
    fn meet<O: Observer<N>>(
        &mut self,
        fate: Fate,
        (from, to): (Peer, Peer),
        message: N::Message,
        observer: &mut O,
    ) -> Flow {
        if self.plan.hears {
            self.happened(Occurrence::Sends(N::kind(&message)), from);
        }
        match fate {
            Fate::Deliver(after) => {
                self.schedule_message(self.now + after, from, to, message);
            }
            Fate::Twice(after, again) => {
                for after in [after, again] {
                    self.send_copy(self.now + after, from, to, message.clone());
                }
            }
            Fate::Late(after, again) => self.send_late((from, to), after, again, &message),
            Fate::Drop(why) => {
                let kind = N::kind(&message);
                self.tell(observer, &Happening::Dropped { from, to, kind, why: Some(why) })?;
            }
        }
        ControlFlow::Continue(())
    }

    #[inline(never)]
    fn send_copy(&mut self, at: Time, from: Peer, to: Peer, message: N::Message) {
        self.schedule_message(at, from, to, message);
    }

    /// Sends a reply over the network to the client.
    #[inline]
    pub(super) fn send_reply(&mut self, node: Peer, id: RequestId, reply: Reply) {
        let bytes = self.clients.reply_bytes(id.client.index(), &reply);
        let fate = self.network.fate_of_call(&self.streams, node, id.client, bytes, "reply", self.now);
        // Replies use the client's connection, so a duplicated packet does not duplicate the reply.
        let (Fate::Deliver(after) | Fate::Twice(after, _) | Fate::Late(after, _)) = fate else { return };
        let slot = self.replies.insert(|| (id, reply, node));
        let at = self.now + after;
        if let Fate::Late(..) = fate {
            self.schedule_reply(at.min(LAST), node, slot);
            self.network.enqueued(self.latest_tie(node), at.min(LAST));
        } else {
            self.schedule_reply(at, node, slot);
        }
    }

    #[inline]
    fn arm(&mut self, node: Peer, timer: N::Timer, after: Span) {
        let now = self.now;
        let slot = &mut self.slots[node.index()];
        slot.armings = next_arming(slot.armings);
        let arming = slot.armings;
        let (due, at) = match &slot.body {
            None => (now + after, now + after),
            Some(body) => {
                body.processor.count(Use::Timer);
                let due = body.clock.monotonic(now) + after;
                (due, body.clock.when(now, due))
            }
        };
        slot.timers.arm(Armed { timer, due, arming });
        self.schedule_timer(at, node, arming);
    }

    /// Reschedules all timers of a node after its clock rate has changed.
    pub(super) fn rearm_all(&mut self, node: Peer) {
        for place in 0..self.slots[node.index()].timers.len() {
            let slot = &mut self.slots[node.index()];
            slot.armings = next_arming(slot.armings);
            let arming = slot.armings;
            let due = slot.timers.rearm(place, arming);
            let at = slot.body.as_ref().map_or(due, |body| body.clock.when(self.now, due));
            slot.body.iter().for_each(|body| body.processor.count(Use::Timer));
            self.schedule_timer(at, node, arming);
        }
    }

    #[inline(always)]
    fn sync(&mut self, node: Peer, sync: crate::disk::SyncId) {
        let rest = &mut self.rests[node.index()];
        let config = &self.groups[usize::from(rest.group)].disk;
        // A node's n-th sync, counted across restarts, uses the n-th block of its disk's random stream.
        let mut rng = self.streams.block(Purpose::Disk, u64::from(node.raw()), u64::from(rest.syncs_ever));
        rest.syncs_ever = rest.syncs_ever.wrapping_add(1);
        let base = config.sync.sample(&mut rng);
        let boot = rest.boot;
        let Some(disk) = &mut rest.disk else { return };
        let whole = config.sync_time(base, || disk.dirty_bytes(sync));
        let result = if disk.fails(&mut rng) { SyncResult::Failed } else { SyncResult::Durable };
        let begun = disk.busy_until.max(self.now);
        if disk.is_slowed() {
            return self.sync_slowly(node, (boot, sync, result), begun, whole);
        }
        disk.busy_until = begun + whole;
        let done = disk.busy_until;
        self.schedule_sync(done, node, boot, sync, result);
    }

    fn status(&mut self, node: Peer, role: &'static str, epoch: u64) {
        let rest = &mut self.rests[node.index()];
        if (rest.role, rest.epoch) == (role, epoch) {
            return;
        }
        let turned = rest.role != role;
        (rest.role, rest.epoch) = (role, epoch);
        self.record.statuses.push(StatusChange { at: self.now, node, role: role.to_string(), epoch });
        if turned && self.plan.listens() {
            self.happened(Occurrence::Becomes(role), node);
        }
    }
}

/// Decides the delivery of a message between nodes. A message from a node to itself arrives at once. `nodes` is the
/// cluster size.
#[inline(always)]
fn fate<N: Machine>(
    network: &mut Network,
    streams: &Streams,
    manner: &Manner,
    (nodes, now): (usize, Time),
    (from, to): (Peer, Peer),
    message: &N::Message,
) -> Fate {
    assert!(to.index() < nodes && !to.is_client(), "{from} sent a message to {to}, which is no node");
    let kind = || N::kind(message);
    let known = manner.message_kinds;
    debug_assert!(
        known.contains(&kind()),
        "`message_kind` returned \"{}\", which `MESSAGE_KINDS` does not list: {known:?}",
        kind()
    );
    if from == to {
        Fate::Deliver(Span::ZERO)
    } else {
        let fate = network.fate(streams, from, to, N::bytes(message), kind, now);
        match fate {
            Fate::Twice(after, _) if manner.connected => Fate::Deliver(after),
            Fate::Late(after, Some(_)) if manner.connected => Fate::Late(after, None),
            fate => fate,
        }
    }
}
