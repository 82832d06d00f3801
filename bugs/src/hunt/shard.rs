//! Splits a hunt into shards and merges their results.
//!
//! A hunt's next trial depends on its earlier runs, so each shard is an independent hunt with a separate seed range.
//! The merged result does not depend on where or in which order the shards ran.

use std::collections::BTreeMap;
use std::ops::Range;

use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::check_name;
use scenarios::runner::failure::{FailureId, Strictness};
use serde::{Deserialize, Deserializer};

use super::{Bug, Hunt, ListedRun, ROUND, Unjudged};

/// File name of the hunt log in an output directory.
pub const HUNTS: &str = "hunts.jsonl";

/// Returns a shard's seed range. Every shard gets the same number of whole rounds.
#[must_use]
pub fn seeds_of(part: SeedShard, seeds: &Range<u64>) -> Range<u64> {
    let runs = seeds.end.saturating_sub(seeds.start).div_ceil(part.of);
    let runs = runs.div_ceil(ROUND).saturating_mul(ROUND);
    let start = seeds.start.saturating_add(runs.saturating_mul(part.index));
    start..start.saturating_add(runs)
}

impl Hunt {
    /// Merges the results of a hunt's shards. `seed` is the first seed of the first shard.
    #[must_use]
    pub fn of_parts(seed: u64, parts: impl IntoIterator<Item = Hunt>) -> Hunt {
        let mut merged = Hunt { seed, ..Hunt::default() };
        for part in parts {
            let offset = part.seed.saturating_sub(seed);
            for bug in part.bugs {
                merged.add(Bug { first: bug.first + offset, ..bug });
            }
            for (setting, runs) in part.changed {
                *merged.changed.entry(setting).or_default() += runs;
            }
            for (check, runs) in part.undecided {
                *merged.undecided.entry(check).or_default() += runs;
            }
            for (cause, added) in part.unjudged {
                let added = Unjudged { first: added.first + offset, ..added };
                let known = merged.unjudged.remove(&cause);
                let runs = added.runs + known.as_ref().map_or(0, |known| known.runs);
                let earlier = known.filter(|known| known.first < added.first).unwrap_or(added);
                merged.unjudged.insert(cause, Unjudged { runs, ..earlier });
            }
            (merged.by, merged.keeps_settings) = (part.by, part.keeps_settings);
            if let Some(listed) = part.listed {
                let renumbered = |run: ListedRun| ListedRun { number: run.number + offset, ..run };
                merged.listed.get_or_insert_default().extend(listed.into_iter().map(renumbered));
            }
            merged.runs += part.runs;
            merged.caveats.merge(part.caveats);
            merged.properties.merge(part.properties);
            merged.advice = merged.advice.or(part.advice);
            merged.broken = merged.broken.or(part.broken);
            merged.tried.merge(part.tried);
            merged.seen.merge(part.seen);
        }
        merged.broken = merged.broken.take().filter(|_| merged.has_judged_nothing());
        merged.bugs.sort_by_key(|bug| bug.first);
        (merged.behaviours, merged.chance_of_new) = (merged.seen.count(), merged.seen.chance_of_new());
        merged
    }

    /// Returns the index of the bug that stands for `failure`.
    pub(super) fn position(&self, failure: &FailureId) -> Option<usize> {
        self.bugs.iter().position(|bug| bug.id().is_same(failure, Strictness::Anomaly))
    }

    /// Adds a failure, or merges it with a known failure of the same kind, keeping the run with the fewest events.
    pub(super) fn add(&mut self, bug: Bug) {
        let Some(index) = self.position(&bug.id()) else { return self.bugs.push(bug) };
        let known = &mut self.bugs[index];
        let (count, first) = (known.count + bug.count, known.first.min(bug.first));
        if bug.events < known.events {
            *known = Bug { strategy: known.strategy, ..bug };
        }
        (known.count, known.first) = (count, first);
    }
}

/// Reads a count for each check.
pub(super) fn read_by_check<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, u64>, D::Error> {
    let counts = BTreeMap::<String, u64>::deserialize(deserializer)?;
    Ok(counts.into_iter().map(with_current_name).collect())
}

/// Reads pairs of a check and its anomaly.
pub(super) fn read_failures<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Box<[(String, String)]>, D::Error> {
    let failures = Vec::<(String, String)>::deserialize(deserializer)?;
    Ok(failures.into_iter().map(with_current_name).collect())
}

fn with_current_name<T>((check, value): (String, T)) -> (String, T) {
    (check_name::current(&check).into(), value)
}

/// Serde adapter that stores a capsule as the text of its file.
pub(super) mod as_text {
    use scenarios::format::capsule::Capsule;
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(capsule: &Capsule, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&capsule.to_text())
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Capsule, D::Error> {
        let text = String::deserialize(deserializer)?;
        Capsule::parse(&text, "a failure of a hunt").map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use scenarios::campaigns::seeds::SeedShard;

    use super::{Hunt, ROUND, seeds_of};
    use crate::hunt::{HuntOptions, hunt};

    #[test]
    fn parts_have_seeds_of_their_own() {
        let parts: Vec<_> = (0..3).map(|index| seeds_of(SeedShard { index, of: 3 }, &(5..205))).collect();
        assert_eq!(parts, [5..5 + 2 * ROUND, 5 + 2 * ROUND..5 + 4 * ROUND, 5 + 4 * ROUND..5 + 6 * ROUND]);
        assert_eq!(seeds_of(SeedShard::WHOLE, &(1..49)), 1..1 + ROUND);
    }

    /// Merging shards read back from a log gives exactly the failures that the shards found.
    #[test]
    fn the_whole_has_every_failure_once() {
        let loaded =
            scenarios::resolve::load("quorum/r1w1-stale", &["run.duration=2s".into()]).expect("a scenario");
        let round = |seed| {
            let found =
                hunt(&loaded, HuntOptions::seeded(seed), &AtomicBool::new(false), &mut |found: &Hunt| {
                    found.runs < ROUND
                });
            let text = serde_json::to_string(&found.expect("a hunt")).expect("text");
            serde_json::from_str::<Hunt>(&text).expect("a hunt")
        };
        let parts = [round(1), round(1 + ROUND)];
        let counts: u64 = parts.iter().flat_map(|part| &part.bugs).map(|bug| bug.count).sum();
        let min = parts.iter().flat_map(|part| &part.bugs).map(|bug| bug.events).min();
        let merged = Hunt::of_parts(1, parts);
        assert_eq!((merged.runs, merged.bugs.len()), (2 * ROUND, 1), "{:?}", merged.bugs);
        assert_eq!((merged.bugs[0].count, Some(merged.bugs[0].events)), (counts, min));
    }
}
