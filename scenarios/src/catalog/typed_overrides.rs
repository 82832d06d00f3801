//! Turns the overrides that a user types into overrides with full paths: common settings, short names and faults.

use sim_core::faults::PlannedFault;
use sim_core::{Describe as _, Routing, SimDuration};

use super::short_names;
use crate::format::error::ScenarioError;
use crate::format::schema::{CheckSpec, Scenario};
use crate::format::short_forms::common::{self, Change};
use crate::format::short_forms::other_names;
use crate::format::short_forms::{self, FaultLines, Part, Reading, Word};
use crate::format::validated::ValidScenario;
use crate::syntax::write::on_one_line;
use crate::syntax::{Document, Node, ParseError, SourceSpan, Step, letters, path_steps, path_text};
use sim_core::types::describe::Shape;

/// The name that adds a fault, and whose parts change the last one: `fault.for=4s`.
pub const FAULT: &str = "fault";

/// The parts of a fault's line, each with the field that it sets, if it has one.
const PARTS: [(&str, Option<&str>); 5] = [
    ("at", Some("when.At")),
    ("every", Some("when.Every.gap")),
    ("for", Some("duration")),
    ("whom", None),
    ("amount", None),
];

/// Overrides with full paths.
#[derive(Default)]
pub struct Expanded {
    pub overrides: Vec<String>,
    pub(crate) readings: Vec<Reading>,
}

/// A scenario with the overrides so far.
struct Expansion {
    expanded: Expanded,
    /// The scenario with all overrides but the pending ones.
    valid: ValidScenario,
    /// Some overrides are valid only together with later ones.
    pending: Vec<String>,
    /// The tree before the expansion of its `load`, with all overrides.
    document: Document,
    /// The line of the last fault, if an override has typed it.
    last_fault: Option<String>,
}

/// Replaces the words in overrides of `scenario`, and adds the overrides that follow from them. Leaves errors in values
/// for the caller to find.
pub fn expand(scenario: ValidScenario, overrides: &[String]) -> Result<Expanded, ScenarioError> {
    let mut document = short_forms::parse(&scenario.text, &scenario.name)?;
    let stated_load =
        document.root().field(Word::Load.name()).and_then(Node::scalar).map(|load| format!("load={load}"));
    short_forms::add_implied(&mut document)?;
    scenario.overrides.iter().for_each(|line| short_forms::apply_early(&mut document, line));
    let mut before = document.clone();
    let mut expansion = Expansion {
        expanded: Expanded::default(),
        valid: scenario,
        pending: Vec::new(),
        document,
        last_fault: None,
    };
    let sets = |word: Word| overrides.iter().any(|line| name_of(line) == word.name());
    // The load that a file states stays, among however many clients.
    let kept_load = stated_load.filter(|_| sets(Word::Clients) && !sets(Word::Load));
    if let Some(duration) = longer_run(&expansion.valid.scenario, overrides) {
        let line = format!("run.duration={duration}");
        expansion.read(Reading::Follower(line.clone()));
        expansion.push(line);
    }
    let mut lines: Vec<&String> = kept_load.iter().chain(overrides).collect();
    let adds_fault = overrides.iter().any(|line| name_of(line) == FAULT);
    // `load` depends on the number of clients, an added fault outlasts a new list, and a part needs its fault.
    lines.sort_by_key(|line| match line.split_once('=').map(|(name, value)| (name.trim(), value.trim())) {
        Some(("clients", value)) if value.parse::<u32>().is_ok() => 0,
        Some(("faults", _)) if adds_fault => 0,
        Some(("fault.whom" | "fault.amount", _)) => 3,
        Some((name, _)) if name.strip_prefix(FAULT).is_some_and(|rest| rest.starts_with('.')) => 2,
        _ => 1,
    });
    lines.into_iter().try_for_each(|line| expansion.add(line))?;
    // Full paths that give a valid scenario mean only what they say, so nothing follows them.
    if expansion.pending.is_empty() {
        let is_full = |line: &&String| overrides.contains(line) && expansion.is_unread(line);
        expansion
            .expanded
            .overrides
            .iter()
            .filter(is_full)
            .for_each(|line| short_forms::apply_early(&mut before, line));
    }
    Ok(expansion.with_followers(before.root()))
}

/// Returns a longer duration, if the faults of `overrides` would outlast the run and they state none.
#[must_use]
pub fn longer_run(scenario: &Scenario, overrides: &[String]) -> Option<SimDuration> {
    let named = |name: &'static str| {
        overrides.iter().filter(move |line| name_of(line) == name).map(|line| value_of(line))
    };
    if named(Word::Duration.name()).chain(named("run.duration")).next().is_some() {
        return None;
    }
    let appended = overrides.iter().filter_map(|line| line.strip_prefix("faults+="));
    let mut lines: Vec<String> =
        appended.filter(|line| short_forms::is_line(line)).chain(named(FAULT)).map(String::from).collect();
    for (name, part) in [("fault.at", "at"), ("fault.every", "every"), ("fault.for", "for")] {
        let Some(value) = named(name).max_by_key(|value| value.parse::<SimDuration>().ok()) else { continue };
        let last = lines.pop().or_else(|| FaultLines::of(scenario).line(scenario.faults.last()?))?;
        lines.push(short_forms::with_time(&last, part, value));
    }
    let needed = short_forms::duration_for(lines.iter().map(String::as_str), scenario.run.duration);
    (needed > scenario.run.duration).then_some(needed)
}

fn name_of(line: &str) -> &str {
    line.split_once('=').map_or("", |(path, _)| path.trim_end_matches('+').trim())
}

fn value_of(line: &str) -> &str {
    line.split_once('=').map_or("", |(_, value)| value.trim())
}

impl Expansion {
    fn add(&mut self, line: &str) -> Result<(), ScenarioError> {
        let (name, value) = (name_of(line), value_of(line));
        let is_listed = |check: &CheckSpec| letters(&check.name()) == letters(value);
        if line.starts_with("checks+=") && self.valid.scenario.checks.iter().any(is_listed) {
            return Ok(());
        }
        if name == FAULT {
            self.add_fault(value);
            return Ok(());
        }
        if let Some((service, typed)) = name.rsplit_once('.').filter(|(service, _)| self.has_service(service))
            && let Some(field) = other_names::of_service(typed).filter(|field| *field != typed)
            && self.tried(line).is_err()
        {
            return self.add(&format!("{service}.{field}={value}"));
        }
        if let Some(service) = name.strip_suffix(".errors").filter(|service| self.has_service(service)) {
            let own = self
                .path_of(&format!("{service}.Fail={value}"))
                .ok()
                .flatten()
                .filter(|path| path.ends_with(".Fail"));
            match own {
                Some(path) => self.add_path(line, path),
                None => self.push(format!("{service}.steps+=Fail({value:?})")),
            }
            return Ok(());
        }
        if let Some(part) = name.strip_prefix(FAULT).and_then(|rest| rest.strip_prefix('.')) {
            return self.add_part(line, part, value);
        }
        // With a capital, as in `web.Timeout`, a name is first that of a policy.
        let word = Word::of(name).map(|(_, word)| word);
        if word.is_some_and(|word| word.is_common() && name.ends_with(word.name()))
            && self.add_word(name, line)?
        {
            return Ok(());
        }
        let model = self.valid.scenario.model.name();
        let own = short_forms::homes(model).next().map_or(Shape::NOTHING, |(_, shape)| shape);
        if self.add_own_field(own, line) {
            return Ok(());
        }
        let meaning = other_names::meaning(own, name, value).filter(|_| !line.contains("+="));
        if let Some(meaning) = &meaning
            && Word::of(&meaning.name).is_none()
        {
            let path = format!("model.{model}.{}", meaning.name);
            if let Some(line) = meaning.selection(self.document.root()).as_ref().map(Change::line) {
                self.read(Reading::Follower(line.clone()));
                self.push(line);
            }
            self.add_path(&format!("{name}={}", meaning.choice(value).unwrap_or(value)), path);
            return Ok(());
        }
        let other = meaning.map_or(name.into(), |meaning| meaning.name);
        let is_share = other == Word::ReadShare.name();
        match self.path_of(line) {
            Ok(None) if Word::of(&other).is_none() || self.tried(line).is_ok() => self.push(line.into()),
            Ok(Some(path)) if !is_share => self.add_path(line, path),
            _ if self.add_word(&other, line)? => {}
            Ok(_) => self.push(line.into()),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Adds a field of the model whose value is short for another. Returns false for any other line.
    fn add_own_field(&mut self, model: Shape, line: &str) -> bool {
        let (name, value) = (name_of(line), value_of(line));
        let path = format!("model.{}.{name}", self.valid.scenario.model.name());
        if let Some(range) = other_names::spread(model, name, value) {
            self.read(Reading::Word { name: name.into(), value: value.into(), paths: vec![path.clone()] });
            self.read(Reading::Follower(format!("{name}={range}")));
            self.push(format!("{path}={range}"));
            return true;
        }
        // The name of the present choice keeps its values.
        let present = self.document.root().field("model").and_then(|model| model.field(name));
        let kept = present.filter(|own| own.name().is_some_and(|own| letters(own) == letters(value)));
        let Some(kept) = kept.map(on_one_line).filter(|_| self.tried(&format!("{path}={value}")).is_err())
        else {
            return false;
        };
        self.add_path(&format!("{name}={kept}"), path);
        true
    }

    fn add_fault(&mut self, value: &str) {
        let faults = self.document.root().field("faults").map_or(&[][..], Node::items);
        let first = faults.iter().filter(|item| !item.as_text().is_some_and(short_forms::is_surge)).count();
        self.read(match short_forms::is_surge(value) {
            true => Reading::Surge(value.into()),
            false => Reading::FaultsFrom(first),
        });
        self.last_fault = Some(value.to_string()).filter(|line| short_forms::is_line(line));
        self.push(format!("faults+={value}"));
    }

    fn is_unread(&self, line: &str) -> bool {
        self.expanded.readings.iter().all(|reading| reading.name() != Some(name_of(line)))
    }

    fn has_service(&self, name: &str) -> bool {
        self.document.root().field("model").and_then(|model| model.field("services")?.field(name)).is_some()
    }

    fn read(&mut self, reading: Reading) {
        self.expanded.readings.push(reading);
    }

    fn push(&mut self, line: String) {
        self.push_all(vec![line]);
    }

    fn push_all(&mut self, lines: Vec<String>) {
        lines.iter().for_each(|line| short_forms::apply_early(&mut self.document, line));
        self.pending.extend_from_slice(&lines);
        self.expanded.overrides.extend(lines);
        if let Ok(changed) = self.valid.with(&self.pending) {
            self.valid = changed;
            self.pending.clear();
        }
    }

    fn tried(&self, line: &str) -> Result<ValidScenario, ScenarioError> {
        self.valid.with(&[&self.pending[..], &[line.to_string()]].concat())
    }

    /// Returns the path for which the name in an override stands, if that is a short name.
    fn path_of(&self, line: &str) -> Result<Option<String>, ScenarioError> {
        let Err(error) = self.tried(line) else { return Ok(None) };
        // The name may be of a setting that an earlier override fails to create.
        let first_error = |own| self.valid.with(&self.pending).err().filter(is_of_a_value).unwrap_or(own);
        short_names::path_of(&self.valid, line, &error).map_err(first_error)
    }

    fn add_path(&mut self, line: &str, path: String) {
        let name = name_of(line);
        self.push(format!("{path}{}", &line[line.find(name).unwrap_or(0) + name.len()..]));
        let is_rate = self.is_rate_of_each(&path);
        self.read(Reading::Name { name: name.into(), path });
        if is_rate {
            self.read(Reading::RateOfEach { name: name.into() });
        }
    }

    fn is_rate_of_each(&self, path: &str) -> bool {
        let clients = &self.valid.scenario.clients;
        let is_shared =
            clients.iter().any(|group| group.count > 1 && !matches!(group.routing, Routing::Node(_)));
        is_shared && path.starts_with("clients") && path.ends_with(".rate")
    }

    /// Adds the overrides for the common setting `word`, which the line's name stands for. Returns false if there are none.
    fn add_word(&mut self, word: &str, line: &str) -> Result<bool, ScenarioError> {
        let name = name_of(line);
        let Some((scope, word)) = Word::of(word).filter(|_| !line.contains("+=")) else { return Ok(false) };
        let Ok(value) = self.document.value_of(line) else { return Ok(false) };
        let found = common::changes(self.document.root(), scope, word, &value);
        let Some(changes) = found.map_err(|wrong| self.document.report(wrong))? else { return Ok(false) };
        let paths: Vec<String> = changes.iter().map(|change| path_text(&change.path)).collect();
        let model = self.valid.scenario.model.name();
        let own = format!("model.{model}.{name}");
        if short_forms::homes(model).take(1).any(|(_, shape)| shape.member(name).is_some())
            && !paths.contains(&own)
        {
            self.read(Reading::Namesake { name: name.into(), path: own });
        }
        self.read(match &changes[..] {
            [only] if only.value.same_value(&value) => {
                Reading::Name { name: name.into(), path: paths[0].clone() }
            }
            _ => Reading::Word { name: name.into(), value: value_of(line).into(), paths },
        });
        self.push_all(changes.iter().map(Change::line).collect());
        Ok(true)
    }

    /// Changes a part of the last fault.
    fn add_part(&mut self, line: &str, part: &str, value: &str) -> Result<(), ScenarioError> {
        let faults = self.document.root().field("faults").map_or(&[][..], Node::items);
        let (name, last) = (name_of(line), faults.len().checked_sub(1));
        let fault = faults.last().and_then(crate::syntax::read_node);
        let surge = faults
            .last()
            .and_then(Node::as_text)
            .filter(|line| short_forms::is_surge(line))
            .map(String::from);
        let mut refuse = |problem: ParseError| -> ScenarioError {
            self.document.refuse(line, |span| problem.at(SourceSpan { end: name.len(), ..span })).into()
        };
        let Some(last) = last else {
            return Err(refuse(ParseError::new(
                "this scenario has no fault to change; add one with --fault",
            )));
        };
        let lines = FaultLines::of(&self.valid.scenario);
        let own =
            || surge.clone().or_else(|| self.last_fault.clone()).or_else(|| lines.line(fault.as_ref()?));
        let changed = match part {
            "amount" if let Some(line) = &surge => Some(short_forms::with_factor(line, value)),
            "whom" => fault.as_ref().and_then(|fault| lines.with(fault, Part::Whom(value))),
            "amount" => fault.as_ref().and_then(|fault| lines.with(fault, Part::Amount(value))),
            "at" | "every" | "for" => own().map(|line| short_forms::with_time(&line, part, value)),
            _ => None,
        };
        let field = PARTS.iter().find(|(own, _)| *own == part).map_or(Some(part), |(_, field)| *field);
        let (path, value) = match (&changed, field) {
            (Some(changed), _) => (format!("faults[{last}]"), changed.as_str()),
            (None, None) => {
                return Err(refuse(ParseError::new("the last fault has no line, so set its fields")));
            }
            (None, Some(field))
                if PlannedFault::SHAPE.member(field.split('.').next().unwrap_or(field)).is_some() =>
            {
                (format!("faults[{last}].{field}"), value)
            }
            _ => return Err(self.unknown_part(line, part, &PARTS.map(|(own, _)| own))),
        };
        self.push(format!("{path}={value}"));
        self.read(Reading::Word { name: name.into(), value: value_of(line).into(), paths: vec![path] });
        self.last_fault = changed;
        Ok(())
    }

    fn unknown_part(&mut self, line: &str, part: &str, names: &[&str]) -> ScenarioError {
        let at = |span| SourceSpan { start: FAULT.len() + 1, end: name_of(line).len(), ..span };
        self.document
            .refuse(line, |span| ParseError::unknown("part of a fault", part, names).at(at(span)))
            .into()
    }

    fn with_followers(mut self, before: &Node) -> Expanded {
        let is_setting = |reading: &Reading| reading.name().is_some_and(|name| !name.starts_with(FAULT));
        if self.pending.is_empty() && !self.expanded.readings.iter().any(is_setting) {
            return self.expanded;
        }
        // A path may leave out the names of variants.
        let fields = |path: &str| -> Vec<String> {
            path_steps(&super::field_paths::standard(path))
                .into_iter()
                .filter(|step| !step.starts_with(char::is_uppercase))
                .collect()
        };
        let set: Vec<Vec<String>> =
            self.expanded.overrides.iter().map(|line| fields(name_of(line))).collect();
        let is_append = |index: usize| {
            self.expanded.overrides[index].split('=').next().is_some_and(|path| path.ends_with('+'))
        };
        let is_set = |path: &[Step]| {
            let wanted = fields(&path_text(path));
            set.iter().enumerate().any(|(index, own)| wanted.starts_with(own) && !is_append(index))
        };
        let lines: Vec<String> =
            common::followers(before, self.document.root(), &is_set).iter().map(Change::line).collect();
        self.expanded.readings.extend(lines.iter().cloned().map(Reading::Follower));
        self.expanded.overrides.extend(lines);
        self.expanded
    }
}

/// Returns whether an error is in an override's own value. One about the whole scenario may go with a later override.
fn is_of_a_value(error: &ScenarioError) -> bool {
    !matches!(error, ScenarioError::Invalid(error) if !error.is_local)
}

/// Returns the first name in a stored file's overrides that release 0.1.4 has read otherwise, and the reason to refuse it.
#[must_use]
pub fn first_reinterpreted(scenario: &ValidScenario, overrides: &[String]) -> Option<(String, String)> {
    let (mut old, mut names) = (scenario.clone(), Vec::new());
    for line in overrides {
        old = match old.with(std::slice::from_ref(line)) {
            Ok(changed) => changed,
            Err(error) => {
                let path = short_names::path_of(&old, line, &error).ok()??;
                names.push((name_of(line).to_string(), path.clone()));
                old.with(&[line.replacen(name_of(line), &path, 1)]).ok()?
            }
        };
    }
    let is_word = |(name, _): &&(String, String)| Word::of(name).is_some();
    let culprit = names.iter().find(is_word).or(names.first())?;
    let new = scenario.with(&expand(scenario.clone(), overrides).ok()?.overrides);
    (!new.is_ok_and(|new| new.hash == old.hash)).then(|| {
        let (name, path) = culprit;
        let reason = format!(
            "up to 0.1.4, `{name}` has set only {path}, and now it sets other fields; write that path to keep the meaning, or \
             give the line with --set"
        );
        (name.clone(), reason)
    })
}
