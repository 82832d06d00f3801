//! The released `Scenario`, and the types that load one.

use std::sync::Arc;

use super::{CheckSpec, Failure};
use crate::format::error::ScenarioError;
use crate::format::header_comment::Header;
use crate::format::schema as living;
use crate::format::schema::{ClusterSpec, Expect, ModelSpec, NetworkSpec, RunSpec};
use models::Model;
use sim_core::__private::Change;
use sim_core::__private::compat::{Frozen, frozen_struct, like_living};
use sim_core::fault::{FaultLine, PlannedFault};
use sim_core::{ClientConfig, Distribution, FailureRules, FaultSpec, Fingerprint, SimDuration};

/// A scenario: system, load, faults and checks.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// Purpose of the scenario, in one sentence. Default: none.
    pub about: String,
    /// Tags for `squall list scenarios --tag`, such as `bug`. They do not affect runs. Default: none.
    pub tags: Vec<String>,
    /// Model that runs on the nodes, with its settings.
    pub model: ModelSpec,
    /// Machines of the cluster. Default: as many as the model's settings require.
    pub cluster: ClusterSpec,
    /// Network between nodes and clients. Default: one data centre, with a log-normal latency (median 250 µs, sigma
    /// 0.4) and no loss.
    pub network: NetworkSpec,
    /// Client groups that generate the load. A service graph can use `load` instead. Default: none.
    pub clients: Vec<ClientConfig>,
    /// Faults to inject. Default: none.
    pub faults: Vec<PlannedFault>,
    /// Targeted changes to the run, such as dropping one message or reseeding one node. Default: none.
    pub changes: Vec<Change>,
    /// Length of the run and its phases.
    pub run: RunSpec,
    /// Checks to evaluate. Default: none.
    pub checks: Vec<CheckSpec>,
    /// Checks that apply only to the unmodified scenario. A run with changed settings (`--set`) skips them. Default:
    /// none.
    pub shows: Vec<CheckSpec>,
    /// Expected outcome of the checks. Default: `Holds`.
    pub expect: Expect,
    /// Seed of the run, unless the command line sets one. Default: 1.
    pub seed: Option<u64>,
    /// Seed that shuffles the order of simultaneous events. Default: they run in a fixed order, sorted by source.
    pub tie_break: Option<u64>,
}

like_living!(Scenario);

/// The copy's `model` keeps the living scenario. That supplies whatever the copy cannot hold: newer settings, and
/// the `failures` of clients.
impl Frozen for Scenario {
    type Living = living::Scenario;

    fn thaw(&self) -> living::Scenario {
        let mut model = self.model.clone();
        let origin = model.origin.take().map(Arc::unwrap_or_clone);
        let mut checks = self.checks.thaw();
        if origin.is_none() {
            // The program has replaced the model, and cannot know the checks of progress that came with the old one.
            checks.retain(|check| check.fits(&model));
        }
        let origin = origin.unwrap_or_else(|| living::Scenario::of(model.clone(), self.run.clone()));
        let mut clients = self.clients.thaw();
        let loaded = Vec::freeze(&origin.clients);
        for (index, group) in clients.iter_mut().enumerate() {
            if let Some(source) = source_of(index, &self.clients, &loaded) {
                group.failures.clone_from(&origin.clients[source].failures);
            }
        }
        living::Scenario {
            model,
            clients,
            faults: self.faults.thaw(),
            checks,
            shows: self.shows.thaw(),
            about: self.about.clone(),
            tags: self.tags.clone(),
            cluster: self.cluster.clone(),
            network: self.network.clone(),
            changes: self.changes.clone(),
            run: self.run.clone(),
            expect: self.expect.clone(),
            seed: self.seed,
            tie_break: self.tie_break,
            ..origin
        }
    }

    fn freeze(scenario: &living::Scenario) -> Scenario {
        let mut model = scenario.model.clone();
        model.origin = Some(Arc::new(scenario.clone()));
        Scenario {
            model,
            clients: Vec::freeze(&scenario.clients),
            faults: Vec::freeze(&scenario.faults),
            checks: Vec::freeze(&scenario.checks),
            shows: Vec::freeze(&scenario.shows),
            about: scenario.about.clone(),
            tags: scenario.tags.clone(),
            cluster: scenario.cluster.clone(),
            network: scenario.network.clone(),
            changes: scenario.changes.clone(),
            run: scenario.run.clone(),
            expect: scenario.expect.clone(),
            seed: scenario.seed,
            tie_break: scenario.tie_break,
        }
    }
}

/// Returns the index in `loaded` of the client group that `groups[index]` comes from. That is an equal group if there is one.
/// Otherwise the program has edited a group that is now missing: one with the same load and workload, or with the same index.
fn source_of(index: usize, groups: &[ClientConfig], loaded: &[ClientConfig]) -> Option<usize> {
    let group = &groups[index];
    let likeness = |(source, known): (usize, &ClientConfig)| {
        let is_equal = known == group;
        let is_like = known.load == group.load && known.mix == group.mix;
        let has_index = source == index;
        let is_edited = !groups.contains(known) && (is_like || has_index);
        (is_equal || is_edited).then_some((is_equal, is_like, has_index, source))
    };
    loaded.iter().enumerate().filter_map(likeness).max().map(|(.., source)| source)
}

impl PartialEq for Scenario {
    fn eq(&self, other: &Scenario) -> bool {
        self.thaw() == other.thaw()
    }
}

impl Scenario {
    /// Creates a scenario that runs `model` on `nodes` nodes for `duration`, with no clients, faults or checks.
    pub fn new<M: Model>(
        about: &str,
        model: M,
        nodes: u32,
        latency: Distribution,
        duration: SimDuration,
    ) -> Scenario {
        Frozen::freeze(&crate::format::schema::Scenario::new(about, model, nodes, latency, duration))
    }

    /// Parses and validates a scenario. `origin` names the file in error messages.
    ///
    /// # Errors
    /// Describes the syntax or validation error and its location.
    pub fn parse(text: &str, origin: &str) -> Result<Scenario, ScenarioError> {
        crate::format::schema::Scenario::parse(text, origin).map(|it| Frozen::freeze(&it))
    }

    /// Changes any setting, as `--set` does: `network.link.loss=1%`, or just `loss=1%`. That includes the settings for
    /// which this type has no field. A change removes `shows`. Register your own model first.
    ///
    /// # Errors
    /// Describes the invalid path or value. The scenario then stays as it was.
    pub fn set(&mut self, setting: &str) -> Result<(), ScenarioError> {
        let loaded = crate::format::validated::ValidScenario::embedded("scenario", &self.to_text(), &[])?;
        let expanded = crate::catalog::short_names::expand(loaded.clone(), &[setting.into()])?;
        *self = Scenario::freeze(&loaded.with(&expanded.overrides)?.scenario);
        Ok(())
    }

    /// Serializes the scenario as RON, including fields with default values.
    #[must_use]
    pub fn to_text(&self) -> String {
        self.thaw().to_text()
    }

    /// Serializes the scenario as RON, omitting fields with default values.
    #[must_use]
    pub fn to_brief_text(&self) -> String {
        self.thaw().to_brief_text()
    }

    /// Returns a hash of the scenario's contents. Ignores tags, which only affect listings, and whether a check is
    /// under `checks` or `shows`.
    #[must_use]
    pub fn hash(&self) -> String {
        self.thaw().hash()
    }

    /// Returns a copy without tags, for capsules, which are not part of the library.
    #[must_use]
    pub fn untagged(&self) -> Scenario {
        Frozen::freeze(&self.thaw().untagged())
    }

    /// Returns each fault's id: its explicit id, or else its index.
    #[must_use]
    pub fn fault_ids(&self) -> Vec<u32> {
        self.thaw().fault_ids()
    }

    /// Returns the `failures` of the client group with index `group`.
    #[must_use]
    pub fn failure_rules(&self, group: usize) -> FailureRules {
        self.thaw().clients.get(group).map(|own| own.failures.clone()).unwrap_or_default()
    }

    /// Sets the `failures` of the client group with index `group`, if there is one. The rules are stored in `model`: set
    /// them again after you replace `model`, or reorder groups that differ only in these rules.
    pub fn set_failure_rules(&mut self, group: usize, rules: FailureRules) {
        let mut scenario = self.thaw();
        if let Some(own) = scenario.clients.get_mut(group) {
            own.failures = rules;
        }
        *self = Scenario::freeze(&scenario);
    }

    /// Returns all checks to evaluate: `checks`, then `shows`.
    pub fn all_checks(&self) -> impl Iterator<Item = &CheckSpec> {
        self.checks.iter().chain(&self.shows)
    }

    /// The fault plan in the engine's form.
    #[must_use]
    pub fn fault_specs(&self) -> Vec<FaultSpec> {
        Frozen::freeze(&self.thaw().fault_specs())
    }

    /// Returns the scenario's faults as `FaultLine`s, dropping the settings that `FaultLine` cannot hold.
    /// [`Scenario::fault_specs`] keeps all settings.
    #[must_use]
    pub fn fault_lines(&self) -> Vec<FaultLine> {
        self.faults.iter().cloned().map(FaultLine::from).collect()
    }
}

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
    /// One-line notes for the user: how referenced files were interpreted, and which settings have no effect.
    pub notes: Vec<String>,
    /// True if overrides change the scenario's behavior without setting `expect`. A violation that the file expects is
    /// then optional.
    pub changed: bool,
    /// The capsule's seed, if the scenario was loaded from a capsule.
    pub seed: Option<u64>,
}

impl Frozen for ValidScenario {
    type Living = crate::format::validated::ValidScenario;

    fn thaw(&self) -> Self::Living {
        let ValidScenario { name, text, overrides, scenario, hash, notes, changed, seed } = self.clone();
        let scenario = scenario.thaw();
        let warnings = crate::format::warnings::of(&scenario);
        let short_names = Vec::new();
        Self::Living {
            name,
            text,
            overrides,
            scenario,
            hash,
            notes,
            changed,
            seed,
            warnings,
            short_names,
            is_capsule: false,
            has_changed_programs: false,
        }
    }

    fn freeze(living: &Self::Living) -> ValidScenario {
        let crate::format::validated::ValidScenario {
            name,
            text,
            overrides,
            scenario,
            hash,
            notes,
            changed,
            seed,
            ..
        } = living.clone();
        let scenario = Scenario::freeze(&scenario);
        ValidScenario { name, text, overrides, scenario, hash, notes, changed, seed }
    }
}

#[doc(hidden)]
impl From<&crate::format::validated::ValidScenario> for ValidScenario {
    fn from(living: &crate::format::validated::ValidScenario) -> ValidScenario {
        ValidScenario::freeze(living)
    }
}

impl ValidScenario {
    /// Returns the default seed: the capsule's, else the scenario's, else 1.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.thaw().seed()
    }

    /// Parses `text`, applies `overrides` and validates the result. `name` identifies the scenario in results and
    /// messages.
    ///
    /// # Errors
    /// Describes the syntax or validation error and its location.
    pub fn parse(name: &str, text: &str, overrides: &[String]) -> Result<ValidScenario, ScenarioError> {
        crate::format::validated::ValidScenario::parse(name, text, overrides).map(|it| Frozen::freeze(&it))
    }

    /// Returns the expectation, adjusted for overrides. After an override, an expected violation may occur at any rate,
    /// including never.
    #[must_use]
    pub fn expects(&self) -> Expect {
        self.thaw().expects()
    }

    /// Parses the file's header comment.
    #[must_use]
    pub fn opening(&self) -> Header {
        self.thaw().opening()
    }

    /// Returns a short phrase, printed after the verdict, that says whether the results match the scenario's
    /// expectation.
    #[must_use]
    pub fn expectation(&self, as_expected: bool) -> String {
        self.thaw().expectation(as_expected)
    }
}

frozen_struct! {
    /// Everything needed to reproduce one run on another machine.
    #[derive(Clone, Debug)]
    Capsule = crate::format::capsule::Capsule {
        pub loaded: ValidScenario as frozen,
        pub seed: u64,
        /// The fingerprint that a replay must produce, if known.
        pub fingerprint: Option<Fingerprint>,
        /// The failing check that the capsule was saved for, if any.
        pub check: Option<String>,
        /// The build that wrote the capsule, if it differs from the current build.
        pub build: Option<String>,
    }
}

impl Capsule {
    /// Serializes the capsule, with a leading comment on how to replay it.
    #[must_use]
    pub fn to_text(&self) -> String {
        self.thaw().to_text()
    }

    /// Parses a capsule. `origin` is the file's name in error messages.
    ///
    /// # Errors
    /// If the capsule or its scenario is invalid, or the text contains several capsules.
    pub fn parse(text: &str, origin: &str) -> Result<Capsule, ScenarioError> {
        crate::format::capsule::Capsule::parse(text, origin).map(|it| Frozen::freeze(&it))
    }

    /// Returns true if a text is a capsule rather than a scenario.
    #[must_use]
    pub fn is_capsule(text: &str) -> bool {
        crate::format::capsule::Capsule::is_capsule(text)
    }

    /// Replays the capsule and returns its failure, if any. If the capsule names a check, only that check or a panic
    /// counts as a failure.
    #[must_use]
    pub fn failure(&self) -> Option<Failure> {
        Frozen::freeze(&self.thaw().failure())
    }
}
