//! The atomic commitment invariant, checked after every step: no service commits a transaction that another has
//! aborted.

use std::ops::ControlFlow;

use sim_core::collections::FxIndexMap;
use sim_core::engine::observer::Step;
use sim_core::{Involved, Observer, Peer, Time, Violation};

use super::Member;
use super::config::GROUPS;
use super::message::Tx;
use super::service::State;

/// The decisions that services have applied so far in two-phase commits.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    /// For each transaction, whether it was committed, and the first service that decided.
    decisions: FxIndexMap<Tx, (bool, Peer)>,
    involved: Option<Involved>,
}

impl Observer<Member> for Invariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        self.involved.clone()
    }

    fn after(&mut self, step: &Step<'_, Member>) -> ControlFlow<Violation> {
        self.check(step.at, step.node, step.states.get(step.node))
    }
}

impl Invariants {
    /// Checks the decisions of the latest step of `node`.
    #[inline]
    pub(crate) fn check(&mut self, at: Time, node: Peer, member: Option<&Member>) -> ControlFlow<Violation> {
        let Some(Member::Service(service)) = member else {
            return ControlFlow::Continue(());
        };
        for (tx, state) in service.decided() {
            let commits = *state == State::Done;
            let (known, by) = *self.decisions.entry(*tx).or_insert((commits, node));
            if known == commits {
                continue;
            }
            let verb = |commits: bool| if commits { "committed" } else { "aborted" };
            let [own, other] =
                [node, by].map(|node| GROUPS[node.index() - service.shared.coordinators as usize]);
            let detail =
                format!("{own}0 {} transaction {tx}, and {other}0 {} it", verb(commits), verb(known));
            let property = "atomic commitment".into();
            self.involved = Some(Involved::new([node, by], []));
            return ControlFlow::Break(Violation { at, node, property, detail });
        }
        ControlFlow::Continue(())
    }
}
