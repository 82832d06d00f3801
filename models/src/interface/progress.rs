//! The capability of a protocol that promises progress. The checks `Commits`, `CatchesUp` and `Learns` judge it.

use sim_core::records::progress::{Gap, LogProgress};
use sim_core::{Node, Peer, SimDuration, States, Time};

/// Nodes that promise progress while they are up and connected.
pub trait ProgressProbe<N> {
    fn promise(&self) -> Promise;

    /// Returns the progress of `nodes`, which are the connected nodes of `scope` in index order.
    fn progress(&self, nodes: &[(Peer, &N)], scope: &Scope<'_>) -> Observed;
}

/// The kind of progress that a protocol promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Promise {
    /// A connected quorum commits, and its members catch up.
    Log,
    /// Every live member learns.
    News,
}

/// The nodes that are up and reach each other.
pub struct Scope<'a> {
    pub at: Time,
    /// Time since which they have been in this state.
    pub since: Time,
    /// The shortest deadline of the checks.
    pub within: SimDuration,
    /// For each node of the cluster, whether it is one of them.
    pub connected: &'a [bool],
}

/// The result of a `ProgressProbe`.
pub enum Observed {
    Log(LogProgress),
    News {
        /// The gaps, grouped by node.
        gaps: Vec<Gap>,
        /// The facts that members lack without breaking a promise.
        exception: Option<&'static str>,
    },
    /// The protocol has nothing to achieve. The text has the reason and a remedy.
    NothingDue(&'static str),
}

impl Scope<'_> {
    #[must_use]
    pub fn has(&self, node: Peer) -> bool {
        self.connected.get(node.index()) == Some(&true)
    }
}

impl Observed {
    pub(crate) const NO_QUORUM: Observed = Observed::NothingDue(
        "no quorum that can elect a leader is up and connected; end the faults earlier, or raise `run.recovery`",
    );

    pub(crate) fn of_gaps(gaps: Vec<Gap>) -> Observed {
        Observed::News { gaps, exception: None }
    }

    /// Asks `probe` about the connected nodes.
    pub(crate) fn by<N: Node>(
        probe: &dyn ProgressProbe<N>,
        states: States<'_, N>,
        scope: &Scope<'_>,
    ) -> Observed {
        let mut nodes = Vec::with_capacity(states.len());
        nodes.extend(states.live().filter(|(peer, _)| scope.has(*peer)));
        probe.progress(&nodes, scope)
    }
}
