//! The set of nodes that have voted for something.

use sim_core::Peer;

/// A set of nodes, which allocates only for nodes beyond the first 64.
#[derive(Clone, Debug, Default)]
pub(crate) struct Voters {
    /// One bit for each of the first 64 nodes.
    bits: u64,
    others: Vec<Peer>,
}

fn bit(node: Peer) -> Option<u64> {
    1u64.checked_shl(node.raw())
}

impl Voters {
    pub(crate) fn insert(&mut self, node: Peer) {
        match bit(node) {
            Some(bit) => self.bits |= bit,
            None => {
                if let Err(index) = self.others.binary_search(&node) {
                    self.others.insert(index, node);
                }
            }
        }
    }

    pub(crate) fn contains(&self, node: Peer) -> bool {
        bit(node).map_or_else(|| self.others.binary_search(&node).is_ok(), |bit| self.bits & bit != 0)
    }

    pub(crate) fn len(&self) -> usize {
        self.bits.count_ones() as usize + self.others.len()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sim_core::Peer;

    use super::Voters;

    proptest::proptest! {
        #[test]
        fn it_does_what_a_set_does(nodes in proptest::collection::vec(0u32..130, 0..200)) {
            let (mut voters, mut twin) = (Voters::default(), BTreeSet::new());
            for node in nodes.into_iter().map(Peer::node) {
                assert_eq!(voters.contains(node), !twin.insert(node));
                voters.insert(node);
                assert_eq!(voters.len(), twin.len());
            }
        }
    }
}
