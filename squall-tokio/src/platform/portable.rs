//! Stands in for `linux` where the C library's functions stay as they are. Only tokio follows the seed then, on its
//! paused clock.

use std::cell::Cell;
use std::io;
use std::panic::{self, AssertUnwindSafe};
use std::pin::pin;
use std::task::{Context, Waker};
use std::time::Duration;

use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions};

use crate::runtime::threads;

pub(crate) const REPLACES_LIBC: bool = false;

thread_local! {
    static REFUSES_THREAD: Cell<bool> = const { Cell::new(false) };
    static KEYS: Cell<[u64; 2]> = const { Cell::new([0; 2]) };
}

/// A paused clock jumps to the next timer unless a blocking task is unfinished. So the loop gets one that never starts.
pub(crate) fn build(builder: &mut Builder) -> io::Result<LocalEventLoop> {
    let name =
        || if REFUSES_THREAD.take() { panic::resume_unwind(Box::new(())) } else { threads::announce() };
    let event_loop =
        builder.start_paused(true).thread_name_fn(name).build_local_event_loop(LocalOptions::default())?;
    let _ = panic::catch_unwind(AssertUnwindSafe(|| {
        let _task = RefusedTask(&event_loop);
        panic::resume_unwind(Box::new(()));
    }));
    Ok(event_loop)
}

/// Spawns that task when dropped. The refusal would poison the pool's lock, unless the thread is already unwinding.
struct RefusedTask<'a>(&'a LocalEventLoop);

impl Drop for RefusedTask<'_> {
    fn drop(&mut self) {
        REFUSES_THREAD.set(true);
        let _ = panic::catch_unwind(AssertUnwindSafe(|| drop(self.0.handle().spawn_blocking(|| ()))));
    }
}

/// `advance` moves the clock in its first poll.
pub(crate) fn catch_up(event_loop: &LocalEventLoop, elapsed: Duration) {
    let _inside = event_loop.enter();
    let _ = pin!(tokio::time::advance(elapsed)).poll(&mut Context::from_waker(Waker::noop()));
}

pub(crate) fn swap_keys(new: [u64; 2]) -> [u64; 2] {
    KEYS.replace(new)
}

/// Only the hook reports panics here.
pub(crate) fn sees_unwinding() -> bool {
    false
}
