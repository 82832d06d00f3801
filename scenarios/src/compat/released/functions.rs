//! The released functions that take or return a frozen type. Each converts, and calls the living function.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::Strategy;
use super::{
    Candidate, Capsule, Format, Hunt, Inspection, Merged, Outcome, PartialRun, Scenario, Search,
    ShrinkProgress, Shrunk, ValidScenario,
};
use crate::campaigns::Campaign;
use crate::campaigns::folder::Folder;
use crate::campaigns::seeds::Seeds;
use crate::catalog::field_paths::FieldPath;
use crate::decide::compare::Source;
use crate::decide::options::parameter::Parameter;
use crate::decide::options::vary::Vary;
use crate::decide::sweep::design::Point;
use crate::explain::diagnose::Diagnosis;
use crate::explain::explanation::Explanation;
use crate::exports::Exported;
use crate::format::error::ScenarioError;
use crate::runner::RunOptions;
use crate::runner::determinism::Difference;
use crate::runner::objectives::Objective;
use crate::runner::replay::ReplayOptions;
use crate::runner::verdicts::CheckResult;
use crate::search::explore::Exploration;
use crate::shards::Manifest;
use checks::__private::Goal;
use models::Model;
use sim_core::__private::compat::Frozen;
use sim_core::__private::{Limits, ProgressHandle, Recording, TraceLine};
use sim_core::{Record, SimDuration, Time};
use std::io::Write;

pub fn near(loaded: &ValidScenario, path: &str) -> Result<Option<String>, ScenarioError> {
    crate::catalog::field_paths::near(&loaded.thaw(), path)
}

pub fn of_scenario(
    loaded: &ValidScenario,
    prefix: &str,
    defaults: bool,
) -> Result<Vec<FieldPath>, ScenarioError> {
    crate::catalog::field_paths::of_scenario(&loaded.thaw(), prefix, defaults)
}

pub fn past(loaded: &ValidScenario, seed: u64, line: Option<u64>) -> Result<Vec<TraceLine>, String> {
    crate::explain::causal_history::past(&loaded.thaw(), seed, line)
}

/// Diagnoses why a run fails `check`, or its first failing check if `check` is `None`.
///
/// Calls `on_story` early with the check's result and the events that led to it, because the rest of the diagnosis takes
/// many runs.
///
/// # Errors
/// No check fails, or the named check does not fail.
pub fn diagnose(
    loaded: &ValidScenario,
    seed: u64,
    check: Option<&str>,
    on_story: &dyn Fn(&CheckResult, &Explanation),
    stop: &AtomicBool,
) -> Result<Diagnosis, String> {
    crate::explain::diagnose::diagnose(&loaded.thaw(), seed, check, on_story, stop)
}

#[must_use]
pub fn story(loaded: &ValidScenario, seed: u64, outcome: &Outcome, failed: &CheckResult) -> Explanation {
    let mut outcome = outcome.thaw();
    outcome.record.seed = seed;
    crate::explain::explanation::story(&loaded.thaw(), &outcome, failed)
}

#[must_use]
pub fn export(loaded: &ValidScenario, seed: u64, window: (Time, Time), format: Format) -> Exported {
    crate::exports::export(&loaded.thaw(), seed, window, format.thaw())
}

#[must_use]
pub fn inspect(loaded: &ValidScenario, seed: u64, at: Time) -> Inspection {
    Frozen::freeze(&crate::explain::inspect::inspect(&loaded.thaw(), seed, at))
}

/// Shrinks a run that fails `check`, or its first failing check if `check` is `None`. Reports progress to
/// `on_progress`. Set `stop` from another thread to end early with the smallest run so far.
///
/// # Errors
/// No check fails, or the named check does not fail.
pub fn shrink(
    loaded: &ValidScenario,
    seed: u64,
    check: Option<&str>,
    on_progress: &dyn Fn(ShrinkProgress<'_>),
    stop: &AtomicBool,
) -> Result<Shrunk, String> {
    use crate::search::shrink as living;
    let report = |progress: living::ShrinkProgress<'_>| match progress {
        living::ShrinkProgress::Step(step) => on_progress(ShrinkProgress::Step(step)),
        living::ShrinkProgress::Smaller(scenario) => {
            on_progress(ShrinkProgress::Smaller(&Scenario::freeze(scenario)))
        }
    };
    living::shrink(&loaded.thaw(), seed, check, &report, stop).map(|it| Frozen::freeze(&it))
}

#[must_use]
pub fn limits_of(scenario: &Scenario) -> Limits {
    crate::format::limits::of(&scenario.thaw())
}

/// Loads and validates a scenario, given its library name, the path of a scenario or capsule file, or a link from the
/// player. A file is RON, YAML or JSON, and `-` is standard input. Applies `path=value` overrides.
///
/// # Errors
/// The scenario is missing, unreadable or invalid.
pub fn load(name_or_path: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
    crate::resolve::load(name_or_path, overrides).map(|it| Frozen::freeze(&it))
}

pub fn determinism_check(loaded: &ValidScenario, seed: u64) -> Result<(), Difference> {
    crate::runner::determinism::check(&loaded.thaw(), seed)
}

pub fn check_model<M: Model>(loaded: &ValidScenario, model: &M, seed: u64) -> Result<(), Difference> {
    crate::runner::determinism::check_model(&loaded.thaw(), model, seed)
}

pub fn goals(scenario: &Scenario) -> impl Iterator<Item = (Goal, Option<SimDuration>)> {
    Vec::from_iter(crate::runner::objectives::goals(&scenario.thaw())).into_iter()
}

#[must_use]
pub fn objectives(scenario: &Scenario, record: &Record) -> Vec<Objective> {
    crate::runner::objectives::objectives(&scenario.thaw(), &record.thaw())
}

pub fn one_request(loaded: &ValidScenario, at: SimDuration, node: &str) -> Result<String, String> {
    crate::runner::probe::one_request(&loaded.thaw(), at, node)
}

#[must_use]
pub fn record(loaded: &ValidScenario, outcome: &Outcome, from: Option<Time>) -> Option<Recording> {
    crate::runner::recording::record(&loaded.thaw(), &outcome.thaw(), from)
}

#[must_use]
pub fn panic(loaded: &ValidScenario, seed: u64) -> Option<(String, Option<TraceLine>)> {
    crate::runner::replay::panic(&loaded.thaw(), seed)
}

pub fn write_trace(
    loaded: &ValidScenario,
    seed: u64,
    options: &ReplayOptions,
    out: &mut dyn Write,
) -> io::Result<Outcome> {
    crate::runner::replay::write_trace(&loaded.thaw(), seed, options, out).map(Outcome::from)
}

/// Runs a scenario once. A panic in the model propagates, unless the scenario came from a capsule.
#[must_use]
pub fn run(loaded: &ValidScenario, seed: u64, options: &RunOptions) -> Outcome {
    crate::runner::run(&loaded.thaw(), seed, options).into()
}

#[must_use]
pub fn run_interruptible(
    loaded: &ValidScenario,
    seed: u64,
    options: &RunOptions,
    pulse: &Arc<ProgressHandle>,
) -> (Outcome, Option<PartialRun>) {
    let (outcome, part) = crate::runner::run_interruptible(&loaded.thaw(), seed, options, pulse);
    (outcome.into(), Frozen::freeze(&part))
}

#[must_use]
pub fn run_with_pulse(
    loaded: &ValidScenario,
    seed: u64,
    options: &RunOptions,
    pulse: &Arc<ProgressHandle>,
) -> Outcome {
    crate::runner::run_with_pulse(&loaded.thaw(), seed, options, pulse).into()
}

pub fn grid_candidates(
    sources: &[Source],
    overrides: &[String],
    vary: &[Vary],
) -> Result<Vec<Candidate>, ScenarioError> {
    crate::decide::compare::candidates(sources, overrides, vary).map(|it| Frozen::freeze(&it))
}

pub fn reject_duplicates(list: &[Candidate]) -> Result<(), ScenarioError> {
    crate::decide::compare::reject_duplicates(&list.to_vec().thaw())
}

/// Runs a scenario once per seed. If the campaign is interrupted, returns the runs finished so far.
#[must_use]
pub fn explore(loaded: &ValidScenario, seeds: &Seeds, campaign: &mut Campaign) -> Exploration {
    crate::search::explore::explore(&loaded.thaw(), seeds, campaign)
}

pub fn search(
    loaded: &ValidScenario,
    seed: u64,
    lines: u32,
    stop: &AtomicBool,
    keep_going: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Search, String> {
    crate::search::hunt::exhaustive::search(&loaded.thaw(), seed, lines, stop, &mut |found| {
        keep_going(&Hunt::freeze(found))
    })
    .map(|it| Frozen::freeze(&it))
}

/// Hunts for failures, calling `keep_going` between rounds of runs until it returns false. Uses `by`, or a mix of
/// all strategies if `None`.
///
/// The scenario's faults stay in every run. Only checks that must hold under any faults are evaluated. Runs have less
/// load and other settings than the scenario, except for the settings that its overrides address.
pub fn hunt(
    loaded: &ValidScenario,
    by: Option<Strategy>,
    seed: u64,
    stop: &AtomicBool,
    keep_going: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<Hunt, String> {
    crate::search::hunt::hunt(&loaded.thaw(), by.map(Strategy::thaw), seed, stop, &mut |found| {
        keep_going(&Hunt::freeze(found))
    })
    .map(|it| Frozen::freeze(&it))
}

#[must_use]
pub fn judges(loaded: &ValidScenario, check: &str) -> bool {
    crate::search::hunt::judges(&loaded.thaw(), check)
}

pub fn merge(dirs: &[PathBuf]) -> Result<Merged, ScenarioError> {
    crate::shards::merge::merge(dirs).map(Merged::from)
}

pub fn merge_stopped(whole: &Manifest, dirs: &[PathBuf]) -> Result<Merged, ScenarioError> {
    crate::shards::merge_stopped(whole, dirs).map(Merged::from)
}

pub fn design_candidates(
    scenario: &str,
    overrides: &[String],
    parameters: &[Parameter],
    points: Vec<Point>,
) -> Result<(Vec<Point>, Vec<Candidate>), ScenarioError> {
    let (points, candidates) =
        crate::decide::sweep::design::candidates(scenario, overrides, parameters, points)?;
    Ok((points, Frozen::freeze(&candidates)))
}

pub fn capsule(folder: &Folder, seed: u64, set: &[String]) -> Result<Capsule, ScenarioError> {
    crate::search::verify::capsule(folder, seed, set).map(|it| Frozen::freeze(&it))
}
