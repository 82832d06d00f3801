//! Lets the threads of `spawn_blocking` take turns with the async tasks. Only one thread of a run is ever running.
//!
//! A turn lasts until the thread ends, sleeps or waits. Each task gets a new thread, and tokio has no hook between a thread's
//! taking its task and running it. So the thread first waits for the pool's lock while the spawner holds it. Its own unlock
//! then makes a system call, in which it pauses with its task. That lets tasks start in any order.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use sim_core::nodes::tasks::{TaskName, TaskOrigin};
use tokio::runtime::Builder;
use tracing::dispatcher::DefaultGuard;

use super::ambient::{self, TICK_NS};
use super::delays::Position;
use super::escapes::Kind;
use super::process::{Process, Task};
use super::{logs, scheduler};
use crate::shared::Shared;

/// The simulated time from `spawn_blocking` to the start of its task.
pub(super) const START_NS: u64 = 50_000;
/// The number of turns that each thread gets to end in, after its run.
const LAST_TURNS: usize = 100;
/// A step waits this often and this long for the real threads that it has started.
const REAL_WAITS: (u32, Duration) = (250, Duration::from_micros(200));
/// A thread takes four of the 65,530 memory maps that Linux allows a process by default.
const ABANDONED_MAX: usize = 10_000;

static ABANDONED: AtomicUsize = AtomicUsize::new(0);
/// With its feature `parking_lot`, tokio unlocks without a system call. Blocking tasks then start in order.
pub(super) static HAS_STD_LOCKS: AtomicBool = AtomicBool::new(true);

/// The threads of one process.
#[derive(Default)]
pub(crate) struct Threads {
    all: Shared<Vec<Thread>>,
    are_running: AtomicBool,
    /// The batons of the threads that the system has yet to start.
    unclaimed: Shared<Vec<Arc<Baton>>>,
    /// Each real thread holds the other end until it returns.
    real: Shared<Vec<Weak<()>>>,
}

struct Thread {
    baton: Arc<Baton>,
    position: Position,
    pause: Pause,
}

enum Pause {
    /// It has no task yet, and may take one at this time.
    New(u64),
    AtPoolLock,
    /// It goes on at this time, or when the function returns true.
    Waiting(u64, Box<dyn Fn() -> bool + Send>),
    /// It would take a new thread's task if it went on before that thread.
    Finished,
    Running,
    Exited,
}

struct Baton {
    task: Task,
    turn: Mutex<Turn>,
    passed: Condvar,
}

#[derive(Default)]
struct Turn {
    /// The clocks, the number of waits and the stage with which the thread goes on.
    begins: Option<(u64, u64, u64, Stage)>,
    ends: Option<Pause>,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Locking,
    Unlocking,
    Working,
}

thread_local! {
    static OWN: RefCell<Option<(Arc<Baton>, DefaultGuard)>> = const { RefCell::new(None) };
    static STAGE: Cell<Stage> = const { Cell::new(Stage::Working) };
    static IS_ANNOUNCED: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn install(builder: &mut Builder, process: Weak<Process>) {
    builder.thread_keep_alive(Duration::ZERO).on_thread_stop(|| {
        pause(Pause::Exited);
        Process::set_current(None);
        OWN.take();
    });
    builder.on_thread_start(move || {
        let Some(process) = process.upgrade() else { return };
        let Some(baton) = process.threads.unclaimed.lock().pop() else { return };
        OWN.set(Some((baton.clone(), logs::collect(process.run.is_observed))));
        baton.await_turn(&process);
        Process::set_current(Some(process));
    });
}

/// Notes that tokio is about to start a thread, and returns its name.
pub(crate) fn announce() -> String {
    if let Some(process) = Process::try_current() {
        let task = process.new_task(TaskOrigin::Blocking);
        let baton = Arc::new(Baton { task, turn: Mutex::default(), passed: Condvar::new() });
        ambient::outside(|| process.threads.unclaimed.lock().push(baton.clone()));
        let pause = Pause::New(ambient::now() + START_NS);
        process.threads.all.lock().push(Thread { baton, position: Position::default(), pause });
        process.threads.are_running.store(true, Relaxed);
        process.run.has_blocking_tasks.store(true, Relaxed);
        IS_ANNOUNCED.set(true);
    }
    "blocking task".into()
}

pub(super) fn are_exhausted() -> bool {
    ABANDONED.load(Relaxed) > ABANDONED_MAX
}

/// Returns whether the next new thread is tokio's.
pub(crate) fn is_announced() -> bool {
    IS_ANNOUNCED.take()
}

/// Precedes a wait for a futex. Returns true if the futex is the pool's lock, which is now free.
pub(crate) fn before_lock(is_std: bool) -> bool {
    if STAGE.get() != Stage::Locking {
        return false;
    }
    HAS_STD_LOCKS.store(is_std, Relaxed);
    pause(Pause::AtPoolLock)
}

pub(crate) fn after_unlock() {
    if STAGE.get() == Stage::Unlocking && ambient::is_inside() {
        pause(Pause::Waiting(ambient::now() + START_NS, Box::new(|| false)));
    }
}

pub(super) fn after_task() {
    if Process::try_current().is_some_and(|process| process.threads.all.lock().iter().any(Thread::is_new)) {
        pause(Pause::Finished);
    }
}

/// Blocks this thread in simulated time, and returns `is_over()`. Without a deadline, the runtime's thread also returns if
/// no thread of the node can end the wait.
pub(crate) fn wait(until: u64, is_over: impl Fn() -> bool + Copy + Send + 'static) -> bool {
    let until = until.checked_next_multiple_of(TICK_NS).unwrap_or(u64::MAX);
    if is_over() {
        return true;
    }
    if pause(Pause::Waiting(until, Box::new(is_over))) {
        return is_over() || ambient::now() < until;
    }
    // The runtime's thread cannot return to the engine, so the node's clock runs ahead.
    let process = Process::current();
    while !is_over() && ambient::now() < until {
        match process.threads.deadline().min(until) {
            u64::MAX => break,
            next => skip_to(next),
        }
        process.run.pulse.within_turn(|| process.threads.run_next(ambient::now()));
    }
    is_over()
}

/// Names a thread that waits by spinning, and lets some time pass.
#[cold]
pub(crate) fn spin(nanoseconds: u64) {
    ambient::keep_spins(|| {
        Process::current().escape(Kind::BusyLoop, format!("never lets time pass in {}", ambient::task()));
        wait(ambient::now() + nanoseconds, || false);
    });
}

fn skip_to(time: u64) {
    let skipped = time.saturating_sub(ambient::now()).next_multiple_of(TICK_NS);
    ambient::set_clocks(ambient::now() + skipped, ambient::wall().wrapping_add(skipped));
}

/// Ends the turn of a blocking task, and waits for its next. Returns false on any other thread.
fn pause(pause: Pause) -> bool {
    let Some(baton) = OWN.with_borrow(|own| own.as_ref().map(|own| own.0.clone())) else { return false };
    let (process, is_last) = (Process::current(), matches!(pause, Pause::Exited));
    process.end_turn();
    ambient::outside(|| {
        baton.lock().ends = Some(pause);
        baton.passed.notify_all();
        if !is_last {
            baton.await_turn(&process);
        }
    });
    true
}

impl Baton {
    fn lock(&self) -> MutexGuard<'_, Turn> {
        self.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take<T>(&self, part: fn(&mut Turn) -> &mut Option<T>) -> T {
        let turn = self.passed.wait_while(self.lock(), |turn| part(turn).is_none());
        part(&mut turn.unwrap_or_else(PoisonError::into_inner)).take().expect("the wait has ended")
    }

    fn await_turn(&self, process: &Process) {
        let (now, wall, waits, stage) = self.take(|turn| &mut turn.begins);
        ambient::set_clocks(now, wall);
        process.begin_turn(self.task, (waits, 0));
        STAGE.set(stage);
    }
}

impl Thread {
    fn is_new(&self) -> bool {
        matches!(self.pause, Pause::New(_) | Pause::AtPoolLock)
    }
}

impl Threads {
    #[inline]
    pub(super) fn are_running(&self) -> bool {
        self.are_running.load(Relaxed)
    }

    /// Follows the system's start of the announced thread, while the spawner holds the pool's lock.
    pub(crate) fn after_creation(&self, has_started: bool) {
        let last = self.all.lock().len() - 1;
        if !has_started {
            self.all.lock().pop();
            ambient::outside(|| self.unclaimed.lock().pop());
        } else if HAS_STD_LOCKS.load(Relaxed) {
            Process::current().run.pulse.within_turn(|| self.run(last, Stage::Locking));
        }
    }

    /// Returns the time at which the next thread is ready.
    #[inline]
    pub(super) fn deadline(&self) -> u64 {
        self.first().map_or(u64::MAX, |(time, _)| time)
    }

    /// Gives a turn to the thread that is ready first, unless the scheduler delays it. Returns whether one was ready.
    #[inline]
    pub(super) fn run_next(&self, now: u64) -> bool {
        self.first().filter(|(time, _)| *time <= now).map(|(_, index)| self.offer(index)).is_some()
    }

    /// No thread can be killed. So after the run, the tasks of a dead process go on until they end, and change nothing
    /// that is simulated. One that does not end stays blocked.
    pub(super) fn dismiss(&self) {
        let turns = LAST_TURNS * self.all.lock().len();
        for (time, index) in std::iter::from_fn(|| self.first()).take(turns) {
            skip_to(time);
            self.offer(index);
        }
        ABANDONED.fetch_add(self.all.lock().len(), Relaxed);
    }

    /// Returns the blocking tasks that have not ended.
    pub(super) fn tasks(&self) -> Vec<TaskName> {
        let all = self.all.lock();
        let unfinished = all.iter().filter(|thread| !matches!(thread.pause, Pause::Finished));
        unfinished.map(|thread| thread.baton.task.name).collect()
    }

    /// Returns whether something has ended the wait of a thread.
    pub(super) fn has_woken(&self) -> bool {
        let is_woken = |thread: &Thread| matches!(&thread.pause, Pause::Waiting(_, is_over) if is_over());
        self.are_running() && self.all.lock().iter().any(is_woken)
    }

    pub(super) fn add_real_one(&self) -> Arc<()> {
        let is_running = Arc::new(());
        self.real.lock().push(Arc::downgrade(&is_running));
        is_running
    }

    /// Gives new real threads a moment, so that a short one ends at the instant of its start.
    #[inline]
    pub(crate) fn await_real_ones(&self) {
        let Some(real) = self.real.lock_if_changed().map(|mut real| std::mem::take(&mut *real)) else {
            return;
        };
        for _ in (0..REAL_WAITS.0).take_while(|_| real.iter().any(|thread| thread.strong_count() > 0)) {
            ambient::outside(|| std::thread::sleep(REAL_WAITS.1));
        }
    }

    #[inline]
    fn first(&self) -> Option<(u64, usize)> {
        if self.are_running() { self.search_first() } else { None }
    }

    fn search_first(&self) -> Option<(u64, usize)> {
        let all = self.all.lock();
        let has_new = all.iter().any(Thread::is_new);
        let time = |thread: &Thread| match &thread.pause {
            Pause::AtPoolLock => 0,
            Pause::Finished if !has_new => 0,
            Pause::Waiting(until, is_over) if is_over() => ambient::now().min(*until),
            Pause::New(time) | Pause::Waiting(time, _) => *time,
            Pause::Finished | Pause::Running | Pause::Exited => u64::MAX,
        };
        // Of equal times, the thread with fewer turns goes first.
        let (time, _, index) = all
            .iter()
            .enumerate()
            .map(|(index, thread)| (time(thread), thread.position.waits, index))
            .min()?;
        (time < u64::MAX).then_some((time, index))
    }

    fn offer(&self, index: usize) {
        let mut all = self.all.lock();
        let Thread { baton, position, pause } = &mut all[index];
        let stage = if matches!(pause, Pause::AtPoolLock) { Stage::Unlocking } else { Stage::Working };
        if matches!(pause, Pause::New(_) | Pause::Waiting(..)) {
            if let Some(until) =
                scheduler::with(|scheduler| scheduler.delay_thread(baton.task.name, position)).flatten()
            {
                let is_new = matches!(pause, Pause::New(_));
                *pause = if is_new { Pause::New(until) } else { Pause::Waiting(until, Box::new(|| false)) };
                return;
            }
            *position = Position { waits: position.waits + 1, next_await: 0 };
        }
        drop(all);
        self.run(index, stage);
    }

    fn run(&self, index: usize, stage: Stage) {
        let (baton, waits) = {
            let thread = &mut self.all.lock()[index];
            thread.pause = Pause::Running;
            (thread.baton.clone(), thread.position.waits)
        };
        let pause = ambient::outside(|| {
            baton.lock().begins = Some((ambient::now(), ambient::wall(), waits, stage));
            baton.passed.notify_all();
            baton.take(|turn| &mut turn.ends)
        });
        let mut all = self.all.lock();
        if matches!(pause, Pause::Exited) {
            drop(all.remove(index))
        } else {
            all[index].pause = pause
        }
        self.are_running.store(!all.is_empty(), Relaxed);
    }
}
