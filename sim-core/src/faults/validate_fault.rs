//! The validation of one fault of a plan.

use crate::faults::target::Names;
use crate::faults::{Fault, PlannedFault, Target, TriggerCondition};
use crate::types::config_error::ConfigError;
use crate::types::peer::Peer;

impl PlannedFault {
    /// Checks every setting against the names of a cluster.
    pub(crate) fn validate(&self, names: &Names) -> Result<(), ConfigError> {
        self.when.validate().map_err(|error| error.within("when"))?;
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
            return Err(ConfigError::new("when", reason));
        }
        self.target.validate(names).map_err(|error| error.within("target"))?;
        self.fault.validate(names).map_err(|error| error.within("fault"))?;
        if let Some(duration) = &self.duration {
            duration.validate().map_err(|error| error.within("duration"))?;
        }
        if matches!(self.fault, Fault::Stale(_)) && self.duration.is_none() {
            return Err(ConfigError::new("duration", "Stale reverts sectors when it ends; set `duration`"));
        }
        if matches!(self.fault, Fault::HotKey(_)) && self.target != Target::Clients {
            return Err(ConfigError::new(
                "target",
                "HotKey changes the clients' workload; set `target: Clients`",
            ));
        }
        if self.target == Target::Clients && !self.fault.can_target_clients() {
            return Err(ConfigError::new(
                "target",
                format!("clients have no process, clock or disk for {} to affect", self.fault.name()),
            ));
        }
        if self.target == Target::Cause && !self.when.has_cause() {
            return Err(ConfigError::new(
                "target",
                "Cause is the node that triggered the fault; it needs a trigger On(...) or InOrder(...)",
            ));
        }
        Ok(())
    }
}
