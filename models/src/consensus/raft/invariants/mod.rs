//! Checks the five safety properties of the Raft paper's figure 3 after every step: election safety, leader
//! append-only, log matching, leader completeness and state machine safety. The first violation stops the run.
//!
//! Only the state that a step changed is examined. Each log index has a cumulative digest (a hash of all entries up to
//! that index), so one comparison shows whether two logs agree up to that index. Liveness is not checked, because no
//! single step can violate it. Durability is checked indirectly: lost data violates one of the five.

mod prefix;
mod seen_entries;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use sim_core::engine::observer::Step;
use sim_core::{Involved, Observer, Peer, Time, Violation};

use super::log::entry::{Index, Payload, Position, Term};
use super::node::{RaftNode, Role};
use prefix::Prefix;
use seen_entries::{MatchResult, SeenEntries};

/// Checker for Raft's safety properties, with the history that it needs.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    /// Summary of each node after its latest step.
    nodes: Vec<NodeSummary>,
    /// Leader elected in each term.
    leaders: BTreeMap<Term, Peer>,
    /// All entries that have appeared in any log.
    seen_entries: SeenEntries,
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
struct NodeSummary {
    /// Current term if the server is the leader, otherwise `Term::MAX`.
    leader_term: Term,
    boots: u32,
    base: Index,
    last: Index,
    /// Cumulative digest of the whole log, including terms.
    chain: u64,
    committed: Index,
    applied: Index,
}

impl Default for NodeSummary {
    /// Returns the summary of a node that has not booted.
    fn default() -> NodeSummary {
        let (base, last, chain, committed, applied) = (0, 0, 0, 0, 0);
        NodeSummary { leader_term: Term::MAX, boots: 0, base, last, chain, committed, applied }
    }
}

impl NodeSummary {
    #[inline(always)]
    fn is_leading(&self) -> bool {
        self.leader_term != Term::MAX
    }

    /// Returns whether any field differs. Uses XOR to avoid a branch per field.
    #[inline(always)]
    fn differs(&self, other: &NodeSummary) -> bool {
        let differences = (self.leader_term ^ other.leader_term)
            | u64::from(self.boots ^ other.boots)
            | (self.base ^ other.base)
            | (self.last ^ other.last)
            | (self.chain ^ other.chain)
            | (self.committed ^ other.committed)
            | (self.applied ^ other.applied);
        differences != 0
    }

    #[inline(always)]
    fn at(state: &RaftNode, boots: u32) -> NodeSummary {
        let log = state.log();
        NodeSummary {
            leader_term: if state.role() == Role::Leader { state.term() } else { Term::MAX },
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
pub struct ServerStep<'a> {
    pub at: Time,
    /// Server that took the step.
    pub node: Peer,
    /// State after the step.
    pub state: &'a RaftNode,
}

impl ServerStep<'_> {
    fn violation(&self, property: usize, detail: String) -> Flow {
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
        let now = ServerStep { at: step.at, node: step.node, state };
        self.check_step(&now, step.states.boots(step.node), |peer| step.states.get(peer))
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
    /// Returns `ControlFlow::Break` with the violated property.
    #[inline(always)]
    pub fn check_step<'a>(
        &mut self,
        now: &ServerStep<'_>,
        boots: u32,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let summary = NodeSummary::at(now.state, boots);
        let slot = now.node.index();
        let Some(seen) = self.nodes.get_mut(slot) else {
            self.add_node(slot);
            return self.check_changes(now, NodeSummary::default(), summary, others);
        };
        if !seen.differs(&summary) {
            return ControlFlow::Continue(());
        }
        let before = std::mem::replace(seen, summary);
        self.check_changes(now, before, summary, others)
    }

    /// Grows `nodes` to include a node seen for the first time.
    #[cold]
    fn add_node(&mut self, slot: usize) {
        self.nodes.resize_with(slot + 1, NodeSummary::default);
    }

    /// Runs the checks affected by the difference between `before` and `summary`.
    #[inline(never)]
    fn check_changes<'a>(
        &mut self,
        now: &ServerStep<'_>,
        before: NodeSummary,
        summary: NodeSummary,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let elected = summary.is_leading()
            && (summary.leader_term, summary.boots) != (before.leader_term, before.boots);
        if elected {
            self.election_safety(now)?;
        }
        if (summary.base, summary.last, summary.chain) != (before.base, before.last, before.chain) {
            self.log_changed(now, before, summary.is_leading() && !elected)?;
        }
        if elected {
            self.leader_completeness(now)?;
        }
        // A commit or applied index that went backwards means that the node restarted.
        let restarted = summary.committed < before.committed || summary.applied < before.applied;
        if summary.committed > self.committed.len() && (restarted || summary.committed > before.committed) {
            self.on_commit_advanced(now, others)?;
        }
        if summary.applied > before.applied || restarted {
            self.state_machine_safety(now, summary.applied)?;
        }
        ControlFlow::Continue(())
    }

    /// Checks that at most one leader is elected in a term (§5.2).
    fn election_safety(&mut self, now: &ServerStep<'_>) -> Flow {
        let term = now.state.term();
        match self.leaders.insert(term, now.node) {
            Some(other) if other != now.node => {
                let detail = format!("{} and {other} were both elected leader in term {term}", now.node);
                self.involved = Some(Involved::new([now.node, other], []));
                now.violation(0, detail)
            }
            _ => ControlFlow::Continue(()),
        }
    }

    /// Checks leader append-only and log matching (§5.3) after a log has changed.
    #[inline(always)]
    fn log_changed(&mut self, now: &ServerStep<'_>, before: NodeSummary, leading: bool) -> Flow {
        let log = now.state.log();
        let grew = before.base == log.base().index && log.chain_at(before.last) == Some(before.chain);
        let (mut index, mut chain) =
            if grew { (before.last, before.chain) } else { self.log_rewritten(now, before, leading)? };
        for next in log.chains_after(index) {
            index = index.wrapping_add(1);
            if !self.seen_entries.is_first(index, next)
                && let Some(position) = log.position(index)
                && let MatchResult::Differs(by) = self.seen_entries.record(position, chain, now.node)
            {
                return log_differs(now, position, by, &mut self.involved);
            }
            chain = next;
        }
        ControlFlow::Continue(())
    }

    /// Returns the last unchanged index and its digest after a compaction, truncation or restart. Returns
    /// `ControlFlow::Break` with a violation if a leader lost entries.
    #[cold]
    #[inline(never)]
    fn log_rewritten(
        &mut self,
        now: &ServerStep<'_>,
        before: NodeSummary,
        leading: bool,
    ) -> ControlFlow<Violation, (Index, u64)> {
        let log = now.state.log();
        let base = log.base();
        let (mut same, mut chain) = (before.last, before.chain);
        while same > base.index && log.chain_at(same) != Some(chain) {
            let Some(earlier) = self.seen_entries.before(same, chain) else { break };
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
            now.violation(1, detail)?;
        }
        ControlFlow::Continue((same, chain))
    }

    /// Checks that a new leader's log has every entry committed in earlier terms (§5.4).
    fn leader_completeness(&mut self, now: &ServerStep<'_>) -> Flow {
        let term = now.state.term();
        // Find the last index committed in an earlier term.
        let later = self.commit_terms.partition_point(|(_, committed_in)| *committed_in < term);
        let end = self.commit_terms.get(later).map_or(self.committed.len() + 1, |(from, _)| *from) - 1;
        self.check_has_committed(now, end)
    }

    fn check_has_committed(&mut self, now: &ServerStep<'_>, end: Index) -> Flow {
        let log = now.state.log();
        if end <= log.base().index || log.chain_at(end) == self.committed.at(end) {
            return ControlFlow::Continue(());
        }
        let first = self.committed.first_difference(log, end);
        let by = self.committed.first_server(first);
        let terms = self.commit_terms.iter().rev().find(|(from, _)| *from <= first);
        let detail = format!(
            "{} leads term {} without the entry {first} that {by} committed in term {}: it has {} there",
            now.node,
            now.state.term(),
            terms.map_or(0, |(_, term)| *term),
            if first > log.last_index() { "nothing".to_string() } else { now.entry(first) }
        );
        self.involved = Some(Involved::new([now.node, by], [first]));
        now.violation(3, detail)
    }

    /// Records newly committed entries and the term in which they were committed.
    #[inline(always)]
    fn on_commit_advanced<'a>(
        &mut self,
        now: &ServerStep<'_>,
        others: impl Fn(Peer) -> Option<&'a RaftNode>,
    ) -> Flow {
        let known = self.committed.len();
        self.committed.extend(now.state.log(), now.state.committed(), now.node);
        if self.commit_terms.last().is_none_or(|(_, term)| *term != now.state.term()) {
            self.commit_terms.push((known + 1, now.state.term()));
        }
        // A leader of a later term may have been elected already. If so, check that it has the newly committed entries.
        let Some((&term, &leader)) = self.leaders.last_key_value() else { return ControlFlow::Continue(()) };
        let state = others(leader).filter(|state| state.role() == Role::Leader);
        match state {
            Some(state) if state.term() == term && term > now.state.term() => self
                .check_has_committed(&ServerStep { at: now.at, node: leader, state }, self.committed.len()),
            _ => ControlFlow::Continue(()),
        }
    }

    /// Checks that no two servers apply different entries at the same index (§5.4.3).
    #[inline(always)]
    fn state_machine_safety(&mut self, now: &ServerStep<'_>, end: Index) -> Flow {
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
    fn applied_differs(&mut self, now: &ServerStep<'_>, end: Index) -> Flow {
        let first = self.applied.first_difference(now.state.log(), end);
        let by = self.applied.first_server(first);
        let detail = format!("{} applied {}, and {by} another entry at {first}", now.node, now.entry(first));
        self.involved = Some(Involved::new([now.node, by], [first]));
        now.violation(4, detail)
    }
}

/// Reports a log matching violation: two logs have the same term at an index but differ at or before it.
#[cold]
#[inline(never)]
fn log_differs(
    now: &ServerStep<'_>,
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
    now.violation(2, detail)
}
