//! Finds the path for which a short name in an override stands: `loss` for `network.link.loss`.
//!
//! A name has the last step of the path, and any earlier ones in their order. A path that the scenario accepts is
//! never a short name.

use sim_core::Routing;

use crate::catalog::field_paths::{self, standard};
use crate::format::build_id::program;
use crate::format::error::ScenarioError;
use crate::format::escape::file_argument;
use crate::format::short_forms::Word;
use crate::format::validated::ValidScenario;
use crate::synonyms::CHOICES;
use crate::syntax::distributions::MEAN;
use crate::syntax::{Correction, Diagnostic, letters, nearest, path_steps};

/// Most settings that an error lists.
const LISTED_MAX: usize = 12;

struct Setting {
    path: String,
    steps: Vec<String>,
    about: String,
    choices: Vec<&'static str>,
    /// Whether a name means this setting only if it fits no other.
    is_secondary: bool,
}

/// Returns whether an error is at the first word of an override, as that of a short name is.
pub(crate) fn may_cause(error: &ScenarioError, overrides: &[String]) -> bool {
    let ScenarioError::Invalid(error) = error else { return false };
    error.column == 1 && overrides.iter().any(|line| is_in(error, line))
}

fn is_in(error: &Diagnostic, line: &str) -> bool {
    line.lines().next() == Some(&error.text)
}

/// Returns the only path that fits the name in `line`, which has failed with `error`. Returns `None` if the error has another
/// cause, or already has the best advice.
pub(super) fn path_of(
    scenario: &ValidScenario,
    line: &str,
    error: &ScenarioError,
) -> Result<Option<String>, ScenarioError> {
    let name = line.split_once('=').map_or("", |(path, _)| path.trim_end_matches('+'));
    let ScenarioError::Invalid(error) = error else { return Ok(None) };
    if !is_in(error, line) || error.column > name.chars().count() {
        return Ok(None);
    }
    let (name, value) = (name.trim(), line.split_once('=').map_or("", |(_, value)| value.trim()));
    let all = settings(scenario)?;
    if all.iter().any(|setting| setting.path == name) {
        return Ok(None);
    }
    let (message, candidates) = match matching(&all, name) {
        found if found.len() == 1 => return Ok(Some(found[0].path.clone())),
        found if !found.is_empty() => {
            (format!("`{name}` is ambiguous: it fits {} settings", found.len()), found)
        }
        _ if error.help.is_some() && error.correction.is_none() || error.column > 1 => return Ok(None),
        _ if error.help.is_some() && name.contains(['.', '[', '>']) => return Ok(None),
        _ => (
            format!("{} has no setting `{name}`", scenario.scenario.model.name()),
            related(&all, name, value),
        ),
    };
    let words = Word::ALL.iter().map(|(_, word, _)| *word).chain([super::typed_overrides::FAULT]);
    let (scope, last) =
        name.rsplit_once('.').map_or((String::new(), name), |(scope, last)| (format!("{scope}."), last));
    let word = nearest(last, words).filter(|word| *word != last).map(|word| format!("{scope}{word}"));
    let own = candidates
        .first()
        .map(|setting| shortest_name(&all, setting).unwrap_or_else(|| setting.path.clone()));
    let by_value = own.clone().filter(|_| candidates.len() == 1 && !candidates[0].choices.is_empty());
    let in_choice = in_other_choice(&all, name).filter(|_| matching(&all, name).is_empty());
    let of_choice = in_choice
        .as_ref()
        .filter(|(setting, _)| setting.starts_with("model.") && setting.matches('.').count() == 2);
    let of_choice = of_choice.map(|(_, choice)| format!("{}_{name}", choice.to_lowercase()));
    let meant = of_choice.or(by_value).or(word).or(own).or_else(|| Some(error.correction.clone()?.meant));
    let line = |setting: &&Setting| match shortest_name(&all, setting) {
        Some(short) => format!("\n  {short}, for {}", setting.path),
        None => format!("\n  {}", setting.path),
    };
    let lines: String = candidates.iter().take(LISTED_MAX).map(line).collect();
    Err(ScenarioError::Invalid(Box::new(Diagnostic {
        message,
        column: 1,
        width: name.chars().count(),
        expected: (!lines.is_empty() && (candidates.len() > 1 || meant.is_none()))
            .then(|| format!("one of{lines}")),
        help: Some(format!(
            "{}{}`{} explain path --of {}` lists all settings",
            meant
                .as_ref()
                .filter(|_| candidates.len() < 2)
                .map_or(String::new(), |meant| format!("did you mean `{meant}`? ")),
            in_choice.map_or(String::new(), |(setting, choice)| {
                format!("`{name}` is a field of {choice}, so first set {setting}={choice}(…); ")
            }),
            program(),
            file_argument(&scenario.name)
        )),
        correction: meant.map(|meant| Correction { typed: name.into(), meant }),
        ..(**error).clone()
    })))
}

fn settings(loaded: &ValidScenario) -> Result<Vec<Setting>, ScenarioError> {
    let fields = field_paths::of_scenario(loaded, "", false)?;
    let mut secondary = ["checks", "demonstrates", "expect"].map(String::from).to_vec();
    if fields.iter().any(|field| field.path.starts_with("load")) {
        secondary.push("clients".into());
    }
    if loaded.scenario.network.topology.is_some() {
        secondary.push("network.link".into());
    }
    // A model's own field wins over those of the machines and the links.
    let of_model = format!("model.{}.", loaded.scenario.model.name());
    for name in fields.iter().filter_map(|field| field.path.strip_prefix(&of_model)) {
        secondary.extend(["cluster.processor", "network.link"].map(|above| format!("{above}.{name}")));
    }
    for (index, group) in loaded.scenario.clients.iter().enumerate() {
        // Such a group only hands its requests to a node, whose calls have the policies.
        if matches!(group.routing, Routing::Local | Routing::LocalFrom(_)) && group.retry.attempts == 1 {
            secondary.push(format!("clients[{index}].retry"));
        }
    }
    let setting = |path: String, about: String, choices, is_listed: bool| Setting {
        choices,
        is_secondary: !is_listed || secondary.iter().any(|start| path.starts_with(start)),
        steps: path_steps(&path),
        path,
        about,
    };
    let mut all: Vec<Setting> =
        fields.into_iter().map(|field| setting(field.path, field.about, field.choices, true)).collect();
    let outline = field_paths::outline(&loaded.scenario);
    let means = outline.durations.iter().map(|(path, _)| format!("{path}.{MEAN}"));
    all.extend(means.chain(outline.unlisted).map(|path| setting(path, String::new(), Vec::new(), false)));
    Ok(all)
}

fn matching<'a>(all: &'a [Setting], name: &str) -> Vec<&'a Setting> {
    let steps = path_steps(name);
    let mut found: Vec<&Setting> =
        all.iter().filter(|own| own.fits(&steps, str::eq_ignore_ascii_case)).collect();
    if found.is_empty() {
        found = all.iter().filter(|setting| setting.has_alias(name)).collect();
    }
    let mut prefer = |is_better: &dyn Fn(&Setting) -> bool| {
        if found.iter().any(|setting| is_better(setting)) {
            found.retain(|setting| is_better(setting));
        }
    };
    if name.contains(char::is_uppercase) {
        prefer(&|setting| setting.fits(&steps, |a, b| a == b));
    }
    prefer(&|setting| !setting.is_secondary);
    found
}

/// Returns the settings that an unknown name may mean: by a choice that only they have, by their spelling, or else by their
/// description.
fn related<'a>(all: &'a [Setting], name: &str, value: &str) -> Vec<&'a Setting> {
    let name = name.to_lowercase();
    let primary = || all.iter().filter(|setting| !setting.is_secondary);
    let is_chosen = |setting: &&Setting| {
        let is_own = |name: &str| setting.choices.iter().any(|choice| letters(choice) == letters(name));
        is_own(value) || CHOICES.meanings_of(value).any(is_own)
    };
    if let [only] = primary().filter(is_chosen).collect::<Vec<_>>()[..]
        && value.parse::<bool>().is_err()
    {
        return vec![only];
    }
    let words: Vec<&str> = name.split(['.', '_', '-']).filter(|word| word.len() > 2).collect();
    let near = nearest(&name, primary().filter_map(|setting| setting.steps.last()).map(String::as_str));
    let score = |setting: &Setting| {
        let hits = |text: &str| words.iter().filter(|word| text.to_lowercase().contains(**word)).count();
        let is_near = setting.steps.last().map(String::as_str) == near;
        (is_near, hits(&setting.path), hits(&setting.path) == 0 && hits(&setting.about) > 0)
    };
    let best = primary().map(score).max().filter(|best| *best != (false, 0, false));
    let mut found: Vec<&Setting> = primary().filter(|setting| Some(score(setting)) == best).collect();
    found.sort_by_key(|setting| !setting.path.starts_with("model."));
    found
}

/// Returns the setting that has a field only with another choice, and that choice.
fn in_other_choice(all: &[Setting], name: &str) -> Option<(String, String)> {
    field_paths::of_any("").iter().find_map(|field| {
        let (setting, choice) = field.path.strip_suffix(name)?.strip_suffix('.')?.rsplit_once('.')?;
        let is_choice = choice.starts_with(char::is_uppercase) && setting != "model";
        (is_choice && all.iter().any(|own| own.path == setting && !own.is_secondary))
            .then(|| (setting.into(), choice.into()))
    })
}

/// Returns a name of one or two fields that fits only `setting`.
fn shortest_name(all: &[Setting], setting: &Setting) -> Option<String> {
    let (above, last) = setting.path.rsplit_once('.')?;
    let mut names: Vec<String> = above.rsplit('.').map(|step| format!("{step}.{last}")).collect();
    names.sort_by_key(|name| (name.contains('['), name.starts_with(char::is_uppercase)));
    let is_own = |name: &String| matches!(matching(all, name)[..], [only] if only.path == setting.path);
    // A name that begins like a path may be the path of another setting.
    names.retain(|name| !name.starts_with("model.") && *name != setting.path);
    [last.to_string()].into_iter().chain(names).filter(|name| Word::of(name).is_none()).find(is_own)
}

impl Setting {
    fn fits(&self, name: &[String], is_equal: fn(&str, &str) -> bool) -> bool {
        // A field with its indexes is one part. A name may leave out the indexes, except in its last part.
        let is_index = |_: &String, step: &String| step.starts_with('[');
        let begins = |own: &[String], part: &[String]| {
            own.len() >= part.len() && own.iter().zip(part).all(|(a, b)| is_equal(a, b))
        };
        let mut own = self.steps.chunk_by(is_index).rev();
        let mut parts = name.chunk_by(is_index).rev();
        own.next().zip(parts.next()).is_some_and(|(own, last)| own.len() == last.len() && begins(own, last))
            && parts.all(|part| own.any(|own| begins(own, part)))
    }

    fn has_alias(&self, name: &str) -> bool {
        self.path.rsplit_once('.').is_some_and(|(above, _)| standard(&format!("{above}.{name}")) == self.path)
    }
}
