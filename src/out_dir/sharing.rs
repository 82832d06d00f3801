//! Leaves the programs' logs out of files that are made for sharing, if secrets are in use, and says so.

use std::path::Path;
use std::sync::Once;

use programs::secrets;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::driver::sharing::{for_sharing, without_quotes};

use super::Observations;

/// Returns the sentence that takes the place of logs, if files must lack them. Prints it the first time.
pub fn omission() -> Option<&'static str> {
    static SAID: Once = Once::new();
    let sentence = secrets::forbid_sharing_logs().then_some(secrets::LOGS_LEFT_OUT)?;
    SAID.call_once(|| say!("squall: {sentence}"));
    Some(sentence)
}

/// Keeps the copies of old outputs, which may have secrets, out of a folder.
pub fn protect(dir: &Path) {
    if secrets::forbid_sharing_logs() {
        output::keep_copies_outside(dir);
    }
}

/// Calls `write`, whose runs then have no logs.
pub fn runs<T>(write: impl FnOnce() -> T) -> T {
    omission();
    for_sharing(write)
}

/// Returns an outcome that quotes no logs.
pub fn outcome(loaded: &ValidScenario, outcome: Outcome) -> Outcome {
    if omission().is_some() { without_quotes(loaded, outcome) } else { outcome }
}

/// Calls `write` with a run that has no logs. Its observations have some, so they need another run.
pub fn run<T>(
    loaded: &ValidScenario,
    (outcome, observations): (Outcome, Observations),
    write: impl FnOnce((Outcome, Observations)) -> T,
) -> T {
    let observations = if omission().is_some() { Observations::default() } else { observations };
    runs(|| write((self::outcome(loaded, outcome), observations)))
}
