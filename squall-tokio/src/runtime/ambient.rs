//! The clocks, the random stream and the task that a thread has while it runs a node's code.

use std::cell::Cell;

use sim_core::Rng;
use sim_core::nodes::tasks::{TaskName, TaskOrigin};

use crate::platform;

/// The wall clock shows 2024-01-01 00:00 UTC at time 0.
pub(crate) const EPOCH_NS: u64 = 1_704_067_200_000_000_000;
/// The resolution of a node's clocks. Its code cannot measure a shorter delay.
pub(crate) const TICK_NS: u64 = 1000;

// These have no destructors, so they are accessible during the whole life of a thread.
thread_local! {
    static IS_INSIDE: Cell<bool> = const { Cell::new(false) };
    static NOW: Cell<u64> = const { Cell::new(0) };
    static WALL: Cell<u64> = const { Cell::new(0) };
    static TASK: Cell<TaskName> = const { Cell::new(TaskName { number: 0, origin: TaskOrigin::Main }) };
    static ENTROPY: Cell<u64> = const { Cell::new(0) };
    static SPINS: Cell<u32> = const { Cell::new(0) };
}

#[inline]
pub(crate) fn is_inside() -> bool {
    IS_INSIDE.get()
}

pub(super) fn set_inside(is_inside: bool) {
    IS_INSIDE.set(is_inside);
}

/// Gives `work` the real clocks and waits.
pub(crate) fn outside<R>(work: impl FnOnce() -> R) -> R {
    let was_inside = IS_INSIDE.replace(false);
    let result = work();
    IS_INSIDE.set(was_inside);
    result
}

#[inline]
pub(crate) fn now() -> u64 {
    NOW.get()
}

pub(crate) fn wall() -> u64 {
    WALL.get()
}

pub(super) fn set_clocks(now: u64, wall: u64) {
    NOW.set(now);
    WALL.set(wall);
    SPINS.set(0);
}

pub(super) fn task() -> TaskName {
    TASK.get()
}

/// Each turn of a task has its own random stream and keys of hash maps. The first use of a static may consume some of
/// both, which then changes no other turn.
pub(super) fn begin_turn(task: TaskName, key: u64, maps_key: u64) {
    // A thread's first call draws random keys.
    outside(|| platform::swap_keys([0, maps_key]));
    TASK.set(task);
    ENTROPY.set(key);
    SPINS.set(0);
}

/// Returns the number of hash maps that the turn has created.
pub(super) fn end_turn() -> u64 {
    platform::swap_keys([0, 0])[0]
}

pub(crate) fn draw() -> u64 {
    ENTROPY.set(ENTROPY.get().wrapping_add(1));
    Rng::from_key(ENTROPY.get()).bits()
}

/// Returns whether the thread has made more than `max` calls at one instant of its turn.
#[inline]
pub(crate) fn count_spins(calls: u32, max: u32) -> bool {
    SPINS.set(SPINS.get().saturating_add(calls));
    SPINS.get() > max
}

/// Keeps that count while `wait` lets time pass.
pub(super) fn keep_spins(wait: impl FnOnce()) {
    let spins = SPINS.replace(0);
    wait();
    SPINS.set(spins);
}
