//! Confirms what this crate assumes about the internals of tokio and the standard library, once for each process.

use std::cell::RefCell;
use std::hash::{BuildHasher as _, RandomState};
use std::rc::Rc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, LazyLock, mpsc};
use std::task::{Context, Wake, Waker};
use std::thread::Thread;
use std::time::{Duration, UNIX_EPOCH};

use sim_core::nodes::tasks::TaskDelay;
use sim_core::{Peer, SimDuration};
use tokio::task::{coop, spawn_blocking, spawn_local};
use tokio::time::Instant;

use super::escapes::Kind;
use super::executor::{Executor, Main, Step};
use super::process::Process;
use super::run::Run;
use super::{ambient, hosting, threads};
use crate::kernel::{Kernel, Machine, Output};
use crate::net::directory::Directory;
use crate::platform::{self, REPLACES_LIBC, RunQueue};

const STEPS_MAX: usize = 100;
const WAIT: Duration = Duration::from_millis(70);

/// The assumption under test, or `None` after the last.
type Progress = Rc<RefCell<Option<&'static str>>>;

pub(super) fn require() {
    static BROKEN: LazyLock<Option<&str>> = LazyLock::new(broken_assumption);
    if let Some(assumption) = *BROKEN {
        panic!(
            "squall-tokio assumes that {assumption}, which is false in this build. It is tested with Rust 1.100 and \
             tokio 1.55: try `cargo update tokio --precise 1.55.1`, or the feature `portable`"
        );
    }
}

fn broken_assumption() -> Option<&'static str> {
    let delay =
        |task, at_await, by| TaskDelay { node: "n0".into(), restarts: 0, task, waits: 0, at_await, by };
    let mut run = Run::default();
    run.settings.delays = Some(vec![
        delay(1, 0, SimDuration(1)),
        delay(2, 3, SimDuration(2)),
        delay(3, 0, SimDuration::ms(1)),
        delay(5, 1, SimDuration(1)),
    ]);
    let (run, mut broken) = (Arc::new(run), Some("tokio keeps its ready tasks in one `VecDeque`"));
    hosting::isolate(&run, &mut || {
        if RunQueue::is_reachable() {
            let progress = Rc::new(RefCell::new(Some("a tick of tokio runs the ready tasks")));
            drive(&run, Box::pin(experiments(progress.clone())));
            broken = progress.take();
        }
    });
    broken
}

fn drive(run: &Arc<Run>, main: Main) {
    let (me, directory) = (Peer::node(0), Arc::new(Directory::new(vec!["n0".into()])));
    let kernel = Kernel::new((me, 1), &directory, Machine::default(), 0);
    let executor =
        Executor::start(&Arc::new(Process::new((me, 1), run.clone(), directory, kernel, 0)), 0, main);
    let step = |now: &u64| {
        let due =
            executor.step(&Step { now: *now, wall: *now, key: 0, is_input: false }, &mut Output::default());
        (due.next_step < u64::MAX).then_some(due.next_step)
    };
    std::iter::successors(Some(0), step).take(STEPS_MAX).for_each(drop);
}

async fn experiments(progress: Progress) {
    macro_rules! confirm {
        ($assumption:literal, $holds:expr) => {
            progress.replace(Some($assumption));
            if !$holds {
                return;
            }
        };
    }
    confirm!(
        "tokio runs the first task of its queue, with a budget of 128",
        async_order().await == [2, 2, 1, 1, 1, 2]
    );
    confirm!("tokio gives each blocking task a new thread", {
        let (first, second) = (spawn_blocking(ambient::now), spawn_blocking(ambient::now));
        let is_reordered = first.await.ok() > second.await.ok();
        is_reordered || !(REPLACES_LIBC && threads::HAS_STD_LOCKS.load(Relaxed))
    });
    confirm!("tokio's timers follow the node's clock", {
        let (start, simulated) = (Instant::now(), ambient::now());
        tokio::time::sleep(WAIT).await;
        start.elapsed() == Duration::from_nanos(ambient::now() - simulated)
            && start.elapsed().as_millis() == WAIT.as_millis()
    });
    if REPLACES_LIBC {
        let wall = Duration::from_nanos(ambient::EPOCH_NS + ambient::wall());
        confirm!("`SystemTime` calls `clock_gettime`", UNIX_EPOCH.elapsed().ok() == Some(wall));
        let hash = |key| (platform::swap_keys([0, key]), RandomState::new().hash_one(0)).1;
        confirm!(
            "`RandomState` counts up from a thread's keys",
            [1, 2].map(hash).map(|other| other == hash(1)) == [true, false] && ambient::end_turn() == 1
        );
        confirm!("the standard library sleeps and waits through the C library", {
            let start = Instant::now();
            std::thread::sleep(WAIT);
            std::thread::park_timeout(WAIT);
            start.elapsed() == 2 * WAIT
        });
        confirm!(
            "tokio defers wakers in a `Vec` on the stack",
            spawn_local(resumes()).await.unwrap_or(false)
        );
        confirm!(
            "a panic passes its payload to `_Unwind_RaiseException`",
            cfg!(panic = "abort") || platform::sees_unwinding()
        );
        confirm!("`std::fs` opens files through the C library", {
            let process = Process::current();
            std::fs::write("", "").is_err() && process.run.escapes.lock().contains(&(process.me, Kind::Write))
        });
    }
    progress.take();
}

/// Returns the order in which two tasks pass three awaits each.
async fn async_order() -> Vec<u32> {
    let (sender, order) = mpsc::channel();
    let work = |task| {
        let sender = sender.clone();
        spawn_local(async move {
            for _ in 0..3 {
                coop::consume_budget().await;
                let _ = sender.send(task);
            }
        })
    };
    for task in [1, 2].map(work) {
        let _ = task.await;
    }
    order.try_iter().collect()
}

/// Returns whether a `block_on` that meets a delay goes on at once.
async fn resumes() -> bool {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Unpark>) {
            self.0.unpark();
        }
    }
    let (start, waker) = (Instant::now(), Waker::from(Arc::new(Unpark(std::thread::current()))));
    let is_delayed = coop::poll_proceed(&mut Context::from_waker(&waker)).is_pending();
    std::thread::park_timeout(WAIT);
    is_delayed && start.elapsed().is_zero() && coop::has_budget_remaining()
}
