//! Keeps the first use of a static from changing a run, or from hiding a real thread.
//!
//! Each new `HashMap` takes the next keys of its turn. The run that initialises a static therefore gives it keys of that
//! seed, and other keys to the later maps of that turn. Nothing reveals an initialisation. So a model's first run with a
//! map has constant keys, and is repeated. So is any run in which a turn creates an unfamiliar number of maps.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use sim_core::Peer;
use sim_core::nodes::tasks::TaskOrigin;

use crate::shared::Shared;

/// An action of a run that may belong to an initialisation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Signature {
    /// A task of this origin has created this number of maps in one turn.
    Maps(TaskOrigin, u64),
    RealThread(Peer),
}

/// The knowledge that a run starts with.
#[derive(Clone, Copy, Default)]
pub(super) struct Statics {
    pub(super) has_constant_keys: bool,
    /// The node that has started a real thread in a run, but not in its repetition.
    pub(super) thread_owner: Option<Peer>,
}

/// The runs of one model so far.
#[derive(Default)]
struct History {
    /// The signatures of repeated runs, which owe nothing to an initialisation.
    familiar: BTreeSet<Signature>,
    has_maps: bool,
    thread_owner: Option<Peer>,
}

static HISTORIES: LazyLock<Shared<BTreeMap<&str, History>>> = LazyLock::new(Shared::default);

thread_local! {
    /// The signatures of the last run that this thread has started.
    static LAST: RefCell<BTreeSet<Signature>> = const { RefCell::new(BTreeSet::new()) };
    /// Whether the next run has constant keys, or `None` outside [`repeat_if_cold`].
    static IS_COLD: Cell<Option<bool>> = const { Cell::new(None) };
}

pub(super) fn of(model: &str) -> Statics {
    let thread_owner = HISTORIES.lock().get(model).and_then(|history| history.thread_owner);
    Statics { has_constant_keys: IS_COLD.get() == Some(true), thread_owner }
}

pub(super) fn note_end(signatures: BTreeSet<Signature>) {
    LAST.set(signatures);
}

pub(super) fn is_warm(model: &str) -> bool {
    IS_COLD.get().is_some() || HISTORIES.lock().contains_key(model)
}

/// `run` must not unwind.
pub(super) fn repeat_if_cold(model: &'static str, run: &mut dyn FnMut()) {
    if IS_COLD.get().is_some() {
        return run();
    }
    let mut run = |is_cold| {
        IS_COLD.set(Some(is_cold));
        run();
        IS_COLD.set(None);
        LAST.take()
    };
    let is_cold = !HISTORIES.lock().get(model).is_some_and(|history| history.has_maps);
    let first = run(is_cold);
    let has_maps = first.iter().any(|signature| matches!(signature, Signature::Maps(..)));
    if !(is_cold && has_maps) && first.is_subset(&HISTORIES.lock().entry(model).or_default().familiar) {
        return;
    }
    let second = run(false);
    let thread_owner = first.difference(&second).find_map(|signature| match signature {
        Signature::RealThread(node) => Some(*node),
        Signature::Maps(..) => None,
    });
    let mut histories = HISTORIES.lock();
    let history = histories.entry(model).or_default();
    history.familiar.extend(second);
    history.has_maps |= has_maps;
    history.thread_owner = history.thread_owner.or(thread_owner);
    drop(histories);
    if thread_owner.is_some() {
        run(false);
    }
}
