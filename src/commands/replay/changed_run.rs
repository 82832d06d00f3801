//! Judges a stored run of the user's code that now goes differently. An edit or another build is no nondeterminism, but can
//! hide a bug.

use std::path::Path;

use scenarios::format::capsule::Capsule;
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, determinism};

use crate::cli::error::CliError;
use crate::cli::{determinism_guard, saved_failure};
use crate::out_dir;

pub(super) fn applies(capsule: &Capsule, outcome: &Outcome) -> bool {
    let scenario = &capsule.loaded.scenario;
    (scenario.model.external().is_some() || is_of_own_crate(capsule))
        && determinism::is_repeatable(scenario)
        && capsule.fingerprint.is_some_and(|stored| stored != outcome.record.fingerprint)
}

/// Squall cannot see an edit of a model in Rust, so it assumes one for a saved failure.
fn is_of_own_crate(capsule: &Capsule) -> bool {
    let model = &capsule.loaded.scenario.model;
    capsule.loaded.saved_failure.is_some() && model.external().is_none() && !registry::is_built_in(model)
}

/// Returns the exit code. `dir` has the stored results, if there are any.
pub(super) fn judge(capsule: &Capsule, outcome: &mut Outcome, dir: Option<&Path>) -> Result<u8, CliError> {
    let is_edited = capsule.loaded.has_changed_programs || is_of_own_crate(capsule);
    let cause = match &capsule.build {
        _ if capsule.loaded.has_changed_programs => "because the program has changed".into(),
        _ if is_edited => "as after a change to the model".into(),
        Some(build) => format!("which is from another build, squall {build}"),
        None => "although the program's known files are the same; if you have changed the capsule, remove its line `fingerprint`".into(),
    };
    say!("squall: this run differs from the stored one, {cause}");
    let repeat = Capsule { fingerprint: Some(outcome.record.fingerprint), check: None, ..capsule.clone() };
    if determinism_guard::report(determinism::confirm(&repeat)).is_some() {
        return Ok(3);
    }
    // The `run.capsule` of an early release names no check, so any may have failed.
    let any_check = || outcome.checks.first().filter(|_| capsule.build.is_some() && dir.is_none());
    let saved_failure = capsule
        .check
        .clone()
        .or_else(|| out_dir::failed_check(dir?))
        .or_else(|| Some(any_check()?.name.clone()));
    let may_have_failed = saved_failure.is_some();
    saved_failure::settle(&ValidScenario { saved_failure, ..capsule.loaded.clone() }, outcome)?;
    let passes = outcome.as_expected && outcome.verdict() != "fail";
    // Without an edit, a failure that is gone is lost, and not fixed.
    let is_explained = is_edited || capsule.build.is_some() && !(may_have_failed && passes);
    Ok(if is_explained { u8::from(!outcome.as_expected) } else { 3 })
}
