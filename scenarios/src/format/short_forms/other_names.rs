//! Finds the setting for a name in another spelling, such as `min.insync.replicas`, or in the glossary's other words.

use sim_core::types::describe::Shape;

use super::common::Word;
use crate::synonyms::{SETTINGS, letters};
use crate::syntax::data::has_fields;

/// The setting that a name stands for.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Meaning {
    /// A common setting, or a path below the model's settings.
    pub(crate) name: String,
    /// The choices for `true` and for `false`, if the name is a switch between them.
    switch: Option<(&'static str, &'static str)>,
}

impl Meaning {
    /// Returns the choice for which a switch's value stands.
    pub(crate) fn choice(&self, value: &str) -> Option<&'static str> {
        self.switch.and_then(|(on, off)| value.parse().ok().map(|is_on: bool| if is_on { on } else { off }))
    }
}

/// Returns the meaning of `name=value` for a model with these settings, unless it names a field or a common setting.
pub(crate) fn meaning(model: Shape, name: &str, value: &str) -> Option<Meaning> {
    let plain = |name: String| Meaning { name, switch: None };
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
    let (scope, last) = name.split_at(name.rfind('.').map_or(0, |dot| dot + 1));
    SETTINGS.meanings_of(last).find_map(|target| {
        let (target, switch) =
            target.split_once('=').map_or((target, None), |(name, choices)| (name, choices.split_once('/')));
        let own = || field_path(model, target).filter(|_| scope.is_empty());
        let name = if Word::of(target).is_some() { Some(format!("{scope}{target}")) } else { own() }?;
        let has_choice = |(on, _): (&str, &str)| {
            model.member(target).is_some_and(|field| field.shape.member(on).is_some())
        };
        switch.is_none_or(has_choice).then_some(Meaning { name, switch })
    })
}

/// Returns the path of a field of the model, or of the only record in it that has the field. A list stands for its first item.
pub(super) fn field_path(model: Shape, name: &str) -> Option<String> {
    if let Some(field) = model.member(name) {
        return Some(field.name.into());
    }
    let members = model.members();
    let mut owners =
        members.iter().filter(|owner| has_fields(owner.shape.item()) && owner.shape.member(name).is_some());
    let owner = owners.next().filter(|_| owners.next().is_none())?;
    Some(format!(
        "{}{}.{}",
        owner.name,
        if owner.shape.is_list() { "[0]" } else { "" },
        owner.shape.member(name)?.name
    ))
}
