//! Checks read committed, read atomic and causal consistency (causal convergence) of register transactions. It
//! follows Møldrup & Pavlogiannis, "AWDIT: An Optimal Weak Database Isolation Tester" (PLDI'25): infer a minimal set of
//! commit-order edges that the reads force, and check that they are acyclic together with the session-order and
//! write-read edges.
//!
//! For n operations, the first two levels take O(n^1.5) time. Causal consistency takes O(n·k) for k sessions. The
//! axioms are from Biswas & Enea, "On the Complexity of Checking Transactional Consistency" (OOPSLA'19).

use std::collections::BTreeSet;

use sim_core::{History, Value};

use super::ambiguity;
use super::reads_from::{INITIAL, Read, ReadsFrom};
use super::visibility::Visibility;
use crate::consistency::graph::{Edge, Graph, components, shortest_cycle, topological};
use crate::histories::key_names::NamedHistory;
use crate::verdict::{Verdict, Witness, WitnessEdge};

/// The isolation level to check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Once a transaction has read a write of another transaction T, its later reads return nothing older than T's
    /// writes.
    ReadCommitted,
    /// A transaction sees all or none of another's writes, and sees all earlier writes of its session.
    ReadAtomic,
    /// Read atomic, plus transitivity: a transaction also sees everything that its predecessors saw.
    Causal,
}

const SESSION: u8 = 1;
pub(super) const READ: u8 = 2;
pub(super) const FORCED: u8 = 4;

/// A commit-order edge `from` → `to`, forced by `reader`'s read of `key`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Forced {
    pub from: u32,
    pub to: u32,
    pub reader: u32,
    pub key: u32,
}

/// Checks a history at the given level. A read of `initial` counts as reading the initial state unless some transaction
/// wrote that value.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, level: Level, initial: &Value) -> Verdict {
    ambiguity::judge(history.into(), initial, &|seen| judge(&seen, level))
}

pub(crate) fn judge(seen: &ReadsFrom<'_>, level: Level) -> Verdict {
    let mut edges = base(seen);
    let forced = match level {
        Level::ReadCommitted => read_committed(seen),
        Level::ReadAtomic => read_atomic(seen),
        Level::Causal => match topological(seen.len(), &edges) {
            Some(order) => causal(seen, &order),
            None => Vec::new(),
        },
    };
    edges.extend(forced.iter().map(|pair| Edge::new(pair.from, pair.to, FORCED)));
    if topological(seen.len(), &edges).is_some() {
        return Verdict::Pass;
    }
    let guarantee = match level {
        Level::ReadCommitted => ("read committed", "reads within a transaction never go back"),
        Level::ReadAtomic => ("read atomic", "a transaction sees all or none of another's writes"),
        Level::Causal => ("causal consistency", "reads reflect everything that happened before them"),
    };
    explain_cycle(seen, &edges, &forced, guarantee)
}

/// Returns the history indexes of the writers in a commit order that shows causal consistency, if there is one.
pub(crate) fn causal_write_order(history: &History, initial: &Value) -> Option<Vec<usize>> {
    let seen = ReadsFrom::new(history, initial).ok()?;
    let mut edges = base(&seen);
    for pair in causal(&seen, &topological(seen.len(), &edges)?) {
        edges.push(Edge::new(pair.from, pair.to, FORCED));
    }
    let writers = topological(seen.len(), &edges)?.into_iter().filter(|txn| !seen.writes(*txn).is_empty());
    Some(writers.filter_map(|txn| seen.entry(txn)).collect())
}

/// Returns the session-order and write-read edges.
pub(super) fn base(seen: &ReadsFrom<'_>) -> Vec<Edge> {
    let mut edges = Vec::with_capacity(seen.len() * 4);
    for session in &seen.sessions {
        edges.push(Edge::new(INITIAL, session[0], SESSION));
        edges.extend(seen.predecessor(session[0]).map(|before| Edge::new(before, session[0], SESSION)));
        edges.extend(session.windows(2).map(|pair| Edge::new(pair[0], pair[1], SESSION)));
    }
    for reader in 1..seen.len() as u32 {
        edges.extend(seen.reads(reader).iter().map(|read| Edge::new(read.from, reader, READ)));
    }
    edges
}

/// A map from dense indexes to `u32` values that clears in O(1) by advancing a round counter.
struct StampedMap {
    round: u32,
    at: Vec<u32>,
    value: Vec<u32>,
}

impl StampedMap {
    fn new(len: usize) -> StampedMap {
        StampedMap { round: 0, at: vec![0; len], value: vec![0; len] }
    }
    fn clear(&mut self) {
        self.round += 1;
    }
    fn get(&self, i: u32) -> Option<u32> {
        (self.at[i as usize] == self.round).then(|| self.value[i as usize])
    }
    /// Sets the value at `i`. Returns true if `i` had no value.
    fn set(&mut self, i: u32, value: u32) -> bool {
        let fresh = self.at[i as usize] != self.round;
        (self.at[i as usize], self.value[i as usize]) = (self.round, value);
        fresh
    }
}

/// Returns the commit-order edges that read committed forces. Suppose a reader saw transaction T, and later read a key
/// that T wrote from another transaction U. Then T must precede U.
fn read_committed(seen: &ReadsFrom<'_>) -> Vec<Forced> {
    let mut forced = Vec::new();
    let keys = seen.log.keys.len();
    // Reads are scanned backwards. Per key, `next` is the transaction that the next read saw, and `other` is the first
    // different transaction that a read after that saw.
    let (mut met, mut next, mut other) =
        (StampedMap::new(seen.len()), StampedMap::new(keys), StampedMap::new(keys));
    let mut first: Vec<bool> = Vec::new();
    let mut later: Vec<u32> = Vec::new();
    for reader in 1..seen.len() as u32 {
        let reads = seen.reads(reader);
        if reads.len() < 2 {
            continue;
        }
        met.clear();
        next.clear();
        other.clear();
        first.clear();
        later.clear();
        first.extend(reads.iter().map(|read| met.set(read.from, 0)));
        for (read, first) in reads.iter().zip(&first).rev() {
            if *first && read.from != INITIAL {
                visit_common_keys(seen, read.from, &later, |key| {
                    let differs = next.get(key).filter(|to| *to != read.from).or(other.get(key));
                    if let Some(to) = differs.filter(|_| next.get(key).is_some()) {
                        forced.push(Forced { from: read.from, to, reader, key });
                    }
                });
            }
            match next.get(read.key) {
                None => later.push(read.key),
                Some(before) if before != read.from => {
                    other.set(read.key, before);
                }
                Some(_) => {}
            }
            next.set(read.key, read.from);
        }
    }
    forced
}

/// Calls `visit` for every key in `keys` that `txn` wrote, and possibly for other keys too. Iterates over `keys` or the
/// keys that `txn` wrote, whichever list is shorter.
fn visit_common_keys(seen: &ReadsFrom<'_>, txn: u32, keys: &[u32], mut visit: impl FnMut(u32)) {
    if seen.writes(txn).len() <= keys.len() {
        seen.writes(txn).iter().for_each(|key| visit(*key));
    } else {
        keys.iter().filter(|key| seen.wrote(txn, **key)).for_each(|key| visit(*key));
    }
}

/// Returns the commit-order edges that read atomic forces. Suppose a reader saw transaction T, or follows T in its
/// session. If the reader read a key that T wrote from another transaction U, then T must precede U.
fn read_atomic(seen: &ReadsFrom<'_>) -> Vec<Forced> {
    let mut forced = Vec::new();
    let keys = seen.log.keys.len();
    let (mut met, mut source) = (StampedMap::new(seen.len()), StampedMap::new(keys));
    let (mut session_writer, mut distinct) = (StampedMap::new(keys), Vec::new());
    for session in &seen.sessions {
        session_writer.clear();
        for &reader in session {
            met.clear();
            source.clear();
            distinct.clear();
            for &Read { key, from } in seen.reads(reader) {
                match source.get(key) {
                    Some(other) if other != from => {
                        let both = [(from, other), (other, from)];
                        forced.extend(both.map(|(from, to)| Forced { from, to, reader, key }));
                    }
                    Some(_) => {}
                    None => {
                        source.set(key, from);
                        distinct.push(key);
                        if let Some(before) = session_writer.get(key).filter(|before| *before != from) {
                            forced.push(Forced { from: before, to: from, reader, key });
                        }
                    }
                }
            }
            for &Read { from, .. } in seen.reads(reader) {
                if from == INITIAL || !met.set(from, 0) {
                    continue;
                }
                visit_common_keys(seen, from, &distinct, |key| {
                    if let Some(to) = source.get(key).filter(|to| *to != from) {
                        forced.push(Forced { from, to, reader, key });
                    }
                });
            }
            seen.writes(reader).iter().for_each(|key| {
                session_writer.set(*key, reader);
            });
        }
    }
    forced
}

/// Number of sessions whose vector-clock entries are computed in one pass.
const SESSIONS_PER_PASS: usize = 32;

/// Returns the commit-order edges that causal consistency forces. For each read and each session, take the session's
/// last writer of the key that happened before the read. That writer must precede the transaction whose write was read.
/// `order` is a topological order of happens-before.
fn causal(seen: &ReadsFrom<'_>, order: &[u32]) -> Vec<Forced> {
    let writers = Writers::new(seen);
    let mut forced = Vec::new();
    let mut clocks: Vec<u32> = Vec::new();
    for low in (0..seen.sessions.len()).step_by(SESSIONS_PER_PASS) {
        let width = SESSIONS_PER_PASS.min(seen.sessions.len() - low);
        clocks.clear();
        clocks.resize(seen.len() * width, 0);
        for &txn in order {
            compute_clock(seen, txn, (low, width), &mut clocks);
        }
        for reader in 1..seen.len() as u32 {
            let clock = &clocks[reader as usize * width..][..width];
            for &Read { key, from } in seen.reads(reader) {
                let known = &clocks[from as usize * width..][..width];
                for group in writers.of(key) {
                    let session = group.session as usize;
                    if session < low || session >= low + width {
                        continue;
                    }
                    let (before, covered) = (clock[session - low], known[session - low]);
                    let Some(writer) = writers.last(group, before) else { continue };
                    if writer != from && (from == INITIAL || seen.place[writer as usize] >= covered) {
                        forced.push(Forced { from: writer, to: from, reader, key });
                    }
                }
            }
        }
    }
    forced
}

/// Computes a transaction's vector clock: for each session, the number of its transactions that happened before `txn`.
fn compute_clock(seen: &ReadsFrom<'_>, txn: u32, (low, width): (usize, usize), clocks: &mut [u32]) {
    if txn == INITIAL {
        return;
    }
    let before = seen.predecessor(txn);
    let sources = seen.reads(txn).iter().map(|read| read.from).filter(|from| *from != INITIAL);
    for source in before.into_iter().chain(sources) {
        let (from, to) = (source as usize * width, txn as usize * width);
        for i in 0..width {
            clocks[to + i] = clocks[to + i].max(clocks[from + i]);
        }
        let its = seen.session[source as usize] as usize;
        if its >= low && its < low + width {
            let at = &mut clocks[to + its - low];
            *at = (*at).max(seen.place[source as usize] + 1);
        }
    }
}

/// The writers of every key, grouped by session and in session order.
pub(super) struct Writers {
    starts: Vec<u32>,
    groups: Vec<Group>,
    positions: Vec<u32>,
    txns: Vec<u32>,
}

#[derive(Clone, Copy)]
pub(super) struct Group {
    session: u32,
    begin: u32,
    end: u32,
}

impl Writers {
    pub fn new(seen: &ReadsFrom<'_>) -> Writers {
        let keys = seen.log.keys.len();
        let mut rows: Vec<(u32, u32)> = Vec::new();
        for session in &seen.sessions {
            rows.extend(session.iter().flat_map(|txn| seen.writes(*txn).iter().map(|key| (*key, *txn))));
        }
        let by_key = crate::consistency::transactions::Rows::new(keys, &rows);
        let mut writers = Writers {
            starts: vec![0],
            groups: Vec::new(),
            positions: Vec::new(),
            txns: Vec::with_capacity(rows.len()),
        };
        for key in 0..keys as u32 {
            for run in by_key.row(key).chunk_by(|a, b| seen.session[*a as usize] == seen.session[*b as usize])
            {
                let begin = writers.txns.len() as u32;
                writers.txns.extend_from_slice(run);
                writers.positions.extend(run.iter().map(|txn| seen.place[*txn as usize]));
                let end = writers.txns.len() as u32;
                writers.groups.push(Group { session: seen.session[run[0] as usize], begin, end });
            }
            writers.starts.push(writers.groups.len() as u32);
        }
        writers
    }

    pub fn of(&self, key: u32) -> &[Group] {
        &self.groups[self.starts[key as usize] as usize..self.starts[key as usize + 1] as usize]
    }

    pub fn members(&self, group: &Group) -> &[u32] {
        &self.txns[group.begin as usize..group.end as usize]
    }

    /// Returns the group's last writer among the first `count` transactions of its session.
    fn last(&self, group: &Group, count: u32) -> Option<u32> {
        let positions = &self.positions[group.begin as usize..group.end as usize];
        let below = positions.partition_point(|position| *position < count);
        (below > 0).then(|| self.txns[group.begin as usize + below - 1])
    }
}

/// Builds a failing verdict that explains a shortest cycle of `edges`.
pub(super) fn explain_cycle(
    seen: &ReadsFrom<'_>,
    edges: &[Edge],
    forced: &[Forced],
    (name, promise): (&str, &str),
) -> Verdict {
    let graph = &Graph::new(seen.len(), edges);
    let cyclic = components(graph, u8::MAX).cyclic;
    let smallest = cyclic.iter().min_by_key(|members| members.len()).expect("only called with a circle");
    let cycle = shortest_cycle(graph, smallest, u8::MAX, 1 << 22).expect("a component holds a cycle");
    let mut witness = Witness {
        anomaly: format!("{name} violation"),
        headline: format!("no commit order explains the reads if {promise}"),
        entries: cycle.iter().filter_map(|txn| seen.entry(*txn)).collect(),
        ..Witness::default()
    };
    let descriptions =
        cycle.iter().enumerate().map(|(i, txn)| format!("T{} is {}.", i + 1, seen.describe(*txn)));
    witness.story.extend(descriptions);
    let mut visibility = Visibility::new(seen, graph, forced);
    for (i, from) in cycle.iter().enumerate() {
        let next = (i + 1) % cycle.len();
        let to = cycle[next];
        let labels = graph.labels(*from, to);
        let (a, b) = (format!("T{}", i + 1), format!("T{}", next + 1));
        let mut through = BTreeSet::new();
        let (word, reason) = if labels & SESSION != 0 {
            ("so", "it came first in their session".to_string())
        } else if labels & READ != 0 {
            ("wr", format!("{b} read what {a} wrote"))
        } else {
            let index = forced.iter().position(|pair| (pair.from, pair.to) == (*from, to));
            let index = index.expect("an edge that is neither is forced");
            let pair = &forced[index];
            through = visibility.intermediaries(index);
            witness.entries.extend(through.iter().filter_map(|txn| seen.entry(*txn)));
            witness.entries.extend(seen.entry(pair.reader));
            let key = seen.log.key_label(pair.key);
            let reader = seen.describe(pair.reader);
            (
                "co",
                format!(
                    "{a} wrote key {key} and had to be visible to {reader}, which read key {key} from {b}"
                ),
            )
        };
        let lead = if next == 0 { "However, " } else { "" };
        witness.story.push(format!("{lead}{a} commits before {b}: {reason}."));
        witness.story.extend(seen.list(&format!("{a} became visible through"), &through));
        if let (Some(from), Some(to)) = (seen.entry(*from), seen.entry(to)) {
            witness.edges.push(WitnessEdge { from, to, why: word.to_string() });
        }
    }
    let mut known = Vec::new();
    witness.entries.retain(|entry| {
        !known.contains(entry) && {
            known.push(*entry);
            true
        }
    });
    Verdict::Fail(Box::new(witness))
}
