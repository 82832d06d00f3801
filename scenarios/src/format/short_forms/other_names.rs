//! Finds the setting for a name in another spelling, such as `min.insync.replicas`, or in the glossary's other words.

use sim_core::SimDuration;
use sim_core::types::describe::{Member, Shape};

use super::common::{Change, Word};
use crate::synonyms::{SETTINGS, letters};
use crate::syntax::data::has_fields;
use crate::syntax::{Node, choice_named, steps_of, switch};

/// The setting that a name stands for.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Meaning {
    /// A common setting, or a path below the model's settings.
    pub(crate) name: String,
    /// The choices for `true` and for `false`, if the name is a switch between them.
    switch: Option<(&'static str, Option<&'static str>)>,
    /// A field of the model, and the choice that it must have for the setting to exist.
    pub(crate) within: Option<(&'static str, &'static str)>,
}

impl Meaning {
    /// Returns the choice for which a switch's value stands.
    pub(crate) fn choice(&self, value: &str) -> Option<&'static str> {
        let (on, off) = self.switch?;
        if switch(value)? { Some(on) } else { off }
    }

    /// Returns the change that selects the choice which has this setting, unless the scenario's tree has that choice.
    pub(crate) fn selection(&self, root: &Node) -> Option<Change> {
        let ((field, choice), model) = (self.within?, root.field("model")?);
        let path = steps_of(&format!("model.{}.{field}", model.name()?));
        let is_chosen = root.at(&path).and_then(Node::name) == Some(choice);
        (!is_chosen).then(|| Change { path, value: Node::built(&format!("{choice}()"), model.span) })
    }
}

/// Returns the meaning of `name=value` for a model with these settings, unless it names a field or a common setting.
pub(crate) fn meaning(model: Shape, name: &str, value: &str) -> Option<Meaning> {
    let plain = |name: String| Meaning { name, switch: None, within: None };
    if name == "reads" && value.ends_with('%') {
        return Some(plain(Word::ReadShare.name().into()));
    }
    let word = Word::of(name);
    if model.member(name).is_some() || matches!(word, Some(("", _))) {
        return None;
    }
    if let Some(field) = model.members().iter().find(|field| letters(field.name) == letters(name)) {
        return Some(plain(field.name.into()));
    }
    // Only now, because a field such as `min.insync.replicas` ends in a common setting.
    if word.is_some() {
        return None;
    }
    in_glossary(model, name)
        .or_else(|| without_unit(model, name, value))
        .or_else(|| of_choice(model, name, value))
}

fn in_glossary(model: Shape, name: &str) -> Option<Meaning> {
    let (scope, last) = name.split_at(name.rfind('.').map_or(0, |dot| dot + 1));
    SETTINGS.meanings_of(last).find_map(|target| {
        let (target, switch) =
            target.split_once('=').map_or((target, None), |(name, choices)| (name, choices.split_once('/')));
        let own = || field_path(model, target).filter(|_| scope.is_empty());
        let name = if Word::of(target).is_some() { Some(format!("{scope}{target}")) } else { own() }?;
        let has_choice = |(on, _): (&str, &str)| {
            model.member(target).is_some_and(|field| field.shape.member(on).is_some())
        };
        switch.is_none_or(has_choice).then_some(Meaning {
            name,
            switch: switch.map(|(on, off)| (on, Some(off))),
            within: None,
        })
    })
}

/// Reads `down_after=5s` for `down_after_milliseconds`.
fn without_unit(model: Shape, name: &str, value: &str) -> Option<Meaning> {
    let is_meant = |field: &&Member| {
        let stem = field.name.strip_suffix("_ms").or(field.name.strip_suffix("_milliseconds"));
        stem.is_some_and(|stem| letters(stem) == letters(name)) && value.ends_with(char::is_alphabetic)
    };
    let name = model.members().iter().find(is_meant)?.name.into();
    Some(Meaning { name, switch: None, within: None })
}

/// Reads a choice as a switch, `synchronous=true`, whose other side is the first choice. Reads a choice with one of its
/// fields too, as in `phi_threshold`.
fn of_choice(model: Shape, name: &str, value: &str) -> Option<Meaning> {
    let of_field = |field: &Member| {
        let choices = field.shape.description().filter(|own| own.is_enum)?.members;
        if let Some(on) = choice_named(&choices, name).filter(|_| switch(value).is_some()) {
            let off = Some(choices[0].name).filter(|first| *first != on.name);
            return Some(Meaning { name: field.name.into(), switch: Some((on.name, off)), within: None });
        }
        let (choice, inner) = name.split_once(['_', '.'])?;
        let choice = choice_named(&choices, choice).filter(|choice| has_fields(choice.shape))?;
        let name = format!("{}.{}.{}", field.name, choice.name, choice.shape.member(inner)?.name);
        Some(Meaning { name, switch: None, within: Some((field.name, choice.name)) })
    };
    let members = model.members();
    let mut found = members.iter().filter_map(of_field);
    found.next().filter(|_| found.next().is_none())
}

/// Returns the range for which a plain `election_timeout` stands, as in etcd. Equal timeouts would split every vote.
pub(crate) fn spread(model: Shape, name: &str, value: &str) -> Option<String> {
    let field = model.member(name).filter(|field| field.name == "election_timeout")?;
    let time: SimDuration = value.parse().ok().filter(|_| field.shape.member("Uniform").is_some())?;
    Some(format!("{time} to {}", time.saturating_add(time)))
}

/// Returns the field of a service that the glossary has for another name: `workers` for `concurrency`.
pub(crate) fn of_service(name: &str) -> Option<&'static str> {
    SETTINGS.meanings_of(name).find(|field| ["work", "workers", "errors", "replicas"].contains(field))
}

/// Returns the path of a field of the model, or of the only record in it that has the field. A list stands for its first item.
pub(super) fn field_path(model: Shape, name: &str) -> Option<String> {
    let (above, name) = name.split_once('.').map_or((None, name), |(above, name)| (Some(above), name));
    if let Some(field) = model.member(name).filter(|_| above.is_none()) {
        return Some(field.name.into());
    }
    let members = model.members();
    let mut owners =
        members.iter().filter(|owner| has_fields(owner.shape.item()) && owner.shape.member(name).is_some());
    let owner =
        owners.next().filter(|own| owners.next().is_none() && above.is_none_or(|above| above == own.name))?;
    Some(format!(
        "{}{}.{}",
        owner.name,
        if owner.shape.is_list() { "[0]" } else { "" },
        owner.shape.member(name)?.name
    ))
}
