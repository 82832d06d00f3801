//! Checks that a protocol makes the progress that it promises.
//!
//! They judge the record's samples of progress, one stretch at a time. A stretch is a time in which no fault begins or
//! ends, and no process starts or stops. A check fails if a wait lasts `within` in any stretch that has no excuse. It passes
//! only if the last stretch shows progress, and does not end in such a wait with an excuse.

use std::collections::BTreeMap;

use sim_core::records::Record;
use sim_core::records::progress::{LogProgress, MemberProgress, Progress, ProgressSample, Topic};
use sim_core::types::number::{counted, moment};
use sim_core::{Peer, SimDuration, Time};

use crate::consistency::anomalies::{LAGGING_FOLLOWER, NO_COMMIT, SNAPSHOT_LOOP, UNINFORMED_MEMBER};
use crate::verdict::{DetailedVerdict, fail, nothing_to_check, pass, unknown};

/// Maximum number of nodes that a headline names.
const NAMES_MAX: usize = 7;

/// Checks that a connected quorum with work to do commits an entry at least once in `within`.
#[must_use]
pub fn commits(record: &Record, within: SimDuration) -> DetailedVerdict {
    let mut longest = LongestWait::default();
    let mut has_committed = false;
    for stretch in stretches(record) {
        has_committed = false;
        let (mut highest, mut waits_since) = (None, None);
        for sample in stretch {
            let Progress::Log(log) = &sample.progress else {
                waits_since = None;
                continue;
            };
            let committed = committed(log);
            let gain = committed.saturating_sub(*highest.get_or_insert(committed));
            highest = highest.max(Some(committed));
            has_committed |= gain > 0;
            waits_since = match waits_since {
                _ if !log.is_waiting => None,
                Some(since) if gain == 0 => Some(since),
                _ => Some(sample.at),
            };
            if let Some(since) = waits_since {
                longest.note(since, sample, log);
                has_committed &= sample.at.since(since) < within;
            }
        }
    }
    if let Some(wait) = longest.beyond(within) {
        let nodes = names(record, &wait.subject.members);
        let period = wait.period(record, within);
        return fail(
            NO_COMMIT,
            format!("the connected quorum {nodes} committed nothing {period}"),
            Vec::new(),
        );
    }
    if !has_committed {
        return undecided(record, within, "nothing was committed", "add clients that write until the end");
    }
    pass(format!("an undisturbed quorum never waited {within} for a commit"))
}

/// Checks that each member of a connected quorum applies a committed entry within `within`, and gets entries again instead
/// of snapshots.
#[must_use]
pub fn catches_up(record: &Record, within: SimDuration) -> DetailedVerdict {
    let mut longest = LongestWait::default();
    let mut have_caught_up = false;
    for stretch in stretches(record) {
        let mut followers: BTreeMap<Peer, Follower> = BTreeMap::new();
        have_caught_up = false;
        for sample in stretch {
            let Progress::Log(log) = &sample.progress else {
                followers.clear();
                continue;
            };
            // A node that has left the membership owes nothing.
            let mut earlier = std::mem::take(&mut followers);
            let mut is_overdue = false;
            for member in &log.members {
                let mut follower = earlier.remove(&member.node).unwrap_or_default();
                follower.observe(sample.at, member);
                if let Some((since, index)) = follower.owed.first() {
                    longest.note(*since, sample, (*member, *index));
                    is_overdue |= sample.at.since(*since) >= within;
                }
                followers.insert(member.node, follower);
            }
            have_caught_up |=
                followers.len() > 1 && followers.values().all(|follower| follower.has_caught_up);
            have_caught_up &= !is_overdue;
        }
    }
    if let Some(wait) = longest.beyond(within) {
        let (MemberProgress { node, applied, due, .. }, index) = wait.subject;
        let (name, period) = (record.name_of(node), wait.period(record, within));
        let state = format!("it had then applied {applied} of {due} entries");
        return if applied >= index {
            fail(
                SNAPSHOT_LOOP,
                format!("{name} needed one snapshot after another {period}; {state}"),
                Vec::new(),
            )
        } else {
            let headline = format!("{name} lacked the committed entry {index} {period}; {state}");
            fail(LAGGING_FOLLOWER, headline, Vec::new())
        };
    }
    if !have_caught_up {
        return undecided(
            record,
            within,
            "the followers had no new entry to catch up with, or no time for it,",
            "it needs a leader, a follower and clients that write",
        );
    }
    pass(format!("no undisturbed follower stayed behind for {within}"))
}

/// Checks that no live member lacks a fact for `within`.
#[must_use]
pub fn learns(record: &Record, within: SimDuration) -> DetailedVerdict {
    let mut longest = LongestWait::default();
    let (mut have_learned, mut had_news, mut exception) = (false, false, None);
    for stretch in stretches(record) {
        let mut first = None;
        have_learned = false;
        for sample in stretch {
            let Progress::News(news) = &sample.progress else { continue };
            let first = *first.get_or_insert(sample.at);
            had_news |= news.oldest.is_some();
            // Without any news, only a whole deadline shows that the members stay informed.
            let is_telling = had_news || sample.at.since(sample.unchanged_since) >= within;
            have_learned |= is_telling && news.oldest.is_none_or(|(_, since)| since > first);
            exception = news.exception;
            if let Some((gap, since)) = news.oldest {
                longest.note(since, sample, (gap, news.uninformed));
                have_learned &= sample.at.since(since) < within;
            }
        }
    }
    if let Some(wait) = longest.beyond(within) {
        let (gap, uninformed) = wait.subject;
        let fact = match gap.topic {
            Topic::Named(fact) => fact.to_string(),
            Topic::Key(key) => format!("the latest update of key {key}"),
            Topic::Down(member) => format!("that {} is down", record.name_of(member)),
            Topic::Alive(member) => format!("that {} is alive", record.name_of(member)),
        };
        let (name, period) = (record.name_of(gap.node), wait.period(record, within));
        let others = match uninformed.saturating_sub(1) {
            0 => String::new(),
            others => format!("; {} then lacked news too", counted(others.into(), "other member")),
        };
        return fail(UNINFORMED_MEMBER, format!("{name} did not learn {fact} {period}{others}"), Vec::new());
    }
    if !have_learned {
        return undecided(record, within, "no news reached every member", "raise `run.recovery`");
    }
    let exception = exception.map(|exception| format!(", except that {exception}")).unwrap_or_default();
    pass(format!("no undisturbed member lacked news for {within}{exception}"))
}

fn stretches(record: &Record) -> impl Iterator<Item = &[ProgressSample]> {
    record.progress.chunk_by(|a, b| a.unchanged_since == b.unchanged_since)
}

fn committed(log: &LogProgress) -> u64 {
    log.members.iter().map(|member| member.applied).max().unwrap_or(0)
}

/// Returns the verdict for a run whose last stretch shows no progress. `remedy` is for a stretch that was long enough.
fn undecided(record: &Record, within: SimDuration, missing: &str, remedy: &str) -> DetailedVerdict {
    let Some(last) = record.progress.last() else {
        return unknown(nothing_to_check("the run has no samples of progress; raise `run.duration`"));
    };
    if let Progress::NothingDue(reason) = last.progress {
        return unknown(nothing_to_check(&format!("at the end of the run, {reason}")));
    }
    let span = last.at.since(last.unchanged_since);
    let period = if last.unchanged_since == Time::ZERO {
        format!("{missing} in the {} of the run", moment(span.0, record.ended.0))
    } else {
        format!("{missing} in the {} after the last fault", moment(span.0, record.ended.0))
    };
    match last.excuse {
        Some(excuse) => unknown(format!("progress is missing at the end of the run, but {excuse}")),
        // The first sample of a stretch may come a fraction of the deadline after its start.
        None if span < within.times(1.25) => {
            unknown(format!("{period}, which is too short to judge (limit: {within}); raise `run.recovery`"))
        }
        None => unknown(nothing_to_check(&format!("{period}; {remedy}"))),
    }
}

fn names(record: &Record, members: &[MemberProgress]) -> String {
    let mut names: Vec<String> =
        members.iter().take(NAMES_MAX).map(|member| record.name_of(member.node)).collect();
    if members.len() > NAMES_MAX {
        names.push(format!("and {} more", members.len() - NAMES_MAX));
    }
    names.join(" ")
}

/// The entries that one member has yet to apply.
#[derive(Default)]
struct Follower {
    /// The time of each sample whose index the member has not reached, with that index. Oldest first.
    owed: Vec<(Time, u64)>,
    has_caught_up: bool,
}

impl Follower {
    fn observe(&mut self, at: Time, member: &MemberProgress) {
        if member.due > self.owed.last().map_or(0, |(_, index)| *index) {
            self.owed.push((at, member.due));
        }
        if !member.needs_snapshot {
            let reached = self.owed.partition_point(|(_, index)| *index <= member.applied);
            self.owed.drain(..reached);
            self.has_caught_up |= reached > 0;
        }
    }
}

/// A time in which every sample found `subject` waiting.
struct Wait<T> {
    from: Time,
    until: Time,
    subject: T,
}

impl<T> Wait<T> {
    fn length(&self) -> SimDuration {
        self.until.since(self.from)
    }

    fn period(&self, record: &Record, within: SimDuration) -> String {
        let time = |at: Time| moment(at.0, record.ended.0);
        format!("from {} to {} (limit: {within})", time(self.from), time(self.until))
    }
}

struct LongestWait<T>(Option<Wait<T>>);

impl<T> Default for LongestWait<T> {
    fn default() -> Self {
        LongestWait(None)
    }
}

impl<T> LongestWait<T> {
    /// Notes that `subject` has waited from `from` until `sample`, unless the sample has an excuse.
    fn note(&mut self, from: Time, sample: &ProgressSample, subject: T) {
        let until = sample.at;
        if sample.excuse.is_none() && self.0.as_ref().is_none_or(|wait| until.since(from) > wait.length()) {
            self.0 = Some(Wait { from, until, subject });
        }
    }

    /// Returns the wait if it has lasted `within`.
    fn beyond(self, within: SimDuration) -> Option<Wait<T>> {
        self.0.filter(|wait| wait.length() >= within)
    }
}
