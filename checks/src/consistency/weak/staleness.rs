//! Measures the staleness of reads on registers, in versions (k-atomicity: Aiyer et al., "On the
//! Availability of Non-strict Quorum Systems", DISC'05) and in time (Δ-atomicity: Golab, Li & Shah, "Analyzing
//! Consistency Properties for Fun and Profit", PODC'11).
//!
//! Both measures are lower bounds. A write makes a read stale only if that write began after the observed write ended,
//! and ended before the read began. The smallest k for which the whole history is k-atomic can be larger. Takes O(n log
//! n) time. A read of a repeated value, such as nil after a delete, counts as reading its newest possible write.

use serde::Serialize;
use sim_core::{Entry, SimDuration, Value};

use super::accesses::{Accesses, Write};
use super::reads_from::ReadsFrom;
use super::sources::{Pick, Scope};
use crate::histories::key_names::{NamedHistory, begun_at, ended_at};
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

/// A read that missed a write.
struct StaleRead {
    key: usize,
    /// History position of the invocation.
    began: u64,
    /// Index of the first of the key's writes that is certainly newer than the version read.
    from: usize,
    /// Index of the read's [`Age`].
    age: usize,
}

/// Measures the staleness of every read.
///
/// # Errors
/// Returns a verdict if some read is impossible in any order, or the history appends.
pub fn measure<'h>(history: impl Into<NamedHistory<'h>>, initial: &Value) -> Result<Vec<Age>, Verdict> {
    measure_named(history.into(), initial)
}

fn measure_named(named: NamedHistory<'_>, initial: &Value) -> Result<Vec<Age>, Verdict> {
    let entries = &named.history.entries;
    let accesses = match Accesses::of_registers(entries, initial) {
        Some(accesses) => accesses,
        None => {
            Accesses::of_transactions(&ReadsFrom::picking(named, initial, Scope::Begun, &|_| Pick::Newest)?)
        }
    };
    Ok(ages(entries, accesses))
}

fn ages(entries: &[Entry], Accesses { mut writes, reads }: Accesses) -> Vec<Age> {
    writes.iter_mut().for_each(|writes| writes.sort_by_key(|write| write.began));
    let first_ended: Vec<Vec<Write>> = writes.iter().map(|writes| first_to_end(writes)).collect();
    let (mut ages, mut stale) = (Vec::with_capacity(reads.len()), Vec::new());
    for read in reads {
        let from = writes[read.key].partition_point(|write| write.began < read.after);
        let mut age = Age { entry: read.entry, versions: 0, time: SimDuration::ZERO, newer: None };
        if let Some(newer) = first_ended[read.key].get(from).filter(|write| write.ended < read.began) {
            (age.time, age.newer) = (read.at.since(entries[newer.entry].completed), Some(newer.entry));
            stale.push(StaleRead { key: read.key, began: read.began, from, age: ages.len() });
        }
        ages.push(age);
    }
    stale.sort_by_key(|read| (read.key, read.began));
    for reads in stale.chunk_by(|a, b| a.key == b.key) {
        count_missed(&writes[reads[0].key], reads, &mut ages);
    }
    ages
}

/// Returns, for each index, the write that ended first among those from that index on.
fn first_to_end(writes: &[Write]) -> Vec<Write> {
    let mut first = writes.to_vec();
    for i in (1..first.len()).rev() {
        if first[i].ended < first[i - 1].ended {
            first[i - 1] = first[i];
        }
    }
    first
}

/// Counts, for each stale read of one key, the writes that began after the observed write ended and ended before the
/// read began. Both lists are sorted by invocation.
fn count_missed(writes: &[Write], reads: &[StaleRead], ages: &mut [Age]) {
    let mut by_end: Vec<usize> = (0..writes.len()).collect();
    by_end.sort_by_key(|i| writes[*i].ended);
    // A Fenwick tree, indexed by invocation order, counts the writes completed so far.
    let mut tree = vec![0u64; writes.len() + 1];
    let mut ended = 0;
    for read in reads {
        while ended < by_end.len() && writes[by_end[ended]].ended < read.began {
            let mut at = by_end[ended] + 1;
            while at < tree.len() {
                tree[at] += 1;
                at += at.isolate_lowest_one();
            }
            ended += 1;
        }
        let (mut at, mut before) = (read.from, 0);
        while at > 0 {
            before += tree[at];
            at &= at - 1;
        }
        ages[read.age].versions = ended as u64 - before;
    }
}

/// Checks that no read exceeds `bound`. The witness is the stalest read.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, bound: Bound, initial: &Value) -> Verdict {
    judge(history.into(), bound, initial)
}

fn judge(named: NamedHistory<'_>, bound: Bound, initial: &Value) -> Verdict {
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
    let newer = age.newer.into_iter();
    Verdict::Fail(Box::new(Witness {
        anomaly: "stale read".to_string(),
        headline: format!(
            "a read missed {} newer version{}, {} old",
            age.versions,
            if age.versions == 1 { "" } else { "s" },
            rounded(age.time)
        ),
        story: story(named, age),
        entries: newer.clone().chain([age.entry]).collect(),
        edges: newer.map(|from| WitnessEdge { from, to: age.entry, why: "realtime".to_string() }).collect(),
    }))
}

/// Explains why a read is stale, in the order of events.
fn story(named: NamedHistory<'_>, age: &Age) -> Vec<String> {
    let entries = &named.history.entries;
    let action = |entry: &Entry| format!("\"{}\" of {}", entry.operation, named.process_label(entry.process));
    let missed = age.newer.map(|newer| &entries[newer]);
    let written =
        missed.map(|write| format!("The operation {} completed at {}.", action(write), ended_at(write)));
    let read = &entries[age.entry];
    let answer = read.value().map_or_else(String::new, |value| format!(": {value}"));
    let began = format!(
        "The operation {} began {} later, at {}, and returned an older version{answer}.",
        action(read),
        rounded(age.time),
        begun_at(read)
    );
    let count = format!("Newer versions that had completed by then: {}.", age.versions);
    written.into_iter().chain([began, count]).collect()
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
