//! Separates a file's captions and puzzle from its scenario, and validates them against that scenario.

use sim_core::Describe as _;
use sim_core::types::number::counted;

use crate::format::error::ScenarioError;
use crate::format::schema::teaching::{Caption, Puzzle, Teaching};
use crate::format::schema::version::{self, FIRST_VERSION, VERSION};
use crate::format::schema::{CheckSpec, FILE_SHAPE, Scenario};
use crate::format::validated::erased;
use crate::format::{presets, short_forms};
use crate::syntax::old_percentages::with_percent_signs;
use crate::syntax::{Diagnostic, Document, Kind};

/// Loads the file's scenario with some overrides.
type Load<'a> = &'a dyn Fn(&[String]) -> Result<Scenario, ScenarioError>;

/// Parses a scenario file without its captions and puzzle, applies the other fields' overrides, and expands
/// the short forms.
pub fn scenario_document(name: &str, text: &str, overrides: &[String]) -> Result<Document, Box<Diagnostic>> {
    let own: Vec<String> = overrides.iter().filter(|line| teaching_field(line).is_none()).cloned().collect();
    let mut document = short_forms::parse(text, name)?;
    short_forms::expand(&mut document, &own)?;
    document.reject_unknown_fields(&|| short_forms::keys(document.root()))?;
    Ok(document.with_fields_of(Scenario::SHAPE))
}

/// Like `scenario_document`, with the named plans of faults and the defaults of an old version written out. Returns the
/// note of that migration too.
pub(super) fn expanded_document(
    name: &str,
    text: &str,
    overrides: &[String],
) -> Result<(Document, Option<String>), Box<Diagnostic>> {
    let is_old = version_of(name, text, overrides)? < VERSION;
    let current = |text: &str| if is_old { with_percent_signs(text) } else { text.to_string() };
    let set: Vec<String> = overrides.iter().map(|line| current(&presets::expanded(line))).collect();
    let mut document = scenario_document(name, &current(text), &set)?.expand("faults", presets::lines)?;
    let note = if is_old { version::migrate(&mut document, true)? } else { None };
    Ok((document, note))
}

/// Returns the note about the old defaults of a valid file, if it has any.
pub(super) fn migration_note(name: &str, text: &str, overrides: &[String]) -> Option<String> {
    version_of(name, text, overrides).ok().filter(|version| *version < VERSION)?;
    let note = expanded_document(name, text, overrides).ok()?.1?;
    let is_stated = Teaching::of(name, text, overrides).ok()?.version.is_some();
    Some(if is_stated {
        note
    } else {
        format!("a puzzle without `version: {VERSION}` has version 1; {note}")
    })
}

/// Returns the version of a file's defaults.
pub(super) fn version_of(name: &str, text: &str, overrides: &[String]) -> Result<u32, Box<Diagnostic>> {
    let Some(document) = teaching_document(name, text, overrides)? else { return Ok(VERSION) };
    let has_puzzle = document.root().stated("puzzle").is_some();
    let stated = document.field("version").map(|field| field.read::<Option<u32>>()).transpose()?.flatten();
    let version = stated.unwrap_or(if has_puzzle { FIRST_VERSION } else { VERSION });
    version::check(version).map_err(|problem| document.error_at("version", &problem, &[]))?;
    Ok(version)
}

/// Returns the RON file `text` with this version, unless it states one.
pub(crate) fn with_version(text: &str, version: u32) -> String {
    let Ok(document) = Document::parse(text, "", FILE_SHAPE, &[]) else { return text.into() };
    match &document.root().kind {
        Kind::Record(_, fields)
            if let (Some((first, _)), None) = (fields.first(), document.field("version")) =>
        {
            let (before, after) = text.split_at(first.span.start);
            format!("{before}version: {version},\n    {after}")
        }
        _ => text.into(),
    }
}

/// Returns `captions` or `puzzle` if an override sets that field or a part of it.
pub(crate) fn teaching_field(line: &str) -> Option<&'static str> {
    let first = line.split(['.', '[', '+', '=']).next()?;
    Some(Teaching::SHAPE.member(first.trim())?.name)
}

/// Parses only the captions and the puzzle of a file. Returns `None`, without parsing, if it certainly has neither.
fn teaching_document(
    name: &str,
    text: &str,
    overrides: &[String],
) -> Result<Option<Document>, Box<Diagnostic>> {
    let own: Vec<String> = overrides.iter().filter(|line| teaching_field(line).is_some()).cloned().collect();
    if own.is_empty() && !Teaching::SHAPE.members().iter().any(|field| text.contains(field.name)) {
        return Ok(None);
    }
    Ok(Some(Document::parse(text, name, FILE_SHAPE, &own)?.with_fields_of(Teaching::SHAPE)))
}

impl Teaching {
    /// Reads the captions and the puzzle of a scenario file, with those of `overrides` that concern them.
    pub(crate) fn of(name: &str, text: &str, overrides: &[String]) -> Result<Teaching, Box<Diagnostic>> {
        teaching_document(name, text, overrides)?.map_or_else(|| Ok(Teaching::default()), |own| own.read())
    }
}

/// Returns the serialized scenario `serialized` with the captions and the puzzle of the file `text`.
pub(super) fn with_teaching_of(serialized: String, text: &str) -> String {
    let Ok(Some(document)) = teaching_document("", text, &[]) else { return serialized };
    let Some(open) = serialized.trim_end().strip_suffix(')') else { return serialized };
    let mut whole = open.to_string();
    for field in Teaching::SHAPE.members().iter() {
        if let Some(node) = document.root().field(field.name) {
            whole.push_str(&format!("    {}: {},\n", field.name, &text[node.span.start..node.span.end]));
        }
    }
    whole + ")"
}

/// Returns the file `text`, whose puzzle is `puzzle`, with its version, and without solutions and the prediction's answer.
pub(crate) fn handout(text: &str, mut puzzle: Puzzle) -> Option<String> {
    puzzle.solution = None;
    if let Some(prediction) = &mut puzzle.prediction {
        (prediction.answer, prediction.explanation) = (None, String::new());
    }
    if let Some(variants) = &mut puzzle.variants {
        variants.remove_solution();
    }
    let span = teaching_document("", text, &[]).ok()??.root().field("puzzle")?.span;
    let style = ron::ser::PrettyConfig::new().new_line("\n    ").compact_arrays(true);
    let puzzle = ron::ser::to_string_pretty(erased(&puzzle), style).ok()?;
    let handout = [&text[..span.start], &puzzle, &text[span.end..]].concat();
    Some(with_version(&handout, version_of("", text, &[]).ok()?))
}

/// Validates a file's captions and puzzle. They describe the scenario as written, so other overrides do not matter.
pub(super) fn validate(
    name: &str,
    text: &str,
    overrides: &[String],
    load: Load<'_>,
) -> Result<(), ScenarioError> {
    let Some(document) = teaching_document(name, text, overrides)? else { return Ok(()) };
    let Teaching { captions, puzzle, .. } = document.read()?;
    if captions.is_empty() && puzzle.is_none() {
        return Ok(());
    }
    let written = load(&[])?;
    let sets_captions = overrides.iter().any(|line| teaching_field(line) == Some("captions"));
    let captioned = if sets_captions { load(overrides)? } else { written.clone() };
    validate_captions(&document, &captions, &captioned)?;
    if let Some(puzzle) = &puzzle {
        validate_rules(&document, puzzle, &written)?;
        validate_homework(&document, puzzle, load)?;
        let hash = written.hash();
        for (index, setting) in puzzle.settings.iter().enumerate() {
            validate_setting(&document, puzzle, index, load)?;
            let is_written =
                |choice: &String| load(&[setting.line(choice)]).is_ok_and(|own| own.hash() == hash);
            if !setting.choices.iter().any(is_written) {
                let message =
                    format!("the choices lack the scenario's own value of `{}`; add it", setting.path);
                return Err(document
                    .error_at(&format!("puzzle.settings[{index}].choices"), &message, &[])
                    .into());
            }
        }
    }
    Ok(())
}

/// Loads only the first variant, because every move in the player comes here. `squall grade --variants` loads all.
fn validate_homework(document: &Document, puzzle: &Puzzle, load: Load<'_>) -> Result<(), ScenarioError> {
    puzzle.prediction.iter().try_for_each(|prediction| prediction.validate(document))?;
    let Some(variants) = &puzzle.variants else { return Ok(()) };
    variants.validate(document)?;
    let overrides = variants.overrides(0);
    let Err(ScenarioError::Invalid(cause)) = load(&overrides) else { return Ok(()) };
    let index = overrides.iter().position(|line| *line == cause.text).map(|index| format!("[{index}]"));
    let at = document.error_at(&format!("puzzle.variants.set{}", index.unwrap_or_default()), "", &[]);
    let Diagnostic { message, expected, help, .. } = *cause;
    Err(Box::new(Diagnostic { message, expected, help, ..*at }).into())
}

fn validate_captions(
    document: &Document,
    captions: &[Caption],
    scenario: &Scenario,
) -> Result<(), Box<Diagnostic>> {
    let end = scenario.run.schedule().end_at;
    for (index, Caption { at, text }) in captions.iter().enumerate() {
        let wrong =
            |field, message: &str| document.error_at(&format!("captions[{index}].{field}"), message, &[]);
        if *at > end {
            return Err(wrong("at", &format!("the run ends at {end}, before this caption")));
        }
        if text.trim().is_empty() {
            return Err(wrong("text", "a caption needs a text"));
        }
    }
    Ok(())
}

fn validate_rules(document: &Document, puzzle: &Puzzle, scenario: &Scenario) -> Result<(), Box<Diagnostic>> {
    let wrong = |path: &str, message: &str| Err(document.error_at(path, message, &[]));
    if puzzle.goal.trim().is_empty() {
        return wrong("puzzle.goal", "a puzzle needs a goal");
    }
    if puzzle.moves.is_empty() && puzzle.settings.is_empty() {
        return wrong("puzzle", "the solver can change nothing; add `moves` or `settings`");
    }
    if puzzle.max_moves == Some(0) {
        return wrong("puzzle.max_moves", "at least 1, or omit it for no limit");
    }
    if puzzle.solved.is_empty() {
        return wrong("puzzle.solved", "name at least one verdict, as in `[Fails(\"linearizable\")]`");
    }
    let (subgoals, verdicts) = (puzzle.subgoals.len(), puzzle.solved.len());
    if subgoals != 0 && subgoals != verdicts {
        let message = format!(
            "expected {}, one for each verdict of `solved`, found {subgoals}",
            counted(verdicts as u64, "subgoal")
        );
        return wrong("puzzle.subgoals", &message);
    }
    let names: Vec<String> = scenario.checks.iter().map(CheckSpec::name).collect();
    for (index, required) in puzzle.solved.iter().enumerate() {
        let (path, name) = (format!("puzzle.solved[{index}]"), required.check());
        if scenario.demonstrates.iter().any(|check| check.name() == name) {
            return wrong(&path, &format!("a changed run skips the check \"{name}\"; move it to `checks`"));
        }
        if !names.iter().any(|known| known == name) {
            let advice = match names.as_slice() {
                [] => "add it to `checks`".to_string(),
                _ => format!("use one of {}, or add it to `checks`", names.join(", ")),
            };
            let message = format!("this scenario has no check \"{name}\"; {advice}");
            return Err(document.error_at(&path, &message, &names));
        }
        if puzzle.solved[..index].iter().any(|earlier| earlier.check() == name) {
            return wrong(&path, &format!("the check \"{name}\" is named twice"));
        }
    }
    Ok(())
}

/// Checks that each choice gives a valid scenario, alone or with one choice of another setting: R = 5 may need N = 5.
fn validate_setting(
    document: &Document,
    puzzle: &Puzzle,
    index: usize,
    load: Load<'_>,
) -> Result<(), ScenarioError> {
    let setting = &puzzle.settings[index];
    let wrong = |field: &str, message: &str| {
        document.error_at(&format!("puzzle.settings[{index}].{field}"), message, &[])
    };
    if setting.path.contains(['=', '+']) || teaching_field(&setting.path).is_some() {
        return Err(
            wrong("path", "expected the path of a field of the scenario, such as `cluster.nodes`").into()
        );
    }
    if puzzle.settings[..index].iter().any(|earlier| earlier.path == setting.path) {
        return Err(wrong("path", "an earlier setting has this path").into());
    }
    if setting.choices.is_empty() {
        return Err(wrong("choices", "a setting needs at least one choice").into());
    }
    let (labels, choices) = (setting.labels.len(), setting.choices.len());
    if labels != 0 && labels != choices {
        return Err(wrong(
            "labels",
            &format!("expected {choices} labels, one for each choice, found {labels}"),
        )
        .into());
    }
    let others = puzzle.settings.iter().filter(|other| other.path != setting.path);
    let others: Vec<String> =
        others.flat_map(|other| other.choices.iter().map(|own| other.line(own))).collect();
    for (place, choice) in setting.choices.iter().enumerate() {
        let line = setting.line(choice);
        let Err(error) = load(std::slice::from_ref(&line)) else { continue };
        if others.iter().any(|other| load(&[other.clone(), line.clone()]).is_ok()) {
            continue;
        }
        let ScenarioError::Invalid(cause) = error else { return Err(error) };
        let is_in_path = cause.text == line && cause.column <= setting.path.chars().count();
        let at = if is_in_path { wrong("path", "") } else { wrong(&format!("choices[{place}]"), "") };
        let Diagnostic { message, expected, help, .. } = *cause;
        return Err(Box::new(Diagnostic { message, expected, help, ..*at }).into());
    }
    Ok(())
}
