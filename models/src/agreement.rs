//! What every protocol for agreement promises: nodes that learn the value of a place in an order learn the same one.

use std::hash::Hash;
use std::ops::ControlFlow;

use sim_core::fingerprint::content;
use sim_core::observer::Involved;
use sim_core::peer::Peer;
use sim_core::record::Violation;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

/// What nodes have learned so far.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    /// For each place, the digest of its value, and the first node that learned it.
    known: SortedMap<u64, (u64, Peer)>,
    /// For each node, the last place that has been compared.
    compared: SortedMap<Peer, u64>,
    involved: Option<Involved>,
}

impl Agreement {
    /// The two nodes and the index of the last disagreement, for [`sim_core::observer::Observer::involved`].
    #[must_use]
    pub fn involved(&self) -> Option<Involved> {
        self.involved.clone()
    }

    /// Compares what a node has learned since the last time: all places up to `last`. `value` returns the value of a place, unless
    /// the node keeps it no more, and `told` says it in words: `write x1 5 in instance 7`.
    pub fn compare<V: Hash>(
        &mut self,
        (at, node): (Time, Peer),
        last: u64,
        value: impl Fn(u64) -> Option<V>,
        told: impl Fn(u64, V) -> String,
    ) -> ControlFlow<Violation> {
        let compared = self.compared.insert(node, last).unwrap_or(0);
        // A node that knows less than before has restarted.
        let first = if last < compared { 1 } else { compared + 1 };
        for place in first..=last {
            let Some(value) = value(place) else { continue };
            let digest = content(&value);
            let (known, by) = *self.known.entry(place).or_insert((digest, node));
            if known != digest {
                let detail = format!("{node} learned {}, and {by} another value", told(place, value));
                self.involved = Some(Involved::new([node, by], [place]));
                return ControlFlow::Break(Violation { at, node, property: "agreement".into(), detail });
            }
        }
        ControlFlow::Continue(())
    }
}
