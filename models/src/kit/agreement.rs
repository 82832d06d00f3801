//! The agreement invariant of consensus protocols: all nodes that learn a value for a log position learn the same
//! value.

use std::hash::Hash;
use std::ops::ControlFlow;

use sim_core::env::fingerprint::content_hash;
use sim_core::{Involved, Peer, Time, Violation};

use crate::kit::DenseMap;

/// Checks that no two nodes learn different values for the same log position.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    /// For each log position, the digest of its value and the first node that learned it.
    known: DenseMap<(u64, Peer)>,
    /// For each node, the last log position checked.
    compared: Vec<u64>,
    involved: Option<Involved>,
}

impl Agreement {
    /// Returns the two nodes and the log position of the last disagreement, for [`sim_core::Observer::involved`].
    #[must_use]
    pub fn involved(&self) -> Option<Involved> {
        self.involved.clone()
    }

    /// Checks the values that `node` has learned since the previous call, up to position `last`. `value` returns the
    /// value at a position, or `None` if the node has discarded that value. `describe` formats a value for the
    /// violation message, such as `write x1 5 in instance 7`.
    pub fn compare<V: Hash>(
        &mut self,
        (at, node): (Time, Peer),
        last: u64,
        value: impl Fn(u64) -> Option<V>,
        describe: impl Fn(u64, V) -> String,
    ) -> ControlFlow<Violation> {
        if self.compared.len() <= node.index() {
            self.compared.resize(node.index() + 1, 0);
        }
        let compared = std::mem::replace(&mut self.compared[node.index()], last);
        if compared == last {
            return ControlFlow::Continue(());
        }
        // If the last position went backwards, the node has restarted: check its log again from the start.
        let first = if last < compared { 1 } else { compared + 1 };
        for position in first..=last {
            let Some(value) = value(position) else { continue };
            let digest = content_hash(&value);
            let (known, by) = *self.known.entry(position).get_or_insert((digest, node));
            if known != digest {
                let detail = format!("{node} learned {}, and {by} another value", describe(position, value));
                self.involved = Some(Involved::new([node, by], [position]));
                return ControlFlow::Break(Violation { at, node, property: "agreement".into(), detail });
            }
        }
        ControlFlow::Continue(())
    }
}
