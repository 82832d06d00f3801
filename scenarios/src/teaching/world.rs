//! A scenario's text with the changes of a viewer, as the player sends it to an engine.

use serde::Deserialize;

use crate::format::arrivals::refuse_files;
use crate::format::capsule::Capsule;
use crate::format::error::ScenarioError;
use crate::format::ignored::refuse_new;
use crate::format::rewrite::{Notation, rewrite};
use crate::format::schema::FILE_SHAPE;
use crate::format::schema::teaching::Teaching;
use crate::format::schema::version::{self, VERSION};
use crate::format::validated::ValidScenario;
use crate::runner::probe::with_requests;
use crate::syntax::is_data;
use crate::teaching::refusal::Refusal;

/// Placeholder file name for a pasted capsule. The capsule contains the scenario's real name.
const PASTED: &str = "scenario.ron";

/// A run to perform: a scenario, modifications to it, and a seed.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct World {
    /// The scenario's name in results and messages. It is never opened as a file.
    pub name: String,
    /// The text of a scenario file or a capsule.
    pub text: String,
    /// The text before the viewer edited it. Its puzzle is the one to solve. Default: `text`.
    #[serde(default)]
    pub original: Option<String>,
    /// Setting overrides, each as `path=value`.
    #[serde(default)]
    pub set: Vec<String>,
    /// Faults to add, in scenario file syntax.
    #[serde(default)]
    pub faults: Vec<String>,
    /// Interventions to append to the scenario's `interventions`.
    #[serde(default)]
    pub changes: Vec<String>,
    /// Client requests to add, each as `TIME NODE [read|write]`.
    #[serde(default)]
    pub requests: Vec<String>,
    /// The seed as a decimal string, because JavaScript numbers have only 53 bits. Default: the scenario's seed.
    #[serde(default)]
    pub seed: Option<String>,
    /// The name that selects a variant of the scenario's puzzle. Default: the scenario as written.
    #[serde(default)]
    pub student: Option<String>,
    /// The chosen answer to the puzzle's question.
    #[serde(default)]
    pub prediction: Option<String>,
    /// The version of the link that the world is from. Default: the current one.
    #[serde(default)]
    pub version: Option<u32>,
    /// The world that the page or the link began with. It is stored data, so a setting without effect is dropped there,
    /// and refused in the rest. Default: none, so everything is new.
    #[serde(default)]
    pub opened: Option<Box<World>>,
}

impl World {
    /// Parses and validates the scenario with its modifications. Returns it with the seed to use. Reads no files.
    ///
    /// # Errors
    /// Describes the first invalid part.
    pub fn load(&self) -> Result<(ValidScenario, u64), Refusal> {
        let (loaded, seed) = self.load_stored()?;
        if !loaded.dropped.is_empty() || refuse_new(&loaded, None).is_err() {
            let stored = self.stored_part().and_then(|world| world.load_stored().ok());
            refuse_new(&loaded, stored.as_ref().map(|(stored, _)| stored))
                .map_err(|error| Refusal::of(&error.into(), &self.text))?;
        }
        Ok((loaded, seed))
    }

    /// Returns a scenario file that repeats this run. Without changes, that is the text itself, with its comments.
    ///
    /// # Errors
    /// Describes the first invalid part.
    pub fn to_file(&self, notation: Notation) -> Result<String, Refusal> {
        let (loaded, seed) = self.load()?;
        let is_as_written =
            loaded.overrides.is_empty() && seed == loaded.seed() && !Capsule::is_capsule(&self.text);
        let text = if is_as_written { self.text.clone() } else { loaded.text_with_seed(seed) };
        if Notation::of(&text, self.file_name()) == notation {
            return Ok(text);
        }
        rewrite(&text, self.file_name(), FILE_SHAPE, notation, None)
            .map_err(|why| Refusal::of(&why, &self.text))
    }

    /// Returns the name without an ending that would make YAML or JSON count as RON. A viewer may type any of them.
    fn file_name(&self) -> &str {
        if is_data(&self.text, "") { self.name.trim_end_matches(".ron") } else { &self.name }
    }

    /// Returns the world that was opened, or a capsule that the viewer has pasted since.
    fn stored_part(&self) -> Option<World> {
        let opened = self.opened.as_deref();
        if Capsule::is_capsule(&self.text) && opened.is_none_or(|opened| opened.text != self.text) {
            return Some(World { name: self.name.clone(), text: self.text.clone(), ..World::default() });
        }
        opened.cloned()
    }

    /// Like `load`, if all parts are stored data.
    fn load_stored(&self) -> Result<(ValidScenario, u64), Refusal> {
        let wrong = |why: ScenarioError| Refusal::of(&why, &self.text);
        let held = Capsule::is_capsule(&self.text).then(|| Capsule::parse(&self.text, PASTED));
        let held = held.transpose().map_err(wrong)?;
        let text = held.as_ref().map_or(&self.text, |capsule| &capsule.loaded.text);
        refuse_files(self.file_name(), text).map_err(wrong)?;
        self.version.map_or(Ok(()), version::check)?;
        let set = [self.variant(), self.set.clone()].concat();
        let loaded = self.with_moves(ValidScenario::stored(self.file_name(), text, &set).map_err(wrong)?)?;
        let seed = match &self.seed {
            Some(seed) => seed
                .trim()
                .parse()
                .map_err(|_| format!("the seed is a whole number from 0, found \"{seed}\""))?,
            None => held.map_or_else(|| loaded.seed(), |capsule| capsule.seed),
        };
        Ok((loaded, seed))
    }

    /// Adds the requests, faults and interventions to `loaded`.
    pub(super) fn with_moves(&self, mut loaded: ValidScenario) -> Result<ValidScenario, Refusal> {
        let wrong = |why: ScenarioError| Refusal::of(&why, &self.text);
        // Requests come first, because a fault or an intervention can name the client of one.
        if !self.requests.is_empty() {
            loaded = with_requests(&loaded, &self.requests)?;
        }
        let appended = |list: &str, count: usize, lines: &[String]| -> Vec<String> {
            lines.iter().enumerate().map(|(i, line)| format!("{list}[{}]={line}", count + i)).collect()
        };
        let mut lines = appended("faults", loaded.scenario.faults.len(), &self.faults);
        lines.extend(appended("changes", loaded.scenario.interventions.len(), &self.changes));
        if !lines.is_empty() {
            loaded = loaded.with_stored(&lines).map_err(wrong)?;
        }
        Ok(loaded)
    }

    pub(super) fn student(&self) -> Option<&str> {
        self.student.as_deref().filter(|name| !name.trim().is_empty())
    }

    /// Returns the override that keeps the defaults of an old link, if they matter. A capsule and a puzzle have their own.
    fn old_version(&self) -> Option<String> {
        let line = format!("version={}", self.version.filter(|version| *version < VERSION)?);
        Teaching::of(self.file_name(), &self.text, &[]).ok().filter(|own| own.puzzle.is_none())?;
        let hash = |first: &[String]| {
            ValidScenario::embedded(self.file_name(), &self.text, &[first, &self.set].concat())
                .ok()
                .map(|own| own.hash)
        };
        (hash(std::slice::from_ref(&line))? != hash(&[])?).then_some(line)
    }

    /// Returns the overrides that the viewer has not made: those of an old link, or of the student's variant. Loading the
    /// text reports its errors.
    fn variant(&self) -> Vec<String> {
        let overrides = |student| {
            let variants = Teaching::of(self.file_name(), &self.text, &[]).ok()?.puzzle?.variants?;
            Some(variants.overrides(variants.index_of(student)))
        };
        self.student().and_then(overrides).unwrap_or_else(|| self.old_version().into_iter().collect())
    }

    /// Returns the name of the list for each override of the loaded scenario, in order.
    pub(super) fn lists(&self) -> impl Iterator<Item = &'static str> {
        let variant = self.variant();
        let lists = [
            ("variant", &variant),
            ("set", &self.set),
            ("requests", &self.requests),
            ("faults", &self.faults),
            ("changes", &self.changes),
        ];
        lists.map(|(name, lines)| std::iter::repeat_n(name, lines.len())).into_iter().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::{Notation, ValidScenario, World};
    use crate::runner::{RunOptions, run};
    use crate::teaching::Link;

    const YAML: &str = "model: Solo # The smallest one.\nduration: 2s\nload: 10/s\n";

    fn world() -> World {
        World { name: "mine.yaml".into(), text: YAML.into(), ..World::default() }
    }

    #[test]
    fn a_saved_file_repeats_the_run_in_each_notation() {
        let world = World {
            seed: Some("7".into()),
            set: vec!["run.duration=3s".into()],
            faults: vec![r#"(when: At("1s"), target: Nodes(["n0"]), fault: Pause)"#.into()],
            requests: vec!["500ms n0".into()],
            ..world()
        };
        let fingerprint =
            |loaded: &ValidScenario, seed| run(loaded, seed, &RunOptions::default()).record.fingerprint;
        let (loaded, seed) = world.load().expect("a valid world");
        for notation in [Notation::Ron, Notation::Yaml, Notation::Json] {
            let text = world.to_file(notation).expect("a file");
            assert_eq!(Notation::of(&text, ""), notation);
            let saved = ValidScenario::parse("saved", &text, &[]).unwrap_or_else(|why| panic!("{why}"));
            assert_eq!(fingerprint(&saved, saved.seed()), fingerprint(&loaded, seed), "{text}");
        }
    }

    #[test]
    fn a_file_without_changes_keeps_its_comments() {
        assert_eq!(world().to_file(Notation::Yaml).expect("a file"), YAML);
    }

    #[test]
    fn a_link_may_have_yaml_in_place_of_a_library_scenario() {
        let text: String = form_urlencoded::byte_serialize(YAML.as_bytes()).collect();
        let link = Link::parse(&format!("#scenario=solo/restart&version=2&text={text}")).expect("a link");
        assert_eq!(link.load(None, &[]).unwrap_or_else(|why| panic!("{why}")).name, "restart-edited");
    }
}
