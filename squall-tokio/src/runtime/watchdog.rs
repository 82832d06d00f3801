//! Follows the progress of all runs in real time, and names a task that does not yield.
//!
//! Nothing can unwind such a task, so the watchdog ends the process.

use std::io::Write as _;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use sim_core::collections::FxIndexMap;
use sim_core::nodes::tasks::{TaskOrigin, source_line};
use sim_core::{Peer, SimDuration};

use super::process::Process;
use super::run::Run;
use crate::shared::Shared;

/// The watchdog counts its own rounds, so a debugger that stops the process adds no time.
const ROUND: SimDuration = SimDuration::ms(250);
const WARNING_AFTER: SimDuration = SimDuration::secs(5);
/// A wait for other runs yields this often before it sleeps.
const YIELDS: u32 = 1000;
/// Squall's exit code for a run that cannot go on.
pub(super) const EXIT_CODE: i32 = 3;

static RUNS: LazyLock<Shared<Vec<Entry>>> = LazyLock::new(|| {
    let patrol = || loop {
        std::thread::sleep(ROUND.into());
        RUNS.lock().iter_mut().for_each(Entry::inspect);
    };
    std::thread::Builder::new().name("watchdog".into()).spawn(patrol).expect("the system can start a thread");
    Shared::default()
});

/// The progress of one run. Only the thread whose turn it is writes here.
#[derive(Default)]
pub(super) struct Pulse {
    /// Odd while the run may hold a static lock. It grows whenever the run has released such locks, or waits for one.
    epoch: AtomicU64,
    /// Counts the turns of tasks.
    turns: AtomicU64,
    /// One more than the running task's index in `sites`, or 0 in the engine.
    site: AtomicUsize,
    /// The name of each site's node.
    sites: Shared<FxIndexMap<(Peer, TaskOrigin), String>>,
}

struct Entry {
    run: Arc<Run>,
    turns: u64,
    stalled: SimDuration,
}

/// Ends the watch when dropped.
pub(super) struct Watched<'a>(&'a Arc<Run>);

pub(super) fn watch(run: &Arc<Run>) -> Watched<'_> {
    RUNS.lock().push(Entry { run: run.clone(), turns: 0, stalled: SimDuration::ZERO });
    Watched(run)
}

/// Waits until `is_over`, or until every other run has released the locks that it holds now. The second round covers a
/// holder that was itself waiting for a lock.
pub(crate) fn outwait_other_runs(own: &Arc<Run>, is_over: &dyn Fn() -> bool) {
    let others = Vec::from_iter(
        RUNS.lock().iter().map(|entry| entry.run.clone()).filter(|run| !Arc::ptr_eq(run, own)),
    );
    for other in others.iter().chain(&others) {
        let (epoch, mut yields) = (other.pulse.epoch.load(Acquire), 0..YIELDS);
        while epoch % 2 == 1 && other.pulse.epoch.load(Acquire) == epoch && !is_over() {
            own.pulse.epoch.fetch_add(2, Release);
            if yields.next().is_some() {
                std::thread::yield_now();
            } else {
                // The stall is the other run's.
                own.pulse.turns.fetch_add(1, Relaxed);
                std::thread::sleep(Duration::from_micros(100));
            }
        }
    }
}

/// Keeps other runs from waiting for this one during a real wait.
pub(crate) fn while_blocked<R>(run: &Run, wait: impl FnOnce() -> R) -> R {
    run.pulse.epoch.fetch_add(1, Release);
    let result = wait();
    run.pulse.epoch.fetch_add(1, Release);
    result
}

impl Pulse {
    pub(super) fn site(&self, process: &Process, origin: TaskOrigin) -> usize {
        let mut sites = self.sites.lock();
        let key = (process.me, origin);
        1 + sites.get_index_of(&key).unwrap_or_else(|| sites.insert_full(key, process.name().into()).0)
    }

    pub(super) fn set_running(&self, is_running: bool) {
        self.epoch.store((self.epoch.load(Relaxed) | 1) + 1 + u64::from(is_running), Release);
        self.site.store(0, Relaxed);
    }

    pub(super) fn beat(&self, site: usize) {
        self.turns.store(self.turns.load(Relaxed) + 1, Relaxed);
        self.site.store(site, Relaxed);
    }

    /// Counts the turns in `work` as part of the present one.
    pub(super) fn within_turn<R>(&self, work: impl FnOnce() -> R) {
        let (turns, site) = (self.turns.load(Relaxed), self.site.load(Relaxed));
        work();
        self.turns.store(turns, Relaxed);
        self.site.store(site, Relaxed);
    }
}

impl Entry {
    fn inspect(&mut self) {
        let Run { pulse, settings, seed, .. } = &*self.run;
        let (turns, site) = (pulse.turns.load(Relaxed), pulse.site.load(Relaxed));
        // `within_turn` adds one for a while.
        if turns.abs_diff(self.turns) > 1 || site == 0 {
            (self.turns, self.stalled) = (turns, SimDuration::ZERO);
            return;
        }
        self.stalled = self.stalled + ROUND;
        let is_over = self.stalled >= settings.poll_timeout;
        if !is_over && self.stalled != WARNING_AFTER {
            return;
        }
        let Some(((_, origin), node)) =
            pulse.sites.lock().get_index(site - 1).map(|(key, node)| (*key, node.clone()))
        else {
            return;
        };
        let task = match origin {
            TaskOrigin::Main => "its main task".into(),
            TaskOrigin::Spawned(at) => format!("the task from {}", source_line(at)),
            TaskOrigin::Blocking | TaskOrigin::Write => "a blocking task".into(),
        };
        // Unlike `eprintln!`, this is not captured by a test that will never end.
        let _ = writeln!(
            std::io::stderr(),
            "{}: {node} never lets time pass with seed {seed}: {task} has not yielded for {} of real time. Look for a \
             loop without `await`, or a blocking wait for an async task. If it calls `block_on` on tokio's locks or \
             channels, set runtime.preempts=false. For a long computation, raise runtime.poll_timeout ({})",
            if is_over { "error" } else { "warning" },
            self.stalled,
            settings.poll_timeout,
        );
        if is_over {
            std::process::exit(EXIT_CODE);
        }
    }
}

impl Drop for Watched<'_> {
    fn drop(&mut self) {
        self.0.pulse.set_running(false);
        RUNS.lock().retain(|entry| !Arc::ptr_eq(&entry.run, self.0));
    }
}
