//! Checks serializability and snapshot isolation of small register histories with unique values and an unknown version
//! order. Each pair of writers of a key has two possible orders, which forms a polygraph (Papadimitriou, JACM 1979).
//! The checker first decides the forced pairs, then searches the rest.
//!
//! Snapshot isolation holds if every cycle has two adjacent anti-dependencies (Cerone & Gotsman, "Analysing Snapshot
//! Isolation", PODC'16). The pruning follows Huang et al., "Efficient Black-box Checking of Snapshot Isolation in
//! Databases" (VLDB'23), without their solver. The problem is NP-complete (Biswas & Enea, OOPSLA'19), so the verdict is
//! unknown beyond fixed size limits, unless `super::schedule` decides the history.

use sim_core::Value;

use super::backtracking::{Backtracker, Choice, Mark};
use super::closure::Order;
use super::order;
use super::premises::premises;
use super::schedule::{self, Schedule};
use crate::consistency::graph::{Edge, Graph, Searcher};
use crate::consistency::weak::ambiguity;
use crate::consistency::weak::reads_from::{INITIAL, ReadsFrom};
use crate::histories::key_names::NamedHistory;
use crate::verdict::{Verdict, Witness, WitnessEdge};

/// The isolation level to check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Isolation {
    /// Transactions appear to run one after another.
    Serializable,
    /// Each transaction reads from a snapshot, and concurrent transactions never write the same key.
    Snapshot,
}

/// An additional order that the transactions must respect, besides their data dependencies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderConstraint {
    /// No additional order.
    Nothing,
    /// The order within each session.
    Sessions,
    /// Real-time order: a transaction that completed before another began must precede it.
    RealTime,
}

/// Maximum number of transactions in the search of a polygraph. The reachability matrix needs quadratic space.
pub const LENGTH_MAX: usize = 2_000;
/// Maximum number of pairs of writers to the same key that the search orders.
pub const PAIRS_MAX: usize = 100_000;
/// Maximum number of decisions before the search gives up.
const DECISIONS_MAX: u64 = 200_000;

const SO: u8 = 1;
const WR: u8 = 2;
const WW: u8 = 4;
const RW: u8 = 8;

/// Checks a history at the given isolation level. A read of `initial` counts as reading the initial state unless some
/// transaction wrote that value.
#[must_use]
pub fn check<'h>(
    history: impl Into<NamedHistory<'h>>,
    isolation: Isolation,
    respect: OrderConstraint,
    initial: &Value,
) -> Verdict {
    let name = match isolation {
        Isolation::Serializable => "serializability",
        Isolation::Snapshot => "snapshot isolation",
    };
    ambiguity::judge(history.into(), initial, &|seen| judge(&seen, isolation, respect, name))
}

/// Checks serializability for callers that have a better search for ambiguous reads. Such a read makes it unknown.
/// A witness calls the property `name`.
pub(crate) fn check_unique(
    named: NamedHistory<'_>,
    respect: OrderConstraint,
    initial: &Value,
    name: &str,
) -> Verdict {
    match ReadsFrom::new(named, initial) {
        Ok(seen) => judge(&seen, Isolation::Serializable, respect, name),
        Err(verdict) => verdict,
    }
}

fn judge(seen: &ReadsFrom<'_>, isolation: Isolation, respect: OrderConstraint, name: &str) -> Verdict {
    if is_in_order(seen) {
        return Verdict::Pass;
    }
    let keeps_sessions = respect == OrderConstraint::Sessions;
    // A serial order is also an order of snapshots, and is easier to find.
    let mut schedule = schedule::search(seen, false, keeps_sessions);
    if schedule != Schedule::Found && isolation == Isolation::Snapshot {
        schedule = schedule::search(seen, true, keeps_sessions);
    }
    if schedule == Schedule::Found {
        return Verdict::Pass;
    }
    match (judge_polygraph(seen, isolation, respect, name), schedule) {
        (Verdict::Unknown(_), Schedule::StuckAt(txn)) if respect == OrderConstraint::RealTime => {
            Verdict::Fail(Box::new(stuck(seen, txn, name)))
        }
        (Verdict::Unknown(reason), _) => Verdict::Unknown(format!(
            "{reason}; check a shorter history, or one with fewer writes of each key"
        )),
        (verdict, _) => verdict,
    }
}

fn judge_polygraph(
    seen: &ReadsFrom<'_>,
    isolation: Isolation,
    respect: OrderConstraint,
    name: &str,
) -> Verdict {
    // The initial state counts as an extra transaction.
    if seen.len() > LENGTH_MAX + 1 {
        return Verdict::Unknown(format!(
            "more than {LENGTH_MAX} transactions are not tried without a version order"
        ));
    }
    let mut writers = writers(seen);
    let free = isolation == Isolation::Serializable;
    let undecided = drop_busiest_keys(&mut writers, free);
    let choices = choices(seen, &writers, free);
    let mut start = Order::new(seen.len(), isolation == Isolation::Snapshot, RW);
    let base = known(seen, respect);
    for edge in &base {
        if !start.add(*edge) {
            return Verdict::Fail(Box::new(cycle_witness(seen, &start, &[*edge], name)));
        }
    }
    match (search(seen, start, &choices, name), undecided) {
        (Verdict::Pass, Some(reason)) => Verdict::Unknown(reason),
        (verdict, _) => verdict,
    }
}

/// Fast path: returns true if running the transactions in completion order explains every read. That order respects
/// sessions and real time, so it satisfies every isolation level. The histories of most correct systems pass this test.
fn is_in_order(seen: &ReadsFrom<'_>) -> bool {
    let ended = |txn: u32| seen.log.txns[seen.txns[txn as usize] as usize].completed;
    let mut order: Vec<u32> = (1..seen.len() as u32).collect();
    order.sort_by_key(|txn| (ended(*txn), *txn));
    let mut last = vec![INITIAL; seen.log.keys.len()];
    order.into_iter().all(|txn| {
        let sees_last = seen.reads(txn).iter().all(|read| last[read.key as usize] == read.from);
        seen.writes(txn).iter().for_each(|key| last[*key as usize] = txn);
        sees_last
    })
}

/// Drops the keys with the most writers until at most `PAIRS_MAX` pairs remain, and returns a message if it dropped
/// any. A violation found without these keys is still real, but a pass becomes unknown.
fn drop_busiest_keys(writers: &mut [Vec<(u32, bool)>], free: bool) -> Option<String> {
    let mut by_pairs: Vec<(usize, usize)> =
        writers.iter().enumerate().map(|(key, key_writers)| (pairs(key_writers, free), key)).collect();
    let all: usize = by_pairs.iter().map(|(pairs, _)| pairs).sum();
    if all <= PAIRS_MAX {
        return None;
    }
    by_pairs.sort_unstable();
    let mut kept = 0;
    for (pairs, key) in by_pairs {
        kept += pairs;
        if kept > PAIRS_MAX {
            writers[key].clear();
        }
    }
    Some(format!("{all} pairs of writes without a known order; {PAIRS_MAX} are tried"))
}

/// Returns the order that `respect` requires, and the write-read edges.
pub(super) fn flow(seen: &ReadsFrom<'_>, respect: OrderConstraint) -> Vec<Edge> {
    let mut edges: Vec<Edge> = (1..seen.len() as u32).map(|txn| Edge::new(INITIAL, txn, SO)).collect();
    match respect {
        OrderConstraint::Nothing => {}
        OrderConstraint::Sessions => {
            let pairs = (1..seen.len() as u32).filter_map(|txn| Some((seen.predecessor(txn)?, txn)));
            edges.extend(pairs.map(|(before, txn)| Edge::new(before, txn, SO)));
        }
        OrderConstraint::RealTime => {
            let mut reduced = Vec::new();
            order::realtime_reduction(&seen.log, &seen.txns[1..], &mut reduced);
            edges.extend(reduced.iter().map(|e| Edge::new(e.from + 1, e.to + 1, SO)));
        }
    }
    for reader in 1..seen.len() as u32 {
        edges.extend(seen.reads(reader).iter().map(|read| Edge::new(read.from, reader, WR)));
    }
    edges
}

/// Returns the dependencies that need no search: [`flow`], and the edges that follow because the initial state precedes
/// all writes.
fn known(seen: &ReadsFrom<'_>, respect: OrderConstraint) -> Vec<Edge> {
    let mut edges = flow(seen, respect);
    for reader in 1..seen.len() as u32 {
        for read in seen.reads(reader).iter().filter(|read| read.from == INITIAL) {
            let writers = (1..seen.len() as u32).filter(|w| *w != reader && seen.wrote(*w, read.key));
            edges.extend(writers.map(|writer| Edge::new(reader, writer, RW)));
        }
    }
    edges
}

/// Returns the writers of each key in history order, each with a flag that is true if some transaction read what it
/// wrote.
fn writers(seen: &ReadsFrom<'_>) -> Vec<Vec<(u32, bool)>> {
    let mut writers: Vec<Vec<(u32, bool)>> = vec![Vec::new(); seen.log.keys.len()];
    for txn in 1..seen.len() as u32 {
        seen.writes(txn).iter().for_each(|key| writers[*key as usize].push((txn, false)));
    }
    for read in (1..seen.len() as u32).flat_map(|txn| seen.reads(txn)) {
        let key_writers = &mut writers[read.key as usize];
        if let Ok(index) = key_writers.binary_search_by_key(&read.from, |(txn, _)| *txn) {
            key_writers[index].1 = true;
        }
    }
    writers
}

/// Returns the number of writer pairs of one key that the search must order. If `free` is set, pairs of unread versions
/// are skipped, because any order works for them.
fn pairs(writers: &[(u32, bool)], free: bool) -> usize {
    let pairs = |count: usize| count * count.saturating_sub(1) / 2;
    let unread = if free { writers.iter().filter(|(_, read)| !read).count() } else { 0 };
    pairs(writers.len()) - pairs(unread)
}

fn choices(seen: &ReadsFrom<'_>, writers: &[Vec<(u32, bool)>], free: bool) -> Vec<Choice> {
    let keys = seen.log.keys.len();
    let mut readers: Vec<Vec<(u32, u32)>> = vec![Vec::new(); keys];
    for txn in 1..seen.len() as u32 {
        seen.reads(txn).iter().for_each(|read| readers[read.key as usize].push((read.from, txn)));
    }
    let mut choices = Vec::new();
    for key in 0..keys as u32 {
        let (writers, readers) = (&writers[key as usize], &readers[key as usize]);
        let then = |a: u32, b: u32| {
            let late = readers.iter().filter(|(from, reader)| *from == a && *reader != b);
            let anti = late.map(|(_, reader)| Edge::new(*reader, b, RW));
            std::iter::once(Edge::new(a, b, WW)).chain(anti).collect::<Vec<_>>()
        };
        for (i, (a, is_read)) in writers.iter().enumerate() {
            for (b, _) in writers[i + 1..].iter().filter(|(_, other)| !free || *is_read || *other) {
                choices.push(Choice { key, first: [*a, *b], then: [then(*a, *b), then(*b, *a)] });
            }
        }
    }
    choices
}

/// Decides the forced choices, then backtracks over the rest. It mutates a single order with an undo log instead of
/// copying it at each level.
fn search(seen: &ReadsFrom<'_>, start: Order, choices: &[Choice], name: &str) -> Verdict {
    let known = start.edges.len();
    let mut trial = Backtracker::new(start, choices);
    if let Err(stuck) = trial.saturate() {
        return Verdict::Fail(Box::new(dilemma(seen, &trial.order, known, choices, stuck, name)));
    }
    trial.order.commit();
    let begin = trial.mark();
    if trial.greedy() {
        return Verdict::Pass;
    }
    trial.undo(begin);
    trial.watch();
    let mut second_ways: Vec<(usize, Mark)> = Vec::new();
    let (mut tried, mut from) = (0, 0);
    while let Some(next) = trial.first_open(from) {
        tried += 1;
        if tried > DECISIONS_MAX {
            return Verdict::Unknown(format!(
                "gave up after {DECISIONS_MAX} choices between orders of two writes"
            ));
        }
        from = next;
        let before = trial.mark();
        if trial.decide(next, 0) {
            second_ways.push((next, before));
            continue;
        }
        trial.undo(before);
        let mut taken = trial.decide(next, 1);
        while !taken {
            let Some((choice, before)) = second_ways.pop() else {
                return Verdict::Fail(Box::new(exhausted(seen, choices, name)));
            };
            trial.undo(before);
            // Resume the scan for open choices here: all earlier ones were already decided when this one was made.
            from = choice;
            taken = trial.decide(choice, 1);
        }
    }
    Verdict::Pass
}

/// Explains why `edge` creates a cycle, by adding the path from its target back to its source to the witness.
/// Returns the nodes of that path.
fn explain_return_path(seen: &ReadsFrom<'_>, order: &Order, edge: Edge, witness: &mut Witness) -> Vec<u32> {
    let arcs: Vec<Edge> = order
        .edges
        .iter()
        .flat_map(|e| {
            let (arcs, count) = order.arcs(*e);
            arcs.into_iter().take(count).map(|(a, b)| Edge::new(a, b, e.labels))
        })
        .collect();
    let graph = Graph::new(order.nodes, &arcs);
    let (wanted, count) = order.arcs(edge);
    let txn = |node: u32| order.txn(node);
    for (from, to) in &wanted[..count] {
        let Some(path) = Searcher::new(&graph).path(*to, *from, usize::MAX, |_, _, _| true) else { continue };
        let label = |pair: &[u32]| {
            let labels = graph.labels(pair[0], pair[1]);
            labels.isolate_lowest_one()
        };
        // Merge consecutive session-order or real-time edges into one step.
        let mut steps: Vec<(u32, u32, u8)> = Vec::new();
        for pair in path.windows(2) {
            match steps.last_mut() {
                Some((_, end, SO)) if label(pair) == SO => *end = txn(pair[1]),
                _ => steps.push((txn(pair[0]), txn(pair[1]), label(pair))),
            }
        }
        for (a, b, label) in steps {
            let word = label_name(label);
            let (x, y) = (seen.describe(a), seen.describe(b));
            witness.story.push(format!("    {x}, before {y} ({word});"));
            witness.entries.extend([a, b].iter().filter_map(|t| seen.entry(*t)));
            if let (Some(from), Some(to)) = (seen.entry(a), seen.entry(b)) {
                witness.edges.push(WitnessEdge { from, to, why: word.to_string() });
            }
        }
        if let (Some(from), Some(to)) = (seen.entry(edge.from), seen.entry(edge.to)) {
            witness.edges.push(WitnessEdge { from, to, why: label_name(edge.labels).to_string() });
        }
        return path;
    }
    Vec::new()
}

fn label_name(label: u8) -> &'static str {
    match label {
        SO => "so",
        WR => "wr",
        WW => "ww",
        _ => "rw",
    }
}

fn blank(name: &str) -> Witness {
    Witness { anomaly: format!("{name} violation"), ..Witness::default() }
}

fn deduplicate(mut witness: Witness) -> Witness {
    let mut known = Vec::new();
    witness.entries.retain(|entry| {
        !known.contains(entry) && {
            known.push(*entry);
            true
        }
    });
    witness.edges.dedup();
    witness
}

/// Builds the witness for a cycle among the known dependencies.
fn cycle_witness(seen: &ReadsFrom<'_>, order: &Order, edges: &[Edge], name: &str) -> Witness {
    let mut witness = blank(name);
    witness.headline = format!("what was read contradicts {name} whatever the order of versions");
    for edge in edges {
        let (a, b) = (seen.describe(edge.from), seen.describe(edge.to));
        witness.story.push(format!("{a} must come before {b} ({}); yet", label_name(edge.labels)));
        witness.entries.extend([edge.from, edge.to].iter().filter_map(|t| seen.entry(*t)));
        explain_return_path(seen, order, *edge, &mut witness);
        witness.story.push("leads back: a contradiction.".to_string());
    }
    deduplicate(witness)
}

/// Builds the witness for two writes that create a cycle in either order: those of `choices[stuck]`. The first `known`
/// dependencies of `order` rest on no choice.
fn dilemma(
    seen: &ReadsFrom<'_>,
    order: &Order,
    known: usize,
    choices: &[Choice],
    stuck: usize,
    name: &str,
) -> Witness {
    let choice = &choices[stuck];
    let mut paths = Vec::new();
    let mut witness = blank(name);
    let key = seen.log.key_label(choice.key);
    witness.headline = format!("two writes of key {key} have no valid order under {name}");
    witness.entries.extend(choice.first.iter().filter_map(|t| seen.entry(*t)));
    for way in 0..2 {
        let (first, second) = (seen.describe(choice.first[way]), seen.describe(choice.first[1 - way]));
        witness.story.push(format!("Suppose {first} wrote key {key} before {second}."));
        let Some(edge) = choice.then[way].iter().find(|edge| order.would_cycle(**edge)) else { continue };
        let (a, b) = (seen.describe(edge.from), seen.describe(edge.to));
        witness.story.push(format!("Then {a} comes before {b} ({}); yet", label_name(edge.labels)));
        paths.push(explain_return_path(seen, order, *edge, &mut witness));
        witness.story.push("leads back: so it did not.".to_string());
    }
    let mut others = premises(order, known, choices, paths);
    others.retain(|txn| seen.entry(*txn).is_some_and(|entry| !witness.entries.contains(&entry)));
    witness.story.extend(seen.list("The order of the writes in these steps follows from", &others));
    witness.entries.extend(others.iter().filter_map(|txn| seen.entry(*txn)));
    deduplicate(witness)
}

/// Builds the witness for a history in which no order that respects real time gets past `txn`.
fn stuck(seen: &ReadsFrom<'_>, txn: u32, name: &str) -> Witness {
    let mut witness = blank(name);
    witness.headline = format!("no order of the transactions respects real time and satisfies {name}");
    witness.story.push(format!("T1 is {}.", seen.describe(txn)));
    witness.story.push("Every order of the transactions up to its end contradicts some read.".to_string());
    witness.story.push("That read may belong to an earlier transaction.".to_string());
    witness.entries.extend(seen.entry(txn));
    witness
}

/// Builds the witness for a search that tried all write orders without success.
fn exhausted(seen: &ReadsFrom<'_>, choices: &[Choice], name: &str) -> Witness {
    let mut witness = blank(name);
    witness.headline = format!("no order of the writes satisfies {name}");
    witness.story.push(format!("All orders of the {} pairs of writes of one key were tried:", choices.len()));
    witness.story.push("each makes some transaction come before itself.".to_string());
    witness.entries = (1..seen.len() as u32).filter_map(|txn| seen.entry(txn)).collect();
    witness
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Operation, Outcome, Rng, Time, Value};

    use super::{Isolation, OrderConstraint, ReadsFrom, Schedule, Verdict, judge_polygraph, schedule};

    /// Returns overlapping transactions that each read a recent value of one key, and may write a key.
    fn history(rng: &mut Rng) -> History {
        let mut written = [vec![Value::Nil], vec![Value::Nil]];
        let entry = |index: u64| {
            let (read, write) = (rng.below(2), rng.below(3));
            let recent = written[read as usize].iter().rev().nth(rng.below(5) as usize / 3);
            let mut steps = vec![MicroOp::Read(Key(read), Some(recent.cloned().unwrap_or_default()))];
            if let Some(values) = written.get_mut(write as usize) {
                values.push(Value::Int(index as i64));
                steps.push(MicroOp::Write(Key(write), Value::Int(index as i64)));
            }
            let ended = 2 * (index + rng.below(5)) + 1;
            Entry {
                process: index as u32,
                operation: Operation { key: None, call: Call::Txn(steps.clone()) },
                invoked: Time(2 * index),
                invoked_index: 2 * index,
                completed: Time(ended),
                completed_index: ended,
                outcome: Outcome::Ok(Answer::Txn(steps)),
                attempts: 1,
                answered_by: None,
            }
        };
        History { entries: (0..8).map(entry).collect() }
    }

    #[test]
    fn a_schedule_exists_if_the_polygraph_has_a_solution() {
        let mut found = [0; 2];
        for seed in 0..2_000 {
            let history = history(&mut Rng::from_key(seed));
            let seen = ReadsFrom::new(&history, &Value::Nil).expect("unique values");
            for (isolation, found) in
                [Isolation::Serializable, Isolation::Snapshot].into_iter().zip(&mut found)
            {
                let holds = judge_polygraph(&seen, isolation, OrderConstraint::RealTime, "") == Verdict::Pass;
                let schedule = schedule::search(&seen, isolation == Isolation::Snapshot, false);
                assert_ne!(schedule, Schedule::GaveUp, "seed {seed}");
                assert_eq!(schedule == Schedule::Found, holds, "seed {seed}, {isolation:?}");
                *found += u32::from(holds);
            }
        }
        assert!(200 < found[0] && found[0] < found[1] && found[1] < 1_800, "{found:?}");
    }
}
