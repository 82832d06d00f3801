//! Lists, applies and reports the settings that a scenario's model declares as safe to vary ([`Model::knobs`]).
//!
//! A value is applied like a `--set` line, to the text of the model alone.
//!
//! [`Model::knobs`]: models::interface::Model::knobs

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use models::interface::Knob;
use sim_core::Describe as _;

use crate::format::schema::{ModelSpec, Scenario, registry};
use crate::format::validated::erased;
use crate::runner::failure::oracle::validation_error;
use crate::syntax::{Diagnostic, Document, path_steps, without_aliases};

/// The prefix of the paths of a model's settings.
const MODEL: &str = "model.";

/// The settings of one scenario that a hunt may vary.
#[derive(Clone, Debug, Default)]
pub struct Knobs {
    settings: Vec<Setting>,
    declares_nodes: bool,
    /// The scenario's own model, as text.
    model: String,
    /// The scenario's own number of nodes.
    nodes: u32,
}

/// A knob: one setting that a hunt may vary, or several that move together.
#[derive(Clone, Debug)]
pub struct Setting {
    /// At least one choice. Each differs from the scenario's own values, and is valid with its other settings.
    pub values: Vec<Vec<Line>>,
    /// The scenario's own values.
    own: Vec<Line>,
}

/// The path of a setting, as `--set` takes it, and a value.
pub(crate) type Line = (&'static str, String);

impl Knobs {
    /// Returns the knobs of the scenario's model, except those that one of the `--set` lines addresses. A cluster of
    /// mixed versions has none, because a knob is safe only if all nodes share its value.
    ///
    /// # Errors
    /// The model declares a setting that it does not have, or a value of the wrong type.
    pub fn of(scenario: &Scenario, set: &[String]) -> Result<Knobs, String> {
        let (name, model) = (scenario.model.name(), scenario.model.get());
        let declared = model.knobs(&scenario.cluster.machines());
        let has_nodes = declared.iter().flat_map(Knob::settings).any(|(path, _)| path == Knob::NODES);
        let declares_nodes = has_nodes || model.size().is_some() || model.capabilities().other_nodes() > 0;
        let (model, nodes) = (text_of(&scenario.model), scenario.cluster.nodes);
        let mut knobs = Knobs { settings: Vec::new(), declares_nodes, model, nodes };
        for knob in declared.iter().filter(|_| scenario.cluster.versions.is_empty()) {
            let paths: Vec<_> = knob.settings().iter().map(|(path, _)| full_path(name, path)).collect();
            if paths.iter().any(|path| is_set(set, path)) {
                continue;
            }
            let setting = knobs.setting(scenario, &paths, knob).map_err(|reason| {
                format!("`Model::knobs` of {name} is wrong about {}: {reason}", paths.join(" and "))
            })?;
            knobs.settings.extend(Some(setting).filter(|setting| !setting.values.is_empty()));
        }
        Ok(knobs)
    }

    pub fn list(&self) -> &[Setting] {
        &self.settings
    }

    /// Returns whether the model decides the sizes of its cluster: it declares them, or its nodes are not all alike.
    pub fn declares_nodes(&self) -> bool {
        self.declares_nodes
    }

    /// Gives the scenario its original model and number of nodes, and then each choice: an index in [`Knobs::list`], and
    /// one in that setting's values. Skips a choice that makes the scenario invalid after the earlier ones.
    pub fn turn(&self, scenario: &mut Scenario, choices: &[(usize, usize)]) {
        if self.settings.is_empty() {
            return;
        }
        let mut is_valid = |choices: &[(usize, usize)]| {
            let lines = choices.iter().flat_map(|&(setting, value)| &self.settings[setting].values[value]);
            self.apply(scenario, lines).is_ok()
                && (choices.is_empty() || validation_error(scenario).is_none())
        };
        if is_valid(choices) {
            return;
        }
        let mut kept = Vec::new();
        for choice in choices {
            kept.push(*choice);
            if !is_valid(&kept) {
                kept.pop();
            }
        }
        is_valid(&kept);
    }

    /// Turns each knob to the declared value that it has in `saved`, an earlier run of the model. Any other value in
    /// `saved` came from a scenario that has changed since, so the current value stays.
    pub fn restore(&self, scenario: &mut Scenario, saved: &Scenario) {
        let (wanted, mut choices) = (Values::of(saved), Vec::new());
        for (index, setting) in self.settings.iter().enumerate() {
            let is_saved = |value: &usize| {
                self.turn(scenario, &[(index, *value)]);
                let found = Values::of(scenario);
                setting.own.iter().all(|(path, _)| found.at(path) == wanted.at(path))
            };
            choices.extend((0..setting.values.len()).find(is_saved).map(|value| (index, value)));
        }
        self.turn(scenario, &choices);
    }

    /// Returns the knobs in which `run` differs from the original scenario, as (path, original value, value in `run`).
    pub fn changed(&self, run: &Scenario) -> Vec<(&'static str, String, String)> {
        if self.settings.is_empty() {
            return Vec::new();
        }
        let values = Values::of(run);
        let change = |(path, own): &Line| {
            let value = values.at(path);
            (value != *own).then(|| (*path, own.clone(), value))
        };
        self.settings.iter().flat_map(|setting| &setting.own).filter_map(change).collect()
    }

    /// Tries each choice of a knob on its own, and keeps those that give another valid scenario.
    fn setting(&self, scenario: &Scenario, paths: &[&'static str], knob: &Knob) -> Result<Setting, String> {
        let count = knob.settings()[0].1.len();
        if let Some((_, other)) = knob.settings().iter().find(|(_, values)| values.len() != count) {
            return Err(format!("they need the same number of values, but have {count} and {}", other.len()));
        }
        let read = |scenario: &Scenario| -> Vec<Line> {
            let values = Values::of(scenario);
            paths.iter().map(|path| (*path, values.at(path))).collect()
        };
        let mut setting = Setting { values: Vec::new(), own: read(scenario) };
        let (mut trial, mut seen) = (scenario.clone(), BTreeSet::from([setting.own.clone()]));
        for index in 0..count {
            let values = knob.settings().iter().map(|(_, values)| values[index].clone());
            let lines: Vec<Line> = paths.iter().copied().zip(values).collect();
            self.apply(&mut trial, lines.iter())?;
            if seen.insert(read(&trial)) && validation_error(&trial).is_none() {
                setting.values.push(lines);
            }
        }
        Ok(setting)
    }

    /// Gives the scenario its original model and number of nodes, except for these settings.
    fn apply<'l>(
        &self,
        scenario: &mut Scenario,
        lines: impl Iterator<Item = &'l Line>,
    ) -> Result<(), String> {
        let mut of_model = Vec::new();
        scenario.cluster.nodes = self.nodes;
        for (path, value) in lines {
            if let Some(path) = path.strip_prefix(MODEL) {
                of_model.push(format!("{path}={value}"));
            } else {
                scenario.cluster.nodes =
                    value.parse().map_err(|_| format!("expected a number, found {value}"))?;
            }
        }
        let model =
            document(&self.model, &of_model).and_then(|document| document.read()).map_err(|wrong| {
                wrong.help.iter().fold(wrong.message.clone(), |message, help| format!("{message}; {help}"))
            })?;
        scenario.model = model;
        Ok(())
    }
}

/// Returns whether one of the `--set` lines addresses the setting at `path`, a part of it, or a value that contains it.
pub fn is_set(set: &[String], path: &str) -> bool {
    let wanted = path_steps(path);
    set.iter().any(|line| {
        let written = line.split('=').next().unwrap_or_default().trim_end_matches('+');
        let mut steps = path_steps(written);
        if let [model, rest @ ..] = steps.as_slice()
            && model == "model"
        {
            if path == Knob::NODES {
                let mut counts = registry::models().entries.iter().filter_map(|entry| entry.node_count);
                return counts.any(|count| rest.last().is_some_and(|last| last == count.name));
            }
            // A line may omit the model's name, without which its aliases are unknown.
            if let Some(name) = wanted.get(1).filter(|name| rest.first() != Some(name)) {
                steps.insert(1, name.clone());
            }
        }
        let written = steps.join(".").replace(".[", "[");
        let steps = path_steps(&without_aliases(&written, Scenario::SHAPE));
        // The names of variants are optional in a path.
        let is_field = |step: &&String| !step.starts_with(char::is_uppercase);
        steps.iter().filter(is_field).zip(wanted.iter().filter(is_field)).all(|(a, b)| a == b)
    })
}

/// The values of a scenario's settings, each in one standard spelling.
struct Values {
    model: Option<Document>,
    nodes: u32,
}

impl Values {
    fn of(scenario: &Scenario) -> Values {
        Values { model: document(&text_of(&scenario.model), &[]).ok(), nodes: scenario.cluster.nodes }
    }

    fn at(&self, path: &str) -> String {
        let Some(path) = path.strip_prefix(MODEL) else { return self.nodes.to_string() };
        // A model may omit a setting that has its default.
        self.model.as_ref().and_then(|model| model.text_at(path)).unwrap_or("the default").to_string()
    }
}

fn document(model: &str, lines: &[String]) -> Result<Document, Box<Diagnostic>> {
    Document::parse(model, "model", ModelSpec::SHAPE, lines)
}

fn text_of(model: &ModelSpec) -> String {
    let one_line = ron::ser::PrettyConfig::new().depth_limit(0);
    ron::ser::to_string_pretty(erased(model), one_line).unwrap_or_default()
}

/// Returns the path in a scenario of a path that `model` declares.
fn full_path(model: &str, path: &str) -> &'static str {
    if path == Knob::NODES {
        return Knob::NODES;
    }
    interned(format!("{MODEL}{model}.{path}"))
}

/// Stores a path once and for good. A model has few, and every run of a hunt copies those that it has changed.
pub fn interned(path: String) -> &'static str {
    static PATHS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut paths = PATHS.lock().unwrap_or_else(PoisonError::into_inner);
    let path = paths.get(path.as_str()).copied().unwrap_or_else(|| path.leak());
    paths.insert(path);
    path
}

#[cfg(test)]
mod tests {
    use super::{Knobs, is_set};
    use crate::format::library;
    use crate::format::schema::Scenario;
    use crate::resolve::load;

    fn loaded(name: &str, set: &[&str]) -> (Scenario, Knobs) {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let scenario = load(name, &set).unwrap_or_else(|reason| panic!("{reason}")).scenario;
        let knobs = Knobs::of(&scenario, &set).unwrap_or_else(|reason| panic!("{name}: {reason}"));
        (scenario, knobs)
    }

    /// Finds the choice whose first line is `wanted`.
    fn choice(knobs: &Knobs, wanted: &str) -> Option<(usize, usize)> {
        knobs.list().iter().enumerate().find_map(|(index, setting)| {
            let mut lines = setting.values.iter().map(|lines| format!("{}={}", lines[0].0, lines[0].1));
            Some((index, lines.position(|line| line == wanted)?))
        })
    }

    fn turned(name: &str, lines: &[&str]) -> (Scenario, Knobs) {
        let (mut scenario, knobs) = loaded(name, &[]);
        let choices: Vec<_> = lines.iter().map(|line| choice(&knobs, line).expect(line)).collect();
        knobs.turn(&mut scenario, &choices);
        (scenario, knobs)
    }

    #[test]
    fn the_declarations_fit_every_scenario_of_the_library() {
        let mut models: Vec<&str> = library::names()
            .into_iter()
            .map(|name| loaded(name, &[]))
            .filter_map(|(scenario, knobs)| (!knobs.list().is_empty()).then_some(scenario.model.name()))
            .collect();
        models.sort_unstable();
        models.dedup();
        assert_eq!(models.len(), 19, "{models:?}");
    }

    #[test]
    fn a_choice_equals_its_set_line_and_is_reported() {
        let lines = ["cluster.nodes=3", "model.Raft.batch_window=2ms"];
        let (mut scenario, knobs) = turned("raft/healthy", &lines);
        let (expected, _) = loaded("raft/healthy", &lines);
        assert_eq!((&scenario.model, &scenario.cluster), (&expected.model, &expected.cluster));
        let change = |path, from: &str, to: &str| (path, from.to_string(), to.to_string());
        assert_eq!(
            knobs.changed(&scenario),
            [change("cluster.nodes", "5", "3"), change("model.Raft.batch_window", "\"0s\"", "\"2ms\"")]
        );
        knobs.turn(&mut scenario, &[]);
        assert_eq!(scenario, loaded("raft/healthy", &[]).0);
    }

    #[test]
    fn tied_settings_move_together_and_the_clients_keep_their_rules() {
        let (scenario, knobs) = turned("product/kafka", &["model.Kafka.broker_session_timeout_ms=900"]);
        let values: Vec<String> = knobs.changed(&scenario).into_iter().map(|(_, _, to)| to).collect();
        assert_eq!(values, ["900", "200"]);
        assert_eq!(scenario.clients[0].failures, loaded("product/kafka", &[]).0.clients[0].failures);
        assert_ne!(scenario.clients[0].failures, sim_core::FailureRules::default());
        let (_, knobs) = loaded("product/kafka", &["model.broker_heartbeat_interval_ms=100"]);
        assert_eq!(choice(&knobs, "model.Kafka.broker_session_timeout_ms=900"), None);
    }

    #[test]
    fn a_choice_that_conflicts_with_an_earlier_one_is_skipped() {
        let lines = [
            "model.Paxos.heartbeat=100ms",
            "model.Paxos.election_timeout=Uniform(min: 100ms, max: 200ms)",
            "cluster.nodes=3",
        ];
        let (scenario, knobs) = turned("paxos/stable-leader", &lines);
        let paths: Vec<&str> = knobs.changed(&scenario).into_iter().map(|(path, ..)| path).collect();
        assert_eq!(paths, ["cluster.nodes", "model.Paxos.heartbeat"]);
    }

    #[test]
    fn a_setting_on_which_safety_rests_is_no_knob() {
        for (name, safe, needed, line) in [
            (
                "raft/healthy",
                "model.reads=Log",
                "model.reads=Lease(drift_ppm:9)",
                "model.Raft.leader_stickiness=false",
            ),
            (
                "raft/healthy",
                "model.quorums=(election:3,commit:3)",
                "model.quorums=(election:4,commit:2)",
                "cluster.nodes=3",
            ),
            ("lock/lease-election", "model.fencing=true", "model.fencing=false", "model.LockService.ttl=3s"),
            (
                "replication/replica-lag",
                "model.fencing=Watchdog",
                "model.fencing=Loop",
                "model.Replication.ttl=6s",
            ),
            ("zab/leader-crash", "model.reads=Log", "model.reads=Sync", "model.Zab.election_wait=4ms"),
            (
                "log/min-isr",
                "model.idempotence=true",
                "model.idempotence=false",
                "model.PartitionedLog.max_in_flight=2",
            ),
        ] {
            assert!(choice(&loaded(name, &[safe]).1, line).is_some(), "{line} with {safe}");
            assert_eq!(choice(&loaded(name, &[needed]).1, line), None, "{line} with {needed}");
        }
    }

    #[test]
    fn a_set_line_addresses_a_setting_under_any_spelling() {
        for (line, path, expected) in [
            ("model.gather=1ms", "model.Raft.batch_window", true),
            ("model=Raft()", "model.Raft.no_op", true),
            ("model.Raft.bug=None", "model.Raft.no_op", false),
            ("model.snapshots.Some.every_entries=1", "model.Raft.snapshots.every_entries", true),
            ("model.groups[1].members=1", "model.PartitionedLog.groups[0].members", false),
            ("model.brokers=5", "cluster.nodes", true),
            ("cluster.disk.sync=1ms", "cluster.nodes", false),
            ("clients[0].count=1", "clients", true),
            ("run.calm=1s", "run.quiet_period", true),
        ] {
            assert_eq!(is_set(&[line.into()], path), expected, "{line}, {path}");
        }
    }
}
