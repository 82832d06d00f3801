//! Keeps the values from outside a scenario out of every output: those of `--env`, `.env`, `env_files` and `file()`.
//!
//! Squall shows a program's text only [`masked`]. A mask cannot know every encoding, so a run whose files are for sharing
//! is made [`without_logs`]. Like the consent, all this holds for the whole process.

mod forms;
mod mask;

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{LazyLock, PoisonError, RwLock, RwLockReadGuard};

use sim_core::faults::log_matches;

use mask::Mask;

pub use forms::{is_distinctive, is_in_argument, is_plain};

/// Says why a file has no logs, and how to get them.
pub const LOGS_LEFT_OUT: &str =
    "logs and disks are left out, because they may hold secret values; --include-logs adds them";

static MASK: LazyLock<RwLock<Mask>> = LazyLock::new(RwLock::default);
static ARE_IN_USE: AtomicBool = AtomicBool::new(false);
static INCLUDES_LOGS: AtomicBool = AtomicBool::new(false);
/// Set during [`without_logs`].
static HIDES_LOGS: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// The patterns of the lines that trigger the faults of this thread's run.
    static AWAITED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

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
    if !are_in_use() {
        return text.into();
    }
    let mask = mask();
    mask.replace(text, !mask.has_number(text))
}

/// Returns whether a number in a result needs a mask. Checks calculate with all others.
pub(crate) fn is_secret_number(number: &str) -> bool {
    mask().has_number(number)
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

/// Makes runs that show no logs and no contents of packets, but have the usual events.
pub fn without_logs<T>(run: impl FnOnce() -> T) -> T {
    let before = HIDES_LOGS.swap(true, Relaxed);
    let result = run();
    HIDES_LOGS.store(before, Relaxed);
    result
}

/// Returns false during [`without_logs`].
#[must_use]
pub fn shows_logs() -> bool {
    !are_in_use() || !HIDES_LOGS.load(Relaxed)
}

/// Declares the patterns of the lines that trigger the faults of this thread's next run.
pub fn await_logs<'p>(patterns: impl Iterator<Item = &'p str>) {
    if are_in_use() {
        AWAITED.set(patterns.map(String::from).collect());
    }
}

/// Returns what a run may log for a program's line. It triggers the same faults as that line: if the mask would hide
/// an awaited pattern, or there are no logs, the pattern itself is logged.
#[must_use]
pub fn loggable(line: &str, chars_max: usize) -> Option<String> {
    let raw = files::shortened(line, chars_max);
    if !are_in_use() {
        return Some(raw);
    }
    AWAITED.with_borrow(|awaited| {
        let matched = |line: &str| {
            Vec::from_iter(awaited.iter().map(String::as_str).filter(|pattern| log_matches(line, pattern)))
        };
        let patterns = matched(&raw);
        // A pattern may match the name that replaces a value.
        let nameless = std::iter::once_with(|| {
            let mut bytes = line.as_bytes().to_vec();
            erase(&mut bytes);
            String::from_utf8_lossy(&bytes).into_owned()
        });
        let shown = std::iter::once_with(|| masked(line))
            .chain(nameless)
            .map(|shown| files::shortened(&shown, chars_max));
        let mut choices =
            shown.flat_map(|shown| [shown.clone(), format!("{shown} … {}", patterns.join(" … "))]);
        let faithful = shows_logs().then(|| choices.find(|line| matched(line) == patterns)).flatten();
        faithful.or_else(|| (!patterns.is_empty()).then(|| patterns.join(" … ")))
    })
}
