//! The reads-from relation of a history: committed transactions with dense IDs, their sessions, the writer behind each
//! read, and the keys that each wrote.
//!
//! A transaction with an unknown outcome counts as committed if one of its writes was read. Otherwise it is ignored.

use std::collections::BTreeSet;

use sim_core::{Call, MicroOp, Value};

use super::sources::{AmbiguousRead, Pick, Scope};
use super::writers::{INITIAL_WRITE, NONE, SKIPPED, Writers};
use crate::consistency::transactions::{Log, TxnOutcome};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness};

/// ID of the virtual transaction that wrote all initial values.
pub(crate) const INITIAL: u32 = 0;

/// A read of `key` that saw the write of another transaction, `from`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Read {
    pub key: u32,
    pub from: u32,
}

/// The committed transactions of a history, with their sessions, reads and writes. ID 0 is the initial transaction,
/// which has no session.
#[derive(Debug)]
pub(crate) struct ReadsFrom<'h> {
    pub log: Log<'h>,
    /// Maps a transaction ID to its index in `log`. `u32::MAX` for the initial transaction.
    pub txns: Vec<u32>,
    /// The session of each transaction.
    pub session: Vec<u32>,
    pub place: Vec<u32>,
    /// The transactions of each session, in order. A session is normally one process. If a process continued after a
    /// transaction with an unknown outcome, that transaction gets a session of its own, because it may have committed
    /// after the process's later ones.
    pub sessions: Vec<Vec<u32>>,
    /// For an unknown-outcome transaction in a separate session, its predecessor in the original session. Otherwise
    /// `u32::MAX`.
    pub after: Vec<u32>,
    /// The reads with several possible sources, in history order.
    pub ambiguous: Vec<AmbiguousRead>,
    /// Offset of each transaction's reads in `reads`. Reads are in step order and exclude reads of the transaction's
    /// own writes.
    read_starts: Vec<u32>,
    reads: Vec<Read>,
    /// Offset of each transaction's sorted written keys in `writes`.
    write_starts: Vec<u32>,
    writes: Vec<u32>,
}

impl<'h> ReadsFrom<'h> {
    /// Builds the reads-from relation. Returns an early verdict instead if a read is impossible in any order, or is
    /// ambiguous.
    pub fn new(history: impl Into<NamedHistory<'h>>, initial: &Value) -> Result<ReadsFrom<'h>, Verdict> {
        let seen = Self::picking(history.into(), initial, Scope::All, &|_| Pick::Skip)?;
        seen.ambiguity().map_or(Ok(seen), |reason| Err(Verdict::Unknown(reason)))
    }

    /// Like `new`, but `pick` chooses the source of each ambiguous read. Its argument is an index into `ambiguous`.
    pub fn picking(
        history: NamedHistory<'h>,
        initial: &Value,
        scope: Scope,
        pick: &dyn Fn(usize) -> Pick,
    ) -> Result<ReadsFrom<'h>, Verdict> {
        let log = Log::new(history);
        let (history, named) = (log.history, log.named);
        let mut writers = Writers::new(&log)?;
        let mut found = writers.of_reads(&log, initial);
        let ambiguous = if writers.has_repeats {
            writers.resolve(&log, initial, (scope, pick), &mut found)
        } else {
            Vec::new()
        };
        let committed = committed(&log, &writers, &found);
        let steps = log.step_keys.len() / 2;
        let mut seen = ReadsFrom {
            txns: vec![NONE],
            session: vec![NONE],
            place: vec![0],
            sessions: Vec::new(),
            after: vec![NONE],
            ambiguous,
            read_starts: vec![0, 0],
            reads: Vec::with_capacity(steps),
            write_starts: vec![0, 0],
            writes: Vec::with_capacity(steps),
            log: Log { history, named, txns: Vec::new(), step_keys: Vec::new(), keys: Vec::new() },
        };
        let mut numbers = vec![NONE; log.txns.len()];
        let mut last: Table<u32, u32> = Table::default();
        for (i, txn) in log.numbered().filter(|(i, _)| committed[*i as usize]) {
            last.insert(txn.process, i);
        }
        let mut by_process: Table<u32, u32> = Table::default();
        for (i, txn) in log.numbered().filter(|(i, _)| committed[*i as usize]) {
            let number = seen.txns.len() as u32;
            numbers[i as usize] = number;
            let fresh = seen.sessions.len() as u32;
            let its = by_process.get(&txn.process).copied();
            let is_overtaken = txn.end == TxnOutcome::Unknown && last[&txn.process] != i;
            let after = its.filter(|_| is_overtaken).and_then(|its| seen.sessions[its as usize].last());
            seen.after.push(after.copied().unwrap_or(NONE));
            let session = match its {
                _ if is_overtaken => fresh,
                Some(its) => its,
                None => {
                    by_process.insert(txn.process, fresh);
                    fresh
                }
            };
            if session == fresh {
                seen.sessions.push(Vec::new());
            }
            seen.txns.push(i);
            seen.session.push(session);
            seen.place.push(seen.sessions[session as usize].len() as u32);
            seen.sessions[session as usize].push(number);
        }
        let mut own_writes = vec![NONE; log.keys.len()];
        for number in 1..seen.txns.len() {
            seen.add_steps(&log, seen.txns[number], &numbers, (&writers, &found), &mut own_writes)?;
        }
        drop(writers);
        seen.log = log;
        Ok(seen)
    }

    /// Records one transaction's reads and writes. `own_writes` holds the latest write processed for each key, and is
    /// used to recognize reads of the transaction's own writes.
    fn add_steps(
        &mut self,
        log: &Log<'_>,
        txn: u32,
        numbers: &[u32],
        (writers, found): (&Writers<'_>, &[u32]),
        own_writes: &mut [u32],
    ) -> Result<(), Verdict> {
        let it = &log.txns[txn as usize];
        let has_reads = it.end == TxnOutcome::Ok || it.is_cas;
        let mut write = writers.starts[txn as usize];
        let begin = self.writes.len();
        for (at, (key, step)) in (it.first as usize..).zip(log.steps(txn)) {
            let mine = own_writes[key as usize];
            let is_mine = mine != NONE && writers.txns[mine as usize] == txn;
            match step {
                MicroOp::Write(..) => {
                    own_writes[key as usize] = write;
                    write += 1;
                    if !is_mine {
                        self.writes.push(key);
                    }
                }
                MicroOp::Read(_, Some(value)) if has_reads => {
                    let from = found[at];
                    if is_mine {
                        if from != mine && value != writers.values[mine as usize] {
                            return Err(bad_own_read(log, txn, step, writers.values[mine as usize]));
                        }
                        continue;
                    }
                    let from = match from {
                        SKIPPED => continue,
                        INITIAL_WRITE => INITIAL,
                        NONE => return Err(thin_air(log, txn, step)),
                        write => {
                            writers.check(log, txn, step, write)?;
                            numbers[writers.txns[write as usize] as usize]
                        }
                    };
                    self.reads.push(Read { key, from });
                }
                MicroOp::Read(..) | MicroOp::Append(..) => {}
            }
        }
        self.writes[begin..].sort_unstable();
        self.read_starts.push(self.reads.len() as u32);
        self.write_starts.push(self.writes.len() as u32);
        Ok(())
    }

    /// Describes the first ambiguous read, as the reason for an unknown verdict.
    pub fn ambiguity(&self) -> Option<String> {
        let AmbiguousRead { entry, key, sources } = self.ambiguous.first()?;
        Some(format!(
            "the value that operation {entry} read from key {} has {sources} possible writers; \
             write unique values, and do not delete",
            self.log.key_label(*key)
        ))
    }

    /// Puts each transaction in a session of its own.
    pub fn without_sessions(mut self) -> ReadsFrom<'h> {
        self.sessions = (1..self.len() as u32).map(|txn| vec![txn]).collect();
        self.session = std::iter::once(NONE).chain(0..self.sessions.len() as u32).collect();
        self.place.fill(0);
        self.after.fill(NONE);
        self
    }

    /// Returns the number of transactions, including the initial one.
    pub fn len(&self) -> usize {
        self.txns.len()
    }

    /// Returns a transaction's reads of other transactions' writes, in step order.
    pub fn reads(&self, number: u32) -> &[Read] {
        &self.reads
            [self.read_starts[number as usize] as usize..self.read_starts[number as usize + 1] as usize]
    }

    /// Returns the keys that a transaction wrote, in ascending order.
    pub fn writes(&self, number: u32) -> &[u32] {
        &self.writes
            [self.write_starts[number as usize] as usize..self.write_starts[number as usize + 1] as usize]
    }

    /// Returns true if the transaction wrote `key`. The initial transaction wrote every key.
    pub fn wrote(&self, number: u32, key: u32) -> bool {
        number == INITIAL || self.writes(number).binary_search(&key).is_ok()
    }

    /// Returns the number of versions: one initial version per key, plus one per key that each transaction wrote.
    pub fn versions(&self) -> usize {
        self.writes.len() + self.log.keys.len()
    }

    /// Returns the ID of the version of `key` that a transaction wrote. For the initial transaction, this is the
    /// initial version.
    pub fn version(&self, number: u32, key: u32) -> u32 {
        let begin = self.write_starts[number as usize];
        match self.writes(number).binary_search(&key) {
            Ok(at) => begin + at as u32,
            Err(_) => self.writes.len() as u32 + key,
        }
    }

    /// Returns the previous transaction of the same process, which may be in another session.
    pub fn predecessor(&self, number: u32) -> Option<u32> {
        let session = self.sessions.get(self.session[number as usize] as usize)?;
        match self.place[number as usize] {
            0 => Some(self.after[number as usize]).filter(|after| *after != NONE),
            position => Some(session[position as usize - 1]),
        }
    }

    /// Returns true if `version` is the initial version of a key.
    pub fn is_initial(&self, version: u32) -> bool {
        version as usize >= self.writes.len()
    }

    /// Returns the ID of the transaction that wrote `version`.
    pub fn writer(&self, version: u32) -> u32 {
        if self.is_initial(version) {
            return INITIAL;
        }
        self.write_starts.partition_point(|start| *start <= version) as u32 - 1
    }

    /// Returns a transaction's history index, or `None` for the initial transaction.
    pub fn entry(&self, number: u32) -> Option<usize> {
        (number != INITIAL).then(|| self.log.entry(self.txns[number as usize]))
    }

    /// Returns the history position of a transaction's completion, or 0 for the initial transaction.
    pub fn ended(&self, number: u32) -> u64 {
        if number == INITIAL { 0 } else { self.log.txns[self.txns[number as usize] as usize].completed }
    }

    /// Returns the lines of a story that list `txns` below `title`, or none if `txns` is empty.
    pub fn list(&self, title: &str, txns: &BTreeSet<u32>) -> Vec<String> {
        const LISTED_MAX: usize = 8;
        if txns.is_empty() {
            return Vec::new();
        }
        let mut lines = vec![format!("{title}:")];
        lines.extend(txns.iter().take(LISTED_MAX).map(|txn| format!("    {}", self.describe(*txn))));
        if txns.len() > LISTED_MAX {
            lines.push(format!("    and {} more", txns.len() - LISTED_MAX));
        }
        lines
    }

    /// Describes a transaction for messages.
    pub fn describe(&self, number: u32) -> String {
        match number {
            INITIAL => "the initial state".to_string(),
            _ => self.log.describe(self.txns[number as usize]),
        }
    }
}

/// Returns a flag per transaction: true if it succeeded, or if its outcome is unknown and one of its writes was read.
fn committed(log: &Log<'_>, writers: &Writers<'_>, found: &[u32]) -> Vec<bool> {
    let mut committed: Vec<bool> = log.txns.iter().map(|txn| txn.end == TxnOutcome::Ok).collect();
    if log.txns.iter().all(|txn| txn.end == TxnOutcome::Ok) {
        return committed;
    }
    // Propagate transitively: a committed compare-and-set read the value that it replaced, so that write committed too.
    let mut left: Vec<u32> = (0..log.txns.len() as u32).filter(|&i| committed[i as usize]).collect();
    while let Some(i) = left.pop() {
        let txn = &log.txns[i as usize];
        for &write in &found[txn.first as usize..][..txn.steps.len()] {
            let Some(&writer) = writers.txns.get(write as usize) else { continue };
            if log.txns[writer as usize].end == TxnOutcome::Unknown && !committed[writer as usize] {
                committed[writer as usize] = true;
                if log.txns[writer as usize].is_cas {
                    left.push(writer);
                }
            }
        }
    }
    committed
}

fn single_txn_failure(log: &Log<'_>, txn: u32, anomaly: &str, headline: String, story: String) -> Verdict {
    Verdict::Fail(Box::new(Witness {
        anomaly: anomaly.to_string(),
        headline,
        story: vec![format!("T1 is {}.", log.describe(txn)), story],
        entries: vec![log.entry(txn)],
        edges: Vec::new(),
    }))
}

/// Returns the verdict for a read of a value that no register write produced. It is unknown if the history has counter,
/// set or list updates, which could have produced the value.
pub(super) fn thin_air(log: &Log<'_>, txn: u32, step: &MicroOp) -> Verdict {
    let changes = |call: &Call| {
        let names =
            matches!(call, Call::Write(_) | Call::Cas { .. } | Call::Delete | Call::Append(_) | Call::Txn(_));
        !names && !call.is_read_only() && !matches!(call, Call::Invoke { .. })
    };
    if log.history.entries.iter().any(|entry| changes(&entry.operation.call)) {
        return Verdict::Unknown(
            "this check supports only registers, but the history updates counters, sets, lists or queues"
                .to_string(),
        );
    }
    let headline = "a read returned a value that was never written".to_string();
    single_txn_failure(
        log,
        txn,
        "thin-air read",
        headline,
        format!("No operation wrote the value that its step {} returned.", log.step(step)),
    )
}

fn bad_own_read(log: &Log<'_>, txn: u32, step: &MicroOp, mine: &Value) -> Verdict {
    let headline = "a transaction did not see its own write".to_string();
    single_txn_failure(
        log,
        txn,
        "internal",
        headline,
        format!("Its step {} should have returned {mine}, which it had just written.", log.step(step)),
    )
}
