//! A node's tokio runtime, which runs in steps: at one instant, until every task waits.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};
use std::time::Duration;

use sim_core::Rng;
use tokio::runtime::{Builder, RngSeed, Runtime, RuntimeMetrics};

use crate::blocking::Gate;
use crate::panics;
use crate::platform::{self, Ambient};

/// After this many polls at one instant, a step ends and time passes, so that a task may wait by yielding.
const POLLS_MAX: u32 = 10_000;
const BUSY_DELAY: Duration = Duration::from_millis(1);
/// The length of a timer that is always pending, so that tokio never parks without a timeout.
const FAR: Duration = Duration::from_secs(365 * 24 * 3600);

pub(crate) struct Executor {
    /// `None` after the shutdown.
    runtime: Option<Runtime>,
    metrics: RuntimeMetrics,
    ambient: Ambient,
    gate: Arc<Gate>,
}

// The state of the step in progress.
thread_local! {
    static WAKER: RefCell<Option<Waker>> = const { RefCell::new(None) };
    static POLLS: Cell<u32> = const { Cell::new(0) };
    static WAIT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// Ends the step in progress. The next must come after `wait` at the latest.
fn end_step(wait: Duration) {
    if let Some(waker) = WAKER.take() {
        WAIT.set(wait);
        waker.wake();
    }
}

impl Executor {
    /// Creates a runtime whose first step polls `main`.
    pub(crate) fn start(seed: u64, now: u64, main: impl Future<Output = ()> + Send + 'static) -> Executor {
        let (mut rng, gate) = (Rng::from_key(seed), Arc::new(Gate::default()));
        let mut builder = Builder::new_current_thread();
        builder.enable_time().rng_seed(RngSeed::from_bytes(&rng.bits().to_le_bytes()));
        builder.on_before_task_poll(|_| {
            if POLLS.replace(POLLS.get() + 1) == POLLS_MAX {
                end_step(BUSY_DELAY);
            }
        });
        platform::watch_parks(&mut builder, end_step);
        gate.install(&mut builder);
        let mut ambient = Ambient::new(&mut rng, now);
        let runtime = ambient.enter(|| builder.build()).expect("a runtime without I/O needs no resources");
        runtime.spawn(async {
            loop {
                tokio::time::sleep(FAR).await;
            }
        });
        runtime.spawn(main);
        Executor { metrics: runtime.metrics(), runtime: Some(runtime), ambient, gate }
    }

    /// Runs the tasks at these readings of the node's clocks. Returns the time of the next step.
    pub(crate) fn run(&mut self, monotonic: u64, wall: u64) -> u64 {
        let Some(runtime) = &self.runtime else { return u64::MAX };
        let mut elapsed = Duration::from_nanos(self.ambient.set_time(monotonic, wall));
        loop {
            POLLS.set(0);
            let step = async {
                platform::catch_up(std::mem::take(&mut elapsed)).await;
                let mut has_begun = false;
                let until_idle = poll_fn(|context| {
                    if !std::mem::replace(&mut has_begun, true) {
                        WAKER.set(Some(context.waker().clone()));
                    }
                    if WAKER.with_borrow(Option::is_some) { Poll::Pending } else { Poll::Ready(()) }
                });
                until_idle.await;
            };
            panics::watching(|| self.ambient.enter(|| runtime.block_on(step)));
            if self.metrics.num_blocking_threads() == 0 {
                return monotonic.saturating_add(u64::try_from(WAIT.get().as_nanos()).unwrap_or(u64::MAX));
            }
            self.gate.run_tasks(self.ambient.fork());
        }
    }

    /// Drops all tasks.
    pub(crate) fn shut_down(&mut self) {
        self.gate.close();
        self.ambient.enter(|| self.runtime.take().map(Runtime::shutdown_background));
    }
}
