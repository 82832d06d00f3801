//! Computes the keys that captions, changes and a puzzle add to the player's document.

use std::borrow::Cow;

use serde_json::{Map, Value};
use sim_core::records::Record;

use crate::format::library;
use crate::format::schema::CheckSpec;
use crate::format::schema::teaching::{Caption, PuzzleSetting, Teaching};
use crate::format::teaching::teaching_field;
use crate::format::validated::ValidScenario;
use crate::runner::verdicts::CheckResult;
use crate::teaching::edits::{Edits, offered_choice, split_override};
use crate::teaching::extras::{Added, Choice, Extras, JudgedPuzzle, OfferedSetting, Sandbox, TimedCaption};
use crate::teaching::header::PageHeader;
use crate::teaching::judge::Referee;
use crate::teaching::outline::Outline;
use crate::teaching::world::World;

/// Returns the keys of `Extras` for a run of `loaded`. `world` is the request that `loaded` came from, if a page sent
/// one.
#[must_use]
pub fn for_player(
    loaded: &ValidScenario,
    world: Option<&World>,
    record: &Record,
    checks: &[CheckResult],
    metrics: &[(String, f64)],
) -> Map<String, Value> {
    let referee = |name, text| Referee::of(name, text).ok().flatten();
    let original = world.and_then(|world| referee("the puzzle's", world.original.as_deref()?));
    let referee = original.or_else(|| referee(&loaded.name, &loaded.text));
    let referee = referee.map(|referee| referee.for_page(loaded, world));
    let written = if loaded.overrides.is_empty() {
        Some(Cow::Borrowed(loaded))
    } else {
        ValidScenario::embedded(&loaded.name, &loaded.text, &[]).ok().map(Cow::Owned)
    };
    let edits = written.as_ref().map(|written| Edits::of(written, loaded));
    let sandbox = sandbox(loaded, written.as_deref().unwrap_or(loaded));
    let captions = written
        .zip(edits.as_ref())
        .and_then(|(written, edits)| true_captions(&written, loaded, edits, record));
    let caption = |Caption { at, text }| TimedCaption { at: at.0, text };
    let extras = Extras {
        header: PageHeader::of(loaded, metrics),
        captions: captions.into_iter().flatten().map(caption).collect(),
        added: added(loaded, world, edits.as_ref(), referee.as_ref()),
        sandbox,
        is_external: loaded.scenario.model.external().is_some(),
        puzzle: referee.as_ref().map(|referee| puzzle(referee, loaded, record.seed, checks)),
        in_library: library::text(&loaded.name) == Some(loaded.text.as_str()),
        outline: Outline::of(loaded),
    };
    let Ok(Value::Object(keys)) = serde_json::to_value(extras) else { unreachable!("a struct is an object") };
    keys
}

fn sandbox<'a>(loaded: &'a ValidScenario, written: &ValidScenario) -> Sandbox<'a> {
    let scenario = &loaded.scenario;
    let safety = scenario.all_checks().filter(|check| check.holds_under_any_faults());
    Sandbox {
        is_endless: Teaching::of(&loaded.name, &loaded.text, &loaded.overrides).is_ok_and(|own| own.endless),
        written_duration: written.scenario.run.duration.0,
        has_stop: scenario.run.stop.is_some(),
        model: scenario.model.name(),
        safety_checks: safety.map(CheckSpec::name).collect(),
    }
}

/// Returns whether `base` is `written` with a later end.
fn is_extended(base: &ValidScenario, written: &ValidScenario) -> bool {
    let (mut shortened, written) = (base.scenario.clone(), &written.scenario);
    shortened.run.duration = shortened.run.duration.min(written.run.duration);
    shortened.run.stop = shortened.run.stop.or_else(|| written.run.stop.clone());
    shortened.demonstrates.clone_from(&written.demonstrates);
    shortened == *written
}

/// Words each override, and names the list of a link that it belongs to.
fn added(
    loaded: &ValidScenario,
    world: Option<&World>,
    edits: Option<&Edits>,
    referee: Option<&Referee>,
) -> Vec<Added> {
    let setting = |line: &str| match referee.and_then(|referee| offered_choice(&referee.puzzle, line)) {
        Some((setting, choice)) => format!("Set {} to {}", setting.label, setting.label_of(choice)),
        None => {
            let (path, value) = split_override(line);
            format!("Set {path} to {value}")
        }
    };
    let lists = world.into_iter().flat_map(World::lists).chain(std::iter::repeat("set"));
    let additions = edits.into_iter().flat_map(Edits::addition_of_each).chain(std::iter::repeat(None));
    let mut added = Vec::new();
    for ((line, list), addition) in loaded.overrides.iter().zip(lists).zip(additions) {
        added.push(match addition {
            Some(own) => Added { list, text: own.text.clone(), at: own.at.map(|at| at.0), fault: own.fault },
            None => Added { list, text: setting(line), at: None, fault: None },
        });
    }
    added
}

/// Returns the captions, in order, of the part of the run that is as its author saw it.
fn true_captions(
    written: &ValidScenario,
    loaded: &ValidScenario,
    edits: &Edits,
    record: &Record,
) -> Option<Vec<Caption>> {
    let mut captions = Teaching::of(&loaded.name, &loaded.text, &loaded.overrides).ok()?.captions;
    captions.sort_by_key(|caption| caption.at);
    let Edits { settings, base, additions, .. } = edits;
    let base = base.as_ref()?;
    // An override's captions describe the run with the overrides.
    let are_own = settings.iter().any(|line| teaching_field(line) == Some("captions"));
    if !are_own && record.seed != written.seed() {
        return None;
    }
    if !are_own && base.hash != written.hash {
        let is_same_past = is_extended(base, written);
        captions.retain(|caption| is_same_past && caption.at < written.scenario.run.duration);
    }
    // Injections count the faults first and then the interventions.
    let (faults, base) = (loaded.scenario.faults.len(), &base.scenario);
    let is_added =
        |line| (base.faults.len()..faults).contains(&line) || line >= faults + base.interventions.len();
    let injected = record.faults.iter().filter(|fault| is_added(fault.line)).map(|fault| fault.at.0);
    let first_change = additions.iter().filter_map(|addition| Some(addition.at?.0)).chain(injected).min();
    captions.retain(|caption| first_change.is_none_or(|at| caption.at.0 < at));
    Some(captions)
}

fn puzzle<'a>(
    referee: &'a Referee,
    loaded: &ValidScenario,
    seed: u64,
    checks: &[CheckResult],
) -> JudgedPuzzle<'a> {
    let setting = |setting: &'a PuzzleSetting| {
        let value = |index: usize| setting.choices[index].as_str();
        let choice = |index| Choice { label: setting.label_of(index).to_string(), value: value(index) };
        OfferedSetting {
            label: &setting.label,
            path: &setting.path,
            choices: (0..setting.choices.len()).map(choice).collect(),
            value: referee.chosen(setting, &loaded.overrides).map(value),
            written: referee.written_choice(setting).map(value),
        }
    };
    JudgedPuzzle {
        judgement: referee.judge(loaded, seed, checks),
        hint: &referee.puzzle.hint,
        moves: referee.puzzle.moves.clone(),
        settings: referee.puzzle.settings.iter().map(setting).collect(),
    }
}
