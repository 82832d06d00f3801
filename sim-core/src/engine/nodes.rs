//! Event handling at a node: boot, crash, message arrival, and the CPU queue.

use std::hint::cold_path;
use std::ops::ControlFlow;

use crate::engine::handlers::{Handled, finished};
use crate::engine::injection::plan::TriggerEvent;
use crate::engine::observer::{CausalLink, Observer, SimEvent};
use crate::engine::{Event, Flow, Kind, World, expand_sync_id};
use crate::env::cpu::{Overflow, QueuedTask, Task, apply_slowdowns};
use crate::env::disk::{SyncId, SyncResult};
use crate::env::error_replies::ErrorReplies;
use crate::env::random::Purpose;
use crate::env::usage::Activity;
use crate::faults::Crash;
use crate::nodes::dispatch::EngineNode;
use crate::nodes::{NodeInput, Reply};
use crate::policy::failures::FailureKind;
use crate::records::fingerprint::content_hash;
use crate::records::{ProcessChange, ProcessEvent};
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// A disk has a numbered series of random generators (blocks). Those from this number up decide which syncs falsely
/// report success.
const FALSE_SYNC_BLOCKS: u64 = 1 << 61;

impl<N: EngineNode> World<N> {
    /// Starts or restarts a node's process.
    #[inline(never)]
    pub(super) fn boot<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        let rest = &mut self.cold_slots[node.index()];
        rest.boot += 1;
        let boot = rest.boot;
        // Record only restarts: a cluster may have ten million first boots at time zero.
        if boot > 1 {
            if let Some(disk) = &mut rest.disk {
                self.plan.unnoticed.notice(disk.damaged_by.drain(..));
            }
            self.record_process_event(node, ProcessEvent::Up, observer)?;
        }
        self.hash_event(u64::from(node.raw()), Kind::Boot, node, u64::from(boot));
        self.deliver(node, NodeInput::Boot, observer)?;
        self.check_triggers(TriggerEvent::Boots, node);
        ControlFlow::Continue(())
    }

    /// Stops a node's process.
    pub(super) fn crash<O: Observer<N>>(
        &mut self,
        node: Peer,
        how: Crash,
        life: ProcessEvent,
        observer: &mut O,
    ) -> Flow {
        let slot = &mut self.slots[node.index()];
        if slot.state.take().is_none() {
            return ControlFlow::Continue(());
        }
        slot.timers.clear();
        let rest = &mut self.cold_slots[node.index()];
        (rest.role, rest.epoch) = ("", 0);
        // Pick this crash's random generator (block). Syncs number theirs up from 0 and crashes down from `u64::MAX`,
        // so the two never share one.
        let block = u64::MAX - u64::from(rest.boot);
        let mut tears = self.streams.block(Purpose::Disk, u64::from(node.raw()), block);
        if let Some(disk) = &mut rest.disk {
            if matches!(how, Crash::LoseUnsynced | Crash::Torn) {
                self.plan.unnoticed.notice(disk.unflushed_faults());
            }
            disk.last_crash = Some(how);
            match how {
                Crash::LoseUnsynced => disk.crash(),
                Crash::KeepAll => disk.flush(),
                Crash::Torn => disk.tear(&mut tears),
                Crash::Wipe => disk.wipe(),
            }
        }
        if let Some(body) = &mut slot.hardware {
            body.processor.clear();
        }
        self.note_exit(node);
        self.hash_event(u64::from(node.raw()), Kind::Crash, node, how as u64);
        self.record_process_event(node, life, observer)?;
        self.check_triggers(TriggerEvent::Crashes, node);
        ControlFlow::Continue(())
    }

    pub(super) fn record_process_event<O: Observer<N>>(
        &mut self,
        node: Peer,
        life: ProcessEvent,
        observer: &mut O,
    ) -> Flow {
        self.record.lives.push(ProcessChange { at: self.now, node, life });
        self.notify_before(observer, &SimEvent::Life { node, life })
    }

    /// Handles the arrival of a message at its receiver.
    #[inline(always)]
    pub(super) fn arrive<O: Observer<N>>(
        &mut self,
        tie: u64,
        stored: u32,
        to: Peer,
        observer: &mut O,
    ) -> Handled {
        let from = self.source(tie);
        // No call may come between the tests of the slot and the handler, or the compiler repeats them.
        if self.network.blocks_arrival(from, to) || self.slots[to.index()].state.is_none() {
            return finished(self.drop_on_arrival(tie, from, to, stored, observer));
        }
        self.network.counts.delivered = self.network.counts.delivered.wrapping_add(1);
        self.hash_event(tie, Kind::Message, to, N::content(&self.messages[stored]));
        if self.plan.watches_messages || self.slots[to.index()].hardware.is_some() {
            cold_path();
            return finished(self.submit_message(tie, from, to, stored, observer));
        }
        self.deliver_message(from, to, stored, observer)
    }

    /// Hands over a message that may trigger a fault or wait for a processor.
    #[inline(never)]
    fn submit_message<O: Observer<N>>(
        &mut self,
        tie: u64,
        from: Peer,
        to: Peer,
        stored: u32,
        observer: &mut O,
    ) -> Flow {
        let message = self.messages.take(stored);
        if self.plan.watches_messages {
            self.check_triggers(TriggerEvent::Receives(N::kind(&message)), to);
        }
        if self.slots[to.index()].hardware.as_ref().is_some_and(|body| body.processor.paused > 0)
            && let Some(reply) = N::paused_reply(&message)
        {
            let before = self.seq_checkpoint(to);
            self.send(to, from, reply, observer)?;
            self.link_since(to, before, observer);
        }
        let input = NodeInput::Message { from, message };
        if self.slots[to.index()].hardware.is_none() {
            return self.deliver(to, input, observer);
        }
        self.submit_task(to, (tie, Task::Input(input)), observer)
    }

    /// Drops an arriving message because a partition blocks it or the receiver is down.
    #[cold]
    fn drop_on_arrival<O: Observer<N>>(
        &mut self,
        tie: u64,
        from: Peer,
        to: Peer,
        stored: u32,
        observer: &mut O,
    ) -> Flow {
        let message = &self.messages.take(stored);
        let kind = N::kind(message);
        let reason =
            self.network.blocks_arrival(from, to).then_some(crate::env::network::DropReason::Blocked);
        match reason {
            Some(_) => self.network.counts.blocked += 1,
            None => self.network.counts.to_dead += 1,
        }
        self.record_drop(tie, from, to, kind, reason, observer)?;
        let before = self.seq_checkpoint(to);
        match N::refuse(message) {
            Some(refusal) if reason.is_none() => self.send(to, from, refusal, observer)?,
            _ => {}
        }
        self.link_since(to, before, observer);
        ControlFlow::Continue(())
    }

    #[inline(never)]
    pub(super) fn record_drop<O: Observer<N>>(
        &mut self,
        tie: u64,
        from: Peer,
        to: Peer,
        kind: &'static str,
        reason: Option<crate::env::network::DropReason>,
        observer: &mut O,
    ) -> Flow {
        self.hash_event(tie, Kind::Dropped, to, content_hash(&reason));
        self.notify_before(observer, &SimEvent::Dropped { from, to, kind, why: reason })
    }

    pub(super) fn request_arrives<O: Observer<N>>(
        &mut self,
        tie: u64,
        to: Peer,
        stored: u32,
        observer: &mut O,
    ) -> Handled {
        let (id, content) = (self.requests[stored].id, content_hash(&self.requests[stored]));
        let client = id.client;
        if self.network.blocks_arrival(client, to) {
            cold_path();
            self.requests.take(stored);
            self.network.counts.blocked += 1;
            return finished(self.record_drop(
                tie,
                client,
                to,
                "request",
                Some(crate::env::network::DropReason::Blocked),
                observer,
            ));
        }
        self.hash_client_event(tie, Kind::Request, to, content);
        let slot = &self.slots[to.index()];
        let plain = slot
            .hardware
            .as_ref()
            .is_none_or(|body| body.processor.is_bypassed() && body.chances.errors.is_empty());
        if slot.state.is_none() {
            cold_path();
            // The machine is up but the process is down, so the connection is refused.
            self.network.counts.to_dead += 1;
            self.requests.take(stored);
            self.send_failure(to, id, FailureKind::Refused);
            return finished(self.notify_before(
                observer,
                &SimEvent::Dropped { from: client, to, kind: "request", why: None },
            ));
        }
        self.network.counts.delivered += 1;
        if plain {
            self.deliver_request(to, stored, observer)
        } else {
            let request = self.requests.take(stored);
            finished(self.submit_task(to, (tie, Task::Input(NodeInput::Request(request))), observer))
        }
    }

    /// Returns whether the task is a request whose deadline has passed. If so, counts the mark `too late to begin`.
    fn is_too_late(&mut self, task: &Task<N>) -> bool {
        let Task::Input(NodeInput::Request(request)) = task else { return false };
        let late = request.deadline.is_some_and(|deadline| deadline <= self.now);
        if late {
            self.counts.mark("too late to begin");
        }
        late
    }

    #[inline(always)]
    pub(super) fn timer_due<O: Observer<N>>(
        &mut self,
        tie: u64,
        node: Peer,
        arming: u32,
        observer: &mut O,
    ) -> Handled {
        // Ignore a timer that was cancelled, re-armed, or armed before the last crash.
        let slot = &mut self.slots[node.index()];
        if slot.hardware.is_some() {
            cold_path();
            if slot.state.is_none() || !slot.timers.is_armed(arming) {
                return ControlFlow::Continue(None);
            }
            self.hash_event(tie, Kind::Timer, node, u64::from(arming));
            return finished(self.submit_task(node, (tie, Task::Timer(arming)), observer));
        }
        let Some(timer) = slot.timers.fire(arming) else { return ControlFlow::Continue(None) };
        self.hash_event(tie, Kind::Timer, node, u64::from(arming));
        self.deliver_as(node, timer, observer, NodeInput::Timer, N::handle_timer)
    }

    pub(super) fn synced<O: Observer<N>>(
        &mut self,
        tie: u64,
        boot: u32,
        low: u32,
        result: SyncResult,
        observer: &mut O,
    ) -> Handled {
        let node = self.source(tie);
        let (slot, rest) = (&self.slots[node.index()], &mut self.cold_slots[node.index()]);
        if rest.boot != boot || slot.state.is_none() {
            return ControlFlow::Continue(None);
        }
        let Some(disk) = &mut rest.disk else { return ControlFlow::Continue(None) };
        let plain = slot.hardware.is_none();
        let sync = expand_sync_id(low, disk.latest_sync());
        // A sync scheduled to fail succeeds if the disk fault has ended in the meantime.
        let fails = result == SyncResult::Failed && disk.failure_chance() > 0.0;
        let result = if fails { SyncResult::Failed } else { SyncResult::Durable };
        let draw = || {
            let which = FALSE_SYNC_BLOCKS + (u64::from(boot) << 32 | u64::from(sync.0));
            self.streams.block(Purpose::Disk, u64::from(node.raw()), which).unit()
        };
        if fails {
            cold_path();
            self.plan.unnoticed.notice(disk.failing.iter().map(|(id, _)| *id));
        } else if disk.skips_sync(draw) {
            disk.record_skipped_sync(sync);
        } else {
            disk.complete_sync(sync);
        }
        self.hash_event(tie, Kind::Synced, node, content_hash(&(sync, result)));
        let to_work = |sync| NodeInput::Synced(sync, result);
        if plain {
            self.deliver_as(node, sync, observer, to_work, |state, sync, ctx| {
                state.handle_synced(sync, result, ctx)
            })
        } else {
            cold_path();
            finished(self.submit_task(node, (tie, Task::Input(to_work(sync))), observer))
        }
    }

    /// Submits a task to the node's CPU. Without a CPU model, the task runs immediately. Otherwise it starts on a free
    /// worker, or waits in the inbox. A full inbox refuses messages and requests.
    #[inline(never)]
    pub(super) fn submit_task<O: Observer<N>>(
        &mut self,
        node: Peer,
        queued: QueuedTask<N>,
        observer: &mut O,
    ) -> Flow {
        let task = &queued.1;
        let slot = &mut self.slots[node.index()];
        let Some(body) = &mut slot.hardware else { return self.run_task(node, queued, observer) };
        let group = &self.groups[usize::from(self.cold_slots[node.index()].group)];
        let processor = &mut body.processor;
        if group.processor.timers_apart && processor.paused == 0 && matches!(task, Task::Timer(_)) {
            return self.run_task(node, queued, observer);
        }
        if processor.paused == 0 && processor.busy < group.processor.workers && processor.inbox.is_empty() {
            return self.start_task(node, queued, observer);
        }
        if processor.paused > 0 {
            processor.count(Activity::Waiting);
        }
        if task.is_droppable() {
            if group.processor.inbox.is_some_and(|capacity| processor.waiting >= capacity) {
                self.network.counts.inbox_full += 1;
                if let (Overflow::Reject, Task::Input(NodeInput::Request(request))) =
                    (group.processor.overflow, task)
                {
                    let id = request.id;
                    self.send_reply(node, id, Reply::Rejected);
                }
                return ControlFlow::Continue(());
            }
            processor.waiting += 1;
        }
        processor.inbox.push_back(queued);
        ControlFlow::Continue(())
    }

    /// Starts a task on an idle worker.
    fn start_task<O: Observer<N>>(&mut self, node: Peer, queued: QueuedTask<N>, observer: &mut O) -> Flow {
        let task = &queued.1;
        if self.is_too_late(task) {
            return ControlFlow::Continue(());
        }
        let slot = &mut self.slots[node.index()];
        let rest = &self.cold_slots[node.index()];
        let group = &self.groups[usize::from(rest.group)];
        let Some(body) = &mut slot.hardware else { return self.run_task(node, queued, observer) };
        let free = group.free && body.processor.slow.is_empty();
        let cost = if free { SimDuration::ZERO } else { body.processor.cost(&group.processor, task) };
        if apply_slowdowns(&body.processor.slow, cost) == SimDuration::ZERO {
            return self.run_task(node, queued, observer);
        }
        body.processor.busy += 1;
        let (boot, slowed) = (rest.boot, !body.processor.slow.is_empty());
        let task_slot = self.tasks.insert(|| queued);
        let done = || Event::Done { node, boot, slot: task_slot };
        if slowed {
            self.serve_slowly(node, cost, done);
        } else {
            self.schedule_node(self.now + cost, node, done);
        }
        ControlFlow::Continue(())
    }

    /// Handles the end of a task's service time: runs its handler, then starts the next queued task.
    #[inline(never)]
    pub(super) fn finish_task<O: Observer<N>>(
        &mut self,
        tie: u64,
        node: Peer,
        boot: u32,
        task_slot: u32,
        observer: &mut O,
    ) -> Flow {
        let _ = tie;
        let task = self.tasks.take(task_slot);
        let slot = &mut self.slots[node.index()];
        let alive = self.cold_slots[node.index()].boot == boot && slot.state.is_some();
        let Some(body) = slot.hardware.as_mut().filter(|_| alive) else { return ControlFlow::Continue(()) };
        if body.processor.paused > 0 {
            body.processor.served.push_back(task);
            return ControlFlow::Continue(());
        }
        body.processor.busy -= 1;
        self.run_task(node, task, observer)?;
        self.start_queued_tasks(node, observer)
    }

    /// Starts queued tasks on idle workers.
    pub(super) fn start_queued_tasks<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        loop {
            let slot = &mut self.slots[node.index()];
            let workers = self.groups[usize::from(self.cold_slots[node.index()].group)].processor.workers;
            let Some(body) = &mut slot.hardware else { return ControlFlow::Continue(()) };
            let processor = &mut body.processor;
            if slot.state.is_none() || processor.paused > 0 {
                return ControlFlow::Continue(());
            }
            if let Some(task) = processor.served.pop_front() {
                processor.busy = processor.busy.saturating_sub(1);
                self.run_task(node, task, observer)?;
                continue;
            }
            if processor.busy >= workers {
                return ControlFlow::Continue(());
            }
            let Some(task) = processor.inbox.pop_front() else { return ControlFlow::Continue(()) };
            processor.waiting -= u32::from(task.1.is_droppable());
            self.start_task(node, task, observer)?;
        }
    }

    /// Runs the handler for a task.
    #[inline(never)]
    pub(super) fn run_task<O: Observer<N>>(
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
                let before = self.seq_checkpoint(node);
                self.send_failure(node, request.id, FailureKind::Error);
                self.link_since(node, before, observer);
                return ControlFlow::Continue(());
            }
            Task::Input(work) => work,
            Task::Timer(arming) => {
                let fired = self.slots[node.index()].timers.fire(arming);
                let Some(timer) = fired else { return ControlFlow::Continue(()) };
                NodeInput::Timer(timer)
            }
        };
        self.deliver(node, work, observer)
    }

    /// Returns true if the fault `Errors` fails the client request that the node is about to handle.
    #[inline]
    fn fails(&self, node: Peer) -> bool {
        let body = self.slots[node.index()].hardware.as_ref();
        body.is_some_and(|body| !body.chances.errors.is_empty() && ErrorReplies::draw(&body.chances.errors))
    }

    /// Reports a failed sync to a node. If the node halts in response and the disk fault has already ended, the node
    /// restarts immediately.
    #[cold]
    fn report_sync_failure<O: Observer<N>>(&mut self, node: Peer, sync: SyncId, observer: &mut O) -> Flow {
        self.deliver(node, NodeInput::Synced(sync, SyncResult::Failed), observer)?;
        self.restart_if_disk_works(node, observer)
    }
}
