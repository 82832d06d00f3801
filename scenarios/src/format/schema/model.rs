//! Type-erased interface to a scenario's model.
//!
//! `crate::runner::dyn_model` implements it for every [`Model`].

use std::any::Any;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use models::interface::capabilities::Capabilities;
use models::interface::external::External;
use models::interface::progress::Promise;
use models::interface::runnable::Runnable;
use models::interface::runtime::Runtime;
use models::interface::spans::SpanKind;
use models::interface::{Cluster, CommonQuantity, Delays, Knob, Model};
use sim_core::clients::ClientConfig;
use sim_core::records::audit::Contract;
use sim_core::records::terminology::MethodNames;
use sim_core::{
    Call, ConfigError, ConsistencyLevel, NetworkConfig, SimDuration, Terminology, TraceSpan, Vocabulary,
};

/// A model of any type, with its settings.
#[derive(Clone)]
pub struct ModelSpec {
    name: &'static str,
    model: Arc<dyn AnyModel>,
}

// Settings are immutable data, so a panic cannot leave them inconsistent.
impl UnwindSafe for ModelSpec {}
impl RefUnwindSafe for ModelSpec {}

/// Object-safe version of `Model`. Nodes are type-erased, so the code that drives, traces and records runs is compiled
/// only once.
pub trait AnyModel: Any + fmt::Debug + Send + Sync + erased_serde::Serialize {
    /// Returns the model's associated constants.
    fn constants(&self) -> ModelConstants;
    /// See [`Model::check_settings`].
    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError>;
    /// See the hook `check_network`.
    fn validate_network(&self, network: &NetworkConfig) -> Result<(), ConfigError>;
    /// See the capability `ClientRules`.
    fn validate_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError>;
    /// See [`Model::validate_versions`].
    fn validate_versions(&self) -> Result<(), ConfigError>;
    /// See [`Model::validate_level`].
    fn validate_level(&self, cluster: &Cluster, level: ConsistencyLevel) -> Result<(), String>;
    /// See [`Model::knobs`].
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob>;
    /// See [`Model::offers`].
    fn offers(&self, call: &Call) -> bool;
    /// See [`Model::doubtful`].
    fn doubtful(&self) -> Option<(&'static str, String)>;
    /// See the capability `FaultWarnings`.
    fn doubtful_fault(&self, cluster: &Cluster, fault: &sim_core::faults::Fault) -> Option<String>;
    /// See [`Model::has_planned_stops`].
    fn has_planned_stops(&self) -> bool;
    /// See the hook `capabilities`.
    fn capabilities(&self) -> Capabilities<'_>;
    /// Returns whether the model has a `DeadlockProbe`.
    fn may_deadlock(&self) -> bool;
    /// Returns the promise of the model's `ProgressProbe`.
    fn promise(&self) -> Option<Promise>;
    /// See [`Model::size`].
    fn size(&self) -> Option<u32>;
    /// See [`Model::time_passes`].
    fn time_passes(&self, delays: &Delays) -> bool;
    /// See [`Model::memory`].
    fn memory(&self, cluster: &Cluster) -> u64;
    /// See [`Model::quantities`].
    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)];
    /// See [`Model::planned`].
    fn planned(&self) -> Vec<(String, SimDuration, SimDuration)>;
    /// See [`Model::span_kinds`].
    fn span_kinds(&self, cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind>;
    /// Returns the contract of the model's `AuditProbe`.
    fn contract(&self) -> Option<Contract>;
    /// See [`Model::terminology`].
    fn terminology(&self) -> Terminology;
    /// See [`Model::methods`].
    fn methods(&self) -> MethodNames;
    /// See the hook `runnable`.
    fn runnable(&self) -> &dyn Runnable;
}

/// The associated constants of a [`Model`].
pub struct ModelConstants {
    pub(crate) name: &'static str,
    pub(crate) levels: bool,
    pub values: bool,
    pub(crate) replicated: bool,
    pub(crate) has_invariants: bool,
    pub(crate) message_kinds: &'static [&'static str],
    /// The role, mark and message names declared by `[the model, its node type]`. The engine validates faults against
    /// the node type's.
    pub(crate) words: [Option<Vocabulary>; 2],
}

erased_serde::serialize_trait_object!(AnyModel);

impl ModelSpec {
    /// Wraps a model. To use it in scenario files, also [`register`](crate::format::schema::registry::register) it.
    pub fn new<M: Model>(model: M) -> ModelSpec {
        ModelSpec { name: M::NAME, model: Arc::new(model) }
    }

    /// Returns the model's name, as written in scenario files.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Downcasts to the settings of model `M`, or returns `None` for another model.
    #[must_use]
    pub fn settings<M: Model>(&self) -> Option<&M> {
        let any: &dyn Any = &*self.model;
        any.downcast_ref()
    }

    /// Returns the model if its nodes are processes outside Squall.
    #[must_use]
    pub fn external(&self) -> Option<&dyn External> {
        self.model.capabilities().external
    }

    /// Returns the model if its nodes host async runtimes.
    pub fn runtime(&self) -> Option<&dyn Runtime> {
        self.model.capabilities().runtime
    }

    /// See [`External::faults_from`].
    pub fn faults_from(&self) -> Option<(&'static str, SimDuration)> {
        self.external()?.faults_from()
    }

    /// See [`External::property`].
    #[must_use]
    pub fn property<'m>(&self, mark: &'m str) -> Option<(&'m str, bool)> {
        self.external()?.property(mark)
    }

    /// Returns the number of the first nodes that stand for users, at which no search aims a fault.
    pub fn user_nodes(&self) -> usize {
        self.model.capabilities().clients.map_or(0, |rules| rules.user_nodes() as usize)
    }

    /// Returns the limit of this model's results that every report states, as a sentence.
    #[must_use]
    pub fn caveat(&self) -> Option<&'static str> {
        self.external()?.caveat()
    }

    /// Returns the settings of which only a range is known.
    pub fn unknowns(&self) -> Vec<models::interface::planning::Unknown> {
        self.get().capabilities().ranges.map_or_else(Vec::new, |ranged| ranged.unknowns())
    }

    pub fn get(&self) -> &dyn AnyModel {
        &*self.model
    }
}

impl fmt::Debug for ModelSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.model.fmt(f)
    }
}

/// Name of the enum as which models are serialized, with one variant per model.
pub(super) const ENUM: &str = "ModelSpec";
