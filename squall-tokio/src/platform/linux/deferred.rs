//! Reaches the wakers that tokio has put off until the end of its tick, for which it has no interface.
//!
//! In tokio 1.55, they are in a `Vec` on the stack of `tick_with`; see `runtime/scheduler/defer.rs`. The callers' frames are
//! constant during a call, except for that vector. So one more waker shows where its length is.

use std::hint::black_box;
use std::ops::Range;
use std::ptr::with_exposed_provenance_mut as at;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};

use tokio::task::coop;

use crate::platform::STACK_BYTES;
use crate::runtime::scheduler;

const WORD: usize = size_of::<usize>();

/// A waker that differs from all others, because tokio does not add the same one twice.
struct Probe;

#[expect(clippy::manual_noop_waker, reason = "`Waker::noop` is the same waker each time")]
impl Wake for Probe {
    fn wake(self: Arc<Probe>) {}
}

/// Takes back a delay that has begun within a `block_on`. That call cannot yield, so it would wait forever.
pub(super) fn resume_preempted() {
    let here = 0usize;
    scheduler::cancel_preemption(|tick| wake_all(black_box(&raw const here).expose_provenance()..tick));
}

/// The running task's budget must be used up. `frames` is the part of this thread's stack that has the tick's frames.
#[inline(never)]
fn wake_all(frames: Range<usize>) {
    // The task may have moved to a stack of its own.
    if frames.len() > STACK_BYTES / 2 {
        return;
    }
    // SAFETY: These are aligned words of frames that have not returned.
    let read = |address| unsafe { at::<usize>(address).read_volatile() };
    let before = Vec::from_iter(frames.step_by(WORD).map(|address| (address, read(address))));
    let probe = Waker::from(Arc::new(Probe));
    let _ = coop::poll_proceed(&mut Context::from_waker(&probe));
    let grown = Vec::from_iter(before.iter().filter(|(address, old)| read(*address) == old.wrapping_add(1)));
    // In a like vector, only the length is zero.
    let like = Vec::<Waker>::with_capacity(1);
    let start = black_box(&raw const like).expose_provenance();
    let offset = (0..size_of_val(&like)).step_by(WORD).find(|offset| read(start + offset) == 0);
    if let ([(length, _)], Some(offset)) = (&grown[..], offset) {
        // SAFETY: No other word counts the wakers, and tokio does not borrow their vector while a task runs.
        let wakers = unsafe { &*at::<Vec<Waker>>(length - offset) }.clone();
        wakers.into_iter().for_each(Waker::wake);
    }
}
