//! Reaches tokio's queue of ready tasks, for which tokio has no interface.
//!
//! In tokio 1.55, an event loop points to a `Core`, which has a `VecDeque` of tasks; see
//! `runtime/scheduler/current_thread/mod.rs`. A task there is one counted pointer, as an `AbortHandle` is. Both offsets
//! depend on the compiler and on tokio's features, so an experiment finds them.

use std::collections::VecDeque;
use std::sync::LazyLock;

use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions};
use tokio::task::AbortHandle;

/// The number of words of a `Core` in which to look for the queue.
const CORE_WORDS_MAX: usize = 64;
/// The number of tasks in the experiment, and the capacity of a new queue.
const TASKS: usize = 5;
const CAPACITY: usize = 64;

type Queue = VecDeque<AbortHandle>;

/// The offsets in words of the pointer within an event loop, and of the queue within a `Core`.
static OFFSETS: LazyLock<Option<(usize, usize)>> = LazyLock::new(find_offsets);

/// The queue of one event loop. Use it only in that loop's `tick_with` and hooks.
pub(crate) struct RunQueue(*mut Queue);

impl RunQueue {
    pub(crate) fn is_reachable() -> bool {
        OFFSETS.is_some()
    }

    pub(crate) fn of(event_loop: &LocalEventLoop) -> RunQueue {
        let (core, queue) = OFFSETS.expect("the check at the start has found the queue");
        // SAFETY: Every event loop has the layout of the experiment's.
        RunQueue(unsafe { word(event_loop, core).add(queue).cast() })
    }

    pub(crate) fn tasks(&mut self) -> &mut Queue {
        // SAFETY: The `Core` is a box that lives as long as its loop, and tokio does not borrow it while a hook runs.
        unsafe { &mut *self.0 }
    }
}

/// # Safety
/// The value has at least `index + 1` words.
unsafe fn word<T>(value: *const T, index: usize) -> *mut usize {
    // SAFETY: The caller guarantees the bounds.
    unsafe { value.cast::<*mut usize>().add(index).read_volatile() }
}

fn find_offsets() -> Option<(usize, usize)> {
    let mut event_loop =
        Builder::new_current_thread().build_local_event_loop(LocalOptions::default()).ok()?;
    let place = std::hint::black_box(&raw mut event_loop);
    // SAFETY: The indexes are within the event loop.
    let read = move |index| unsafe { word(place, index) };
    let words = move || Vec::from_iter((0..size_of::<LocalEventLoop>() / size_of::<usize>()).map(read));
    let before = words();
    let spawn = || (words(), [(); TASKS].map(|()| tokio::spawn(async {}).abort_handle()));
    // SAFETY: Nothing else changes the event loop.
    let (_, (during, tasks)) = unsafe { &mut *place }.tick_with(0, spawn);
    // A tick takes the `Core` out of its loop.
    let after = words();
    let is_taken =
        |&index: &usize| during[index].is_null() && !after[index].is_null() && before[index] == after[index];
    let taken = Vec::from_iter((0..after.len()).filter(is_taken));
    let [core] = taken[..] else { return None };
    if size_of::<AbortHandle>() != size_of::<usize>() || !after[core].is_aligned() {
        return None;
    }
    // The words of a like queue show which of them is the pointer.
    let mut like = VecDeque::with_capacity(CAPACITY);
    // SAFETY: A handle is one word.
    like.extend(tasks.iter().map(|task| unsafe { word(task, 0) }));
    let buffer = like.as_slices().0.as_ptr().addr();
    let is_like = |offset: &usize| {
        // SAFETY: The search ends at the queue, so it stays within a `Core` that has one.
        let pair = |index| unsafe { (word(&like, index), word(after[core], offset + index)) };
        let mut pairs = (0..size_of::<Queue>() / size_of::<usize>()).map(pair);
        pairs.all(|(known, found)| if known.addr() == buffer { !found.is_null() } else { known == found })
    };
    let queue = (0..CORE_WORDS_MAX).find(is_like)?;
    // SAFETY: These words have the capacity, the head and the length of such a queue.
    let found = unsafe { &*after[core].add(queue).cast::<VecDeque<*mut usize>>() };
    (*found == like).then_some((core, queue))
}
