//! Finds the settings that a failure depends on, by changing one at a time. A service graph's mistakes are in its settings.
//! Other models declare the few on which their safety rests.

use std::ops::Range;

use checks::__private::findings;
use sim_core::{Describe, Time};

use super::story::{Rank, Story};
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::syntax::{Document, Kind, Node};

/// The factor by which a trial raises or lowers a number.
const FACTOR: f64 = 8.0;
/// Maximum number of changes in the finding.
const TOLD_MAX: usize = 8;

/// A change to the text of a scenario.
struct Edit {
    path: String,
    /// Completes "If the setting …".
    phrase: String,
    range: Range<usize>,
    text: String,
}

impl Story<'_> {
    /// Adds the single changes to the model's stated settings with which the failure disappears.
    pub fn add_settings(&mut self) -> Option<()> {
        let (base, anchor) = (&self.trials.base, self.run.lines.first()?);
        let model = base.model.get().capabilities();
        let is_graph = model.exchanges.is_some() && model.external.is_none();
        let has_suspects = is_graph || self.subject.is_safety() && !model.safe_defaults.is_empty();
        if !has_suspects || !self.trials.has_budget() {
            return None;
        }
        let (text, mut edits) = (base.to_brief_text(), Vec::new());
        let document = Document::parse(&text, "the scenario", Scenario::SHAPE, &[]).ok()?;
        collect(&text, document.root().field("model")?, "model", &mut edits);
        let is_declared = |field: &str| model.safe_defaults.contains(&field);
        edits.retain(|edit| {
            is_graph || edit.text.is_empty() && edit.path.strip_prefix("model.").is_some_and(is_declared)
        });
        // The groups of nodes that the findings name come first.
        self.drafts.sort_by_key(|draft| draft.rank);
        let nodes = self
            .drafts
            .iter()
            .flat_map(|draft| &draft.finding.who)
            .filter_map(|node| self.run.nodes.get(node.index()));
        let groups = Vec::from_iter(nodes.map(|node| node.name.trim_end_matches(char::is_numeric)));
        edits.sort_by_key(|edit| {
            groups
                .iter()
                .position(|group| edit.path.split('.').any(|step| step == *group))
                .unwrap_or(usize::MAX)
        });
        let mut cures: Vec<(String, _)> = Vec::new();
        for Edit { path, phrase, range, text: new } in edits {
            // A cure within a setting says more than the setting's removal.
            if cures.len() == TOLD_MAX
                || cures
                    .iter()
                    .any(|(known, _)| known.starts_with(&path) && (new.is_empty() || *known == path))
                || !self.trials.has_budget()
            {
                continue;
            }
            let Ok(changed) = ValidScenario::parse(
                "a trial",
                &[&text[..range.start], &new, &text[range.end..]].concat(),
                &[],
            ) else {
                continue;
            };
            let scenario = Scenario { model: changed.scenario.model, ..base.clone() };
            // A safe setting may cost service, as a larger quorum does.
            if !is_graph || self.trials.is_remedy(&scenario) {
                let tested = self
                    .trials
                    .with(&format!("If {path} {phrase}"), Time::ZERO, &|own| own.clone_from(&scenario));
                cures.extend(tested.cures().then_some((path, tested)));
            }
        }
        let text = cures.first().map(|_| "The failure depends on these settings".into())?;
        let draft = self.add(Rank::Cause, findings::Kind::Setting, text, &[anchor]);
        cures.iter().for_each(|(_, tested)| _ = draft.proven(tested));
        Some(())
    }
}

/// Collects the changes within a value, innermost first: a number is scaled, a field takes its default, or two neighbours
/// in a list change places.
fn collect(source: &str, node: &Node, path: &str, edits: &mut Vec<Edit>) {
    let range = |node: &Node| node.span.start..node.span.end;
    let below = node
        .name()
        .filter(|name| *name != "Some" && path != "model")
        .map_or(path.into(), |name| format!("{path}.{name}"));
    match &node.kind {
        Kind::Number(old) | Kind::Quantity(old) | Kind::Text(old) => {
            edits.extend(scaled(old).map(|new| Edit {
                path: path.into(),
                phrase: format!("is {new} instead of {old}"),
                range: range(node),
                text: source[range(node)].replace(old, &new),
            }))
        }
        Kind::Tuple(_, items) => {
            for (index, item) in items.iter().enumerate() {
                collect(
                    source,
                    item,
                    &if items.len() > 1 { format!("{below}[{index}]") } else { below.clone() },
                    edits,
                );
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
                let (end, old) = (
                    value.span.end + usize::from(source[value.span.end..].starts_with(',')),
                    &source[range(value)],
                );
                let old = if old.len() <= 40 && !old.contains('\n') {
                    format!(" instead of {}", old.replace('"', ""))
                } else {
                    String::new()
                };
                // A list or a map holds the system's parts and their work.
                let edit = Edit {
                    path,
                    phrase: format!("has its default{old}"),
                    range: name.span.start..end,
                    text: String::new(),
                };
                edits.extend((!matches!(value.kind, Kind::List(_) | Kind::Map(_))).then_some(edit));
            }
        }
        // Such numbers name nodes or zones.
        Kind::List(items) if items.iter().all(|item| matches!(item.kind, Kind::Number(_))) => {}
        Kind::List(items) => {
            for (index, item) in items.iter().enumerate() {
                collect(source, item, &format!("{path}[{index}]"), edits);
                edits.extend(
                    items
                        .get(index + 1)
                        .and_then(|next| swapped(source, item, next, format!("{path}[{index}]"))),
                );
            }
        }
        Kind::Word(_) => {}
    }
}

fn swapped(source: &str, item: &Node, next: &Node, path: String) -> Option<Edit> {
    let phrase = format!("({}) comes after the next item ({})", item.name()?, next.name()?);
    let text = [next, item].map(|own| &source[own.span.start..own.span.end]).join(", ");
    Some(Edit { path, phrase, range: item.span.start..next.span.end, text })
}

/// Returns a higher and a lower value for a number, which may have a unit.
fn scaled(old: &str) -> impl Iterator<Item = String> {
    let (digits, unit) =
        old.split_at(old.find(|letter: char| !letter.is_ascii_digit() && letter != '.').unwrap_or(old.len()));
    let is_count = unit.is_empty() && !digits.contains('.');
    let both = digits
        .parse()
        .into_iter()
        .flat_map(|number: f64| [if number > 0.0 { number * FACTOR } else { FACTOR }, number / FACTOR]);
    both.map(move |number| format!("{}{unit}", if is_count { number.ceil() } else { number }))
        .filter(move |new| new != old)
}
