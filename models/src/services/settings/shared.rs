//! The names under which calls share the state of their policies.

use serde::{Deserialize, Serialize};
use sim_core::Describe;
use sim_core::policy::Layer;
use sim_core::policy::stack::shared::SharedKind;

use super::Edge;
use crate::interface::ignored::IgnoredSetting;

/// Names of a call's policies. Those with one name and equal settings exist once in each calling instance.
/// An override of an edge, such as `web->api=[…]`, names the policies that it writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Shared {
    /// Name of the call's `TokenBucket`, `LeakyBucket`, `Throttle`, `Concurrency` and `ConcurrencyLimits`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limiter: Option<String>,
    /// Name of the call's `Bulkhead`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bulkhead: Option<String>,
    /// Name of the call's `Breaker` or `Resilience4j`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub breaker: Option<String>,
    /// Name of the `budget` of the call's `Retry`, and of its `concurrent_retries`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budget: Option<String>,
    /// Name of the call's `balancer`, with its ejections, health checks and breakers. Only calls to one callee share it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balancer: Option<String>,
    /// Names of single `policies`, by position. They go before the names above, unless they are empty.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<String>,
}

impl Shared {
    pub(super) fn is_empty(&self) -> bool {
        *self == Shared::default()
    }

    pub(in crate::services) fn name(&self, position: Option<usize>, kind: SharedKind) -> Option<&str> {
        if let Some(name) =
            position.and_then(|position| self.policies.get(position)).filter(|name| !name.is_empty())
        {
            return Some(name);
        }
        match kind {
            SharedKind::Limiter => self.limiter.as_deref(),
            SharedKind::Bulkhead => self.bulkhead.as_deref(),
            SharedKind::Breaker => self.breaker.as_deref(),
            SharedKind::Budget => self.budget.as_deref(),
        }
    }
}

impl Edge {
    /// Returns whether two calls of one caller name the same balancer.
    pub(in crate::services) fn names_balancer_of(&self, other: &Edge) -> bool {
        self.shared.balancer.is_some() && self.shared.balancer == other.shared.balancer && self.to == other.to
    }

    pub(in crate::services) fn balances_like(&self, other: &Edge) -> bool {
        self.balancer == other.balancer && self.balance_by == other.balance_by
    }

    /// Returns the name, the kind and the settings of each named policy.
    fn named_policies(&self) -> Vec<(&str, SharedKind, Layer)> {
        let named = self.policies.iter().enumerate().filter_map(|(position, layer)| {
            let (kind, settings) = layer.shared_part()?;
            Some((self.shared.name(Some(position), kind)?, kind, settings))
        });
        named.collect()
    }

    /// Returns the kind and the name of a policy that the other call has only with other settings.
    fn conflict_with(&self, other: &Edge) -> Option<(&'static str, &str)> {
        if self.names_balancer_of(other) && !self.balances_like(other) {
            return Some(("balancer", self.shared.balancer.as_deref()?));
        }
        let others = other.named_policies();
        self.named_policies().into_iter().find_map(|own| {
            let (name, kind, _) = own;
            let has_namesake = others.iter().any(|other| (other.0, other.1) == (name, kind));
            (has_namesake && !others.contains(&own)).then_some((kind.word(), name))
        })
    }
}

/// Returns the first of one caller's calls that cannot share a policy with its namesake, whose settings differ.
pub(super) fn unequal_namesake(calls: &[(String, &Edge)]) -> Option<IgnoredSetting> {
    let sharing = || calls.iter().filter(|(_, call)| !call.shared.is_empty());
    sharing().find_map(|(path, call)| {
        let (kind, name) = sharing().find_map(|(_, other)| call.conflict_with(other))?;
        let problem =
            format!("two calls have different settings for the {kind} `{name}`, so they cannot share it");
        Some(
            IgnoredSetting::new(format!("{path}.shared"), problem, "make them equal, or use two names")
                .kept(),
        )
    })
}
