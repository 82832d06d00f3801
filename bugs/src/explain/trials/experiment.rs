//! The questions that a candidate can put to the trials.

use super::edits::{Crashes, Edit, Softer};
use super::failure::TrialResult;
use super::{Trials, delays, settings};
use crate::explain::index::{Party, is_crash};

pub enum Experiment<'a> {
    /// One trial.
    Try(Edit<'a>),
    /// Removes an injection or, if the failure does not just remain, all injections of its fault.
    Without(usize),
    /// Removes an injection or, unless that cures, all injections of its fault.
    WithoutAny(usize),
    /// Like `Without`, for each injection that may be behind a harm, until one cures.
    WithoutOneOf(Vec<usize>),
    /// Lets some crashes keep their unsynced writes, unless the failure remains even if all do.
    Keeping(Crashes),
    /// Turns crashes into pauses. If that cures and they lose unsynced writes, also tries keeping those.
    Pausing { crashes: Crashes, loses_unsynced: bool },
    /// Finds the delays of tasks that suffice, and removes them.
    TasksInOrder,
    /// Tries each other file system, by its name and its override.
    FileSystems(Vec<(&'static str, String)>),
    /// Changes one setting at a time, first those of these nodes.
    Settings(Vec<&'a Party>),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verdict {
    Confirmed,
    /// The same, for a failure that fewer than half of the runs with other timing have.
    Narrow,
    /// The check still fails, but something else may do that harm and hide the effect of the change.
    Masked,
    /// No trial took place, or its result could be an effect of timing.
    #[default]
    Open,
    Refuted,
}

#[derive(Default)]
pub struct Tested {
    pub verdict: Verdict,
    /// The trials that the finding cites, as indexes of the log.
    pub cited: Vec<usize>,
}

pub(super) fn make<'a>(trials: &mut Trials<'a>, experiment: &Experiment<'a>) -> Tested {
    let trial = match experiment {
        Experiment::Try(edit) => trials.attempt(edit.clone()),
        Experiment::Without(injection) => without(trials, *injection),
        Experiment::WithoutAny(injection) => without_any(trials, *injection),
        Experiment::WithoutOneOf(suspects) => return without_one_of(trials, suspects),
        Experiment::Keeping(crashes) => {
            let all = soften(trials, Crashes::All, Softer::Kill);
            if judged(trials, all).verdict == Verdict::Refuted {
                all
            } else {
                soften(trials, *crashes, Softer::Kill)
            }
        }
        Experiment::Pausing { crashes, loses_unsynced } => return pausing(trials, *crashes, *loses_unsynced),
        Experiment::TasksInOrder => {
            let needed = delays::needed(&mut trials.runner);
            trials.attempt(Edit::TasksInOrder(needed))
        }
        Experiment::FileSystems(others) => {
            let edits = others.iter().map(|(name, setting)| Edit::FileSystem(name, setting.clone()));
            return citing(edits.filter_map(|edit| trials.attempt(edit)).collect());
        }
        Experiment::Settings(nodes) => return citing(settings::cures(trials, nodes)),
    };
    judged(trials, trial)
}

fn citing(cited: Vec<usize>) -> Tested {
    Tested { verdict: if cited.is_empty() { Verdict::Open } else { Verdict::Confirmed }, cited }
}

/// Returns the verdict of one trial, which is cited if it confirms.
fn judged(trials: &Trials<'_>, trial: Option<usize>) -> Tested {
    let Some(index) = trial else { return Tested::default() };
    let made = &trials.log[index];
    let is_rare = made.control.is_some_and(|control| control.unchanged_failures * 2 < control.unchanged_runs);
    let confirmed = if is_rare { Verdict::Narrow } else { Verdict::Confirmed };
    let verdict = match made.result {
        TrialResult::Gone => confirmed,
        TrialResult::Timing | TrialResult::Unknown => Verdict::Open,
        // With other random draws, another message comes late.
        TrialResult::Shifted if matches!(made.edit, Edit::DeliverInOrder { .. }) => Verdict::Masked,
        TrialResult::Remains | TrialResult::Shifted => Verdict::Refuted,
        _ if made.edit.is_sweeping() => Verdict::Refuted,
        TrialResult::Elsewhere => confirmed,
        TrialResult::Later | TrialResult::Hidden => Verdict::Masked,
    };
    Tested { verdict, cited: Vec::from_iter(trial.filter(|_| verdict == confirmed)) }
}

fn without(trials: &mut Trials<'_>, injection: usize) -> Option<usize> {
    let alone = trials.attempt(Edit::Remove(injection));
    if trials.result(alone) == TrialResult::Remains { alone } else { without_any(trials, injection) }
}

fn without_any(trials: &mut Trials<'_>, injection: usize) -> Option<usize> {
    let alone = trials.attempt(Edit::Remove(injection));
    if trials.result(alone).is_cure() {
        return alone;
    }
    let all = trials.attempt(Edit::RemoveSeries(injection));
    if trials.result(all) == TrialResult::Gone { all } else { alone }
}

/// The trace shows the harm, so only a failure that remains without its only fault speaks against it.
fn without_one_of(trials: &mut Trials<'_>, suspects: &[usize]) -> Tested {
    for injection in suspects {
        let trial = without(trials, *injection);
        let result = trials.result(trial);
        if result.is_cure() || result == TrialResult::Remains && suspects.len() == 1 {
            return judged(trials, trial);
        }
    }
    Tested::default()
}

/// Gives the edit its plainest name: the only crash of a run is not "every crash".
fn soften(trials: &mut Trials<'_>, crashes: Crashes, softer: Softer) -> Option<usize> {
    let run = trials.runner.run;
    let faults = &run.record.faults;
    let all = Vec::from_iter((0..faults.len()).filter(|index| run.planned(*index).is_some_and(is_crash)));
    let crashes = match (crashes, &all[..]) {
        (Crashes::All, [only]) => Crashes::Of(*only),
        (Crashes::OfNode(injection, _), _) if faults[injection].targets.len() == 1 => Crashes::Of(injection),
        _ => crashes,
    };
    trials.attempt(Edit::Soften(crashes, softer))
}

fn pausing(trials: &mut Trials<'_>, crashes: Crashes, loses_unsynced: bool) -> Tested {
    let paused = soften(trials, crashes, Softer::Pause);
    let mut tested = judged(trials, paused);
    if !tested.cited.is_empty() && loses_unsynced {
        let kept = soften(trials, Crashes::All, Softer::Kill);
        let is_clear = matches!(trials.result(kept), TrialResult::Remains | TrialResult::Gone);
        tested.cited.extend(kept.filter(|_| is_clear));
    }
    tested
}
