//! Time series of node state: for each field, the events at which its value changed.

use serde::Serialize;

use super::parts::{PartId, Parts};
use crate::collections::FxIndexMap;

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
    tracks: FxIndexMap<u32, OpenTrack>,
    /// The indexes in `tracks` of the fields that the node has now.
    shown: Vec<usize>,
    /// Whether two parts of a snapshot have had the same field. Only a whole snapshot shows which of them is last.
    pub(super) has_overlap: bool,
}

#[derive(Debug, Default)]
struct OpenTrack {
    track: Track,
    /// The event of the last change.
    changed: u32,
    /// The part that has last set the field.
    part: Option<PartId>,
    /// Whether the snapshot in progress has set the field.
    is_set: bool,
    is_shown: bool,
}

impl OpenTrack {
    fn change(&mut self, event: u32, value: u32) {
        if self.track.value.last().copied().unwrap_or(ABSENT) != value {
            self.track.at.push(event - self.changed);
            self.track.value.push(value);
            self.changed = event;
        }
    }
}

impl Tracks {
    pub(super) fn record(&mut self, field: u32, event: u32, value: u32, part: Option<PartId>, parts: &Parts) {
        let entry = self.tracks.entry(field);
        let index = entry.index();
        let open = entry.or_default();
        let has_owner = open.is_set || open.is_shown && open.part.is_some_and(|part| parts.is_shown(part));
        self.has_overlap |= has_owner && open.part != part;
        open.change(event, value);
        (open.part, open.is_set) = (part, true);
        if !std::mem::replace(&mut open.is_shown, true) {
            self.shown.push(index);
        }
    }

    /// Finishes a snapshot. Records as absent each field that it has neither set, nor kept as one of its `parts`.
    pub(super) fn end_snapshot(&mut self, event: u32, parts: &Parts) {
        self.shown.retain(|index| {
            let open = &mut self.tracks[*index];
            open.is_shown =
                std::mem::take(&mut open.is_set) || open.part.is_some_and(|part| parts.is_shown(part));
            if !open.is_shown {
                open.change(event, ABSENT);
            }
            open.is_shown
        });
    }

    pub(super) fn finish(self) -> Vec<Track> {
        let mut tracks =
            Vec::from_iter(self.tracks.into_iter().map(|(field, open)| Track { field, ..open.track }));
        tracks.sort_unstable_by_key(|track| track.field);
        tracks
    }
}

#[cfg(test)]
mod tests {
    use super::{Parts, Tracks};

    #[test]
    fn only_changes_are_kept() {
        let mut tracks = Tracks::default();
        for (event, values) in [(1, vec![(0, 5), (1, 7)]), (2, vec![(0, 5)]), (9, vec![(0, 6), (1, 7)])] {
            values
                .iter()
                .for_each(|(field, value)| tracks.record(*field, event, *value, None, &Parts::default()));
            tracks.end_snapshot(event, &Parts::default());
        }
        let tracks = tracks.finish();
        assert_eq!((&tracks[0].at, &tracks[0].value), (&vec![1, 8], &vec![5, 6]));
        assert_eq!((&tracks[1].at, &tracks[1].value), (&vec![1, 1, 7], &vec![7, 0, 7]));
    }
}
