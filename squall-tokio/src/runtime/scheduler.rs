//! Delays tasks, from within tokio's hooks.
//!
//! To delay a ready task, it takes the task out of tokio's queue. To stop a task at an await that would not wait, it
//! reduces the task's budget of cooperative scheduling.

use std::cell::{Cell, RefCell};
use std::panic::Location;
use std::sync::Arc;

use sim_core::collections::FxIndexMap;
use sim_core::nodes::tasks::{TaskEvent, TaskName, TaskOrigin};
use tokio::runtime::{Builder, TaskMeta};
use tokio::task::{AbortHandle, Id, coop};

use super::ambient::{self, TICK_NS};
use super::delays::{BRIEF_NS_MAX, Delay, Delays, Position};
use super::process::{Process, Task};
use super::{budget, threads};
use crate::platform::RunQueue;

/// A node's only task has no delays after this many waits. Until then, it may spawn others.
const LONE_WAITS_MAX: u64 = 4;
/// Delays can be this long while a node has a blocking task, so that either side can come first.
const BESIDE_THREADS_NS: u64 = 4 * threads::START_NS;
/// The trace names this many tasks that run during one delay.
const OVERTAKERS_MAX: usize = 3;

pub(super) struct Scheduler {
    process: Arc<Process>,
    queue: RunQueue,
    delays: Delays,
    tasks: FxIndexMap<Id, State>,
    /// In the order of their ends.
    delayed: Vec<Delayed>,
    /// The index of the task that runs, or is expected to run next.
    front: usize,
    now: u64,
    /// Whether a brief delay lasts until the other inputs of this instant have arrived.
    spans_inputs: bool,
    /// An address on the stack, above the frames of this step's ticks.
    frame: usize,
}

struct State {
    task: Task,
    position: Position,
    /// The delay within the next poll, once that is chosen.
    planned: Option<Option<Delay>>,
}

struct Delayed {
    name: TaskName,
    /// The task, once it has come to the front of the queue.
    handle: Option<AbortHandle>,
    until: u64,
    /// Whether the delay ends as soon as all other tasks wait.
    ends_when_idle: bool,
    overtakers: Vec<u32>,
}

thread_local! {
    /// The scheduler of the step in progress.
    pub(super) static CURRENT: RefCell<Option<Box<Scheduler>>> = const { RefCell::new(None) };
    /// Replaces the place at which the next task is spawned.
    pub(super) static SPAWNED_AT: Cell<Option<&'static Location<'static>>> = const { Cell::new(None) };
}

/// Returns `None` on the thread of a blocking task, and while the node shuts down.
pub(super) fn with<R>(work: impl FnOnce(&mut Scheduler) -> R) -> Option<R> {
    CURRENT.with_borrow_mut(|scheduler| scheduler.as_deref_mut().map(work))
}

/// Makes a task of a write that nothing waits for. Returns it with the end of its delay, if it has one.
pub(crate) fn delay_write() -> Option<(TaskName, u64)> {
    with(|scheduler| {
        let (process, mut position) = (&scheduler.process, Position::default());
        let (name, max) = (process.new_task(TaskOrigin::Write).name, process.run.settings.max_delay.0);
        let by = scheduler.delays.next(name.number, position, Some(max.max(BESIDE_THREADS_NS)))?.by;
        let until = scheduler.hold_thread(name, by, &mut position);
        tokio::task::try_id().inspect(|_| scheduler.trace_overtaking(ambient::task()));
        Some((name, until))
    })?
}

/// Ends the delay of a write.
pub(crate) fn end_delay(name: TaskName) {
    with(|scheduler| scheduler.delayed.retain(|delayed| delayed.name != name));
}

/// If a delay has used up the running task's budget, calls `wake` with [`Scheduler::frame`] and refills the budget.
pub(crate) fn cancel_preemption(wake: impl FnOnce(usize)) {
    let cancel = |scheduler: &mut Scheduler| {
        let index = scheduler.find(tokio::task::try_id().filter(|_| !coop::has_budget_remaining())?)?;
        let State { task, position, planned } = &mut scheduler.tasks[index];
        // Other tasks wake early too, so a list of this run's delays needs this one.
        planned.take().flatten()?.apply(&scheduler.process, task.name, &mut { *position });
        Some(scheduler.frame)
    };
    // A hook that has the scheduler may wait for a lock too.
    if let Ok(Some(frame)) = CURRENT.try_with(|current| cancel(current.try_borrow_mut().ok()?.as_mut()?)) {
        wake(frame);
        budget::set(budget::FULL - 1);
    }
}

pub(super) fn install(builder: &mut Builder) {
    builder
        .on_task_spawn(|meta| _ = with(|scheduler| scheduler.index_of(meta)))
        .on_before_task_poll(|meta| _ = with(|scheduler| scheduler.before_poll(meta)))
        .on_after_task_poll(|meta| _ = with(|scheduler| scheduler.after_poll(meta.id())))
        .on_task_terminate(|meta| {
            with(|scheduler| _ = scheduler.tasks.swap_remove(&meta.id())).unwrap_or_else(threads::after_task)
        });
}

impl Scheduler {
    pub(super) fn new(process: Arc<Process>, queue: RunQueue) -> Scheduler {
        let (delays, tasks, delayed) = (Delays::of(&process), FxIndexMap::default(), Vec::new());
        Scheduler { process, queue, delays, tasks, delayed, front: 0, now: 0, spans_inputs: false, frame: 0 }
    }

    pub(super) fn begin_step(&mut self, now: u64, key: u64, is_input: bool, frame: usize) {
        (self.now, self.delays.key, self.frame) = (now, key, frame);
        // Brief delays never add up to a tick of the clock.
        self.spans_inputs = (is_input || !self.delayed.is_empty()) && now % TICK_NS < TICK_NS - BRIEF_NS_MAX;
    }

    /// Ends the delays that are over, and chooses the first task of a tick.
    pub(super) fn begin_tick(&mut self) {
        if !self.delayed.is_empty() {
            let over = self.delayed.extract_if(.., |delayed| delayed.until <= self.now);
            self.queue.tasks().extend(over.filter_map(|delayed| delayed.handle));
        }
        self.choose_next();
    }

    /// Returns whether the next task that a timer wakes may have to wait.
    pub(super) fn may_delay_next(&mut self) -> bool {
        let is_delayed = |State { task, position, .. }: &State| {
            let delay = self.delays.next(task.name.number, *position, self.max_delay(position.waits));
            delay.is_some_and(|delay| delay.at_await == 0)
        };
        self.tasks.len() > 1 || !self.delayed.is_empty() || self.tasks.values().any(is_delayed)
    }

    /// Returns the async tasks that have not ended.
    pub(super) fn tasks(&self) -> Vec<TaskName> {
        self.tasks.values().map(|state| state.task.name).collect()
    }

    /// Returns whether there was one.
    pub(super) fn end_brief_delay(&mut self) -> bool {
        self.delayed.iter_mut().find(|delayed| delayed.ends_when_idle).map(|first| first.until = 0).is_some()
    }

    pub(super) fn deadline(&self) -> u64 {
        self.delayed.first().map_or(u64::MAX, |first| first.until)
    }

    /// Returns the time until which a blocking task that is ready must wait, if it must.
    pub(super) fn delay_thread(&mut self, name: TaskName, position: &mut Position) -> Option<u64> {
        let delay =
            (position.next_await == 0).then(|| self.delays.next(name.number, *position, self.max_delay(0)));
        let Some(Delay { by, .. }) = delay.flatten() else {
            self.delayed.retain(|delayed| delayed.name != name);
            self.trace_overtaking(name);
            return None;
        };
        Some(self.hold_thread(name, by, position))
    }

    /// Returns the end of the delay.
    fn hold_thread(&mut self, name: TaskName, by: u64, position: &mut Position) -> u64 {
        let delay = Delay { at_await: 0, by: by.max(TICK_NS) };
        delay.apply(&self.process, name, position);
        self.hold(name, delay);
        self.now.saturating_add(delay.by)
    }

    #[inline]
    fn find(&mut self, id: Id) -> Option<usize> {
        if self.tasks.get_index(self.front).is_none_or(|(front, _)| *front != id) {
            self.front = self.tasks.get_index_of(&id)?;
        }
        Some(self.front)
    }

    #[inline]
    fn index_of(&mut self, meta: &TaskMeta<'_>) -> usize {
        self.find(meta.id()).unwrap_or_else(|| {
            let task =
                self.process.new_task(TaskOrigin::Spawned(SPAWNED_AT.take().unwrap_or(meta.spawned_at())));
            self.tasks.insert_full(meta.id(), State { task, position: Position::default(), planned: None }).0
        })
    }

    /// Returns `None` if a delay could change nothing.
    fn max_delay(&self, waits: u64) -> Option<u64> {
        let beside_threads = if self.process.threads.are_running() { BESIDE_THREADS_NS } else { 0 };
        let max = self.process.run.settings.max_delay.0.max(beside_threads);
        (max > 0 || self.tasks.len() > 1 || waits < LONE_WAITS_MAX).then_some(max)
    }

    fn plan(&mut self, index: usize) -> Option<Delay> {
        let State { task, position, planned } = self.tasks[index];
        let draw = || self.delays.next(task.name.number, position, self.max_delay(position.waits));
        let delay = planned.unwrap_or_else(draw);
        self.tasks[index].planned = Some(delay);
        delay
    }

    /// Takes tasks from the front of the queue until one may run.
    fn choose_next(&mut self) {
        while let Some(index) = self.queue.tasks().front().map(AbortHandle::id).and_then(|id| self.find(id)) {
            let number = self.tasks[index].task.name.number;
            if let Some(delayed) = self.delayed.iter_mut().find(|delayed| delayed.name.number == number) {
                delayed.handle = self.queue.tasks().pop_front();
            } else if let Some(delay) = self.plan(index).filter(|delay| delay.at_await == 0) {
                self.begin_delay(index, delay);
            } else {
                return;
            }
        }
    }

    fn begin_delay(&mut self, index: usize, delay: Delay) {
        let state = &mut self.tasks[index];
        let name = state.task.name;
        state.planned = None;
        delay.apply(&self.process, name, &mut state.position);
        self.hold(name, delay);
    }

    fn hold(&mut self, name: TaskName, delay: Delay) {
        let (until, ends_when_idle) =
            (self.now.saturating_add(delay.by.max(1)), delay.by < TICK_NS && !self.spans_inputs);
        let index = self.delayed.partition_point(|other| other.until <= until);
        self.delayed
            .insert(index, Delayed { name, handle: None, until, ends_when_idle, overtakers: Vec::new() });
    }

    fn before_poll(&mut self, meta: &TaskMeta<'_>) {
        let index = self.index_of(meta);
        let State { task, position, .. } = self.tasks[index];
        // Each await before the last delay's has used one unit of an earlier budget.
        let allowed = |delay: &Delay| {
            delay.at_await.checked_sub(position.next_await.max(2) - 1).filter(|units| *units < budget::FULL)
        };
        match self.plan(index).as_ref().and_then(allowed) {
            Some(units) => budget::set(units),
            None => self.tasks[index].planned = None,
        }
        self.trace_overtaking(task.name);
        self.process.begin_turn(task, (position.waits, position.next_await));
    }

    fn after_poll(&mut self, id: Id) {
        self.process.end_turn();
        if let Some(index) = self.find(id) {
            let state = &mut self.tasks[index];
            match state.planned.take().flatten().filter(|_| !coop::has_budget_remaining()) {
                Some(delay) => self.begin_delay(index, delay),
                None => state.position = Position { waits: state.position.waits + 1, next_await: 0 },
            }
        }
        if !self.queue.tasks().is_empty() {
            self.choose_next();
        }
    }

    fn trace_overtaking(&mut self, task: TaskName) {
        if !self.process.run.is_observed {
            return;
        }
        for Delayed { name, overtakers, .. } in &mut self.delayed {
            if *name != task && overtakers.len() < OVERTAKERS_MAX && !overtakers.contains(&task.number) {
                overtakers.push(task.number);
                self.process.trace_of(task, || TaskEvent::Overtakes(*name));
            }
        }
    }
}
