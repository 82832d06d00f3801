//! Keeps the values from outside a scenario out of every output: those of `--env`, `.env`, `env_files` and `file()`.
//!
//! Squall shows a program's text only [`masked`]. A mask cannot know every encoding, so a run whose files are for sharing
//! is made [`without_logs`]. Like the consent, all this holds for the whole process.

mod forms;
mod mask;

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{LazyLock, PoisonError, RwLock, RwLockReadGuard};

use sim_core::__private::log_matches;

use mask::Mask;

/// Says why a file has no logs, and how to get them.
pub const LOGS_LEFT_OUT: &str =
    "logs and disks are left out, because they may hold secret values; --include-logs adds them";

static MASK: LazyLock<RwLock<Mask>> = LazyLock::new(RwLock::default);
static ARE_IN_USE: AtomicBool = AtomicBool::new(false);
static INCLUDES_LOGS: AtomicBool = AtomicBool::new(false);
/// Set during [`without_logs`], to the patterns of the scenario's triggers.
static AWAITED: RwLock<Option<Vec<String>>> = RwLock::new(None);

fn mask() -> RwLockReadGuard<'static, Mask> {
    MASK.read().unwrap_or_else(PoisonError::into_inner)
}

/// Declares values, each after the name of its variable or file. Text that occurs in `public` needs no mask.
pub fn add<'v>(values: impl IntoIterator<Item = (&'v str, &'v str)>, public: &str) {
    let values = Vec::from_iter(values.into_iter().filter(|(name, value)| !forms::is_plain(name, value)));
    if values.iter().any(|(name, value)| !mask().knows(name, value)) {
        add_unknown();
        MASK.write().unwrap_or_else(PoisonError::into_inner).add(&values, public);
    }
}

/// Declares that programs can read secrets whose values Squall does not know.
pub fn add_unknown() {
    ARE_IN_USE.store(true, Relaxed);
}

/// Returns whether a program may know a secret.
#[must_use]
pub fn are_in_use() -> bool {
    ARE_IN_USE.load(Relaxed)
}

/// Replaces each value with its name, as in `${PASSWORD}`. Mask a text before you cut it, and after you parse it.
#[must_use]
pub fn masked(text: &str) -> String {
    if are_in_use() { mask().replace(text, false) } else { text.into() }
}

/// Like [`masked`], for the result of an operation, which checks compare. A short word or number stays, because a
/// workload may use it too.
#[must_use]
pub fn masked_result(text: &str) -> String {
    if are_in_use() { mask().replace(text, true) } else { text.into() }
}

/// Replaces each name with its value. That undoes [`masked`], unless the text had an encoded value.
pub(crate) fn unmasked(text: &str) -> String {
    mask().restore(text)
}

/// Returns whether [`masked`] would replace anything.
#[must_use]
pub fn occur_in(bytes: &[u8]) -> bool {
    are_in_use() && mask().occurs_in(bytes)
}

/// Overwrites each value with asterisks, so that a file keeps its offsets.
pub fn erase(bytes: &mut [u8]) {
    mask().erase(bytes);
}

/// Applies `--include-logs`.
pub fn include_logs() {
    INCLUDES_LOGS.store(true, Relaxed);
}

/// Returns whether files for sharing must lack the programs' logs, packets, disks and memory.
#[must_use]
pub fn forbid_sharing_logs() -> bool {
    are_in_use() && !INCLUDES_LOGS.load(Relaxed)
}

/// Makes runs that show no logs and no contents of packets, but have the usual events. `awaited` has the patterns of
/// the lines that trigger faults.
pub fn without_logs<T>(awaited: Vec<String>, run: impl FnOnce() -> T) -> T {
    let swap = |new| std::mem::replace(&mut *AWAITED.write().unwrap_or_else(PoisonError::into_inner), new);
    let before = swap(Some(awaited));
    let result = run();
    swap(before);
    result
}

/// Returns false during [`without_logs`].
#[must_use]
pub fn shows_logs() -> bool {
    !are_in_use() || AWAITED.read().unwrap_or_else(PoisonError::into_inner).is_none()
}

/// Returns the part of a masked line that a run may log. Without logs, that is the patterns of triggers that it matches.
#[must_use]
pub fn loggable(line: String) -> Option<String> {
    let awaited = AWAITED.read().unwrap_or_else(PoisonError::into_inner);
    let Some(awaited) = awaited.as_ref() else { return Some(line) };
    let matched = Vec::from_iter(awaited.iter().filter(|pattern| log_matches(&line, pattern)).cloned());
    (!matched.is_empty()).then(|| matched.join(" … "))
}
