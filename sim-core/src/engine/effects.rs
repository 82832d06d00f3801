//! Execution of the effects that a handler emitted, in order.

use std::hint::cold_path;
use std::ops::ControlFlow;

use crate::engine::erased::{Adapter, AnyObserver};
use crate::engine::event_encoding::FaultEvent;
use crate::engine::injection::plan::TriggerEvent;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::observer::Observer;
use crate::engine::sending::DroppedMessage;
use crate::engine::slots::Seq;
use crate::engine::timers::{Armed, next_arming};
use crate::engine::{Core, Flow, World};
use crate::env::disk::{SyncId, SyncResult};
use crate::env::random::Purpose;
use crate::env::usage::Activity;
use crate::faults::Crash;
use crate::nodes::machine::MachineEvent;
use crate::nodes::tasks::TaskEvent;
use crate::nodes::{Effect, Reply};
use crate::policy::failures::FailureKind;
use crate::records::history::Reason;
use crate::records::{Measure, ProcessEvent, StatusChange, Violation};
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// The result of an effect that concerns the observer. The other effects do not, so their code is compiled once for
/// all observers.
pub(super) enum Interruption {
    Dropped(DroppedMessage),
    End(ProcessEnd),
    /// A user node has added to `Core::local_replies`.
    Replied,
}

/// The way in which a node ends its own process.
#[derive(Clone, Copy)]
pub(super) enum ProcessEnd {
    Exit,
    Halt(&'static str),
}

impl<N: EngineNode> World<N> {
    /// Executes all buffered effects and empties the buffer. `apply` is [`World::apply_down_to`] or its inlined form.
    #[inline(always)]
    pub(super) fn apply_effects<O: Observer<N>>(
        &mut self,
        node: Peer,
        observer: &mut O,
        apply: impl FnOnce(&mut World<N>, usize, Peer) -> Option<Interruption>,
    ) -> Flow {
        if O::WANTS_DETAILS && self.core.reports_links {
            return self.apply_effects_linked(node, &mut Adapter::new(observer).erased());
        }
        if self.effects.len() > 1 {
            reverse(&mut self.effects);
        }
        match apply(self, 0, node) {
            None => ControlFlow::Continue(()),
            interruption => self.apply_rest(interruption, node, &mut Adapter::new(observer).erased()),
        }
    }

    /// Handles an interruption, and executes the effects after it.
    #[inline(never)]
    fn apply_rest(
        &mut self,
        mut next: Option<Interruption>,
        node: Peer,
        observer: &mut AnyObserver<'_>,
    ) -> Flow {
        let mut halted = None;
        while let Some(interruption) = next {
            self.on_interruption(interruption, &mut halted, node, observer)?;
            next = if self.effects.is_empty() { None } else { self.apply_down_to(0, node) };
        }
        self.core.deliver_local_replies(observer)?;
        halted.map_or(ControlFlow::Continue(()), |end| self.halt(end, node, observer))
    }

    /// Reports a drop, or notes a halt in `halted`: a node halts only after all other effects of its handler. If the
    /// observer stops the run, the remaining effects are executed without it.
    pub(super) fn on_interruption(
        &mut self,
        interruption: Interruption,
        halted: &mut Option<ProcessEnd>,
        node: Peer,
        observer: &mut AnyObserver<'_>,
    ) -> Flow {
        match interruption {
            Interruption::End(end) => *halted = Some(end),
            Interruption::Replied => {}
            Interruption::Dropped(dropped) => {
                if let ControlFlow::Break(violation) = self.core.report_drop(&dropped, observer) {
                    self.effects.reverse();
                    return self.apply_unobserved(node, violation);
                }
            }
        }
        ControlFlow::Continue(())
    }

    /// Executes a handler's effects without notifying observers. Used when an observer has stopped the run at this
    /// handler, so that the record still includes the effects.
    #[cold]
    #[inline(never)]
    pub(super) fn apply_unobserved(&mut self, node: Peer, violation: Violation) -> Flow {
        self.effects.reverse();
        let interruption = self.apply_down_to(0, node);
        let _ = self.apply_rest(interruption, node, &mut AnyObserver::none());
        ControlFlow::Break(violation)
    }

    /// Pops and executes effects until `rest` of them remain, or one concerns the observer. The caller must have
    /// reversed the buffer, so they run in the order emitted.
    #[inline(never)]
    pub(super) fn apply_down_to(&mut self, rest: usize, node: Peer) -> Option<Interruption> {
        self.apply_down_to_inlined(rest, node)
    }

    /// Reads effects in place, because moving one out would copy the whole enum.
    #[inline(always)]
    pub(super) fn apply_down_to_inlined(&mut self, rest: usize, node: Peer) -> Option<Interruption> {
        while self.effects.len() > rest {
            match self.effects.last()? {
                Effect::Send { to, .. } => {
                    if let Some(dropped) = self.send_last(node, *to) {
                        return Some(Interruption::Dropped(dropped));
                    }
                }
                Effect::Arm { timer, after } => {
                    let (timer, after) = (timer.clone(), *after);
                    self.discard_last();
                    self.arm(node, timer, after);
                }
                Effect::Disarm { timer } => {
                    self.slots[node.index()].timers.disarm(timer.clone());
                    self.discard_last();
                }
                &Effect::Sync(sync) => {
                    self.discard_last();
                    self.core.sync((node, &mut self.slots[node.index()].seq), sync);
                }
                Effect::Reply { .. } | Effect::ReplyReset(_) => {
                    if self.reply_last(node) {
                        return Some(Interruption::Replied);
                    }
                }
                &Effect::Mark(name) => {
                    self.discard_last();
                    self.core.mark(node, name);
                }
                &Effect::Measure(name, value) => {
                    self.discard_last();
                    self.core.counts.measure(name, Measure { at: self.core.now, node, value });
                }
                &Effect::Halt(reason) => {
                    self.discard_last();
                    return Some(Interruption::End(ProcessEnd::Halt(reason)));
                }
                Effect::Exit => {
                    self.discard_last();
                    return Some(Interruption::End(ProcessEnd::Exit));
                }
                Effect::Status(_)
                | Effect::Span(_)
                | Effect::Log(_)
                | Effect::Audit(_)
                | Effect::Machine(_) => self.record_last(node),
            }
        }
        None
    }

    /// Pops an effect that owns nothing, except perhaps a timer.
    #[inline(always)]
    fn discard_last(&mut self) {
        let effect = self.effects.pop();
        if !std::mem::needs_drop::<N::Timer>() {
            std::mem::forget(effect);
        }
    }

    /// Sends the reply of the last effect. Returns true if it is in `Core::local_replies`.
    #[inline(never)]
    fn reply_last(&mut self, node: Peer) -> bool {
        match self.effects.pop() {
            Some(Effect::Reply { id, reply }) => {
                if self.core.plan.watches_messages && matches!(reply, Reply::Done(_) | Reply::Told(..)) {
                    self.core.check_answer(node);
                }
                let from = (node, &mut self.slots[node.index()].seq);
                if self.core.is_user(node) {
                    return self.core.reply_locally(from, id, reply);
                }
                self.core.send_reply_as(from, id, reply, None);
            }
            Some(Effect::ReplyReset(id)) => {
                cold_path();
                let (reply, kind) = (Reply::Failed(Reason::Unreachable), Some(FailureKind::Reset));
                self.core.send_reply_as((node, &mut self.slots[node.index()].seq), id, reply, kind);
            }
            // Unreachable. Without drop code, the reply moves straight to its destination.
            other => std::mem::forget(other),
        }
        false
    }

    /// Pops an effect that only the record or an observer needs.
    #[inline(never)]
    fn record_last(&mut self, node: Peer) {
        match self.effects.pop() {
            Some(Effect::Status(status)) => self.core.status(node, status.role, status.epoch),
            Some(Effect::Span(span)) => self.core.record.spans.push(*span),
            Some(Effect::Audit(fact)) => self.core.record.add_fact(fact, self.core.now, node),
            Some(Effect::Log(line)) => self.core.check_triggers(TriggerEvent::Logs(&line), node),
            Some(Effect::Machine(event)) => self.core.machine_event(node, *event),
            _ => {}
        }
    }

    #[cold]
    #[inline(never)]
    pub(super) fn halt(&mut self, end: ProcessEnd, node: Peer, observer: &mut AnyObserver<'_>) -> Flow {
        let ProcessEnd::Halt(reason) = end else {
            self.reset_connections(node, observer)?;
            return self.injector(observer).exit(node);
        };
        self.core.counts.mark(reason);
        if self.core.node_traits.connections {
            self.reset_connections(node, observer)?;
        }
        self.injector(observer).crash(node, Crash::LoseUnsynced, ProcessEvent::Halted)
    }

    #[inline(always)]
    pub(super) fn arm(&mut self, node: Peer, timer: N::Timer, after: SimDuration) {
        let now = self.core.now;
        let slot = &mut self.slots[node.index()];
        slot.armings = next_arming(slot.armings);
        let arming = slot.armings;
        let (due, at) = match slot.hardware() {
            None => (now + after, now + after),
            Some(hardware) => {
                cold_path();
                hardware.processor.count(Activity::Timer);
                let due = hardware.clock.monotonic(now) + after;
                (due, hardware.clock.when(now, due))
            }
        };
        let seq = slot.seq.advance();
        if slot.timers.arm(Armed { timer, due, arming }, now, (at, seq)) {
            self.core.schedule_timer(at, (node, seq), arming);
        }
    }
}

impl Core {
    #[inline(never)]
    fn machine_event(&mut self, node: Peer, event: MachineEvent) {
        match event {
            MachineEvent::Answered(server) => self.plan.answerer = Some(server),
            MachineEvent::Escaped(escape, stops) => {
                self.record.escapes.push(escape);
                if stops {
                    self.schedule_engine(self.now, FaultEvent::Escape { node });
                }
            }
            MachineEvent::PolicyFailed(error) => {
                self.plan.policy_error.get_or_insert(error);
                self.schedule_engine(self.now, FaultEvent::PolicyFailed { node });
            }
            MachineEvent::Command(node, command) => {
                self.schedule_engine(self.now, FaultEvent::Command { node, command })
            }
            MachineEvent::Shared(list) => self.record.shared_lists.push(list),
            MachineEvent::Task(_, TaskEvent::Delayed(_)) => self.record.task_delays += 1,
            MachineEvent::Lost(_) | MachineEvent::Task(..) => {}
        }
    }

    #[inline(never)]
    pub(super) fn mark(&mut self, node: Peer, name: &'static str) {
        self.counts.mark_at(name, (self.now, node));
        if self.plan.listens() {
            self.check_triggers(TriggerEvent::Mark(name), node);
        }
    }

    #[inline(never)]
    fn check_answer(&mut self, node: Peer) {
        let cause = self.plan.answerer.take().unwrap_or(node);
        self.check_triggers(TriggerEvent::Replies, cause);
    }

    #[inline(always)]
    fn sync(&mut self, (node, seq): (Peer, &mut Seq), sync: SyncId) {
        if self.plan.watches_messages {
            cold_path();
            self.check_triggers(TriggerEvent::Syncs, node);
        }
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
            cold_path();
            return self.sync_slowly((node, seq.advance()), (boot, sync, result), begun, whole);
        }
        disk.busy_until = begun + whole;
        let done = disk.busy_until;
        self.schedule_sync(done, (node, seq.advance()), boot, sync, result);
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

#[inline(never)]
fn reverse<T>(effects: &mut [T]) {
    match effects {
        [first, last] | [first, _, last] => std::mem::swap(first, last),
        _ => effects.reverse(),
    }
}
