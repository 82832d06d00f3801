//! Tasks on a node's CPU: the inbox, service times, and the handler at the end.

use std::ops::ControlFlow;

use crate::engine::erased::Adapter;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::nodes::inbox::{QueuedTask, Task};
use crate::engine::observer::{CausalLink, Observer};
use crate::engine::slots::Machine;
use crate::engine::{Event, Flow, World};
use crate::env::cpu::{Overflow, apply_slowdowns};
use crate::env::disk::{SyncId, SyncResult};
use crate::env::error_replies::ErrorReplies;
use crate::env::usage::Activity;
use crate::nodes::Reply;
use crate::policy::failures::FailureKind;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

impl<N: EngineNode> World<N> {
    /// Submits a task to the node's CPU. Without a CPU model, the task runs immediately. Otherwise it starts on a free
    /// worker, or waits in the inbox. A full inbox refuses messages and requests.
    #[inline(never)]
    pub(in crate::engine) fn submit_task<O: Observer<N>>(
        &mut self,
        node: Peer,
        queued: QueuedTask<N>,
        observer: &mut O,
    ) -> Flow {
        let task = &queued.1;
        let slot = &mut self.slots[node.index()];
        let Some(Machine { hardware, inbox }) = slot.machine.as_deref_mut() else {
            return self.run_task(node, queued, observer);
        };
        let config = &self.core.groups[usize::from(self.core.cold_slots[node.index()].group)].processor;
        let processor = &hardware.processor;
        if config.dedicated_timer_thread && processor.paused == 0 && matches!(task, Task::Timer(_)) {
            return self.run_task(node, queued, observer);
        }
        if processor.paused == 0 && processor.busy < config.workers && inbox.queued.is_empty() {
            return self.start_task(node, queued, observer);
        }
        if processor.paused > 0 {
            processor.count(Activity::Waiting);
        }
        if task.is_droppable() && config.inbox.is_some_and(|capacity| inbox.droppable >= capacity) {
            self.core.network.counts.inbox_full += 1;
            if let (Overflow::Reject, Task::Input(NodeInput::Request(request))) = (config.overflow, task) {
                self.core.send_reply((node, &mut slot.seq), request.id, Reply::Rejected);
            }
            return ControlFlow::Continue(());
        }
        inbox.push(queued);
        ControlFlow::Continue(())
    }

    /// Starts a task on an idle worker.
    fn start_task<O: Observer<N>>(&mut self, node: Peer, queued: QueuedTask<N>, observer: &mut O) -> Flow {
        let task = &queued.1;
        if self.is_too_late(task) {
            return ControlFlow::Continue(());
        }
        let slot = &mut self.slots[node.index()];
        let rest = &self.core.cold_slots[node.index()];
        let group = &self.core.groups[usize::from(rest.group)];
        let Some(machine) = &mut slot.machine else { return self.run_task(node, queued, observer) };
        let processor = &mut machine.hardware.processor;
        let free = group.free && processor.slow.is_empty();
        let cost = if free { SimDuration::ZERO } else { processor.cost(&group.processor, task) };
        if apply_slowdowns(&processor.slow, cost) == SimDuration::ZERO {
            return self.run_task(node, queued, observer);
        }
        processor.busy += 1;
        let (boot, task_slot) = (rest.boot, self.tasks.insert(|| queued));
        let done = || Event::Done { node, boot, slot: task_slot };
        if processor.slow.is_empty() {
            self.core.schedule(self.core.now + cost, node, slot.seq.advance(), done);
        } else {
            self.core.serve_slowly((node, slot.seq.advance()), processor, cost, done());
        }
        ControlFlow::Continue(())
    }

    /// Returns whether the task is a request whose deadline has passed. If so, counts the mark `too late to begin`.
    fn is_too_late(&mut self, task: &Task<N>) -> bool {
        let Task::Input(NodeInput::Request(request)) = task else { return false };
        let late = request.deadline.is_some_and(|deadline| deadline <= self.core.now);
        if late {
            self.core.counts.mark("too late to begin");
        }
        late
    }

    /// Handles the end of a task's service time: runs its handler, then starts the next queued task.
    #[inline(never)]
    pub(in crate::engine) fn finish_task<O: Observer<N>>(
        &mut self,
        node: Peer,
        boot: u32,
        task_slot: u32,
        observer: &mut O,
    ) -> Flow {
        let task = self.tasks.take(task_slot);
        let slot = &mut self.slots[node.index()];
        let alive = self.core.cold_slots[node.index()].boot == boot && slot.state.is_some();
        let Some(machine) = slot.machine.as_mut().filter(|_| alive) else { return ControlFlow::Continue(()) };
        if machine.hardware.processor.paused > 0 {
            machine.inbox.served.push_back(task);
            return ControlFlow::Continue(());
        }
        machine.hardware.processor.busy -= 1;
        self.run_task(node, task, observer)?;
        self.start_queued_tasks(node, observer)
    }

    /// Starts queued tasks on idle workers.
    pub(in crate::engine) fn start_queued_tasks<O: Observer<N>>(
        &mut self,
        node: Peer,
        observer: &mut O,
    ) -> Flow {
        loop {
            let slot = &mut self.slots[node.index()];
            let group = &self.core.groups[usize::from(self.core.cold_slots[node.index()].group)];
            let Some(Machine { hardware, inbox }) = slot.machine.as_deref_mut() else {
                return ControlFlow::Continue(());
            };
            let processor = &mut hardware.processor;
            if slot.state.is_none() || processor.paused > 0 {
                return ControlFlow::Continue(());
            }
            if let Some(task) = inbox.served.pop_front() {
                processor.busy = processor.busy.saturating_sub(1);
                self.run_task(node, task, observer)?;
                continue;
            }
            if processor.busy >= group.processor.workers {
                return ControlFlow::Continue(());
            }
            let Some(task) = inbox.queued.pop_front() else { return ControlFlow::Continue(()) };
            inbox.droppable -= u32::from(task.1.is_droppable());
            self.start_task(node, task, observer)?;
        }
    }

    /// Runs the handler for a task.
    #[inline(never)]
    pub(in crate::engine) fn run_task<O: Observer<N>>(
        &mut self,
        node: Peer,
        (tie, task): QueuedTask<N>,
        observer: &mut O,
    ) -> Flow {
        self.link(observer, CausalLink::Arrives(tie));
        let work = match task {
            Task::Input(NodeInput::Synced(sync, SyncResult::Failed)) => {
                return self.report_sync_failure(node, sync, observer);
            }
            Task::Input(NodeInput::Request(ref request)) if self.fails(node) => {
                let seq = &mut self.slots[node.index()].seq;
                let before = self.core.seq_checkpoint(*seq);
                self.core.send_failure((node, seq), request.id, FailureKind::Error);
                self.core.link_since((node, *seq), before, &mut Adapter::new(observer).erased());
                return ControlFlow::Continue(());
            }
            Task::Input(work) => work,
            Task::Timer(arming) => {
                let fired = self.slots[node.index()].timers.fire(arming);
                let Ok(timer) = fired else { return ControlFlow::Continue(()) };
                NodeInput::Timer(timer)
            }
        };
        self.deliver(node, work, observer)
    }

    /// Returns true if the fault `Errors` fails the client request that the node is about to handle.
    #[inline]
    fn fails(&self, node: Peer) -> bool {
        let errors = self.slots[node.index()].hardware().map(|hardware| &hardware.chances.errors);
        errors.is_some_and(|errors| !errors.is_empty() && ErrorReplies::draw(errors))
    }

    /// Reports a failed sync to a node. If the node halts in response and the disk fault has already ended, the node
    /// restarts immediately.
    #[cold]
    fn report_sync_failure<O: Observer<N>>(&mut self, node: Peer, sync: SyncId, observer: &mut O) -> Flow {
        self.deliver(node, NodeInput::Synced(sync, SyncResult::Failed), observer)?;
        self.erased(observer, |world| world.restart_if_disk_works(node))
    }
}
