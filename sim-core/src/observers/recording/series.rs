//! Time series of node state: for each field, the events at which its value changed.

use std::collections::BTreeMap;

use serde::Serialize;

/// String table index that means the field is absent.
const ABSENT: u32 = 0;

/// The history of one state field of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Track {
    /// Index into [`Recording::fields`](super::Recording::fields).
    pub field: u32,
    /// The events at which the value changed, delta-encoded.
    pub at: Vec<u32>,
    /// The new value at each change, as an index into the string table. 0 if the field disappeared.
    pub value: Vec<u32>,
}

/// Builder for the tracks of one node.
#[derive(Debug, Default)]
pub(super) struct Tracks {
    tracks: BTreeMap<u32, (Track, u32)>,
    /// The fields that the previous snapshot reported.
    shown: Vec<u32>,
    seen: Vec<u32>,
}

impl Tracks {
    fn change(&mut self, field: u32, event: u32, value: u32) {
        let (track, last) =
            self.tracks.entry(field).or_insert_with(|| (Track { field, ..Track::default() }, 0));
        if track.value.last().copied().unwrap_or(ABSENT) != value {
            track.at.push(event - *last);
            track.value.push(value);
            *last = event;
        }
    }

    pub(super) fn record(&mut self, field: u32, event: u32, value: u32) {
        self.change(field, event, value);
        self.seen.push(field);
    }

    /// Finishes a snapshot. Records as absent each field that the previous snapshot reported and this one did not.
    pub(super) fn end_snapshot(&mut self, event: u32) {
        let gone = std::mem::take(&mut self.shown);
        for field in &gone {
            if !self.seen.contains(field) {
                self.change(*field, event, ABSENT);
            }
        }
        self.shown = std::mem::replace(&mut self.seen, gone);
        self.seen.clear();
    }

    pub(super) fn finish(self) -> Vec<Track> {
        self.tracks.into_values().map(|(track, _)| track).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Tracks;

    #[test]
    fn only_changes_are_kept() {
        let mut tracks = Tracks::default();
        for (event, values) in [(1, vec![(0, 5), (1, 7)]), (2, vec![(0, 5)]), (9, vec![(0, 6), (1, 7)])] {
            values.iter().for_each(|(field, value)| tracks.record(*field, event, *value));
            tracks.end_snapshot(event);
        }
        let tracks = tracks.finish();
        assert_eq!((&tracks[0].at, &tracks[0].value), (&vec![1, 8], &vec![5, 6]));
        assert_eq!((&tracks[1].at, &tracks[1].value), (&vec![1, 1, 7], &vec![7, 0, 7]));
    }
}
