//! Validates a client group's `failures`.

use crate::clients::ClientConfig;
use crate::clients::load::Load;
use crate::policy::Guard;
use crate::policy::failures::{FailureRules, Policies};
use crate::types::config_error::ConfigError;

impl FailureRules {
    /// Checks that each rule can have an effect on a client group.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate_for_group(&self, group: &ClientConfig) -> Result<(), ConfigError> {
        if self.eject_on.is_some() {
            return Err(ConfigError::new(
                "eject_on",
                "clients eject no nodes; set it on a call between services, or remove it",
            ));
        }
        if self.concurrent_retries.is_some() && matches!(group.load, Load::Closed { .. }) {
            let reason =
                "a client in a closed loop has one operation at a time; use an open loop, or remove it";
            return Err(ConfigError::new("concurrent_retries", reason));
        }
        let mut policies = Policies::of(&group.policies);
        policies.retries |= group.retry.attempts > 1;
        for guard in &group.retry.guards {
            policies.hedges |= matches!(guard, Guard::Hedge(_));
            policies.breaks |= matches!(guard, Guard::Breaker(_));
        }
        self.validate(policies)
    }
}
