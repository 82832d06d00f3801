//! Judges a stored run of programs that now goes differently. An edit or another build is no nondeterminism, but can hide a bug.

use std::path::Path;

use bugs::regressions::Recheck;
use bugs::regressions::confirm_pass;
use scenarios::format::capsule::Capsule;
use scenarios::runner::replay::command;
use scenarios::runner::{Outcome, determinism};

use crate::cli::determinism_guard;
use crate::cli::error::CliError;
use crate::findings::recheck_warning;
use crate::out_dir;

pub(super) fn applies(capsule: &Capsule, outcome: &Outcome) -> bool {
    let scenario = &capsule.loaded.scenario;
    scenario.model.external().is_some()
        && determinism::is_repeatable(scenario)
        && capsule.fingerprint.is_some_and(|stored| stored != outcome.record.fingerprint)
}

/// Returns the exit code. `dir` has the stored results, if there are any.
pub(super) fn judge(capsule: &Capsule, outcome: &Outcome, dir: Option<&Path>) -> Result<u8, CliError> {
    let is_edited = capsule.loaded.has_changed_programs;
    let cause = match &capsule.build {
        _ if is_edited => "because the program has changed".into(),
        Some(build) => format!("which is from another build, squall {build}"),
        None => "although the program's known files are the same; if you have changed the capsule, remove its line `fingerprint`".into(),
    };
    say!("squall: this run differs from the stored one, {cause}");
    let repeat = Capsule { fingerprint: Some(outcome.record.fingerprint), check: None, ..capsule.clone() };
    if determinism_guard::report(determinism::confirm(&repeat)).is_some() {
        return Ok(3);
    }
    let check = capsule.check.clone().or_else(|| out_dir::failed_check(dir?));
    // A released `run.capsule` names no check.
    let may_have_failed = check.is_some() || capsule.build.is_some() && dir.is_none();
    let passes = outcome.verdict() == "pass"
        && (!may_have_failed || passes_nearby(&Capsule { check, ..capsule.clone() }, outcome)?);
    for undecided in outcome
        .checks
        .iter()
        .filter(|check| outcome.verdict() == "unknown" && check.verdict.word() == "unknown")
    {
        say!("squall: {} has no verdict: {}", undecided.name, undecided.detail);
    }
    // Without an edit, a failure that is gone is lost, and not fixed.
    let is_explained = is_edited || capsule.build.is_some() && !(may_have_failed && passes);
    Ok(if is_explained { u8::from(!passes) } else { 3 })
}

/// Searches the runs near a capsule's for a failure, and saves the first.
fn passes_nearby(capsule: &Capsule, outcome: &Outcome) -> Result<bool, CliError> {
    say!("squall: searching nearby seeds and times for a run that fails");
    let state = confirm_pass(capsule, outcome);
    match state {
        Recheck::Moved(runs) if capsule.loaded.has_changed_programs => say!(
            "squall: it no longer fails, in this run and {runs} nearby; any edit can hide a race, so also test more seeds"
        ),
        _ => recheck_warning("the kept failure", &state).iter().for_each(|warning| say!("squall: {warning}")),
    }
    if let Recheck::FailsNearby(found, _) = &state {
        let path = format!("nearby-{}-{}.capsule", &found.loaded.hash[..8], found.seed);
        let path = output::write_numbered(Path::new(&path), &found.to_text())?.display().to_string();
        say!("squall: {}", found.loaded.scenario.description);
        say!("squall: replay it with: {}", command("replay", &path, &[], None));
    }
    Ok(matches!(state, Recheck::Moved(_)))
}
