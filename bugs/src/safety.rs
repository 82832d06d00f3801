//! The checks that must hold under any faults.

use scenarios::format::schema::CheckSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::panics;

/// Returns whether the named check must hold under any faults. That includes the absence of panics.
#[must_use]
pub fn judges(loaded: &ValidScenario, check: &str) -> bool {
    let is_safety = |spec: &CheckSpec| spec.name() == check && spec.holds_under_any_faults();
    let is_of_program =
        check == models::interface::external::CHECK && loaded.scenario.model.external().is_some();
    check == panics::CHECK || is_of_program || loaded.scenario.checks.iter().any(is_safety)
}
