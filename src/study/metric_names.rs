//! Turns the names of checks among a study's metrics into those of their failure rates.

use checks::__private::{FailureRate, is_known};
use scenarios::__private::{NamedCheck, load, quoted};

/// Replaces the names, and appends an override for each of those checks that all scenarios lack. Leaves all errors
/// to the study.
pub fn resolve<'a>(
    scenarios: &[String],
    overrides: &mut Vec<String>,
    names: impl IntoIterator<Item = &'a mut String>,
) {
    for name in names {
        if is_known(name) && FailureRate::of_metric(name).is_none() {
            continue;
        }
        let find = |scenario: &String| NamedCheck::find(&load(scenario, overrides).ok()?.scenario, name);
        let found: Vec<NamedCheck> = scenarios.iter().filter_map(find).collect();
        let Some(check) = found.first() else { continue };
        name.clone_from(&check.metric);
        if let Some(addition) = check.addition.clone().filter(|_| found.iter().all(|other| other == check)) {
            say!("squall: adding the check, as with --set {}", quoted(&addition));
            overrides.push(addition);
        }
    }
}
