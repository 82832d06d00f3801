//! Runs a generated scenario and requires its checks to pass.

use std::panic::{AssertUnwindSafe, catch_unwind};

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use sim_core::records::Record;

/// Tag of a scenario whose own checks may fail. It must still end within its limits, without a panic or a deadlock
/// that it does not expect.
const NO_PROMISE: &str = "no-promise";

/// Runs the scenario `text`. Returns its record, or a description of the failed checks or panic.
pub fn judge(family: &str, seed: u64, text: &str) -> Result<Record, String> {
    let name = format!("{family}-{seed}");
    let loaded = ValidScenario::stored(&name, text, &[]).map_err(|error| error.to_string())?;
    // Random worlds are a search for failures.
    let loaded = ValidScenario { needs_evidence: false, ..loaded };
    let outcome = catch_unwind(AssertUnwindSafe(|| run(&loaded, seed, &RunOptions::default())))
        .map_err(|_| "panicked".to_string())?;
    let scenario = &loaded.scenario;
    let is_excused = |name: &str| {
        scenario.tags.iter().any(|tag| tag == NO_PROMISE)
            && scenario.checks.iter().any(|own| own.name() == name)
    };
    let wrong: Vec<String> = outcome
        .checks
        .iter()
        .filter(|check| !is_excused(&check.name))
        // Ignore checks that had no relevant operations in this run.
        .filter(|check| check.verdict.word() != "pass" && !check.detail.starts_with("nothing to check"))
        .map(|check| format!("{} {}: {}", check.name, check.verdict.word(), check.detail))
        .collect();
    if wrong.is_empty() { Ok(outcome.record) } else { Err(wrong.join("; ")) }
}
