//! One fault of a plan, as the engine runs it, and its validation.

use crate::env::random::distribution::Distribution;
use crate::faults::target::Names;
use crate::faults::{Fault, Target, Trigger, TriggerCondition};
use crate::types::peer::Peer;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// A fault to inject: when, where and for how long.
#[derive(Clone, Debug, PartialEq)]
pub struct FaultSpec {
    /// Time or event that triggers an injection.
    pub when: Trigger,
    /// Nodes or clients that each injection affects.
    pub target: Target,
    /// Fault to inject.
    pub fault: Fault,
    /// Duration of each injection. Default: until all faults heal.
    pub duration: Option<Distribution>,
    /// Event that ends an injection before its `duration` is over. Default: none.
    pub until: Option<TriggerCondition>,
    /// Probability that a run includes this fault (swarm testing). Default: 100%.
    pub probability: Ratio,
    /// Minimum number of nodes that this fault leaves running or, if it destroys disk data, leaves with an intact copy.
    /// Default: 0.
    pub min_running: u32,
    /// Time for which no fault must have been active before an injection. An injection that would come earlier is
    /// skipped. Default: 0.
    pub quiet_period: SimDuration,
    /// Number that selects the fault's random stream. A fault with an `id` keeps its draws when other faults are added
    /// or removed. Default: the fault's index in the plan.
    pub id: Option<u32>,
}

/// An invalid setting of a fault.
pub(crate) struct InvalidFault {
    /// Name of the invalid field, without the path to the fault.
    pub(crate) field: &'static str,
    pub(crate) message: String,
}

impl FaultSpec {
    /// A fault with the defaults of all other settings.
    #[must_use]
    pub fn new(when: Trigger, target: Target, fault: Fault) -> FaultSpec {
        FaultSpec {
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
    pub fn lasting(self, duration: SimDuration) -> FaultSpec {
        FaultSpec { duration: Some(Distribution::Fixed(duration)), ..self }
    }

    /// Checks every setting against the names of a cluster.
    pub(crate) fn validate(&self, names: &Names) -> Result<(), InvalidFault> {
        let invalid = |field, message| InvalidFault { field, message };
        self.when.validate().map_err(|reason| invalid("when", reason))?;
        let asks = self.when.events().iter().find_map(|event| match event {
            TriggerCondition::Asks(name) => Some(name),
            _ => None,
        });
        if let Some(name) = asks
            && !names.peer(name).is_some_and(Peer::is_client)
        {
            let reason = match names.clients.checked_sub(1) {
                Some(last) => format!("client \"{name}\" does not exist; use c0 to c{last}"),
                None => format!("client \"{name}\" does not exist; this run has no clients"),
            };
            return Err(invalid("when", reason));
        }
        self.target.validate(names).map_err(|reason| invalid("target", reason))?;
        self.fault.validate(names).map_err(|reason| invalid("fault", reason))?;
        if let Some(duration) = &self.duration {
            duration.validate().map_err(|reason| invalid("lasts", reason))?;
        }
        if matches!(self.fault, Fault::Stale(_)) && self.duration.is_none() {
            return Err(invalid("lasts", "Stale reverts sectors when it ends; set `duration`".into()));
        }
        if matches!(self.fault, Fault::HotKey(_)) && self.target != Target::Clients {
            return Err(invalid(
                "target",
                "HotKey changes the clients' workload; set `target: Clients`".into(),
            ));
        }
        if self.target == Target::Clients && !self.fault.can_target_clients() {
            return Err(invalid(
                "target",
                format!(
                    "Clients: clients have no process, clock or disk for {} to affect",
                    self.fault.name()
                ),
            ));
        }
        if self.target == Target::Cause && !self.when.has_cause() {
            return Err(invalid(
                "target",
                "Cause is the node that triggered the fault; it needs a trigger On(...) or InOrder(...)"
                    .into(),
            ));
        }
        Ok(())
    }
}
