//! Splits a run's overrides into settings and additions: faults, interventions and clients beyond those of the file.

use crate::catalog::field_paths;
use crate::format::schema::teaching::{Puzzle, PuzzleSetting};
use crate::format::schema::{FILE_SHAPE, Scenario};
use crate::format::validated::ValidScenario;
use crate::teaching::moves::{Addition, List, additions};

/// The difference between a scenario as written and a run of it.
pub(super) struct Edits {
    /// The overrides that append nothing.
    pub settings: Vec<String>,
    /// The scenario with only the settings. `None` if the run is not that scenario plus appended items.
    pub base: Option<ValidScenario>,
    /// The appended items, list by list. Empty without `base`.
    pub additions: Vec<Addition>,
    /// For each override, the list that it appends to.
    lists: Vec<Option<List>>,
}

impl Edits {
    /// Compares `loaded` with `written`, which is the same text without overrides.
    pub(super) fn of(written: &ValidScenario, loaded: &ValidScenario) -> Edits {
        let overrides = loaded.overrides.iter();
        let lists: Vec<_> = overrides.clone().map(|line| appended_list(&written.scenario, line)).collect();
        let settings = overrides.zip(&lists).filter(|(_, list)| list.is_none());
        let settings: Vec<String> = settings.map(|(line, _)| line.clone()).collect();
        let base =
            if settings.is_empty() { Some(written.clone()) } else { written.with_stored(&settings).ok() };
        let base = base.filter(|base| extends(&loaded.scenario, &base.scenario));
        let additions = base.as_ref().map(|base| additions(&base.scenario, &loaded.scenario));
        Edits { settings, base, additions: additions.unwrap_or_default(), lists }
    }

    /// Returns the item that each override appends, if all overrides of its list append exactly one.
    pub(super) fn addition_of_each(&self) -> Vec<Option<&Addition>> {
        let mut found = vec![None; self.lists.len()];
        for list in [List::Faults, List::Changes, List::Clients] {
            let overrides = (0..self.lists.len()).filter(|index| self.lists[*index] == Some(list));
            let items = self.additions.iter().filter(|addition| addition.list == list);
            if overrides.clone().count() == items.clone().count() {
                overrides.zip(items).for_each(|(index, item)| found[index] = Some(item));
            }
        }
        found
    }
}

/// Returns the path and the value of an override.
pub(super) fn split_override(line: &str) -> (&str, &str) {
    let (path, value) = line.split_once('=').unwrap_or((line, ""));
    (path.trim(), value.trim())
}

/// Returns the puzzle's setting that an override addresses.
pub(super) fn offered_setting<'p>(puzzle: &'p Puzzle, line: &str) -> Option<&'p PuzzleSetting> {
    let standard = |path: &str| field_paths::standard(path.trim());
    let path = standard(split_override(line).0);
    puzzle.settings.iter().find(|setting| standard(&setting.path) == path)
}

/// Returns the puzzle's setting that an override addresses, and the index of the choice that it selects.
pub(super) fn offered_choice<'p>(puzzle: &'p Puzzle, line: &str) -> Option<(&'p PuzzleSetting, usize)> {
    let setting = offered_setting(puzzle, line)?;
    let (_, value) = split_override(line);
    Some((setting, setting.choices.iter().position(|choice| choice.trim() == value)?))
}

/// Returns the list that an override appends to: `faults+=…`, or `faults[2]=…` where the file has two faults.
fn appended_list(written: &Scenario, line: &str) -> Option<List> {
    let (path, _) = split_override(line);
    let (name, index) = match path.strip_suffix('+') {
        Some(name) => (name, usize::MAX),
        None => {
            let (name, index) = path.strip_suffix(']')?.split_once('[')?;
            (name, index.trim().parse().ok()?)
        }
    };
    let (list, count) = match FILE_SHAPE.member(name.trim())?.name {
        "faults" => (List::Faults, written.faults.len()),
        "interventions" => (List::Changes, written.interventions.len()),
        "clients" => (List::Clients, written.clients.len()),
        _ => return None,
    };
    (index >= count).then_some(list)
}

/// Returns true if `scenario` is `base` with items appended to its faults, interventions and clients.
fn extends(scenario: &Scenario, base: &Scenario) -> bool {
    // A changed run has lost its `demonstrates`.
    let mut shortened = Scenario { demonstrates: base.demonstrates.clone(), ..scenario.clone() };
    shortened.faults.truncate(base.faults.len());
    shortened.interventions.truncate(base.interventions.len());
    shortened.clients.truncate(base.clients.len());
    shortened == *base
}
