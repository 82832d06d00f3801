//! Resource limits for a run (total events, events at one instant, memory), and a handle that reports progress to other
//! threads.
//!
//! The event loop counts down to the next check of all limits, so a run without limits pays one comparison per
//! iteration. The checks are deterministic: a repeated run reaches a limit at the same event. Only a stop through the
//! [`ProgressHandle`] depends on real time.

use std::mem::size_of;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::nodes::inbox::Task;
use crate::engine::timers::Armed;
use crate::engine::{ColdSlot, Core, Event, Flow, Slot, World, queue};
use crate::nodes::{Reply, Request};
use crate::records::audit::RecordedFact;
use crate::records::history::{Answer, Entry};
use crate::records::{Abort, Injection, Limit, Measure, ProcessChange, StatusChange, TraceSpan};
use crate::types::peer::Peer;
use crate::types::time::Time;
use crate::types::value::{MicroOp, Value};

/// Event loop iterations between two limit checks. Small enough for a stop request to take effect quickly, even if some
/// events take milliseconds.
const CHECK_INTERVAL: u64 = 1 << 12;
/// The same for nodes that are processes, whose events take a thousand times longer.
const SLOW_CHECK_INTERVAL: u64 = 16;
/// Size of an answer that makes the limits worth checking at once.
const LARGE_ANSWER_BYTES: u64 = 1 << 12;
/// Extra events allowed at one instant for each event or task that was already pending. A large backlog is not a
/// livelock.
const EVENTS_PER_WAITING: u64 = 10;

/// Resource limits for one run. A run that reaches a limit ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum total number of events.
    pub events: u64,
    /// Maximum number of events at one simulated instant. This catches livelocks, in which events trigger each other
    /// and time never advances. Work that was already pending at that instant raises the limit.
    pub at_once: u64,
    /// Maximum growth, in bytes, of the record, the pending events and the nodes' queues, timers and disks
    /// since the start of the run.
    pub memory: u64,
}

/// A handle through which other threads read a run's progress or stop the run.
#[derive(Debug, Default)]
pub struct ProgressHandle {
    events: AtomicU64,
    now: AtomicU64,
    memory: AtomicU64,
    stop: AtomicBool,
    low_memory: AtomicBool,
}

/// A run's limits, and the measurements from the last check.
pub(super) struct LimitChecker {
    limits: Limits,
    progress: Option<Arc<ProgressHandle>>,
    /// Number of event loop iterations so far.
    turns: u64,
    step: u64,
    step_max: u64,
    /// Simulated time of the last check.
    instant: Time,
    at_once: u64,
    /// Number of pending events and queued tasks at the first check at `instant`.
    backlog: u64,
    /// Memory use at the first check, in bytes. The memory limit applies to growth beyond this.
    base: Option<u64>,
    /// Bytes of all disks, inboxes and timers when they were last measured.
    per_node: u64,
    next_node_check: u64,
    /// Heap bytes of the answers in the history.
    answers: u64,
}

impl ProgressHandle {
    /// Returns the number of events so far, the current simulated time, and the estimated memory use in bytes.
    #[must_use]
    pub fn read(&self) -> (u64, Time, u64) {
        let read = |value: &AtomicU64| value.load(Ordering::Relaxed);
        (read(&self.events), Time(read(&self.now)), read(&self.memory))
    }

    /// Stops the run at its next limit check.
    pub fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Takes back [`ProgressHandle::stop`], for later runs with this handle.
    pub fn resume(&self) {
        self.stop.store(false, Ordering::Relaxed);
    }

    /// Returns whether [`ProgressHandle::stop`] was called.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Stops the run at its next limit check, and reports low host memory as the reason.
    pub fn stop_for_low_memory(&self) {
        self.low_memory.store(true, Ordering::Relaxed);
    }

    /// Returns whether [`ProgressHandle::stop_for_low_memory`] was called.
    #[must_use]
    pub fn is_low_on_memory(&self) -> bool {
        self.low_memory.load(Ordering::Relaxed)
    }
}

impl LimitChecker {
    /// Updates the measurements, publishes progress, and returns the limit that the run has reached, if any.
    fn check(
        &mut self,
        core: &Core,
        (messages, tasks): (usize, usize),
        of_nodes: &dyn Fn() -> u64,
    ) -> Option<Limit> {
        self.turns += self.step;
        if core.now == self.instant {
            self.at_once += self.step;
        } else {
            (self.instant, self.at_once) = (core.now, 0);
            self.backlog = (core.queue.len() + tasks) as u64;
        }
        if self.turns >= self.next_node_check {
            let disks = core.cold_slots.iter().filter_map(|rest| rest.disk.as_ref());
            self.per_node = disks.map(|disk| disk.memory_bytes()).sum::<u64>() + of_nodes();
            // The measurement visits every node, so a large cluster has it less often.
            let nodes = core.cold_slots.len() as u64;
            self.next_node_check = self.turns + (64 * nodes).clamp(CHECK_INTERVAL, (4 * nodes).max(1 << 16));
        }
        let bytes = core.estimate_memory(messages, tasks) + self.per_node + self.answers;
        let memory = bytes.saturating_sub(*self.base.get_or_insert(bytes));
        let events = core.counts.events.max(self.turns);
        let (stopped, short) = self.progress.as_ref().map_or((false, false), |pulse| {
            pulse.events.store(events, Ordering::Relaxed);
            pulse.now.store(core.now.0, Ordering::Relaxed);
            pulse.memory.store(bytes, Ordering::Relaxed);
            (pulse.stop.load(Ordering::Relaxed), pulse.is_low_on_memory())
        });
        self.step = self.step_max.min(self.limits.events.saturating_sub(events)).max(1);
        let reached = [
            (events >= self.limits.events, Limit::Events),
            (
                self.at_once.saturating_sub(EVENTS_PER_WAITING * self.backlog) >= self.limits.at_once,
                Limit::AtOnce,
            ),
            (memory >= self.limits.memory, Limit::Memory),
            (stopped, Limit::Stopped),
            (short, Limit::Machine),
        ];
        reached.into_iter().find(|(is, _)| *is).map(|(_, limit)| limit)
    }
}

impl<N: EngineNode> World<N> {
    /// Sets the run's limits. Call this before or between calls to [`World::run`]. A run that reaches a limit ends with
    /// a violation, and its record names the limit. Other threads can follow or stop the run through `pulse`.
    pub fn limit(&mut self, limits: Limits, pulse: Option<Arc<ProgressHandle>>) {
        let step_max = if self.core.clients.refiner.is_some() { SLOW_CHECK_INTERVAL } else { CHECK_INTERVAL };
        let step = step_max.min(limits.events).max(1);
        self.core.limit_checker = Some(Box::new(LimitChecker {
            limits,
            progress: pulse,
            turns: 0,
            step,
            instant: Time::NEVER,
            at_once: 0,
            backlog: 0,
            base: None,
            step_max,
            per_node: 0,
            next_node_check: 0,
            answers: 0,
        }));
        self.core.until_limit_check = step;
    }

    #[cold]
    #[inline(never)]
    pub(super) fn check_limits(&mut self) -> Flow {
        let (slots, sizes) = (&self.slots, self.core.node_traits.sizes);
        let of_slot = |slot: &Slot<N>| {
            let queued = slot.machine.as_ref().map_or(0, |machine| machine.inbox.queued.len());
            let own = slot.state.as_ref().map_or(0, N::queued_bytes);
            (queued * sizes.task + slot.timers.indexed() * sizes.indexed_timer + own) as u64
        };
        self.core.check_limits((self.messages.len(), self.tasks.len()), &|| slots.iter().map(of_slot).sum())
    }
}

impl Core {
    /// Checks the limits, and breaks with a violation if the run has reached one. `messages` and `tasks` count
    /// those in flight. `of_nodes` returns the bytes of all inboxes and timers.
    fn check_limits(&mut self, (messages, tasks): (usize, usize), of_nodes: &dyn Fn() -> u64) -> Flow {
        self.until_limit_check = u64::MAX;
        let Some(mut watch) = self.limit_checker.take() else { return ControlFlow::Continue(()) };
        let reached = watch.check(self, (messages, tasks), of_nodes);
        self.until_limit_check = watch.step;
        self.limit_checker = Some(watch);
        let Some(limit) = reached else { return ControlFlow::Continue(()) };
        let detail = format!("{} events", self.counts.events);
        ControlFlow::Break(self.record.set_abort(Abort::Limit(limit), self.now, Peer::node(0), detail))
    }

    /// Ends the run for an error in the custom policy of a client or a node.
    #[cold]
    pub(super) fn abort_for_policy(&mut self, owner: Peer, error: &str) -> Flow {
        let detail = format!("a policy of {} has an error in {error}", self.record.name_of(owner));
        ControlFlow::Break(self.record.set_abort(Abort::Policy, self.now, owner, detail))
    }

    /// Counts the memory of an answer that holds more than a number.
    #[inline(never)]
    pub(super) fn count_answer(&mut self, answer: &Answer) {
        let Some(watch) = &mut self.limit_checker else { return };
        let bytes = match answer {
            Answer::Value(value) => heap_bytes(value),
            Answer::Txn(steps) => {
                let read = |step: &MicroOp| {
                    if let MicroOp::Read(_, Some(value)) = step { heap_bytes(value) } else { 0 }
                };
                steps.iter().map(read).sum::<u64>() + size_of_val(steps.as_slice()) as u64
            }
        };
        watch.answers += bytes;
        if bytes >= LARGE_ANSWER_BYTES {
            watch.step -= self.until_limit_check - 1;
            self.until_limit_check = 1;
        }
    }

    /// Estimates the bytes used by the record, the pending events and the node slots. Excludes what each node holds.
    fn estimate_memory(&self, messages: usize, tasks: usize) -> u64 {
        let (record, sizes) = (&self.record, &self.node_traits.sizes);
        let measures: usize = self.counts.measures.values().map(Vec::len).sum();
        let lists = [
            (self.cold_slots.len(), sizes.slot + size_of::<ColdSlot>()),
            (self.queue.len(), size_of::<queue::Entry>()),
            (messages, sizes.message),
            (self.requests.len(), size_of::<Request>()),
            (self.replies.len(), size_of::<Reply>()),
            (tasks, sizes.task),
            (self.events.len(), size_of::<Event>()),
            (record.history.entries.len(), size_of::<Entry>()),
            (record.statuses.len(), size_of::<StatusChange>() + SHORT_TEXT_BYTES),
            (record.lives.len(), size_of::<ProcessChange>()),
            (record.faults.len(), size_of::<Injection>() + 2 * SHORT_TEXT_BYTES),
            (record.spans.len(), size_of::<TraceSpan>() + SHORT_TEXT_BYTES),
            (measures, size_of::<Measure>()),
            (record.audit_trail.len(), size_of::<RecordedFact>()),
        ];
        lists.into_iter().map(|(count, each)| (count * each) as u64).sum()
    }
}

/// Sizes in bytes of a protocol's concrete slot, message and task types. Memory estimates use these sizes, so typed and
/// type-erased runs reach the memory limit at the same event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypeSizes {
    slot: usize,
    message: usize,
    task: usize,
    indexed_timer: usize,
}

impl TypeSizes {
    pub(crate) fn of<N: EngineNode>() -> TypeSizes {
        TypeSizes {
            slot: size_of::<Slot<N>>(),
            message: size_of::<N::Message>(),
            task: size_of::<Task<N>>(),
            indexed_timer: 2 * size_of::<(Armed<N::Timer>, [usize; 2])>(),
        }
    }
}

/// Takes the items of a list to be as large as its first.
fn heap_bytes(value: &Value) -> u64 {
    match value {
        Value::Text(text) => text.len() as u64,
        Value::List(items) => {
            items.len() as u64 * (size_of::<Value>() as u64 + items.first().map_or(0, heap_bytes))
        }
        Value::Nil | Value::Bool(_) | Value::Int(_) => 0,
    }
}

/// Estimated heap bytes of a short string or list.
const SHORT_TEXT_BYTES: usize = 24;
