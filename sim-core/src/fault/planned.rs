//! A fault as scenario files write it. It converts into a [`FaultSpec`] when a run starts.

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::fault::{Event, Fault, FaultSpec, Target, Trigger};
use crate::random::distribution::Distribution;
use crate::time::Span;
use crate::units::Ratio;

/// One line of a fault plan, with an identity for its random draws.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct PlannedFault {
    /// Time or event at which the fault strikes.
    pub when: Trigger,
    /// Nodes or clients that the fault strikes. Default: one random node.
    #[serde(default)]
    pub target: Target,
    /// Fault to inject.
    pub fault: Fault,
    /// Duration of the fault. Default: until all faults heal, at the end of `run.duration`.
    #[serde(default, alias = "duration")]
    #[describe(prefer_alias)]
    pub lasts: Option<Distribution>,
    /// Event that ends the fault, if it comes before the end of `lasts`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Event>,
    /// Probability that a run includes this line. With several such lines, each seed tests a different subset (swarm
    /// testing). Default: 100%.
    #[serde(default = "always", alias = "probability")]
    #[describe(prefer_alias)]
    pub swarm: Ratio,
    /// Minimum number of nodes left running. Crashes, restarts and pauses spare targets to keep it. Faults that destroy data
    /// on disks leave as many nodes with a whole copy: one that was not struck, or that has caught up since. Default: 0.
    #[serde(default, rename = "min_running", alias = "keep_up")]
    pub keep_up: u32,
    /// Minimum time since the plan's last fault ended. A strike that comes earlier, or during a fault, is left out. Default: 0.
    #[serde(default, skip_serializing_if = "is_zero", rename = "quiet_period", alias = "calm")]
    pub calm: Span,
    /// Identity of the line. Its random times, targets and durations belong to it, so that they stay when other lines
    /// are added or removed. Default: the line's place, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
}

pub(crate) fn always() -> Ratio {
    Ratio::ONE
}

fn is_zero(span: &Span) -> bool {
    *span == Span::ZERO
}

impl PlannedFault {
    /// A line that strikes these targets once and lasts until all faults heal.
    #[must_use]
    pub fn new(when: Trigger, target: Target, fault: Fault) -> PlannedFault {
        let FaultSpec { when, target, fault, duration, until, probability, min_running, quiet_period, id } =
            FaultSpec::new(when, target, fault);
        PlannedFault {
            when,
            target,
            fault,
            lasts: duration,
            until,
            swarm: probability,
            keep_up: min_running,
            calm: quiet_period,
            id,
        }
    }

    /// The same line with this duration.
    #[must_use]
    pub fn lasting(self, span: Span) -> PlannedFault {
        PlannedFault { lasts: Some(Distribution::Fixed(span)), ..self }
    }
}

impl From<PlannedFault> for FaultSpec {
    fn from(planned: PlannedFault) -> FaultSpec {
        let PlannedFault { when, target, fault, lasts, until, swarm, keep_up, calm, id } = planned;
        FaultSpec {
            when,
            target,
            fault,
            duration: lasts,
            until,
            probability: swarm,
            min_running: keep_up,
            quiet_period: calm,
            id,
        }
    }
}

/// The identities of these lines: their own, or their places.
#[must_use]
pub fn identities(lines: &[PlannedFault]) -> Vec<u32> {
    lines.iter().enumerate().map(|(place, line)| line.id.unwrap_or(place as u32)).collect()
}
