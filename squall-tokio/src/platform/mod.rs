//! All `unsafe` code of the crate, and all that differs between platforms. `runtime::self_check` tests its assumptions.
#![expect(
    unsafe_code,
    reason = "no safe interface reaches tokio's queue or replaces the C library's functions"
)]

mod queue;

use std::panic;

pub(crate) use queue::RunQueue;

cfg_select! {
    all(target_os = "linux", target_env = "gnu", target_pointer_width = "64", not(feature = "portable")) => {
        mod linux;
        pub(crate) use linux::{REPLACES_LIBC, build, catch_up, sees_unwinding, swap_keys};
    }
    _ => {
        mod portable;
        pub(crate) use portable::{REPLACES_LIBC, build, catch_up, sees_unwinding, swap_keys};
    }
}

const STACK_BYTES: usize = 16 << 20;

/// Calls `run` on a new thread. Libraries keep generators in a thread's storage, so each run needs its own.
pub(crate) fn isolate(run: &mut dyn FnMut()) {
    struct Lent<'a>(&'a mut dyn FnMut());
    // SAFETY: The calling thread waits until the new one has ended, so no two threads use the closure's data at once.
    // None of that data is tied to a thread: services and their messages are `Send`, and tasks end with the new thread.
    unsafe impl Send for Lent<'_> {}
    let lent = Lent(run);
    let result = std::thread::scope(|scope| {
        let thread =
            std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, || ({ lent }.0)());
        thread.expect("the system can start a thread for a run").join()
    });
    result.unwrap_or_else(|payload| panic::resume_unwind(payload));
}
