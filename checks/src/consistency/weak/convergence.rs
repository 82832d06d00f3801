//! Checks eventual convergence: some time after writes stop, all reads of a key return the same value (Vogels,
//! "Eventually Consistent", CACM 2009; Terry et al., SOSP'95).
//!
//! It does not check which value that is. A write with an unknown outcome may take effect at any time, so reads of its
//! value are ignored.

use sim_core::{Call, MicroOp, Outcome, SimDuration, Time, Value};

use crate::consistency::transactions::{Log, TxnOutcome, register};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, nothing_to_check};

/// Checks that all reads of a key agree if they begin at least `settle` after its last write ended. Supports registers,
/// lists, maps, counters and sets.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, settle: SimDuration) -> Verdict {
    judge(history.into(), settle)
}

fn judge(history: NamedHistory<'_>, settle: SimDuration) -> Verdict {
    let log = Log::new(history);
    let history = log.history;
    let mut quiet: Vec<Time> = vec![Time::ZERO; log.keys.len()];
    let mut unsure: Table<(u32, &Value), ()> = Table::default();
    // Track which keys were written, because agreement on an unwritten key proves nothing.
    let mut written = vec![false; log.keys.len()];
    for (i, txn) in log.numbered() {
        for (key, step) in log.steps(i) {
            let (MicroOp::Write(_, value) | MicroOp::Append(_, value)) = step else { continue };
            written[key as usize] |= txn.end != TxnOutcome::Failed;
            match txn.end {
                TxnOutcome::Unknown => {
                    unsure.insert((key, value), ());
                }
                TxnOutcome::Ok | TxnOutcome::Failed => {
                    let ended = history.entries[txn.entry as usize].completed;
                    quiet[key as usize] = quiet[key as usize].max(ended + settle);
                }
            }
        }
    }
    let updates = Updates::new(&log, settle);
    for (key, at) in &updates.quiet {
        quiet[*key as usize] = quiet[*key as usize].max(*at);
        written[*key as usize] |= updates.written.contains_key(key);
    }
    let mut answers: Vec<Option<(u32, &Value)>> = vec![None; log.keys.len()];
    let mut compared = 0;
    for (i, txn) in log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok) {
        if txn.steps.iter().any(|step| !matches!(step, MicroOp::Read(..))) {
            continue;
        }
        for (key, step) in log.steps(i) {
            let MicroOp::Read(_, read) = step else { continue };
            let value = register(read);
            if history.entries[txn.entry as usize].invoked < quiet[key as usize]
                || has_unknown_write(&unsure, key, value)
                || updates.unsure.contains_key(&key)
            {
                continue;
            }
            match answers[key as usize] {
                None => answers[key as usize] = Some((i, value)),
                Some((_, other)) if other == value => compared += u64::from(written[key as usize]),
                Some((first, other)) => return diverged(&log, key, (first, other), (i, value)),
            }
        }
    }
    match compared {
        0 => Verdict::Unknown(nothing_to_check(
            "no written key was read twice after its writes had settled; keep reading for longer after the last write, or shorten the deadline",
        )),
        _ => Verdict::Pass,
    }
}

/// Per-key data on counter, set and sequence updates, which the transaction `Log` does not include.
#[derive(Default)]
struct Updates {
    /// The time by which each key should have converged.
    quiet: Table<u32, Time>,
    /// Keys with an update that did not fail.
    written: Table<u32, ()>,
    /// Keys with an update of unknown outcome. It may take effect at any time, so reads of these keys are ignored.
    unsure: Table<u32, ()>,
}

impl Updates {
    fn new(log: &Log<'_>, settle: SimDuration) -> Updates {
        let numbers: Table<_, u32> = log.keys.iter().enumerate().map(|(i, key)| (*key, i as u32)).collect();
        let mut updates = Updates::default();
        for entry in &log.history.entries {
            if !matches!(
                entry.operation.call,
                Call::Add(_)
                    | Call::Insert(_)
                    | Call::Remove(_)
                    | Call::Push(_)
                    | Call::InsertAt { .. }
                    | Call::RemoveAt { .. }
            ) {
                continue;
            }
            let Some(&key) = numbers.get(&entry.operation.key.unwrap_or_default()) else { continue };
            if matches!(entry.outcome, Outcome::Unknown(_)) {
                updates.unsure.insert(key, ());
            } else {
                let at = updates.quiet.entry(key).or_insert(Time::ZERO);
                *at = (*at).max(entry.completed + settle);
            }
            if !entry.is_failed() {
                updates.written.insert(key, ());
            }
        }
        updates
    }
}

fn has_unknown_write(unsure: &Table<(u32, &Value), ()>, key: u32, value: &Value) -> bool {
    match value {
        Value::List(items) => items.iter().any(|item| unsure.contains_key(&(key, item))),
        _ => unsure.contains_key(&(key, value)),
    }
}

fn diverged(log: &Log<'_>, key: u32, first: (u32, &Value), second: (u32, &Value)) -> Verdict {
    let name = log.key_label(key);
    Verdict::Fail(Box::new(Witness {
        anomaly: "divergence".to_string(),
        headline: format!("reads of key {name} still differ after its last write has settled"),
        story: vec![
            format!("T1 is {}: it read {}.", log.describe(first.0), first.1),
            format!("T2 is {}: it read {}.", log.describe(second.0), second.1),
            format!("Both began after the last write of key {name} had settled."),
        ],
        entries: vec![log.entry(first.0), log.entry(second.0)],
        edges: Vec::new(),
    }))
}
