//! The means by which a node's tasks share state with its host, and wait for it.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, Waker, ready};

use spin::Yield;
use spin::mutex::{SpinMutex, SpinMutexGuard};
use tokio::task::coop;

/// A lock that notes its use. The host then skips the parts that no task has touched.
///
/// The threads of a run take turns, so they never wait here. A spin lock then needs half the atomic operations of a mutex.
#[derive(Default)]
pub(crate) struct Shared<T> {
    value: SpinMutex<T, Yield>,
    has_changed: AtomicBool,
}

/// The tasks that wait for one thing.
#[derive(Default)]
pub(crate) struct Waiters(Vec<Waker>);

/// A result that one task waits for.
pub(crate) enum Slot<T> {
    Empty(Option<Waker>),
    Full(T),
}

// The public types are unwind safe. A panic ends the run, so nothing sees a broken value.
impl<T> UnwindSafe for Shared<T> {}
impl<T> RefUnwindSafe for Shared<T> {}

impl<T> Shared<T> {
    pub(crate) fn new(value: T) -> Shared<T> {
        Shared { value: SpinMutex::new(value), has_changed: AtomicBool::new(true) }
    }

    pub(crate) fn lock(&self) -> SpinMutexGuard<'_, T, Yield> {
        let guard = self.value.lock();
        self.has_changed.store(true, Relaxed);
        guard
    }

    /// Returns `None` if the lock is held, which may be by the caller.
    pub(crate) fn peek<R>(&self, look: impl FnOnce(&T) -> R) -> Option<R> {
        self.value.try_lock().map(|value| look(&value))
    }

    pub(crate) fn into_inner(self) -> T {
        self.value.into_inner()
    }

    pub(crate) fn has_changed(&self) -> bool {
        self.has_changed.load(Relaxed)
    }

    /// Returns `None` if [`Shared::lock`] has not been called since the last call of this.
    pub(crate) fn lock_if_changed(&self) -> Option<SpinMutexGuard<'_, T, Yield>> {
        let guard = self.has_changed().then(|| self.lock())?;
        self.has_changed.store(false, Relaxed);
        Some(guard)
    }
}

impl Waiters {
    /// Returns the value, or has the task woken for another look.
    pub(crate) fn poll<T>(&mut self, value: Option<T>, context: &Context<'_>) -> Poll<T> {
        if value.is_none() && !self.0.iter().any(|waker| waker.will_wake(context.waker())) {
            self.0.push(context.waker().clone());
        }
        value.map_or(Poll::Pending, Poll::Ready)
    }

    /// The executor wakes the tasks within its next tick, where the scheduler sees them.
    #[inline]
    pub(crate) fn move_to(&mut self, woken: &mut Vec<Waker>) {
        drain(&mut self.0, |waker| woken.push(waker));
    }
}

impl<T> Slot<T> {
    pub(crate) fn fill(&mut self, value: T, woken: &mut Vec<Waker>) {
        if let Slot::Empty(waker) = self {
            woken.extend(waker.take());
            *self = Slot::Full(value);
        }
    }

    pub(crate) fn poll(&mut self, context: &Context<'_>) -> Poll<T> {
        if let Slot::Full(value) = std::mem::replace(self, Slot::Empty(None)) {
            return Poll::Ready(value);
        }
        *self = Slot::Empty(Some(context.waker().clone()));
        Poll::Pending
    }
}

/// Polls within tokio's budget, as its own sockets do. The scheduler can therefore delay the task here.
pub(crate) fn cooperate<T>(context: &mut Context<'_>, poll: impl FnOnce(&Context<'_>) -> Poll<T>) -> Poll<T> {
    let unit = ready!(coop::poll_proceed(context));
    let value = ready!(poll(context));
    unit.made_progress();
    Poll::Ready(value)
}

/// Like [`Vec::drain`], but faster for one item or none, which most steps have.
#[inline]
pub(crate) fn drain<T>(items: &mut Vec<T>, mut take: impl FnMut(T)) {
    if items.len() > 1 {
        items.reverse();
    }
    while let Some(item) = items.pop() {
        take(item);
    }
}
