//! Replaces `sharing.rs` in a build without programs. Models have no secrets.

use std::path::Path;

use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;

pub fn omission() -> Option<&'static str> {
    None
}

pub fn protect(_: &Path) {}

pub fn runs<T>(write: impl FnOnce() -> T) -> T {
    write()
}

pub fn outcome(_: &ValidScenario, outcome: Outcome) -> Outcome {
    outcome
}

pub fn run<R, T>(_: &ValidScenario, run: R, write: impl FnOnce(R) -> T) -> T {
    write(run)
}
