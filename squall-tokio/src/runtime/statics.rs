//! Keeps a constant static with a `HashMap` from changing a run.
//!
//! Each new map takes the next keys of its turn. The run that initialises a static therefore gives other keys to the later
//! maps of that turn. Nothing reveals an initialisation, so a run is repeated if a turn creates an unfamiliar number of maps.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use sim_core::__private::TaskOrigin;

use crate::shared::Shared;

/// The origin of a task that has created several maps in one turn, and their number.
pub(super) type Signature = (TaskOrigin, u64);

/// The signatures of repeated runs, which owe nothing to an initialisation.
static FAMILIAR: LazyLock<Shared<BTreeSet<Signature>>> = LazyLock::new(Shared::default);
static IS_WARM: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// The signatures of the last run that this thread has started.
    static LAST: RefCell<BTreeSet<Signature>> = const { RefCell::new(BTreeSet::new()) };
}

pub(super) fn note_end(signatures: BTreeSet<Signature>) {
    LAST.set(signatures);
    IS_WARM.store(true, Relaxed);
}

pub(super) fn is_warm() -> bool {
    IS_WARM.load(Relaxed)
}

pub(super) fn repeat_if_cold(run: &mut dyn FnMut()) {
    run();
    if !LAST.take().is_subset(&FAMILIAR.lock()) {
        run();
        FAMILIAR.lock().extend(LAST.take());
    }
}
