//! Checks that logs with a retention policy do not drop records early.
//!
//! A policy allows a record's removal once the record is old enough, or once enough other records could have been
//! appended after it. Until then, the record is lost if either kind of read lacks it: one that began `settle` after the
//! log's last append, or one that contains a record sent after this one was acknowledged. The other rules are those of
//! [`super::delivery`]. The cost per log is reads × appends.

use sim_core::records::Record;
use sim_core::{History, SimDuration, Time};

use super::delivery::{Log, LogAnomaly, after_faults, logs, witness};
use super::effects::call_value;
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, nothing_to_check};

/// A retention policy: the records that a log must retain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retention {
    /// Retain records up to this age.
    For(SimDuration),
    /// Retain this many of the newest records per partition. The checker does not know a key's partition, so it counts
    /// later records across all logs.
    Newest(usize),
    /// Retain the latest record of each key (compaction).
    Latest,
}

/// Checks a run's logs. A pass requires a read at least `settle` after the last fault.
#[must_use]
pub fn check_run(record: &Record, settle: SimDuration, clients: Option<u32>, keeps: &[Retention]) -> Verdict {
    after_faults(check(&record.history, settle, clients, keeps), record, settle)
}

/// Like [`super::delivery::check`], but a record may be missing once any policy in `keeps` allows its removal.
#[must_use]
pub fn check<'h>(
    history: impl Into<NamedHistory<'h>>,
    settle: SimDuration,
    clients: Option<u32>,
    keeps: &[Retention],
) -> Verdict {
    judge_named(history.into(), settle, clients, keeps)
}

fn judge_named(
    named: NamedHistory<'_>,
    settle: SimDuration,
    clients: Option<u32>,
    keeps: &[Retention],
) -> Verdict {
    let history = named.history;
    let logs = match logs(history) {
        Ok(logs) => logs,
        Err(reason) => return Verdict::Unknown(reason),
    };
    let all = Followers::of(history, logs.values().flat_map(|log| log.appends.values().copied()));
    let mut is_judged = false;
    for (key, log) in &logs {
        let same_key = Followers::of(history, log.appends.values().copied());
        let gone = |append: usize| {
            let times = keeps.iter().map(|keeps| match keeps {
                Retention::For(time) => history.entries[append].invoked + *time,
                Retention::Newest(count) => all.nth(history, append, *count),
                Retention::Latest => same_key.nth(history, append, 1),
            });
            times.min().unwrap_or(Time::NEVER)
        };
        match judge(history, log, settle, clients, gone) {
            Ok(has_required) => is_judged |= has_required,
            Err(found) => return Verdict::Fail(Box::new(witness(&named, *key, found))),
        }
    }
    if is_judged {
        return Verdict::Pass;
    }
    Verdict::Unknown(nothing_to_check(&format!(
        "no log was read {settle} after its last append while it had to keep a record"
    )))
}

/// Checks one log. Returns `Ok(true)` if there is no anomaly and some final read had to contain at least one record.
/// `gone` gives the time from which an append's record is allowed to be missing.
fn judge(
    history: &History,
    log: &Log<'_>,
    settle: SimDuration,
    clients: Option<u32>,
    gone: impl Fn(usize) -> Time,
) -> Result<bool, LogAnomaly> {
    let entries = &history.entries;
    let ends =
        log.appends.values().map(|append| entries[*append].completed).filter(|end| *end != Time::NEVER);
    let quiet = ends.max().unwrap_or(Time::ZERO) + settle;
    let acknowledged: Vec<(usize, Time)> = log
        .appends
        .values()
        .filter(|append| entries[**append].is_ok())
        .map(|append| (*append, gone(*append)))
        .collect();
    let mut has_required = false;
    for read in log.reads.iter().copied() {
        let appends = log.appended(history, read)?;
        log.check_order(history, read, &appends, clients)?;
        let newest = appends.iter().map(|append| entries[*append].invoked_index).max().unwrap_or(0);
        let present: Table<usize, ()> = appends.into_iter().map(|append| (append, ())).collect();
        for (append, gone) in &acknowledged {
            let entry = &entries[*append];
            let is_late = entries[read].invoked >= quiet;
            if *gone < entries[read].completed || !is_late && entry.completed_index >= newest {
                continue;
            }
            has_required |= is_late;
            if !present.contains_key(append) {
                let story = vec![
                    (*append, "appended it and was acknowledged"),
                    (read, "lacks it, although the log must still have it"),
                ];
                let value = call_value(&entry.operation.call).cloned().unwrap_or_default();
                let headline =
                    format!("the acknowledged record {value} was removed before its retention ended");
                return Err(LogAnomaly("lost record", headline, story));
            }
        }
    }
    Ok(has_required)
}

/// An index of the appends that did not fail, for counting how many could be stored after a given append in the log.
struct Followers {
    /// `(invocation position, history index)` of each append, sorted.
    invoked: Vec<(u64, usize)>,
    /// Completion positions of the appends, sorted.
    completed: Vec<u64>,
}

impl Followers {
    fn of(history: &History, appends: impl Iterator<Item = usize>) -> Followers {
        let entries = &history.entries;
        let mut invoked: Vec<(u64, usize)> = appends
            .filter(|append| !entries[*append].is_failed())
            .map(|append| (entries[append].invoked_index, append))
            .collect();
        invoked.sort_unstable();
        let mut completed: Vec<u64> =
            invoked.iter().map(|(_, append)| entries[*append].completed_index).collect();
        completed.sort_unstable();
        Followers { invoked, completed }
    }

    /// Returns the earliest time at which the log could hold `count` other records after that of `append`.
    fn nth(&self, history: &History, append: usize, count: usize) -> Time {
        let entry = &history.entries[append];
        let before = self.invoked.partition_point(|(index, _)| *index < entry.invoked_index);
        let done = self.completed.partition_point(|index| *index < entry.invoked_index);
        // Appends that were in flight when this append was invoked could also be stored after it.
        match count.checked_sub(before - done) {
            None | Some(0) => entry.invoked,
            Some(more) => self
                .invoked
                .get(before + more)
                .map_or(Time::NEVER, |(_, other)| history.entries[*other].invoked),
        }
    }
}
