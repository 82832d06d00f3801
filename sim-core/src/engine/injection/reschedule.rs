//! Reschedules work in progress when a fault starts or ends. This covers disk syncs, CPU tasks and delayed messages.
//! Also restarts processes that halted because of a disk fault.
//!
//! Each completion is put on the event queue when the work begins, and this module moves that queue entry. Messages
//! that are already in flight when a network fault starts are not affected.

use std::ops::ControlFlow;

use crate::engine::observer::Observer;
use crate::engine::queue::Entry;
use crate::engine::{Event, Flow, World};
use crate::env::cpu::{Processor, Task, apply_slowdowns};
use crate::env::disk::{SyncId, SyncResult};
use crate::env::in_progress::{InProgress, LATEST_TIME};
use crate::env::network::Rescheduled;
use crate::env::usage::Activity;
use crate::nodes::NodeInput;
use crate::nodes::dispatch::EngineNode;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

impl<N: EngineNode> World<N> {
    /// Schedules the delivery of a message that a fault delays, and of its duplicate if there is one.
    #[cold]
    pub(in crate::engine) fn send_delayed(
        &mut self,
        (from, to): (Peer, Peer),
        after: SimDuration,
        again: Option<SimDuration>,
        message: &N::Message,
    ) {
        for after in [Some(after), again].into_iter().flatten() {
            let at = (self.now + after).min(LATEST_TIME);
            self.schedule_message(at, from, to, message.clone());
            self.network.enqueued(self.latest_tie_key(from), at);
        }
    }

    /// Schedules a sync on a slowed disk. The sync starts at `begun`, when the disk is free, and would take `whole`
    /// without the fault.
    #[cold]
    #[inline(never)]
    pub(in crate::engine) fn sync_slowly(
        &mut self,
        node: Peer,
        (boot, sync, result): (u32, SyncId, SyncResult),
        begun: Time,
        whole: SimDuration,
    ) {
        let Some(disk) = &mut self.cold_slots[node.index()].disk else { return };
        let newest = disk.slow.last().map_or(0, |(id, _)| *id);
        let done = (begun + disk.slowed(whole, newest)).min(LATEST_TIME);
        disk.busy_until = done;
        if whole > SimDuration::ZERO {
            self.plan.unnoticed.notice(disk.slow.iter().map(|(id, _)| *id));
        }
        self.schedule_sync(done, node, boot, sync, result);
        let tie = self.latest_tie_key(node);
        if let Some(disk) = &mut self.cold_slots[node.index()].disk {
            disk.slowed.retain(|(sync, ..)| sync.done > self.now);
            disk.slowed.push((InProgress::new(begun, done, newest), tie, whole));
        }
    }

    /// Applies a disk slowdown to the pending syncs, which complete one after another.
    pub(in crate::engine) fn slow_disk(&mut self, node: Peer, fault: u32) {
        let now = self.now;
        if self.cold_slots[node.index()].disk.as_ref().is_none_or(|disk| disk.busy_until <= now) {
            return;
        }
        self.plan.unnoticed.notice([fault]);
        let ends = self.pending_completions(node, true);
        let disk = self.cold_slots[node.index()].disk.get_or_insert_default();
        let (mut later, mut slowed, mut before, mut free) = (Vec::new(), Vec::new(), now, None);
        for end in ends {
            let known = disk.slowed.iter().find(|(_, tie, _)| *tie == end.tie).cloned();
            let usual = || (InProgress::new(before, end.at, fault), end.tie, end.at.since(before));
            let (mut sync, tie, whole) = known.unwrap_or_else(usual);
            sync.newest_fault = fault;
            sync.reschedule(now, free.unwrap_or(sync.begun), disk.slowed(whole, fault));
            later.push((tie, end.at, sync.done));
            (before, free) = (end.at, Some(sync.done));
            slowed.push((sync, tie, whole));
        }
        disk.busy_until = free.unwrap_or(disk.busy_until);
        disk.slowed = slowed;
        self.reschedule_events(later);
    }

    /// Ends a disk slowdown and moves the pending syncs earlier, keeping their order.
    pub(in crate::engine) fn end_disk_slowdown(&mut self, node: Peer, ended: u32) {
        let now = self.now;
        let disk = self.cold_slots[node.index()].disk.get_or_insert_default();
        disk.slow.retain(|(id, _)| *id != ended);
        let (mut moves, mut free) = (Vec::new(), None);
        let mut pending = std::mem::take(&mut disk.slowed);
        for (sync, tie, whole) in &mut pending {
            let old_done = sync.done;
            sync.reschedule(now, free.unwrap_or(sync.begun), disk.slowed(*whole, sync.newest_fault));
            moves.push((*tie, old_done, sync.done));
            free = Some(sync.done);
        }
        disk.busy_until = free.unwrap_or(disk.busy_until);
        pending.retain(|(sync, ..)| disk.slow.iter().any(|(id, _)| *id <= sync.newest_fault));
        disk.slowed = pending;
        self.reschedule_events(moves);
    }

    /// Starts a task on a slowed CPU. The task would take `cost` without the fault.
    #[cold]
    #[inline(never)]
    pub(in crate::engine) fn serve_slowly(
        &mut self,
        node: Peer,
        cost: SimDuration,
        done: impl FnOnce() -> Event,
    ) {
        let now = self.now;
        let processor = &mut self.hardware(node).processor;
        let newest = processor.slow.last().map_or(0, |(id, ..)| *id);
        let at = (now + apply_slowdowns(&processor.slow, cost)).min(LATEST_TIME);
        if let Some(body) = &self.slots[node.index()].hardware {
            self.plan.unnoticed.notice(body.processor.slowing_faults(cost));
        }
        self.schedule_node(at, node, done);
        let tie = self.latest_tie_key(node);
        let processor = &mut self.hardware(node).processor;
        processor.slowed.retain(|(task, ..)| task.done > now);
        processor.slowed.push((InProgress::new(now, at, newest), tie, cost));
    }

    /// Starts tracking all running tasks of a node, so their completions can be moved.
    fn track_tasks(&mut self, node: Peer) {
        let now = self.now;
        if self.hardware(node).processor.busy == 0 {
            return;
        }
        let ends = self.pending_completions(node, false);
        let tasks = &mut self.hardware(node).processor.slowed;
        tasks.retain(|(task, ..)| task.done > now);
        for end in ends {
            if tasks.iter().all(|(_, tie, _)| *tie != end.tie) {
                tasks.push((InProgress::new(now, end.at, 0), end.tie, end.at.since(now)));
            }
        }
    }

    /// Applies a CPU slowdown to the remaining work of the running tasks.
    pub(in crate::engine) fn slow_processor(&mut self, node: Peer, fault: u32) {
        self.track_tasks(node);
        let now = self.now;
        let Processor { slow, slowed: tasks, .. } = &mut self.hardware(node).processor;
        let mut later = Vec::new();
        for (task, tie, cost) in tasks {
            let old_done = task.done;
            task.newest_fault = fault;
            task.reschedule(now, task.begun, apply_slowdowns(&*slow, *cost));
            later.push((*tie, old_done, task.done));
        }
        if !later.is_empty() {
            self.plan.unnoticed.notice([fault]);
        }
        self.reschedule_events(later);
    }

    /// Suspends a node's running tasks at the start of a pause.
    pub(in crate::engine) fn suspend_tasks(&mut self, node: Peer) {
        self.track_tasks(node);
        let now = self.now;
        // The engine cannot see work that a node schedules itself, so assume that any pending timer may stand for such
        // work.
        let may_work = self.node_traits.own_work && self.slots[node.index()].timers.next().is_some();
        let processor = &mut self.hardware(node).processor;
        processor.paused_at = now;
        if processor.busy > 0 || may_work {
            processor.count(Activity::Waiting);
        }
        let mut later = Vec::new();
        for (task, tie, cost) in &mut processor.slowed {
            let old_done = task.done;
            task.reschedule(now, LATEST_TIME, *cost);
            later.push((*tie, old_done, task.done));
        }
        self.reschedule_events(later);
    }

    /// Resumes a node's suspended tasks at the end of a pause.
    pub(in crate::engine) fn resume_tasks<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let now = self.now;
        let Processor { slow, slowed: tasks, paused_at, .. } = &mut self.hardware(node).processor;
        let (paused_for, mut moves) = (now.since(*paused_at), Vec::new());
        for (task, tie, cost) in &mut *tasks {
            let old_done = task.done;
            let active = slow.iter().filter(|(id, ..)| *id <= task.newest_fault);
            task.reschedule(now, now, apply_slowdowns(active, *cost));
            moves.push((*tie, old_done, task.done));
        }
        tasks.retain(|(task, ..)| slow.iter().any(|(id, ..)| *id <= task.newest_fault));
        self.reschedule_events(moves);
        self.notify_slower(node, paused_for, observer)
    }

    /// Ends a CPU slowdown and moves the completions of running tasks earlier.
    pub(in crate::engine) fn end_cpu_slowdown(&mut self, node: Peer, ended: u32) {
        let now = self.now;
        let processor = &mut self.hardware(node).processor;
        processor.slow.retain(|(id, ..)| *id != ended);
        let (slow, mut moves) = (&processor.slow, Vec::new());
        for (task, tie, cost) in &mut processor.slowed {
            let old_done = task.done;
            let active = slow.iter().filter(|(id, ..)| *id <= task.newest_fault);
            task.reschedule(now, task.begun, apply_slowdowns(active, *cost));
            moves.push((*tie, old_done, task.done));
        }
        let paused = processor.paused > 0;
        processor.slowed.retain(|(task, ..)| paused || slow.iter().any(|(id, ..)| *id <= task.newest_fault));
        self.reschedule_events(moves);
    }

    /// Notifies a node that a CPU slowdown has ended. A paused node is notified when it resumes.
    pub(in crate::engine) fn notify_faster<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.notify_speed_change(node, NodeInput::Faster, observer)
    }

    /// Notifies a node that a CPU slowdown has begun, or that it was paused for `paused_for`.
    pub(in crate::engine) fn notify_slower<O: Observer<N>>(
        &mut self,
        node: Peer,
        paused_for: SimDuration,
        observer: &mut O,
    ) -> Flow {
        self.notify_speed_change(node, NodeInput::Slower { stood: paused_for }, observer)
    }

    fn notify_speed_change<O: Observer<N>>(
        &mut self,
        node: Peer,
        work: NodeInput<N>,
        observer: &mut O,
    ) -> Flow {
        if !self.node_traits.own_work || self.slots[node.index()].state.is_none() {
            return ControlFlow::Continue(());
        }
        let (processor, task) = (&mut self.hardware(node).processor, (0, Task::Input(work)));
        if processor.paused > 0 {
            processor.inbox.push_back(task);
            return ControlFlow::Continue(());
        }
        self.run_task(node, task, observer)
    }

    /// Restarts a stopped process once its disk no longer fails syncs, unless another fault keeps it down.
    pub(in crate::engine) fn restart_if_disk_works<O: Observer<N>>(
        &mut self,
        node: Peer,
        observer: &mut O,
    ) -> Flow {
        let rest = &self.cold_slots[node.index()];
        let works = rest.disk.as_ref().is_none_or(|disk| disk.failure_chance() == 0.0);
        if works && rest.down == 0 && self.slots[node.index()].state.is_none() {
            return self.boot(node, observer);
        }
        ControlFlow::Continue(())
    }

    /// Moves entries of the event queue to new times.
    pub(in crate::engine) fn reschedule_events(&mut self, moves: Vec<Rescheduled>) {
        for (tie, old_done, at) in moves {
            if old_done > self.now
                && at != old_done
                && let Some(entry) = self.queue.remove(old_done, tie)
            {
                self.queue.push(Entry { at, ..entry });
            }
        }
    }
}
