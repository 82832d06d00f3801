//! Makes `spawn_blocking` deterministic. Its thread waits until the async tasks are idle, and they wait while it runs.

use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::runtime::Builder;

use crate::platform::{self, Ambient};

/// Real time after which a blocking task is taken to wait for an async one.
const TIME_MAX: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Gate {
    turn: Mutex<Turn>,
    changed: Condvar,
}

#[derive(Default)]
enum Turn {
    #[default]
    Async,
    Blocking(Ambient),
    Closed,
}

impl Gate {
    /// Gives a runtime one thread for blocking tasks, which ends when it has run them all.
    pub(crate) fn install(self: &Arc<Gate>, builder: &mut Builder) {
        let (start, stop) = (self.clone(), self.clone());
        builder.max_blocking_threads(1).thread_keep_alive(Duration::ZERO);
        builder.on_thread_start(move || {
            let turn = start.changed.wait_while(start.lock(), |turn| matches!(turn, Turn::Async));
            if let Turn::Blocking(ambient) = &*turn.unwrap_or_else(PoisonError::into_inner) {
                platform::adopt(Some(*ambient));
            }
        });
        builder.on_thread_stop(move || {
            platform::adopt(None);
            stop.pass(Turn::Async);
        });
    }

    /// Lets the thread run, and waits for its end.
    pub(crate) fn run_tasks(&self, ambient: Ambient) {
        self.pass(Turn::Blocking(ambient));
        let waited =
            self.changed.wait_timeout_while(self.lock(), TIME_MAX, |turn| matches!(turn, Turn::Blocking(_)));
        let is_stuck = waited.unwrap_or_else(PoisonError::into_inner).1.timed_out();
        assert!(
            !is_stuck,
            "a task of `spawn_blocking` does not end; under simulation it cannot wait for an async task"
        );
    }

    pub(crate) fn close(&self) {
        self.pass(Turn::Closed);
    }

    fn pass(&self, turn: Turn) {
        *self.lock() = turn;
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, Turn> {
        self.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
