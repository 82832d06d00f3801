//! The changes that a power loss took from the files of a server or an async node, and the file systems on which that does harm.

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Crash;
use crate::explain::index::{Event, Line, Lines, group_by};
use crate::explain::trials::{Crashes, Edit, Experiment, Softer};

/// Maximum number of power losses to test.
const TESTED_MAX: usize = 3;

struct PowerLoss<'a> {
    /// `None` if a test's own code has cut the power.
    injection: Option<usize>,
    down: &'a Line,
    changes: Lines<'a>,
}

/// Alternatives: each power loss that the failure may need alone, and then the likeliest among all.
pub fn power_losses<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let losses = find(case);
    let candidate = |rank, loss: &PowerLoss<'a>| {
        let finding = Crash::LostChanges { down: loss.down, changes: loss.changes.clone() };
        Candidate::new(rank, finding).resting_on(loss.injection)
    };
    let keeping = |crashes| Experiment::Try(Edit::Soften(crashes, Softer::Kill));
    let alone = |loss| Some(candidate(Rank::Cause, loss).needing(keeping(Crashes::Of(loss.injection?))));
    let mut found = Vec::from_iter(losses.iter().filter_map(alone));
    if let Some(first) = losses.first() {
        found.push(match first.injection {
            Some(_) => candidate(Rank::Key.or_cause(case.missed().is_some()), first)
                .unless_refuted(Experiment::Keeping(Crashes::All))
                .if_confirmed(Rank::Cause),
            None => candidate(Rank::Cause, first),
        });
    }
    found
}

fn find<'a>(case: &Case<'a>) -> Vec<PowerLoss<'a>> {
    // The missing write is in a change that is no older, but it may depend on an older one, such as a new file.
    let write = case.missed().map(|write| write.entry.invoked);
    let is_suspect = |line: &&Line| matches!(line.event, Event::LostChange(at) if Some(at) >= write);
    let lost = Vec::from_iter(case.past().iter().filter(|line| matches!(line.event, Event::LostChange(_))));
    let mut losses = group_by(&lost, &|line| (line.at, line.who.id));
    losses.retain(|changes| changes.iter().any(is_suspect));
    if write.is_none() {
        losses.reverse();
    }
    let with_crash = |mut changes: Lines<'a>| {
        changes.sort_by_key(|line| !is_suspect(line));
        let down =
            case.run.before(changes[0]).iter().rfind(|line| line.is_down() && line.who == changes[0].who)?;
        Some(PowerLoss { injection: case.faults_behind(down).first().copied(), down, changes })
    };
    losses.into_iter().filter_map(with_crash).take(TESTED_MAX).collect()
}

/// Whether the failure after a power loss also occurs on the other file systems.
pub fn file_systems<'a>(case: &Case<'a>, down: &'a Line) -> Option<Candidate<'a>> {
    let scenario = case.run.scenario;
    let all = match scenario.model.external() {
        Some(model) => model.file_systems(),
        None => scenario.runtime.file_system.alternatives("runtime.file_system"),
    };
    let ((name, _), others) = all.split_first()?;
    Some(Candidate::cause(Crash::FileSystem { name, down }).needing(Experiment::FileSystems(others.to_vec())))
}
