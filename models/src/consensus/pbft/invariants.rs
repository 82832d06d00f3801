//! The safety property of §4.2, checked at every step: honest replicas execute the same request for each sequence
//! number.

use std::ops::ControlFlow;

use sim_core::engine::observer::Step;
use sim_core::{Involved, Observer, Peer, Time, Violation};

use super::Member;
use super::message::format_value;
use crate::kit::agreement::Agreement;

/// Checks that honest replicas execute the same requests in the same order.
#[derive(Clone, Debug, Default)]
pub struct Invariants(Agreement);

impl Observer<Member> for Invariants {
    const NODES_ONLY: bool = true;
    fn involved(&self) -> Option<Involved> {
        self.0.involved()
    }

    #[inline(always)]
    fn after(&mut self, step: &Step<'_, Member>) -> ControlFlow<Violation> {
        self.check(step.at, step.node, step.states.get(step.node))
    }
}

impl Invariants {
    /// Checks the requests that `node` has executed since its previous step.
    #[inline]
    pub(crate) fn check(&mut self, at: Time, node: Peer, state: Option<&Member>) -> ControlFlow<Violation> {
        match state {
            Some(Member::Replica(replica)) if replica.shared.lie(node).is_none() => self.0.compare(
                (at, node),
                replica.executed,
                |sequence| replica.slots.get(sequence)?.decided.as_ref(),
                |sequence, value| format!("{} under sequence number {sequence}", format_value(value)),
            ),
            _ => ControlFlow::Continue(()),
        }
    }
}
