//! Finds the settings that a failure depends on, by changing one at a time. A service graph's mistakes are in its settings.
//! Other models declare the few on which their safety rests.

use std::ops::Range;

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::syntax::{Document, Kind, Node};
use sim_core::Describe;
use sim_core::records::Record;

use super::Trials;
use super::edits::Edit;
use super::failure::TrialResult;
use super::runner::Runner;
use crate::explain::index::Party;

/// The factor by which a trial raises or lowers a number.
const FACTOR: f64 = 8.0;
/// Maximum number of changes in the finding.
const TOLD_MAX: usize = 8;
/// The factor by which a changed setting may lengthen a run.
const GROWTH_MAX: u64 = 8;

/// A change to the brief text of a scenario.
#[derive(Clone, PartialEq)]
pub struct SettingEdit {
    pub path: String,
    pub alteration: Alteration,
    range: Range<usize>,
    text: String,
}

/// Each value is as the scenario writes it.
#[derive(Clone, PartialEq)]
pub enum Alteration {
    Scaled {
        old: String,
        new: String,
    },
    Default {
        old: String,
    },
    /// An item of a list changes places with the next.
    Swapped {
        item: String,
        next: String,
    },
}

impl SettingEdit {
    pub(super) fn apply(&self, runner: &Runner<'_>) -> Option<Scenario> {
        let base = &runner.base;
        let mut text = runner.base_text().to_string();
        text.replace_range(self.range.clone(), &self.text);
        let changed = ValidScenario::embedded("a trial", &text, &[]).ok()?;
        // A new note means that the change does more than it says, such as ending the sharing of a policy.
        let notes =
            || ValidScenario::embedded("a trial", runner.base_text(), &[]).map_or(0, |own| own.notes.len());
        if !changed.notes.is_empty() && changed.notes.len() > notes() {
            return None;
        }
        Some(Scenario { model: changed.scenario.model, ..base.clone() })
    }

    fn is_default(&self) -> bool {
        matches!(self.alteration, Alteration::Default { .. })
    }
}

/// Returns the trials in which one change to the model's stated settings cures the failure.
pub fn cures(trials: &mut Trials<'_>, nodes: &[&Party]) -> Vec<usize> {
    let run = trials.runner.run;
    let is_graph = run.has_calls() && !run.has_processes();
    let mut edits =
        if trials.runner.has_budget() { all_edits(trials.runner.base_text()) } else { Vec::new() };
    let declared = run.scenario.model.get().capabilities().safe_defaults;
    let is_declared = |path: &str| path.strip_prefix("model.").is_some_and(|field| declared.contains(&field));
    edits.retain(|edit| is_graph || edit.is_default() && is_declared(&edit.path));
    let groups = Vec::from_iter(nodes.iter().map(|node| run.record.group_of(node.id)));
    let is_of = |edit: &SettingEdit, group: &str| edit.path.split('.').any(|step| step == group);
    edits.sort_by_key(|edit| groups.iter().position(|group| is_of(edit, group)).unwrap_or(usize::MAX));
    let mut paths: Vec<String> = Vec::new();
    let mut cures = Vec::new();
    for edit in edits {
        if cures.len() == TOLD_MAX || !trials.runner.has_budget() {
            break;
        }
        // A cure within a setting says more than the setting's removal.
        let covers =
            |known: &String| *known == edit.path || edit.is_default() && known.starts_with(&edit.path);
        // A safe setting may cost service, as a larger quorum does.
        if paths.iter().any(covers) || is_graph && !is_remedy(&mut trials.runner, &edit) {
            continue;
        }
        let path = edit.path.clone();
        let trial = trials.attempt(Edit::Setting(edit));
        if trials.result(trial) == TrialResult::Gone {
            paths.push(path);
            cures.extend(trial);
        }
    }
    cures
}

/// Returns whether an edit ends the failure and still serves the clients. A system that rejects most requests has a low
/// latency and loses nothing.
fn is_remedy(runner: &mut Runner<'_>, edit: &SettingEdit) -> bool {
    let Some(mut scenario) = edit.apply(runner) else { return false };
    let original = runner.run.record;
    let served = |record: &Record| record.history.entries.iter().filter(|entry| entry.is_ok()).count();
    scenario.run.limits.events = Some(original.events.saturating_mul(GROWTH_MAX));
    runner.outcome(&scenario).is_some_and(|outcome| {
        runner.failure.fate_in(&scenario, &outcome) == TrialResult::Gone
            && served(&outcome.record) * 20 >= served(original) * 19
    })
}

fn all_edits(text: &str) -> Vec<SettingEdit> {
    let mut edits = Vec::new();
    if let Ok(document) = Document::parse(text, "the scenario", Scenario::SHAPE, &[])
        && let Some(model) = document.root().field("model")
    {
        collect(text, model, "model", &mut edits);
    }
    edits
}

fn range(node: &Node) -> Range<usize> {
    node.span.start..node.span.end
}

/// Collects the changes within a value, innermost first: a number is scaled, a field takes its default, or two neighbours
/// in a list change places.
fn collect(source: &str, node: &Node, path: &str, edits: &mut Vec<SettingEdit>) {
    let variant = node.name().filter(|name| *name != "Some" && path != "model");
    let below = variant.map_or(path.into(), |name| format!("{path}.{name}"));
    match &node.kind {
        Kind::Number(old) | Kind::Quantity(old) | Kind::Text(old) => {
            for new in scaled(old) {
                let text = source[range(node)].replace(old, &new);
                let alteration = Alteration::Scaled { old: old.clone(), new };
                edits.push(SettingEdit { path: path.into(), alteration, range: range(node), text });
            }
        }
        Kind::Tuple(_, items) => {
            for (index, item) in items.iter().enumerate() {
                let path = if items.len() > 1 { format!("{below}[{index}]") } else { below.clone() };
                collect(source, item, &path, edits);
            }
        }
        Kind::Map(entries) => {
            for (key, value) in entries {
                collect(source, value, &format!("{path}.{}", source[range(key)].trim_matches('"')), edits);
            }
        }
        Kind::Record(_, fields) => {
            for (name, value) in fields {
                let path = format!("{below}.{}", name.text);
                collect(source, value, &path, edits);
                // A list or a map holds the system's parts and their work.
                if !matches!(value.kind, Kind::List(_) | Kind::Map(_)) {
                    let end = value.span.end + usize::from(source[value.span.end..].starts_with(','));
                    let alteration = Alteration::Default { old: source[range(value)].into() };
                    edits.push(SettingEdit {
                        path,
                        alteration,
                        range: name.span.start..end,
                        text: String::new(),
                    });
                }
            }
        }
        // Such numbers name nodes or zones.
        Kind::List(items) if items.iter().all(|item| matches!(item.kind, Kind::Number(_))) => {}
        Kind::List(items) => {
            for (index, item) in items.iter().enumerate() {
                let path = format!("{path}[{index}]");
                collect(source, item, &path, edits);
                edits.extend(items.get(index + 1).and_then(|next| swapped(source, item, next, path)));
            }
        }
        Kind::Word(_) => {}
    }
}

fn swapped(source: &str, item: &Node, next: &Node, path: String) -> Option<SettingEdit> {
    let alteration = Alteration::Swapped { item: item.name()?.into(), next: next.name()?.into() };
    let text = [next, item].map(|own| &source[range(own)]).join(", ");
    Some(SettingEdit { path, alteration, range: item.span.start..next.span.end, text })
}

/// Returns a higher and a lower value for a number, which may have a unit.
fn scaled(old: &str) -> Vec<String> {
    let end = old.find(|letter: char| !letter.is_ascii_digit() && letter != '.').unwrap_or(old.len());
    let (digits, unit) = old.split_at(end);
    let Ok(number) = digits.parse::<f64>() else { return Vec::new() };
    let is_count = unit.is_empty() && !digits.contains('.');
    let higher = if number > 0.0 { number * FACTOR } else { FACTOR };
    let written = |number: f64| format!("{}{unit}", if is_count { number.ceil() } else { number });
    [higher, number / FACTOR].into_iter().map(written).filter(|new| new != old).collect()
}
