//! Writes the report of a hunt.

use std::path::Path;

use anyhow::Context;
use bugs::hunt::Bug;
use reports::data::answer::Answer;
use reports::data::{Finding, Run};
use reports::pages::hunt::{self, FailureSection};
use scenarios::format::capsule::Capsule;
use scenarios::runner::determinism::is_repeatable;
use scenarios::runner::replay::command;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::{attempt, panics};

use crate::cli::error::CliError;
use crate::out_dir::sharing;

/// Writes the report to `dir`. Each failure comes with the name of its capsule there.
pub fn write_hunt(
    scenario: &str,
    answer: &Answer,
    failures: &[(&Bug, &str)],
    dir: &Path,
) -> Result<(), CliError> {
    let sections =
        Vec::from_iter(failures.iter().enumerate().map(|(index, (bug, file))| section(index, bug, file)));
    hunt::write_hunt(scenario, answer, &sections, dir).context("cannot write the report")?;
    Ok(())
}

/// Runs a failure again for its picture.
fn section(index: usize, bug: &Bug, file: &str) -> FailureSection {
    let (title, play) = (format!("{}, {}", bug.check, bug.anomaly), command("play", file, &[], None));
    let Capsule { loaded, seed, fingerprint, .. } = &bug.capsule;
    let again = || sharing::runs(|| sharing::outcome(loaded, panics::quietly(|| attempt(loaded, *seed))));
    let outcome = is_repeatable(&loaded.scenario).then(again);
    let Some(outcome) = outcome.filter(|own| fingerprint.is_none_or(|found| found == own.record.fingerprint))
    else {
        return FailureSection::new(title, play, None);
    };
    let finding = |CheckResult { name, verdict, detail }| Finding { check: name, verdict, detail };
    let findings =
        Vec::from_iter(outcome.checks.into_iter().filter(|check| check.name == bug.check).map(finding));
    let run = Run { findings: &findings, id: &format!(" {index}"), ..Run::of(&outcome.record) };
    FailureSection::new(title, play, Some(&run))
}
