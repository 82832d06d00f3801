//! Observers see every event, may stop the run, and cannot change it. They are dispatched statically: a run without
//! one pays nothing. Several are combined as a tuple; `Option` makes one optional, and [`Erased`] shares one compiled loop
//! among those that are not worth a loop of their own.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use crate::fingerprint::Fingerprint;
use crate::history::Entry;
use crate::machine::Machine;
use crate::network::Drop;
use crate::node::{Effect, RequestId, Work};
use crate::peer::Peer;
use crate::record::{Injection, Life, Record, Violation};
use crate::terminology::conventions;
use crate::time::Time;
use crate::world::States;

/// Something that happened, before it has had any effect.
#[derive(Debug)]
pub enum Happening<'a, N: Machine> {
    /// A node is about to handle this.
    Work {
        /// Who.
        node: Peer,
        /// What.
        work: &'a Work<N>,
    },
    /// A message did not arrive.
    Dropped {
        /// Who sent it.
        from: Peer,
        /// To whom.
        to: Peer,
        /// Its kind.
        kind: &'static str,
        /// Why; `None` if the receiver was down.
        why: Option<Drop>,
    },
    /// A client invoked an operation.
    Invoked(&'a Entry),
    /// A client sent an attempt to a node.
    Attempt {
        /// Which.
        id: RequestId,
        /// To whom.
        to: Peer,
    },
    /// An operation ended; the entry says how.
    Completed(&'a Entry),
    /// A fault struck.
    Injected(&'a Injection),
    /// A fault ended.
    Ended(&'a Injection),
    /// A node's process started, stopped, was paused or resumed.
    Life {
        /// Who.
        node: Peer,
        /// What.
        life: Life,
    },
}

/// A handler has run.
#[derive(Debug)]
pub struct Step<'a, N: Machine> {
    /// True time.
    pub at: Time,
    /// Which node.
    pub node: Peer,
    /// What it asked for.
    pub effects: &'a [Effect<N::Message, N::Timer>],
    /// All nodes as they are now.
    pub states: States<'a, N>,
}

/// What joins one thing that observers are told to another: told by worlds that were asked to ([`World::tell_links`]).
///
/// [`World::tell_links`]: crate::world::World::tell_links
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// The next effect of the latest step is carried out.
    Effect,
    /// What was told last, or the effect that is carried out, has put something on its way under this name.
    SetsOut(u64),
    /// What has this name arrives; what is told next comes of it.
    Arrives(u64),
    /// The instant at which that left the event queue. It may wait for a processor from then on, and arrive once more.
    Reached(Time),
}

/// Something that watches.
pub trait Observer<N: Machine> {
    /// Whether it wants to be told anything at all.
    const ACTIVE: bool = true;
    /// Whether it only looks at nodes after they have done something. Worlds of nodes of any type then spare it the rest:
    /// [`Observer::before`] is not called, and [`Step::effects`] is empty.
    const NODES_ONLY: bool = false;

    /// Something is about to happen; the fingerprint covers it already.
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        let _ = (at, fingerprint, happening);
        ControlFlow::Continue(())
    }

    /// A handler has run. A violation stops the run.
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        let _ = step;
        ControlFlow::Continue(())
    }

    /// How what is told hangs together.
    #[inline]
    fn link(&mut self, link: Link) {
        let _ = link;
    }

    /// The nodes and log entries of the violation that this observer returned last. `diagnose` and the player follow them.
    /// With `None`, they follow those that the violation's detail names.
    fn involved(&self) -> Option<Involved> {
        None
    }

    /// Whether this observer has returned [`stop`]. The run then ends normally, and its record holds no violation.
    fn has_stopped(&self) -> bool {
        false
    }
}

/// The value that an observer returns to end a run without a violation. Its [`Observer::has_stopped`] must return true from
/// then on. The `Violation` inside is an empty placeholder.
pub fn stop(at: Time) -> ControlFlow<Violation> {
    ControlFlow::Break(Violation { at, node: Peer::ENGINE, property: String::new(), detail: String::new() })
}

/// The nodes and log entries that a violation is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Involved {
    /// The nodes, in ascending order.
    pub nodes: Vec<Peer>,
    /// The indexes of the log entries, in ascending order.
    pub entries: Vec<u64>,
}

impl Involved {
    /// Sorts both lists and removes duplicates.
    pub fn new(nodes: impl IntoIterator<Item = Peer>, entries: impl IntoIterator<Item = u64>) -> Involved {
        let (nodes, entries) = (BTreeSet::from_iter(nodes), BTreeSet::from_iter(entries));
        Involved { nodes: nodes.into_iter().collect(), entries: entries.into_iter().collect() }
    }

    /// The fallback for an observer without [`Observer::involved`]: those that the detail of a record's violation names.
    #[must_use]
    pub fn named_in(record: &Record) -> Involved {
        let named = |violation: &Violation| conventions::involved(record, &violation.detail);
        record.violation.as_ref().map(named).unwrap_or_default()
    }
}

/// An observer whose type is erased: every [`Observer`] is one.
pub trait Watcher<N: Machine> {
    /// See [`Observer::before`].
    fn see_before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation>;
    /// See [`Observer::after`].
    fn see_after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation>;
    /// See [`Observer::link`].
    fn see_link(&mut self, link: Link);
    /// See [`Observer::involved`].
    fn see_involved(&self) -> Option<Involved> {
        None
    }
    /// See [`Observer::has_stopped`].
    fn see_has_stopped(&self) -> bool {
        false
    }
}

impl<N: Machine, O: Observer<N>> Watcher<N> for O {
    fn see_before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        self.before(at, fingerprint, happening)
    }
    fn see_after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.after(step)
    }
    fn see_link(&mut self, link: Link) {
        self.link(link);
    }
    fn see_involved(&self) -> Option<Involved> {
        self.involved()
    }
    fn see_has_stopped(&self) -> bool {
        self.has_stopped()
    }
}

/// Any observer behind a pointer. The world's loop is compiled once for all of them, at the price of a call through a
/// table for each event.
#[expect(missing_debug_implementations, reason = "an observer need not be printable")]
pub struct Erased<'a, N: Machine>(pub &'a mut dyn Watcher<N>);

impl<N: Machine> Observer<N> for Erased<'_, N> {
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        self.0.see_before(at, fingerprint, happening)
    }
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.0.see_after(step)
    }
    fn link(&mut self, link: Link) {
        self.0.see_link(link);
    }
    fn involved(&self) -> Option<Involved> {
        self.0.see_involved()
    }
    fn has_stopped(&self) -> bool {
        self.0.see_has_stopped()
    }
}

impl<N: Machine> Observer<N> for () {
    const ACTIVE: bool = false;
}

impl<N: Machine, A: Observer<N>, B: Observer<N>> Observer<N> for (A, B) {
    const ACTIVE: bool = A::ACTIVE || B::ACTIVE;
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        self.0.before(at, fingerprint, happening)?;
        self.1.before(at, fingerprint, happening)
    }
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.0.after(step)?;
        self.1.after(step)
    }
    #[inline]
    fn link(&mut self, link: Link) {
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

impl<N: Machine, A: Observer<N>> Observer<N> for Option<A> {
    const ACTIVE: bool = A::ACTIVE;
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        self.as_mut()
            .map_or(ControlFlow::Continue(()), |observer| observer.before(at, fingerprint, happening))
    }
    #[inline]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.as_mut().map_or(ControlFlow::Continue(()), |observer| observer.after(step))
    }
    #[inline]
    fn link(&mut self, link: Link) {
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

impl<N: Machine, A: Observer<N>> Observer<N> for &mut A {
    const ACTIVE: bool = A::ACTIVE;
    #[inline]
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, N>,
    ) -> ControlFlow<Violation> {
        (**self).before(at, fingerprint, happening)
    }
    #[inline(always)]
    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        (**self).after(step)
    }
    #[inline]
    fn link(&mut self, link: Link) {
        (**self).link(link);
    }
    fn involved(&self) -> Option<Involved> {
        (**self).involved()
    }
    fn has_stopped(&self) -> bool {
        (**self).has_stopped()
    }
}
