//! The class of each check, which decides what it requires and how hunts and the shrinker treat it.

use models::interface::progress::Promise;
use sim_core::SimDuration;

use super::{CheckSpec, ModelSpec, Scenario};

/// The evidence that a check judges.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckClass {
    /// The values that clients wrote and read.
    Values,
    /// The effects of operations, which a model may report without values in its replies.
    Effects,
    /// The state of the nodes.
    State,
    /// The progress that the nodes make while the protocol promises it.
    Progress,
    /// A share or a percentile of all operations.
    Objective,
    /// A metric of the run.
    Metric,
    /// The marks and roles that nodes report.
    Marks,
    /// A check of another crate, which declares itself whether it is a safety property.
    Custom { is_safety: bool },
}

impl CheckSpec {
    pub(crate) fn class(&self) -> CheckClass {
        match self {
            CheckSpec::Linearizable
            | CheckSpec::Sequential
            | CheckSpec::Causal
            | CheckSpec::CausalMemory
            | CheckSpec::ReadYourWrites
            | CheckSpec::MonotonicReads
            | CheckSpec::MonotonicWrites
            | CheckSpec::WritesFollowReads
            | CheckSpec::NoStaleReads
            | CheckSpec::Converges(_)
            | CheckSpec::NoLostUpdates(_) => CheckClass::Values,
            CheckSpec::Durable(_)
            | CheckSpec::Delivery { .. }
            | CheckSpec::Consumed { .. }
            | CheckSpec::Effects { .. } => CheckClass::Effects,
            CheckSpec::Invariants | CheckSpec::ReplicasConverge(_) => CheckClass::State,
            CheckSpec::Commits(_) | CheckSpec::CatchesUp(_) | CheckSpec::Learns(_) => CheckClass::Progress,
            CheckSpec::Available(_)
            | CheckSpec::Live(_)
            | CheckSpec::Recovers(_)
            | CheckSpec::Latency { .. }
            | CheckSpec::Objective { .. }
            | CheckSpec::Share { .. } => CheckClass::Objective,
            CheckSpec::Metric(..) => CheckClass::Metric,
            CheckSpec::Count(..)
            | CheckSpec::StableLeader(_)
            | CheckSpec::Reaches(_)
            | CheckSpec::Sometimes(_) => CheckClass::Marks,
            CheckSpec::Own(custom) => CheckClass::Custom { is_safety: custom.is_safety() },
        }
    }

    pub(crate) fn requires_clients(&self) -> bool {
        matches!(self.class(), CheckClass::Values | CheckClass::Effects | CheckClass::Objective)
    }

    /// Returns whether the check is a safety property, which must hold under any faults. Availability and latency checks
    /// are not.
    pub fn holds_under_any_faults(&self) -> bool {
        matches!(
            self.class(),
            CheckClass::Values
                | CheckClass::Effects
                | CheckClass::State
                | CheckClass::Custom { is_safety: true }
        )
    }

    /// Returns the promise that a check of progress requires of the model, and the check's deadline.
    pub fn promise(&self) -> Option<(Promise, SimDuration)> {
        match *self {
            CheckSpec::Commits(within) | CheckSpec::CatchesUp(within) => Some((Promise::Log, within)),
            CheckSpec::Learns(within) => Some((Promise::News, within)),
            _ => None,
        }
    }

    /// Returns false for a check of progress that `model` does not promise.
    pub(crate) fn fits(&self, model: &ModelSpec) -> bool {
        self.promise().is_none_or(|(required, _)| model.get().promise() == Some(required))
    }

    /// Returns whether the check requires progress once faults allow it. A hunt judges these beside the safety properties.
    pub fn is_liveness(&self) -> bool {
        matches!(self, CheckSpec::Recovers(_)) || self.class() == CheckClass::Progress
    }

    /// Returns whether the check bounds an aggregate over all operations: a success rate, a duration or a metric.
    pub fn is_aggregate(&self) -> bool {
        matches!(self.class(), CheckClass::Objective | CheckClass::Metric)
    }

    /// Returns whether the check reads the model's audit trail, if there is one.
    pub fn reads_audit_trail(&self) -> bool {
        matches!(
            self,
            CheckSpec::Durable(_)
                | CheckSpec::Effects { .. }
                | CheckSpec::Consumed { .. }
                | CheckSpec::ReadYourWrites
        )
    }
}

impl Scenario {
    /// Returns whether the model must record its audit trail, if it has one. Mixed versions cannot share a trail.
    pub(crate) fn is_audited(&self) -> bool {
        self.cluster.versions.is_empty() && self.all_checks().any(CheckSpec::reads_audit_trail)
    }
}
