//! Finds write skew: two transactions that write different keys, where each read the version that the other overwrote
//! (Berenson et al., "A Critique of ANSI SQL Isolation Levels", SIGMOD'95, A5B).
//!
//! A write is known to overwrite the initial version and any version that its transaction read. Supports lists, and
//! registers with unique values. For longer anti-dependency cycles, see [`crate::consistency::transactions`].

use sim_core::{MicroOp, Value};

use crate::consistency::transactions::{Log, TxnOutcome};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge, nothing_to_check};

/// A transaction's external reads (those before it wrote the key) and written keys.
#[derive(Default)]
struct External<'l> {
    reads: Vec<(u32, &'l Value)>,
    writes: Vec<u32>,
}

impl External<'_> {
    /// Returns true if the transaction is known to have overwritten this (key, value) version.
    fn replaced(&self, version: (u32, &Value)) -> bool {
        self.writes.contains(&version.0) && (is_initial(version.1) || self.reads.contains(&version))
    }
}

/// Checks all committed transactions for write skew.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>) -> Verdict {
    judge(history.into())
}

fn judge(history: NamedHistory<'_>) -> Verdict {
    let log = Log::new(history);
    let all: Vec<External<'_>> = (0..log.txns.len() as u32).map(|txn| external(&log, txn)).collect();
    let mut writers: Vec<Vec<u32>> = vec![Vec::new(); log.keys.len()];
    let mut replacers: Table<(u32, &Value), Vec<u32>> = Table::default();
    for (txn, its) in all.iter().enumerate() {
        its.writes.iter().for_each(|key| writers[*key as usize].push(txn as u32));
        for &(key, version) in its.reads.iter().filter(|(key, _)| its.writes.contains(key)) {
            replacers.entry((key, version)).or_default().push(txn as u32);
        }
    }
    for (first, its) in all.iter().enumerate() {
        for &(key, version) in its.reads.iter().filter(|(key, _)| !its.writes.contains(key)) {
            let known = replacers.get(&(key, version));
            let others = if is_initial(version) { Some(&writers[key as usize]) } else { known };
            for &second in others.into_iter().flatten() {
                let theirs = &all[second as usize];
                let crossed = theirs
                    .reads
                    .iter()
                    .find(|version| !theirs.writes.contains(&version.0) && its.replaced(**version));
                if let Some(mine) = crossed {
                    return skew(&log, (first as u32, mine.0), (second, key));
                }
            }
        }
    }
    // Write skew requires a transaction that reads one key and writes another.
    let decides = |its: &External<'_>| {
        !its.writes.is_empty() && its.reads.iter().any(|(key, _)| !its.writes.contains(key))
    };
    match all.iter().any(decides) {
        true => Verdict::Pass,
        false => Verdict::Unknown(nothing_to_check("no transaction read one key and wrote another")),
    }
}

/// Returns true if a read of `value` saw the key's initial state.
fn is_initial(value: &Value) -> bool {
    match value {
        Value::Nil => true,
        Value::List(items) => items.is_empty(),
        _ => false,
    }
}

fn external<'l>(log: &'l Log<'_>, txn: u32) -> External<'l> {
    let mut its = External::default();
    if log.txns[txn as usize].end != TxnOutcome::Ok {
        return its;
    }
    for (key, step) in log.steps(txn) {
        match step {
            MicroOp::Write(..) | MicroOp::Append(..) if !its.writes.contains(&key) => its.writes.push(key),
            MicroOp::Read(_, Some(read)) if !its.writes.contains(&key) => its.reads.push((key, read)),
            _ => {}
        }
    }
    its
}

fn skew(log: &Log<'_>, (first, x): (u32, u32), (second, y): (u32, u32)) -> Verdict {
    let (x, y) = (log.key_label(x), log.key_label(y));
    let (a, b) = (log.entry(first), log.entry(second));
    let edge = |from: usize, to: usize| WitnessEdge { from, to, why: "rw".to_string() };
    Verdict::Fail(Box::new(Witness {
        anomaly: "write skew".to_string(),
        headline: format!("two transactions decided on keys {x} and {y} without seeing each other"),
        story: vec![
            format!("T1 is {}.", log.describe(first)),
            format!("T2 is {}.", log.describe(second)),
            format!("T1 read the version of key {y} that T2 replaced, so T1 comes before T2;"),
            format!(
                "T2 read the version of key {x} that T1 replaced, so T2 comes before T1: a contradiction."
            ),
        ],
        entries: vec![a, b],
        edges: vec![edge(a, b), edge(b, a)],
    }))
}
