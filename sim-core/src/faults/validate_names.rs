//! Validation of the roles, marks and message kinds that a fault plan names. Without it, a misspelled name would
//! silently target no node or never trigger.

use crate::faults::{Fault, PlannedFault, Target, TriggerCondition};
use crate::policy::failures::FailureKind;
use crate::types::config_error::{ConfigError, InvalidSetting};
use crate::types::vocabulary::{RETRANSMITTED, Vocabulary};

/// The marks that clients and TCP record with any protocol.
const CLIENT_MARKS: [&str; 13] = [
    "breaker closed",
    "breaker opened",
    "held back by client",
    "hedged",
    "late reply discarded",
    FailureKind::REQUEST_MARKS[0],
    FailureKind::REQUEST_MARKS[1],
    FailureKind::REQUEST_MARKS[2],
    FailureKind::REQUEST_MARKS[3],
    FailureKind::REQUEST_MARKS[4],
    RETRANSMITTED,
    "retry budget empty",
    "too late to begin",
];

impl Vocabulary {
    /// Validates all names in a fault plan. Error paths begin with `faults[i]`.
    ///
    /// # Errors
    /// Returns the first name that the model does not define.
    #[doc(hidden)]
    pub fn check_plan(&self, lines: &[PlannedFault]) -> Result<(), InvalidSetting> {
        lines.iter().enumerate().try_for_each(|(i, line)| self.check_line(&format!("faults[{i}]"), line))
    }

    fn check_line(&self, path: &str, line: &PlannedFault) -> Result<(), InvalidSetting> {
        line.when
            .events()
            .iter()
            .try_for_each(|event| self.check_condition(&format!("{path}.when"), event))?;
        if let Target::Role(name) | Target::NotRole(name) = line.target.pool() {
            let role = self.split_role(name).map_or(name.as_str(), |(_, role)| role);
            self.check_role(&format!("{path}.target"), role)?;
        }
        if let Fault::Partition { message_kind: Some(name), .. } = &line.fault {
            require_known(
                &format!("{path}.fault"),
                name,
                "sends messages of the kind",
                self.messages.iter(),
            )?;
        }
        line.until.iter().try_for_each(|event| self.check_condition(&format!("{path}.until"), event))
    }

    /// Validates the role, mark or message kind that an event names.
    pub(crate) fn check_condition(&self, path: &str, event: &TriggerCondition) -> Result<(), InvalidSetting> {
        match event {
            TriggerCondition::Becomes(name) => self.check_role(path, name),
            TriggerCondition::Mark(name) => self.check_mark(path, name),
            TriggerCondition::Sends(name) | TriggerCondition::Receives(name) => {
                require_known(path, name, "sends messages of the kind", self.messages.iter())
            }
            TriggerCondition::Boots
            | TriggerCondition::Crashes
            | TriggerCondition::Invokes(_)
            | TriggerCondition::Syncs
            | TriggerCondition::Logs(_)
            | TriggerCondition::Replies => Ok(()),
        }
    }

    /// Splits a fault's target `group/role` into the group and the role. Returns `None` for a plain role.
    #[must_use]
    #[doc(hidden)]
    pub fn split_role<'t>(&self, target: &'t str) -> Option<(&'t str, &'t str)> {
        target.rsplit_once('/').filter(|_| !self.roles.contains(&target))
    }

    /// Validates a role name.
    ///
    /// # Errors
    /// Fails if no node can have this role.
    #[doc(hidden)]
    pub fn check_role(&self, path: &str, name: &str) -> Result<(), InvalidSetting> {
        require_known(path, name, "has the role", self.roles.iter())
    }

    /// Validates a mark name.
    ///
    /// # Errors
    /// Fails if neither nodes nor clients record this mark.
    #[doc(hidden)]
    pub fn check_mark(&self, path: &str, name: &str) -> Result<(), InvalidSetting> {
        require_known(path, name, "makes the mark", self.marks.iter().chain(&CLIENT_MARKS))
    }

    /// Returns the marks of the nodes and of the clients.
    #[doc(hidden)]
    pub fn all_marks(self) -> impl Iterator<Item = &'static str> {
        self.marks.iter().copied().chain(CLIENT_MARKS)
    }
}

fn require_known<'a>(
    path: &str,
    name: &str,
    says: &str,
    mut words: impl Iterator<Item = &'a &'static str> + Clone,
) -> Result<(), InvalidSetting> {
    if words.clone().any(|word| *word == name) {
        return Ok(());
    }
    let distinct: indexmap::IndexSet<&str> = words.by_ref().copied().collect();
    let names: Vec<String> = distinct.into_iter().map(String::from).collect();
    let list = if names.is_empty() { "none".to_string() } else { names.join(", ") };
    let message = format!("no node of this model {says} \"{name}\"; there are: {list}");
    Err(InvalidSetting { error: ConfigError { path: path.to_string(), message }, names })
}
