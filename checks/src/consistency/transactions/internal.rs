//! Finds anomalies that need no dependency graph: a read that contradicts its transaction's earlier steps (INT in
//! Cerone et al.), a read of the transaction's later append, and lost updates (two transactions read the same version
//! and both overwrite it).

use sim_core::{MicroOp, Value};

use super::findings::Findings;
use super::log::{elements, register, shorten};
use super::{Log, TxnOutcome};
use crate::verdict::{Witness, WitnessEdge};

/// The contents that a transaction expects a list to have. If `whole` is false, only the end of the list is known, and
/// `elements` is that end.
struct ExpectedList {
    key: u32,
    whole: bool,
    elements: Vec<Value>,
}

/// Finds a list read that contradicts its transaction's earlier steps. Returns the step and the expected value, as
/// text.
fn internal_list(log: &Log<'_>, txn: u32) -> Option<(String, String)> {
    let mut known: Vec<ExpectedList> = Vec::new();
    for (key, step) in log.steps(txn) {
        let at = known.iter().position(|k| k.key == key);
        match step {
            MicroOp::Append(_, value) => match at {
                Some(at) => known[at].elements.push(value.clone()),
                None => known.push(ExpectedList { key, whole: false, elements: vec![value.clone()] }),
            },
            MicroOp::Read(_, read) => {
                let saw = elements(read);
                if let Some(at) = at {
                    let k = &known[at];
                    let fits = if k.whole { saw == k.elements } else { saw.ends_with(&k.elements) };
                    if !fits {
                        let expected = Value::List(k.elements.clone());
                        let expected =
                            if k.whole { format!("{expected}") } else { format!("… ending in {expected}") };
                        return Some((log.step(step), expected));
                    }
                }
                let now = ExpectedList { key, whole: true, elements: saw.to_vec() };
                match at {
                    Some(at) => known[at] = now,
                    None => known.push(now),
                }
            }
            MicroOp::Write(..) => {}
        }
    }
    None
}

/// Finds a register read that contradicts its transaction's earlier steps. Returns the step and the expected value, as
/// text.
fn internal_register(log: &Log<'_>, txn: u32) -> Option<(String, String)> {
    let mut known: Vec<(u32, &Value)> = Vec::new();
    for (key, step) in log.steps(txn) {
        let at = known.iter().position(|(k, _)| *k == key);
        let now = match step {
            MicroOp::Write(_, value) => value,
            MicroOp::Read(_, read) => {
                let saw = register(read);
                if let Some(at) = at
                    && known[at].1 != saw
                {
                    return Some((log.step(step), known[at].1.to_string()));
                }
                saw
            }
            MicroOp::Append(..) => continue,
        };
        match at {
            Some(at) => known[at].1 = now,
            None => known.push((key, now)),
        }
    }
    None
}

/// Returns true if a transaction accesses some key twice, which any internal anomaly requires.
fn touches_twice(log: &Log<'_>, txn: u32) -> bool {
    let it = &log.txns[txn as usize];
    let keys = &log.step_keys[it.first as usize..it.first as usize + it.steps.len()];
    keys.iter().enumerate().any(|(i, key)| keys[..i].contains(key))
}

/// A predicate that is true if the element was appended to the key's list more than once.
type IsDuplicate<'a> = &'a dyn Fn(u32, &Value) -> bool;

/// Reports internal inconsistencies and, for lists, reads of elements that the transaction appends later. `lists` is
/// `None` for register histories.
pub(crate) fn internal(log: &Log<'_>, lists: Option<IsDuplicate<'_>>, findings: &mut Findings) {
    for (i, txn) in log.numbered() {
        if txn.end != TxnOutcome::Ok || !touches_twice(log, i) {
            continue;
        }
        let wrong = if lists.is_some() { internal_list(log, i) } else { internal_register(log, i) };
        if let Some((step, expected)) = wrong {
            findings.add("internal", || Witness {
                anomaly: "internal".to_string(),
                headline: "a transaction's read contradicts its own earlier steps".to_string(),
                story: vec![
                    format!("T1 is {}.", log.describe(i)),
                    format!("Its step {} had to see {}.", shorten(&step), shorten(&expected)),
                ],
                entries: vec![log.entry(i)],
                edges: Vec::new(),
            });
        }
        if let Some((read, value)) = lists.and_then(|others| future_read(log, i, others)) {
            findings.add("future-read", || Witness {
                anomaly: "future-read".to_string(),
                headline: format!("a transaction read {value} before it appended it"),
                story: vec![
                    format!("T1 is {}.", log.describe(i)),
                    format!("Its step {} saw {value}, which only a later step appended.", shorten(&read)),
                ],
                entries: vec![log.entry(i)],
                edges: vec![WitnessEdge { from: log.entry(i), to: log.entry(i), why: "wr".to_string() }],
            });
        }
    }
}

/// Finds a read that saw an element that the same transaction appends later.
fn future_read(log: &Log<'_>, txn: u32, others: &dyn Fn(u32, &Value) -> bool) -> Option<(String, String)> {
    let steps: Vec<(u32, &MicroOp)> = log.steps(txn).collect();
    for (at, (key, step)) in steps.iter().enumerate() {
        let MicroOp::Append(_, value) = step else { continue };
        for (other, earlier) in &steps[..at] {
            if let MicroOp::Read(_, read) = earlier
                && other == key
                && elements(read).contains(value)
                && !others(*key, value)
            {
                return Some((log.step(earlier), value.to_string()));
            }
        }
    }
    None
}

/// The version of a key that a transaction read before writing the key.
#[derive(Clone, Copy)]
struct Update<'l> {
    key: u32,
    /// A cheap hash of `read` (its length and last element) that speeds up comparisons.
    hash: u64,
    read: &'l [Value],
    txn: u32,
}

/// Reports lost updates: versions that two or more transactions read and then overwrote. This is Bailis's form of
/// Adya's definition, which needs no version order.
pub(crate) fn lost_updates(log: &Log<'_>, findings: &mut Findings) {
    let mut updates: Vec<Update<'_>> = Vec::new();
    for (i, txn) in log.numbered() {
        if txn.end == TxnOutcome::Ok && touches_twice(log, i) {
            updates_of(log, i, &mut updates);
        }
    }
    updates.sort_by(|a, b| (a.key, a.hash).cmp(&(b.key, b.hash)).then_with(|| a.read.cmp(b.read)));
    for group in updates.chunk_by(|a, b| a.key == b.key && a.hash == b.hash && a.read == b.read) {
        if group.len() < 2 {
            continue;
        }
        findings.add("lost-update", || {
            let mut txns: Vec<u32> = group.iter().map(|update| update.txn).collect();
            txns.sort_unstable();
            let key = log.key_label(group[0].key);
            let version = shorten(&Value::List(group[0].read.to_vec()).to_string());
            let descriptions =
                txns.iter().take(4).enumerate().map(|(n, t)| format!("T{} is {}.", n + 1, log.describe(*t)));
            let mut story: Vec<String> = descriptions.collect();
            story.push(format!("Each of them read key {key} as {version} and then wrote it."));
            story.push(
                "Whichever wrote first, another replaced its version without having seen it.".to_string(),
            );
            Witness {
                anomaly: "lost-update".to_string(),
                headline: format!(
                    "{} transactions read one version of key {key} and all replaced it",
                    txns.len()
                ),
                story,
                entries: txns.iter().map(|t| log.entry(*t)).collect(),
                edges: Vec::new(),
            }
        });
    }
}

fn updates_of<'l>(log: &'l Log<'_>, txn: u32, updates: &mut Vec<Update<'l>>) {
    let mut reads: Vec<(u32, &'l [Value])> = Vec::new();
    let mut done: Vec<u32> = Vec::new();
    for (key, step) in log.steps(txn) {
        let first = reads.iter().find(|(k, _)| *k == key).map(|(_, read)| *read);
        match step {
            MicroOp::Read(_, read) if first.is_none() => reads.push((key, elements(read))),
            MicroOp::Append(..) | MicroOp::Write(..) if !done.contains(&key) => {
                if let Some(read) = first {
                    done.push(key);
                    updates.push(Update { key, hash: cheap_hash(read), read, txn });
                }
            }
            _ => {}
        }
    }
}

fn cheap_hash(read: &[Value]) -> u64 {
    match read.last() {
        Some(Value::Int(n)) => (read.len() as u64) << 40 ^ *n as u64,
        _ => (read.len() as u64) << 40,
    }
}
