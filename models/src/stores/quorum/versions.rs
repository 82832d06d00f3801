//! Versions of a key and conflict resolution: timestamps, version vectors (DeCandia et al., "Dynamo", SOSP'07, §4.4) or
//! dotted version vectors (Preguiça et al., "Dotted Version Vectors", 2010).
//!
//! A replica stores one version of a key or several concurrent siblings. Merging is commutative, associative and
//! idempotent under every rule.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use sim_core::{Describe, Key, Peer, Value};

/// The key that an operation targets; `None` in a workload with a single object.
pub type Object = Option<Key>;

/// Rule that resolves conflicts between two versions of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Versions {
    /// The later write wins, by its coordinator's wall clock. Clock skew can lose writes.
    LastWriteWins,
    /// The later write wins, by hybrid logical clocks: a write follows all writes that its coordinator and session have
    /// seen. Wall clocks order concurrent writes.
    HybridClocks,
    /// The later write wins, by clocks with the error bound `cluster.clock.uncertainty`. As in Spanner, a write is
    /// acknowledged once every clock has passed its timestamp, which takes twice the bound.
    CommitWait,
    /// The higher version number wins. A write first reads the highest number from a quorum and adds 1, as in
    /// multi-writer ABD (Lynch & Shvartsman, FTCS'97).
    Numbered,
    /// Version vectors: a causally later write wins, and concurrent writes become siblings. There is one counter per
    /// coordinator, so concurrent writes through the same coordinator look ordered and the earlier is lost.
    Vectors,
    /// Dotted version vectors: like `Vectors`, but each write has a unique ID (a dot) separate from its causal context,
    /// so no concurrent write is lost. With each write, a coordinator also sends its earlier writes of the key that are
    /// not yet superseded, so that replicas miss none of them.
    Dotted,
}

impl Versions {
    /// Returns whether versions carry a causal context.
    #[must_use]
    pub fn are_causal(self) -> bool {
        matches!(self, Versions::Vectors | Versions::Dotted)
    }
}

/// A writer in a version vector: a coordinator and its incarnation ID, which changes at each boot. Each incarnation is
/// a separate actor, because a crash erases the coordinator's record of its writes.
pub type Actor = (Peer, u64);

/// Unique identifier of a write: its coordinator, the coordinator's incarnation and a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dot {
    /// Coordinator of the write.
    pub node: Peer,
    /// Incarnation ID of the coordinator.
    pub life: u64,
    /// The coordinator's counter, unique across its incarnations.
    pub count: u64,
}

impl Hash for Dot {
    /// Omits the incarnation, because node and counter already identify a write.
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.node, self.count).hash(state);
    }
}

impl Dot {
    fn actor(&self) -> Actor {
        (self.node, self.life)
    }
}

/// Total order of versions: by timestamp or version number, then by dot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    /// Timestamp in nanoseconds, or the version number under `Versions::Numbered`.
    pub at: u64,
    /// Identifier of the write; breaks ties.
    pub dot: Dot,
}

/// Causal context of a key: a version vector, plus individual writes (dots) beyond it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CausalContext {
    /// Version vector: each actor's writes up to this counter are included.
    pub upto: BTreeMap<Actor, u64>,
    /// Individual writes that are included although some of their predecessors are not.
    pub dots: BTreeSet<Dot>,
}

impl Hash for CausalContext {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.upto.hash(state);
        if !self.dots.is_empty() {
            self.dots.hash(state);
        }
    }
}

impl CausalContext {
    /// Returns whether the context includes a write.
    #[must_use]
    pub fn has(&self, dot: Dot) -> bool {
        self.upto.get(&dot.actor()).is_some_and(|count| *count >= dot.count) || self.dots.contains(&dot)
    }
    /// Adds a write and all earlier writes of the same actor.
    pub fn add(&mut self, dot: Dot) {
        let count = self.upto.entry(dot.actor()).or_default();
        *count = dot.count.max(*count);
        let upto = &self.upto;
        self.dots.retain(|dot| upto.get(&dot.actor()).is_none_or(|count| *count < dot.count));
    }
    /// Adds one write without its predecessors.
    pub fn add_single(&mut self, dot: Dot) {
        if !self.has(dot) {
            self.dots.insert(dot);
        }
    }
    /// Adds all writes in `other`.
    pub fn join(&mut self, other: &CausalContext) {
        for ((node, life), count) in &other.upto {
            self.add(Dot { node: *node, life: *life, count: *count });
        }
        for dot in &other.dots {
            self.add_single(*dot);
        }
    }
    /// Returns whether `other` includes every write in this context.
    #[must_use]
    pub fn within(&self, other: &CausalContext) -> bool {
        self.latest_dots().all(|dot| other.has(dot))
    }
    /// Returns the latest write of each actor in the version vector, and the individual writes.
    fn latest_dots(&self) -> impl Iterator<Item = Dot> {
        let upto = self.upto.iter().map(|(&(node, life), &count)| Dot { node, life, count });
        upto.chain(self.dots.iter().copied())
    }
    /// Returns whether the context includes no writes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.upto.is_empty() && self.dots.is_empty()
    }
}

/// One version of a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version {
    /// Identifier and timestamp of the write.
    pub stamp: Stamp,
    /// Writes that the writer had seen. Empty under the timestamp-based rules.
    pub past: CausalContext,
    /// The value; `None` for a tombstone.
    pub value: Option<Value>,
}

impl Version {
    /// Returns whether `other` is the same write or supersedes this version.
    #[must_use]
    pub fn replaced_by(&self, other: &Version, rule: Versions) -> bool {
        if self.stamp.dot == other.stamp.dot {
            return true;
        }
        match rule {
            Versions::LastWriteWins | Versions::HybridClocks | Versions::CommitWait | Versions::Numbered => {
                self.stamp < other.stamp
            }
            Versions::Dotted => other.past.has(self.stamp.dot),
            Versions::Vectors => {
                let last = other.stamp.dot;
                let is_seen = |dot: Dot| {
                    (dot.actor() == last.actor() && dot.count <= last.count) || other.past.has(dot)
                };
                is_seen(self.stamp.dot) && self.past.latest_dots().all(is_seen)
            }
        }
    }
}

/// The current versions (siblings) of a key, sorted by stamp. No version supersedes another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Cell(pub Vec<Version>);

impl Cell {
    /// Adds a version and drops those that it supersedes. Returns whether the cell changed.
    pub fn add(&mut self, version: Version, rule: Versions) -> bool {
        let is_new = !self.covers(&version, rule);
        if is_new {
            self.insert(version, rule);
        }
        is_new
    }

    /// Inserts a version that the cell does not cover, and drops those that it supersedes.
    fn insert(&mut self, version: Version, rule: Versions) {
        self.0.retain(|existing| !existing.replaced_by(&version, rule));
        let index = self.0.partition_point(|existing| existing.stamp < version.stamp);
        self.0.insert(index, version);
    }

    /// Adds all versions of `other`. Returns whether the cell changed.
    pub fn merge(&mut self, other: &Cell, rule: Versions) -> bool {
        let mut changed = false;
        for version in &other.0 {
            if !self.covers(version, rule) {
                self.insert(version.clone(), rule);
                changed = true;
            }
        }
        changed
    }

    /// Returns whether the cell contains `version` or a version that supersedes it.
    #[must_use]
    pub fn covers(&self, version: &Version, rule: Versions) -> bool {
        self.0.iter().any(|existing| version.replaced_by(existing, rule))
    }

    /// Returns whether both cells hold the same writes. Within a run, a stamp identifies its version.
    pub(super) fn has_same_writes(&self, other: &Cell) -> bool {
        self.0.len() == other.0.len() && self.0.iter().zip(&other.0).all(|(a, b)| a.stamp == b.stamp)
    }

    /// Returns a causal context covering all versions in the cell.
    #[must_use]
    pub fn past(&self) -> CausalContext {
        let mut past = CausalContext::default();
        for version in &self.0 {
            past.join(&version.past);
            past.add(version.stamp.dot);
        }
        past
    }

    /// Returns the result of a read: the value, `Nil`, or a sorted list of sibling values.
    #[must_use]
    pub fn answer(&self) -> Value {
        if let [version] = self.0.as_slice() {
            return version.value.clone().unwrap_or_default();
        }
        let mut values: Vec<&Value> = self.0.iter().filter_map(|version| version.value.as_ref()).collect();
        values.sort();
        match values.as_slice() {
            [] => Value::Nil,
            [value] => (*value).clone(),
            _ => Value::List(values.into_iter().cloned().collect()),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{Strategy, prop};
    use proptest::{prop_assert_eq, proptest};
    use sim_core::{Peer, Value};

    use super::{CausalContext, Cell, Dot, Stamp, Version, Versions};

    fn version(node: u32, count: u64, at: u64, known: &[(u32, u64)]) -> Version {
        let upto = known.iter().map(|(node, count)| ((Peer::node(*node), 0), *count)).collect();
        let past = CausalContext { upto, ..CausalContext::default() };
        let dot = Dot { node: Peer::node(node), life: 0, count };
        Version { stamp: Stamp { at, dot }, past, value: Some(Value::Int(count as i64)) }
    }

    fn held(rule: Versions, versions: &[Version]) -> Vec<(usize, u64)> {
        let mut cell = Cell::default();
        for version in versions {
            cell.add(version.clone(), rule);
        }
        cell.0.iter().map(|existing| (existing.stamp.dot.node.index(), existing.stamp.dot.count)).collect()
    }

    #[test]
    fn dots_keep_what_vectors_lose() {
        // Two clients read the same version and write through the same coordinator.
        let race = [version(0, 1, 1, &[]), version(0, 2, 2, &[(0, 1)]), version(0, 3, 3, &[(0, 1)])];
        assert_eq!(held(Versions::Vectors, &race), [(0, 3)]);
        assert_eq!(held(Versions::Dotted, &race), [(0, 2), (0, 3)]);
        // With two different coordinators, both kinds of version vector detect the conflict.
        let race = [version(0, 1, 1, &[]), version(0, 2, 2, &[(0, 1)]), version(1, 1, 3, &[(0, 1)])];
        assert_eq!(held(Versions::Vectors, &race), [(0, 2), (1, 1)]);
        assert_eq!(held(Versions::Dotted, &race), [(0, 2), (1, 1)]);
        assert_eq!(held(Versions::LastWriteWins, &race), [(1, 1)]);
    }

    #[test]
    fn a_writer_knows_its_own_write_and_not_those_beside_it() {
        let dot = |count| Dot { node: Peer::node(0), life: 0, count };
        let mut past = CausalContext::default();
        past.add_single(dot(5));
        assert!(past.has(dot(5)) && !past.has(dot(4)), "another's write 4 went unseen");
        let mut other = past.clone();
        past.add(dot(6));
        assert!(past.has(dot(4)) && past.dots.is_empty() && other.within(&past) && !past.within(&other));
        // A different incarnation of the same coordinator does not cover these dots.
        other.join(&CausalContext { upto: [((Peer::node(0), 9), 20)].into(), ..CausalContext::default() });
        assert!(other.has(dot(5)) && !other.has(dot(4)) && !other.has(dot(6)));
    }

    #[test]
    fn the_order_of_arrival_is_of_no_matter_to_stamps() {
        let (early, late) = (version(0, 1, 5, &[]), version(1, 1, 9, &[]));
        assert_eq!(held(Versions::Numbered, &[late.clone(), early.clone()]), [(1, 1)]);
        assert_eq!(held(Versions::Numbered, &[early, late]), [(1, 1)]);
    }

    /// Generates causally closed histories: a version that has seen a write has also seen that write's past and all
    /// earlier writes by that write's coordinator. Real coordinators behave this way because they forward all versions
    /// of a key.
    fn histories() -> impl Strategy<Value = Vec<Version>> {
        prop::collection::vec((0_u32..3, prop::collection::vec(0_usize..8, 0..3), 0_u64..4), 1..8).prop_map(
            |steps| {
                let mut all: Vec<Version> = Vec::new();
                for (node, known, at) in steps {
                    let mut past = CausalContext::default();
                    for dot in known.iter().filter_map(|i| all.get(*i)).map(|other| other.stamp.dot) {
                        let theirs = all.iter().map(|v| (v.stamp.dot, &v.past));
                        for (earlier, knew) in theirs
                            .filter(|(existing, _)| existing.node == dot.node && existing.count <= dot.count)
                        {
                            past.join(knew);
                            past.add(earlier);
                        }
                    }
                    let count =
                        all.iter().filter(|v| v.stamp.dot.node == Peer::node(node)).count() as u64 + 1;
                    let dot = Dot { node: Peer::node(node), life: 0, count };
                    all.push(Version { stamp: Stamp { at, dot }, past, value: None });
                }
                all
            },
        )
    }

    proptest! {
        #[test]
        fn merging_commutes_associates_and_repeats(all in histories(), a in 0_u8..255, b in 0_u8..255, c in 0_u8..255) {
            for rule in [Versions::LastWriteWins, Versions::Dotted] {
                let some = |mask: u8| {
                    let mut cell = Cell::default();
                    for (_, version) in all.iter().enumerate().filter(|(i, _)| mask & (1 << i) != 0) {
                        cell.add(version.clone(), rule);
                    }
                    cell
                };
                let merged = |x: &Cell, y: &Cell| { let mut z = x.clone(); z.merge(y, rule); z };
                let (a, b, c) = (some(a), some(b), some(c));
                prop_assert_eq!(merged(&a, &b), merged(&b, &a));
                prop_assert_eq!(merged(&merged(&a, &b), &c), merged(&a, &merged(&b, &c)));
                prop_assert_eq!(merged(&a, &a), a);
            }
        }
    }
}
