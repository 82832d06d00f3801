//! One fault of a plan.

use serde::{Deserialize, Serialize};

use crate::env::random::distribution::Distribution;
use crate::faults::{Fault, Target, Trigger, TriggerCondition};
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// One entry of the fault plan: which fault to inject, when, where and for how long.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct PlannedFault {
    /// Time or event that triggers the fault.
    pub when: Trigger,
    /// Nodes or clients to inject the fault into. Default: one random node.
    #[serde(default)]
    pub target: Target,
    /// Fault to inject.
    pub fault: Fault,
    /// Duration of the fault. Default: until all faults heal, at the end of `run.duration`.
    #[serde(default, alias = "lasts")]
    pub duration: Option<Distribution>,
    /// Event that ends the fault early, before `duration` has elapsed. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<TriggerCondition>,
    /// Probability that a run includes this fault. With several such faults, each seed tests a different subset (swarm
    /// testing). Default: 100%.
    #[serde(default = "always", alias = "swarm")]
    pub probability: Ratio,
    /// Minimum number of nodes to keep running. Crashes, restarts and pauses skip any target that would leave fewer.
    /// Faults that destroy disk data leave this many nodes with an intact copy, meaning one that was never damaged or
    /// has caught up since. Default: 0.
    #[serde(default, alias = "keep_up")]
    pub min_running: u32,
    /// Time for which no fault of the plan must have been active before an injection. An injection that would come
    /// earlier, or during another fault, is skipped. With 0, nothing is skipped. Default: 0.
    #[serde(default, skip_serializing_if = "is_zero", alias = "calm")]
    pub quiet_period: SimDuration,
    /// Id that selects this fault's random stream. Set it to keep the fault's times, targets and durations when other
    /// faults are added or removed. Default: the fault's index in the list, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
}

pub(crate) fn always() -> Ratio {
    Ratio::ONE
}

fn is_zero(span: &SimDuration) -> bool {
    *span == SimDuration::ZERO
}

impl PlannedFault {
    /// Creates an entry whose fault lasts until all faults heal.
    #[must_use]
    pub fn new(when: Trigger, target: Target, fault: Fault) -> PlannedFault {
        PlannedFault {
            when,
            target,
            fault,
            duration: None,
            until: None,
            probability: Ratio::ONE,
            min_running: 0,
            quiet_period: SimDuration::ZERO,
            id: None,
        }
    }

    /// Sets a fixed duration for the fault.
    #[must_use]
    pub fn lasting(self, span: SimDuration) -> PlannedFault {
        PlannedFault { duration: Some(Distribution::Fixed(span)), ..self }
    }
}

/// Returns the id of each entry, which defaults to its index.
#[must_use]
pub fn identities(lines: &[PlannedFault]) -> Vec<u32> {
    lines.iter().enumerate().map(|(index, line)| line.id.unwrap_or(index as u32)).collect()
}
