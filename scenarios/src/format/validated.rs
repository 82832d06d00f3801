//! Parses and validates scenario text. A scenario that loads successfully can always be run.

use sim_core::Routing;
use sim_core::env::fingerprint::content_hash;

use crate::format::arrivals::{Arrivals, Layout, has_many_times, serialize_apart};
use crate::format::error::ScenarioError;
use crate::format::header_comment::{Header, story_of};
use crate::format::ignored::{self, Dropped};
use crate::format::library::{self, comment_of};
use crate::format::schema::{CheckSpec, Expect, LimitsSpec, Scenario};
use crate::format::short_forms::Reading;
use crate::format::teaching::{self, scenario_document, with_teaching_of};
use crate::format::warnings::{self, Warning};
use crate::format::{short_forms, world_config};
use crate::syntax::comment::marked;
use crate::syntax::{Diagnostic, Document, brief, is_data};

/// A parsed and validated scenario, ready to run.
#[derive(Clone, Debug)]
pub struct ValidScenario {
    /// The scenario's library name, or the path it was read from.
    pub name: String,
    /// The source text, without overrides. It is RON: a file in YAML or JSON is translated.
    pub text: String,
    /// The overrides, `path=value` each.
    pub overrides: Vec<String>,
    /// The scenario with overrides applied.
    pub scenario: Scenario,
    /// Hash of the scenario's contents. Ignores comments, whitespace and whether defaults are written out.
    pub hash: String,
    /// One-line notes for the user: how referenced files were interpreted, and which settings were dropped.
    pub notes: Vec<String>,
    /// True if overrides change the scenario's behavior without setting `expect`. A violation that the file expects is
    /// then optional.
    pub changed: bool,
    /// The capsule's seed, if the scenario was loaded from a capsule.
    pub seed: Option<u64>,
    /// The settings that are probably mistakes. Each is among the `notes`, and is a caveat of every run.
    pub warnings: Vec<Warning>,
    /// The settings that would have had no effect. Each is among the `notes`. `text` and `hash` still cover them.
    pub dropped: Vec<Dropped>,
    /// The file's own text, if `text` differs from it. Positions in errors refer to it.
    pub original: Option<String>,
    /// How `overrides` derive from those that the user has typed.
    pub readings: Vec<Reading>,
    /// Whether the scenario is from a capsule, and not from a link or a file that has a seed.
    pub is_capsule: bool,
    /// Whether the scenario is from a capsule that was saved with other programs.
    pub has_changed_programs: bool,
    /// The check that failed when the scenario's capsule was saved, unless it was meant to.
    pub saved_failure: Option<String>,
    /// Whether a pass without evidence is unknown. The runs of a search only look for failures.
    pub needs_evidence: bool,
}

impl ValidScenario {
    /// Returns the default seed: the capsule's, else the scenario's, else 1.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.seed.or(self.scenario.seed).unwrap_or(1)
    }

    /// Returns a scenario file in RON that repeats the run with `seed`, overrides included, with its story.
    #[must_use]
    pub fn text_with_seed(&self, seed: u64) -> String {
        let story = marked(&story_of(&comment_of(&self.text)), "//");
        story
            + &Scenario { seed: Some(seed), expect: self.expects(), ..self.scenario.clone() }.to_short_text()
    }

    /// Returns the path for which a name in the user's overrides stands.
    pub fn full_path<'a>(&'a self, name: &'a str) -> &'a str {
        self.readings.iter().find_map(|reading| reading.path_of(name)).unwrap_or(name)
    }

    /// Parses `text`, applies `overrides` and validates the result. `name` identifies the scenario in results and
    /// messages.
    ///
    /// # Errors
    /// Describes the syntax or validation error and its location. A setting that would have no effect is an error.
    pub fn parse(name: &str, text: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        let loaded = ValidScenario::stored(name, text, overrides)?;
        ignored::refuse_new(&loaded, None)?;
        Ok(loaded)
    }

    /// Like `parse`, for stored data. A setting that would have no effect is dropped, with a note.
    pub fn stored(name: &str, text: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        let arrivals = Arrivals::read_all(name, text)?;
        let loaded = ValidScenario::build(name, text, &arrivals, overrides)?;
        teaching::validate(name, text, overrides, &|set| Ok(read_any(name, text, &arrivals, set)?))?;
        Ok(loaded)
    }

    /// Like `stored`, for the `text` of a loaded scenario. Reads no files, and does not validate captions or a puzzle.
    pub fn embedded(name: &str, text: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        ValidScenario::build(name, text, &[], overrides)
    }

    /// Loads the scenario again with more overrides, which are new input.
    pub fn with(&self, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        self.with_stored(overrides)?.into_change_of(self)
    }

    /// Like `with`, for overrides from stored data.
    pub(crate) fn with_stored(&self, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        ValidScenario::embedded(&self.name, &self.text, &[&self.overrides, overrides].concat())
    }

    /// Refuses a setting without effect that `stored` did not have.
    pub(crate) fn into_change_of(self, stored: &ValidScenario) -> Result<ValidScenario, ScenarioError> {
        ignored::refuse_new(&self, Some(stored))?;
        Ok(self)
    }

    fn build(
        name: &str,
        text: &str,
        arrivals: &[Arrivals],
        overrides: &[String],
    ) -> Result<ValidScenario, ScenarioError> {
        let mut scenario = read_any(name, text, arrivals, overrides)?;
        ignored::replace_default_link(&mut scenario, overrides);
        let (hash, original) = (scenario.hash(), text);
        let states = |line: &String| line.trim_start().starts_with("expect");
        let written = (!overrides.is_empty()).then(|| read(name, text, arrivals, &[]).ok());
        let keeps_checks = !overrides.iter().any(|line| line.starts_with("checks="));
        let unpromised = written
            .iter()
            .flatten()
            .filter(|_| keeps_checks)
            .find_map(|written| unpromised_note(written, &scenario));
        let differs = written.is_some_and(|written| {
            written.is_none_or(|written| behaviour_hash(written) != behaviour_hash(scenario.clone()))
        });
        let changed = differs && !overrides.iter().any(states);
        let skipped = if differs { drop_demonstrated(&mut scenario) } else { None };
        let migrated = teaching::migration_note(name, text, overrides);
        let translated = is_data(text, name).then(|| short_forms::parse(text, name)).transpose()?;
        let text = &*translated.as_ref().map_or(text.into(), Document::to_ron);
        // Re-serialize only if arrival files must be inlined, since that loses formatting and most comments.
        let rewritten = |scenario: &Scenario| {
            marked(&comment_of(text), "//") + &with_teaching_of(scenario.to_text(), text)
        };
        let text = match arrivals {
            [] => text.to_string(),
            // Overrides of a short form must still apply to the text.
            _ if short_forms::are_in(text, &[]) => Arrivals::inlined(arrivals, name, text)?,
            _ if overrides.is_empty() => rewritten(&scenario),
            _ => rewritten(&read(name, text, arrivals, &[])?),
        };
        let end = scenario.run.duration;
        let understood = arrivals.iter().map(|arrivals| arrivals.note(end));
        let dropped = ignored::drop_all(&mut scenario);
        let warnings = warnings::of(&scenario);
        let doubts = dropped.iter().map(Dropped::note).chain(warnings.iter().map(Warning::to_string));
        Ok(ValidScenario {
            name: name.to_string(),
            original: (text != original).then(|| original.into()),
            text,
            overrides: overrides.to_vec(),
            hash,
            notes: understood.chain(migrated).chain(doubts).chain(skipped).chain(unpromised).collect(),
            scenario,
            changed,
            seed: None,
            warnings,
            dropped,
            readings: Vec::new(),
            is_capsule: false,
            has_changed_programs: false,
            saved_failure: None,
            needs_evidence: true,
        })
    }
}

impl ValidScenario {
    /// Wraps a generated scenario, which must already be valid. Leaves out the settings that have no effect.
    pub fn of(name: &str, mut scenario: Scenario) -> ValidScenario {
        ignored::tidy(&mut scenario);
        let (text, hash) = (scenario.to_short_text(), scenario.hash());
        ValidScenario {
            name: name.to_string(),
            text,
            hash,
            needs_evidence: true,
            ..ValidScenario::bare(scenario)
        }
    }

    /// Wraps the valid scenario of a capsule, as `stored` does with a text.
    pub(super) fn of_stored(name: &str, mut scenario: Scenario) -> ValidScenario {
        let (name, text, hash) = (name.to_string(), scenario.to_short_text(), scenario.hash());
        let dropped = ignored::drop_all(&mut scenario);
        let notes = dropped.iter().map(Dropped::note).collect();
        ValidScenario {
            name,
            text,
            hash,
            notes,
            dropped,
            needs_evidence: true,
            ..ValidScenario::bare(scenario)
        }
    }

    /// Returns the description for a report, followed by the model's caveat.
    #[must_use]
    pub fn about(&self) -> String {
        let about = self.scenario.description.trim();
        // A capsule's description is the title of its failure, and that of a healthy scenario promises no fault.
        let is_healthy = library::healthy(self.scenario.model.name()) == Some(&self.name);
        let is_outdated = self.changed && (self.is_capsule || is_healthy) && !about.is_empty();
        let about = &if is_outdated { format!("Without the changes: {about}") } else { about.into() };
        let with =
            |caveat| format!("{}. {caveat}", about.trim_end_matches('.')).trim_start_matches(". ").into();
        self.scenario.model.caveat().map_or_else(|| about.into(), with)
    }

    /// Wraps a valid scenario for an internal run, without computing a name, text or hash.
    pub fn bare(scenario: Scenario) -> ValidScenario {
        ValidScenario {
            name: String::new(),
            text: String::new(),
            overrides: Vec::new(),
            scenario,
            hash: String::new(),
            notes: Vec::new(),
            changed: false,
            seed: None,
            warnings: Vec::new(),
            dropped: Vec::new(),
            original: None,
            readings: Vec::new(),
            is_capsule: false,
            has_changed_programs: false,
            saved_failure: None,
            needs_evidence: false,
        }
    }

    /// Parses the file's header comment.
    #[must_use]
    pub fn opening(&self) -> Header {
        Header::of(&comment_of(&self.text))
    }
}

/// Hashes the settings that affect a run's behavior. Excludes the expectation and the metrics, and also the limits, which only
/// cut a run short.
fn behaviour_hash(mut scenario: Scenario) -> String {
    (scenario.run.limits, scenario.expect) = (LimitsSpec::default(), Expect::default());
    scenario.metrics.clear();
    scenario.hash()
}

/// Removes the `demonstrates` checks, which apply only to the unmodified scenario. Returns a note that lists them, if any.
fn drop_demonstrated(scenario: &mut Scenario) -> Option<String> {
    let names: Vec<String> = std::mem::take(&mut scenario.demonstrates).iter().map(CheckSpec::name).collect();
    (!names.is_empty()).then(|| {
        format!(
            "checks of the scenario as written are skipped, because its settings or faults changed: {}",
            names.join(", ")
        )
    })
}

/// Returns a note that lists the checks of progress in `written` which another model does not promise, if any.
fn unpromised_note(written: &Scenario, scenario: &Scenario) -> Option<String> {
    let skipped = written.checks.iter().filter(|check| !check.fits(&scenario.model));
    let (names, model) = (skipped.map(CheckSpec::name).collect::<Vec<_>>().join(", "), scenario.model.name());
    (!names.is_empty())
        .then(|| format!("checks are skipped, because {model} does not declare that progress: {names}"))
}

/// Reads a scenario with overrides, which may address fields that the text omits.
fn read_any(
    name: &str,
    text: &str,
    arrivals: &[Arrivals],
    overrides: &[String],
) -> Result<Scenario, Box<Diagnostic>> {
    read(name, text, arrivals, overrides)
        .or_else(|wrong| read_with_defaults(name, text, arrivals, overrides).ok_or(wrong))
}

fn read(
    name: &str,
    text: &str,
    arrivals: &[Arrivals],
    overrides: &[String],
) -> Result<Scenario, Box<Diagnostic>> {
    let (document, _) = teaching::expanded_document(name, text, overrides)?;
    let mut scenario = document.read::<Scenario>()?;
    if scenario.cluster.nodes == 0 && scenario.model.get().size().is_none() && replaces_model(overrides) {
        // The new model runs on the nodes that the file's own model derived.
        scenario.cluster.nodes = read(name, text, arrivals, &[]).map_or(0, |plain| plain.cluster.nodes);
    }
    let mut scenario = with_model_size(scenario);
    arrivals.iter().for_each(|arrivals| arrivals.insert_into(&mut scenario));
    fit_cluster(&mut scenario, name, text, overrides);
    if overrides.iter().any(|line| line.trim_start().starts_with("checks")) {
        // A check added by an override replaces the `demonstrates` check with the same name.
        let names: Vec<String> = scenario.checks.iter().map(CheckSpec::name).collect();
        scenario.demonstrates.retain(|check| !names.contains(&check.name()));
    }
    let model = scenario.model.clone();
    if !overrides.is_empty() && !scenario.checks.iter().all(|check| check.fits(&model)) {
        // The file's checks of progress are about the file's model.
        let written = read(name, text, arrivals, &[]).map(|plain| plain.checks).unwrap_or_default();
        scenario.checks.retain(|check| check.fits(&model) || !written.contains(check));
    }
    if !overrides.is_empty() && !scenario.demonstrates.is_empty() {
        // A change may take away what the skipped checks of the scenario as written need.
        let is_skipped =
            |wrong: &Diagnostic| wrong.path.starts_with("demonstrates") && !wrong.is_in_override();
        match valid(&document, scenario.clone()) {
            Err(wrong) if is_skipped(&wrong) => scenario.demonstrates.clear(),
            checked => return checked,
        }
    }
    valid(&document, scenario)
}

fn replaces_model(overrides: &[String]) -> bool {
    overrides.iter().any(|line| line.starts_with("model="))
        && !overrides.iter().any(|line| line.starts_with("cluster.nodes"))
}

/// Fills in the node count from the model if the scenario does not set it, and the first node of the routing `Local`.
pub(crate) fn with_model_size(mut scenario: Scenario) -> Scenario {
    if scenario.cluster.nodes == 0 {
        scenario.cluster.nodes = scenario.model.get().size().unwrap_or(0);
    }
    for group in scenario.clients.iter_mut().filter(|group| group.routing == Routing::Local) {
        let first = scenario
            .model
            .get()
            .capabilities()
            .clients
            .map_or(0, |rules| rules.first_local_node(&scenario.cluster.machines(), group));
        if first > 0 {
            group.routing = Routing::LocalFrom(first);
        }
    }
    scenario
}

/// Resizes the cluster when overrides change the number of nodes that a service graph needs. Applies only if the
/// cluster had exactly that number before and no override sets the node count. An oversized graph is left for
/// validation to reject.
fn fit_cluster(scenario: &mut Scenario, name: &str, text: &str, overrides: &[String]) {
    let nodes = |scenario: &Scenario| scenario.model.get().size().unwrap_or(scenario.cluster.nodes);
    let wanted = nodes(scenario);
    let says = |line: &String| line.starts_with("cluster.nodes") || line.starts_with("cluster=");
    let as_is = wanted == scenario.cluster.nodes || u64::from(wanted) > world_config::PEERS_MAX;
    if as_is || overrides.is_empty() || overrides.iter().any(says) {
        return;
    }
    let plain = scenario_document(name, text, &[]).and_then(|document| document.read::<Scenario>());
    if plain.map(with_model_size).is_ok_and(|plain| nodes(&plain) == plain.cluster.nodes) {
        scenario.cluster.nodes = wanted;
    }
}

/// Applies the overrides to the scenario with all defaults written out. This lets an override address a field inside an
/// omitted default, such as `cluster.disk.sync` when there is no `disk`, or one of the times from a CSV file. Returns
/// `None` if that fails too.
fn read_with_defaults(
    name: &str,
    text: &str,
    arrivals: &[Arrivals],
    overrides: &[String],
) -> Option<Scenario> {
    if overrides.is_empty() {
        return None;
    }
    let rewritten = |first: &[String], rest: &[String]| {
        read(name, &read(name, text, arrivals, first).ok()?.to_text(), &[], rest).ok()
    };
    if !short_forms::are_in(text, overrides) {
        let (first, rest): (Vec<String>, _) =
            overrides.iter().cloned().partition(|line| teaching::teaching_field(line).is_some());
        return rewritten(&first, &rest);
    }
    // The rewritten text has only long forms, so every override that the file itself accepts applies before.
    let (mut first, mut rest) = (Vec::<String>::new(), Vec::new());
    // Runs of overrides are tried together, and halved if they fail: a page's link may have hundreds.
    let mut pending = vec![overrides];
    while let Some(lines) = pending.pop() {
        if read(name, text, arrivals, &[&first, lines].concat()).is_ok() {
            first.extend_from_slice(lines);
        } else if let [line] = lines {
            rest.push(line.clone());
        } else {
            let (earlier, later) = lines.split_at(lines.len() / 2);
            pending.extend([later, earlier]);
        }
    }
    if rest.iter().any(|line| short_forms::sets(line, "load")) { None } else { rewritten(&first, &rest) }
}

/// Deserializes a document without short forms into a `Scenario`, and validates it.
pub(crate) fn check(document: &Document) -> Result<Scenario, Box<Diagnostic>> {
    valid(document, with_model_size(document.read()?))
}

fn valid(document: &Document, scenario: Scenario) -> Result<Scenario, Box<Diagnostic>> {
    match world_config::validate(&scenario) {
        Ok(()) => Ok(scenario),
        Err(wrong) => Err(document.error_at(&wrong.error.path, &wrong.error.message, &wrong.names)),
    }
}

/// Erases a value's type, so that the RON serializer is compiled only once.
pub fn erased<T: serde::Serialize>(value: &T) -> &dyn erased_serde::Serialize {
    value
}

impl Scenario {
    /// Parses and validates a scenario. `origin` names the file in error messages.
    ///
    /// # Errors
    /// Describes the syntax or validation error and its location.
    pub fn parse(text: &str, origin: &str) -> Result<Scenario, ScenarioError> {
        ValidScenario::parse(origin, text, &[]).map(|loaded| loaded.scenario)
    }

    /// Serializes the scenario as RON, including fields with default values.
    #[must_use]
    pub fn to_text(&self) -> String {
        serialize_apart(self, Layout::Pretty, Scenario::serialized)
    }

    /// Returns the scenario as the compact RON from which its hash is computed.
    pub(super) fn hashed_text(&self) -> String {
        ron::ser::to_string(erased(self)).unwrap_or_default()
    }

    /// Returns the scenario as indented RON.
    pub(super) fn serialized(&self) -> String {
        let style = ron::ser::PrettyConfig::new().indentor("    ");
        // Serialization cannot fail: a scenario has no unusual map keys and no byte strings.
        ron::ser::to_string_pretty(erased(self), style).unwrap_or_default()
    }

    /// Serializes the scenario as RON, omitting fields with default values.
    #[must_use]
    pub fn to_brief_text(&self) -> String {
        let text = |scenario: &Scenario| brief(scenario, Scenario::serialized);
        // `brief` reads the whole scenario back for every field.
        if has_many_times(self) { serialize_apart(self, Layout::Pretty, text) } else { text(self) }
    }

    /// Like `to_brief_text`, but in the short forms, if that reads back as the same scenario.
    pub fn to_short_text(&self) -> String {
        let long = self.to_brief_text();
        (!has_many_times(self)).then(|| short_forms::contracted(self, &long)).flatten().unwrap_or(long)
    }

    /// Returns a hash of the scenario's contents. Ignores tags, which only affect listings, and whether a check is
    /// under `checks` or `demonstrates`.
    #[must_use]
    pub fn hash(&self) -> String {
        let is_plain = self.tags.is_empty() && self.demonstrates.is_empty();
        let plain = (!is_plain).then(|| {
            let mut plain = self.untagged();
            let shows = std::mem::take(&mut plain.demonstrates);
            plain.checks.extend(shows);
            plain
        });
        let hashed = plain.as_ref().unwrap_or(self);
        format!("{:016x}", content_hash(&serialize_apart(hashed, Layout::Compact, Scenario::hashed_text)))
    }

    /// Returns a copy without tags, for capsules, which are not part of the library.
    #[must_use]
    pub fn untagged(&self) -> Scenario {
        Scenario { tags: Vec::new(), ..self.clone() }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Load, SimDuration};

    use super::ValidScenario;
    use crate::resolve::load;

    #[test]
    fn what_a_scenario_shows_is_judged_as_written_alone() {
        let judged = |overrides: &[String]| {
            let loaded = load("service/hot-partition", overrides).expect("a scenario");
            let names: Vec<String> = loaded.scenario.all_checks().map(|check| check.name()).collect();
            (names.join(", "), loaded.notes.join("; "))
        };
        assert_eq!(judged(&[]), ("available, metric availability".into(), String::new()));
        let (names, notes) = judged(&["clients[0].mix.keys=1000".into()]);
        assert_eq!(names, "available");
        assert!(notes.contains("skipped") && notes.contains("metric availability"), "{notes}");
    }

    #[test]
    fn settings_that_are_hardly_meant_are_told() {
        for (name, set, expected) in [
            ("raft/healthy", "model.Raft.heartbeat=1s", "model.Raft.heartbeat: 1s is not below"),
            ("crdt/counter-under-partition", "model.Crdt.kind=OrSet", "does not support Increment"),
            (
                "quorum/strict",
                "clients[0].mix.operations=[(Cas,1.0)]",
                "does not support Cas; use Read, Write, Delete",
            ),
        ] {
            let notes = load(name, &[set.into()]).expect(name).notes.join("; ");
            assert!(notes.contains(expected), "{name}: {notes}");
        }
        for name in crate::format::library::names() {
            let notes = load(name, &[]).expect(name).notes;
            assert!(notes.is_empty(), "{name}: {notes:?}");
        }
    }

    #[test]
    fn a_brief_text_is_the_same_scenario_in_fewer_words() {
        for name in crate::format::library::names().into_iter().step_by(7) {
            let scenario = load(name, &[]).expect(name).scenario;
            let text = scenario.to_brief_text();
            let read = ValidScenario::parse("brief", &text, &[])
                .unwrap_or_else(|reason| panic!("{name}: {reason}\n{text}"));
            assert_eq!(read.scenario, scenario, "{name}");
            let is_brief = !text.contains("min_running: 0") && text.len() < scenario.to_text().len();
            assert!(
                is_brief || !["gossip/plumtree-repair", "quorum/pbs-ssd"].contains(&name),
                "{name}:\n{text}"
            );
        }
    }

    #[test]
    fn tags_do_not_make_another_scenario() {
        let plain = load("solo/restart", &[]).expect("a scenario");
        let tagged = load("solo/restart", &["tags=[\"mine\"]".into()]).expect("a scenario");
        assert_eq!(tagged.scenario.tags, ["mine"]);
        assert_eq!((&tagged.hash, tagged.changed), (&plain.hash, false));
        let other = load("solo/restart", &["tags=[\"mine\"]".into(), "cluster.nodes=4".into()]);
        assert_ne!(other.expect("a scenario").hash, plain.hash);
    }

    #[test]
    fn arrivals_come_from_a_file_beside_the_scenario() {
        let folder = std::env::temp_dir().join(format!("squall-arrivals-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let text = |file: &str| {
            format!(
                "(model: Solo(durable: true), cluster: (nodes: 1), run: (duration: \"9s\"),\nclients: [(count: 1, load: ReplayCsv(\"{file}\"), \
                 workload: (operations: [(Read, 1)], keys: 1),\nretry: (timeout: \"1s\", attempts: 1))])"
            )
        };
        let path = folder.join("mine.ron").display().to_string();
        let write = |name: &str, what: &str| std::fs::write(folder.join(name), what).expect("a file");
        write("mine.ron", &text("log.csv"));
        write("log.csv", "time,url\n2.5,/a\n0.25,/b\n");
        let loaded = load(&path, &["clients[0].count=2".into()]).expect("a scenario");
        assert_eq!(
            loaded.scenario.clients[0].load,
            Load::Replay(vec![SimDuration::ms(250), SimDuration::ms(2500)])
        );
        assert_eq!(loaded.scenario.clients[0].count, 2);
        assert!(loaded.notes[0].contains("log.csv: 2 arrivals, 0.25 s to 2.5 s"), "{:?}", loaded.notes);
        let longer = load(&path, &["clients[0].load+=3s".into()]).expect("a scenario").scenario;
        assert_eq!(longer.clients[0].load, Load::Replay([250, 2500, 3000].map(SimDuration::ms).into()));
        // The loaded scenario embeds the data, so it does not need the file.
        std::fs::remove_file(folder.join("log.csv")).expect("a file");
        let again = ValidScenario::parse("elsewhere", &loaded.text, &loaded.overrides).expect("a scenario");
        assert_eq!(again.hash, loaded.hash);
        assert!(load(&path, &[]).expect_err("no file").to_string().contains("cannot read"));
        write("log.csv", "0.25\nlater\n");
        let reason = load(&path, &[]).expect_err("no number").to_string();
        assert!(
            reason.contains("line 2, column 1: expected seconds, 0 or more, found \"later\""),
            "{reason}"
        );
        // Error positions refer to the original scenario text.
        write("log.csv", "0.25\n");
        write("mine.ron", &text("log.csv").replace("attempts: 1", "attempts: 0"));
        let reason = load(&path, &[]).expect_err("no attempt").to_string();
        let line = text("log.csv").lines().position(|line| line.contains("attempts: 1")).expect("a line") + 1;
        assert!(reason.contains(&format!("mine.ron:{line}:")), "{reason}");
        std::fs::remove_dir_all(&folder).expect("a folder");
    }
}
