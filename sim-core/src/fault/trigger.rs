//! Triggers of fault lines.

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::random::distribution::Distribution;
use crate::time::Span;
use crate::units::{Rate, Ratio};

/// Time or event at which a fault strikes. Times count from the start of the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Trigger {
    /// Once, at this time.
    At(Span),
    /// Repeatedly, with a random gap before each strike.
    Every {
        /// Gap before each strike.
        gap: Distribution,
        /// Start of the first gap; no strike comes earlier. Default: 0.
        #[serde(default)]
        from: Span,
        /// End of the strikes, exclusive. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<Span>,
    },
    /// Randomly, as a Poisson process.
    Randomly {
        /// Mean rate of strikes.
        rate: Rate,
        /// Start of the process; no strike comes earlier. Default: 0.
        #[serde(default)]
        from: Span,
        /// End of the process, exclusive. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<Span>,
    },
    /// With a fixed probability at every step of a clock.
    Chance {
        /// Probability of a strike at each step.
        probability: Ratio,
        /// Length of a step.
        step: Span,
        /// Start of the first step; no strike comes earlier. Default: 0.
        #[serde(default)]
        from: Span,
        /// End of the steps, exclusive. Default: the end of `run.duration`.
        #[serde(default)]
        until: Option<Span>,
    },
    /// When an event occurs in the system.
    On {
        /// Event to wait for.
        event: Event,
        /// Delay between the event and the strike. Default: 0.
        #[serde(default)]
        after: Span,
        /// Number of matching events to ignore first. Default: 0.
        #[serde(default)]
        skip: u32,
        /// Maximum number of strikes. Default: 1.
        #[serde(default = "once")]
        times: u32,
        /// Time before which events are ignored. Default: 0.
        #[serde(default)]
        from: Span,
    },
    /// When several events have occurred, one after another:
    /// `InOrder(events: [Becomes("leader"), Becomes("leader"), Sends("append")])` waits for the first append after the second
    /// election.
    InOrder {
        /// Events to wait for. Each counts once the one before it has occurred.
        events: Vec<Event>,
        /// Delay between the last event and the strike. Default: 0.
        #[serde(default)]
        after: Span,
        /// Maximum number of strikes; the events start again after each. Default: 1.
        #[serde(default = "once")]
        times: u32,
    },
}

/// An event at a node or a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Event {
    /// A node takes this role: `Becomes("leader")`.
    Becomes(String),
    /// A node records this mark.
    Mark(String),
    /// A node boots, including its first boot.
    Boots,
    /// A node goes down.
    Crashes,
    /// This client sends a new operation: `Asks("c0")` for the first client. The node that receives it is the cause. With
    /// `skip: 4`, the fault waits for the client's fifth operation.
    #[serde(alias = "Invokes")]
    #[describe(prefer_alias)]
    Asks(String),
    /// A node sends a message of this kind to another one: `Sends("append")`.
    Sends(String),
    /// A node receives a message of this kind.
    Receives(String),
    /// A node tells a client that its operation is done. In a replicated system, its entry is committed then.
    #[serde(alias = "Replies")]
    #[describe(prefer_alias)]
    Answers,
}

fn once() -> u32 {
    1
}

impl Trigger {
    /// The events that the trigger waits for.
    pub(crate) fn events(&self) -> &[Event] {
        match self {
            Trigger::On { event, .. } => std::slice::from_ref(event),
            Trigger::InOrder { events, .. } => events,
            _ => &[],
        }
    }

    /// Whether an event strikes, so that there is a node that caused it.
    #[must_use]
    pub fn has_cause(&self) -> bool {
        matches!(self, Trigger::On { .. } | Trigger::InOrder { .. })
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        let bounds = match self {
            Trigger::Every { from, until, .. }
            | Trigger::Randomly { from, until, .. }
            | Trigger::Chance { from, until, .. } => until.map(|until| (*from, until)),
            _ => None,
        };
        if let Some((from, until)) = bounds.filter(|(from, until)| from >= until) {
            return Err(format!("until: it would never strike between {from} and {until}"));
        }
        match self {
            Trigger::Every { gap, .. } => {
                gap.validate().map_err(|why| format!("gap: {why}"))?;
                if gap.mean() == Some(Span::ZERO) {
                    return Err("gap: strikes without a gap would never end".into());
                }
                Ok(())
            }
            Trigger::Chance { step, .. } if *step == Span::ZERO => {
                Err("step: a step has a length above 0".into())
            }
            Trigger::InOrder { events, .. } if events.is_empty() => Err("events: at least one".into()),
            Trigger::On { times: 0, .. } | Trigger::InOrder { times: 0, .. } => {
                Err("times: it would never strike; at least 1".into())
            }
            _ => Ok(()),
        }
    }
}
