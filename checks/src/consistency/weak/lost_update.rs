//! Finds lost updates in multi-version stores: acknowledged writes overwritten by a write that had not seen them. It
//! requires registers. A read may return several concurrent versions (siblings).
//!
//! A write's causal context is what its session previously read or wrote on the key, transitively (DeCandia et al.,
//! SOSP'07, §4.4; Preguiça et al., "Dotted Version Vectors", 2010). Once a key has settled, each acknowledged write
//! must be present, or in the context of a present version. A write by a session that has not accessed the key has an
//! empty context, so a single-version store loses updates even if it is linearizable.
//!
//! Takes O(n) time. A read of a repeated value counts as seeing all its writes. No read can show that a delete is gone,
//! so every delete counts as present. A loss goes undetected if a later write has the lost write in its context.

use sim_core::{MicroOp, SimDuration, Time, Value};

use crate::consistency::transactions::{Log, TxnOutcome, register};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, nothing_to_check};

/// Checks for lost updates, using reads that began at least `settle` after their key's last write ended.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, settle: SimDuration, initial: &Value) -> Verdict {
    judge(history.into(), settle, initial)
}

fn judge(history: NamedHistory<'_>, settle: SimDuration, initial: &Value) -> Verdict {
    let log = Log::new(history);
    let known = match CausalGraph::new(&log, initial) {
        Ok(known) => known,
        Err(verdict) => return verdict,
    };
    let late = match known.settled_reads(&log, settle, initial) {
        Ok(late) => late,
        Err(verdict) => return verdict,
    };
    if !known.writes.iter().any(|write| late[write.key as usize].last.is_some()) {
        let reason = nothing_to_check(
            "no key was read after its writes had settled; keep reading for longer after the last write, or shorten the deadline",
        );
        return Verdict::Unknown(reason);
    }
    let covered = known.closure(late.iter().flat_map(|reads| &reads.saw).chain(&known.deletes).copied());
    let lost: Vec<usize> = known
        .writes
        .iter()
        .enumerate()
        .filter(|(write, written)| {
            let ok = log.txns[written.txn as usize].end == TxnOutcome::Ok;
            ok && late[written.key as usize].last.is_some() && !covered[*write]
        })
        .map(|(write, _)| write)
        .collect();
    let ended = |write: &usize| log.txns[known.writes[*write].txn as usize].completed;
    match lost.iter().max_by_key(|write| ended(write)) {
        None => Verdict::Pass,
        Some(gone) => lost_update_verdict(&log, &known, &late, *gone, lost.len()),
    }
}

/// A write of one key.
#[derive(Clone, Copy)]
struct Write {
    txn: u32,
    key: u32,
}

/// All writes of a history, each with its direct causal predecessors.
struct CausalGraph<'l> {
    writes: Vec<Write>,
    /// The last write of each value other than nil.
    by_value: Table<(u32, &'l Value), usize>,
    /// The deletes that may have taken effect.
    deletes: Vec<usize>,
    /// For each write, its direct predecessors: the session's previous write of the key, and the writes that the
    /// session has read from the key since. The previous write of the same value counts too.
    predecessors: Vec<Vec<usize>>,
}

/// What the reads of a key saw once the settling time after its last write had passed, and the last transaction that
/// made such a read.
#[derive(Clone, Default)]
struct SettledReads {
    saw: Vec<usize>,
    last: Option<u32>,
}

impl<'l> CausalGraph<'l> {
    fn new(log: &'l Log<'_>, initial: &Value) -> Result<CausalGraph<'l>, Verdict> {
        let mut known = CausalGraph {
            writes: Vec::new(),
            by_value: Table::default(),
            deletes: Vec::new(),
            predecessors: Vec::new(),
        };
        for (txn, it) in log.numbered() {
            for (key, step) in log.steps(txn) {
                let value = match step {
                    MicroOp::Append(..) => {
                        return Err(Verdict::Unknown(format!(
                            "{} appends; this check requires writes of whole values",
                            log.describe(txn)
                        )));
                    }
                    MicroOp::Write(_, value) => value,
                    MicroOp::Read(..) => continue,
                };
                let write = known.writes.len();
                let mut same = None;
                if *value != Value::Nil {
                    same = known.by_value.insert((key, value), write);
                } else if it.end != TxnOutcome::Failed {
                    known.deletes.push(write);
                }
                known.predecessors.push(same.into_iter().collect());
                known.writes.push(Write { txn, key });
            }
        }
        let mut touched: Table<(u32, u32), Vec<usize>> = Table::default();
        let mut write = 0;
        for (i, txn) in log.numbered() {
            for (key, step) in log.steps(i) {
                let frontier = touched.entry((txn.process, key)).or_default();
                match step {
                    MicroOp::Write(..) => {
                        known.predecessors[write].extend(std::mem::replace(frontier, vec![write]));
                        write += 1;
                    }
                    MicroOp::Read(..) if txn.end == TxnOutcome::Ok || txn.is_cas => {
                        frontier.extend(known.sources(log, i, (key, step), initial)?);
                    }
                    MicroOp::Read(..) | MicroOp::Append(..) => {}
                }
            }
        }
        Ok(known)
    }

    /// Returns the writes that a read saw: none, one, or several siblings.
    fn sources(
        &self,
        log: &Log<'_>,
        txn: u32,
        (key, step): (u32, &MicroOp),
        initial: &Value,
    ) -> Result<Vec<usize>, Verdict> {
        let MicroOp::Read(_, read) = step else { return Ok(Vec::new()) };
        let value = register(read);
        let find = |value: &Value| self.by_value.get(&(key, value)).copied();
        match (find(value), value) {
            (Some(write), _) => Ok(vec![write]),
            (None, value) if value == initial || *value == Value::Nil => Ok(Vec::new()),
            (None, Value::List(siblings)) => {
                let all: Option<Vec<usize>> = siblings.iter().map(find).collect();
                all.ok_or_else(|| super::reads_from::thin_air(log, txn, step))
            }
            (None, _) => Err(super::reads_from::thin_air(log, txn, step)),
        }
    }

    /// Collects, for each key, the reads that began at least `settle` after its last write.
    fn settled_reads(
        &self,
        log: &Log<'_>,
        settle: SimDuration,
        initial: &Value,
    ) -> Result<Vec<SettledReads>, Verdict> {
        let entry = |txn: u32| &log.history.entries[log.entry(txn)];
        let mut quiet = vec![Time::ZERO; log.keys.len()];
        for write in &self.writes {
            let ended = entry(write.txn).completed;
            if ended != Time::NEVER {
                let slot = &mut quiet[write.key as usize];
                *slot = (*slot).max(ended + settle);
            }
        }
        let mut late = vec![SettledReads::default(); log.keys.len()];
        for (i, _) in log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok) {
            for (key, step) in log.steps(i) {
                if matches!(step, MicroOp::Read(..)) && entry(i).invoked >= quiet[key as usize] {
                    let slot = &mut late[key as usize];
                    slot.saw.extend(self.sources(log, i, (key, step), initial)?);
                    slot.last = Some(i);
                }
            }
        }
        Ok(late)
    }

    /// Flags the given writes and all their transitive causal predecessors.
    fn closure(&self, from: impl Iterator<Item = usize>) -> Vec<bool> {
        let mut covered = vec![false; self.writes.len()];
        let mut left: Vec<usize> = from.collect();
        while let Some(write) = left.pop() {
            if !std::mem::replace(&mut covered[write], true) {
                left.extend(&self.predecessors[write]);
            }
        }
        covered
    }
}

fn lost_update_verdict(
    log: &Log<'_>,
    known: &CausalGraph<'_>,
    late: &[SettledReads],
    gone: usize,
    lost: usize,
) -> Verdict {
    let Write { txn, key } = known.writes[gone];
    let name = log.key_label(key);
    let reads = &late[key as usize];
    let ended = |write: &&usize| log.txns[known.writes[**write].txn as usize].completed;
    let stays = reads.saw.iter().max_by_key(ended).map(|write| known.writes[*write].txn);
    let more = if lost > 1 { format!(" ({lost} lost writes in total)") } else { String::new() };
    let (anomaly, headline) = match stays {
        Some(_) => (
            "lost update",
            format!(
                "an acknowledged write of key {name} was overwritten by a write that had not seen it{more}"
            ),
        ),
        None => {
            ("lost write", format!("an acknowledged write of key {name} is lost, and the key is empty{more}"))
        }
    };
    let mut story = vec![format!("T1 is {}. It was acknowledged.", log.describe(txn))];
    if let Some(stays) = stays {
        story.push(format!(
            "T2 is {}. Nothing that its session had read or written of key {name} leads back to T1.",
            log.describe(stays)
        ));
    }
    if let Some(last) = reads.last {
        story.push(format!(
            "T3 is {}. It is a late read, after all writes of the key had ended.",
            log.describe(last)
        ));
        story.push("No late read returned T1's value, or a value written with knowledge of it.".to_string());
    }
    let involved = [Some(txn), stays, reads.last];
    Verdict::Fail(Box::new(Witness {
        anomaly: anomaly.to_string(),
        headline,
        story,
        entries: involved.into_iter().flatten().map(|txn| log.entry(txn)).collect(),
        edges: Vec::new(),
    }))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::prelude::prop;
    use proptest::{prop_assert_eq, proptest};
    use sim_core::{Answer, Call, Entry, History, Key, Operation, Outcome, Reason, SimDuration, Time, Value};

    use super::check;
    use crate::verdict::Verdict;

    /// Parses a sequential history: `0 w1` writes, `1 r.` reads nothing, `1 r12` reads siblings. A leading `?` marks an
    /// unknown outcome.
    fn history(text: &str) -> History {
        let mut history = History::default();
        for (line, at) in text.split('|').map(str::trim).zip((0..).step_by(2)) {
            let unknown = line.starts_with('?');
            let (process, what) = line.trim_start_matches('?').split_once(' ').expect("process and call");
            let ints: Vec<Value> =
                what[1..].chars().filter_map(|c| c.to_digit(10)).map(|d| Value::Int(d.into())).collect();
            let value = match ints.as_slice() {
                [] => Value::Nil,
                [one] => one.clone(),
                _ => Value::List(ints.to_vec()),
            };
            let (call, answer) = match what.as_bytes()[0] {
                b'w' => (Call::Write(value), Value::Nil),
                b'd' => (Call::Delete, Value::Nil),
                _ => (Call::Read, value),
            };
            let end = if unknown { u64::MAX } else { at + 1 };
            history.entries.push(Entry {
                process: process.parse().expect("a number"),
                operation: Operation { key: Some(Key(0)), call },
                invoked: Time(at),
                invoked_index: at,
                completed: if unknown { Time::NEVER } else { Time(end) },
                completed_index: end,
                outcome: if unknown {
                    Outcome::Unknown(Reason::Timeout)
                } else {
                    Outcome::Ok(Answer::Value(answer))
                },
                attempts: 1,
                answered_by: None,
            });
        }
        history
    }

    fn anomaly(history: &History) -> String {
        match check(history, SimDuration::ZERO, &Value::Nil) {
            Verdict::Fail(witness) => witness.anomaly,
            other => other.word().to_string(),
        }
    }

    #[test]
    fn who_overwrites_must_know() {
        for (text, expected) in [
            ("0 w1|1 r1|1 w2|2 r2", "pass"),
            ("0 w1|1 w2|2 r2", "lost update"),
            ("0 w1|1 w2|2 r12", "pass"),
            // Two sessions read one version, and both write.
            ("0 w1|1 r1|2 r1|1 w2|2 w3|3 r3", "lost update"),
            ("0 w1|1 r1|2 r1|1 w2|2 w3|3 r23", "pass"),
            ("0 w1|1 r1|2 r1|1 w2|2 w3|3 r23|3 w4|4 r4", "pass"),
            ("0 w1|1 r1|2 r1|1 w2|2 w3|3 r3|3 w4|4 r4", "lost update"),
            // A session has seen its own writes, and this knowledge is transitive.
            ("0 w1|0 w2|1 r2", "pass"),
            ("0 w1|1 r1|1 w2|2 r2|2 w3|3 r3", "pass"),
            ("0 w1|1 r1|?1 w2|2 r2", "pass"),
            ("?0 w1|1 w2|2 r2", "pass"),
            ("0 w1|1 r.", "lost write"),
            ("0 w1|1 w2|2 r2|3 r1", "pass"),
            ("0 w1|1 w2", "unknown"),
            ("0 w1|0 d|1 r.", "pass"),
            ("0 w1|1 d|2 r.", "lost write"),
            ("0 w1|0 d|1 w2|2 r2", "pass"),
            ("0 w1|0 d|1 w2|2 w3|3 r3", "lost update"),
            ("0 w1|1 w1|2 r1", "pass"),
            ("0 w1|1 w1|1 w2|2 w3|3 r3", "lost update"),
            ("0 w1|1 r7", "thin-air read"),
        ] {
            assert_eq!(anomaly(&history(text)), expected, "{text}");
        }
    }

    proptest! {
        /// Simulates a store with siblings, where a write replaces either the versions its session has seen or all
        /// versions. The reference implementation tracks the full set of writes that each session has seen.
        #[test]
        fn as_the_twin_says(steps in prop::collection::vec((0_u32..3, 0_u8..4), 1..9), blind in 0_u8..2) {
            let mut held: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
            let mut sessions: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
            let (mut text, mut written) = (Vec::new(), BTreeSet::new());
            let shown = |held: &BTreeMap<u32, BTreeSet<u32>>| {
                let all: String = held.keys().map(u32::to_string).collect();
                if all.is_empty() { ".".to_string() } else { all }
            };
            for (name, (process, what)) in (1_u32..).zip(steps) {
                let session = sessions.entry(process).or_default();
                if what < 2 {
                    let knew = session.clone();
                    held.retain(|sibling, _| what == blind && !knew.contains(sibling));
                    session.insert(name);
                    held.insert(name, session.clone());
                    written.insert(name);
                    text.push(format!("{process} w{name}"));
                } else {
                    held.values().for_each(|known| session.extend(known));
                    text.push(format!("{process} r{}", shown(&held)));
                }
            }
            text.push(format!("9 r{}", shown(&held)));
            let known: BTreeSet<u32> = held.values().flatten().copied().collect();
            let expected = match (written.is_empty(), written.is_subset(&known)) {
                (true, _) => "unknown",
                (false, true) => "pass",
                (false, false) => "lost update",
            };
            let text = text.join("|");
            prop_assert_eq!(anomaly(&history(&text)), expected, "{}", text);
        }
    }
}
