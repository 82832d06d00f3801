//! Reschedules work in progress when a fault starts or ends. This covers disk syncs, CPU tasks, timers and delayed
//! messages.
//!
//! Each completion is put on the event queue when the work begins, and this module moves that queue entry. Messages
//! that are already in flight when a network fault starts are not affected.

use crate::engine::erased::Injector;
use crate::engine::queue::Entry;
use crate::engine::{Core, Event};
use crate::env::cpu::{Processor, apply_slowdowns};
use crate::env::disk::{SyncId, SyncResult};
use crate::env::in_progress::{InProgress, LATEST_TIME};
use crate::env::network::Rescheduled;
use crate::env::usage::Activity;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

impl Core {
    /// Schedules a sync on a slowed disk. The sync starts at `begun`, when the disk is free, and would take `whole`
    /// without the fault.
    #[cold]
    #[inline(never)]
    pub(in crate::engine) fn sync_slowly(
        &mut self,
        (node, seq): (Peer, u32),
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
        self.schedule_sync(done, (node, seq), boot, sync, result);
        let tie = self.tie_key(node, seq);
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
        (node, seq): (Peer, u32),
        processor: &mut Processor,
        cost: SimDuration,
        done: Event,
    ) {
        let now = self.now;
        let newest = processor.slow.last().map_or(0, |(id, ..)| *id);
        let at = (now + apply_slowdowns(&processor.slow, cost)).min(LATEST_TIME);
        self.plan.unnoticed.notice(processor.slowing_faults(cost));
        self.schedule(at, node, seq, || done);
        processor.slowed.retain(|(task, ..)| task.done > now);
        processor.slowed.push((InProgress::new(now, at, newest), self.tie_key(node, seq), cost));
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

impl Injector<'_> {
    /// Starts tracking all running tasks of a node, so their completions can be moved.
    fn track_tasks(&mut self, node: Peer) {
        let now = self.core.now;
        if self.hardware(node).processor.busy == 0 {
            return;
        }
        let ends = self.core.pending_completions(node, false);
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
        let now = self.core.now;
        let Processor { slow, slowed: tasks, .. } = &mut self.hardware(node).processor;
        let mut later = Vec::new();
        for (task, tie, cost) in tasks {
            let old_done = task.done;
            task.newest_fault = fault;
            task.reschedule(now, task.begun, apply_slowdowns(&*slow, *cost));
            later.push((*tie, old_done, task.done));
        }
        if !later.is_empty() {
            self.core.plan.unnoticed.notice([fault]);
        }
        self.core.reschedule_events(later);
    }

    /// Suspends a node's running tasks at the start of a pause.
    pub(in crate::engine) fn suspend_tasks(&mut self, node: Peer) {
        self.track_tasks(node);
        let now = self.core.now;
        // The engine cannot see work that a node schedules itself, so assume that any pending timer may stand for such
        // work.
        let may_work = self.core.node_traits.own_work && self.slots.timer_count(node) > 0;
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
        self.core.reschedule_events(later);
    }

    /// Resumes a node's suspended tasks at the end of a pause, and returns the length of the pause.
    pub(in crate::engine) fn resume_tasks(&mut self, node: Peer) -> SimDuration {
        let now = self.core.now;
        let Processor { slow, slowed: tasks, paused_at, .. } = &mut self.hardware(node).processor;
        let (paused_for, mut moves) = (now.since(*paused_at), Vec::new());
        for (task, tie, cost) in &mut *tasks {
            let old_done = task.done;
            let active = slow.iter().filter(|(id, ..)| *id <= task.newest_fault);
            task.reschedule(now, now, apply_slowdowns(active, *cost));
            moves.push((*tie, old_done, task.done));
        }
        tasks.retain(|(task, ..)| slow.iter().any(|(id, ..)| *id <= task.newest_fault));
        self.core.reschedule_events(moves);
        paused_for
    }

    /// Ends a CPU slowdown and moves the completions of running tasks earlier.
    pub(in crate::engine) fn end_cpu_slowdown(&mut self, node: Peer, ended: u32) {
        let now = self.core.now;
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
        self.core.reschedule_events(moves);
    }

    /// Reschedules all timers of a node after its clock rate has changed.
    pub(super) fn rearm_all(&mut self, node: Peer) {
        let now = self.core.now;
        for index in 0..self.slots.timer_count(node) {
            let (arming, due) = self.slots.rearm(node, index);
            let hardware = self.hardware(node);
            let at = hardware.clock.when(now, due);
            hardware.processor.count(Activity::Timer);
            self.core.schedule_timer(at, (node, self.slots.seq(node).advance()), arming);
        }
    }
}
