//! Whether the lines of a file are in the order in which things happened, by what their events say of it.
//!
//! `:index` is the order where all events have one of their own, else `:time`. Not covered: clocks that differ between clients.

use sim_core::lists::{CollectVec as _, Order as _};

use super::clock::Clock;
use super::event::{Event, Kind, Process};
use crate::intern::Table;

/// What tells the order of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum By {
    Index,
    Time,
}

/// What the events of a file have said so far.
#[derive(Debug, Default)]
pub(super) struct Watch {
    index: Field,
    time: Field,
    has_fractions: bool,
    has_dates: bool,
    /// Whether an invocation or a known end has no time.
    lacks_time: bool,
}

/// One field that should never fall.
#[derive(Debug)]
struct Field {
    /// The least value; more than the greatest if there is none.
    least: u64,
    greatest: u64,
    is_missing: bool,
    /// The offset of the first event whose value the one before it has too.
    again: Option<usize>,
    /// The offset of the first event whose value is below one before it.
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
    /// Takes in one event.
    #[inline]
    pub(super) fn see(&mut self, event: &Event) {
        self.lacks_time |=
            event.time.is_none() && event.kind != Some(Kind::Info) && event.process != Process::Other;
        // Files of ours from before their unknown ends had an index have those last.
        if event.process == Process::Other || (event.kind == Some(Kind::Info) && event.index.is_none()) {
            return;
        }
        self.has_fractions |= event.seconds.is_some();
        self.has_dates |= event.is_date;
        self.index.see(event.index, event.at);
        self.time.see(event.time, event.at);
    }

    /// An event that says nothing of its place.
    #[inline]
    pub(super) fn see_nothing(&mut self) {
        self.index.is_missing = true;
        self.time.is_missing = true;
        self.lacks_time = true;
    }

    /// Whether some times have fractions, so that all count seconds.
    pub(super) fn has_fractions(&self) -> bool {
        self.has_fractions
    }

    /// What the events are to be ordered by, if the lines are not in that order, and the offset of the first that shows it.
    pub(super) fn disorder(&self) -> Option<(By, usize)> {
        let by_time = self.time.fall.filter(|_| !self.time.is_missing).map(|at| (By::Time, at));
        match (self.index.is_missing, self.index.fall, self.index.again) {
            (true, ..) => by_time,
            (_, Some(at), _) => Some((By::Index, at)),
            // An index that several events have does not order them.
            (_, None, Some(_)) => by_time,
            (_, None, None) => None,
        }
    }

    /// The offset of the first event whose index the one before it has too, if all have one.
    pub(super) fn index_again(&self) -> Option<usize> {
        self.index.again.filter(|_| !self.index.is_missing)
    }

    /// Whether all events have a time.
    pub(super) fn has_times(&self) -> bool {
        !self.time.is_missing
    }

    /// What the times count.
    pub(super) fn clock(&self) -> Clock {
        match self {
            Watch { lacks_time: true, .. } => Clock::Absent,
            Watch { time, .. } if time.least > time.greatest => Clock::Absent,
            Watch { has_dates: true, .. } => Clock::Dates,
            Watch { has_fractions: true, .. } => Clock::Fractions,
            Watch { time, .. } => Clock::of(time.least, time.greatest),
        }
    }

    /// Whether some events have a time, and others have none.
    pub(super) fn has_some_times(&self) -> bool {
        self.lacks_time && self.time.least <= self.time.greatest
    }

    /// The offset of the first event whose time contradicts the order that counts.
    pub(super) fn odd_time(&self) -> Option<usize> {
        self.time.fall
    }
}

/// Where a second history begins in a file of several, joined end to end: each is in order, begins before all events of the
/// first, and has clients and keys that the one before it has too. Lines that somebody sorted by client or by key lack one of
/// these.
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

/// Where an index is that an event before it has too: such an index counts the events of each client, or operations, and orders
/// nothing else. `None` where it begins again for everyone.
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

/// Whether the events of one client come after all those of another, as in logs of clients that were joined: then the lines tell no
/// order.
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

/// Puts events in order. Nothing says which of those at one instant was first: so clients invoke as early, and end as late, as
/// their own events allow.
pub(super) fn sorted(mut events: Vec<Event>, by: By) -> Vec<Event> {
    events.order_by_key(|event| by.place(event));
    if by == By::Index {
        return events;
    }
    let mut ranks: Vec<(u64, u32)> = Vec::with_capacity(events.len());
    for tied in events.chunk_by(|a, b| by.place(a) == by.place(b)) {
        // How many operations of a client have ended at this instant, and its latest end.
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
    /// The place of an event.
    pub(super) fn place(self, event: &Event) -> u64 {
        let place = match self {
            By::Index => event.index,
            By::Time => event.time,
        };
        place.unwrap_or(u64::MAX)
    }

    /// The field's name.
    pub(super) fn name(self) -> &'static str {
        match self {
            By::Index => "index",
            By::Time => "time",
        }
    }
}
