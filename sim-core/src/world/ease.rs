//! Rescheduling of work in progress when a fault starts or ends: slowed syncs and CPU tasks, delayed messages, and
//! halted processes.
//!
//! Each completion is put on the event queue when the work begins, and this module moves it. Messages that are already
//! in flight when a network fault starts are not affected.

use std::ops::ControlFlow;

use crate::disk::{SyncId, SyncResult};
use crate::machine::Machine;
use crate::network::Sooner;
use crate::node::Work;
use crate::observer::Observer;
use crate::peer::Peer;
use crate::processor::{Processor, Task, slowed};
use crate::queue::Entry;
use crate::time::{Span, Time};
use crate::under_way::{LAST, UnderWay};
use crate::usage::Use;
use crate::world::{Event, Flow, World};

impl<N: Machine> World<N> {
    /// Schedules the delivery of a message that a fault delays, and of its duplicate if there is one.
    #[cold]
    pub(super) fn send_late(
        &mut self,
        (from, to): (Peer, Peer),
        after: Span,
        again: Option<Span>,
        message: &N::Message,
    ) {
        for after in [Some(after), again].into_iter().flatten() {
            let at = (self.now + after).min(LAST);
            self.schedule_message(at, from, to, message.clone());
            self.network.enqueued(self.latest_tie(from), at);
        }
    }

    /// Schedules a sync on a slowed disk. The sync starts at `begun`, when the disk is free, and would take `whole`
    /// without the fault.
    #[cold]
    #[inline(never)]
    pub(super) fn sync_slowly(
        &mut self,
        node: Peer,
        (boot, sync, result): (u32, SyncId, SyncResult),
        begun: Time,
        whole: Span,
    ) {
        let Some(disk) = &mut self.rests[node.index()].disk else { return };
        let newest = disk.slow.last().map_or(0, |(id, _)| *id);
        let done = (begun + disk.slowed(whole, newest)).min(LAST);
        disk.busy_until = done;
        if whole > Span::ZERO {
            self.plan.unnoticed.notice(disk.slow.iter().map(|(id, _)| *id));
        }
        self.schedule_sync(done, node, boot, sync, result);
        let tie = self.latest_tie(node);
        if let Some(disk) = &mut self.rests[node.index()].disk {
            disk.slowed.retain(|(sync, ..)| sync.done > self.now);
            disk.slowed.push((UnderWay::new(begun, done, newest), tie, whole));
        }
    }

    /// Applies a disk slowdown to the pending syncs, which complete one after another.
    pub(super) fn slow_disk(&mut self, node: Peer, fault: u32) {
        let now = self.now;
        if self.rests[node.index()].disk.as_ref().is_none_or(|disk| disk.busy_until <= now) {
            return;
        }
        self.plan.unnoticed.notice([fault]);
        let ends = self.ends(node, true);
        let disk = self.rests[node.index()].disk.get_or_insert_default();
        let (mut later, mut slowed, mut before, mut free) = (Vec::new(), Vec::new(), now, None);
        for end in ends {
            let known = disk.slowed.iter().find(|(_, tie, _)| *tie == end.tie).cloned();
            let usual = || (UnderWay::new(before, end.at, fault), end.tie, end.at.since(before));
            let (mut sync, tie, whole) = known.unwrap_or_else(usual);
            sync.newest = fault;
            sync.proceed(now, free.unwrap_or(sync.begun), disk.slowed(whole, fault));
            later.push((tie, end.at, sync.done));
            (before, free) = (end.at, Some(sync.done));
            slowed.push((sync, tie, whole));
        }
        disk.busy_until = free.unwrap_or(disk.busy_until);
        disk.slowed = slowed;
        self.move_ends(later);
    }

    /// Ends a disk slowdown and moves the pending syncs earlier, keeping their order.
    pub(super) fn quicken_disk(&mut self, node: Peer, ended: u32) {
        let now = self.now;
        let disk = self.rests[node.index()].disk.get_or_insert_default();
        disk.slow.retain(|(id, _)| *id != ended);
        let (mut sooner, mut free) = (Vec::new(), None);
        let mut under_way = std::mem::take(&mut disk.slowed);
        for (sync, tie, whole) in &mut under_way {
            let was = sync.done;
            sync.proceed(now, free.unwrap_or(sync.begun), disk.slowed(*whole, sync.newest));
            sooner.push((*tie, was, sync.done));
            free = Some(sync.done);
        }
        disk.busy_until = free.unwrap_or(disk.busy_until);
        under_way.retain(|(sync, ..)| disk.slow.iter().any(|(id, _)| *id <= sync.newest));
        disk.slowed = under_way;
        self.move_ends(sooner);
    }

    /// Starts a task on a slowed CPU. The task would take `cost` without the fault.
    #[cold]
    #[inline(never)]
    pub(super) fn serve_slowly(&mut self, node: Peer, cost: Span, done: impl FnOnce() -> Event) {
        let now = self.now;
        let processor = &mut self.body(node).processor;
        let newest = processor.slow.last().map_or(0, |(id, ..)| *id);
        let at = (now + slowed(&processor.slow, cost)).min(LAST);
        if let Some(body) = &self.slots[node.index()].body {
            self.plan.unnoticed.notice(body.processor.slowing(cost));
        }
        self.schedule_node(at, node, done);
        let tie = self.latest_tie(node);
        let processor = &mut self.body(node).processor;
        processor.slowed.retain(|(task, ..)| task.done > now);
        processor.slowed.push((UnderWay::new(now, at, newest), tie, cost));
    }

    /// Starts tracking all running tasks of a node, so their completions can be moved.
    fn note_tasks(&mut self, node: Peer) {
        let now = self.now;
        if self.body(node).processor.busy == 0 {
            return;
        }
        let ends = self.ends(node, false);
        let tasks = &mut self.body(node).processor.slowed;
        tasks.retain(|(task, ..)| task.done > now);
        for end in ends {
            if tasks.iter().all(|(_, tie, _)| *tie != end.tie) {
                tasks.push((UnderWay::new(now, end.at, 0), end.tie, end.at.since(now)));
            }
        }
    }

    /// Applies a CPU slowdown to the remaining work of the running tasks.
    pub(super) fn slow_processor(&mut self, node: Peer, fault: u32) {
        self.note_tasks(node);
        let now = self.now;
        let Processor { slow, slowed: tasks, .. } = &mut self.body(node).processor;
        let mut later = Vec::new();
        for (task, tie, cost) in tasks {
            let was = task.done;
            task.newest = fault;
            task.proceed(now, task.begun, slowed(&*slow, *cost));
            later.push((*tie, was, task.done));
        }
        if !later.is_empty() {
            self.plan.unnoticed.notice([fault]);
        }
        self.move_ends(later);
    }

    /// Suspends a node's running tasks at the start of a pause.
    pub(super) fn stop_tasks(&mut self, node: Peer) {
        self.note_tasks(node);
        let now = self.now;
        // Self-scheduled work is visible here only as a pending timer.
        let may_work = self.manner.own_work && self.slots[node.index()].timers.next().is_some();
        let processor = &mut self.body(node).processor;
        processor.paused_at = now;
        if processor.busy > 0 || may_work {
            processor.count(Use::Waiting);
        }
        let mut later = Vec::new();
        for (task, tie, cost) in &mut processor.slowed {
            let was = task.done;
            task.proceed(now, LAST, *cost);
            later.push((*tie, was, task.done));
        }
        self.move_ends(later);
    }

    /// Resumes a node's suspended tasks at the end of a pause.
    pub(super) fn resume_tasks<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let now = self.now;
        let Processor { slow, slowed: tasks, paused_at, .. } = &mut self.body(node).processor;
        let (stood, mut sooner) = (now.since(*paused_at), Vec::new());
        for (task, tie, cost) in &mut *tasks {
            let was = task.done;
            let in_force = slow.iter().filter(|(id, ..)| *id <= task.newest);
            task.proceed(now, now, slowed(in_force, *cost));
            sooner.push((*tie, was, task.done));
        }
        tasks.retain(|(task, ..)| slow.iter().any(|(id, ..)| *id <= task.newest));
        self.move_ends(sooner);
        self.tell_slower(node, stood, observer)
    }

    /// Ends a CPU slowdown and moves the completions of running tasks earlier.
    pub(super) fn quicken_processor(&mut self, node: Peer, ended: u32) {
        let now = self.now;
        let processor = &mut self.body(node).processor;
        processor.slow.retain(|(id, ..)| *id != ended);
        let (slow, mut sooner) = (&processor.slow, Vec::new());
        for (task, tie, cost) in &mut processor.slowed {
            let was = task.done;
            let in_force = slow.iter().filter(|(id, ..)| *id <= task.newest);
            task.proceed(now, task.begun, slowed(in_force, *cost));
            sooner.push((*tie, was, task.done));
        }
        let paused = processor.paused > 0;
        processor.slowed.retain(|(task, ..)| paused || slow.iter().any(|(id, ..)| *id <= task.newest));
        self.move_ends(sooner);
    }

    /// Notifies a node that a CPU slowdown has ended. A paused node is notified when it resumes.
    pub(super) fn tell_faster<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.tell_pace(node, Work::Faster, observer)
    }

    /// Notifies a node that a CPU slowdown has begun, or that it was paused for `stood`.
    pub(super) fn tell_slower<O: Observer<N>>(&mut self, node: Peer, stood: Span, observer: &mut O) -> Flow {
        self.tell_pace(node, Work::Slower { stood }, observer)
    }

    fn tell_pace<O: Observer<N>>(&mut self, node: Peer, work: Work<N>, observer: &mut O) -> Flow {
        if !self.manner.own_work || self.slots[node.index()].state.is_none() {
            return ControlFlow::Continue(());
        }
        let (processor, task) = (&mut self.body(node).processor, (0, Task::Do(work)));
        if processor.paused > 0 {
            processor.inbox.push_back(task);
            return ControlFlow::Continue(());
        }
        self.perform(node, task, observer)
    }

    /// Restarts a stopped process once its disk no longer fails syncs, unless another fault keeps it down.
    pub(super) fn restart_if_disk_works<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let rest = &self.rests[node.index()];
        let works = rest.disk.as_ref().is_none_or(|disk| disk.failure() == 0.0);
        if works && rest.down == 0 && self.slots[node.index()].state.is_none() {
            return self.boot(node, observer);
        }
        ControlFlow::Continue(())
    }

    /// Moves entries of the event queue to new times.
    pub(super) fn move_ends(&mut self, sooner: Vec<Sooner>) {
        for (tie, was, at) in sooner {
            if was > self.now
                && at != was
                && let Some(entry) = self.queue.remove(was, tie)
            {
                self.queue.push(Entry { at, ..entry });
            }
        }
    }
}
