//! The released `SimEvent` and `Step`, and the adapter for the observers that take them.

use smallvec::SmallVec;

use super::effect::Effect;
use super::frozen::Frozen;
use super::input::NodeInput;
use super::record::Injection;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::{States, observer};
use crate::env::network::DropReason;
use crate::nodes::RequestId;
use crate::records::ProcessEvent;
use crate::records::history::Entry;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// A simulation event, reported to observers before it takes effect.
#[derive(Debug)]
pub enum SimEvent<'a, N: EngineNode> {
    /// A node is about to handle an input.
    Work {
        /// The node whose handler will run.
        node: Peer,
        /// The input to the handler.
        work: &'a NodeInput<N>,
    },
    /// A message was dropped.
    Dropped {
        /// The sender.
        from: Peer,
        /// The intended receiver.
        to: Peer,
        /// The message's kind.
        kind: &'static str,
        /// The reason for the drop. `None` if the receiver was down.
        why: Option<DropReason>,
    },
    /// A client invoked an operation.
    Invoked(&'a Entry),
    /// A client sent an attempt to a node.
    Attempt {
        /// Id of the attempt.
        id: RequestId,
        /// The destination node.
        to: Peer,
    },
    /// An operation completed. The entry has its outcome.
    Completed(&'a Entry),
    /// A fault was injected.
    Injected(&'a Injection),
    /// A fault ended.
    Ended(&'a Injection),
    /// A node's process started, stopped, was paused or resumed.
    Life {
        /// The affected node.
        node: Peer,
        /// The change in the process's state.
        life: ProcessEvent,
    },
}

/// The result of one handler call, as reported to observers.
#[derive(Debug)]
pub struct Step<'a, N: EngineNode> {
    /// True simulation time, unaffected by clock faults.
    pub at: Time,
    /// The node whose handler ran.
    pub node: Peer,
    /// The effects that the handler emitted.
    pub effects: &'a [Effect<N::Message, N::Timer>],
    /// The current state of all nodes.
    pub states: States<'a, N>,
}

/// Calls `$see` with the event as the other type.
macro_rules! convert {
    ($event:expr, $from:ident => $to:ident, $input:expr, $injection:expr, $see:expr) => {
        match *$event {
            $from::Work { node, work } => $see(&$to::Work { node, work: &$input(work) }),
            $from::Dropped { from, to, kind, why } => $see(&$to::Dropped { from, to, kind, why }),
            $from::Invoked(entry) => $see(&$to::Invoked(entry)),
            $from::Attempt { id, to } => $see(&$to::Attempt { id, to }),
            $from::Completed(entry) => $see(&$to::Completed(entry)),
            $from::Injected(fault) => $see(&$to::Injected(&$injection(fault))),
            $from::Ended(fault) => $see(&$to::Ended(&$injection(fault))),
            $from::Life { node, life } => $see(&$to::Life { node, life }),
        }
    };
}

type Living<'a, N> = observer::SimEvent<'a, N>;

impl<N: EngineNode> SimEvent<'_, N> {
    #[inline]
    pub(crate) fn with_frozen<R>(event: &Living<'_, N>, see: impl FnOnce(&SimEvent<'_, N>) -> R) -> R {
        convert!(event, Living => SimEvent, NodeInput::freeze, Injection::freeze, see)
    }

    #[doc(hidden)]
    pub fn with_living<R>(&self, see: impl FnOnce(&Living<'_, N>) -> R) -> R {
        convert!(self, SimEvent => Living, NodeInput::thaw, Injection::thaw, see)
    }
}

impl<N: EngineNode> Step<'_, N> {
    #[inline]
    pub(crate) fn with_frozen<R>(
        step: &observer::Step<'_, N>,
        has_effects: bool,
        see: impl FnOnce(&Step<'_, N>) -> R,
    ) -> R {
        let mut effects = SmallVec::<[_; 8]>::new();
        if has_effects {
            step.effects.iter().for_each(|effect| Effect::freeze(effect.clone(), &mut effects));
        }
        see(&Step { at: step.at, node: step.node, effects: &effects, states: step.states })
    }

    #[doc(hidden)]
    pub fn with_living<R>(&self, see: impl FnOnce(&observer::Step<'_, N>) -> R) -> R {
        let effects = Vec::from_iter(self.effects.iter().cloned().map(Effect::thaw));
        see(&observer::Step { at: self.at, node: self.node, effects: &effects, states: self.states })
    }
}

/// Implements `before` and `after` through `on_engine_event` and `on_engine_step`, for an observer that programs can
/// call. The observer must implement both of those, or set `NODES_ONLY` and implement `on_engine_step`.
#[doc(hidden)]
#[macro_export]
macro_rules! released_observer {
    ($node:ty) => {
        fn before(
            &mut self,
            at: $crate::Time,
            fingerprint: $crate::Fingerprint,
            event: &$crate::SimEvent<'_, $node>,
        ) -> std::ops::ControlFlow<$crate::Violation> {
            if <Self as $crate::Observer<$node>>::NODES_ONLY {
                return std::ops::ControlFlow::Continue(());
            }
            event.with_living(|event| self.on_engine_event(at, fingerprint, event))
        }

        fn after(&mut self, step: &$crate::Step<'_, $node>) -> std::ops::ControlFlow<$crate::Violation> {
            step.with_living(|step| self.on_engine_step(step))
        }
    };
}
