//! The text of a client group. Its default `retry` depends on whether the text states `policies`.

use serde::{Deserialize, Serialize};

use super::load::Load;
use super::retry::RetryConfig;
use super::workload::WorkloadConfig;
use super::{ClientConfig, ConsistencyLevels, Routing};
use crate::policy::Layer;
use crate::policy::backoff::Backoff;
use crate::policy::failures::FailureRules;
use crate::types::time::SimDuration;

/// The names and defaults must match those from which [`ClientConfig`] is described.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename = "ClientConfig")]
pub(super) struct GroupText {
    count: u32,
    load: Load,
    #[serde(alias = "mix")]
    workload: WorkloadConfig,
    #[serde(default)]
    routing: Routing,
    #[serde(default, skip_serializing_if = "ConsistencyLevels::is_empty", alias = "levels")]
    consistency: ConsistencyLevels,
    #[serde(default, skip_serializing_if = "Option::is_none", with = "stated")]
    retry: Option<RetryConfig>,
    #[serde(default, skip_serializing_if = "Option::is_none", with = "stated")]
    policies: Option<Vec<Layer>>,
    #[serde(default, alias = "place")]
    zone: Option<String>,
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

impl From<ClientConfig> for GroupText {
    fn from(group: ClientConfig) -> GroupText {
        let ClientConfig {
            count,
            load,
            workload,
            routing,
            consistency,
            retry,
            policies,
            zone,
            start,
            stop,
            failures,
        } = group;
        let retry = Some(retry).filter(|retry| !retry.is_absent());
        let policies = Some(policies).filter(|policies| !policies.is_empty() || retry.is_none());
        GroupText {
            count,
            load,
            workload,
            routing,
            consistency,
            retry,
            policies,
            zone,
            start,
            stop,
            failures,
        }
    }
}

impl From<GroupText> for ClientConfig {
    fn from(text: GroupText) -> ClientConfig {
        let GroupText {
            count,
            load,
            workload,
            routing,
            consistency,
            retry,
            policies,
            zone,
            start,
            stop,
            failures,
        } = text;
        let unstated = if policies.is_some() { RetryConfig::absent() } else { DEFAULT_RETRY };
        let (retry, policies) = (retry.unwrap_or(unstated), policies.unwrap_or_default());
        ClientConfig {
            count,
            load,
            workload,
            routing,
            consistency,
            retry,
            policies,
            zone,
            start,
            stop,
            failures,
        }
    }
}
