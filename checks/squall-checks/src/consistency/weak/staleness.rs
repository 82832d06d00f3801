//! Measures the staleness of reads on registers with unique values, in versions (k-atomicity: Aiyer et al., "On the
//! Availability of Non-strict Quorum Systems", DISC'05) and in time (Δ-atomicity: Golab, Li & Shah, "Analyzing
//! Consistency Properties for Fun and Profit", PODC'11).
//!
//! Both measures are lower bounds. A write makes a read stale only if that write began after the observed write ended,
//! and ended before the read began. The smallest k for which the whole history is k-atomic can be larger. Takes O(n log
//! n) time.

use serde::Serialize;
use sim_core::{SimDuration, Time, Value};

use super::reads_from::{INITIAL, ReadsFrom};
use crate::histories::key_names::{NamedHistory, format_instant};
use crate::verdict::{Verdict, Witness, WitnessEdge};

/// The staleness of one read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Age {
    /// History index of the read.
    pub entry: usize,
    /// Number of versions that are certainly newer than the one read. 0 for a fresh read.
    pub versions: u64,
    /// Time from the completion of the first newer write to the start of the read.
    pub time: SimDuration,
    /// History index of the first newer write, if any.
    pub newer: Option<usize>,
}

/// Limits on the staleness of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bound {
    /// Maximum number of newer versions that a read may miss.
    pub versions: Option<u64>,
    /// Maximum time for which a read's value may have been out of date.
    pub time: Option<SimDuration>,
}

/// A write of one key: the history positions of its invocation and completion, and its completion time.
#[derive(Clone, Copy)]
struct Write {
    began: u64,
    ended: u64,
    at: Time,
    txn: u32,
}

/// A read of one key. Writes that began at position `after` or later are certainly newer than the version read.
struct Query {
    began: u64,
    at: Time,
    after: u64,
    entry: usize,
}

/// Measures the staleness of every read.
///
/// # Errors
/// Returns a verdict if some read is impossible in any order, or a value was written twice.
pub fn measure<'h>(history: impl Into<NamedHistory<'h>>, initial: &Value) -> Result<Vec<Age>, Verdict> {
    ages(history.into(), initial)
}

fn ages(history: NamedHistory<'_>, initial: &Value) -> Result<Vec<Age>, Verdict> {
    let seen = ReadsFrom::new(history, initial)?;
    let history = seen.log.history;
    let keys = seen.log.keys.len();
    let mut writes: Vec<Vec<Write>> = vec![Vec::new(); keys];
    let mut queries: Vec<Vec<Query>> = (0..keys).map(|_| Vec::new()).collect();
    for number in 1..seen.len() as u32 {
        let txn = &seen.log.txns[seen.txns[number as usize] as usize];
        let entry = &history.entries[txn.entry as usize];
        for key in seen.writes(number) {
            let write = Write { began: txn.invoked, ended: txn.completed, at: entry.completed, txn: number };
            writes[*key as usize].push(write);
        }
        for read in seen.reads(number) {
            let after = match read.from {
                INITIAL => None,
                from => Some(seen.log.txns[seen.txns[from as usize] as usize].completed),
            };
            let after = after.map_or(0, |ended| ended.saturating_add(1));
            let query = Query { began: txn.invoked, at: entry.invoked, after, entry: txn.entry as usize };
            queries[read.key as usize].push(query);
        }
    }
    let mut ages: Vec<Age> = Vec::new();
    for (writes, queries) in writes.iter_mut().zip(queries) {
        ages.extend(of_key(&seen, writes, queries));
    }
    ages.sort_by_key(|age| age.entry);
    Ok(ages)
}

/// Measures the reads of one key. For each read, counts the writes that began after the observed write ended and ended
/// before the read began.
fn of_key(seen: &ReadsFrom<'_>, writes: &mut [Write], mut queries: Vec<Query>) -> Vec<Age> {
    writes.sort_by_key(|write| write.began);
    let mut first_ended: Vec<usize> = vec![0; writes.len()];
    for i in (0..writes.len()).rev() {
        let later = (i + 1 < writes.len()).then(|| first_ended[i + 1]);
        first_ended[i] = later.filter(|j| writes[*j].ended < writes[i].ended).unwrap_or(i);
    }
    let mut by_end: Vec<usize> = (0..writes.len()).collect();
    by_end.sort_by_key(|i| writes[*i].ended);
    queries.sort_by_key(|query| query.began);
    // A Fenwick tree, indexed by invocation order, counts the writes completed so far.
    let mut tree = vec![0u64; writes.len() + 1];
    let (mut done, mut ended) = (0, 0);
    let mut ages = Vec::with_capacity(queries.len());
    for query in queries {
        while done < by_end.len() && writes[by_end[done]].ended < query.began {
            let mut at = by_end[done] + 1;
            while at < tree.len() {
                tree[at] += 1;
                at += at & at.wrapping_neg();
            }
            (done, ended) = (done + 1, ended + 1);
        }
        let from = writes.partition_point(|write| write.began < query.after);
        let (mut at, mut before) = (from, 0);
        while at > 0 {
            before += tree[at];
            at &= at - 1;
        }
        let newer = first_ended.get(from).map(|i| writes[*i]).filter(|write| write.ended < query.began);
        ages.push(Age {
            entry: query.entry,
            versions: ended - before,
            time: newer.map_or(SimDuration::ZERO, |write| query.at.since(write.at)),
            newer: newer.and_then(|write| seen.entry(write.txn)),
        });
    }
    ages
}

/// Checks that no read exceeds `bound`. The witness is the stalest read.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, bound: Bound, initial: &Value) -> Verdict {
    judge(history.into(), bound, initial)
}

fn judge(named: NamedHistory<'_>, bound: Bound, initial: &Value) -> Verdict {
    let history = named.history;
    let ages = match measure(named, initial) {
        Ok(ages) => ages,
        Err(verdict) => return verdict,
    };
    let excess = |age: &&Age| {
        bound.versions.is_some_and(|max| age.versions > max) || bound.time.is_some_and(|max| age.time > max)
    };
    let Some(age) = ages.iter().filter(excess).max_by_key(|age| (age.versions, age.time)) else {
        return Verdict::Pass;
    };
    let read = &history.entries[age.entry];
    let mut story =
        vec![format!("Operation {} (process {}) read: {}.", age.entry, read.process, read.operation)];
    if let Some(newer) = age.newer {
        let write = &history.entries[newer];
        story.push(format!(
            "Operation {newer} wrote a newer version and completed at {}, {} before the read began at {}.",
            format_instant(write.completed, write.completed_index),
            rounded(age.time),
            format_instant(read.invoked, read.invoked_index)
        ));
    }
    story.push(format!("Newer versions completed by then: {}.", age.versions));
    let newer = age.newer.into_iter();
    Verdict::Fail(Box::new(Witness {
        anomaly: "stale read".to_string(),
        headline: format!(
            "a read missed {} newer version{}, {} old",
            age.versions,
            if age.versions == 1 { "" } else { "s" },
            rounded(age.time)
        ),
        story,
        entries: newer.clone().chain([age.entry]).collect(),
        edges: newer.map(|from| WitnessEdge { from, to: age.entry, why: "realtime".to_string() }).collect(),
    }))
}

/// Rounds a duration to three decimals of its largest unit: `2.109s`.
fn rounded(time: SimDuration) -> SimDuration {
    let unit = match time.0 {
        n if n >= 1_000_000_000 => 1_000_000,
        n if n >= 1_000_000 => 1_000,
        _ => 1,
    };
    SimDuration((time.0 + unit / 2) / unit * unit)
}
