//! Checks causal memory: each session needs its own order of all writes and its own reads. That order must respect
//! happened-before, and each read must return the last write of its key. Unlike causal convergence, two sessions may
//! order concurrent writes differently.
//!
//! For one session, a write that precedes a read of its key must also precede the write that the read returned. The
//! check adds these edges and looks for a cycle. A transaction takes one position in the order. Each session costs about
//! as much as one pass over the history.

use super::isolation::{FORCED, Forced, Writers, base, explain_cycle};
use super::reads_from::{INITIAL, Read, ReadsFrom};
use crate::consistency::graph::{Edge, topological};
use crate::consistency::transactions::Rows;
use crate::verdict::Verdict;

const NAME: &str = "causal memory";
const PROMISE: &str = "each process sees the writes in one order that respects happened-before";

pub(super) fn check(seen: &ReadsFrom<'_>) -> Verdict {
    let mut edges = base(seen);
    if topological(seen.len(), &edges).is_none() {
        return explain_cycle(seen, &edges, &[], (NAME, PROMISE));
    }
    let reversed: Vec<(u32, u32)> = edges.iter().map(|edge| (edge.to, edge.from)).collect();
    let (causes, writers, count) = (Rows::new(seen.len(), &reversed), Writers::new(seen), edges.len());
    for session in &seen.sessions {
        if session.iter().all(|txn| seen.reads(*txn).is_empty()) {
            continue;
        }
        let forced = forced(seen, session, &causes, &writers);
        edges.truncate(count);
        edges.extend(forced.iter().map(|pair| Edge::new(pair.from, pair.to, FORCED)));
        if !forced.is_empty() && topological(seen.len(), &edges).is_none() {
            return explain_cycle(seen, &edges, &forced, (NAME, PROMISE));
        }
    }
    Verdict::Pass
}

/// The part of one session's order that its reads force.
struct View<'a> {
    /// The direct predecessors of each transaction in happened-before.
    causes: &'a Rows,
    /// The writes that a read forces before each transaction.
    overwritten: Vec<Vec<u32>>,
    /// For each transaction, the position of the session's first transaction that it precedes or is.
    due: Vec<u32>,
}

impl View<'_> {
    /// Records that `txn`, and so all before it, precedes the session's transaction at `position`.
    fn require(&mut self, txn: u32, position: u32) {
        let mut left = vec![txn];
        while let Some(txn) = left.pop() {
            if self.due[txn as usize] > position {
                self.due[txn as usize] = position;
                left.extend(self.causes.row(txn).iter().chain(&self.overwritten[txn as usize]));
            }
        }
    }
}

/// Returns the edges between writes that the reads of one session force.
fn forced(seen: &ReadsFrom<'_>, session: &[u32], causes: &Rows, writers: &Writers) -> Vec<Forced> {
    let mut view =
        View { causes, overwritten: vec![Vec::new(); seen.len()], due: vec![u32::MAX; seen.len()] };
    for (position, txn) in (0..).zip(session) {
        view.require(*txn, position);
    }
    let mut forced = Vec::new();
    // The edges of a read add predecessors only to earlier reads, so one backward pass reaches the fixed point.
    for &reader in session.iter().rev() {
        let position = seen.place[reader as usize];
        for &Read { key, from } in seen.reads(reader) {
            for group in writers.of(key) {
                let all = writers.members(group);
                let count = all.partition_point(|txn| view.due[*txn as usize] <= position);
                let Some(&writer) = all[..count].iter().rfind(|txn| **txn != reader) else { continue };
                if writer == from {
                    continue;
                }
                forced.push(Forced { from: writer, to: from, reader, key });
                if from == INITIAL {
                    return forced;
                }
                view.overwritten[from as usize].push(writer);
                view.require(writer, view.due[from as usize]);
            }
        }
    }
    forced
}
