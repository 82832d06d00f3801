//! Seed ranges of a campaign, and their division into shards for several machines. Seeds are iterated lazily, never
//! stored in a list.

use std::iter::successors;
use std::ops::Range;

use serde::{Deserialize, Serialize};

/// One shard of a campaign's seeds: every `of`-th seed, starting at offset `index`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SeedShard {
    /// Zero-based index of this shard.
    pub index: u64,
    /// Total number of shards.
    pub of: u64,
}

impl SeedShard {
    /// The single shard that contains all seeds.
    pub const WHOLE: SeedShard = SeedShard { index: 0, of: 1 };
}

impl std::str::FromStr for SeedShard {
    type Err = String;
    fn from_str(text: &str) -> Result<SeedShard, String> {
        let wrong = || format!("expected a part such as 0/4, 1/4, 2/4 or 3/4, found \"{text}\"");
        let (index, of) = text.split_once('/').ok_or_else(wrong)?;
        let (index, of) =
            (index.parse::<u64>().map_err(|_| wrong())?, of.parse::<u64>().map_err(|_| wrong())?);
        if index < of { Ok(SeedShard { index, of }) } else { Err(wrong()) }
    }
}

/// A range of seeds, or one shard of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeds {
    range: Range<u64>,
    step: u64,
}

impl Seeds {
    /// Returns all seeds in `range`.
    #[must_use]
    pub fn all(range: Range<u64>) -> Seeds {
        Seeds { range, step: 1 }
    }

    /// Returns the seeds of `range` that belong to a shard. Shards are assigned relative to `first`, the campaign's
    /// first seed.
    #[must_use]
    pub fn of(part: SeedShard, first: u64, range: Range<u64>) -> Seeds {
        // `behind` is the distance from this shard's previous seed to the start of the range.
        let behind = ((range.start - first) % part.of + part.of - part.index) % part.of;
        let start = if behind == 0 { Some(range.start) } else { range.start.checked_add(part.of - behind) };
        Seeds { range: start.unwrap_or(range.end)..range.end, step: part.of }
    }

    /// Returns the number of seeds.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.range.end.saturating_sub(self.range.start).div_ceil(self.step)
    }

    /// Returns true if `seed` is one of these seeds.
    #[must_use]
    pub fn contains(&self, seed: u64) -> bool {
        self.range.contains(&seed) && (seed - self.range.start).is_multiple_of(self.step)
    }

    /// Iterates over the seeds in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = u64> + use<> {
        let Seeds { range, step } = self.clone();
        let first = Some(range.start).filter(|start| *start < range.end);
        successors(first, move |seed| seed.checked_add(step).filter(|next| *next < range.end))
    }

    /// Returns the range that contains all these seeds.
    pub(super) fn range(&self) -> Range<u64> {
        // Clamp the end, because a map's `range` panics if the end is before the start.
        self.range.start..self.range.end.max(self.range.start)
    }
}

#[cfg(test)]
mod tests {
    use super::{SeedShard, Seeds};

    #[test]
    fn a_part_is_one_of_several() {
        assert_eq!("0/4".parse(), Ok(SeedShard { index: 0, of: 4 }));
        for wrong in ["4/4", "1/0", "1", "-1/2", "a/b", "1/2/3"] {
            assert!(wrong.parse::<SeedShard>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn every_seed_is_in_one_part() {
        for (first, range) in [(5, 5..50), (5, 23..50), (5, 49..50), (0, 0..0), (1, 7..8)] {
            let parts: Vec<Seeds> =
                (0..3).map(|index| Seeds::of(SeedShard { index, of: 3 }, first, range.clone())).collect();
            for seed in range.clone() {
                let owner = (seed - first) % 3;
                for (index, part) in parts.iter().enumerate() {
                    assert_eq!(part.contains(seed), owner == index as u64, "{seed} of {range:?} in {part:?}");
                }
            }
            for part in &parts {
                let listed: Vec<u64> = part.iter().collect();
                assert_eq!(listed, range.clone().filter(|seed| part.contains(*seed)).collect::<Vec<_>>());
                assert_eq!(listed.len() as u64, part.count());
            }
        }
    }

    #[test]
    fn the_greatest_seeds_are_walked_too() {
        let last = Seeds::of(SeedShard { index: 4, of: 5 }, 0, u64::MAX - 3..u64::MAX);
        assert_eq!((last.iter().collect::<Vec<_>>(), last.count()), (vec![u64::MAX - 1], 1));
        assert_eq!(Seeds::all(0..u64::MAX).count(), u64::MAX);
    }
}
