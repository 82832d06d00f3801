//! Operations that were still in flight when a run ended. They have neither succeeded nor failed.

use sim_core::records::Record;
use sim_core::{Call, Entry, Outcome, Reason, SimDuration, Time};

use crate::metric::past_faults::PastFaults;
use crate::metric::share_of;
use crate::metric::unfinished::{
    Backlog, Outlook, Unfinished, growing_queue, is_level, is_many, last_arrival,
};

/// The operations that the end of a run cut off while a reply was still likely.
///
/// A pending operation is in flight until it has waited twice as long as the slowest healthy one. After that it counts
/// as unanswered, so that neither a long timeout nor an earlier fault can hide an outage at the end of a run. So does an
/// operation in a growing queue.
#[derive(Clone, Copy, Debug)]
pub struct InFlight {
    /// Pending operations invoked at or after this time count as in flight.
    since: Time,
    /// Pending operations invoked at or after this time may still succeed: a success has taken half as long.
    hopeful_since: Time,
    /// The [`class`] of each operation that may wait in a growing queue, as bits.
    overloaded: u64,
    /// Pending operations of those classes wait in that queue if they were invoked before this time.
    queued_before: Time,
    /// Pending operations invoked before this time are unfinished. Later ones may just be about to fail.
    unfinished_before: Time,
    /// The classes in which operations have timed out, and the value of `unfinished_before` for them.
    timing_out: (u64, Time),
    end: Time,
}

/// How long the operations that ended without success have taken.
#[derive(Default)]
pub(crate) struct Failures {
    slowest: Option<SimDuration>,
    /// The [`class`] of each operation that has timed out, as bits. A history does not say when it did.
    timed_out: u64,
    /// The invocation of the last of those, by the number of its class. Two classes share each place.
    last_timed_out: [Time; 32],
}

impl Failures {
    /// Takes the operations in the order of their invocation.
    pub(crate) fn add(&mut self, entry: &Entry) {
        if entry.completed == Time::NEVER {
            self.timed_out |= class(entry);
            self.last_timed_out[class(entry).trailing_zeros() as usize % 32] = entry.invoked;
        } else {
            self.slowest = Some(entry.completed.since(entry.invoked)).max(self.slowest);
        }
    }

    /// Returns a time within which an operation of each class has timed out, if any has.
    fn longest_timeout(&self, end: Time) -> Option<SimDuration> {
        let classes = (0..64).filter(|bit| self.timed_out >> bit & 1 == 1);
        classes.map(|bit| end.since(self.last_timed_out[bit % 32])).max()
    }
}

impl InFlight {
    /// Determines which operations of a run were in flight at its end.
    #[must_use]
    pub fn of(record: &Record) -> InFlight {
        let (mut success, mut failures) = (None, Failures::default());
        for entry in &record.history.entries {
            if entry.is_ok() {
                success = Some(entry.completed.since(entry.invoked)).max(success);
            } else if !is_open(entry) {
                failures.add(entry);
            }
        }
        InFlight::with_slowest(record, success, &failures)
    }

    /// Like `of`, but takes the latency of the slowest success, and the failures.
    pub(crate) fn with_slowest(
        record: &Record,
        success: Option<SimDuration>,
        failures: &Failures,
    ) -> InFlight {
        let (end, entries) = (record.ended, &record.history.entries);
        let ago = |age: SimDuration| Time(end.0.saturating_sub(age.0));
        let twice =
            |slowest: Option<SimDuration>| slowest.map_or(Time::NEVER, |took| ago(took.saturating_add(took)));
        let hopeful_since = twice(success);
        let first = entries.partition_point(|entry| entry.invoked < hopeful_since);
        let oldest =
            entries[first..].iter().find(|entry| is_open(entry)).map(|entry| end.since(entry.invoked));
        let successes =
            entries.iter().filter(|entry| entry.is_ok()).map(|entry| (entry.invoked, entry.completed));
        let healthy =
            oldest.and_then(|age| PastFaults::of(record).slowest_healthy(successes, age)).or(success);
        let since = twice(healthy);
        let slowest = healthy.max(failures.slowest);
        let timing_out = (failures.timed_out, twice(slowest.max(failures.longest_timeout(end))));
        let (unfinished_before, queued_before) = (twice(slowest), Time::ZERO);
        let plain = InFlight {
            since,
            hopeful_since,
            overloaded: 0,
            queued_before,
            unfinished_before,
            timing_out,
            end,
        };
        let waiting: Vec<&Entry> = entries[first..].iter().filter(|entry| is_open(entry)).collect();
        match growing_queues(entries.iter().filter(|entry| !is_open(entry)), &waiting, end) {
            Some((overloaded, usual)) => InFlight { overloaded, queued_before: ago(usual), ..plain },
            None => plain,
        }
    }

    /// Returns whether operations wait in a growing queue.
    pub(crate) fn is_overload(self) -> bool {
        self.overloaded != 0
    }

    fn is_queued(self, entry: &Entry) -> bool {
        entry.invoked < self.queued_before && self.overloaded & class(entry) != 0 && is_open(entry)
    }

    /// Returns the age of an operation that is unfinished.
    pub(crate) fn unfinished_age(self, entry: &Entry) -> Option<SimDuration> {
        let before =
            if self.timing_out.0 & class(entry) == 0 { self.unfinished_before } else { self.timing_out.1 };
        let is_overdue = entry.invoked < before || (self.hopeful_since..self.since).contains(&entry.invoked);
        let is_unfinished = is_overdue && is_open(entry) || self.is_queued(entry);
        is_unfinished.then(|| self.end.since(entry.invoked))
    }

    /// Returns the operations in flight, if they are most of the run's: then it is too short for its metrics.
    pub(crate) fn majority(self, record: &Record) -> Option<Unfinished> {
        let (open, total) = (self.entries(record).count(), record.history.entries.len());
        let oldest = self.end.since(self.entries(record).next()?.invoked);
        (2 * open > total && is_many(open, total)).then_some(Unfinished {
            subscription: None,
            open: open as u64,
            total: total as u64,
            oldest,
            backlog: Backlog::Stuck,
        })
    }

    /// Returns the latency of an operation that has succeeded or is unfinished.
    pub(crate) fn latency(self, entry: &Entry, outlook: Outlook) -> Option<SimDuration> {
        if entry.is_ok() {
            return Some(entry.completed.since(entry.invoked));
        }
        self.unfinished_age(entry).map(|age| outlook.duration(age))
    }

    /// Returns the share of `entries` that succeed, of those that are not in flight.
    pub(crate) fn share_ok<'a>(
        self,
        entries: impl Iterator<Item = &'a Entry>,
        outlook: Outlook,
    ) -> Option<f64> {
        let may_succeed = |entry: &Entry| entry.invoked >= self.hopeful_since && is_open(entry);
        let (mut all, mut ok) = (0, 0);
        for entry in entries.filter(|entry| !self.contains(entry)) {
            all += 1;
            ok += u64::from(entry.is_ok() || outlook == Outlook::DoneLate && may_succeed(entry));
        }
        share_of(ok, all)
    }

    /// Returns whether the operation was in flight at the end of the run.
    #[must_use]
    pub fn contains(self, entry: &Entry) -> bool {
        entry.invoked >= self.since && is_open(entry) && !self.is_queued(entry)
    }

    /// Iterates over the operations in flight, oldest first.
    pub fn entries(self, record: &Record) -> impl Iterator<Item = &Entry> {
        let entries = &record.history.entries;
        let first = entries.partition_point(|entry| entry.invoked < self.since);
        entries[first..].iter().filter(move |entry| self.contains(entry))
    }

    /// Iterates over the operations that were not in flight, in invocation order.
    pub fn others(self, record: &Record) -> impl Iterator<Item = &Entry> + Clone {
        record.history.entries.iter().filter(move |entry| !self.contains(entry))
    }
}

/// Returns a bit for the operations that may share a queue: those of one entry point, or else the reads or the updates.
fn class(entry: &Entry) -> u64 {
    match &entry.operation.call {
        Call::Invoke { method, .. } => 1 << (*method % 64),
        call => 1 << u32::from(call.is_read_only()),
    }
}

/// Looks for a growing queue among all operations, and else in each class, which other traffic may hide. Returns the
/// classes that have one, and the longest of their usual waits.
fn growing_queues<'a>(
    ended: impl Iterator<Item = &'a Entry> + Clone,
    waiting: &[&Entry],
    at: Time,
) -> Option<(u64, SimDuration)> {
    let among = |classes: u64| {
        let ages =
            waiting.iter().filter(|entry| class(entry) & classes != 0).map(|entry| at.since(entry.invoked));
        let ages = Some(ages.collect::<Vec<_>>()).filter(|ages| is_many(ages.len(), ages.len()))?;
        let ended = ended.clone().filter(|entry| class(entry) & classes != 0);
        // A larger total rules a growing queue out, whatever its value.
        let total = ended.clone().take(ages.len().saturating_mul(ages.len())).count() + ages.len();
        let ended = ended.map(|entry| (entry.completed, entry.completed.since(entry.invoked)));
        growing_queue(ended, ages, total, at).map(|usual| (classes, usual))
    };
    among(u64::MAX).or_else(|| {
        let classes = waiting.iter().fold(0, |classes, entry| classes | class(entry));
        let each = (0..64).map(|bit| 1 << bit).filter(|class| classes & class != 0).filter_map(among);
        each.reduce(|left, right| (left.0 | right.0, left.1.max(right.1)))
    })
}

/// Returns the operations that waited in a growing queue when the load stopped, which was due at `stop`.
pub(crate) fn drained(record: &Record, stop: Time) -> Option<Unfinished> {
    let entries = &record.history.entries;
    let at = last_arrival(entries.last()?.invoked, stop, record.ended)?;
    // An operation that has timed out has no time of completion.
    let waits = |entry: &Entry| is_open(entry) || entry.completed > at && entry.completed != Time::NEVER;
    let mut waiting: Vec<&Entry> = entries.iter().filter(|entry| waits(entry)).collect();
    let queues =
        |waiting: &[&Entry]| growing_queues(entries.iter().filter(|entry| !waits(entry)), waiting, at);
    queues(&waiting)?;
    for bit in 0..64 {
        let is_meant = |entry: &&Entry| class(entry) == 1 << bit;
        let all = || entries.iter().filter(is_meant);
        let took = |entry: &Entry| entry.completed.since(entry.invoked);
        if waiting.iter().any(is_meant)
            && all().all(Entry::is_ok)
            && is_level(&Vec::from_iter(all().map(took)))
        {
            waiting.retain(|entry| !is_meant(entry));
        }
    }
    let (classes, _) = queues(&waiting)?;
    let mut queued = waiting.iter().filter(|entry| class(entry) & classes != 0);
    let oldest = at.since(queued.next()?.invoked);
    let (open, total) = (queued.count() as u64 + 1, entries.len() as u64);
    Some(Unfinished { subscription: None, open, total, oldest, backlog: Backlog::Drained })
}

/// Returns the numbers of successful, failed and unknown operations, excluding those in flight.
#[must_use]
pub fn outcomes(record: &Record) -> (u64, u64, u64) {
    let (ok, mut failed, mut unknown) = record.history.counts();
    for entry in InFlight::of(record).entries(record) {
        *(if entry.is_failed() { &mut failed } else { &mut unknown }) -= 1;
    }
    (ok, failed, unknown)
}

/// Returns whether the client was still waiting for this operation when the run ended.
#[must_use]
pub fn is_open(entry: &Entry) -> bool {
    matches!(entry.outcome, Outcome::Failed(Reason::EndOfRun) | Outcome::Unknown(Reason::EndOfRun))
}
