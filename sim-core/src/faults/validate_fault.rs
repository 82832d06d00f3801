//! The validation of one fault of a plan.

use crate::faults::target::Names;
use crate::faults::{Fault, PlannedFault, Target, TriggerCondition};
use crate::types::peer::Peer;

/// An invalid setting of a fault.
pub(crate) struct InvalidFault {
    /// Name of the invalid field, without the path to the fault.
    pub(crate) field: &'static str,
    pub(crate) message: String,
}

impl PlannedFault {
    /// Checks every setting against the names of a cluster.
    pub(crate) fn validate(&self, names: &Names) -> Result<(), InvalidFault> {
        let invalid = |field, message| InvalidFault { field, message };
        self.when.validate().map_err(|reason| invalid("when", reason))?;
        let asks = self.when.events().iter().find_map(|event| match event {
            TriggerCondition::Invokes(name) => Some(name),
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
            duration.validate().map_err(|reason| invalid("duration", reason))?;
        }
        if matches!(self.fault, Fault::Stale(_)) && self.duration.is_none() {
            return Err(invalid("duration", "Stale reverts sectors when it ends; set `duration`".into()));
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
