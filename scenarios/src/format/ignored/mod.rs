//! Keeps the rule that nothing is accepted and then ignored.
//!
//! `settings` and `bounds` find what would have no effect. Loading drops each finding and says so in a note, which is all
//! that happens to stored data. New input then passes [`refuse_new`], for which the same finding is an error.

mod bounds;
mod settings;

use std::cell::LazyCell;

use models::interface::ignored::IgnoredSetting;
use sim_core::{Describe as _, Target};

use crate::format::presets;
use crate::format::schema::teaching::Teaching;
use crate::format::schema::{NetworkSpec, Scenario, plain_link};
use crate::format::teaching::scenario_document;
use crate::format::validated::ValidScenario;
use crate::syntax::{Diagnostic, Document};

/// The hashes of the scenarios in released libraries that have a setting without effect.
const RELEASED: [&str; 2] = ["83419aa9253553c2", "6cfa50b102c6311e"];

/// A setting that loading has dropped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dropped {
    setting: IgnoredSetting,
    /// The value as RON.
    value: Option<String>,
}

impl Dropped {
    #[must_use]
    pub fn note(&self) -> String {
        format!("dropped {}: {}", self.setting.path, self.setting.problem)
    }

    fn is_same(&self, other: &Dropped) -> bool {
        (&self.setting.path, &self.value) == (&other.setting.path, &other.value)
    }
}

/// Drops the settings that have no effect, and the checks whose verdict no run can change.
pub(super) fn drop_all(scenario: &mut Scenario) -> Vec<Dropped> {
    let found = [settings::of(scenario), bounds::of(scenario)].concat();
    drop_found(scenario, found)
}

/// Drops the settings without effect that a search has left in a scenario. The checks stay, since its run has their
/// verdicts.
pub(super) fn tidy(scenario: &mut Scenario) {
    for line in scenario.faults.iter_mut().filter(|line| settings::ignores_target(line)) {
        // The sides are drawn after the targets, so the new target must take as many draws.
        match line.target {
            Target::NotRole(_) | Target::OneOf(_) | Target::Among(..) => {}
            Target::Some(_) | Target::Minority | Target::Majority => line.target = Target::One,
            _ => line.target = Target::All,
        }
    }
    let found = settings::of(scenario);
    drop_found(scenario, found);
}

/// Lets an override of the topology replace the default link, which nobody has chosen.
pub(super) fn replace_default_link(scenario: &mut Scenario, overrides: &[String]) {
    let network = &mut scenario.network;
    if network.topology.is_some()
        && overrides.iter().any(|line| sets(line, "network.topology"))
        && network.link == NetworkSpec::usual().link
    {
        network.link = plain_link();
    }
}

/// Refuses the first dropped setting that is new. `stored` is the scenario that `loaded` adds its input to, if any.
pub(crate) fn refuse_new(
    loaded: &ValidScenario,
    stored: Option<&ValidScenario>,
) -> Result<(), Box<Diagnostic>> {
    let is_new_line = |line: &&String| stored.is_none_or(|stored| !stored.overrides.contains(line));
    let in_force = loaded.overrides.iter().rev().take_while(|line| !line.starts_with("network="));
    // An override counts even if its value is the default.
    if loaded.scenario.network.topology.is_some()
        && let Some(line) = in_force.filter(is_new_line).find(|line| sets(line, "network.link"))
    {
        let path = line.split(['+', '=']).next().unwrap_or(line).trim().into();
        return Err(error(loaded, &IgnoredSetting { path, ..settings::link_beside_topology() }));
    }
    if loaded.dropped.is_empty() {
        return Ok(());
    }
    let written =
        stored.is_none().then(|| ValidScenario::embedded(&loaded.name, &loaded.text, &[]).ok()).flatten();
    let before = stored.or(written.as_ref());
    let stored = stored.or(written.as_ref().filter(|written| is_stored_file(written)));
    let document = LazyCell::new(|| before.and_then(|before| document_of(&before.scenario)));
    let has_lapsed = |Dropped { setting, value }: &Dropped| {
        let is_known =
            |before: &ValidScenario| before.dropped.iter().any(|own| own.setting.path == setting.path);
        setting.may_lapse
            && !before.is_some_and(is_known)
            && document.as_ref().is_some_and(|document| value_at(document, &setting.path) == *value)
    };
    let is_stored =
        |own: &Dropped| stored.is_some_and(|stored| stored.dropped.iter().any(|other| own.is_same(other)));
    let new = loaded.dropped.iter().find(|own| !is_stored(own) && !has_lapsed(own));
    new.map_or(Ok(()), |own| Err(error(loaded, &own.setting)))
}

/// Returns whether a scenario file is from a release's library, or has a puzzle, on whose text students' links depend.
fn is_stored_file(written: &ValidScenario) -> bool {
    RELEASED.contains(&written.hash.as_str())
        || Teaching::of(&written.name, &written.text, &[]).is_ok_and(|own| own.puzzle.is_some())
}

/// Returns whether an override sets `path`, or a part of it.
fn sets(line: &str, path: &str) -> bool {
    line.trim_start()
        .strip_prefix(path)
        .is_some_and(|rest| rest.trim_start().starts_with(['.', '[', '+', '=']))
}

fn drop_found(scenario: &mut Scenario, found: Vec<IgnoredSetting>) -> Vec<Dropped> {
    if found.is_empty() {
        return Vec::new();
    }
    let mut document = document_of(scenario);
    let with_value = |setting: IgnoredSetting| {
        let value = document.as_ref().and_then(|document| value_at(document, &setting.path));
        Dropped { setting, value }
    };
    let dropped: Vec<Dropped> = found.into_iter().map(with_value).collect();
    if let Some(document) = &mut document {
        // From the end, so that the indexes of earlier items stay.
        for own in dropped.iter().rev().filter(|own| own.setting.is_removable) {
            document.remove(&own.setting.path);
        }
        if let Ok(without) = document.read() {
            *scenario = without;
        }
    }
    dropped
}

fn document_of(scenario: &Scenario) -> Option<Document> {
    Document::parse(&scenario.to_text(), "", Scenario::SHAPE, &[]).ok()
}

fn value_at(document: &Document, path: &str) -> Option<String> {
    document.text_at(path).map(String::from)
}

/// Builds the error, at the setting's position in the file or in an override.
fn error(loaded: &ValidScenario, setting: &IgnoredSetting) -> Box<Diagnostic> {
    let text = loaded.original.as_deref().unwrap_or(&loaded.text);
    let set: Vec<String> = loaded.overrides.iter().map(|line| presets::expanded(line).into_owned()).collect();
    // An override may address a field that the text omits.
    let document = scenario_document(&loaded.name, text, &set)
        .or_else(|_| scenario_document(&loaded.name, text, &[]))
        .and_then(|document| document.expand("faults", presets::lines));
    match document {
        Ok(document) => {
            document.error_at(&setting.path, &format!("{}; {}", setting.problem, setting.step), &[])
        }
        Err(error) => error,
    }
}
