//! Implements the type-erased `AnyModel` trait for every `Model`, so that a scenario can hold any model.

use std::any::TypeId;

use models::interface::capabilities::{Capabilities, capabilities_of, probes_of};
use models::interface::external::External;
use models::interface::progress::Promise;
use models::interface::runnable::Runnable;
use models::interface::spans::SpanKind;
use models::interface::{Cluster, CommonQuantity, Delays, Knob, Model};
use sim_core::clients::ClientConfig;
use sim_core::records::audit::Contract;
use sim_core::records::terminology::MethodNames;
use sim_core::{
    Call, ConfigError, ConsistencyLevel, NetworkConfig, Node, SimDuration, Terminology, TraceSpan,
};

use crate::format::schema::{AnyModel, ModelConstants};

impl<M: Model> AnyModel for M {
    fn constants(&self) -> ModelConstants {
        ModelConstants {
            name: M::NAME,
            levels: M::LEVELS,
            values: M::VALUES,
            replicated: M::REPLICATED,
            has_invariants: TypeId::of::<M::Invariants>() != TypeId::of::<()>(),
            message_kinds: M::Node::MESSAGE_KINDS,
            words: [M::WORDS, M::Node::WORDS],
        }
    }
    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        Model::check_settings(self, cluster)
    }
    fn validate_network(&self, network: &NetworkConfig) -> Result<(), ConfigError> {
        (M::HOOKS.check_network)(self, network)
    }
    fn validate_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        capabilities_of(self).clients.map_or(Ok(()), |rules| rules.check_clients(cluster, clients))
    }
    fn validate_versions(&self) -> Result<(), ConfigError> {
        Model::validate_versions(self)
    }
    fn validate_level(&self, cluster: &Cluster, level: ConsistencyLevel) -> Result<(), String> {
        Model::validate_level(self, cluster, level)
    }
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        Model::knobs(self, cluster)
    }
    fn offers(&self, call: &Call) -> bool {
        Model::offers(self, call)
    }
    fn doubtful(&self) -> Option<(&'static str, String)> {
        Model::doubtful(self)
    }
    fn doubtful_fault(&self, cluster: &Cluster, fault: &sim_core::faults::Fault) -> Option<String> {
        capabilities_of(self).faults?.warning(cluster, fault)
    }
    fn has_planned_stops(&self) -> bool {
        Model::has_planned_stops(self)
    }
    fn size(&self) -> Option<u32> {
        Model::size(self)
    }
    fn time_passes(&self, delays: &Delays) -> bool {
        Model::time_passes(self, delays)
    }
    fn memory(&self, cluster: &Cluster) -> u64 {
        Model::memory(self, cluster)
    }
    fn may_deadlock(&self) -> bool {
        probes_of(self).deadlocks.is_some()
    }
    fn promise(&self) -> Option<Promise> {
        Some(probes_of(self).progress?.promise())
    }
    fn capabilities(&self) -> Capabilities<'_> {
        capabilities_of(self)
    }
    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        Model::quantities(self)
    }
    fn planned(&self) -> Vec<(String, SimDuration, SimDuration)> {
        Model::planned(self)
    }
    fn span_kinds(&self, cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind> {
        Model::span_kinds(self, cluster, spans)
    }
    fn contract(&self) -> Option<Contract> {
        Some(probes_of(self).audit?.contract())
    }
    fn terminology(&self) -> Terminology {
        M::terminology()
    }
    fn methods(&self) -> MethodNames {
        capabilities_of(self)
            .external
            .map_or_else(|| MethodNames::new(Model::methods(self)), External::method_names)
    }
    fn runnable(&self) -> &dyn Runnable {
        (M::HOOKS.runnable)(self)
    }
}
