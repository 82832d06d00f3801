//! Sets the number of awaits that tokio lets the running task pass before it must yield.
//!
//! Each await takes a unit of the task's budget, and gets a guard. Dropping the guard restores the budget from before.

use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::task::{Context, Poll, Waker};

use tokio::task::coop::{self, RestoreOnPending};

/// The budget with which tokio begins each poll.
pub(super) const FULL: u32 = 128;

type Guard = Option<ManuallyDrop<RestoreOnPending>>;

thread_local! {
    /// The guard at each index restores a budget of one more.
    static GUARDS: RefCell<[Guard; FULL as usize]> = const { RefCell::new([const { None }; _]) };
}

/// `units` must be less than a full budget. At a thread's first call, the budget must be full.
pub(super) fn set(units: u32) {
    GUARDS.with_borrow_mut(|guards| {
        if guards[0].is_none() {
            guards.iter_mut().rev().for_each(|guard| *guard = take_unit());
        }
        let guard = &mut guards[units as usize];
        drop(guard.take().map(ManuallyDrop::into_inner));
        *guard = take_unit();
    });
}

fn take_unit() -> Guard {
    match coop::poll_proceed(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(guard) => Some(ManuallyDrop::new(guard)),
        Poll::Pending => None,
    }
}
