//! Consistent-hash ring with virtual nodes (Karger et al., STOC'97; Dynamo §4.2).
//!
//! Walking the ring from a key's position yields its preference list, followed by the substitutes for a sloppy quorum
//! (§4.6). Other placement strategies choose the first nodes differently, then continue along the ring.

use sim_core::{Key, Peer};
use smallvec::SmallVec;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::config::Placement;
use super::versions::Object;

/// A short list of nodes, such as the replicas of a key.
pub(super) type Peers = SmallVec<Peer, 6>;

/// Number of keys, from 0, whose replicas a ring lists in advance. Workloads number their keys from 0, and the first
/// are the most popular.
const LISTED_KEYS: u64 = 128;

/// A consistent-hash ring with virtual nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct Ring {
    /// Virtual nodes as (position, owner), sorted by position.
    points: Vec<(u64, Peer)>,
    members: Vec<Peer>,
    first: Preferred,
    /// The replicas of the first [`LISTED_KEYS`] keys. Empty if keys have many replicas.
    listed: Vec<Peers>,
}

/// How the first nodes of a key's preference list are chosen. The other nodes follow in ring order.
#[derive(Clone, Debug, PartialEq)]
enum Preferred {
    None,
    /// This many nodes, chosen pseudo-randomly per key.
    Random(usize),
    /// The nodes of one of these copysets (fixed groups of replicas), chosen per key.
    Groups(Vec<Vec<Peer>>),
}

/// Returns a key's position on the ring.
#[must_use]
pub fn ring_position(object: Object) -> u64 {
    xxh3_64_with_seed(&object.map_or(u64::MAX, |key| key.0).to_le_bytes(), 1)
}

impl Ring {
    /// Creates a ring with `points_each` virtual nodes per member. A member's positions do not depend on the other
    /// members.
    #[must_use]
    pub fn new(members: &[Peer], points_each: u32) -> Ring {
        let mut points = Vec::with_capacity(members.len() * points_each as usize);
        for member in members {
            for i in 0..points_each {
                let name = (u64::from(member.raw()) << 32) | u64::from(i);
                points.push((xxh3_64_with_seed(&name.to_le_bytes(), 2), *member));
            }
        }
        points.sort_unstable();
        Ring { points, members: members.to_vec(), first: Preferred::None, listed: Vec::new() }
    }

    /// Sets the placement strategy for keys with `replicas` copies.
    #[must_use]
    pub fn placed(self, placement: Placement, replicas: u32) -> Ring {
        let size = replicas as usize;
        let first = match placement {
            Placement::Ring => Preferred::None,
            Placement::Random => Preferred::Random(size.min(self.members.len())),
            Placement::Copysets { scatter } => Preferred::Groups(copysets(&self.members, size, scatter)),
        };
        let mut ring = Ring { first, listed: Vec::new(), ..self };
        if (1..=ring.members.len().min(Peers::inline_size())).contains(&size) {
            ring.listed = (0..LISTED_KEYS).map(|key| ring.preferred(Some(Key(key)), size)).collect();
        }
        ring
    }

    /// Returns the nodes that the placement strategy puts first for a key at position `from`.
    fn first(&self, from: u64) -> Peers {
        match &self.first {
            Preferred::None => Peers::new(),
            Preferred::Groups(groups) => Peers::from(&groups[(from % groups.len() as u64) as usize][..]),
            Preferred::Random(count) => {
                let mut chosen = Peers::new();
                for i in 0_u64.. {
                    if chosen.len() == *count {
                        break;
                    }
                    let draw = xxh3_64_with_seed(&i.to_le_bytes(), from);
                    let node = self.members[(draw % self.members.len() as u64) as usize];
                    if !chosen.contains(&node) {
                        chosen.push(node);
                    }
                }
                chosen
            }
        }
    }

    /// Returns the nodes on the ring.
    #[must_use]
    pub fn members(&self) -> &[Peer] {
        &self.members
    }

    /// Returns all members in preference order for a key.
    pub fn walk(&self, object: Object) -> impl Iterator<Item = Peer> {
        let from = ring_position(object);
        let mut visited = Peers::new();
        self.first(from).into_iter().chain(self.owners_from(from)).filter(move |node| {
            let is_new = !visited.contains(node);
            if is_new {
                visited.push(*node);
            }
            is_new
        })
    }

    /// Returns the first `count` members in preference order for a key.
    pub(super) fn preferred(&self, object: Object, count: usize) -> Peers {
        let listed = object.and_then(|key| self.listed.get(usize::try_from(key.0).ok()?));
        if let Some(nodes) = listed.filter(|nodes| nodes.len() == count) {
            return Peers::from(&nodes[..]);
        }
        let from = ring_position(object);
        let mut nodes = self.first(from);
        nodes.truncate(count);
        let mut owners = self.owners_from(from);
        while nodes.len() < count
            && let Some(node) = owners.next()
        {
            if !nodes.contains(&node) {
                nodes.push(node);
            }
        }
        nodes
    }

    /// Returns the owner of each virtual node, once around the ring from position `from`.
    fn owners_from(&self, from: u64) -> impl Iterator<Item = Peer> {
        let (before, after) = self.points.split_at(self.points.partition_point(|(point, _)| *point < from));
        after.iter().chain(before).map(|(_, node)| *node)
    }
}

/// Builds copysets by cutting several permutations of the members into groups of `size`. If a permutation's last group
/// is too small, it also takes the nodes just before it in that permutation.
fn copysets(members: &[Peer], size: usize, scatter: u32) -> Vec<Vec<Peer>> {
    let permutations = (scatter as usize).div_ceil(size.saturating_sub(1).max(1)).max(1);
    let mut groups = Vec::new();
    for number in 0..permutations as u64 {
        let mut nodes = members.to_vec();
        nodes.sort_by_key(|node| xxh3_64_with_seed(&node.raw().to_le_bytes(), 3 + number));
        let whole = nodes.len() / size * size;
        groups.extend(nodes[..whole].chunks(size).map(<[Peer]>::to_vec));
        if whole < nodes.len() {
            groups.push(nodes[nodes.len() - size..].to_vec());
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use sim_core::{Key, Peer, Rng};

    use super::{Placement, Preferred, Ring};

    fn ring(nodes: u32, points: u32) -> Ring {
        Ring::new(&(0..nodes).map(Peer::node).collect::<Vec<_>>(), points)
    }

    #[test]
    fn a_walk_meets_every_node_once() {
        for key in 0..100 {
            let mut visited: Vec<Peer> = ring(7, 16).walk(Some(Key(key))).collect();
            visited.sort();
            assert_eq!(visited, (0..7).map(Peer::node).collect::<Vec<_>>());
        }
    }

    /// Returns the mean number of keys lost when 1% of 5,000 nodes fail at once, with three replicas per key.
    fn lost(placement: Placement, keys: u32, trials: u64) -> f64 {
        let ring = ring(5_000, 1).placed(placement, 3);
        let home_sets: Vec<[usize; 3]> = (0..keys)
            .map(|key| {
                let homes = ring.first(super::ring_position(Some(Key(u64::from(key)))));
                [homes[0].index(), homes[1].index(), homes[2].index()]
            })
            .collect();
        let mut lost = 0;
        for trial in 0..trials {
            let (mut failed, mut rng) = (vec![false; 5_000], Rng::from_key(trial));
            let mut left = 50;
            while left > 0 {
                let node = rng.below(5_000) as usize;
                left -= u32::from(!std::mem::replace(&mut failed[node], true));
            }
            lost += home_sets.iter().filter(|homes| homes.iter().all(|home| failed[*home])).count();
        }
        lost as f64 / trials as f64
    }

    #[test]
    fn copysets_lose_data_as_rarely_as_in_the_paper() {
        // Cidon et al. (2013), abstract: 5,000 nodes, of which 1% fail at once; RAMCloud with 8,000 chunks on each
        // node. The probability of data loss is 99.99% with random replication and 0.15% with copysets.
        let expected = f64::from(50 * 49 * 48) / (5_000.0 * 4_999.0 * 4_998.0);
        let random = lost(Placement::Random, 400_000, 100) / 400_000.0;
        assert!((random / expected - 1.0).abs() < 0.4, "{random} against {expected}");
        let chunks = 5_000.0 * 8_000.0 / 3.0;
        assert!(1.0 - libm::exp(-expected * chunks) > 0.9999);
        // One permutation gives 1,667 copysets. Data is lost if all three nodes of any copyset fail.
        let Ring { first: Preferred::Groups(groups), .. } =
            ring(5_000, 1).placed(Placement::Copysets { scatter: 2 }, 3)
        else {
            panic!("no groups");
        };
        let chance = 1.0 - libm::exp(-expected * groups.len() as f64);
        assert!((chance - 0.0015).abs() < 0.0001, "{chance}");
    }

    #[test]
    fn every_placement_meets_every_node_once() {
        for placement in [Placement::Random, Placement::Copysets { scatter: 4 }] {
            let ring = ring(10, 16).placed(placement, 3);
            for key in 0..100 {
                let mut visited: Vec<Peer> = ring.walk(Some(Key(key))).collect();
                visited.sort();
                assert_eq!(visited, (0..10).map(Peer::node).collect::<Vec<_>>(), "{placement:?}");
            }
        }
    }

    #[test]
    fn the_preferred_nodes_are_the_start_of_the_walk() {
        for placement in [Placement::Ring, Placement::Random, Placement::Copysets { scatter: 4 }] {
            let ring = ring(10, 4).placed(placement, 3);
            for (key, count) in (0..600).map(|key| (Some(Key(key)), key as usize % 12)) {
                let walked: Vec<Peer> = ring.walk(key).take(count).collect();
                assert_eq!(ring.preferred(key, count).to_vec(), walked, "{placement:?}");
            }
        }
    }

    #[test]
    fn a_newcomer_takes_its_share_and_moves_nothing_else() {
        let (before, after) = (ring(9, 64), ring(10, 64));
        let mut moved = 0;
        for key in (0..2_000).map(|key| Some(Key(key))) {
            let (was, is) = (before.walk(key).next(), after.walk(key).next());
            assert!(was == is || is == Some(Peer::node(9)));
            moved += u32::from(was != is);
        }
        assert!((120..=280).contains(&moved), "{moved} of 2000 keys moved, a tenth is due");
    }

    #[test]
    fn shares_spread_as_theory_says() {
        // Relative deviation of a node's share of the ring: sqrt((n - 1) / (n v + 1)).
        for (points, theory) in [(10_u32, 0.3152), (100, 0.0997)] {
            let nodes = 400_u32;
            let ring = ring(nodes, points);
            let mut arcs = vec![0.0_f64; nodes as usize];
            let mut previous = ring.points.last().map_or(0, |(point, _)| *point);
            for (point, node) in &ring.points {
                arcs[node.index()] += point.wrapping_sub(previous) as f64 / u64::MAX as f64;
                previous = *point;
            }
            let mean = 1.0 / f64::from(nodes);
            let square: f64 = arcs.iter().map(|arc| (arc / mean - 1.0) * (arc / mean - 1.0)).sum();
            let deviation = (square / f64::from(nodes)).sqrt();
            assert!(
                (deviation / theory - 1.0).abs() < 0.15,
                "{deviation} against {theory} at {points} points"
            );
        }
    }
}
