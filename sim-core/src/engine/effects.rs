//! Execution of the effects that a handler emitted, in order.

use std::ops::ControlFlow;

use crate::engine::injection::plan::TriggerEvent;
use crate::engine::observer::{Observer, SimEvent};
use crate::engine::timers::{Armed, next_arming};
use crate::engine::{Flow, World};
use crate::env::disk::SyncResult;
use crate::env::in_progress::LATEST_TIME;
use crate::env::network::{MessageDelivery, Network};
use crate::env::random::{Purpose, Streams};
use crate::env::usage::Activity;
use crate::faults::Crash;
use crate::nodes::dispatch::{EngineNode, NodeTraits};
use crate::nodes::{Effect, Reply, RequestId};
use crate::records::{Measure, ProcessEvent, StatusChange, Violation};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

impl<N: EngineNode> World<N> {
    /// Executes all buffered effects and empties the buffer.
    #[inline(always)]
    pub(super) fn apply_effects<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        if O::ACTIVE && self.reports_links {
            return self.apply_effects_linked(node, observer);
        }
        match self.effects.len() {
            0 => ControlFlow::Continue(()),
            1 => self.apply_last_effect(node, observer),
            _ => self.apply_many(node, observer),
        }
    }

    #[inline(never)]
    fn apply_many<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.effects.reverse();
        self.apply_reversed(node, observer)
    }

    /// Executes a handler's effects without notifying observers. Used when an observer has stopped the run at this
    /// handler, so that the record still includes the effects.
    #[cold]
    pub(super) fn apply_unobserved(&mut self, node: Peer, violation: Violation) -> Flow {
        let _ = self.apply_effects(node, &mut ());
        ControlFlow::Break(violation)
    }

    /// Executes the buffered effects, last one first. The caller must have reversed the buffer, so they run in the
    /// order emitted.
    pub(super) fn apply_reversed<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let mut halted = None;
        while !self.effects.is_empty() {
            if let Some(Effect::Halt(reason)) = self.effects.last() {
                // Halt only after all other effects, wherever the halt appears among them.
                halted = Some(*reason);
                self.effects.pop();
            } else if let ControlFlow::Break(violation) = self.apply_last_effect(node, observer) {
                // An observer can stop the run when it sees a dropped message. Execute the handler's remaining effects
                // without the observer.
                let _ = self.apply_reversed(node, &mut ());
                return ControlFlow::Break(violation);
            }
        }
        halted.map_or(ControlFlow::Continue(()), |reason| self.halt(reason, node, observer))
    }

    /// Pops the last buffered effect and executes it.
    #[inline(never)]
    pub(super) fn apply_last_effect<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        match self.effects.last() {
            Some(Effect::Send { .. }) if !self.byzantine_nodes.is_empty() => {
                self.send_byzantine(node, observer)
            }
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
                let fate = decide_delivery::<N>(
                    &mut self.network,
                    &self.streams,
                    &self.node_traits,
                    around,
                    (node, to),
                    message,
                );
                match self.effects.pop() {
                    Some(Effect::Send { message, .. }) => {
                        self.schedule_delivery(fate, (node, to), message, observer)
                    }
                    _ => ControlFlow::Continue(()),
                }
            }
            Some(Effect::Reply { .. }) => match self.effects.pop() {
                Some(Effect::Reply { id, reply }) => {
                    if self.plan.watches_messages && matches!(reply, Reply::Done(_) | Reply::Told(..)) {
                        self.check_triggers(TriggerEvent::Answers, node);
                    }
                    self.send_reply(node, id, reply);
                    ControlFlow::Continue(())
                }
                _ => ControlFlow::Continue(()),
            },
            _ => match self.effects.pop() {
                Some(effect) => self.apply_rare_effect(node, effect, observer),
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
        self.counts.mark(reason);
        self.crash(node, Crash::LoseUnsynced, ProcessEvent::Halted, observer)
    }

    /// Executes the less common effects, outside the hot path.
    #[inline(never)]
    fn apply_rare_effect<O: Observer<N>>(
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
                self.counts.mark(name);
                if self.plan.listens() {
                    self.check_triggers(TriggerEvent::Mark(name), node);
                }
            }
            Effect::Status(status) => self.status(node, status.role, status.epoch),
            Effect::Measure(name, value) => {
                self.counts.measures.entry(name).push(Measure { at: self.now, node, value });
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
        let fate = decide_delivery::<N>(
            &mut self.network,
            &self.streams,
            &self.node_traits,
            around,
            (from, to),
            &message,
        );
        self.schedule_delivery(fate, (from, to), message, observer)
    }

    /// Sends a message over the links of node `from`. The receiver sees `name` as the sender, which differs if the
    /// sender is forged.
    pub(super) fn send_as<O: Observer<N>>(
        &mut self,
        (from, name): (Peer, Peer),
        to: Peer,
        message: N::Message,
        observer: &mut O,
    ) -> Flow {
        let around = (self.slots.len(), self.now);
        let fate = decide_delivery::<N>(
            &mut self.network,
            &self.streams,
            &self.node_traits,
            around,
            (from, to),
            &message,
        );
        self.schedule_delivery(fate, (name, to), message, observer)
    }

    /// Acts on the network's decision: schedules the message's deliveries, or reports the drop.
    #[inline(always)]
    fn schedule_delivery<O: Observer<N>>(
        &mut self,
        fate: MessageDelivery,
        (from, to): (Peer, Peer),
        message: N::Message,
        observer: &mut O,
    ) -> Flow {
        if self.plan.watches_messages {
            self.check_triggers(TriggerEvent::Sends(N::kind(&message)), from);
        }
        match fate {
            MessageDelivery::Deliver(after) => {
                self.schedule_message(self.now + after, from, to, message);
            }
            MessageDelivery::Twice(after, again) => {
                for after in [after, again] {
                    self.send_copy(self.now + after, from, to, message.clone());
                }
            }
            MessageDelivery::Late(after, again) => self.send_delayed((from, to), after, again, &message),
            MessageDelivery::Drop(reason) => {
                let kind = N::kind(&message);
                self.notify_before(observer, &SimEvent::Dropped { from, to, kind, why: Some(reason) })?;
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
        let fate =
            self.network.decide_client_message(&self.streams, node, id.client, bytes, "reply", self.now);
        // Replies use the client's connection, so a duplicated packet does not duplicate the reply.
        let (MessageDelivery::Deliver(after)
        | MessageDelivery::Twice(after, _)
        | MessageDelivery::Late(after, _)) = fate
        else {
            return;
        };
        let slot = self.replies.insert(|| (id, reply, node));
        let at = self.now + after;
        if let MessageDelivery::Late(..) = fate {
            self.schedule_reply(at.min(LATEST_TIME), node, slot);
            self.network.enqueued(self.latest_tie_key(node), at.min(LATEST_TIME));
        } else {
            self.schedule_reply(at, node, slot);
        }
    }

    #[inline]
    fn arm(&mut self, node: Peer, timer: N::Timer, after: SimDuration) {
        let now = self.now;
        let slot = &mut self.slots[node.index()];
        slot.armings = next_arming(slot.armings);
        let arming = slot.armings;
        let (due, at) = match &slot.hardware {
            None => (now + after, now + after),
            Some(body) => {
                body.processor.count(Activity::Timer);
                let due = body.clock.monotonic(now) + after;
                (due, body.clock.when(now, due))
            }
        };
        slot.timers.arm(Armed { timer, due, arming });
        self.schedule_timer(at, node, arming);
    }

    /// Reschedules all timers of a node after its clock rate has changed.
    pub(super) fn rearm_all(&mut self, node: Peer) {
        for timer_index in 0..self.slots[node.index()].timers.len() {
            let slot = &mut self.slots[node.index()];
            slot.armings = next_arming(slot.armings);
            let arming = slot.armings;
            let due = slot.timers.rearm(timer_index, arming);
            let at = slot.hardware.as_ref().map_or(due, |body| body.clock.when(self.now, due));
            slot.hardware.iter().for_each(|body| body.processor.count(Activity::Timer));
            self.schedule_timer(at, node, arming);
        }
    }

    #[inline(always)]
    fn sync(&mut self, node: Peer, sync: crate::env::disk::SyncId) {
        let rest = &mut self.cold_slots[node.index()];
        let config = &self.groups[usize::from(rest.group)].disk;
        // The random draws for a sync depend only on the node and on how many syncs it has made, counted across
        // restarts.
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
        let rest = &mut self.cold_slots[node.index()];
        if (rest.role, rest.epoch) == (role, epoch) {
            return;
        }
        let role_changed = rest.role != role;
        (rest.role, rest.epoch) = (role, epoch);
        self.record.statuses.push(StatusChange { at: self.now, node, role: role.to_string(), epoch });
        if role_changed && self.plan.listens() {
            self.check_triggers(TriggerEvent::Becomes(role), node);
        }
    }
}

/// Decides the delivery of a message between nodes. A message from a node to itself arrives at once. `nodes` is the
/// cluster size.
#[inline(always)]
fn decide_delivery<N: EngineNode>(
    network: &mut Network,
    streams: &Streams,
    traits: &NodeTraits,
    (nodes, now): (usize, Time),
    (from, to): (Peer, Peer),
    message: &N::Message,
) -> MessageDelivery {
    assert!(to.index() < nodes && !to.is_client(), "{from} sent a message to {to}, which is no node");
    let kind = || N::kind(message);
    let known = traits.message_kinds;
    debug_assert!(
        known.contains(&kind()),
        "`message_kind` returned \"{}\", which `MESSAGE_KINDS` does not list: {known:?}",
        kind()
    );
    if from == to {
        MessageDelivery::Deliver(SimDuration::ZERO)
    } else {
        let fate = network.decide_delivery(streams, from, to, N::bytes(message), kind, now);
        match fate {
            MessageDelivery::Twice(after, _) if traits.connected => MessageDelivery::Deliver(after),
            MessageDelivery::Late(after, Some(_)) if traits.connected => MessageDelivery::Late(after, None),
            fate => fate,
        }
    }
}
