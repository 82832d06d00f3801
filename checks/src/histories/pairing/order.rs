//! Detects whether a history file's lines are in event order, and sorts the events if they are not.
//!
//! `:index` defines the order if every event has a unique one; otherwise `:time` does. Clock skew between clients is
//! not handled.

use crate::histories::clock::Clock;
use crate::histories::event::{Event, Kind, Process};
use crate::intern::Table;

/// The field that defines the order of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SortField {
    Index,
    Time,
}

/// Statistics about the `:index` and `:time` fields of the events read so far.
#[derive(Debug, Default)]
pub(crate) struct OrderTracker {
    index: FieldStats,
    time: FieldStats,
    has_fractions: bool,
    has_dates: bool,
    /// Whether an invocation, `:ok` or `:fail` event has no timestamp.
    lacks_time: bool,
}

/// Statistics about one field whose values should never decrease.
#[derive(Debug)]
struct FieldStats {
    /// The minimum value seen. Exceeds `max` until there is a value.
    min: u64,
    max: u64,
    is_missing: bool,
    /// File offset of the first event whose value equals the highest value before it.
    first_repeat: Option<usize>,
    /// File offset of the first event whose value is lower than an earlier one.
    first_decrease: Option<usize>,
}

impl FieldStats {
    #[inline]
    fn observe(&mut self, value: Option<u64>, at: usize) {
        match value {
            None => self.is_missing = true,
            Some(value) => {
                if value < self.max {
                    self.first_decrease.get_or_insert(at);
                } else if value == self.max && self.min <= value {
                    self.first_repeat.get_or_insert(at);
                }
                self.min = self.min.min(value);
                self.max = self.max.max(value);
            }
        }
    }
}

impl Default for FieldStats {
    fn default() -> FieldStats {
        FieldStats { min: u64::MAX, max: 0, is_missing: false, first_repeat: None, first_decrease: None }
    }
}

impl OrderTracker {
    /// Updates the statistics with one event.
    #[inline]
    pub(crate) fn observe(&mut self, event: &Event) {
        self.lacks_time |=
            event.time.is_none() && event.kind != Some(Kind::Info) && event.process != Process::Nemesis;
        // Skip nemesis events. Also skip `:info` events without an index, which older Squall files put at the end
        // regardless of their time.
        if event.process == Process::Nemesis || (event.kind == Some(Kind::Info) && event.index.is_none()) {
            return;
        }
        self.has_fractions |= event.seconds.is_some();
        self.has_dates |= event.is_date;
        self.index.observe(event.index, event.at);
        self.time.observe(event.time, event.at);
    }

    /// Records an event that has neither an index nor a timestamp.
    #[inline]
    pub(crate) fn observe_unordered(&mut self) {
        self.index.is_missing = true;
        self.time.is_missing = true;
        self.lacks_time = true;
    }

    /// Returns whether any timestamp is fractional, in which case all are in seconds.
    pub(crate) fn has_fractions(&self) -> bool {
        self.has_fractions
    }

    /// Returns the field to sort by and the offset of the first misplaced event, or `None` if the lines are in order.
    pub(crate) fn disorder(&self) -> Option<(SortField, usize)> {
        let by_time =
            self.time.first_decrease.filter(|_| !self.time.is_missing).map(|at| (SortField::Time, at));
        match (self.index.is_missing, self.index.first_decrease, self.index.first_repeat) {
            (true, ..) => by_time,
            (_, Some(at), _) => Some((SortField::Index, at)),
            // An index with duplicates does not define an order.
            (_, None, Some(_)) => by_time,
            (_, None, None) => None,
        }
    }

    /// Returns the offset of the first event with a duplicate index, provided that all events have an index.
    pub(crate) fn duplicate_index(&self) -> Option<usize> {
        self.index.first_repeat.filter(|_| !self.index.is_missing)
    }

    /// Returns whether all events have a timestamp.
    pub(crate) fn has_times(&self) -> bool {
        !self.time.is_missing
    }

    /// Returns the inferred unit of the timestamps.
    pub(crate) fn clock(&self) -> Clock {
        match self {
            OrderTracker { lacks_time: true, .. } => Clock::Absent,
            OrderTracker { time, .. } if time.min > time.max => Clock::Absent,
            OrderTracker { has_dates: true, .. } => Clock::Dates,
            OrderTracker { has_fractions: true, .. } => Clock::Fractions,
            OrderTracker { time, .. } => Clock::of(time.min, time.max),
        }
    }

    /// Returns whether only some of the events have a timestamp.
    pub(crate) fn has_some_times(&self) -> bool {
        self.lacks_time && self.time.min <= self.time.max
    }

    /// Returns the offset of the first event whose timestamp is lower than an earlier one.
    pub(crate) fn time_regression(&self) -> Option<usize> {
        self.time.first_decrease
    }
}

/// Detects a file that holds several histories one after another, and returns the offset at which the second starts.
///
/// The events are split into parts wherever the field `by` decreases. Each part must start with an invocation, at a
/// value no higher than the first part's start. The first two parts must share a client and a key, which rules out a
/// single history sorted by client or by key.
pub(crate) fn second_history(events: &[Event], by: SortField) -> Option<usize> {
    let ordered: Vec<&Event> = events.iter().filter(|event| by.sort_key(event) < u64::MAX).collect();
    let first = by.sort_key(ordered.first()?);
    let parts: Vec<&[&Event]> = ordered.chunk_by(|a, b| by.sort_key(a) <= by.sort_key(b)).collect();
    let [one, two, ..] = parts.as_slice() else { return None };
    let is_whole = |part: &&[&Event]| {
        part.len() > 1 && by.sort_key(part[0]) <= first && part[0].kind == Some(Kind::Invoke)
    };
    let shares = |same: fn(&Event, &Event) -> bool| one.iter().any(|a| two.iter().any(|b| same(a, b)));
    let are_joined = parts.iter().all(is_whole)
        && shares(|a, b| a.process == b.process && a.client.0 == b.client.0)
        && shares(|a, b| a.key == b.key);
    are_joined.then(|| two[0].at)
}

/// Returns the offset of the first event whose `:index` was already used. Duplicates suggest that the file numbers
/// events per client or per operation, so `:index` gives no global order.
///
/// Returns `None` if there are no duplicates, or if they come from concatenated histories.
pub(crate) fn repeated_index(events: &[Event]) -> Option<usize> {
    let mut seen: Table<u64, ()> = Table::default();
    let mut last: Table<(&Process, &Process), u64> = Table::default();
    let (mut again, mut begins_again) = (None, false);
    for event in events.iter().filter(|event| event.process != Process::Nemesis) {
        let Some(index) = event.index else { continue };
        if seen.insert(index, ()).is_some() {
            again = again.or(Some(event.at));
        }
        let before = last.insert((&event.process, &event.client.0), index);
        begins_again |= before.is_some_and(|before| index < before);
    }
    again.filter(|_| !begins_again || second_history(events, SortField::Index).is_none())
}

/// Returns whether the events are grouped by client, as in concatenated client logs. The line order is then
/// meaningless.
pub(crate) fn is_by_client(events: &[Event]) -> bool {
    let clients: Vec<_> = events
        .iter()
        .filter(|event| event.process != Process::Nemesis)
        .map(|event| (&event.process, &event.client.0))
        .collect();
    let stretches = clients.chunk_by(|one, other| one == other).count();
    let all: Table<_, ()> = clients.into_iter().map(|client| (client, ())).collect();
    all.len() > 1 && stretches == all.len()
}

/// Sorts events by index or time. Events with equal times are ordered so that operations overlap as much as possible:
/// invocations go first and completions last, as far as each client's own order allows.
pub(crate) fn sorted(mut events: Vec<Event>, by: SortField) -> Vec<Event> {
    events.sort_by_key(|event| by.sort_key(event));
    if by == SortField::Index {
        return events;
    }
    let mut ranks: Vec<(u64, u32)> = Vec::with_capacity(events.len());
    for tied in events.chunk_by(|a, b| by.sort_key(a) == by.sort_key(b)) {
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
            ranks.push((by.sort_key(event), rank));
        }
        ended
            .values()
            .filter(|(_, last)| *last != usize::MAX)
            .for_each(|(_, last)| ranks[*last].1 = u32::MAX);
    }
    let mut all: Vec<_> = ranks.into_iter().zip(events).collect();
    all.sort_by_key(|(rank, _)| *rank);
    all.into_iter().map(|(_, event)| event).collect()
}

impl SortField {
    /// Returns the event's sort key. An event without the field sorts last.
    pub(crate) fn sort_key(self, event: &Event) -> u64 {
        let key = match self {
            SortField::Index => event.index,
            SortField::Time => event.time,
        };
        key.unwrap_or(u64::MAX)
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            SortField::Index => "index",
            SortField::Time => "time",
        }
    }
}
