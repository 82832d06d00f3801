//! The field `failures` of a client group in scenario files.
//!
//! [`Scenario`] and [`ClientConfig`] are released and exhaustive, so neither can have the field. A scenario keeps the
//! rules in its opaque [`ModelSpec`], by group index. It is read, written and compared as the types of this file, which
//! have the field.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::__private::clients::RetryConfig;
use sim_core::__private::{
    Backoff, Change, ClientConfig, ConsistencyLevels, Description, Layer, Member, PlannedFault, Shape,
};
use sim_core::{Describe, FailureRules, Load, Routing, SimDuration, WorkloadConfig};

use super::load::LOAD;
use super::{CheckSpec, ClusterSpec, Expect, ModelSpec, NetworkSpec, RunSpec, Scenario};

impl Scenario {
    /// Returns the `failures` of the client group with index `group`.
    #[must_use]
    pub fn failure_rules(&self, group: usize) -> FailureRules {
        self.model.failure_rules.get(group).cloned().unwrap_or_default()
    }

    /// Sets the `failures` of the client group with index `group`, if there is one. The rules are stored in `model`: set
    /// them again after you replace `model` or reorder `clients`.
    pub fn set_failure_rules(&mut self, group: usize, rules: FailureRules) {
        let all = &mut self.model.failure_rules;
        all.resize_with(self.clients.len(), FailureRules::default);
        if let Some(own) = all.get_mut(group) {
            *own = rules;
        }
    }

    /// Replaces the model, and keeps the `failures` of the client groups.
    pub(crate) fn replace_model(&mut self, model: ModelSpec) {
        self.model.failure_rules = std::mem::replace(&mut self.model, model).failure_rules;
    }

    /// Removes a client group and its `failures`.
    pub(crate) fn remove_client_group(&mut self, group: usize) {
        self.clients.remove(group);
        if group < self.model.failure_rules.len() {
            self.model.failure_rules.remove(group);
        }
    }
}

impl PartialEq for Scenario {
    fn eq(&self, other: &Scenario) -> bool {
        ScenarioText::from(self.clone()) == ScenarioText::from(other.clone())
    }
}

impl Serialize for Scenario {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        ScenarioText::from(self.clone()).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Scenario {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Scenario, D::Error> {
        ScenarioText::deserialize(deserializer).map(Scenario::from)
    }
}

impl Describe for Scenario {
    const SHAPE: Shape = Shape::Named(|| {
        edited(Scenario::DERIVED, |members| {
            let clients = members.iter().position(|member| member.name == "clients").expect("a field");
            members[clients].shape = Shape::List(&GROUP_SHAPE);
            members.insert(clients + 1, LOAD);
        })
    });
}

const GROUP_SHAPE: Shape = Shape::Named(|| {
    edited(ClientConfig::SHAPE, |members| members.extend(AddedFields::SHAPE.members().iter()))
});

#[derive(Describe)]
#[expect(dead_code, reason = "only the description is used")]
struct AddedFields {
    /// Rules for the kinds of failure, and for late replies. Default: all kinds are treated alike.
    #[serde(default)]
    failures: FailureRules,
}

/// Returns the description of a struct, with its fields changed by `edit`.
fn edited(shape: Shape, edit: fn(&mut Vec<Member>)) -> Description {
    let mut description = shape.description().expect("a struct has a description");
    edit(description.members.to_mut());
    description
}

/// A [`Scenario`] as files have it. The serde attributes must match those from which `Scenario` is described.
#[derive(PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename = "Scenario")]
struct ScenarioText {
    #[serde(default, alias = "description")]
    about: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
    model: ModelSpec,
    #[serde(default)]
    cluster: ClusterSpec,
    // `short_forms` adds the default, so generated text always states the network.
    network: NetworkSpec,
    #[serde(default)]
    clients: Vec<GroupText>,
    #[serde(default)]
    faults: Vec<PlannedFault>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", alias = "interventions")]
    changes: Vec<Change>,
    run: RunSpec,
    #[serde(default)]
    checks: Vec<CheckSpec>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", alias = "demonstrates")]
    shows: Vec<CheckSpec>,
    #[serde(default)]
    expect: Expect,
    #[serde(default)]
    seed: Option<u64>,
    #[serde(default)]
    tie_break: Option<u64>,
}

/// A [`ClientConfig`] with its rules. The serde attributes must match those of `ClientConfig`.
#[derive(PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename = "ClientConfig")]
struct GroupText {
    count: u32,
    load: Load,
    #[serde(rename = "workload", alias = "mix")]
    mix: WorkloadConfig,
    #[serde(default)]
    routing: Routing,
    #[serde(default, skip_serializing_if = "ConsistencyLevels::is_empty", alias = "consistency")]
    levels: ConsistencyLevels,
    #[serde(default, skip_serializing_if = "Option::is_none", with = "stated")]
    retry: Option<RetryConfig>,
    #[serde(default, skip_serializing_if = "Option::is_none", with = "stated")]
    policies: Option<Vec<Layer>>,
    #[serde(default, rename = "zone", alias = "place")]
    place: Option<String>,
    #[serde(default)]
    start: SimDuration,
    #[serde(default)]
    stop: Option<SimDuration>,
    #[serde(default, skip_serializing_if = "FailureRules::is_default")]
    failures: FailureRules,
}

/// The `retry` of a group that has neither `retry` nor `policies`.
const DEFAULT_RETRY: RetryConfig =
    RetryConfig { timeout: SimDuration::secs(1), attempts: 1, backoff: Backoff::None, guards: Vec::new() };

/// Reads and writes a field that is `None` only if the file omits it.
mod stated {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<T: Serialize, S: Serializer>(
        field: &Option<T>,
        out: S,
    ) -> Result<S::Ok, S::Error> {
        match field {
            Some(value) => value.serialize(out),
            None => out.serialize_none(),
        }
    }

    pub(super) fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
        text: D,
    ) -> Result<Option<T>, D::Error> {
        T::deserialize(text).map(Some)
    }
}

impl From<Scenario> for ScenarioText {
    fn from(mut scenario: Scenario) -> ScenarioText {
        let mut rules = std::mem::take(&mut scenario.model.failure_rules).into_iter();
        let group = |group: ClientConfig| {
            let ClientConfig { count, load, mix, routing, levels, retry, policies, place, start, stop } =
                group;
            let failures = rules.next().unwrap_or_default();
            let retry = Some(retry).filter(|retry| !retry.is_absent());
            let policies = Some(policies).filter(|policies| !policies.is_empty() || retry.is_none());
            GroupText { count, load, mix, routing, levels, retry, policies, place, start, stop, failures }
        };
        ScenarioText {
            about: scenario.about,
            tags: scenario.tags,
            model: scenario.model,
            cluster: scenario.cluster,
            network: scenario.network,
            clients: scenario.clients.into_iter().map(group).collect(),
            faults: scenario.faults,
            changes: scenario.changes,
            run: scenario.run,
            checks: scenario.checks,
            shows: scenario.shows,
            expect: scenario.expect,
            seed: scenario.seed,
            tie_break: scenario.tie_break,
        }
    }
}

impl From<ScenarioText> for Scenario {
    fn from(mut text: ScenarioText) -> Scenario {
        let group = |group: GroupText| {
            let GroupText {
                count,
                load,
                mix,
                routing,
                levels,
                retry,
                policies,
                place,
                start,
                stop,
                failures,
            } = group;
            let unstated = if policies.is_some() { RetryConfig::absent() } else { DEFAULT_RETRY };
            let (retry, policies) = (retry.unwrap_or(unstated), policies.unwrap_or_default());
            (
                ClientConfig { count, load, mix, routing, levels, retry, policies, place, start, stop },
                failures,
            )
        };
        let clients;
        (clients, text.model.failure_rules) = text.clients.into_iter().map(group).unzip();
        Scenario {
            about: text.about,
            tags: text.tags,
            model: text.model,
            cluster: text.cluster,
            network: text.network,
            clients,
            faults: text.faults,
            changes: text.changes,
            run: text.run,
            checks: text.checks,
            shows: text.shows,
            expect: text.expect,
            seed: text.seed,
            tie_break: text.tie_break,
        }
    }
}
