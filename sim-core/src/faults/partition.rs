//! Translation of a partition's shape into pairs of peer sets that cannot communicate.

use crate::env::network::partition::PeerSet;
use crate::env::random::Rng;
use crate::faults::PartitionShape;
use crate::faults::target::Names;
use crate::types::peer::Peer;

/// A concrete partition, with all random choices resolved.
pub(crate) struct PartitionPlan {
    /// Blocked directions: no message passes from the first set to the second.
    pub(crate) cuts: Vec<(PeerSet, PeerSet)>,
    /// Groups whose members can still communicate, if the shape has such groups.
    pub(crate) groups: Vec<Vec<Peer>>,
    /// Description of the partition for display, such as `n0 n1 | n2 n3 n4`.
    pub(crate) detail: String,
}

impl PartitionShape {
    /// Resolves the shape to a concrete partition, drawing any random choices from `rng`. No choice falls on
    /// `users`: they stay with the rest, or with the larger half.
    pub(crate) fn resolve(
        &self,
        targets: &[Peer],
        (users, nodes): (&[Peer], &[Peer]),
        names: &Names,
        clients: bool,
        rng: &mut Rng,
    ) -> PartitionPlan {
        let mut shuffled = nodes.to_vec();
        rng.shuffle(&mut shuffled);
        let without = |group: &[Peer]| -> Vec<Peer> {
            users.iter().chain(nodes).filter(|n| !group.contains(n)).copied().collect()
        };
        let mut plan = match self {
            PartitionShape::Isolate => separate_groups(&[targets.to_vec(), without(targets)], names),
            PartitionShape::Shatter => {
                let mut groups: Vec<Vec<Peer>> = targets.iter().map(|target| vec![*target]).collect();
                groups.push(without(targets));
                separate_groups(&groups, names)
            }
            PartitionShape::Halves => {
                let (smaller, larger) = shuffled.split_at(nodes.len() / 2);
                separate_groups(&[smaller.to_vec(), [users, larger].concat()], names)
            }
            PartitionShape::Minority => {
                let size = nodes.len().saturating_sub(1) / 2;
                let mut minority: Vec<Peer> = targets.iter().take(size).copied().collect();
                let fill = shuffled.iter().filter(|node| !targets.contains(node)).copied();
                minority.extend(fill.take(size - minority.len()));
                separate_groups(&[minority.clone(), without(&minority)], names)
            }
            PartitionShape::Bridge => bridge(&shuffled, targets.first().copied(), names),
            PartitionShape::MajoritiesRing => ring(&shuffled, names),
            PartitionShape::Outbound => one_way(targets.to_vec(), without(targets), names, "cannot reach"),
            PartitionShape::Inbound => {
                let mut plan = one_way(without(targets), targets.to_vec(), names, "cannot reach");
                plan.detail = format!("{} (inbound)", plan.detail);
                plan
            }
            PartitionShape::Groups(groups) => {
                let resolve =
                    |group: &Vec<String>| group.iter().filter_map(|name| names.peer(name)).collect();
                separate_groups(&groups.iter().map(resolve).collect::<Vec<Vec<Peer>>>(), names)
            }
            PartitionShape::Clients => {
                let detail = format!("{} | clients", names.list(targets));
                PartitionPlan { cuts: Vec::new(), groups: Vec::new(), detail }
            }
        };
        if clients || *self == PartitionShape::Clients {
            self.cut_off_clients(&mut plan, targets, users);
        }
        plan
    }

    /// Adds the cuts between the targets' side and the clients, to whom `users` belong.
    fn cut_off_clients(&self, plan: &mut PartitionPlan, targets: &[Peer], users: &[Peer]) {
        let side = match (self, plan.cuts.first()) {
            (
                PartitionShape::Halves | PartitionShape::Minority | PartitionShape::Groups(_),
                Some((smaller, _)),
            ) => smaller.clone(),
            _ => PeerSet::of(targets.to_vec()),
        };
        let users: Vec<Peer> = users.iter().filter(|user| !side.contains(**user)).copied().collect();
        for outside in [PeerSet::Clients].into_iter().chain((!users.is_empty()).then(|| PeerSet::of(users))) {
            if *self != PartitionShape::Outbound {
                plan.cuts.push((outside.clone(), side.clone()));
            }
            if *self != PartitionShape::Inbound {
                plan.cuts.push((side.clone(), outside));
            }
        }
    }
}

/// Builds a partition in which the groups cannot reach each other. Empty groups are ignored.
fn separate_groups(groups: &[Vec<Peer>], names: &Names) -> PartitionPlan {
    let groups: Vec<Vec<Peer>> = groups.iter().filter(|group| !group.is_empty()).cloned().collect();
    let mut cuts = Vec::new();
    for (i, from) in groups.iter().enumerate() {
        for (j, to) in groups.iter().enumerate() {
            if i != j {
                cuts.push((PeerSet::of(from.clone()), PeerSet::of(to.clone())));
            }
        }
    }
    let detail = groups.iter().map(|group| names.list(group)).collect::<Vec<_>>().join(" | ");
    PartitionPlan { cuts, groups, detail }
}

/// Builds a partition into two halves that cannot reach each other but can both reach the `bridge` node.
fn bridge(shuffled: &[Peer], bridge: Option<Peer>, names: &Names) -> PartitionPlan {
    let rest: Vec<Peer> = shuffled.iter().filter(|node| Some(**node) != bridge).copied().collect();
    let (left, right) = rest.split_at(rest.len() / 2);
    let mut plan = separate_groups(&[left.to_vec(), right.to_vec()], names);
    let over = bridge.map(|node| names.name(node)).unwrap_or_default();
    plan.detail = format!("{} (bridge: {over})", plan.detail);
    plan
}

fn one_way(from: Vec<Peer>, to: Vec<Peer>, names: &Names, verb: &str) -> PartitionPlan {
    let detail = format!("{} {verb} {}", names.list(&from), names.list(&to));
    PartitionPlan { cuts: vec![(PeerSet::of(from), PeerSet::of(to))], groups: Vec::new(), detail }
}

/// Builds a ring in which each node reaches just enough neighbours on each side to form a majority.
fn ring(order: &[Peer], names: &Names) -> PartitionPlan {
    let n = order.len();
    let reach = (n / 2).div_ceil(2);
    let mut cuts = Vec::new();
    for (i, &node) in order.iter().enumerate() {
        let far = (0..n).filter(|j| {
            let distance = i.abs_diff(*j);
            distance.min(n - distance) > reach
        });
        let far: Vec<Peer> = far.map(|j| order[j]).collect();
        if !far.is_empty() {
            cuts.push((PeerSet::of(vec![node]), PeerSet::of(far)));
        }
    }
    let around: Vec<String> = order.iter().map(|node| names.name(*node)).collect();
    PartitionPlan { cuts, groups: Vec::new(), detail: format!("ring {}", around.join("–")) }
}

#[cfg(test)]
mod tests {
    use super::PartitionPlan;
    use crate::env::network::partition::PeerSet;
    use crate::env::random::Rng;
    use crate::faults::PartitionShape;
    use crate::faults::target::Names;
    use crate::types::peer::Peer;

    fn cut(shape: &PartitionShape, targets: &[u32], n: u32) -> PartitionPlan {
        let nodes: Vec<Peer> = (0..n).map(Peer::node).collect();
        let names = Names { nodes: (0..n).map(|i| format!("n{i}")).collect(), ..Names::default() };
        let targets: Vec<Peer> = targets.iter().map(|i| Peer::node(*i)).collect();
        shape.resolve(&targets, (&[], &nodes), &names, false, &mut Rng::from_key(3))
    }

    /// Number of nodes that each node reaches, itself included.
    fn reach(plan: &PartitionPlan, n: u32) -> Vec<usize> {
        let blocked = |a: Peer, b: Peer| {
            a != b && plan.cuts.iter().any(|(from, to)| from.contains(a) && to.contains(b))
        };
        (0..n).map(|a| (0..n).filter(|b| !blocked(Peer::node(a), Peer::node(*b))).count()).collect()
    }

    #[test]
    fn each_shape_cuts_what_it_says() {
        assert_eq!(reach(&cut(&PartitionShape::Isolate, &[1], 5), 5), [4, 1, 4, 4, 4]);
        assert_eq!(reach(&cut(&PartitionShape::Isolate, &[1, 2], 5), 5), [3, 2, 2, 3, 3]);
        assert_eq!(reach(&cut(&PartitionShape::Shatter, &[1, 2], 5), 5), [3, 1, 1, 3, 3]);
        let mut halves = reach(&cut(&PartitionShape::Halves, &[], 5), 5);
        halves.sort_unstable();
        assert_eq!(halves, [2, 2, 3, 3, 3]);
        let minority = cut(&PartitionShape::Minority, &[4], 5);
        assert_eq!(reach(&minority, 5)[4], 2, "{}", minority.detail);
        let bridge = cut(&PartitionShape::Bridge, &[2], 5);
        assert_eq!(reach(&bridge, 5), [3, 3, 5, 3, 3]);
        assert_eq!(reach(&cut(&PartitionShape::Outbound, &[0], 3), 3), [1, 3, 3]);
        assert_eq!(reach(&cut(&PartitionShape::Inbound, &[0], 3), 3), [3, 2, 2]);
        let named = PartitionShape::Groups(vec![vec!["n0".into()], vec!["n1".into(), "n2".into()]]);
        let groups = cut(&named, &[], 4);
        assert_eq!(reach(&groups, 4), [2, 3, 3, 4]);
        assert_eq!(groups.detail, "n0 | n1 n2");
        let all = cut(&PartitionShape::Shatter, &[0, 1, 2], 3);
        assert_eq!((all.detail.as_str(), all.groups.len()), ("n0 | n1 | n2", 3), "nobody is left over");
    }

    #[test]
    fn on_the_ring_everyone_sees_a_majority_and_nobody_sees_all() {
        for n in [4, 5, 6, 7, 9] {
            let seen = reach(&cut(&PartitionShape::MajoritiesRing, &[], n), n);
            assert!(seen.iter().all(|s| *s > n as usize / 2 && *s < n as usize), "{n}: {seen:?}");
        }
    }

    #[test]
    fn clients_are_cut_off_with_the_smaller_side() {
        let nodes: Vec<Peer> = (0..5).map(Peer::node).collect();
        let plan = PartitionShape::Clients.resolve(
            &nodes[..1],
            (&[], &nodes),
            &Names::default(),
            false,
            &mut Rng::from_key(1),
        );
        let pair = (PeerSet::Clients, PeerSet::of(vec![Peer::node(0)]));
        assert!(plan.cuts.contains(&pair) && plan.cuts.contains(&(pair.1.clone(), pair.0.clone())));
    }
}
