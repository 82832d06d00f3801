//! Logs that remove old records: those that must still be there, are there.
//!
//! A record may be gone once its time is over, or once enough records may follow it. Until then it is lost if a read lacks
//! it that began `settle` after the last append to the log, or that has a record which was sent after its acknowledgement.
//! Otherwise the rules are those of [`super::delivery`]. The cost is the product of reads and appends of a log.

use sim_core::history::History;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::time::{Span, Time};

use super::delivery::{Found, Log, after_faults, logs, witness};
use super::effects::carried;
use crate::intern::Table;
use crate::naming::Named;
use crate::verdict::Verdict;

/// Records that a log promises to keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keeps {
    /// Those up to this age.
    For(Span),
    /// This many of each partition, the newest. The partition of a key is not known here, so a record counts as removable once
    /// as many follow it in all logs.
    Newest(usize),
    /// The latest one of each key.
    Latest,
}

/// Judges a run.
#[must_use]
pub fn check_run(record: &Record, settle: Span, clients: Option<u32>, keeps: &[Keeps]) -> Verdict {
    after_faults(check(&record.history, settle, clients, keeps), record, settle)
}

/// Judges a history of `Append` and `Read`, as [`super::delivery::check`] does for logs that keep everything. A record may be
/// missing as soon as one of `keeps` allows it.
#[must_use]
pub fn check<'h>(
    history: impl Into<Named<'h>>,
    settle: Span,
    clients: Option<u32>,
    keeps: &[Keeps],
) -> Verdict {
    judge_named(history.into(), settle, clients, keeps)
}

fn judge_named(named: Named<'_>, settle: Span, clients: Option<u32>, keeps: &[Keeps]) -> Verdict {
    let history = named.history;
    let logs = match logs(history) {
        Ok(logs) => logs,
        Err(why) => return Verdict::Unknown(why),
    };
    let all = Followers::of(history, logs.values().flat_map(|log| log.appends.values().copied()));
    let mut is_judged = false;
    for (key, log) in &logs {
        let own = Followers::of(history, log.appends.values().copied());
        let gone = |append: usize| {
            let times = keeps.iter().map(|keeps| match keeps {
                Keeps::For(time) => history.entries[append].invoked + *time,
                Keeps::Newest(count) => all.nth(history, append, *count),
                Keeps::Latest => own.nth(history, append, 1),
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
    Verdict::Unknown(format!(
        "nothing to check: no log was read {settle} after its last append while it had to keep a record"
    ))
}

/// Whether a read had to return some record, if nothing is wrong. `gone` is the time from which a record may be missing.
fn judge(
    history: &History,
    log: &Log<'_>,
    settle: Span,
    clients: Option<u32>,
    gone: impl Fn(usize) -> Time,
) -> Result<bool, Found> {
    let entries = &history.entries;
    let ends =
        log.appends.values().map(|append| entries[*append].completed).filter(|end| *end != Time::NEVER);
    let quiet = ends.max().unwrap_or(Time::ZERO) + settle;
    let acknowledged: Vec<(usize, Time)> = log
        .appends
        .values()
        .filter(|append| entries[**append].is_ok())
        .map(|append| (*append, gone(*append)))
        .collect_vec();
    let mut has_required = false;
    for read in log.reads.iter().copied() {
        let appends = log.appended(history, read)?;
        log.in_order(history, read, &appends, clients)?;
        let newest = appends.iter().map(|append| entries[*append].invoked_index).max().unwrap_or(0);
        let there: Table<usize, ()> = appends.into_iter().map(|append| (append, ())).collect();
        for (append, gone) in &acknowledged {
            let entry = &entries[*append];
            let is_late = entries[read].invoked >= quiet;
            if *gone < entries[read].completed || !is_late && entry.completed_index >= newest {
                continue;
            }
            has_required |= is_late;
            if !there.contains_key(append) {
                let story = vec![
                    (*append, "appended it and was acknowledged"),
                    (read, "lacks it, although the log must still have it"),
                ];
                let value = carried(&entry.operation.call).cloned().unwrap_or_default();
                let headline = format!("the acknowledged record {value} is lost before its time");
                return Err(Found("lost record", headline, story));
            }
        }
    }
    Ok(has_required)
}

/// Appends that may have taken effect, to count those that may follow one of them.
struct Followers {
    /// In the order of their invocations, each with its place there.
    invoked: Vec<(u64, usize)>,
    /// Places of their completions.
    completed: Vec<u64>,
}

impl Followers {
    fn of(history: &History, appends: impl Iterator<Item = usize>) -> Followers {
        let entries = &history.entries;
        let mut invoked: Vec<(u64, usize)> = appends
            .filter(|append| !entries[*append].is_failed())
            .map(|append| (entries[append].invoked_index, append))
            .collect_vec();
        invoked.sort_unstable();
        let mut completed: Vec<u64> =
            invoked.iter().map(|(_, append)| entries[*append].completed_index).collect_vec();
        completed.sort_unstable();
        Followers { invoked, completed }
    }

    /// The earliest time at which `count` others may follow an append.
    fn nth(&self, history: &History, append: usize, count: usize) -> Time {
        let own = &history.entries[append];
        let before = self.invoked.partition_point(|(index, _)| *index < own.invoked_index);
        let done = self.completed.partition_point(|index| *index < own.invoked_index);
        // Those that were under way at its invocation may follow too.
        match count.checked_sub(before - done) {
            None | Some(0) => own.invoked,
            Some(more) => self
                .invoked
                .get(before + more)
                .map_or(Time::NEVER, |(_, other)| history.entries[*other].invoked),
        }
    }
}
