//! Cuts a window out of the recording of a whole run. That spares a second run, where runs cost more than recording.

use std::collections::BTreeMap;
use std::ops::Range;

use indexmap::IndexSet;

use super::rows::SEND;
use super::series::Track;
use super::{Annotations, Events, Recording, RecordingRange};
use crate::types::time::Time;

/// The items of a table that a window uses, in the order of their first use.
#[derive(Default)]
pub(super) struct Used(IndexSet<u32>);

impl Used {
    /// Returns a table whose index 0 keeps its meaning.
    pub(super) fn with_zero() -> Used {
        Used(IndexSet::from([0]))
    }

    /// Returns the index that an item has in the window's table.
    fn index(&mut self, old: u32) -> u32 {
        self.0.insert_full(old).0 as u32
    }

    /// Iterates over the old indexes.
    pub(super) fn iter(&self) -> impl Iterator<Item = usize> {
        self.0.iter().map(|old| *old as usize)
    }
}

impl Recording {
    /// Returns whether this recording, which must begin with the run, lasts long enough for a window of `range`.
    #[must_use]
    pub fn has_window(&self, range: RecordingRange) -> bool {
        let times = || running_sums(self.events.at.iter().copied());
        !self.is_cut || times().iter().filter(|at| **at >= range.from.0).count() >= range.events.max(1)
    }

    /// Returns the events and states that a recorder of `range` would have. `self` must begin with the run, and
    /// `range.until` must be the run's end. Returns `None` if `self` ends too early.
    #[must_use]
    pub fn window(
        &self,
        annotations: &Annotations,
        range: RecordingRange,
    ) -> Option<(Recording, Annotations)> {
        if !self.has_window(range) {
            return None;
        }
        let times = running_sums(self.events.at.iter().copied());
        let first = times.partition_point(|at| *at < range.from.0);
        let last_time = times.get(first.saturating_add(range.events.saturating_sub(1))).copied();
        let end = last_time.map_or(times.len(), |last| times.partition_point(|at| *at <= last));
        let is_cut = self.is_cut || end < times.len();
        let until = last_time.filter(|_| is_cut).map_or(self.until, Time);
        let (mut texts, mut fields) = (Used::with_zero(), Used::default());
        let window = Recording {
            from: range.from,
            until,
            is_cut,
            sent_before: self.sent_until(first, &mut texts),
            events: self.events.window(first..end, &times, until, &mut texts),
            nodes: cut_tracks(&self.nodes, first..end, &mut fields, &mut texts),
            headlines: self.headlines.clone(),
            fields: fields.iter().map(|old| self.fields[old].clone()).collect(),
            texts: texts.iter().map(|old| self.texts[old].clone()).collect(),
        };
        Some((window, annotations.window(first..end, &texts)))
    }

    /// Counts the messages that the events before `end` have sent.
    fn sent_until(&self, end: usize, texts: &mut Used) -> Vec<(i64, i64, u32, u32)> {
        let Events { what, who, peer, word, number, .. } = &self.events;
        let mut counts = BTreeMap::new();
        for event in (0..end).filter(|event| self.texts[what[*event] as usize] == SEND) {
            counts.insert((who[event], peer[event], texts.index(word[event])), number[event] as u32);
        }
        counts.into_iter().map(|((from, to, kind), count)| (from, to, kind, count)).collect()
    }
}

impl Events {
    fn window(&self, events: Range<usize>, times: &[u64], until: Time, texts: &mut Used) -> Events {
        let mut window = Events::default();
        for event in events.clone() {
            let position = event - events.start;
            let is_first = position == 0;
            window.line.push(if is_first { self.line[..=event].iter().sum() } else { self.line[event] });
            window.at.push(if is_first { times[event] } else { self.at[event] });
            window.what.push(texts.index(self.what[event]));
            window.who.push(self.who[event]);
            window.peer.push(self.peer[event]);
            window.cause.push(if self.cause[event] as usize > position { 0 } else { self.cause[event] });
            window.word.push(texts.index(self.word[event]));
            window.text.push(texts.index(self.text[event]));
            window.number.push(self.number[event]);
            let has_arrived = self.arrived[event].saturating_sub(1) <= until.0.saturating_sub(times[event]);
            window.arrived.push(if has_arrived { self.arrived[event] } else { 0 });
        }
        window
    }
}

/// Returns each node's tracks within `events`. Each begins with its value from before them.
pub(super) fn cut_tracks(
    nodes: &[Vec<Track>],
    events: Range<usize>,
    fields: &mut Used,
    values: &mut Used,
) -> Vec<Vec<Track>> {
    let mut cut = |track: &Track| {
        let at = running_sums(track.at.iter().map(|gap| u64::from(*gap)));
        let later = at.partition_point(|event| *event < events.start as u64);
        let end = at.partition_point(|event| *event < events.end as u64);
        let first = later.checked_sub(1).filter(|earlier| track.value[*earlier] != 0).unwrap_or(later);
        if first == end {
            return None;
        }
        let mut window = Track { field: fields.index(track.field), ..Track::default() };
        let mut previous = events.start as u64;
        for (event, value) in at[first..end].iter().zip(&track.value[first..end]) {
            window.at.push(event.saturating_sub(previous) as u32);
            window.value.push(values.index(*value));
            previous = previous.max(*event);
        }
        Some(window)
    };
    nodes.iter().map(|tracks| tracks.iter().filter_map(&mut cut).collect()).collect()
}

fn running_sums(gaps: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut sum = 0;
    let add = |gap| {
        sum += gap;
        sum
    };
    gaps.map(add).collect()
}
