//! Checks the five safety properties of the Raft paper's figure 3 after every step: election safety, leader
//! append-only, log matching, leader completeness and state machine safety. The first violation stops the run.
//!
//! Only changes are examined. Each log index has a cumulative digest, so one comparison shows whether two logs agree up
//! to that index. Liveness is not checked, because no single step can violate it. Durability is checked indirectly:
//! lost data violates one of the five.

mod held;
mod prefix;

use std::ops::ControlFlow;

use sim_core::observer::{Involved, Observer, Step};
use sim_core::peer::Peer;
use sim_core::record::Violation;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

use self::held::{Held, Known};
use self::prefix::Prefix;
use super::entry::{Index, Payload, Position, Term};
use super::node::{RaftNode, Role};

/// Checker for Raft's safety properties, with the history that it needs.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    /// Summary of each node after its latest step.
    nodes: Vec<Glance>,
    /// Leader elected in each term.
    leaders: SortedMap<Term, Peer>,
    /// All entries that have appeared in any log.
    held: Held,
    /// Longest log prefix that any server has committed.
    committed: Prefix,
    /// Longest log prefix that any server has applied.
    applied: Prefix,
    /// First index committed in each term, with that term.
    commit_terms: Vec<(Index, Term)>,
    /// The nodes and entries of the last violation.
    involved: Option<Involved>,
}

/// The parts of a server's state that the safety properties depend on. If a step leaves them unchanged, no check is
/// needed.
#[derive(Clone, Copy, Debug)]
struct Glance {
    /// Current term if the server is the leader, otherwise `Term::MAX`.
    leads: Term,
    boots: u32,
    base: Index,
    last: Index,
    /// Cumulative digest of the whole log, including terms.
    chain: u64,
    committed: Index,
    applied: Index,
}

impl Default for Glance {
    /// Returns the summary of a node that has not booted.
    fn default() -> Glance {
        let (base, last, chain, committed, applied) = (0, 0, 0, 0, 0);
        Glance { leads: Term::MAX, boots: 0, base, last, chain, committed, applied }
    }
}

impl Glance {
    #[inline(always)]
    fn is_leading(&self) -> bool {
        self.leads != Term::MAX
    }

    /// Returns whether any field differs. Uses XOR to avoid a branch per field.
    #[inline(always)]
    fn differs(&self, other: &Glance) -> bool {
        let differences = (self.leads ^ other.leads)
            | u64::from(self.boots ^ other.boots)
            | (self.base ^ other.base)
            | (self.last ^ other.last)
            | (self.chain ^ other.chain)
            | (self.committed ^ other.committed)
            | (self.applied ^ other.applied);
        differences != 0
    }

    #[inline(always)]
    fn at(state: &RaftNode, boots: u32) -> Glance {
        let log = state.log();
        Glance {
            leads: if state.role() == Role::Leader { state.term() } else { Term::MAX },
            boots,
            base: log.base().index,
            last: log.last_index(),
            chain: log.chain(),
            committed: state.committed(),
            applied: state.applied(),
        }
    }
}

type Flow = ControlFlow<Violation>;

/// Names of the five safety properties, as reported in violations.
pub const PROPERTIES: [&str; 5] =
    ["election safety", "leader append-only", "log matching", "leader completeness", "state machine safety"];

/// A server's state immediately after one of its steps.
#[derive(Debug)]
pub struct Moment<'a> {
    /// Time of the step.
    pub at: Time,
    /// Server that took the step.
    pub node: Peer,
    /// State after the step.
    pub state: &'a RaftNode,
}

impl Moment<'_> {
    fn broken(&self, property: usize, detail: String) -> Flow {
        let property = PROPERTIES[property].to_string();
        ControlFlow::Break(Violation { at: self.at, node: self.node, property, detail })
    }
    /// Describes the entry at `index` for a violation message.
    fn entry(&self, index: Index) -> String {
        let Some(entry) = self.state.log().get(index) else { return "a compacted entry".to_string() };
        match &entry.payload {
            Payload::Noop => format!("an empty entry of term {}", entry.term),
            payload => format!("{payload} of term {}", entry.term),
        }
    }
}

impl Observer<RaftNode> for Invariants {
    const NODES_ONLY: bool = true;

    fn involved(&self) -> Option<Involved> {
        self.involved.clone()
    }

    #[inline(always)]
    fn after(&mut self, step: &Step<'_, RaftNode>) -> Flow {
        let Some(state) = step.states.get(step.node) else { return ControlFlow::Continue(()) };
        let now = Moment { at: step.at, node: step.node, state };
        self.look(&now, step.states.boots(step.node), |peer| step.states.get(peer))
    }
}

impl Invariants {
    /// Creates a checker with an empty history.
    #[must_use]
    pub fn new() -> Invariants {
        Invariants::default()
    }

    /// Checks the properties after a server's step. `boots` is the server's boot count; `others` looks up any running
    /// server.
    ///
    /// # Errors
    /// Breaks with the violated property.
    #[inline(always)]
    pub fn look<'a>(
        &mut self,
        now: &Moment<'_>,
        boots: u32,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let glance = Glance::at(now.state, boots);
        let place = now.node.index();
        let Some(seen) = self.nodes.get_mut(place) else {
            self.meet(place);
            return self.look_closer(now, Glance::default(), glance, others);
        };
        if !seen.differs(&glance) {
            return ControlFlow::Continue(());
        }
        let before = std::mem::replace(seen, glance);
        self.look_closer(now, before, glance, others)
    }

    /// Grows `nodes` to include a node seen for the first time.
    #[cold]
    fn meet(&mut self, place: usize) {
        self.nodes.resize_with(place + 1, Glance::default);
    }

    /// Runs the checks affected by the difference between `before` and `glance`.
    #[inline(never)]
    fn look_closer<'a>(
        &mut self,
        now: &Moment<'_>,
        before: Glance,
        glance: Glance,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let elected = glance.is_leading() && (glance.leads, glance.boots) != (before.leads, before.boots);
        if elected {
            self.election_safety(now)?;
        }
        if (glance.base, glance.last, glance.chain) != (before.base, before.last, before.chain) {
            self.log_changed(now, before, glance.is_leading() && !elected)?;
        }
        if elected {
            self.leader_completeness(now)?;
        }
        // A commit or applied index that went backwards means that the node restarted.
        let is_back = glance.committed < before.committed || glance.applied < before.applied;
        if glance.committed > self.committed.len() && (is_back || glance.committed > before.committed) {
            self.committed_more(now, others)?;
        }
        if glance.applied > before.applied || is_back {
            self.state_machine_safety(now, glance.applied)?;
        }
        ControlFlow::Continue(())
    }

    /// Checks that at most one leader is elected in a term (§5.2).
    fn election_safety(&mut self, now: &Moment<'_>) -> Flow {
        let term = now.state.term();
        match self.leaders.insert(term, now.node) {
            Some(other) if other != now.node => {
                let detail = format!("{} and {other} were both elected leader in term {term}", now.node);
                self.involved = Some(Involved::new([now.node, other], []));
                now.broken(0, detail)
            }
            _ => ControlFlow::Continue(()),
        }
    }

    /// Checks leader append-only and log matching (§5.3) after a log has changed.
    #[inline(always)]
    fn log_changed(&mut self, now: &Moment<'_>, before: Glance, leading: bool) -> Flow {
        let log = now.state.log();
        let grew = before.base == log.base().index && log.chain_at(before.last) == Some(before.chain);
        let (mut index, mut chain) =
            if grew { (before.last, before.chain) } else { self.log_rewritten(now, before, leading)? };
        for next in log.chains_after(index) {
            index = index.wrapping_add(1);
            if !self.held.is_first(index, next)
                && let Some(position) = log.position(index)
                && let Known::Differs(by) = self.held.hold(position, chain, now.node)
            {
                return log_differs(now, position, by, &mut self.involved);
            }
            chain = next;
        }
        ControlFlow::Continue(())
    }

    /// Returns the last unchanged index and its digest after a compaction, truncation or restart. Breaks if a leader
    /// lost entries.
    #[cold]
    #[inline(never)]
    fn log_rewritten(
        &mut self,
        now: &Moment<'_>,
        before: Glance,
        leading: bool,
    ) -> ControlFlow<Violation, (Index, u64)> {
        let log = now.state.log();
        let base = log.base();
        let (mut same, mut chain) = (before.last, before.chain);
        while same > base.index && log.chain_at(same) != Some(chain) {
            let Some(earlier) = self.held.before(same, chain) else { break };
            (same, chain) = (same - 1, earlier);
        }
        if same <= base.index || log.chain_at(same) != Some(chain) || base.index < before.base {
            (same, chain) = (base.index, base.chain);
        }
        if leading && same < before.last {
            let detail = format!(
                "{} leads term {} and no longer has the entries {}..{} that it had",
                now.node,
                now.state.term(),
                same + 1,
                before.last
            );
            self.involved = Some(Involved::new([now.node], [same + 1]));
            now.broken(1, detail)?;
        }
        ControlFlow::Continue((same, chain))
    }

    /// Checks that a new leader's log has every entry committed in earlier terms (§5.4).
    fn leader_completeness(&mut self, now: &Moment<'_>) -> Flow {
        let term = now.state.term();
        // Find the last index committed in an earlier term.
        let later = self.commit_terms.partition_point(|(_, committed_in)| *committed_in < term);
        let end = self.commit_terms.get(later).map_or(self.committed.len() + 1, |(from, _)| *from) - 1;
        self.has_committed(now, end)
    }

    fn has_committed(&mut self, now: &Moment<'_>, end: Index) -> Flow {
        let log = now.state.log();
        if end <= log.base().index || log.chain_at(end) == self.committed.at(end) {
            return ControlFlow::Continue(());
        }
        let first = self.committed.first_difference(log, end);
        let by = self.committed.by(first);
        let terms = self.commit_terms.iter().rev().find(|(from, _)| *from <= first);
        let detail = format!(
            "{} leads term {} without the entry {first} that {by} committed in term {}: it has {} there",
            now.node,
            now.state.term(),
            terms.map_or(0, |(_, term)| *term),
            if first > log.last_index() { "nothing".to_string() } else { now.entry(first) }
        );
        self.involved = Some(Involved::new([now.node, by], [first]));
        now.broken(3, detail)
    }

    /// Records newly committed entries and the term in which they were committed.
    #[inline(always)]
    fn committed_more<'a>(
        &mut self,
        now: &Moment<'_>,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let known = self.committed.len();
        self.committed.extend(now.state.log(), now.state.committed(), now.node);
        if self.commit_terms.last().is_none_or(|(_, term)| *term != now.state.term()) {
            self.commit_terms.push((known + 1, now.state.term()));
        }
        // A leader of a later term may have been elected already.
        let Some((&term, &leader)) = self.leaders.last_key_value() else { return ControlFlow::Continue(()) };
        let state = others(leader).filter(|state| state.role() == Role::Leader);
        match state {
            Some(state) if state.term() == term && term > now.state.term() => {
                self.has_committed(&Moment { at: now.at, node: leader, state }, self.committed.len())
            }
            _ => ControlFlow::Continue(()),
        }
    }

    /// Checks that no two servers apply different entries at the same index (§5.4.3).
    #[inline(always)]
    fn state_machine_safety(&mut self, now: &Moment<'_>, end: Index) -> Flow {
        let (known, log) = (self.applied.len(), now.state.log());
        let shared = known.min(end);
        let chain = log.chain_at(shared);
        if shared > 0 && chain.is_some() && chain != self.applied.at(shared) {
            return self.applied_differs(now, shared);
        }
        if end > known {
            self.applied.extend(log, end, now.node);
        }
        ControlFlow::Continue(())
    }

    /// Reports a state machine safety violation at the first differing index up to `end`.
    #[cold]
    #[inline(never)]
    fn applied_differs(&mut self, now: &Moment<'_>, end: Index) -> Flow {
        let first = self.applied.first_difference(now.state.log(), end);
        let by = self.applied.by(first);
        let detail = format!("{} applied {}, and {by} another entry at {first}", now.node, now.entry(first));
        self.involved = Some(Involved::new([now.node, by], [first]));
        now.broken(4, detail)
    }
}

/// Reports a log matching violation: two logs have the same term at an index but differ at or before it.
#[cold]
#[inline(never)]
fn log_differs(
    now: &Moment<'_>,
    Position { index, term, .. }: Position,
    by: Peer,
    involved: &mut Option<Involved>,
) -> Flow {
    *involved = Some(Involved::new([now.node, by], [index]));
    let whose = if by == now.node {
        format!("{by} had an entry of term {term} at {index} before and has one now")
    } else {
        format!("the logs of {} and {by} both have an entry of term {term} at {index}", now.node)
    };
    let detail = format!("{whose}, and they differ there or before: {} has {}", now.node, now.entry(index));
    now.broken(2, detail)
}
