//! The atomicity invariant of two-phase commit, checked after every step.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use squall::prelude::*;

use crate::{Site, Txn};

/// No node commits a transaction that another aborts.
#[derive(Default)]
pub struct Atomicity(BTreeMap<Txn, (Peer, bool)>);

impl Observer<Site> for Atomicity {
    fn after(&mut self, step: &Step<'_, Site>) -> ControlFlow<Violation> {
        let decided = step.states.get(step.node).and_then(|site| site.decided);
        let Some((txn, commits)) = decided else { return ControlFlow::Continue(()) };
        let (other, committed) = *self.0.entry(txn).or_insert((step.node, commits));
        if commits == committed {
            return ControlFlow::Continue(());
        }
        let detail = format!("{} and {other} decided transaction {txn} differently", step.node);
        ControlFlow::Break(Violation { at: step.at, node: step.node, property: "atomicity".into(), detail })
    }
}
