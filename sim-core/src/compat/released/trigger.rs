//! The released triggers of faults.

use super::frozen::{Frozen, frozen_enum, like_living, opaque_duration};
use crate::env::random::distribution::Distribution;
use crate::faults as living;
use crate::types::time::SimDuration;
use crate::types::units::{Rate, Ratio};

frozen_enum! {
    /// Time or event at which a fault is injected. Times count from the start of the run.
    #[derive(Clone, Debug, PartialEq)]
    Trigger = living::Trigger {
        /// Once, at this time.
        At(at: SimDuration),
        /// Repeatedly, with a random gap before each injection.
        Every {
            /// Time from the previous injection, or from `from`, to the next injection.
            gap: Distribution,
            /// Time at which the first gap starts. Default: 0.
            from: SimDuration,
            /// Time from which there are no more injections. Default: the end of `run.duration`.
            until: Option<SimDuration>,
        },
        /// Randomly, as a Poisson process.
        Randomly {
            /// Mean rate of injections.
            rate: Rate,
            /// Earliest time of an injection. Default: 0.
            from: SimDuration,
            /// Time from which there are no more injections. Default: the end of `run.duration`.
            until: Option<SimDuration>,
        },
        /// With a fixed probability at regular intervals.
        Chance {
            /// Probability of an injection at each step.
            probability: Ratio,
            /// Time between steps.
            step: SimDuration,
            /// Time at which the first step starts. Default: 0.
            from: SimDuration,
            /// Time from which there are no more injections. Default: the end of `run.duration`.
            until: Option<SimDuration>,
        },
        /// When an event occurs in the system.
        On {
            /// Event to wait for.
            event: Event as frozen,
            /// Delay between the event and the injection. Default: 0.
            after: SimDuration,
            /// Number of matching events to ignore first. Default: 0.
            skip: u32,
            /// Maximum number of injections. Default: 1.
            times: u32,
            /// Time before which events are ignored. Default: 0.
            from: SimDuration,
        },
        /// After a sequence of events. `InOrder(events: [Becomes("leader"), Becomes("leader"), Sends("append")])` waits for
        /// the first append after the second election.
        InOrder {
            /// Events to wait for, in order.
            events: Vec<Event> as frozen,
            /// Delay between the last event and the injection. Default: 0.
            after: SimDuration,
            /// Maximum number of injections. The sequence starts over after each. Default: 1.
            times: u32,
        },
    }; carrier |text| Trigger::At(opaque_duration(&text))
}

frozen_enum! {
    /// An event at a node or a client that can start or end a fault.
    ///
    /// An event without a variant here, such as `Syncs`, is an opaque `Mark`.
    #[derive(Clone, Debug, PartialEq, Eq)]
    Event = living::TriggerCondition {
        /// A node takes this role: `Becomes("leader")`.
        Becomes(name: String),
        /// A node records a mark (a named event) with this name.
        Mark(name: String),
        /// A node boots, including its first boot.
        Boots,
        /// A node goes down.
        Crashes,
        /// The named client starts a new operation: `Invokes("c0")` for the first client. The target `Cause` is the node
        /// that receives the operation. With `skip: 4`, the fault waits for the client's fifth operation.
        Asks(name: String),
        /// A node sends a message of this kind to another node: `Sends("append")`.
        Sends(name: String),
        /// A node receives a message of this kind.
        Receives(name: String),
        /// A node replies to a client that its operation is done. In a replicated system, the entry is committed by then.
        Answers,
    }; carrier |text| Event::Mark(format!("squall: {text}"))
}

like_living!(Trigger, Event);

impl Trigger {
    /// Returns true for event triggers, where `Target::Cause` can refer to the node that had the event.
    #[must_use]
    pub fn has_cause(&self) -> bool {
        self.thaw().has_cause()
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), String> {
        self.thaw().validate()
    }
}

impl crate::types::vocabulary::Vocabulary {
    /// Validates the role, mark or message kind that an event names.
    ///
    /// # Errors
    /// Fails if the model does not define the name.
    pub fn check_event(
        &self,
        path: &str,
        event: &Event,
    ) -> Result<(), living::validate_names::UndefinedName> {
        self.check_condition(path, &event.thaw())
    }
}
