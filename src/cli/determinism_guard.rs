//! Detects nondeterminism by repeating runs: each failing run that a command finds, and one seed of any custom model.
//!
//! If a repeated run differs, these functions print a report and return exit code 3.

use std::process::ExitCode;

use scenarios::explore::Exploration;
use scenarios::format::capsule::Capsule;
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::determinism::{self, Nondeterminism};

use crate::cli::arguments::ScenarioArgs;
use crate::cli::error::{CliError, cli_error};
use crate::cli::error_document::ErrorDetails;
use crate::findings::findings;

/// Maximum number of a campaign's scenarios that are checked for determinism.
const SCENARIOS_MAX: usize = 8;

/// Checks one seed of a campaign's scenarios for determinism. If there are many, checks an evenly spaced sample that
/// includes the first and the last. Also prints the paths of short names, the dropped settings,
/// the notes of programs, and any limit of the model's results.
pub fn check_sample<'a>(
    scenarios: impl IntoIterator<Item = &'a ValidScenario>,
    seed: u64,
) -> Option<ExitCode> {
    let all: Vec<&ValidScenario> = scenarios.into_iter().collect();
    super::notes::readings(all.iter().copied());
    crate::input::notes::print_dropped(all.iter().copied());
    all.iter()
        .find(|loaded| loaded.scenario.model.external().is_some())
        .inspect(|loaded| warn_of_binaries(loaded));
    all.iter().find_map(|loaded| loaded.scenario.model.caveat()).inspect(|caveat| say!("squall: {caveat}"));
    report(sample(&all, seed))
}

/// Runs a few of the scenarios twice.
pub fn sample(all: &[&ValidScenario], seed: u64) -> Result<(), Nondeterminism> {
    let count = all.len().min(SCENARIOS_MAX);
    let mut chosen = (0..count).map(|index| all[index * (all.len() - 1) / (count - 1).max(1)]);
    chosen.try_for_each(|loaded| determinism::sample(loaded, seed))
}

/// Prints the notes of a scenario that starts programs. They say when a capsule was saved with other binaries,
/// and when the programs run on the wall clock.
pub fn warn_of_binaries(loaded: &ValidScenario) {
    if loaded.scenario.model.external().is_some() {
        loaded.notes.iter().for_each(|note| crate::input::notes::print_once(note));
    }
}

/// Reruns each capsule (a saved scenario and seed) and checks that the run gives the stored result.
pub fn confirm<'a>(capsules: impl IntoIterator<Item = &'a Capsule>) -> Option<ExitCode> {
    report(capsules.into_iter().try_for_each(determinism::confirm))
}

/// Reruns an exploration's failures to confirm them, unless its model is built in.
pub fn confirm_exploration(loaded: &ValidScenario, found: &Exploration) -> Option<ExitCode> {
    if registry::is_built_in(&loaded.scenario.model) {
        return None;
    }
    confirm(findings(loaded, found).iter().map(|finding| &finding.capsule))
}

/// If `result` is an error, prints it and returns exit code 3.
pub fn report(result: Result<(), Nondeterminism>) -> Option<ExitCode> {
    let text = result.err()?.to_string();
    say!("squall: {text}");
    ErrorDetails::plain(&text).record();
    Some(ExitCode::from(3))
}

/// Handles a command that needs a failing run but got none. Normally returns `reason` as an error. If `args` names a
/// capsule of a custom model that this build saved, and the run no longer matches it, reports nondeterminism instead.
pub fn no_failure(args: &ScenarioArgs, seed: u64, reason: &str) -> Result<ExitCode, CliError> {
    let stored =
        crate::commands::replay::load_run(&args.scenario, &args.overrides.set).ok().filter(|capsule| {
            let is_own = capsule.build.is_none() && !registry::is_built_in(&capsule.loaded.scenario.model);
            is_own
                && !capsule.loaded.has_changed_programs
                && capsule.seed == seed
                && capsule.fingerprint.is_some()
        });
    let code = confirm(&stored).ok_or_else(|| cli_error(reason))?;
    say!("squall: if you have changed the capsule, remove its line `fingerprint`");
    Ok(code)
}
