//! The neighbours that the broadcast workload suggests to each node.

use serde::{Deserialize, Serialize};
use sim_core::Describe;

/// Shape of the graph in the `topology` message. It is only advice: every node can reach every other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum BroadcastTopology {
    /// A square grid, with up to four neighbours each.
    #[default]
    Grid,
    /// A line.
    Line,
    /// A tree with two children each.
    Tree2,
    /// A tree with three children each.
    Tree3,
    /// A tree with four children each.
    Tree4,
    /// Every other node.
    Total,
}

impl BroadcastTopology {
    /// Maelstrom's names of the topologies.
    pub const NAMES: [(&str, BroadcastTopology); 7] = [
        ("grid", BroadcastTopology::Grid),
        ("line", BroadcastTopology::Line),
        ("tree", BroadcastTopology::Tree2),
        ("tree2", BroadcastTopology::Tree2),
        ("tree3", BroadcastTopology::Tree3),
        ("tree4", BroadcastTopology::Tree4),
        ("total", BroadcastTopology::Total),
    ];

    /// Returns the neighbours of `node` among `nodes` nodes, in Maelstrom's order.
    pub(crate) fn neighbours(self, node: usize, nodes: usize) -> Vec<usize> {
        let tree = |width: usize| {
            let parent = node.checked_sub(1).map(|before| before / width);
            parent.into_iter().chain(node * width + 1..=node * width + width).collect()
        };
        let all: Vec<usize> = match self {
            BroadcastTopology::Grid => {
                let side = (nodes - 1).isqrt() + 1;
                let right = (node % side + 1 < side).then_some(node + 1);
                let left = (!node.is_multiple_of(side)).then(|| node - 1);
                [Some(node + side), node.checked_sub(side), right, left].into_iter().flatten().collect()
            }
            BroadcastTopology::Line => node.checked_sub(1).into_iter().chain([node + 1]).collect(),
            BroadcastTopology::Tree2 => tree(2),
            BroadcastTopology::Tree3 => tree(3),
            BroadcastTopology::Tree4 => tree(4),
            BroadcastTopology::Total => (0..nodes).filter(|other| *other != node).collect(),
        };
        all.into_iter().filter(|other| *other < nodes).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::BroadcastTopology;

    /// The order of the neighbours is that of Maelstrom's workload/broadcast.clj.
    #[test]
    fn five_nodes_have_maelstroms_neighbours() {
        let all =
            |shape: BroadcastTopology| format!("{:?}", [0, 1, 2, 3, 4].map(|node| shape.neighbours(node, 5)));
        assert_eq!(all(BroadcastTopology::Grid), "[[3, 1], [4, 2, 0], [1], [0, 4], [1, 3]]");
        assert_eq!(all(BroadcastTopology::Line), "[[1], [0, 2], [1, 3], [2, 4], [3]]");
        assert_eq!(all(BroadcastTopology::Tree3), "[[1, 2, 3], [0, 4], [0], [0], [1]]");
    }

    #[test]
    fn neighbourhood_is_mutual() {
        for (name, shape) in BroadcastTopology::NAMES {
            for nodes in 1..30 {
                for (node, other) in
                    (0..nodes).flat_map(|n| shape.neighbours(n, nodes).into_iter().map(move |o| (n, o)))
                {
                    assert!(shape.neighbours(other, nodes).contains(&node), "{name} of {nodes}");
                }
            }
        }
    }
}
