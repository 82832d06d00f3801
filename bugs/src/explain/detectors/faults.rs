//! The faults and the platform's actions in a story.

use std::collections::BTreeSet;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Report;
use crate::explain::index::{Line, Lines, group_by};
use crate::explain::trials::{Edit, Experiment};

/// Maximum number of kinds of action in a story.
const ACTIONS_MAX: usize = 4;

/// An injection that no finding rests on.
#[derive(Clone, Copy)]
pub struct Suspect {
    pub injection: usize,
    /// Whether no other injection of its fault comes before it in the story or among the suspects.
    pub is_first: bool,
}

pub fn fault<'a>(case: &Case<'a>, rank: Rank, injection: usize) -> Option<Candidate<'a>> {
    let line = case.run.id_of(injection)?;
    Some(Candidate::new(rank, Report::Fault { injection, line, counts_series: case.subject.is_aggregate() }))
}

/// Returns the injections beside those `told`. The closest to the start of the trouble come first.
pub fn suspects(case: &Case<'_>, told: &[usize]) -> Vec<Suspect> {
    let faults = &case.record.faults;
    let since = case.subject.since;
    let mut others = case.injections();
    others.retain(|index| !told.contains(index));
    others.sort_by_key(|index| (case.run.end_of(*index) < since, faults[*index].at.since(since)));
    // A check of the whole run is seldom decided by one injection of many.
    if case.subject.is_aggregate() {
        let mut lines = BTreeSet::new();
        others.retain(|index| lines.insert(faults[*index].line));
    }
    let mut lines = BTreeSet::from_iter(told.iter().map(|index| faults[*index].line));
    let suspect = |injection: usize| Suspect { injection, is_first: lines.insert(faults[injection].line) };
    others.into_iter().map(suspect).collect()
}

/// Returns the experiment that shows whether the failure needs a suspect.
pub fn removal<'a>(case: &Case<'a>, suspect: Suspect) -> Experiment<'a> {
    if case.subject.is_aggregate() {
        Experiment::Try(Edit::RemoveSeries(suspect.injection))
    } else if suspect.is_first {
        Experiment::WithoutAny(suspect.injection)
    } else {
        Experiment::Try(Edit::Remove(suspect.injection))
    }
}

/// Returns the platform's actions among `lines` by kind, except the kinds that are `told`.
pub fn action_groups<'a>(
    case: &Case<'a>,
    lines: impl IntoIterator<Item = &'a Line>,
    told: &[&Line],
) -> Vec<Lines<'a>> {
    let told = BTreeSet::from_iter(told.iter().map(|line| line.hop()));
    let is_new_action = |line: &&Line| case.run.is_action(line) && !told.contains(&line.hop());
    let actions: Vec<_> = lines.into_iter().filter(is_new_action).collect();
    let mut groups = group_by(&actions, &Line::hop);
    groups.truncate(ACTIONS_MAX);
    groups
}

/// Only the first two kinds of action can be causes.
pub fn actions<'a>(rank: Rank, groups: Vec<Lines<'a>>) -> impl Iterator<Item = Candidate<'a>> {
    groups.into_iter().enumerate().map(move |(position, group)| {
        Candidate::new(if position < 2 { rank } else { rank.max(Rank::Key) }, Report::Actions(group))
    })
}
