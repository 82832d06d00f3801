//! Takes back the changes to one file in a power loss.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use super::{Change, File, Old, State, has_dirty};
use crate::bytes::{Bytes, SECTOR_BYTES, ZEROS, split};
use crate::loss::{Cause, Lost};
use crate::random::Random;
use crate::ranges::Ranges;

/// The part of a file's changes that has reached the disk. Each sector is as at `moment`, or as at its last sync.
struct Tear {
    moment: u64,
    length: u64,
    /// The sectors from this one on are all as at `moment`.
    ordered_from: u64,
    /// Select the other sectors that are as at their last sync.
    share: u64,
    key: u64,
}

impl<B: Bytes> File<B> {
    /// Takes back all changes, or with a seed some of them. Unless `has_gaps`, appended bytes survive in order.
    /// `cause` names an unfinished sync that covers a change, by its page and number. A resize has no page.
    pub(crate) fn undo(
        &self,
        seed: Option<u64>,
        has_gaps: bool,
        cause: impl Fn(Option<u64>, u64) -> Option<Cause>,
    ) -> io::Result<Vec<(Lost, Cause, Duration)>> {
        let clean = Tear { moment: 0, length: self.length, ordered_from: 0, share: 0, key: 0 };
        let tear = seed.map_or(clean, |seed| self.tear(seed, has_gaps));
        let length = self.bytes.length()?;
        let mut data: BTreeMap<Cause, (Ranges, Duration)> = BTreeMap::new();
        for (page, changes) in &self.pages {
            let is_written = has_dirty(changes, tear.moment);
            for change in changes.iter().rev() {
                let number = change.stamp.number;
                let is_kept = |offset| is_written && number < tear.moment && tear.keeps(offset);
                let parts = split(change.range.clone(), SECTOR_BYTES);
                let mut lost = Ranges::default();
                parts.for_each(|part| {
                    lost.insert(if is_kept(part.start) {
                        tear.length.max(part.start)..part.end
                    } else {
                        part
                    })
                });
                let reason = match change.state {
                    State::Cut => None,
                    State::Dropped => Some(Cause::SyncFailed),
                    State::Dirty if number < self.last_sync => {
                        cause(Some(*page), number).or(Some(Cause::OutOfRange))
                    }
                    State::Dirty => cause(Some(*page), number).or(Some(Cause::NotSynced)),
                };
                for part in lost.to_vec() {
                    self.restore(change, part.start, part.end.min(tear.length))?;
                    if let Some(reason) = reason.filter(|_| part.start < length) {
                        let (ranges, time) = data.entry(reason).or_default();
                        ranges.insert(part.start..part.end.min(length));
                        *time = change.stamp.time.max(*time);
                    }
                }
            }
        }
        self.bytes.set_length(tear.length)?;
        let resize = self.resizes.last().filter(|_| length != tear.length).map(|last| {
            let cause = cause(None, last.number).unwrap_or(Cause::NotSynced);
            (Lost::Length { from: length, to: tear.length }, cause, last.time)
        });
        let data = data.into_iter().map(|(cause, (ranges, time))| (Lost::Data(ranges.to_vec()), cause, time));
        Ok(resize.into_iter().chain(data).collect())
    }

    fn restore(&self, change: &Change, start: u64, end: u64) -> io::Result<()> {
        let (skipped, count) = ((start - change.range.start) as usize, end.saturating_sub(start) as usize);
        match &change.old {
            Old::Zeros if count > 0 => self.bytes.write(start, &ZEROS[..count]),
            Old::Bytes(bytes) if count > 0 => self.bytes.write(start, &bytes[skipped..skipped + count]),
            _ => Ok(()),
        }
    }

    /// Draws a moment before the first lost resize. The last append before it may be cut short at a sector.
    fn tear(&self, seed: u64, has_gaps: bool) -> Tear {
        let mut random = Random::new(seed ^ Random::new(self.salt).next());
        let limit = self.resizes.first().map_or(u64::MAX, |resize| resize.number);
        let mut ends: BTreeMap<u64, u64> = BTreeMap::new();
        for change in self.pages.values().flatten() {
            if change.state == State::Dirty && change.stamp.number < limit {
                let end = ends.entry(change.stamp.number).or_default();
                *end = change.range.end.max(*end);
            }
        }
        let count = random.below(ends.len() as u64 + 1) as usize;
        let (mut moment, mut previous, mut length) = (0, self.length, self.length);
        for (number, end) in ends.into_iter().take(count) {
            (moment, previous, length) = (number + 1, length, length.max(end));
        }
        let cut = previous + random.below(length - previous + 1);
        if cut < length {
            length = length.min(cut.next_multiple_of(SECTOR_BYTES));
        }
        let ordered_from =
            if length > self.length && !has_gaps { self.length / SECTOR_BYTES } else { u64::MAX };
        Tear { moment, length, ordered_from, share: random.next(), key: random.next() }
    }
}

impl Tear {
    fn keeps(&self, offset: u64) -> bool {
        let sector = offset / SECTOR_BYTES;
        sector >= self.ordered_from || Random::new(self.key ^ sector).next() >= self.share
    }
}
