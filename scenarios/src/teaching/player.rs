//! The keys that captions, changes and a puzzle add to the player's document.

use std::borrow::Cow;

use serde_json::{Map, Value, json};
use sim_core::__private::Record;

use crate::format::library;
use crate::format::schema::CheckSpec;
use crate::format::schema::teaching::{Caption, PuzzleSetting, Teaching};
use crate::format::teaching::teaching_field;
use crate::format::validated::ValidScenario;
use crate::runner::verdicts::CheckResult;
use crate::teaching::edits::{Edits, offered_choice, split_override};
use crate::teaching::header::PageHeader;
use crate::teaching::judge::Referee;
use crate::teaching::world::World;

/// Returns `header`, `captions`, `added`, `puzzle`, `sandbox` and `in_library` for a run of `loaded`. `world` is the
/// request that `loaded` came from, if a page sent one.
#[must_use]
pub fn for_player(
    loaded: &ValidScenario,
    world: Option<&World>,
    record: &Record,
    checks: &[CheckResult],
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
    let caption = |Caption { at, text }| json!({ "at": at.0, "text": text });
    let added = added(loaded, world, edits.as_ref(), referee.as_ref());
    Map::from_iter([
        ("header".into(), json!(PageHeader::of(loaded))),
        ("captions".into(), captions.into_iter().flatten().map(caption).collect()),
        ("added".into(), added),
        ("sandbox".into(), sandbox),
        ("is_external".into(), loaded.scenario.model.external().is_some().into()),
        (
            "puzzle".into(),
            referee.map_or(Value::Null, |referee| puzzle(&referee, loaded, record.seed, checks)),
        ),
        // A link to any other scenario must hold its text.
        ("in_library".into(), (library::text(&loaded.name) == Some(loaded.text.as_str())).into()),
    ])
}

/// Returns the facts with which the page extends a run, and tells safety from service.
fn sandbox(loaded: &ValidScenario, written: &ValidScenario) -> Value {
    let scenario = &loaded.scenario;
    let safety = scenario.all_checks().filter(|check| check.holds_under_any_faults());
    json!({
        "is_endless": Teaching::of(&loaded.name, &loaded.text, &loaded.overrides).is_ok_and(|own| own.endless),
        "written_duration": written.scenario.run.duration.0,
        "has_stop": scenario.run.stop.is_some(),
        "model": scenario.model.name(),
        "safety_checks": safety.map(CheckSpec::name).collect::<Vec<_>>(),
    })
}

/// Returns whether `base` is `written` with a later end.
fn is_extended(base: &ValidScenario, written: &ValidScenario) -> bool {
    let (mut shortened, written) = (base.scenario.clone(), &written.scenario);
    shortened.run.duration = shortened.run.duration.min(written.run.duration);
    shortened.run.stop = shortened.run.stop.or_else(|| written.run.stop.clone());
    shortened.shows.clone_from(&written.shows);
    shortened == *written
}

/// Words each override, and names the list of a link that it belongs to.
fn added(
    loaded: &ValidScenario,
    world: Option<&World>,
    edits: Option<&Edits>,
    referee: Option<&Referee>,
) -> Value {
    let setting = |line: &str| match referee.and_then(|referee| offered_choice(&referee.puzzle, line)) {
        Some((setting, choice)) => format!("Set {} to {}", setting.label, setting.label_of(choice)),
        None => {
            let (path, value) = split_override(line);
            format!("Set {path} to {value}")
        }
    };
    let lists = world.into_iter().flat_map(World::lists).chain(std::iter::repeat("set"));
    let describe = |(index, (line, list)): (usize, (&String, &str))| match edits
        .and_then(|edits| edits.addition_of(index))
    {
        Some(own) => json!({ "list": list, "text": own.text, "at": own.at.map(|at| at.0) }),
        None => json!({ "list": list, "text": setting(line), "at": null }),
    };
    loaded.overrides.iter().zip(lists).enumerate().map(describe).collect()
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
    let is_added = |line| (base.faults.len()..faults).contains(&line) || line >= faults + base.changes.len();
    let injected = record.faults.iter().filter(|fault| is_added(fault.line)).map(|fault| fault.at.0);
    let first_change = additions.iter().filter_map(|addition| Some(addition.at?.0)).chain(injected).min();
    captions.retain(|caption| first_change.is_none_or(|at| caption.at.0 < at));
    Some(captions)
}

/// Returns the judgement with the puzzle's hint, moves and settings. The solution stays out.
fn puzzle(referee: &Referee, loaded: &ValidScenario, seed: u64, checks: &[CheckResult]) -> Value {
    let setting = |setting: &PuzzleSetting| {
        let value = |choice: Option<usize>| choice.map(|choice| &setting.choices[choice]);
        let choice = |(index, value)| json!({ "label": setting.label_of(index), "value": value });
        json!({
            "label": setting.label,
            "path": setting.path,
            "choices": setting.choices.iter().enumerate().map(choice).collect::<Value>(),
            "value": value(referee.chosen(setting, &loaded.overrides)),
            "written": value(referee.written_choice(setting)),
        })
    };
    let mut document = json!(referee.judge(loaded, seed, checks));
    document["hint"] = json!(referee.puzzle.hint);
    document["moves"] = json!(referee.puzzle.moves);
    document["settings"] = referee.puzzle.settings.iter().map(setting).collect();
    document
}
