//! Detects whether a history file's lines are in event order, and sorts the events if they are not.
//!
//! `:index` defines the order if every event has a unique one; otherwise `:time` does. Clock skew between clients is
//! not handled.

use sim_core::lists::{CollectVec as _, Order as _};

use super::clock::Clock;
use super::event::{Event, Kind, Process};
use crate::intern::Table;

/// The field that defines the order of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum By {
    Index,
    Time,
}

/// Statistics about the `:index` and `:time` fields of the events read so far.
#[derive(Debug, Default)]
pub(super) struct Watch {
    index: Field,
    time: Field,
    has_fractions: bool,
    has_dates: bool,
    /// Whether an invocation, `:ok` or `:fail` event has no timestamp.
    lacks_time: bool,
}

/// Statistics about one field whose values should never decrease.
#[derive(Debug)]
struct Field {
    /// The minimum value seen. Exceeds `greatest` until there is a value.
    least: u64,
    greatest: u64,
    is_missing: bool,
    /// File offset of the first event that repeats the highest value so far.
    again: Option<usize>,
    /// File offset of the first event whose value is lower than an earlier one.
    fall: Option<usize>,
}

impl Field {
    #[inline]
    fn see(&mut self, value: Option<u64>, at: usize) {
        match value {
            None => self.is_missing = true,
            Some(value) => {
                if value < self.greatest {
                    self.fall.get_or_insert(at);
                } else if value == self.greatest && self.least <= value {
                    self.again.get_or_insert(at);
                }
                self.least = self.least.min(value);
                self.greatest = self.greatest.max(value);
            }
        }
    }
}

impl Default for Field {
    fn default() -> Field {
        Field { least: u64::MAX, greatest: 0, is_missing: false, again: None, fall: None }
    }
}

impl Watch {
    /// Updates the statistics with one event.
    #[inline]
    pub(super) fn see(&mut self, event: &Event) {
        self.lacks_time |=
            event.time.is_none() && event.kind != Some(Kind::Info) && event.process != Process::Other;
        // Skip nemesis events, and `:info` events without an index, which older Squall files put last.
        if event.process == Process::Other || (event.kind == Some(Kind::Info) && event.index.is_none()) {
            return;
        }
        self.has_fractions |= event.seconds.is_some();
        self.has_dates |= event.is_date;
        self.index.see(event.index, event.at);
        self.time.see(event.time, event.at);
    }

    /// Records an event that has neither an index nor a timestamp.
    #[inline]
    pub(super) fn see_nothing(&mut self) {
        self.index.is_missing = true;
        self.time.is_missing = true;
        self.lacks_time = true;
    }

    /// Returns whether any timestamp is fractional, in which case all are in seconds.
    pub(super) fn has_fractions(&self) -> bool {
        self.has_fractions
    }

    /// Returns the field to sort by and the offset of the first misplaced event, or `None` if the lines are in order.
    pub(super) fn disorder(&self) -> Option<(By, usize)> {
        let by_time = self.time.fall.filter(|_| !self.time.is_missing).map(|at| (By::Time, at));
        match (self.index.is_missing, self.index.fall, self.index.again) {
            (true, ..) => by_time,
            (_, Some(at), _) => Some((By::Index, at)),
            // An index with duplicates does not define an order.
            (_, None, Some(_)) => by_time,
            (_, None, None) => None,
        }
    }

    /// Returns the offset of the first event with a duplicate index, provided that all events have an index.
    pub(super) fn index_again(&self) -> Option<usize> {
        self.index.again.filter(|_| !self.index.is_missing)
    }

    /// Returns whether all events have a timestamp.
    pub(super) fn has_times(&self) -> bool {
        !self.time.is_missing
    }

    /// Returns the inferred unit of the timestamps.
    pub(super) fn clock(&self) -> Clock {
        match self {
            Watch { lacks_time: true, .. } => Clock::Absent,
            Watch { time, .. } if time.least > time.greatest => Clock::Absent,
            Watch { has_dates: true, .. } => Clock::Dates,
            Watch { has_fractions: true, .. } => Clock::Fractions,
            Watch { time, .. } => Clock::of(time.least, time.greatest),
        }
    }

    /// Returns whether only some of the events have a timestamp.
    pub(super) fn has_some_times(&self) -> bool {
        self.lacks_time && self.time.least <= self.time.greatest
    }

    /// Returns the offset of the first event whose timestamp is lower than an earlier one.
    pub(super) fn odd_time(&self) -> Option<usize> {
        self.time.fall
    }
}

/// Detects concatenated histories and returns the offset at which the second starts.
///
/// Each part must be in order and start no later than the first part. The first two parts must share a client and a
/// key, which rules out files that are sorted by client or by key.
pub(super) fn second_history(events: &[Event], by: By) -> Option<usize> {
    let told: Vec<&Event> = events.iter().filter(|event| by.place(event) < u64::MAX).collect_vec();
    let first = by.place(told.first()?);
    let parts: Vec<&[&Event]> = told.chunk_by(|a, b| by.place(a) <= by.place(b)).collect_vec();
    let [one, two, ..] = parts.as_slice() else { return None };
    let is_whole =
        |part: &&[&Event]| part.len() > 1 && by.place(part[0]) <= first && part[0].kind == Some(Kind::Invoke);
    let shares = |same: fn(&Event, &Event) -> bool| one.iter().any(|a| two.iter().any(|b| same(a, b)));
    let are_joined = parts.iter().all(is_whole)
        && shares(|a, b| a.process == b.process && a.client.0 == b.client.0)
        && shares(|a, b| a.key == b.key);
    are_joined.then(|| two[0].at)
}

/// Returns the offset of the first duplicate index. Such an index counts per client or per operation, and gives no
/// global order.
///
/// Returns `None` if the duplicates come from concatenated histories.
pub(super) fn repeated_index(events: &[Event]) -> Option<usize> {
    let mut seen: Table<u64, ()> = Table::default();
    let mut last: Table<(&Process, &Process), u64> = Table::default();
    let (mut again, mut begins_again) = (None, false);
    for event in events.iter().filter(|event| event.process != Process::Other) {
        let Some(index) = event.index else { continue };
        if seen.insert(index, ()).is_some() {
            again = again.or(Some(event.at));
        }
        let before = last.insert((&event.process, &event.client.0), index);
        begins_again |= before.is_some_and(|before| index < before);
    }
    again.filter(|_| !begins_again || second_history(events, By::Index).is_none())
}

/// Returns whether the events are grouped by client, as in concatenated client logs. The line order is then
/// meaningless.
pub(super) fn is_by_client(events: &[Event]) -> bool {
    let clients = events
        .iter()
        .filter(|event| event.process != Process::Other)
        .map(|event| (&event.process, &event.client.0))
        .collect_vec();
    let stretches = clients.chunk_by(|one, other| one == other).count();
    let all: Table<_, ()> = clients.into_iter().map(|client| (client, ())).collect();
    all.len() > 1 && stretches == all.len()
}

/// Sorts events by index or time. Ties in time get the most permissive order: invocations as early, and completions as
/// late, as each client's own order allows.
pub(super) fn sorted(mut events: Vec<Event>, by: By) -> Vec<Event> {
    events.order_by_key(|event| by.place(event));
    if by == By::Index {
        return events;
    }
    let mut ranks: Vec<(u64, u32)> = Vec::with_capacity(events.len());
    for tied in events.chunk_by(|a, b| by.place(a) == by.place(b)) {
        // Per client: the number of completions at this instant, and the position of the last one.
        let mut ended: Table<(&Process, &Process), (u32, usize)> = Table::default();
        for event in tied {
            let at = ranks.len();
            let (ends, last) = ended.entry((&event.process, &event.client.0)).or_insert((0, usize::MAX));
            let rank = match event.kind {
                Some(Kind::Invoke) => {
                    *last = usize::MAX;
                    2 * *ends
                }
                _ => {
                    *ends += 1;
                    *last = at;
                    2 * *ends - 1
                }
            };
            ranks.push((by.place(event), rank));
        }
        ended
            .values()
            .filter(|(_, last)| *last != usize::MAX)
            .for_each(|(_, last)| ranks[*last].1 = u32::MAX);
    }
    let mut all = ranks.into_iter().zip(events).collect_vec();
    all.order_by_key(|(rank, _)| *rank);
    all.into_iter().map(|(_, event)| event).collect_vec()
}

impl By {
    /// Returns the event's sort key. An event without the field sorts last.
    pub(super) fn place(self, event: &Event) -> u64 {
        let place = match self {
            By::Index => event.index,
            By::Time => event.time,
        };
        place.unwrap_or(u64::MAX)
    }

    /// Returns the field's name.
    pub(super) fn name(self) -> &'static str {
        match self {
            By::Index => "index",
            By::Time => "time",
        }
    }
}
