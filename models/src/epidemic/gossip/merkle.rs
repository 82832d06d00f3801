//! A Merkle tree over a database, and the search for the leaves in which two databases differ. The checksum of Demers
//! et al. (PODC'87, §1.3) is the tree of depth 0.
//!
//! An item's position is the hash of its key. Subtrees are numbered: 1 is the root, and the children of n are 2n and 2n + 1.
//! The code does not depend on the item type. Callers either compute hashes on demand, or maintain them incrementally
//! in [`MerkleTree`].

use std::collections::BTreeMap;

/// Returns whether a position lies in `subtree`. A subtree's number is a 1 bit followed by a prefix, and the subtree
/// covers the positions whose bits start with that prefix.
#[must_use]
pub fn in_subtree(position: u64, subtree: u32) -> bool {
    let level = subtree.ilog2();
    level == 0 || position >> (64 - level) == u64::from(subtree - (1 << level))
}

/// Computes the hash of a subtree from items given as (position, content hash). The result is a sum, so the order of
/// items does not matter.
#[must_use]
pub fn hash(items: impl Iterator<Item = (u64, u64)>, subtree: u32) -> u64 {
    let inside = items.filter(|(position, _)| in_subtree(*position, subtree));
    inside.fold(0, |sum: u64, (_, content)| sum.wrapping_add(content))
}

/// A Merkle tree that is updated incrementally. It stores the [`hash`] of every non-empty subtree.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MerkleTree(BTreeMap<u32, u64>);

impl MerkleTree {
    /// Replaces the content hash `old` with `new` for the item at the given position, in a tree of depth `depth`.
    pub fn put(&mut self, position: u64, depth: u32, old: Option<u64>, new: u64) {
        let change = new.wrapping_sub(old.unwrap_or_default());
        for level in 0..=depth {
            let subtree = if level == 0 { 1 } else { 1 << level | (position >> (64 - level)) as u32 };
            let sum = self.0.entry(subtree).or_default();
            *sum = sum.wrapping_add(change);
        }
    }

    /// Returns the hash of a subtree, or 0 if it is empty.
    #[must_use]
    pub fn of(&self, subtree: u32) -> u64 {
        self.0.get(&subtree).copied().unwrap_or_default()
    }
}

/// The result of one round of comparing Merkle hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TreeDiff {
    /// Children of the subtrees that differ, with their local hashes, for the peer to compare next.
    pub deeper: Vec<(u32, u64)>,
    /// Leaves that differ.
    pub leaves: Vec<u32>,
}

/// Compares a peer's subtree hashes with the local hashes, in a tree of depth `depth`.
#[must_use]
pub fn walk(theirs: &[(u32, u64)], depth: u32, local_hash: impl Fn(u32) -> u64) -> TreeDiff {
    let mut walk = TreeDiff::default();
    for &(subtree, hash) in theirs {
        if subtree == 0 || subtree.ilog2() > depth || local_hash(subtree) == hash {
            continue;
        }
        if subtree.ilog2() == depth {
            walk.leaves.push(subtree);
        } else {
            walk.deeper.extend([2 * subtree, 2 * subtree + 1].map(|child| (child, local_hash(child))));
        }
    }
    walk
}

#[cfg(test)]
mod tests {
    use super::{MerkleTree, TreeDiff, hash, in_subtree, walk};
    use std::collections::BTreeMap;

    proptest::proptest! {
        #[test]
        fn kept_sums_are_the_hashes(
            depth in 0u32..5,
            puts in proptest::collection::vec((0u64..40, proptest::prelude::any::<u64>()), 0..60),
        ) {
            let (mut sums, mut items) = (MerkleTree::default(), BTreeMap::new());
            for (key, content) in puts {
                let position = key.wrapping_mul(0x9e37_79b9_7f4a_7c15);
                sums.put(position, depth, items.insert(position, content), content);
            }
            for subtree in 1..2 << depth {
                let items = items.iter().map(|(position, content)| (*position, *content));
                assert_eq!(sums.of(subtree), hash(items, subtree), "subtree {subtree}");
            }
        }
    }

    #[test]
    fn a_walk_ends_at_the_leaf_that_differs() {
        const OURS: &[(u64, u64)] = &[(0, 7), (u64::MAX / 4 * 3, 9)];
        const THEIRS: &[(u64, u64)] = &[(0, 7), (u64::MAX / 4 * 3, 10)];
        let hash_of = |items: &'static [(u64, u64)]| move |subtree| hash(items.iter().copied(), subtree);
        let mut compared = vec![(1, hash_of(THEIRS)(1))];
        for _ in 0..2 {
            let found = walk(&compared, 2, hash_of(OURS));
            assert!(found.leaves.is_empty());
            compared =
                found.deeper.iter().map(|(subtree, _)| (*subtree, hash_of(THEIRS)(*subtree))).collect();
        }
        assert_eq!(walk(&compared, 2, hash_of(OURS)), TreeDiff { deeper: Vec::new(), leaves: vec![6] });
        assert!(in_subtree(u64::MAX / 4 * 3, 6) && !in_subtree(0, 6) && in_subtree(0, 4));
        assert_eq!(walk(&[(1, hash_of(OURS)(1))], 2, hash_of(OURS)), TreeDiff::default(), "equal databases");
    }
}
