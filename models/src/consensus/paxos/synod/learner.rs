//! The learner of a single decree (§2.3), and the invariant of §2.1, which counts like a learner that misses nothing.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use sim_core::engine::observer::Step;
use sim_core::nodes::Effect;
use sim_core::{Involved, Observer, Peer, Violation};

use super::config::Synod;
use super::message::{Ctx, DECREE, Message, Proposal};
use super::node::Agent;
use crate::consensus::paxos::diagram;
use crate::consensus::paxos::message::Ballot;
use crate::interface::StateView;
use crate::kit::Voters;

#[derive(Debug, Default)]
pub(super) struct Learner {
    /// The key includes the value, because a proposer that loses its disk can reuse a number.
    acceptances: BTreeMap<(Ballot, String), Voters>,
    learned: Option<Proposal>,
}

/// Checks that only a single value is chosen, whether or not any node learns it.
#[derive(Debug, Default)]
pub struct Invariants {
    learner: Learner,
    involved: Option<Involved>,
}

impl Learner {
    pub(super) fn on_accepted(
        &mut self,
        from: Peer,
        proposal: Proposal,
        settings: &Synod,
        ctx: &mut Ctx<'_>,
    ) {
        if self.learned.is_none() && self.count(from, &proposal) >= settings.majority() {
            ctx.mark("value learned");
            self.learned = Some(proposal);
        }
    }

    pub(super) fn show(&self, view: &mut StateView<'_>) {
        let value = self.learned.as_ref().map(|proposal| proposal.value.clone());
        view.headline("learned", value.as_deref().unwrap_or("nothing"));
        view.show(&diagram::Learner { through: u64::from(value.is_some()), value });
    }

    /// Counts an acceptance, and returns the number of acceptors that have accepted this proposal.
    fn count(&mut self, acceptor: Peer, proposal: &Proposal) -> usize {
        let acceptors = self.acceptances.entry((proposal.number, proposal.value.clone())).or_default();
        acceptors.insert(acceptor);
        acceptors.len()
    }
}

impl Observer<Agent> for Invariants {
    fn involved(&self) -> Option<Involved> {
        self.involved.clone()
    }

    fn after(&mut self, step: &Step<'_, Agent>) -> ControlFlow<Violation> {
        let (at, node) = (step.at, step.node);
        let Some(Agent { settings, .. }) = step.states.get(node) else { return ControlFlow::Continue(()) };
        for effect in step.effects {
            if let Effect::Send { message: Message::Accepted(proposal), .. } = effect
                && self.learner.count(node, proposal) >= settings.majority()
            {
                let first = self.learner.learned.get_or_insert_with(|| proposal.clone());
                if first.value != proposal.value {
                    let detail =
                        format!("two values are chosen: one majority accepted {first}, and one {proposal}");
                    self.involved = Some(Involved::new(settings.acceptor_nodes().map(Peer::node), [DECREE]));
                    return ControlFlow::Break(Violation { at, node, property: "agreement".into(), detail });
                }
            }
        }
        ControlFlow::Continue(())
    }
}
