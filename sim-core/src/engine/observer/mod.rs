//! Observers, which see every event and can stop a run but cannot change it.
//!
//! They are dispatched statically, so a run without an observer pays nothing. Combine several as a tuple, or make one
//! optional with `Option`. [`ErasedObserver`] uses dynamic dispatch, so that observers can share one compiled event
//! loop.

pub mod outline;

use std::ops::ControlFlow;

use crate::engine::States;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::env::fingerprint::Fingerprint;
use crate::env::network::DropReason;
use crate::nodes::{Effect, RequestId};
use crate::records::history::Entry;
use crate::records::involved::Involved;
use crate::records::{Injection, ProcessEvent, Violation};
use crate::types::peer::Peer;
use crate::types::time::Time;

/// A simulation event, reported to observers before it takes effect.
#[derive(Debug)]
#[non_exhaustive]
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

impl<'a, N: EngineNode> SimEvent<'a, N> {
    /// Returns this event for nodes of type `M`. `convert` supplies the input of [`SimEvent::Work`].
    #[inline]
    pub(crate) fn with_node_type<M: EngineNode>(
        &self,
        convert: impl FnOnce(&'a NodeInput<N>) -> &'a NodeInput<M>,
    ) -> SimEvent<'a, M> {
        match *self {
            SimEvent::Work { node, work } => SimEvent::Work { node, work: convert(work) },
            SimEvent::Dropped { from, to, kind, why } => SimEvent::Dropped { from, to, kind, why },
            SimEvent::Invoked(entry) => SimEvent::Invoked(entry),
            SimEvent::Attempt { id, to } => SimEvent::Attempt { id, to },
            SimEvent::Completed(entry) => SimEvent::Completed(entry),
            SimEvent::Injected(fault) => SimEvent::Injected(fault),
            SimEvent::Ended(fault) => SimEvent::Ended(fault),
            SimEvent::Life { node, life } => SimEvent::Life { node, life },
        }
    }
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

/// A causal link between observed events. Reported only after [`World::enable_causal_links`] has been called.
///
/// [`World::enable_causal_links`]: crate::engine::World::enable_causal_links
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CausalLink {
    /// The engine is executing the next effect that the latest handler emitted.
    Effect,
    /// The last reported event, or the effect being executed, has scheduled a future event with this id.
    SetsOut(u64),
    /// The scheduled event with this id is being processed. It is the cause of the next reported event.
    Arrives(u64),
    /// The time at which the event of the preceding `Arrives` left the event queue. If that event then waits for a CPU,
    /// `Arrives` is reported for it again later.
    Reached(Time),
}

/// A hook that sees the events of a run and can stop the run with a violation.
pub trait Observer<N: EngineNode> {
    /// False if the observer ignores all events, which lets the engine skip reporting them.
    const ACTIVE: bool = true;
    /// True if the observer only inspects node state after each handler. The engine then need not call
    /// [`Observer::before`] or [`Observer::link`], and the `effects` of a step are empty, which makes a run faster.
    const NODES_ONLY: bool = false;
    /// False if the engine need report no links, and events only while `is_listening` is true.
    #[doc(hidden)]
    const WANTS_DETAILS: bool = Self::ACTIVE && !Self::NODES_ONLY;

    /// False if the observer ignores events until the next call of [`Observer::after`], and no details are wanted.
    #[doc(hidden)]
    #[inline(always)]
    fn is_listening(&self) -> bool {
        Self::WANTS_DETAILS
    }

    /// Called before an event takes effect. `fingerprint` already includes the event.
    #[inline(always)]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        let _ = (at, fingerprint, event);
        ControlFlow::Continue(())
    }

    /// Called after a handler has run. Returning a violation stops the run.
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        let _ = step;
        ControlFlow::Continue(())
    }

    /// Called with each causal link between events, if links are enabled.
    #[inline]
    fn link(&mut self, link: CausalLink) {
        let _ = link;
    }

    /// Returns the nodes and log entries involved in this observer's latest violation. `diagnose` and the player trace
    /// them. With `None`, those tools trace the nodes and entries that the violation's text names.
    fn involved(&self) -> Option<Involved> {
        None
    }

    /// Whether this observer has returned [`stop`]. The run then ends normally, and its record holds no violation.
    fn has_stopped(&self) -> bool {
        false
    }
}

/// The value that an observer returns to end a run without a violation. Its [`Observer::has_stopped`] must return true
/// from then on. The `Violation` inside is an empty placeholder.
pub fn stop(at: Time) -> ControlFlow<Violation> {
    ControlFlow::Break(Violation { at, node: Peer::ENGINE, property: String::new(), detail: String::new() })
}

/// Object-safe version of [`Observer`], implemented for every observer.
pub trait DynObserver<N: EngineNode> {
    fn see_before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation>;
    fn see_after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation>;
    fn see_link(&mut self, link: CausalLink);
    fn see_involved(&self) -> Option<Involved> {
        None
    }
    fn see_has_stopped(&self) -> bool {
        false
    }
}

impl<N: EngineNode, O: Observer<N>> DynObserver<N> for O {
    fn see_before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        self.before(at, fingerprint, event)
    }
    fn see_after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.after(step)
    }
    fn see_link(&mut self, link: CausalLink) {
        self.link(link);
    }
    fn see_involved(&self) -> Option<Involved> {
        self.involved()
    }
    fn see_has_stopped(&self) -> bool {
        self.has_stopped()
    }
}

/// A dynamically dispatched observer. The event loop is compiled once for all such observers, at the cost of a virtual
/// call per event.
#[expect(missing_debug_implementations, reason = "an observer need not be printable")]
pub struct ErasedObserver<'a, N: EngineNode>(pub &'a mut dyn DynObserver<N>);

impl<N: EngineNode> Observer<N> for ErasedObserver<'_, N> {
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        self.0.see_before(at, fingerprint, event)
    }
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.0.see_after(step)
    }
    fn link(&mut self, link: CausalLink) {
        self.0.see_link(link);
    }
    fn involved(&self) -> Option<Involved> {
        self.0.see_involved()
    }
    fn has_stopped(&self) -> bool {
        self.0.see_has_stopped()
    }
}

impl<N: EngineNode> Observer<N> for () {
    const ACTIVE: bool = false;
}

impl<N: EngineNode, A: Observer<N>, B: Observer<N>> Observer<N> for (A, B) {
    const ACTIVE: bool = A::ACTIVE || B::ACTIVE;
    const WANTS_DETAILS: bool = A::WANTS_DETAILS || B::WANTS_DETAILS;
    #[inline(always)]
    fn is_listening(&self) -> bool {
        self.0.is_listening() || self.1.is_listening()
    }
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        self.0.before(at, fingerprint, event)?;
        self.1.before(at, fingerprint, event)
    }
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.0.after(step)?;
        self.1.after(step)
    }
    #[inline]
    fn link(&mut self, link: CausalLink) {
        self.0.link(link);
        self.1.link(link);
    }
    fn involved(&self) -> Option<Involved> {
        self.0.involved().or_else(|| self.1.involved())
    }
    fn has_stopped(&self) -> bool {
        self.0.has_stopped() || self.1.has_stopped()
    }
}

impl<N: EngineNode, A: Observer<N>> Observer<N> for Option<A> {
    const ACTIVE: bool = A::ACTIVE;
    const WANTS_DETAILS: bool = A::WANTS_DETAILS;
    #[inline(always)]
    fn is_listening(&self) -> bool {
        self.as_ref().is_some_and(A::is_listening)
    }
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        self.as_mut().map_or(ControlFlow::Continue(()), |observer| observer.before(at, fingerprint, event))
    }
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        match self {
            Some(observer) if A::ACTIVE => observer.after(step),
            _ => ControlFlow::Continue(()),
        }
    }
    #[inline]
    fn link(&mut self, link: CausalLink) {
        if let Some(observer) = self {
            observer.link(link);
        }
    }
    fn involved(&self) -> Option<Involved> {
        self.as_ref()?.involved()
    }
    fn has_stopped(&self) -> bool {
        self.as_ref().is_some_and(A::has_stopped)
    }
}

/// A typed event loop borrows a model's invariants. They must see what they see in the type-erased loop, whatever the
/// observers beside them ask for.
impl<N: EngineNode, A: Observer<N>> Observer<N> for &mut A {
    const ACTIVE: bool = A::ACTIVE;
    const WANTS_DETAILS: bool = A::WANTS_DETAILS;
    #[inline(always)]
    fn is_listening(&self) -> bool {
        (**self).is_listening()
    }
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        if A::NODES_ONLY {
            return ControlFlow::Continue(());
        }
        (**self).before(at, fingerprint, event)
    }
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        if A::NODES_ONLY { (**self).after(&Step { effects: &[], ..*step }) } else { (**self).after(step) }
    }
    #[inline]
    fn link(&mut self, link: CausalLink) {
        (**self).link(link);
    }
    fn involved(&self) -> Option<Involved> {
        (**self).involved()
    }
    fn has_stopped(&self) -> bool {
        (**self).has_stopped()
    }
}
