//! Triggers, which determine when a fault is injected.

use serde::{Deserialize, Serialize};

use crate::env::random::distribution::Distribution;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::{Rate, Ratio};

/// Time or event at which a fault is injected. Times count from the start of the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Trigger {
    /// Once, at this time.
    At(SimDuration),
    /// Repeatedly, with a random gap before each injection.
    Every {
        /// Time from the previous injection, or from `from`, to the next injection.
        gap: Distribution,
        /// Time at which the first gap starts. Default: 0.
        #[serde(default)]
        from: SimDuration,
        /// Time from which there are no more injections. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<SimDuration>,
    },
    /// Randomly, as a Poisson process.
    Randomly {
        /// Mean rate of injections.
        rate: Rate,
        /// Earliest time of an injection. Default: 0.
        #[serde(default)]
        from: SimDuration,
        /// Time from which there are no more injections. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<SimDuration>,
    },
    /// With a fixed probability at regular intervals.
    Chance {
        /// Probability of an injection at each step.
        probability: Ratio,
        /// Time between steps.
        step: SimDuration,
        /// Time at which the first step starts. Default: 0.
        #[serde(default)]
        from: SimDuration,
        /// Time from which there are no more injections. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<SimDuration>,
    },
    /// When an event occurs in the system.
    On {
        /// Event to wait for.
        event: TriggerCondition,
        /// Delay between the event and the injection. Default: 0.
        #[serde(default)]
        after: SimDuration,
        /// Number of matching events to ignore first. Default: 0.
        #[serde(default)]
        skip: u32,
        /// Maximum number of injections. Default: 1.
        #[serde(default = "once")]
        times: u32,
        /// Time before which events are ignored. Default: 0.
        #[serde(default)]
        from: SimDuration,
    },
    /// After a sequence of events. `InOrder(events: [Becomes("leader"), Becomes("leader"), Sends("append")])` waits for
    /// the first append after the second election.
    InOrder {
        /// Events to wait for, in order.
        events: Vec<TriggerCondition>,
        /// Delay between the last event and the injection. Default: 0.
        #[serde(default)]
        after: SimDuration,
        /// Maximum number of injections. The sequence starts over after each. Default: 1.
        #[serde(default = "once")]
        times: u32,
    },
}

/// An event at a node or a client that can start or end a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum TriggerCondition {
    /// A node takes this role: `Becomes("leader")`.
    Becomes(String),
    /// A node records a mark (a named event) with this name.
    Mark(String),
    /// A node boots, including its first boot.
    Boots,
    /// A node goes down.
    Crashes,
    /// The named client starts a new operation: `Invokes("c0")` for the first client. The target `Cause` is the node
    /// that receives the operation. With `skip: 4`, the fault waits for the client's fifth operation.
    #[serde(alias = "Asks")]
    Invokes(String),
    /// A node sends a message of this kind to another node: `Sends("append")`.
    Sends(String),
    /// A node receives a message of this kind.
    Receives(String),
    /// A node replies to a client that its operation is done. In a replicated system, the entry is committed by then.
    /// Of real servers, the target `Cause` is the server that has answered, wherever the client runs.
    #[serde(alias = "Answers")]
    Replies,
    /// A node begins to sync its disk. With `skip: 4`, a crash interrupts the fifth sync.
    Syncs,
    /// A node logs a line that contains this text, in which `*` stands for any characters: `Logs("term * is over")`.
    Logs(String),
}

fn once() -> u32 {
    1
}

impl Trigger {
    /// Returns the events that the trigger waits for.
    pub(crate) fn events(&self) -> &[TriggerCondition] {
        match self {
            Trigger::On { event, .. } => std::slice::from_ref(event),
            Trigger::InOrder { events, .. } => events,
            _ => &[],
        }
    }

    /// Returns true for event triggers, where `Target::Cause` can refer to the node that had the event.
    #[must_use]
    pub fn has_cause(&self) -> bool {
        matches!(self, Trigger::On { .. } | Trigger::InOrder { .. })
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let bounds = match self {
            Trigger::Every { from, until, .. }
            | Trigger::Randomly { from, until, .. }
            | Trigger::Chance { from, until, .. } => until.map(|until| (*from, until)),
            _ => None,
        };
        if let Some((from, until)) = bounds.filter(|(from, until)| from >= until) {
            return Err(ConfigError::new(
                "until",
                format!("must be later than `from`; no fault can be injected between {from} and {until}"),
            ));
        }
        match self {
            Trigger::Every { gap, .. } => {
                gap.validate().map_err(|error| error.within("gap"))?;
                if gap.mean() == Some(SimDuration::ZERO) {
                    return Err(ConfigError::new(
                        "gap",
                        "must be above 0, or the injections would never end",
                    ));
                }
                Ok(())
            }
            Trigger::Chance { step, .. } if *step == SimDuration::ZERO => {
                Err(ConfigError::new("step", "must be above 0"))
            }
            Trigger::InOrder { events, .. } if events.is_empty() => {
                Err(ConfigError::new("events", "at least one"))
            }
            Trigger::On { times: 0, .. } | Trigger::InOrder { times: 0, .. } => {
                Err(ConfigError::new("times", "must be at least 1"))
            }
            _ => Ok(()),
        }
    }
}

/// Returns whether a line of a log satisfies [`TriggerCondition::Logs`] with this pattern.
#[must_use]
pub fn log_matches(line: &str, pattern: &str) -> bool {
    pattern.split('*').try_fold(line, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}
