//! Remembers the files that this process has read as inputs, so that no output replaces one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

fn inputs() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    static INPUTS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Declares a file as an input. [`read`](crate::read) does that itself.
pub fn note_input(path: &Path) {
    inputs().extend(path.canonicalize());
}

/// Returns whether a path leads to an input.
#[must_use]
pub fn is_input(path: &Path) -> bool {
    path.canonicalize().is_ok_and(|real| inputs().contains(&real))
}
